/*
 * hook_marker.h: the file that exists from before on_promote until on_demote has succeeded, and so outlives a crash.
 *
 * The sender keeps it locked, because the sender of a killed postmaster may still be running on_demote.
 */
#ifndef HA_CLUSTER_SERVER_HOOK_MARKER_H
#define HA_CLUSTER_SERVER_HOOK_MARKER_H

typedef enum HaHookMarker
{
	HA_HOOK_MARKER_ABSENT,
	HA_HOOK_MARKER_PRESENT,
	HA_HOOK_MARKER_LOCKED /* by an earlier sender: ask again */
} HaHookMarker;

extern HaHookMarker ha_hook_marker_load(void);
extern bool ha_hook_marker_exists(void);

/* These touch the disk only for a change. A failure is a warning. */
extern void ha_hook_marker_create(void);
extern void ha_hook_marker_remove(void);

#endif
