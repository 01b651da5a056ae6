/*
 * refusal.c: see refusal.h.
 */
#include "pooler/refusal.h"

bool
ha_refusal_explain(HaEventLog log, HaFault *fault)
{
	for (uint32_t i = log.count; i > 0; i--)
	{
		if (log.record[i - 1].code == HA_EV_POOLER_REFUSED)
			return ha_fault(fault, HA_POOLER_LOGIN_HINT, "cannot use pooler %s: %s",
							ha_event_arg(&log.record[i - 1], 1).text, ha_event_arg(&log.record[i - 1], 2).text);
	}
	return ha_fault(fault, "run pg_haops doctor on the leader", "the leader cannot use one of the poolers");
}
