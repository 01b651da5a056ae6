/*
 * rejoin.h: makes a stopped data directory one that can follow the present leader (R38, S43 to S48).
 *
 * Nothing is done when its WAL is a part of the leader's. Otherwise it is rewound: crash recovery, a dry run, the
 * diverged WAL kept aside, the marker, PostgreSQL's folders moved aside, pg_rewind, the source's last WAL, back again.
 * Temporary failures are retried. Where it can never be done it is cloned, if that is allowed, or else waits for
 * somebody to clone it.
 *
 * The state file is open and locked all the time; configuration, key and state stay where they are and as they are.
 * A deputy takes the member's part meanwhile (deputy.h).
 * A run that was cut off anywhere is taken up again by the next one: the marker says where.
 */
#ifndef HA_REJOIN_REJOIN_H
#define HA_REJOIN_REJOIN_H

#include "consensus/pure/history.h"
#include "rejoin/clone/clone.h"
#include "member/local.h"

typedef struct HaRejoinOrder
{
	HaLineage lineage; /* what the member found out; a marker comes before it */
	bool anew;		   /* REWIND: only if the comparison with the present leader's history says so, too */
	bool allow_clone;
	bool auto_clone;	/* the same for a rewind that was begun, and can't be completed */
	bool commanded;		/* a person has asked for it, so WAL that can't be kept does not stop it */
	bool stays;			/* what was begun is tried again until it is done or interrupted */
	bool changes_major; /* The programs are of the leader's version, and the data is not. */
	HaUs patience_us;	/* how long a leader is waited for */
} HaRejoinOrder;

typedef enum HaRejoinResult
{
	HA_REJOIN_START, /* start it: it is whole; with a fault: untouched, and the member asks again */
	HA_REJOIN_HOLD,	 /* start it: it is whole, but can't follow before somebody has cloned it */
	HA_REJOIN_FAILED /* don't start it: it is not whole; try again, or clone it */
} HaRejoinResult;

/*
 * What a member must do that holds this history and data directory, by the present leader's history. The control file
 * tells where its WAL ends at the least.
 */
extern HaLineage ha_rejoin_compare(const HaHistory *own, const HaControl *control, const HaHistory *leader);

/* How long the next try waits after so many failures in a row. */
extern HaUs ha_rejoin_pause_us(unsigned failures);

/*
 * How often in a row it has failed, by HA_LOCAL_REJOIN_FAILED. When a full disk has not taken that file, the number
 * goes from the program to the server, and back, in the environment.
 */
#define HA_REJOIN_FAILURES_VARIABLE "PG_HAOPS_REJOIN_FAILURES"
extern unsigned ha_rejoin_failures(const char *state);

/*
 * May pg_haops.auto_clone begin another clone? Not after five that failed, nor after one that was completed, until the
 * member has caught up or a person has cloned it: see HA_LOCAL_AUTO_CLONES.
 */
extern bool ha_rejoin_has_auto_clones_left(const char *state);

/* Tells what it does. Whatever the result, a fault says what did not go well, if anything. */
extern HaRejoinResult ha_rejoin_run(const HaLocal *local, const HaRejoinOrder *order, HaTeller teller, HaFault *fault);

#endif
