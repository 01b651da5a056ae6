/*
 * message.h: the messages between members.
 *
 * The frame around a message (peer/pure/frame.h) carries and checks the cluster, the sender's and the receiver's
 * identity (R1); what arrives here is from a member of this cluster that holds the key. Fields that a type does not
 * name are zero. Messages may be lost, repeated, late and out of order.
 */
#ifndef HA_CONSENSUS_PURE_MESSAGE_H
#define HA_CONSENSUS_PURE_MESSAGE_H

#include "consensus/pure/config.h"
#include "common/pure/types.h"

typedef enum HaMessageType
{
	HA_MESSAGE_PREVOTE = 1, /* would you vote for me?  term (proposed), position, priority, token */
	HA_MESSAGE_PREVOTE_R,	/* term (proposed, or the voter's), refusal, position, replay_lsn, config if newer */
	HA_MESSAGE_VOTE,		/* term (own, persisted), position, token */
	HA_MESSAGE_VOTE_R,		/* term (the voter's), refusal, config if newer */
	HA_MESSAGE_HEARTBEAT,	/* term, round_us, election_timeout_ms, committed, summary, config if not stored yet */
	HA_MESSAGE_HEARTBEAT_R, /* term, round_us, version stored, joined_term, position, replay_lsn, blocks, stopping */
	HA_MESSAGE_TIMEOUT_NOW, /* switchover to the receiver: term, round_us, position (the leader's end of WAL) */
	HA_MESSAGE_RESIGN		/* resignation: term, round_us, position, stopping */
} HaMessageType;

#define HA_MESSAGE_TYPE_MAX HA_MESSAGE_RESIGN

/* Why a vote is refused: the first reason that applies, in this order. */
typedef enum HaRefusal
{
	HA_REFUSAL_NONE,		 /* granted */
	HA_REFUSAL_HELD,		 /* the voter has resigned */
	HA_REFUSAL_STRANGER,	 /* the candidate is no voter */
	HA_REFUSAL_TERM,		 /* the term is not higher than the voter's, or it has voted in it */
	HA_REFUSAL_PAUSED,		 /* automatic failover is paused, and the candidate does not lead */
	HA_REFUSAL_LOCKOUT,		 /* the voter was just started */
	HA_REFUSAL_LEADER_HEARD, /* the voter has heard a leader within the election timeout */
	HA_REFUSAL_CONFIG,		 /* the candidate's configuration is older than the voter's */
	HA_REFUSAL_INELIGIBLE,	 /* the candidate is a witness, or has priority 0 */
	HA_REFUSAL_BEHIND,		 /* the candidate holds less WAL than the voter, or than it requires (R45, R46) */
	HA_REFUSAL_BETTER,		 /* pre-vote only: the voter is the better candidate, and campaigns itself */
	HA_REFUSAL_COUNT
} HaRefusal;

/*
 * A switchover token: the leader of `term` closed its lease after its round `round_us` and takes nothing back from
 * rounds up to it. A voter that has answered no later round of that leader may vote before the election timeout has
 * passed (R23). All zero = no token.
 */
typedef struct HaToken
{
	HaTerm term;
	HaUs round_us;
} HaToken;

/*
 * Why a member may not campaign now, as bits. R18: a member does not campaign while its replay is paused or delayed,
 * while its data directory is incomplete, or with priority 0.
 */
#define HA_BLOCK_PAUSED_REPLAY 0x01
#define HA_BLOCK_APPLY_DELAY 0x02
#define HA_BLOCK_INCONSISTENT 0x04		 /* a backup or rewind is not finished: the data directory is incomplete */
#define HA_BLOCK_NOT_IN_CHARGE 0x08		 /* settings that the server needs are overridden elsewhere */
#define HA_BLOCK_LACKS_SLOT 0x800		 /* a user's replication slot would be lost if it led; only for a while */
#define HA_BLOCK_DATA_OLDER 0x1000		 /* why it is INCONSISTENT: its WAL ends earlier than it did */
#define HA_BLOCK_BLANK_TABLESPACE 0x4000 /* the volume of a tablespace has gone, or is not the right one */
#define HA_BLOCK_SLOTS_FULL 0x8000		 /* it has no room for the slot of another member; only for a while */

