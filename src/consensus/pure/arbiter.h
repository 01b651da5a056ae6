/*
 * arbiter.h: a witness without a process: its state lies in a store with compare-and-swap, which is etcd.
 *
 * Each data member has a relay with an HaArbiter. For a message of its own member it runs ha_step() on the stored
 * state, and swaps the result in. So the rules of a witness are written once.
 *
 * 	R50	The store is written only for votes, configurations, and heartbeats that the other voters leave unanswered.
 * 		Any other heartbeat is answered with round 0, which supports no lease.
 * 	R51	The store has no clock. A relay grants a vote only when it has known the stored round for an election timeout,
 * 		or its member has heard that leader resign; and the swap fails if anything was written since.
 * 	R53	An answer leaves only after its swap is known to have succeeded.
 * 	R54	A relay that finds a lower sequence number than it has seen answers no more: the store was restored.
 */
#ifndef HA_CONSENSUS_PURE_ARBITER_H
#define HA_CONSENSUS_PURE_ARBITER_H

#include "consensus/pure/step.h"

/* The part that every write replaces. */
typedef struct HaArbiterRound
{
	uint64_t sequence; /* counts the writes, from 1 */
	HaToken answered;  /* the newest round */
	HaLossBound bound;
} HaArbiterRound;

typedef struct HaArbiterState
{
	HaHard hard;
	HaArbiterRound round;
} HaArbiterState;

typedef enum HaSwap
{
	HA_SWAP_DONE,
	HA_SWAP_DIFFERS, /* nothing was written, and `found` is filled in; all zero if nothing is stored */
	HA_SWAP_UNKNOWN	 /* it may have been written, or may yet be */
} HaSwap;

typedef struct HaArbiterStore
{
	void *self;

	/* Linearizable. If `known` is stored, writes `round` and `hard`, each unless it is NULL. */
	HaSwap (*swap)(void *self, const HaArbiterState *known, const HaArbiterRound *round, const HaHard *hard,
				   HaArbiterState *found);
	HaNow (*now)(void *self);
} HaArbiterStore;

/* All zero at first, except for the first three. For one incarnation. */
typedef struct HaArbiter
{
	HaArbiterStore store;
	uint64_t highest;			  /* sequence number seen; the caller keeps it across restarts */
	uint32_t election_timeout_ms; /* of the own member; the wait of R46 is counted in it */
	bool restored;
	bool reachable; /* at the last try */
	HaArbiterState known;
	HaUntil timeout_until;
	HaToken resigned;
	HaUs learned_us; /* of the newest round */
	HaNode node;	 /* of the last step */
	HaEffects effects;
} HaArbiter;

/* Reads the store. False if it does not answer, or was restored. */
extern bool ha_arbiter_look(HaArbiter *arbiter);

/* A message of the own member, or a resignation that it has heard. Returns the answer, valid until the next call. */
extern const HaMessage *ha_arbiter_answer(HaArbiter *arbiter, const HaMessage *m);

#endif
