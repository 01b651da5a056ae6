/*
 * board.h: how the sampler asks the backends to watch a statement, and how it gets their runs.
 *
 * The sampler opens a slot for each such statement. A backend that is about to run one joins the slot, and delivers
 * its run if that was slow. No backend takes a lock or waits. While no slot is open, it reads one word.
 */
#ifndef HA_INSPECT_SERVER_WATCH_BOARD_H
#define HA_INSPECT_SERVER_WATCH_BOARD_H

#include "runtime/server/compat.h"

#include "activity/pure/run.h"
#include "runtime/server/shmem.h"

#define HA_WATCH_SLOTS 8
#define HA_WATCH_IDS_MAX 8

typedef struct HaWatchOrder
{
	Oid database;
	int64 query_id[HA_WATCH_IDS_MAX]; /* These are variants of one statement, and the rest is 0. */
	int64 usual_ns;
	int64 slow_ns;	/* A faster run is of no interest. */
	bool times_out; /* Its calls are being canceled anyway. */
} HaWatchOrder;

/* This is a backend's place in a slot. */
typedef struct HaWatchTicket
{
	int slot;
	uint32 state;
	HaWatchOrder order;
} HaWatchTicket;

/* This has a bit for the query ids of the open slots. */
extern pg_atomic_uint64 *ha_watch_board_bits;

extern const HaShmemPart ha_watch_board_shmem_part;

static inline uint64
ha_watch_board_bit(int64 query_id)
{
	return UINT64CONST(1) << ((uint64) query_id % 64);
}

/* ---- For backends ---- */

static inline bool
ha_watch_board_may_want(int64 query_id)
{
	return ha_watch_board_bits != NULL && (pg_atomic_read_u64(ha_watch_board_bits) & ha_watch_board_bit(query_id)) != 0;
}

/* Returns false if no slot wants this statement of this database, or if enough backends are watching it. */
extern bool ha_watch_board_join(int64 query_id, HaWatchTicket *ticket);

/* `run` is NULL if there is none to deliver. */
extern void ha_watch_board_leave(const HaWatchTicket *ticket, const HaWatchedRun *run);

/* ---- For the sampler ---- */

/* Each returns false while a backend is delivering to the slot. A run that was not taken is dropped. */
extern bool ha_watch_board_open(int slot, const HaWatchOrder *order);
extern bool ha_watch_board_close(int slot);

/* Returns the run that the slot has got, or NULL. It stays until the slot is opened or closed. */
extern const HaWatchedRun *ha_watch_board_run(int slot);

#endif