/* For the leader only, never in HaPg.blocks. */
#define HA_BLOCK_NO_WAL 0x10		   /* no WAL arrives from it */
#define HA_BLOCK_WAL_REMOVED 0x20	   /* the leader no longer has the WAL that comes next */
#define HA_BLOCK_NEEDS_CLONE 0x40	   /* the member's own WAL can't be rewound */
#define HA_BLOCK_REJOIN_FAILED 0x80	   /* its last rejoin failed, and is tried again */
#define HA_BLOCK_BEING_COPIED 0x100	   /* it is being cloned or rewound, or has left for that */
#define HA_BLOCK_MISCONFIGURED 0x200   /* its server reads no configuration any more, and would not start again */
#define HA_BLOCK_WENT_BACK 0x2000	   /* by the leader itself: it ignores the member (R6) */
#define HA_BLOCK_REPLAY_STANDS 0x10000 /* it has WAL to replay, nothing holds that up, and yet it does not go on */
#define HA_BLOCK_CLOSED 0x20000		   /* hot_standby is off: nobody can try whether clients could log in */

/* Causes, for people: each comes together with the block that it explains. */
#define HA_BLOCK_NO_RELOAD 0x40000 /* of NOT_IN_CHARGE: the postmaster has not passed the reload on */
#define HA_BLOCK_HELD_UP 0x80000   /* of NO_WAL: replay waits for a query, and so starts no receiver */

/* Of a leader: its pg_hba.conf lets no standby connect again. */
#define HA_BLOCK_NO_FOLLOWERS 0x100000

/*
 * In a standby's own status only: something may still come to light. Its receiver is not connected at this moment
 * (NO_WAL comes much later), or the leader's logins have not been tried on it yet.
 */
#define HA_BLOCK_UNPROVEN 0x200000

/* Clients can't use its server (cluster/server/usability.h). A leader switches over to a healthy standby. */
#define HA_BLOCK_STATEMENTS_HANG 0x400000
#define HA_BLOCK_LOGINS_FAIL 0x800000
#define HA_BLOCK_DISK_FULL 0x1000000
#define HA_BLOCK_NOT_LISTENING 0x20000000
#define HA_BLOCKS_UNUSABLE \
	(HA_BLOCK_STATEMENTS_HANG | HA_BLOCK_LOGINS_FAIL | HA_BLOCK_DISK_FULL | HA_BLOCK_NOT_LISTENING)

/* No client gets in (cluster/server/blocked_logins.h). A leader stays: its sessions work, and the cause may follow. */
#define HA_BLOCK_LOGINS_HANG 0x4000000
#define HA_BLOCK_LOGINS_REJECTED 0x8000000
#define HA_BLOCKS_NO_LOGINS (HA_BLOCK_LOGINS_HANG | HA_BLOCK_LOGINS_REJECTED)

/* Its data is from the other side of a major upgrade (R58). The core sets this bit itself. */
#define HA_BLOCK_OTHER_GENERATION 0x10000000

/* In the answer to a pre-vote only: it has not reached the end of its WAL since its start. */
#define HA_BLOCK_RECOVERING 0x400

/* In the answers to a candidate, and in a member's own status if that prevents its election (R56). */
#define HA_BLOCK_LEFT_EARLY 0x2000000

/* A member without a leader has these in its own status only, to say why nobody should force a failover. */
#define HA_BLOCK_WAL_ARRIVES 0x40000000	 /* It still receives the last leader's WAL. */
#define HA_BLOCK_LEADER_HEARD 0x80000000 /* It is in contact with a voter that hears a leader. */

