/*
 * note.h: notes, which the core makes for people.
 *
 * A note has a kind, a member, a term, a position and a number. Its text and severity are in the catalog of events
 * (status/pure/event_list.h).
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

/* kind, short name (for haops.events and hooks) */
#define HA_NOTE_LIST(X) \
	X(ROLE, "role") \
	X(LEADER_FOUND, "leader-change") \
	X(LEADER_LOST, "leader-lost") \
	X(ELECTED, "elected") \
	X(PROMOTED, "promote") \
	X(OPENED, "open") \
	X(FENCED, "fence") \
	X(UNFENCED, "unfence") \
	X(DEPOSED, "demote") \
	X(RESIGNED, "resign") \
	X(JOINED, "join") \
	X(DIVERGED, "diverged") \
	X(MUST_CLONE, "must-clone") \
	X(RESTART, "rejoin") \
	X(VOTER_ADDED, "voter-added") \
	X(MEMBER_ADDED, "member-added") \
	X(MEMBER_DROPPED, "member-dropped") \
	X(SYNC_CHANGED, "sync-change") \
	X(SYNC_DEGRADED, "sync-degraded") \
	X(PAUSED, "pause") \
	X(RESUMED, "resume") \
	X(HANDING_OVER, "switchover") \
	X(TRANSFER_ABORTED, "switchover-aborted") \
	X(PROMOTION_BAD, "promotion-bad") \
	X(PROMOTION_LATE, "promotion-late") \
	X(WENT_BACK, "went-back") \
	X(STRANGER, "stranger") \
	X(NOT_ADOPTED, "not-adopted") \
	X(ROGUE, "rogue") \
	X(FORCED, "forced") \
	X(ASSERTION, "assertion") \
	X(STRAYED, "strayed") \
	X(SET_BACK, "set-back") \
	X(FAILOVER_BLOCKED, "failover-blocked")

typedef enum HaNoteKind
{
#define HA_NOTE_ENUM(kind, name) HA_NOTE_##kind,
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

#endif
