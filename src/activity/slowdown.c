/*
 * slowdown.c: compares a period with the usual; see slowdown.h.
 *
 * The figures are read once. Then each statement is held against its own past, and each database against its own.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "activity/slowdown_parts.h"

bool
ha_slowdowns_compare(const HaActivityQuery *period, int64_t well_ms, bool is_present, HaSlowdowns *found,
					 HaFault *fault)
{
	HaComparison *c = calloc(1, sizeof(HaComparison));
	bool ok;

	found->count = 0;
	if (c == NULL)
		return ha_fault(fault, NULL, "out of memory");
	c->search = (HaSearch){*period, well_ms, fault};
	c->is_present = is_present;
	c->since_ms = period->from_ms;
	if (is_present)
		c->since_ms = (period->from_ms + period->to_ms) / 2;
	c->sessions_from_ms = MIN(period->from_ms, period->to_ms - HA_MINUTE_MS);
	ha_figures_read(c);
	ha_find_regressions(c, found);
	ha_find_slow_databases(c, found);
	ok = ha_search_end(&c->search);
	free(c);
	return ok;
}
