/*
 * demands.h: the settings that a member demands of its server, and those that a standby's WAL demands.
 *
 * A member acknowledges what it has flushed. So fsync and full_page_writes are always on; and wal_sync_method stays as
 * it is until the next start. PostgreSQL lets a reload change it, and its WAL receiver then goes on with a file that it
 * opened for the old method, and flushes nothing until the next one (XLogWalRcvFlush(), 15 to 19;
 * test/t/settings/085_configuration.pl).
 *
 * PostgreSQL starts no standby whose max_connections, or one of its four relatives, is lower than on the primary that
 * wrote its WAL; and every member of a cluster starts as a standby. If an operator lowered one of them on all members,
 * none would start. So a member starts with the higher value, and says so. The lower value comes into force with a
 * primary that runs with it: docs/reference/settings.md says how. The same holds for the wal_level and the room that
 * its slots need.
 */
#ifndef HA_REPLICATION_SERVER_DEMANDS_H
#define HA_REPLICATION_SERVER_DEMANDS_H

#include "runtime/server/compat.h"

#include "catalog/pg_control.h"

/* In _PG_init of a member: holds what it acknowledges by. */
extern void ha_demands_hold(void);

/*
 * In _PG_init of a member, before shared memory is sized and workers are registered. With hot_standby = off the WAL
 * demands nothing.
 */
extern void ha_demands_meet(void);

/* Of the postmaster at its end: the next start, and only that, has hot_standby = off. */
extern void ha_demands_close_next(void);

/* Was this such a start? */
extern bool ha_demands_closed(void);

/* Of the postmaster, before each recovery. One after a crash lets no client in either, and has no reason for that. */
extern void ha_demands_count_recovery(void);
extern bool ha_demands_closed_again(void);

/* The name of the first setting that the WAL has raised at this start; "" = none. */
extern const char *ha_demands_raised(void);

/*
 * Of the startup process, for what it logs. E43: recovery can need more locks than the primary had room for. It keeps
 * those of a lost leader's transactions while an older prepared one is open, and a promotion holds those of a prepared
 * transaction twice (RecoverPreparedTransactions(), 15 to 19). The server then ends, and its next start has more room.
 * 064_many_locks.pl watches it.
 */
extern void ha_demands_note(const ErrorData *error);

/*
 * The startup process calls this for what it logs. A standby that is no member would pause its replay when the WAL
 * reports the higher max_worker_processes and max_wal_senders that create has set. PostgreSQL compares them because the
 * standby must have room for the primary's running transactions, at 65 for each process. Our workers have a few short
 * transactions, and WAL senders none. So a new leader leaves what the WAL has said of these two limits, unless somebody
 * has raised them further.
 */
extern void ha_demands_spare_standbys(const ErrorData *error);

/*
 * Is a setting of this server lower than its WAL demands by now? Then replay is paused, because the primary was
 * started with a higher value, and goes on after a restart. `control` is the present control file.
 */
extern bool ha_demands_unmet(const ControlFileData *control);

/*
 * No old setting promotes a later start that lacks the library (pgtools/conffile.h). Of the postmaster before recovery,
 * and of the maintenance worker: ALTER SYSTEM RESET takes the lines out.
 */
extern void ha_demands_outlast(void);

#endif
