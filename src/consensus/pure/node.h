/*
 * node.h: the whole state of a member; only ha_step() changes it.
 *
 * A member is a data node (it has PostgreSQL) or a witness (HaPg stays empty, and no act concerns it). Nothing in
 * src/consensus allocates, reads a clock, opens a file or logs. The caller owns the node and all buffers. One thread.
 */
#ifndef HA_CONSENSUS_PURE_NODE_H
#define HA_CONSENSUS_PURE_NODE_H

#include "consensus/pure/effects.h"
#include "consensus/pure/lease.h"
#include "common/pure/prng.h"
#include "consensus/pure/roles.h"

/* The hard state: it is flushed to disk before a message that depends on it is sent. */
typedef struct HaHard
{
	HaUuid cluster;		/* of the cluster; checked in every frame */
	uint64_t system_id; /* PostgreSQL's system identifier; 0 as long as a witness does not know it */
	HaId id;
	HaUuid incarnation;
	uint64_t run; /* starts of the ha worker so far; counted up and persisted by ha_node_start() */
	HaTerm term;
	HaId voted_for;		/* in `term`; 0 = nobody */
	HaTerm joined_term; /* the WAL of this term may be received: its timeline history was compared */
	HaTerm led_term;	/* last term whose timeline this member began: its own entry in the history, 0 = none */
	uint32_t election_timeout_ms; /* longest confirmed one that may still run: the vote lockout after a start */
	HaConfig config;
	HaHistory history; /* of the WAL that this member holds */
} HaHard;

typedef enum HaPgState
{
	HA_PG_NONE,		/* unknown yet, a witness, or a deputy */
	HA_PG_STARTING, /* replaying, not consistent yet */
	HA_PG_STANDBY,	/* in recovery and consistent */
	HA_PG_PRIMARY	/* out of recovery */
} HaPgState;

/*
 * What the local PostgreSQL is and holds; read from shared memory in every turn of the ha worker. It was read after the
 * effects of the step before, and may be of any age: the worker can be held up at any moment.
 */
typedef struct HaPg
{
	HaPgState state;
	bool receiving;		   /* a WAL receiver runs, or may be started by the settings in force */
	bool receiver_running; /* a WAL receiver process is alive at this moment */
	bool settled;		   /* replay stands at the end of the local WAL: replay_lsn is its end */
	HaLsn flush_lsn;	   /* standby: end of the WAL received and flushed, 0 when no receiver has run since
							* the start; primary: flushed */
	HaLsn replay_lsn;	   /* standby: end of the last record replayed; primary: end of its recovery */
	HaLsn whole_lsn;	   /* standby: end of a record that is flushed, replayed or not; 0 = none is known */
	HaLsn commit_lsn;	   /* primary: end of the last commit that was acknowledged to a user; 0 = none */
	HaTli tli;			   /* standby: of the last record replayed; primary: of the WAL it writes */
	HaLsn tli_start;	   /* where that timeline began, 0 = not known */
	HaTli target_tli;	   /* a standby that wants WAL and gets none: the timeline that its recovery aims at, else 0 */
	HaTli archived_tli;	   /* the highest timeline that the archive is known to have, perhaps a copy's; 0 = none */
	bool gap;			   /* a standby does not ask for the next WAL: its own ends in a torn or damaged record */
	bool promoting;		   /* a standby: a promotion was requested in this run of the server */
	uint32_t blocks;	   /* HA_BLOCK_...: why it may not campaign */
	bool no_wal;		   /* a standby: for a good while no WAL has come from its upstream */
	uint32_t told_blocks;  /* HA_BLOCK_... for the leader only: without one it may campaign all the same */
	bool checkpointed;	   /* primary: a checkpoint on the present timeline is complete */
	HaSet copies;		   /* primary: members that a clone or a rewind makes a copy of it */
	bool held_shut;		   /* the operator's command is to end before this member accepts writes */
	bool unreached;		   /* no other member can open a connection to this one, or its log hangs */
	bool relaxes;		   /* Sessions of this primary relax their commits (R62). Only the views use this. */

	/* A primary has these (pace.h). */
	HaLsn waiting_lsn;				   /* The oldest commit that waits for standbys ends here; 0 means none. */
	HaLsn reported_lsn[HA_ID_MAX + 1]; /* Its WAL sender was told of this flush; 0 means that none streams. */
} HaPg;

/* What a deputy knows, which answers for a member while that is rewound or cloned (R38). */
#define HA_PG_OF_DEPUTY ((HaPg){.settled = true, .blocks = HA_BLOCK_INCONSISTENT | HA_BLOCK_BEING_COPIED})

