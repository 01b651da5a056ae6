/*
 * orders.h: the settings that the ha worker wants in force, in server.conf.
 *
 * postgresql.conf includes server.conf, which lies in the state directory, at its end. The file is written whole, and
 * takes its place by its name. Its last line is the number of the orders. The startup process copies it into shared
 * memory when it has read the file (guc.c), so the ha worker knows from when on no WAL receiver is started with older
 * settings (R13).
 */
#ifndef HA_SERVER_ORDERS_H
#define HA_SERVER_ORDERS_H

#include "drive/keyring.h"
#include "server/shmem.h"

/*
 * The orders that suit the node: where it gets WAL from (0 = nowhere), and synchronous_standby_names by the strictest
 * rule of the gate. Without a number.
 */
extern void ha_orders_make(HaOrders *orders, const HaNode *node, HaId upstream);

/*
 * The keys that count: by which role this member receives WAL, and which roles it lets in (io/login.h). Of the ha
 * worker, when it begins and when they change.
 */
extern void ha_orders_log_in(const HaKeyring *keys);

/* The same, whatever their numbers. */
extern bool ha_orders_equal(const HaOrders *a, const HaOrders *b);

/* Writes server.conf; false when that fails, with errno. */
extern bool ha_orders_write(const HaOrders *orders);

/* Of the postmaster before recovery: sets what processes inherit as if server.conf named no source of WAL. */
extern void ha_orders_inherit_none(void);

/*
 * Of the startup process, when an error in the configuration files keeps it from reading any of them (E40), and no
 * receiver runs: does what reading server.conf would do.
 */
extern void ha_orders_take_from_memory(void);

#endif
