/*
 * schedule.c: see schedule.h.
 */
#include "runtime/server/compat.h"

#include "alerts/server/schedule.h"

#define RETRY_US (15000 * HA_US_PER_MS)

static HaUs
next_due_us(const HaRuleSchedule *schedule, const HaRule *rule)
{
	return Max(schedule->began_us + (schedule->retry_us != 0 ? schedule->retry_us : rule->every_us),
			   schedule->rested_us);
}

/* Any change counts: the rule may have been disabled for a moment, and the alerts worker has then closed its alerts. */
bool
ha_rule_schedule_follow(HaRuleSchedule *schedule, const HaRule *rule)
{
	if (schedule->changed_us == rule->changed_us && strcmp(schedule->definition, rule->definition) == 0)
	{
		if (schedule->due_us != 0)
			schedule->due_us = next_due_us(schedule, rule);
		return false;
	}
	*schedule = (HaRuleSchedule){.changed_us = rule->changed_us};
	strlcpy(schedule->definition, rule->definition, sizeof(schedule->definition));
	return true;
}

void
ha_rule_schedule_record(HaRuleSchedule *schedule, const HaRule *rule, bool known, HaUs began_us, HaUs rested_us)
{
	schedule->began_us = began_us;
	schedule->rested_us = rested_us;
	schedule->retry_us = known ? 0 : Min(Max(2 * schedule->retry_us, RETRY_US), rule->every_us);
	schedule->due_us = next_due_us(schedule, rule);
}