/* More WAL than this takes a noticeable time to stream or to replay. */
#define HA_BACKLOG_BYTES ((HaLsn) 4 * 1024 * 1024)

/* A member enters the synchronous set when it lacks at most this much WAL. */
#define HA_SYNC_ENTER_LAG_BYTES (4 * HA_BACKLOG_BYTES)

/* A standby with more than this to replay could not catch up while a switchover holds the writes. */
#define HA_TRANSFER_BACKLOG_BYTES (16 * HA_BACKLOG_BYTES)

/* Settings that shape a running member; may be changed between two steps. */
typedef struct HaTimes
{
	uint32_t election_timeout_ms; /* HA_ELECTION_TIMEOUT_MS_MIN..MAX, at least three heartbeats */
	uint32_t heartbeat_interval_ms;
	bool loss_bounded; /* false: pg_haops.max_failover_loss is -1 */
	uint32_t max_failover_loss_ms;
	uint32_t silence_limit_ms; /* With 0 no commit is held for silent voters (R60). */
	bool judges_pace;		   /* R61 applies. Only tests of the other rules turn it off. */
} HaTimes;

/* After so many messages in a row from an older run, the sender's state went back; its messages are not just late. */
#define HA_STALE_MESSAGES_MAX 50

/* What is known of one other member since this start. */
typedef struct HaPeer
{
	HaUuid incarnation; /* run and term belong to it */
	uint64_t run;
	HaTerm term;	  /* highest seen in this run: older messages are stale */
	HaUs acked_us;	  /* newest round answered in this term, 0 = none */
	HaVersion stored; /* configuration version that it has persisted, as it said in this term */
	HaTerm joined_term;
	HaPosition position;
	HaLsn replay_lsn;
	uint32_t blocks;
	bool primary;
	HaUs spoke_us;		  /* last message of any kind, in any term of this run; 0 = never. As heard_us below */
	bool gone;			  /* it resigned, or its server is ending, and it has not spoken otherwise since */
	bool has_stopped;	  /* Its last answer to this member has said that its server is ending (R61). */
	uint32_t stale_count; /* messages in a row from an older run */
	HaSet unreachable;	  /* these two as in HaSummary */
	uint64_t missing_bytes;
	HaLsn required_lsn; /* of this term's bound, as it has confirmed */

	/* These tell a leader whether the member is silent (silence.h). */
	HaUs asked_us;	 /* The first question since its last answer was sent then; 0 means that it owes none. */
	HaLsn asked_lsn; /* The last question followed this commit. */
	HaUs round_trip_us;
} HaPeer;

/* How old the leader's commits are (loss_bound.h). */
#define HA_COMMIT_BATCHES 10

typedef struct HaCommitBatch
{
	HaUs after_us; /* none of its commits was acknowledged earlier */
	HaLsn lsn;	   /* end of its last commit */
} HaCommitBatch;

typedef struct HaCommitAges
{
	HaLsn old_lsn; /* end of the commits before the first batch; 0 = this leader has not opened */
	HaUs read_us;  /* when new commits were last looked for */
	uint32_t count;
	HaCommitBatch batch[HA_COMMIT_BATCHES]; /* oldest first */
} HaCommitAges;

/* How the standbys keep up with this leader (pace.h). */
#define HA_PACE_STEPS 4

typedef struct HaPaceOfMember
{
	bool is_late;
	uint32_t offences; /* It has held up commits so often, without a long time in between. */
	HaUs offended_us;
	HaUs keeps_up_us; /* A late member has kept up since then; 0 means that it does not. */
} HaPaceOfMember;

typedef struct HaPace
{
	HaLsn flushed_lsn[HA_PACE_STEPS + 1]; /* The WAL ended here so many steps ago. */
	HaUs next_note_us;
	HaUs before_barrier_us; /* No change of the rule waited at its barrier then. */
	HaPaceOfMember member[HA_ID_MAX + 1];
} HaPace;

/* A leader that has resigned has no synchronous commit beyond `end`, while no later version exists (R64). */
typedef struct HaLeadersWord
{
	HaVersion version;
	HaPosition end;
} HaLeadersWord;

