/*
 * steer.h: keeps the poolers with the leader, after a failover as in a switchover, and reports each problem once.
 *
 * In all functions watch->status is that of the elected member.
 */
#ifndef HA_POOLER_STEER_H
#define HA_POOLER_STEER_H

#include "pooler/list.h"
#include "pooler/watch.h"

typedef struct HaSteeredPooler
{
	HaEndpoint written;	 /* The file was last pointed here. */
	HaEndpoint verified; /* The pooler was last seen to use this address. */
	HaUs next_look_us;
	PGconn *session; /* This is open only during a pause. */
	int failures;	 /* So many tries in a row have failed. */
	HaFault fault;	 /* This is empty while all is well. */
	bool reported;	 /* The fault has its event. */
	HaId announce;	 /* The pooler now points at this member, which has no event yet. */
} HaSteeredPooler;

/* All zero is the state at the start. */
typedef struct HaSteering
{
	HaTerm pointed_term;
	HaTerm reconnected_term;
	bool expects_switchover;
	HaSteeredPooler pooler[HA_POOLERS_MAX];
} HaSteering;

/*
 * This function points the poolers with a file on this machine at the leader. It leaves out the consoles at the
 * positions of the list whose bit is set in `skipped`. It may be called often.
 */
extern void ha_steer_point(HaSteering *steering, const HaPoolerList *list, const HaWatch *watch, uint32_t skipped);

/*
 * This function logs in ahead when a pause begins, so that clients do not wait for the login too. Sessions are not kept
 * at other times, because PgBouncer can be told to wait for all of them before it stops.
 */
extern void ha_steer_expect_switchover(HaSteering *steering, const HaPoolerList *list, bool expected);

/* This function writes the events of ha_steer_point(). It is separate because clients may be waiting meanwhile. */
extern void ha_steer_report(HaSteering *steering, const HaPoolerList *list, HaWatch *watch);

/*
 * After a failover to this member, this function has the poolers with a fixed address drop their connections to the old
 * leader, which may never close them. It needs watch->events.
 */
extern void ha_steer_reconnect(HaSteering *steering, const HaPoolerList *list, HaWatch *watch);

#endif
