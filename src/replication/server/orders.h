/*
 * orders.h: the settings that the ha worker wants in force, in server.conf.
 *
 * postgresql.conf includes server.conf, which lies in the state directory, at its end. The file is written whole, and
 * takes its place by its name. Its last line is the number of the orders.
 *
 * Recovery does not depend on what the files say (R13): other tools append lines that count more, and after an error
 * PostgreSQL reads none (E40). Whenever the startup process comes to that number, it takes its source of WAL from
 * shared memory, and answers there which orders it obeys. From then on it starts no WAL receiver by older ones.
 */
#ifndef HA_REPLICATION_SERVER_ORDERS_H
#define HA_REPLICATION_SERVER_ORDERS_H

#include "member/keyring.h"
#include "replication/server/shmem.h"

extern int ha_orders_number; /* pg_haops.orders_number: of the server.conf that this process has read */

/* Defines that setting; called once, in _PG_init. */
extern void ha_orders_define(void);

/*
 * The orders that suit the node: whose WAL it gets (0 = nobody's) from which source, and synchronous_standby_names by
 * the strictest rule of the gate. Without a number.
 */
extern void ha_orders_make(HaOrders *orders, const HaNode *node, HaId upstream, HaId source);

/*
 * The keys that count: by which role this member receives WAL, and which roles it lets in (pgtools/login.h). Of the ha
 * worker, when it begins and when they change.
 */
extern void ha_orders_log_in(const HaKeyring *keys);

/* The same, whatever their numbers. */
extern bool ha_orders_equal(const HaOrders *a, const HaOrders *b);

/* Writes server.conf; false when that fails, with errno. */
extern bool ha_orders_write(const HaOrders *orders);

/* Of the postmaster: makes the files that server.conf includes, because each reload would log a missing one. */
extern void ha_orders_make_includes(void);

/* Of the postmaster before recovery: sets what processes inherit as if server.conf named no source of WAL. */
extern void ha_orders_inherit_none(void);

/*
 * Of the startup process: sets its source of WAL as ordered. It does so whenever it reads its configuration; while it
 * can't (E40) this must be called when no receiver runs.
 */
extern void ha_orders_obey(void);

/* Sends SIGHUP to the startup process alone. False when it is gone, or has never obeyed orders. */
extern bool ha_orders_signal_startup(void);

#endif
