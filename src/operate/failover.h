/*
 * failover.h: makes the member on this machine the leader after the majority was lost for good (R42).
 *
 * A failover with a majority needs no command. This one gives up what the majority guarantees, so it has two steps, and
 * between them the caller shows what may be lost and has the user confirm that. The member records it as an event.
 */
#ifndef HA_OPERATE_FAILOVER_H
#define HA_OPERATE_FAILOVER_H

#include "operate/reach.h"

typedef struct HaFailover
{
	const HaMember *self;				/* This points into the state that `reach` has read. */
	HaStatus status;					/* The member gave this status before the checks. */
	char cluster[HA_PGDATA_VALUE_SIZE]; /* The user has to type this name. */
} HaFailover;

/* This function fills in `failover`. It changes nothing, and fails unless a forced failover is the only way on. */
[[nodiscard]] extern bool ha_failover_prepare(HaReach *reach, HaFailover *failover, HaFault *fault);

/* This function returns when the member leads, with its new term. */
[[nodiscard]] extern bool ha_failover_force(HaReach *reach, const HaFailover *failover, HaTerm *term, HaFault *fault);

#endif
