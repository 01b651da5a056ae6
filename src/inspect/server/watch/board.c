/*
 * board.c: see board.h.
 *
 * The state of a slot has its phase, and counts its openings. So a ticket of an earlier opening changes nothing.
 */
#include "runtime/server/compat.h"

#include "inspect/server/watch/board.h"

#define WATCHERS_MAX 3	 /* Timing makes a run slower, so only a few sessions pay for it at once. */
#define WATCHES_MAX 2000 /* So many runs of one opening are watched to find a slow one. */

typedef enum Phase
{
	PHASE_CLOSED,
	PHASE_OPEN,
	PHASE_DELIVERING,
	PHASE_FULL,
	PHASES
} Phase;

typedef struct Slot
{
	pg_atomic_uint32 state;
	pg_atomic_uint32 watchers;
	pg_atomic_uint32 watches;
	HaWatchOrder order;
	HaWatchedRun run;
} Slot;

typedef struct Board
{
	union
	{
		pg_atomic_uint64 bits;
		char line[PG_CACHE_LINE_SIZE]; /* Every statement reads this line, so nothing else in it is written. */
	};
	Slot slot[HA_WATCH_SLOTS];
} Board;

pg_atomic_uint64 *ha_watch_board_bits;

static Board *board;

static void
init(void *memory)
{
	board = memory;
	ha_watch_board_bits = &board->bits;
}

const HaShmemPart ha_watch_board_shmem_part = {"pg_haops watched statements", init, sizeof(Board)};

static Phase
phase_of(uint32 state)
{
	return state % PHASES;
}

static uint32
in_phase(uint32 state, Phase phase)
{
	return state - phase_of(state) + phase;
}

static bool
wants(const HaWatchOrder *order, int64 query_id)
{
	for (int i = 0; i < HA_WATCH_IDS_MAX && order->database == MyDatabaseId; i++)
	{
		if (order->query_id[i] == query_id)
			return true;
	}
	return false;
}

/* The order counts only if the state is still the same after it has been copied. */
static bool
join_slot(Slot *slot, int64 query_id, HaWatchTicket *ticket)
{
	ticket->state = pg_atomic_read_u32(&slot->state);
	if (phase_of(ticket->state) != PHASE_OPEN)
		return false;
	pg_read_barrier();
	ticket->order = slot->order;
	pg_read_barrier();
	if (!wants(&ticket->order, query_id) || pg_atomic_read_u32(&slot->state) != ticket->state ||
		pg_atomic_read_u32(&slot->watches) >= WATCHES_MAX || pg_atomic_read_u32(&slot->watchers) >= WATCHERS_MAX)
		return false;
	pg_atomic_fetch_add_u32(&slot->watches, 1);
	pg_atomic_fetch_add_u32(&slot->watchers, 1);
	return true;
}

bool
ha_watch_board_join(int64 query_id, HaWatchTicket *ticket)
{
	for (ticket->slot = 0; query_id != 0 && ticket->slot < HA_WATCH_SLOTS; ticket->slot++)
	{
		if (join_slot(&board->slot[ticket->slot], query_id, ticket))
			return true;
	}
	return false;
}

void
ha_watch_board_leave(const HaWatchTicket *ticket, const HaWatchedRun *run)
{
	Slot *slot = &board->slot[ticket->slot];
	uint32 state = ticket->state;
	uint32 watchers = pg_atomic_read_u32(&slot->watchers);

	/* A new opening has set the count to 0, so this may not be counted any more. */
	while (watchers > 0 && pg_atomic_read_u32(&slot->state) == state &&
		   !pg_atomic_compare_exchange_u32(&slot->watchers, &watchers, watchers - 1))
		continue;
	if (run == NULL || !pg_atomic_compare_exchange_u32(&slot->state, &state, in_phase(state, PHASE_DELIVERING)))
		return;
	slot->run = *run;
	pg_write_barrier();
	pg_atomic_write_u32(&slot->state, in_phase(state, PHASE_FULL));
}

static void
publish_bits(void)
{
	uint64 bits = 0;

	for (Slot *slot = board->slot; slot < board->slot + HA_WATCH_SLOTS; slot++)
	{
		if (phase_of(pg_atomic_read_u32(&slot->state)) == PHASE_CLOSED)
			continue;
		for (int i = 0; i < HA_WATCH_IDS_MAX && slot->order.query_id[i] != 0; i++)
			bits |= ha_watch_board_bit(slot->order.query_id[i]);
	}
	pg_atomic_write_u64(&board->bits, bits);
}

bool
ha_watch_board_close(int slot)
{
	pg_atomic_uint32 *word = &board->slot[slot].state;
	uint32 state = pg_atomic_read_u32(word);

	if (phase_of(state) == PHASE_DELIVERING ||
		!pg_atomic_compare_exchange_u32(word, &state, in_phase(state, PHASE_CLOSED) + PHASES))
		return false;
	publish_bits();
	return true;
}

bool
ha_watch_board_open(int slot, const HaWatchOrder *order)
{
	Slot *own = &board->slot[slot];

	if (!ha_watch_board_close(slot))
		return false;
	own->order = *order;
	pg_atomic_write_u32(&own->watchers, 0);
	pg_atomic_write_u32(&own->watches, 0);
	pg_atomic_fetch_add_u32(&own->state, PHASE_OPEN);
	publish_bits();
	return true;
}

const HaWatchedRun *
ha_watch_board_run(int slot)
{
	if (phase_of(pg_atomic_read_u32(&board->slot[slot].state)) != PHASE_FULL)
		return NULL;
	pg_read_barrier();
	return &board->slot[slot].run;
}
