/*
 * period.c: see period.h.
 */
#include "report/period.h"

#include "common/typed_time.h"

static bool
refuse(const char *option, const char *text, HaFault *fault)
{
	ha_fault(fault, "specify a time such as 03:10, \"yesterday 22:00\", 2h, 2026-12-24 or \"2026-12-24 03:10+08\"",
			 "%s: \"%.40s\" is not a valid, unambiguous time", option, text);
	ha_fault_clean(fault->text);
	return false;
}

bool
ha_report_period_parse(const char *from, const char *to, int64_t now_us, HaReportPeriod *period, HaFault *fault)
{
	period->to_us = now_us;
	if (!ha_typed_time_past(from, now_us, &period->from_us, fault))
		return refuse("--from", from, fault);
	if (to != NULL && !ha_typed_time_end(to, now_us, period->from_us, &period->to_us, fault))
		return refuse("--to", to, fault);

	/* From one date to the next is a day, and so is from a date to the same. */
	if (to != NULL && period->to_us <= period->from_us && !ha_typed_time_include_day(to, &period->to_us, fault))
		return false;
	if (period->from_us >= now_us)
		return ha_fault(fault, "specify a time in the past for --from",
						"the period begins at %s, which is not in the past", ha_moment_text(period->from_us).text);
	if (period->to_us <= period->from_us)
		return ha_fault(fault, "--to must be later than --from", "the period from %s to %s is empty",
						ha_moment_text(period->from_us).text, ha_moment_text(period->to_us).text);
	if (period->to_us > now_us)
		period->to_us = now_us;
	return true;
}
