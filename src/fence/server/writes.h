/*
 * writes.h: finds transactions that a client takes for writes, although they may have no xid and no WAL of their own.
 * The fence checks them as any other (R22).
 */
#ifndef HA_FENCE_SERVER_WRITES_H
#define HA_FENCE_SERVER_WRITES_H

#include "runtime/server/compat.h"

#include "nodes/nodes.h"

/* What the answer of such a transaction relies on; each includes those before it. */
typedef enum HaReliance
{
	HA_RELIES_NOT,
	HA_RELIES_ON_LEASE,	  /* NOTIFY */
	HA_RELIES_ON_COMMITS, /* a statement that changes no row may have found its work done by an unacknowledged commit */
	HA_RELIES_ON_WAL /* numbers of a sequence are logged 32 at a time, perhaps by a session that has flushed nothing */
} HaReliance;

/* Of the present transaction; the fence resets it at the end. */
extern HaReliance ha_writes_reliance;

/* Raises it. On a standby, too: what is prepared there may be executed after a promotion. */
extern void ha_writes_rely(HaReliance reliance);

/* The same for a utility statement that is about to run: DROP ... IF EXISTS or GRANT may find its work done, too. */
extern void ha_writes_look_at(Node *statement);

/*
 * Does the statement change files or another server at once, before its transaction commits? A refused DROP DATABASE
 * would leave a database without files.
 */
extern bool ha_writes_at_once(const Node *statement);

/* Registers the hooks; called once, by ha_fence_install(). */
extern void ha_writes_install(void);

#endif
