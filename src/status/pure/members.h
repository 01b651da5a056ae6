/*
 * members.h: what is shown of a member, in the words that SQL, the program and the documentation share.
 *
 * Pure; by the status of any member, best by the leader's.
 */
#ifndef HA_STATUS_PURE_MEMBERS_H
#define HA_STATUS_PURE_MEMBERS_H

#include "status/pure/cluster_event.h"
#include "peer/pure/status.h"
#include "status/pure/blocks.h"

/* state, its name in haops.cluster, in Chinese, severity (INFO: the member can be well) */
#define HA_STATE_LIST(X) \
	X(FENCED, "fenced", "已隔离", CRITICAL) \
	X(UNKNOWN, "unknown", "状态未知", WARNING) \
	X(RUNNING, "running", "运行中", WARNING) \
	X(SILENT, "silent", "无应答", WARNING) \
	X(VOTING, "voting", "参与投票", INFO) \
	X(NEEDS_CLONE, "needs a clone", "需要重新克隆", CRITICAL) \
	X(CANT_REJOIN, "can't rejoin", "无法重新加入", CRITICAL) \
	X(JOINING, "joining", "正在加入", WARNING) \
	X(DEPOSED, "deposed primary", "已被取代的主库", CRITICAL) \
	X(DELAYED, "delayed", "延迟回放", INFO) \
	X(BLOCKED, "blocked", "不能成为主库", WARNING) \
	X(FOLLOWING, "following", "跟随中", INFO)

/* A member that leads, or has no leader, shows its own HaRole. The other states follow those values. */
typedef enum HaMemberState
{
	HA_STATE_LEADER = HA_ROLE_LEADER,
	HA_STATE_LAST_ROLE = HA_ROLE_COUNT - 1,
#define HA_STATE_ENUM(state, ...) HA_STATE_##state,
	HA_STATE_LIST(HA_STATE_ENUM)
#undef HA_STATE_ENUM
	HA_STATE_COUNT
} HaMemberState;

extern const char *ha_state_name(HaMemberState state, HaLanguage language);
extern HaSeverity ha_state_severity(HaMemberState state);

typedef struct HaMemberRow
{
	const HaMember *member;
	const HaSummary *summary; /* NULL = nothing is known of it */
	const char *kind;		  /* data, witness */
	const char *role;		  /* leader, standby, learner, witness */
	const char *sync;		  /* quorum, async; NULL for the leader and witnesses */
	HaMemberState state;
	bool quorum; /* commits may wait for it */
	bool votes;
	bool no_vote;	   /* on purpose, unlike a learner */
	bool well;		   /* it is where it should be, and answers */
	bool delayed;	   /* on purpose: nothing waits for its replay */
	HaLsn lsn;		   /* 0 = unknown */
	HaTli tli;		   /* the same */
	int64_t lag_bytes; /* behind the leader; -1 = unknown */
	int64_t seen_ms;   /* since the leader heard it, at the least; -1 = nobody leads */
	int64_t lease_ms;  /* of the leader, by its own word; -1 = unknown, or another member */

	int64_t replay_lag_bytes; /* as lag_bytes, of what it has replayed */
} HaMemberRow;

/* The row points into the status. */
extern HaMemberRow ha_members_row(const HaStatus *status, const HaMember *member);

/* Name of a member, NULL when the status knows none of this number. */
extern const char *ha_members_name(const HaStatus *status, HaId id);

/*
 * How long a voter must be silent before it is an event, and for an election timeout at least. A learner, and one that
 * has said that it restarts, get more time.
 */
#define HA_MEMBERS_SILENT_MS 3500
#define HA_MEMBERS_RESTART_MS 20000

/*
 * By the leader's status: a member whose silence, or the end of it, is still to be told as an event of kind
 * HA_EVENT_KIND_MEMBER; NULL = none. All members hold the same events: each is told once, whoever leads.
 */
extern const HaMember *ha_members_untold(const HaStatus *status, HaEventLog log, bool *silent);

/* True for this member, and on the leader for one that it hears now. */
extern bool ha_members_is_back(const HaStatus *status, HaId id);

/* Returns what a recovered cluster still lacks, as a list of protection.h. */
extern HaEventText ha_members_missing(HaEventLog log);

/* The address that the member last announced for its page, unchecked; empty = none. */
extern HaEventText ha_members_page(HaEventLog log, HaId id);

/* The member's last event that says more about one of these blocks; NULL = none. */
extern const HaEventRecord *ha_members_explanation(HaId id, uint32_t blocks, HaEventLog log);

/* Why a member does not come back, by its own last word, or else what blocks it; empty = nothing is known. */
extern HaEventText ha_members_reason(const HaSummary *summary, HaEventLog log, HaLanguage language);

/*
 * May the member whose status this is begin a clone? Not while the leader is being copied for another one. Two that
 * need one must not both find it so: each waits until the leader's summary shows its own need, so that at least one
 * sees the other; and who sees others gives them time to begin, the longer the more of them have a lower number.
 * *since_us is kept from call to call, 0 at first.
 */
extern bool ha_members_may_clone(const HaStatus *status, HaUs now_us, HaUs *since_us);

/* Names of the blocks that are set (R18), one by one: bit by bit, NULL when there are no more. *bit is 0 at first. */
extern const char *ha_members_next_block(uint32_t blocks, int *bit);

/* The name of a member by the configuration; "member 7" when it knows none; "-" for 0. */
extern void ha_members_label(const HaConfig *config, HaId id, char *name, size_t size);

/* This function returns the member's last event of this code, or NULL if a later one has ended it. */
extern const HaEventRecord *ha_members_condition(HaEventLog log, HaId id, HaEventCode code);

/* The problem with etcd that this member has reported; empty if there is none, or it is over. */
extern HaEventText ha_members_etcd_problem(HaEventLog log, HaId id);

/* Has a leader found another server at this member's address, and not seen it go? */
extern bool ha_members_has_other_server(HaEventLog log, HaId id);

#define HA_SYNC_AUTO_WORD "auto"

typedef struct HaSyncWord
{
	char text[12];
} HaSyncWord;

/* This function returns the word with which `pg_haops sync` asks for the present mode again. */
extern HaSyncWord ha_members_sync_word(const HaConfig *config);

#endif
