/*
 * effects.h: what a step of the core asks its caller to do.
 *
 * The caller carries the effects out in this order, and no other:
 *
 *	1. close	 set the lease in shared memory to zero, when close_lease is set, before anything else
 *	2. persist	 make node->hard durable, when persist is set; if that fails, stop at once and never step again
 *	3. send		 publish the lease, then send the messages. Members that hear of the end of a pause may vote, so the
 *				 unlimited lease of the pause must have ended before
 *	4. act		 publish the gate and the wanted upstream; promote, checkpoint, rejoin; notes
 */
#ifndef HA_CONSENSUS_PURE_EFFECTS_H
#define HA_CONSENSUS_PURE_EFFECTS_H

#include "consensus/pure/message.h"
#include "consensus/pure/note.h"
#include "consensus/pure/request.h"

/*
 * What commits are judged by, besides the lease. It is published as a whole, under one generation: a commit that began
 * under an older generation is in flight until it has ended or was judged again.
 */
typedef struct HaGate
{
	uint64_t generation;
	HaTerm term;
	bool open;			 /* this member is the leader and accepts writes while its lease runs */
	bool silent;		 /* it hands the leadership over: no session may go on, because any may write WAL */
	HaId successor;		 /* while silent: other members get only WAL that this one holds; 0 = no such limit */
	uint32_t rule_count; /* 1, or 2 while the synchronous rule changes: a commit must satisfy all */
	HaSyncRule rule[2];
	HaSet joined; /* members that hold this term's WAL: only their replication slots count */
} HaGate;

#define HA_SENDS_MAX 8
#define HA_NOTES_MAX 12

typedef struct HaSend
{
	HaSet to;
	HaMessage message; /* `to` inside is filled in by the sender, for each receiver */
} HaSend;

/* Acts, as bits. */
#define HA_ACT_PROMOTE 0x01
#define HA_ACT_CHECKPOINT 0x02 /* request a checkpoint, without waiting for it */
/*
 * Stop the server and start it again as a standby: effects.rejoin says how. Whoever has rewound or cloned the data
 * directory then sets hard.history to the history of the leader that it was taken from, before the next
 * ha_node_start().
 */
#define HA_ACT_REJOIN 0x04
/* Publish node->gate; send HA_EVENT_DRAINED when no commit of an older one is in flight, and its silence is kept. */
#define HA_ACT_GATE 0x08
#define HA_ACT_LEASE 0x10 /* publish node->lease_until_us */
#define HA_ACT_REPLY 0x20 /* effects.answer to the request effects.request_number */

typedef struct HaEffects
{
	bool close_lease;
	bool persist;
	uint32_t send_count;
	HaSend send[HA_SENDS_MAX];
	uint32_t acts;
	HaComparison rejoin; /* how, for HA_ACT_REJOIN */
	HaId rejoin_leader;	 /* whom to follow then, 0 = not known yet */
	HaAnswer answer;
	uint64_t request_number;
	HaId answer_id; /* ADD_MEMBER: the new member's id */
	uint32_t note_count;
	HaNote note[HA_NOTES_MAX];
} HaEffects;

#endif
