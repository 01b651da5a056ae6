/*
 * silences.h: reads the silences. Part of the alerts worker.
 */
#ifndef HA_ALERTS_SERVER_SILENCES_H
#define HA_ALERTS_SERVER_SILENCES_H

#include "runtime/server/compat.h"

#include "nodes/pg_list.h"
#include "notify/pure/suppress.h"
#include "peer/pure/status.h"

typedef struct HaSilenceNow
{
	char *id;
	uint32 matcher_count;
	HaMatcher *matcher;
} HaSilenceNow;

/* Those in force: a list of HaSilenceNow in the current memory context. In a transaction. */
extern List *ha_silences_now(void);

/*
 * Gives the sender, which has no database, those that can concern events. On every node, because each may have to send;
 * in a transaction of its own. A standby whose replay is behind asks the leader, and waits up to a second for that.
 */
extern void ha_silences_publish(const HaStatus *status);

/* When they can't be read any more: one that nobody can see or end must not hide an event. */
extern void ha_silences_withdraw(void);

#endif
