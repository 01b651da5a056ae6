/*
 * schedule.h: when a rule is next evaluated in one database.
 */
#ifndef HA_ALERTS_SERVER_SCHEDULE_H
#define HA_ALERTS_SERVER_SCHEDULE_H

#include "alerts/server/rule.h"

/* It starts as zeros, which means that the rule is due. */
typedef struct HaRuleSchedule
{
	char definition[NAMEDATALEN]; /* of the rule that was seen last */
	int64 changed_us;
	HaUs began_us;	/* of the last evaluation */
	HaUs rested_us; /* no evaluation begins before this */
	HaUs retry_us;	/* time to the next try; 0 = the last evaluation did not fail */
	HaUs due_us;	/* 0 = now, and it has not been evaluated since it was made so */
} HaRuleSchedule;

/* Makes a new or changed rule due at once, and returns true for it. */
extern bool ha_rule_schedule_follow(HaRuleSchedule *schedule, const HaRule *rule);

/* After an evaluation. A rule that has failed, perhaps at a passing lock, is tried again soon, then ever less often. */
extern void
ha_rule_schedule_record(HaRuleSchedule *schedule, const HaRule *rule, bool known, HaUs began_us, HaUs rested_us);

#endif
