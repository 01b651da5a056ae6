/*
 * volumes.h: a member without the volume of a tablespace (S84), or with an old one (S91), neither leads nor is copied.
 *
 * PostgreSQL only logs that the directory is missing, and recovery makes it again with the few pages that it replays
 * (TablespaceCreateDbspace(), 15 to 19; 073_tablespace.pl). Such a member would look whole, could be elected, and
 * rewinds would copy the loss. So nothing is replayed into a blank volume: it stays blank until it is mounted again.
 */
#ifndef HA_REPLICATION_SERVER_VOLUMES_H
#define HA_REPLICATION_SERVER_VOLUMES_H

#include "runtime/server/compat.h"

/* Once, in the postmaster of a member. Recovery then raises FATAL when it needs a volume that is blank. */
extern void ha_volumes_install(void);

/*
 * In the postmaster of a member, at its start and after a crash of one process. Raises FATAL when a volume is blank, or
 * its stamp does not fit (member/stamps.h): a CREATE TABLESPACE that is replayed again would make the directory.
 */
extern void ha_volumes_before_recovery(void);

/*
 * Of its worker, every turn: blocks the member while a volume is blank or wrong. Renews the stamps when a checkpoint
 * has begun or ended, or with `renew`.
 */
extern void ha_volumes_look(bool renew);

/*
 * Around DROP TABLESPACE and its replay, which remove stamps, and fail when one is made meanwhile. The end must come
 * after an error, too; it fits PG_ENSURE_ERROR_CLEANUP.
 */
extern void ha_volumes_begin_drop(void);
extern void ha_volumes_end_drop(int code, Datum arg);

/*
 * In the session of a member's rewind or clone: raises FATAL when a volume is blank, now or before any piece is sent.
 * PostgreSQL's programs take a file that is not there for one that was dropped, and that member may have the last copy.
 */
extern void ha_volumes_watch_copy(void);

#endif
