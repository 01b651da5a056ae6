/*
 * control.h: how the ha worker makes PostgreSQL do what the core decided.
 *
 * Everything but the writing of server.conf (orders.h) is a signal or a word in shared memory.
 */
#ifndef HA_CLUSTER_SERVER_CONTROL_H
#define HA_CLUSTER_SERVER_CONTROL_H

#include "replication/server/shmem.h"

/* ---- Settings ---- */

/*
 * Brings server.conf in line with the node: the upstream (`upstream` = 0: primary_conninfo and restore_command empty),
 * and synchronous_standby_names by the strictest rule of the gate. Cheap when nothing changed. When the file can't be
 * written it is tried again by ha_control_progress().
 */
extern void ha_control_order(const HaNode *node, HaId upstream);

/* The orders that are in the file; number 0: none yet. */
extern const HaOrders *ha_control_orders(void);

/*
 * Writes a server.conf with no upstream, before recovery starts: what this member followed in another life of the
 * server may be something else now. Of the postmaster. Raises an error when the file can't be written.
 */
extern void ha_control_write_first(void);

/* ---- Acts ---- */

/*
 * Asks for the promotion to a timeline with a number above `last` (R17), and again every 30 ms until PostgreSQL has
 * left recovery: it may miss the first request, and would then sleep for seconds.
 */
extern void ha_control_promote(HaTli last);

/* Asks the maintenance worker for a checkpoint; does not wait. */
extern void ha_control_checkpoint(void);

/*
 * Of a primary: asks the maintenance worker to flush all WAL so far, and returns its end; does not wait. The WAL writer
 * would take up to wal_writer_delay, while a switchover waits.
 */
extern HaLsn ha_control_flush(void);

/*
 * Stops the server so that it comes back as a standby. When its WAL is the leader's so far: at once, for a shutdown in
 * good order would write a checkpoint, and that would have to be rewound. Else in good order: walsenders first, so that
 * a silent standby does not hold it up; then the postmaster, fast. See ha_control_may_leave().
 */
extern void ha_control_rejoin(HaComparison comparison, HaId leader);

/* The stop itself, for what stands in ha_rejoin_shmem->rejoin. */
extern void ha_control_stop(bool in_good_order);

/* Why the last one came to nothing: HA_BLOCK_NEEDS_CLONE, HA_BLOCK_REJOIN_FAILED, 0. */
extern uint32_t ha_control_rejoin_blocks(void);

/*
 * For the ha worker while it is the last to leave a server that rejoins: true when it may go, because nobody else is
 * left, or because after 5 s the postmaster was told to stop immediately.
 */
extern bool ha_control_may_leave(HaUs now_us);

/*
 * What has to be said again; every turn. With pg_haops.auto_clone a standby that needs a clone stops for it, as soon as
 * no other member is being copied. Returns BOOTTIME at which it wants to be called next.
 */
extern HaUs ha_control_progress(const HaNode *node, HaUs now_us);

#endif
