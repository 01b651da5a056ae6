/*
 * switchover.h: makes another member the leader on purpose, as a command or as a step of a restart or a drill.
 *
 * The program checks what the leader cannot know (switchover_check.h), asks the leader to transfer its role, and waits
 * until another member leads. From then on `reach` finds only a leader that takes writes.
 */
#ifndef HA_OPERATE_SWITCHOVER_H
#define HA_OPERATE_SWITCHOVER_H

#include "operate/reach.h"

typedef struct HaSwitchover
{
	const char *to;		 /* This names the new leader. With NULL, the best standby takes over. */
	bool dry_run;		 /* The function only checks, and prints which member would take over. */
	bool resumes_replay; /* The user accepts that standbys with a paused replay resume it. */
} HaSwitchover;

/* This function returns when the other member leads, and prints so. */
[[nodiscard]] extern bool ha_switchover(HaReach *reach, HaSwitchover wanted, HaFault *fault);

/* This function makes a dry run at once, while the user is still there, and the switchover at that wall time. */
[[nodiscard]] extern bool ha_switchover_at(HaReach *reach, HaSwitchover wanted, int64_t at_us, HaFault *fault);

/* This function waits for members that were just started, because they neither vote nor campaign yet (R10). */
extern void ha_switchover_await_voters(HaReach *reach, const HaConfig *config);

#endif