/* The synchronous rule does without a member that gets no WAL, although it answers, and one that may never lead. */
#define HA_BLOCKS_SYNC (HA_BLOCK_INCONSISTENT | HA_BLOCK_NO_WAL | HA_BLOCK_WAL_REMOVED | HA_BLOCK_APPLY_DELAY)

/* These make a member the last choice only: it leads when no other one can. */
#define HA_BLOCKS_DRAWBACK \
	(HA_BLOCK_LACKS_SLOT | HA_BLOCK_SLOTS_FULL | HA_BLOCK_MISCONFIGURED | HA_BLOCK_CLOSED | HA_BLOCKS_UNUSABLE | \
	 HA_BLOCKS_NO_LOGINS)

/* These end with a clone only. */
#define HA_BLOCKS_CLONE (HA_BLOCK_WAL_REMOVED | HA_BLOCK_NEEDS_CLONE)

/* What a leader demands of its successor (R45). Both positions are zero when it demands nothing. */
typedef struct HaLossBound
{
	HaTerm term;			 /* of the leader that set it; 0 = none was heard of */
	HaPosition required;	 /* a candidate must hold the WAL up to here */
	HaPosition acknowledged; /* end of the users' commits */
} HaLossBound;

/* What the leader knows of one member. Heartbeats tell it to all, for the views and for the order of campaigns. */
typedef struct HaSummary
{
	HaId id;
	uint32_t seen_ms; /* since it was heard last (HaNode.heard_us); UINT32_MAX = that or longer */
	HaTerm joined_term;
	HaPosition position;
	HaLsn replay_lsn;
	uint32_t blocks;
	bool primary; /* its PostgreSQL is out of recovery */

	uint64_t missing_bytes; /* acknowledged WAL that it lacks, if that bars it from an election (R45); else 0 */
	HaSet unreachable;		/* members to which it has no connection */
	bool relaxes;			/* This is the leader's HaPg.relaxes; protocol 4 has it. */
} HaSummary;

typedef struct HaMessage
{
	HaMessageType type;
	HaId from;
	HaId to;
	HaUuid incarnation; /* the sender's */
	uint64_t run;		/* the sender's starts so far; grows with every start of its ha worker (R6) */
	HaTerm term;
	HaVersion version; /* of the configuration that the sender holds */
	HaPosition position;
	union
	{
		uint32_t priority;
		HaId heir; /* A heartbeat names the member whose replay a switchover waits for. */
	};
	HaRefusal refusal;
	HaToken token;
	HaUs round_us; /* the round's number: the leader's BOOTTIME before its first send (R19) */
	uint32_t election_timeout_ms;
	HaVersion committed;
	HaTerm joined_term; /* term whose WAL the sender may receive, after it compared histories (R33) */
	HaLsn replay_lsn;	/* of a voter: HaPg.whole_lsn */
	uint32_t blocks;
	bool primary;			  /* In a resignation, this asks the others to wait for a restart (R65). */
	bool stopping;			  /* a leader's server is stopped cleanly, so WAL is still to come; a standby's ends */
	const HaConfig *config;	  /* NULL, or valid until the next step of the sender's (or receiver's) node */
	uint32_t summary_count;	  /* <= HA_MEMBERS_MAX */
	const HaSummary *summary; /* as config */

	HaLossBound bound;	/* the sender's */
	HaPosition awaited; /* of a resignation: what the others wait for (R46) */
	HaLsn received_lsn; /* of a candidate: ha_node_received(); of a resignation: the flushed WAL, if that is final */
	HaSet unreachable;	/* members to which the sender has no connection; filled in when it is sent */

	bool needs_arbiter; /* of a heartbeat, for the own relay only: the other voters give no lease (R50) */
} HaMessage;

/* A candidate's position, with the incomplete record at its end. */
static inline HaPosition
ha_message_received(const HaMessage *m)
{
	return (HaPosition){m->position.wal_term, m->received_lsn > m->position.lsn ? m->received_lsn : m->position.lsn};
}

#endif