/* The wait for a candidate that holds enough WAL (loss_bound.h). Every heartbeat resets it. */
typedef struct HaLossWait
{
	bool unfit;				/* this member has told the last leader a reason why it should not lead */
	HaPosition awaited;		/* the lowest that a resignation has named (R46) */
	bool resigned;			/* false: `awaited` is from the last heartbeat */
	HaTerm term;			/* of the resignation */
	HaUs since_us;			/* start of that wait; 0 = none */
	HaUs progress_us;		/* when one of the next two last moved */
	HaLsn leader_lsn;		/* how far the old leader has recovered */
	HaLsn own_lsn;			/* how far this member has received */
	HaUs received_us;		/* That has last grown then; 0 means that no receiver runs. */
	HaLossBound refused_by; /* a refusing voter's; only for reports, because a witness is not trusted */
	HaUs blocked_us;		/* since when R45 bars this member, and no better one is heard */
	bool reported;
	HaLeadersWord word;
	bool for_restart; /* The leader has asked for time, and its server has not ended yet (R65). */

	/* Of the voters that have granted in this phase of a campaign (R56). */
	bool any_left_early;
	bool any_stayed;
	bool in_doubt; /* only R56 has kept this member from an election since it last heard a leader */
} HaLossWait;

/* The phases of a campaign (candidate.h). */
typedef enum HaPhase
{
	HA_PHASE_NONE,
	HA_PHASE_PREVOTE,
	HA_PHASE_MEASURE, /* waits for the receiver to stop and the replay to end */
	HA_PHASE_VOTE
} HaPhase;

/* The phases of a change of the synchronous rule (shift.h). */
typedef enum HaShift
{
	HA_SHIFT_NONE,
	HA_SHIFT_DRAIN,	  /* the gate holds both rules; waits for commits that saw only the old one */
	HA_SHIFT_BARRIER, /* waits until the new rule holds for all WAL up to barrier_lsn */
	HA_SHIFT_WRITE	  /* the configuration with the new rule is being committed */
} HaShift;

