/*
 * cluster_event.h: which events of the cluster people are notified of.
 *
 * They are derived from the log of events, which is the same on all members. That an event was sent to a channel is
 * also recorded there, as a mark (see ha_cluster_event_mark()). So every member knows what is still to be sent,
 * and a new leader continues where the old one stopped.
 *
 * One cause has one message at its beginning and one at its end: a leader that is down is told by the failover, and a
 * member that restarts within seconds is not told at all.
 *
 * All functions are pure. A log is an array of records in the order of ha_event_compare(); cluster events point into
 * it.
 */
#ifndef HA_STATUS_PURE_CLUSTER_EVENT_H
#define HA_STATUS_PURE_CLUSTER_EVENT_H

#include "consensus/pure/config.h"
#include "status/pure/event_catalog.h"

/* kind, short name, how long the record must stand before it is sent (ms), shown as good news */
#define HA_CLUSTER_EVENT_LIST(X) \
	X(FIRST_LEADER, "leader", 0, true) \
	X(FAILOVER, "failover", 0, false) \
	X(SWITCHOVER, "switchover", 0, true) \
	X(FENCED, "majority-lost", 3000, false) \
	X(UNFENCED, "majority-back", 0, true) \
	X(NO_LEADER, "no-leader", 10000, false) \
	X(LEADER_BACK, "leader-back", 0, true) \
	X(DOWN, "down", 0, false) \
	X(UP, "up", 0, true) \
	X(REJOINED, "rejoined", 0, true) \
	X(LEFT, "left", 0, true) \
	X(UNREADY, "not-ready", 0, false) \
	X(READY, "ready", 0, true) \
	X(PAUSED, "paused", 0, false) \
	X(RESUMED, "resumed", 0, true) \
	X(MUST_CLONE, "must-clone", 0, false) \
	X(ROGUE, "rogue", 0, false) \
	X(FORCED, "forced", 0, false) \
	X(DISCARDED, "discarded", 0, false) \
	X(TROUBLE, "trouble", 0, false) \
	X(HOOK_FAILED, "hook-failed", 0, false) \
	X(DRILL, "drill", 0, true) \
	X(FAILOVER_DRILL, "failover-drill", 0, true) \
	X(ACTION, "action", 0, true)

typedef enum HaClusterEventKind
{
#define HA_CLUSTER_EVENT_ENUM(kind, name, hold_ms, mended) HA_CLUSTER_EVENT_##kind,
	HA_CLUSTER_EVENT_LIST(HA_CLUSTER_EVENT_ENUM)
#undef HA_CLUSTER_EVENT_ENUM
	HA_CLUSTER_EVENT_COUNT
} HaClusterEventKind;

/* While alerts do not work that is said so often: a silence may have covered it, or a channel be new. */
#define HA_CLUSTER_EVENT_AGAIN_US (INT64_C(1800) * 1000 * 1000)

/* Older events are not sent, unless their trouble lasts; haops.events still shows them. */
#define HA_CLUSTER_EVENT_AGE_MAX_US (INT64_C(86400) * 1000 * 1000)

typedef struct HaEventLog
{
	uint32_t count;
	const HaEventRecord *record;
	const char *channel; /* only marks of this channel count; NULL = of any */
} HaEventLog;

/* The beginning of a trouble, as a channel was told of it. */
typedef struct HaClusterTrouble
{
	HaClusterEventKind kind;
	HaSeverity severity;
	HaId member;			 /* ha_cluster_event_about() */
	char name[HA_NAME_SIZE]; /* of that member, then; "-" = unknown */
	int64_t since_us;
} HaClusterTrouble;

#define HA_CLUSTER_EVENT_ENDED_MAX 8

typedef struct HaClusterEvent
{
	HaClusterEventKind kind;
	HaSeverity severity;
	bool mended; /* good news: a problem has ended */
	const HaEventRecord *record;
	HaEventRecord rows; /* This says what became of the rows of discarded commits, unless its code is 0. */
	HaId previous;		/* of an opening: the leader before, which may be the same; 0 = not known */
	HaTerm previous_term;

	/* Filled in by notify/pure/outbox. */
	char name[HA_NAME_SIZE]; /* of the member that it is about; empty = unknown */
	bool stalls;			 /* commits wait for synchronous standbys */
	bool over;				 /* the channel hears of a failover or a fence only after its end */
	bool drilled;			 /* a drill has caused the failover */
	HaSet unheard;			 /* the members that do not answer now */
	uint32_t ended_count;
	HaClusterTrouble ended[HA_CLUSTER_EVENT_ENDED_MAX];
} HaClusterEvent;

