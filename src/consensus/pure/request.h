/*
 * request.h: what a member is asked to do by operators and by its own server, and what it answers.
 */
#ifndef HA_CONSENSUS_PURE_REQUEST_H
#define HA_CONSENSUS_PURE_REQUEST_H

#include "consensus/pure/config.h"

typedef enum HaRequestKind
{
	HA_REQUEST_ADD_MEMBER = 1, /* member (id 0: the lowest free one); it begins as a learner */
	HA_REQUEST_DROP_MEMBER,	   /* member.id; member.incarnation, unless that is zero */
	HA_REQUEST_SET_PRIORITY,   /* member.id, member.priority */
	HA_REQUEST_SET_ADDRESS,	   /* member.id, the hosts and ports */
	HA_REQUEST_SET_SYNC,	   /* k_wanted or is_auto, k_min */
	HA_REQUEST_PAUSE,
	HA_REQUEST_RESUME,
	HA_REQUEST_TRANSFER, /* member.id, 0 = the best */
	HA_REQUEST_FORCE,	 /* make this member the leader without a majority; the caller has checked who asks */
	HA_REQUEST_SET_TAGS, /* member.id; of member.flags HA_MEMBER_TAGS */

	/* For the server of the member that is asked; the core never sees them. */
	HA_REQUEST_RESTART,
	HA_REQUEST_RESTART_CLOSED, /* with hot_standby = off, for one start */
	HA_REQUEST_CLONE,
	HA_REQUEST_KILL, /* the faults of a drill */
	HA_REQUEST_FREEZE,
	HA_REQUEST_PARTITION,

	/* For the core. */
	HA_REQUEST_SET_VOTE, /* member.id; of member.flags HA_MEMBER_NO_VOTE */
	HA_REQUEST_GO_BACK	 /* member.id (R59); for the leader, or for that member if there is no leader */
} HaRequestKind;

#define HA_ASKER_SIZE 128

typedef struct HaRequest
{
	HaRequestKind kind;
	uint64_t number; /* the caller's; named in the answer */
	HaMember member;
	uint32_t k_wanted;
	uint32_t k_min;
	bool is_auto;
	char asker[HA_ASKER_SIZE]; /* the account that asks, and from where: for people who read the events */
} HaRequest;

typedef enum HaAnswer
{
	HA_ANSWER_DONE = 1, /* committed; a switchover: begun */
	HA_ANSWER_NOT_LEADER,
	HA_ANSWER_BUSY, /* another change or a switchover is in progress: ask again */
	HA_ANSWER_NO_SUCH_MEMBER,
	HA_ANSWER_TAKEN, /* another member has the name, the id or the incarnation */
	HA_ANSWER_FULL,
	HA_ANSWER_LEADER_STAYS, /* the leader can't be dropped: switch over first */
	HA_ANSWER_NOT_READY,	/* the member may not lead now, or lacks WAL */
	HA_ANSWER_INVALID,
	HA_ANSWER_LOST,			 /* the leadership ended before the change was committed: its outcome is unknown */
	HA_ANSWER_NEEDED,		 /* without the member to drop there is no majority, or too few synchronous standbys */
	HA_ANSWER_DENIED,		 /* whoever asks has only a witness's key */
	HA_ANSWER_MISCONFIGURED, /* a switchover restarts the leader's server, which would not start */
	HA_ANSWER_TWO_KEYS,		 /* a new member would know one of them, and not understand all members */
	HA_ANSWER_TOO_OLD		 /* A member runs release 1.3, which does not know the change. */
} HaAnswer;

/* Why the server ends its part: the reason for a resignation. */
typedef enum HaResignReason
{
	HA_RESIGN_POSTMASTER_DIED,
	HA_RESIGN_STOPPING,
	HA_RESIGN_WAL_BROKEN,
	HA_RESIGN_RESTARTING /* This is a clean stop, and the others are to wait for the server's return (R65). */
} HaResignReason;

#endif
