/*
 * past.c: see past.h.
 */
#include "status/pure/members.h"
#include "status/pure/past.h"

static int64_t
silent_us(const HaEventRecord *record)
{
	uint32_t seconds = record->code == HA_EV_MEMBER_SILENT ? (uint32_t) ha_event_number(record, 2) :
															 HA_MEMBERS_SILENT_MS / 1000;

	return (int64_t) seconds * 1000 * HA_US_PER_MS;
}

/* Does the record show that the previous leader was at work then? What was said of its end before that was premature.
 */
static bool
shows_life(const HaEventRecord *record, const HaClusterEvent *opening)
{
	if (record->term > opening->previous_term)
		return false;
	if (record->kind == HA_NOTE_LEADER_FOUND)
		return record->member == opening->previous;
	return record->key.origin == opening->previous &&
		(record->kind == HA_NOTE_OPENED || record->kind == HA_NOTE_UNFENCED);
}

/* Why the leader before this opening ended, and when: by the last word that says so, best by the new leader's clock. */
static void
find_end(HaEventLog log, const HaClusterEvent *opening, uint32_t election_timeout_ms, HaPastChange *change)
{
	HaId opener = opening->record->key.origin;
	bool planned = opening->kind == HA_CLUSTER_EVENT_SWITCHOVER;
	bool missed = false; /* the leader has missed a member: who lost it before that may have been cut off itself */

	change->cause = planned ? "switchover" : "unknown";
	for (const HaEventRecord *record = opening->record; record-- > log.record;)
	{
		bool silent = record->kind == HA_NOTE_LEADER_LOST;
		bool own = record->key.origin == opener;

		if (planned && record->kind == HA_NOTE_HANDING_OVER)
		{
			change->stopped_us = record->key.wall_us;
			return;
		}
		if (shows_life(record, opening))
			return;
		missed = missed || (record->kind == HA_EVENT_KIND_MEMBER && record->key.origin == opening->previous);
		if (planned || record->member != opening->previous || (!silent && record->kind != HA_NOTE_RESIGNED) ||
			(!own && (missed || change->stopped_us != 0)))
			continue;
		change->cause = silent ? "silent" : "resigned";
		change->stopped_us = record->key.wall_us - (silent ? election_timeout_ms * HA_US_PER_MS : 0);
		if (own)
			return;
	}
}

static bool
is(HaPastChange *change, const char *code, HaId member)
{
	change->code = code;
	change->member = member;
	return true;
}

bool
ha_past_change(HaEventLog log, uint32_t index, uint32_t election_timeout_ms, HaPastChange *change)
{
	const HaEventRecord *record = &log.record[index];
	HaId origin = record->key.origin;
	HaClusterEvent event;

	*change = (HaPastChange){.severity = record->severity, .at_us = record->key.wall_us};
	switch (record->kind)
	{
		case HA_NOTE_OPENED:
			if (!ha_cluster_event_of(log, index, &event) || event.previous == 0)
				return is(change, "first", origin);
			change->severity = event.severity;
			change->previous = event.previous;
			find_end(log, &event, election_timeout_ms, change);
			change->previous_away = event.kind == HA_CLUSTER_EVENT_FAILOVER ||
				(event.previous == origin && change->stopped_us != 0);
			return is(change, event.previous == origin ? "again" : ha_cluster_event_name(event.kind), origin);
		case HA_NOTE_FENCED:
			return is(change, "fenced", origin);
		case HA_NOTE_UNFENCED:
			return is(change, "unfenced", origin);
		case HA_NOTE_JOINED:
			return ha_cluster_event_came_back(log, index) && is(change, "back", origin);
		case HA_EVENT_KIND_MEMBER:
			if (record->severity == HA_SEVERITY_INFO)
				return is(change, "back", record->member);
			change->at_us -= silent_us(record);
			return is(change, "gone", record->member);
		case HA_NOTE_MEMBER_ADDED:
			return is(change, "joined", record->member);
		case HA_NOTE_MEMBER_DROPPED:
			return is(change, "left", record->member);
		case HA_NOTE_PAUSED:
			return is(change, "paused", origin);
		case HA_NOTE_RESUMED:
			return is(change, "resumed", origin);
	}
	return false;
}
