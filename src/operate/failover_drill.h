/*
 * failover_drill.h: the failover drill breaks the leader on purpose, and measures what clients would see.
 *
 * It checks that the cluster is ready, starts a client on each node, and asks the leader to fail. When the cluster has
 * recovered, it switches back and saves the result in haops.drills. It prints its progress and the outage.
 */
#ifndef HA_OPERATE_FAILOVER_DRILL_H
#define HA_OPERATE_FAILOVER_DRILL_H

#include "operate/reach.h"

typedef struct HaFailoverDrill
{
	const char *fault_name; /* ha_failover_drill_knows() must accept this name. */
	const char *at;			/* This is the time of schedule.h, or NULL to start at once. */
	bool accepts_loss;		/* The drill runs even if commits are asynchronous. */
	bool stays;				/* The old leader does not get its role back. */
	HaUs wait_us;			/* The old leader may take so long to rejoin. */
} HaFailoverDrill;

typedef enum HaFailoverDrillResult
{
	HA_FAILOVER_DRILL_PASSED,
	HA_FAILOVER_DRILL_FAILED,
	HA_FAILOVER_DRILL_NOT_TRIED /* The drill was refused or interrupted, or could not measure. */
} HaFailoverDrillResult;

extern bool ha_failover_drill_knows(const char *fault_name);

/* `fault` gives the reason for every result but HA_FAILOVER_DRILL_PASSED. */
[[nodiscard]] extern HaFailoverDrillResult
ha_failover_drill(HaReach *reach, const HaFailoverDrill *wanted, HaFault *fault);

#endif
