/*
 * rescue.h: ends a pause whose owner has not, because it was killed or could not reach a pooler.
 *
 * The cluster's events say which pauses are open, and what somebody else had paused before them.
 */
#ifndef HA_POOLER_RESCUE_H
#define HA_POOLER_RESCUE_H

#include "pooler/list.h"
#include "pooler/watch.h"

typedef struct HaRescue
{
	HaEventKey open; /* This event began the oldest pause that has no end yet. */
	HaUs open_since_us;
	HaUs writable_since_us; /* This is 0 unless the pause is open and this member accepts writes. */
	HaUs retry_us;
} HaRescue;

typedef enum HaRescueRole
{
	HA_RESCUE_FOLLOWER, /* Another member is the leader, and so this one only counts the time. */
	HA_RESCUE_NO_LEADER,
	HA_RESCUE_LEADER
} HaRescueRole;

/* This function acts on watch->events. It returns true while a pause or a pooler still waits for its end. */
extern bool ha_rescue_serve(HaRescue *rescue, const HaPoolerList *list, HaWatch *watch, HaRescueRole role);

/* This function returns the beginning of the oldest pause in watch->events that has no end, or NULL. */
extern const HaEventRecord *ha_rescue_open_pause(const HaWatch *watch);

/* This function ends that pause now. */
extern void ha_rescue_end_pause(const HaPoolerList *list, HaWatch *watch, const HaEventRecord *beginning);

#endif
