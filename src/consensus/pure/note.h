/*
 * note.h: notes, which the core makes for people.
 *
 * A note has a kind, a member, a term, a position and a number. The sentences are in one table here, so that the log,
 * the view haops.events and notifications say the same. DBAs read them: plain English, no rule numbers.
 */
#ifndef HA_CONSENSUS_PURE_NOTE_H
#define HA_CONSENSUS_PURE_NOTE_H

#include "common/pure/types.h"

typedef enum HaSeverity
{
	HA_SEVERITY_INFO,
	HA_SEVERITY_WARNING,
	HA_SEVERITY_CRITICAL
} HaSeverity;

/*
 * kind, short name (for haops.events and hooks), severity, sentence with %m member %t term %l position %v value
 * %b value as a size
 */
#define HA_NOTE_LIST(X) \
	X(ROLE, "role", INFO, "%r") \
	X(LEADER_FOUND, "leader-change", INFO, "member %m leads in term %t") \
	X(LEADER_LOST, "leader-lost", WARNING, "the leader %m has not been heard for one election timeout") \
	X(ELECTED, "elected", INFO, "this member was elected in term %t at %l") \
	X(PROMOTED, "promote", WARNING, "this member's PostgreSQL was promoted in term %t at %l, timeline %v") \
	X(OPENED, "open", INFO, "this member takes writes as the leader of term %t") \
	X(FENCED, "fence", CRITICAL, "the lease has expired: commits are refused until a majority answers") \
	X(UNFENCED, "unfence", INFO, "a majority answers again: commits are acknowledged") \
	X(DEPOSED, "demote", WARNING, "a higher term has begun: this member no longer leads term %t") \
	X(RESIGNED, "resign", WARNING, "the leader %m resigned in term %t at %l") \
	X(JOINED, "join", INFO, "this member follows %m in term %t from %l") \
	X(DIVERGED, "diverged", WARNING, \
	  "this member's WAL after %l differs from that of the leader of term %t: it is rewound") \
	X(MUST_CLONE, "must-clone", CRITICAL, \
	  "this member's WAL has no common history with that of the leader of term %t: it must be cloned") \
	X(RESTART, "rejoin", WARNING, "this member's PostgreSQL restarts as a standby") \
	X(VOTER_ADDED, "voter-added", INFO, "member %m votes from now on") \
	X(MEMBER_ADDED, "member-added", INFO, "member %m was added") \
	X(MEMBER_DROPPED, "member-dropped", WARNING, "member %m was removed from the cluster") \
	X(SYNC_CHANGED, "sync-change", INFO, "commits wait for %v members from now on") \
	X(SYNC_DEGRADED, "sync-degraded", WARNING, \
	  "too few synchronous standbys are available: commits wait for %v members from now on") \
	X(PAUSED, "pause", WARNING, "automatic failover is paused") \
	X(RESUMED, "resume", INFO, "automatic failover is on again") \
	X(HANDING_OVER, "switchover", INFO, "a switchover to %m has begun") \
	X(TRANSFER_ABORTED, "switchover-aborted", WARNING, "%m did not take over in time: this member goes on leading") \
	X(PROMOTION_BAD, "promotion-bad", CRITICAL, \
	  "the promotion to timeline %v at %l does not fit the election: this member can not lead") \
	X(PROMOTION_LATE, "promotion-late", CRITICAL, \
	  "this member's PostgreSQL was not promoted in time, and its log tells why: others may lead instead") \
	X(WENT_BACK, "went-back", CRITICAL, \
	  "member %m came back with an older state than it had: its messages are ignored") \
	X(STRANGER, "stranger", WARNING, \
	  "a server that says it is %m has another identity: its messages are ignored until it joins") \
	X(NOT_ADOPTED, "not-adopted", CRITICAL, \
	  "the configuration does not name this member: it takes no part until it joins") \
	X(ROGUE, "rogue", CRITICAL, "PostgreSQL was promoted by hand, not by an election: it is rewound") \
	X(FORCED, "forced", CRITICAL, "an operator made this member the leader without a majority, in term %t") \
	X(ASSERTION, "assertion", CRITICAL, \
	  "internal error, violated rule: %r; this member takes no part until it is restarted") \
	X(STRAYED, "strayed", WARNING, \
	  "this standby has replayed WAL up to %l that is not part of the cluster's history: it is compared again") \
	X(SET_BACK, "set-back", CRITICAL, \
	  "%m holds WAL up to %l that this member wrote and no longer has: its machine was set back, " \
	  "and it must not lead") \
	X(FAILOVER_BLOCKED, "failover-blocked", CRITICAL, \
	  "no automatic failover: this member lacks commits of the last leader %m; start that server, or run " \
	  "\"pg_haops failover --force\", which loses at least %b of WAL")

typedef enum HaNoteKind
{
#define HA_NOTE_ENUM(kind, name, severity, text) HA_NOTE_##kind,
	HA_NOTE_LIST(HA_NOTE_ENUM)
#undef HA_NOTE_ENUM
	HA_NOTE_COUNT
} HaNoteKind;

typedef struct HaNote
{
	HaNoteKind kind;
	HaId member;
	HaTerm term;
	HaLsn lsn;
	int64_t value;
	const char *sentence; /* ROLE: the transition's; ASSERTION: the rule; else NULL */
} HaNote;

extern const char *ha_note_name(HaNoteKind kind);
extern HaSeverity ha_note_severity(HaNoteKind kind);

/*
 * Writes the sentence into `text`, cut if need be. `member_name` replaces %m; NULL: the member's number does.
 */
extern void ha_note_text(const HaNote *note, const char *member_name, char *text, size_t size);

#endif
