/*
 * restart.h: restarts or clones members, one at a time, from any machine.
 *
 * A member is stopped only while the cluster can spare it, and each member restarts itself on a request. Nothing is
 * stored, so a second run does what an interrupted run has left. The functions print their progress.
 */
#ifndef HA_OPERATE_RESTART_H
#define HA_OPERATE_RESTART_H

#include "operate/reach.h"

typedef struct HaRestart
{
	/* The caller fills in these fields. */
	HaReach *reach;
	HaUs wait_us;	   /* A member may take so long to come back. */
	bool only_pending; /* Only members with a setting that is pending a restart are due. */
	HaSet chosen;	   /* Unless this is 0, exactly these members are due, and their settings do not matter. */

	/* These fields are results. */
	HaStatus leader; /* This is the leader's last status. */
	int count;		 /* So many restarts were due, and done. */
} HaRestart;

/* This function restarts a standby, if it is due. */
[[nodiscard]] extern bool ha_restart_standby(HaRestart *restart, const char *name, HaFault *fault);

/* This function replaces the data of a running standby with a new copy. */
[[nodiscard]] extern bool ha_restart_clone(HaRestart *restart, const char *name, HaFault *fault);

/* This function restarts the members that are due, the leader last and by a switchover. */
[[nodiscard]] extern bool ha_restart_rolling(HaRestart *restart, HaFault *fault);

/* This function makes the checks with which ha_restart_rolling() begins, and stops no member. */
[[nodiscard]] extern bool ha_restart_check_rolling(HaRestart *restart, HaFault *fault);

#endif
