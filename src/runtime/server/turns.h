/*
 * turns.h: the loop of a worker that works in the database pg_haops.database, turn by turn.
 *
 * An error ends the turn, not the worker: it is logged once, until it changes or a turn succeeds, and the next turn
 * comes some seconds later. When the setting names another database, the process ends, and is started again in that
 * one. Several workers can share a process; they then take their turns one after the other.
 */
#ifndef HA_RUNTIME_SERVER_TURNS_H
#define HA_RUNTIME_SERVER_TURNS_H

#include "runtime/server/compat.h"

#include "port/atomics.h"
#include "status/pure/event_catalog.h"

typedef struct HaTurns
{
	const char *name;	  /* of the worker, without "pg_haops" */
	HaEventCode trouble;  /* reports an error that lasts, with its message as the argument */
	int (*turn)(void);	  /* one turn; returns the milliseconds until the next one at the latest */
	void (*failed)(void); /* after an error: what is in memory may be wrong */
	int (*always)(void);  /* after each turn, whatever came of it; returns milliseconds, too. May be NULL */
	pg_atomic_uint32
		*database_bad; /* in shared memory: 1 = the last process could not connect. NULL: it needs no database */
} HaTurns;

/*
 * A background worker calls this as soon as it has begun, and it does not return. The first of the workers names the
 * session. The memory context of a turn lives as long as the turn.
 */
extern void ha_turns_run(const HaTurns *workers, int count);

#endif