extern const char *ha_cluster_event_name(HaClusterEventKind kind);

/*
 * True when record `index` of the log is an event to notify people of; `event` describes it. The end of a short problem
 * (a fence that was lifted, a leader that was found again) is one only when its beginning was sent.
 */
extern bool ha_cluster_event_of(HaEventLog log, uint32_t index, HaClusterEvent *event);

/* Does the record say that its member has no leader: that it is silent, has resigned or was never heard? */
extern bool ha_cluster_event_misses_leader(const HaEventRecord *record);

/* How many commits the record says were discarded: 0 = none, or it is not about that; -1 = an unknown number. */
extern long ha_cluster_event_discarded_commits(const HaEventRecord *record);

/* Is it a trouble that is said only once, and is not over by what the log says? A silence just puts it off. */
extern bool ha_cluster_event_stays(HaEventLog log, const HaClusterEvent *event);

/* Does it concern more than the member that it is about? The silence of a node does not cover it then. */
extern bool ha_cluster_event_concerns_all(const HaClusterEvent *event);

/* Has the member of this opening given up its last term because it was stuck, and not been restarted since? */
extern bool ha_cluster_event_follows_stall(HaEventLog log, const HaEventRecord *opening);

/* Was the member's last word about the leader of `term` that it is gone? Then that one has not handed over to it. */
extern bool ha_cluster_event_lost_leader(HaEventLog log, HaTerm term, HaId member);

/* Was the log's channel told of this very trouble before, and not of its end? */
extern bool ha_cluster_event_is_open(HaEventLog log, const HaClusterEvent *event);

/* Fills in event->ended: the troubles that it ends, of those that the log's channel was told of. */
extern void ha_cluster_event_find_ended(HaEventLog log, HaClusterEvent *event);

/*
 * The index of the record that a full log gives up: the oldest, but for the beginning of a trouble that lasts, and its
 * marks. Without them it would be told again, and its end would name another beginning.
 */
#define HA_CLUSTER_EVENT_NEEDED_MAX 48
extern uint32_t ha_cluster_event_oldest_spare(HaEventLog log);

/* Is a failover from this member the last that the log says of it? */
extern bool ha_cluster_event_is_gone(HaEventLog log, HaId member);

/* Is a lost majority among the troubles that it ends? */
extern bool ha_cluster_event_ends_fence(const HaClusterEvent *event);

/* Does it say nothing but that a trouble has ended? */
extern bool ha_cluster_event_only_ends(const HaClusterEvent *event);

/* The member that it concerns: who is down, who has handed over; else where it happened. */
extern HaId ha_cluster_event_about(const HaClusterEvent *event);

/* Is it a state that lasts as long as ha_cluster_event_of() returns it? The others happen at one moment. */
extern bool ha_cluster_event_lasts(const HaClusterEvent *event);

/*
 * True when without this member no majority is left after the leader's failure. The card that calls it down says so,
 * and an event of the readiness that names it as the cause is not sent.
 */
extern bool ha_cluster_event_needs(const HaConfig *config, HaId member);

/* Wall time in microseconds from which the event can be sent. */
extern int64_t ha_cluster_event_from_us(const HaClusterEvent *event);

/*
 * True when the log has a mark of its channel for the record, or for another record of the same event: two members may
 * report the same lost leader.
 */
extern bool ha_cluster_event_marked(HaEventLog log, uint32_t index);

/* The arguments of a mark. */
enum
{
	HA_MARK_CHANNEL = 1,
	HA_MARK_KIND,
	HA_MARK_SEVERITY,
	HA_MARK_NAME,
	HA_MARK_MEMBER,
	HA_MARK_ORIGIN,
	HA_MARK_RUN,
	HA_MARK_NUMBER
};

/*
 * A mark is a record of kind HA_EVENT_KIND_ALERT and severity INFO: the receiver of the channel confirmed the event.
 * ha_cluster_event_mark_key() gives the key of that event. It returns false for any other record, and for a mark of
 * another channel than `channel` (NULL = any).
 */
extern HaEventRecord ha_cluster_event_mark(const HaClusterEvent *event, const char *channel);
extern bool ha_cluster_event_mark_key(const HaEventRecord *record, const char *channel, HaEventKey *key);

/*
 * True when a member joined the leader's WAL after a restart, or after it had been the leader itself. A standby that
 * follows a new leader did not "come back".
 */
extern bool ha_cluster_event_came_back(HaEventLog log, uint32_t index);

#endif
