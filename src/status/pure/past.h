/*
 * past.h: what has changed in the cluster, as data: what a person calls one thing, out of what several members noted.
 *
 * Pure; by the log of events, which is the same on all members and outlives their restarts. Times are those of the
 * members' wall clocks, in microseconds since 1970.
 */
#ifndef HA_STATUS_PURE_PAST_H
#define HA_STATUS_PURE_PAST_H

#include "status/pure/cluster_event.h"

typedef struct HaPastChange
{
	/* first, failover, switchover, again, fenced, unfenced, gone, back, joined, left, paused, resumed */
	const char *code;
	HaSeverity severity;
	HaId member;
	int64_t at_us; /* of a new leader: from when it acknowledges commits */

	/* Of a failover, a switchover, and a leader that leads again; else zero. */
	HaId previous;
	bool previous_away; /* it was lost */
	const char *cause;	/* switchover; resigned: its server stopped or crashed; silent; unknown */
	int64_t stopped_us; /* the last sign that the previous leader took writes; 0 = not known */
} HaPastChange;

/* True when record `index` of the log is a change. */
extern bool ha_past_change(HaEventLog log, uint32_t index, uint32_t election_timeout_ms, HaPastChange *change);

#endif