typedef struct HaNode
{
	HaHard hard;
	HaTimes times;
	HaRole role;
	HaNow now;
	HaPrng prng;
	HaUs wake_us; /* BOOTTIME at which a TICK is wanted at the latest */

	/* The caller stores these three in the background when they change, and sets them after ha_node_start(). */
	HaLossBound bound; /* R45 */
	bool left_early;   /* it was stopped while a leader could still commit, and has not heard from one since (R56) */
	HaTerm synchronous_term; /* This member has last received the WAL of this term, whose last rule was synchronous. */
	HaLossWait wait;
	HaCommitAges ages;

	/* The connections to the other voters (R57). */
	HaSet disconnected;
	bool isolated;		 /* too few are connected for a quorum */
	HaUs reconnected_us; /* when that last ended; 0 = not since the last heartbeat */

	/* As a follower */
	HaId leader;		   /* of hard.term, 0 = unknown */
	HaUntil lockout_until; /* the vote lockout after a start: no vote and no campaign before */
	HaUntil timeout_until; /* the election timeout after the last heartbeat: the same */
	HaUs last_round_us;	   /* newest round of hard.term's leader that was answered */
	HaPg pg;
	bool outrun;		   /* the lease has run since `pg` may have been read: commits beyond it may be acknowledged */
	bool tail_seen;		   /* replay stood at the end of the local WAL since the start: what is held is known */
	HaId upstream;		   /* wanted source of WAL, 0 = none: no receiver; to be read after each step */
	bool vote_pending;	   /* a vote is asked for, and the receiver has to stop first */
	HaMessage vote_asked;  /* its message; config and summary are NULL */
	HaUs vote_until_us;	   /* when to answer it by what is known then */
	HaUs led_elsewhere_us; /* A voter has last refused it then, because that voter hears a leader. */
	HaUs yield_us;		   /* when a leader was heard last while others were fitter to lead; 0 = they were not */
	HaUs failed_us;		   /* start of a member that won its last term and never opened it; 0 = another leader since */
	HaUs lost_us;		   /* since when an ex-leader knows no leader, 0 = it does */
	HaId leader_told;	   /* leader in the last note of one, 0 = the last note was of a loss */
	HaTerm term_told;	   /* and its term */
	bool attempt_told;	   /* a failed campaign was noted since */
	bool caught_up;		   /* it has held all that a leader had a heartbeat before, since its start */
	HaLsn recovered_lsn;   /* how far the last leader's recovery was seen to have come */
	HaUs behind_us;		   /* since when it stands back for a member with more WAL; 0 = it has not */
	HaUs refused_us;	   /* since when others ask for votes and can't be elected; 0 = they don't */
	HaTerm proposed;	   /* as a candidate: the term that it campaigns for */
	HaSummary summary[HA_MEMBERS_MAX]; /* the leader's last, or its own as a leader */
	uint32_t summary_count;

	/*
	 * When each member last answered a leader, this one or an earlier one, as heartbeats or voters told; may be before
	 * the machine's start. A member that was not heard of since our start counts from then: there is always a time.
	 */
	HaUs heard_us[HA_ID_MAX + 1];

	/* As a candidate */
	HaUs campaign_us;	  /* when to campaign next, HA_US_NEVER = not decided */
	bool campaign_at_end; /* campaign as soon as the stopping leader's last WAL has arrived */
	uint32_t attempts;	  /* campaigns since the last leader was heard */
	HaUs back_until_us;	  /* Until then it may campaign from the previous generation (R59). */
	HaPhase phase;
	HaUs phase_until_us;
	HaUs ask_us; /* when those who have not granted are asked again; a follower: when it asks around */
	HaSet granted;
	HaSet answered;	  /* the pre-vote, in whatever way */
	HaSet want_more;  /* voters that refused the pre-vote only for its WAL */
	HaSet voted_away; /* voters that gave their vote in this term to another member */
	HaSet ahead;	  /* data voters that refuse, and may hold more WAL */
	HaSet vouched;	  /* those of them that hold no acknowledged commit which this member lacks (R15) */
	HaPosition shown; /* the most that a voter was seen to hold of the last leader's history */
	bool set_back;	  /* that was more than this member holds, which was that leader */
	HaToken token;
	HaPosition claimed; /* position that the vote was asked with */
	HaTerm term_seen;	/* highest term heard of: the next campaign uses a higher one */

	/* As a leader */
	HaUs round_us; /* the last one sent */
	HaUs next_heartbeat_us;
	HaUs floor_us;		 /* earlier rounds don't count for the lease */
	HaUs lease_until_us; /* 0 = closed */
	HaUs question_us;	 /* The voters are not asked for a sign of life before this (R60). */
	HaUs hold_from_us;	 /* From then on commits wait (R60), unless it is 0. The caller publishes it after each step. */
	HaUs majority_us;	 /* when a majority's answers were last good for a lease, or asking began anew */
	HaUs lull_us;		 /* since when it sends no heartbeats, because no majority answered; 0 = it does */
	HaUs role_until_us;	 /* deadline of the present role, HA_US_NEVER = none */
	bool write_pending;	 /* hard.config.version is not committed yet */
	bool pause_committed; /* the last committed version of this term is one with a pause */
	HaVersion committed;  /* newest version known to be committed; as a follower: as the leader said */
	HaLsn open_lsn;		  /* to be flushed on k members before opening */
	HaGate gate;
	HaShift shift;
	HaSyncRule shift_rule;
	HaLsn barrier_lsn;
	HaPace pace;
	uint64_t request_number; /* its answer waits for the commit of the configuration, 0 = none */
	HaId request_id;
	HaId target;		/* of the switchover */
	HaLsn transfer_lsn; /* what the target must hold; 0 = commits are still in flight */
	bool transfer_sent;
	HaId heir; /* A switchover waits for this member's replay, as the leader or its heartbeat says. */
	HaUs heir_until_us;
	HaId way_back;				/* A switchover to this member goes to the previous generation (R59); 0 = none. */
	bool opened;				/* it accepted writes before the switchover */
	HaId borrower;				/* gets a vote for the switchover that was requested (R48), 0 = nobody */
	HaUs borrower_us;			/* since when */
	HaId drop_id;				/* member that is being dropped, 0 = none */
	HaUs drop_us;				/* since when */
	HaUs grace_us;				/* until then members that have not joined this term stay in the synchronous set */
	uint32_t timeout_used_ms;	/* election timeout that the last round named */
	HaUs timeout_used_us;		/* the first round that named it */
	uint32_t timeout_before_ms; /* the one that the rounds before named, from floor_us on */
	bool fenced;				/* as last noted: the leader's lease has expired */
	bool broken;				/* held because an invariant did not hold: until the next start */
	bool may_restart;			/* It has asked the others to wait for its return (R65). */
	bool stopping;				/* it resigns because the server is being stopped cleanly */
	HaLsn resigned_lsn;			/* the position that its resignation has named; 0 = it has sent none */
	HaPeer peer[HA_ID_MAX + 1];
} HaNode;

/*
 * Begins a run of a member whose hard state was read from disk, or made anew for a first start: counts the run and
 * begins the vote lockout. effects->persist is always set. A member whose incarnation the configuration does not name
 * is held: it takes no part until a configuration names it.
 */
extern void
ha_node_start(HaNode *node, const HaHard *hard, HaTimes times, HaNow now, uint64_t seed, HaEffects *effects);

/* The position that this member can claim now; for the views. */
extern HaPosition ha_node_position(const HaNode *node);

/* True when the lease runs at this moment by the member's own record; backends ask shared memory. */
extern bool ha_node_lease_valid(const HaNode *node, HaNow now);

#endif
