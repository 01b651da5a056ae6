/*
 * cluster_event.c: see cluster_event.h.
 */
#include <assert.h>
#include <string.h>

#include "status/pure/cluster_event.h"

#define LONG_FENCE_US (INT64_C(10) * 1000 * 1000)

static const struct
{
	const char *name;
	int64_t hold_us;
	bool mended;
} kinds[HA_CLUSTER_EVENT_COUNT] = {
#define HA_CLUSTER_EVENT_ROW(kind, name, hold_ms, mended) {name, INT64_C(1000) * hold_ms, mended},
	HA_CLUSTER_EVENT_LIST(HA_CLUSTER_EVENT_ROW)
#undef HA_CLUSTER_EVENT_ROW
};

/* Records that are always an event of the cluster, whatever else the log holds. */
static const struct
{
	uint32_t record;
	HaClusterEventKind event;
} plain[] = {
	{HA_NOTE_PAUSED, HA_CLUSTER_EVENT_PAUSED},		   {HA_NOTE_RESUMED, HA_CLUSTER_EVENT_RESUMED},
	{HA_NOTE_MUST_CLONE, HA_CLUSTER_EVENT_MUST_CLONE}, {HA_NOTE_MEMBER_DROPPED, HA_CLUSTER_EVENT_LEFT},
	{HA_NOTE_ROGUE, HA_CLUSTER_EVENT_ROGUE},		   {HA_NOTE_FORCED, HA_CLUSTER_EVENT_FORCED},
	{HA_EVENT_KIND_DRILL, HA_CLUSTER_EVENT_DRILL},	   {HA_EVENT_KIND_FAILOVER_DRILL, HA_CLUSTER_EVENT_FAILOVER_DRILL},
};

const char *
ha_cluster_event_name(HaClusterEventKind kind)
{
	assert((unsigned) kind < HA_CLUSTER_EVENT_COUNT);
	return kinds[kind].name;
}

int64_t
ha_cluster_event_from_us(const HaClusterEvent *event)
{
	return event->record->key.wall_us + kinds[event->kind].hold_us;
}

HaId
ha_cluster_event_about(const HaClusterEvent *event)
{
	if (event->kind == HA_CLUSTER_EVENT_FAILOVER || event->kind == HA_CLUSTER_EVENT_SWITCHOVER)
		return event->previous;
	if (event->record->kind == HA_EVENT_KIND_MEMBER || event->kind == HA_CLUSTER_EVENT_LEFT)
		return event->record->member;
	return event->record->key.origin;
}

bool
ha_cluster_event_only_ends(const HaClusterEvent *event)
{
	return event->mended && !event->over && event->record->kind != HA_NOTE_OPENED &&
		event->kind < HA_CLUSTER_EVENT_DRILL;
}

/* Of one member: true when b happened there after a. */
static bool
later(const HaEventKey *a, const HaEventKey *b)
{
	return a->origin == b->origin && (b->run != a->run ? b->run > a->run : b->number > a->number);
}

/* ---- What became of it ---- */

/* True when a leader began to accept writes in a later term than the record's. */
static bool
opened_after(HaEventLog log, const HaEventRecord *record)
{
	for (uint32_t i = 0; i < log.count; i++)
		if (log.record[i].kind == HA_NOTE_OPENED && log.record[i].term > record->term)
			return true;
	return false;
}

/* True when the same member said `kind` later. */
static bool
said_after(HaEventLog log, const HaEventRecord *record, uint32_t kind)
{
	for (uint32_t i = 0; i < log.count; i++)
		if (log.record[i].kind == kind && later(&record->key, &log.record[i].key))
			return true;
	return false;
}

/* The index of the last event of this kind that the record's member said before it; log.count = none. */
static uint32_t
said_before(HaEventLog log, const HaEventRecord *record, uint32_t kind)
{
	uint32_t last = log.count;

	for (uint32_t i = 0; i < log.count; i++)
		if (log.record[i].kind == kind && later(&log.record[i].key, &record->key) &&
			(last == log.count || later(&log.record[last].key, &log.record[i].key)))
			last = i;
	return last;
}

bool
ha_cluster_event_came_back(HaEventLog log, uint32_t index)
{
	static const uint32_t fell[] = {HA_NOTE_DEPOSED, HA_NOTE_DIVERGED, HA_NOTE_RESTART, HA_NOTE_MUST_CLONE,
									HA_NOTE_ROGUE};
	const HaEventRecord *record = &log.record[index];
	uint32_t joined = said_before(log, record, HA_NOTE_JOINED);
	uint32_t opened = said_before(log, record, HA_NOTE_OPENED);
	uint32_t before = joined;

	if (record->kind != HA_NOTE_JOINED)
		return false;
	if (opened != log.count && (before == log.count || later(&log.record[before].key, &log.record[opened].key)))
		before = opened;
	if (before != log.count && (before == opened || log.record[before].key.run != record->key.run))
		return true;
	for (size_t i = 0; i < sizeof(fell) / sizeof(fell[0]); i++)
	{
		uint32_t at = said_before(log, record, fell[i]);

		if (at != log.count && (before == log.count || later(&log.record[before].key, &log.record[at].key)))
			return true;
	}
	return false;
}

static bool
has_restarted(HaEventLog log, const HaEventRecord *record)
{
	for (uint32_t i = 0; i < log.count; i++)
		if (log.record[i].key.origin == record->key.origin && log.record[i].key.run > record->key.run)
			return true;
	return false;
}

/* The channel was told that there is no leader, and this is the old one: no opening will say so. */
static bool
is_found_again(HaEventLog log, uint32_t index)
{
	const HaEventRecord *record = &log.record[index];

	while (index-- > 0)
	{
		const HaEventRecord *before = &log.record[index];

		if (before->key.origin != record->key.origin)
			continue;
		if (ha_cluster_event_misses_leader(before) ||
			(before->kind == HA_NOTE_FAILOVER_BLOCKED && ha_cluster_event_marked(log, index)))
			return before->term == record->term && ha_cluster_event_marked(log, index);
	}
	return false;
}

/* A stale standby may be terms behind, so only an opening later in the log ends its blocked failover. */
static bool
is_still_blocked(HaEventLog log, uint32_t index)
{
	const HaEventRecord *record = &log.record[index];
	HaEventLog rest = {.count = log.count - index, .record = record};

	return !said_after(log, record, HA_NOTE_LEADER_FOUND) && !said_after(log, record, HA_NOTE_ELECTED) &&
		!opened_after(rest, record) && !has_restarted(log, record);
}

/* Then that record is sent instead of the member's plain "no leader". */
static bool
reports_blocked_failover(HaEventLog log, HaId member)
{
	for (uint32_t i = 0; i < log.count; i++)
		if (log.record[i].kind == HA_NOTE_FAILOVER_BLOCKED && log.record[i].key.origin == member &&
			is_still_blocked(log, i))
			return true;
	return false;
}

/* ---- New leaders ---- */

/* The last opening before the record's: in a lower term, or in the same one by the same member; NULL = unknown. */
static const HaEventRecord *
opened_before(HaEventLog log, const HaEventRecord *record)
{
	const HaEventRecord *last = NULL;

	for (uint32_t i = 0; i < log.count; i++)
	{
		const HaEventRecord *other = &log.record[i];

		if (other->kind == HA_NOTE_OPENED && (other->term < record->term || later(&other->key, &record->key)) &&
			(last == NULL || other->term >= last->term))
			last = other;
	}
	return last;
}

/* The log forgets the opening of who has led for long. Then: the last word of the end of a leader in a lower term. */
static const HaEventRecord *
ended_before(HaEventLog log, const HaEventRecord *record)
{
	const HaEventRecord *last = NULL;

	for (uint32_t i = 0; i < log.count; i++)
	{
		const HaEventRecord *other = &log.record[i];
		bool ends = other->kind == HA_NOTE_LEADER_LOST || other->kind == HA_NOTE_RESIGNED ||
			other->kind == HA_NOTE_HANDING_OVER;

		if (ends && other->term < record->term && (last == NULL || other->term >= last->term))
			last = other;
	}
	return last;
}

bool
ha_cluster_event_lost_leader(HaEventLog log, HaTerm term, HaId member)
{
	bool lost = false;

	for (const HaEventRecord *record = log.record; record < log.record + log.count; record++)
		if (record->key.origin == member && record->term == term)
			lost = ha_cluster_event_misses_leader(record) || (lost && record->kind != HA_NOTE_LEADER_FOUND);
	return lost;
}

/* True when the leader of `term` handed over to the member, as it was asked to, and lived until then. */
static bool
handed_over(HaEventLog log, HaTerm term, HaId member)
{
	bool begun = false;

	for (const HaEventRecord *record = log.record; record < log.record + log.count; record++)
		if (record->term == term && (record->kind == HA_NOTE_HANDING_OVER || record->kind == HA_NOTE_TRANSFER_ABORTED))
			begun = record->kind == HA_NOTE_HANDING_OVER && record->member == member;
	return begun && !ha_cluster_event_lost_leader(log, term, member);
}

static HaClusterEventKind
kind_of_opened(HaEventLog log, HaClusterEvent *event)
{
	const HaEventRecord *before = opened_before(log, event->record);

	if (before == NULL)
		before = ended_before(log, event->record);
	if (before == NULL)
		return HA_CLUSTER_EVENT_FIRST_LEADER;
	event->previous = before->kind == HA_NOTE_LEADER_LOST || before->kind == HA_NOTE_RESIGNED ? before->member :
																								before->key.origin;
	event->previous_term = before->term;
	if (event->previous == 0 || event->previous == event->record->key.origin)
		return HA_CLUSTER_EVENT_FIRST_LEADER;
	event->severity = HA_SEVERITY_WARNING;
	if (!handed_over(log, before->term, event->record->key.origin))
		return HA_CLUSTER_EVENT_FAILOVER;
	event->severity = HA_SEVERITY_INFO;
	return HA_CLUSTER_EVENT_SWITCHOVER;
}

/* ---- Members that are away ---- */

/* The nearest record of the same kind, before or after it, and about the same member if it is about members. */
static uint32_t
neighbour(HaEventLog log, uint32_t index, int step)
{
	const HaEventRecord *record = &log.record[index];

	for (uint32_t i = index + (uint32_t) step; i < log.count; i += (uint32_t) step)
		if (log.record[i].kind == record->kind &&
			(record->kind != HA_EVENT_KIND_MEMBER || log.record[i].member == record->member))
			return i;
	return log.count;
}

/*
 * The failover by which the member went, if the log says nothing more of it up to `index`; else log.count. Its clock
 * may differ from the leader's, so the terms decide what came after the failover.
 */
static uint32_t
failed_over(HaEventLog log, uint32_t index, HaId member)
{
	uint32_t last = log.count;

	for (uint32_t i = 0; i < log.count; i++)
	{
		HaClusterEvent event = {.record = &log.record[i]};

		if (event.record->kind == HA_NOTE_OPENED &&
			(index == log.count || event.record->term <= log.record[index].term) &&
			(last == log.count || event.record->term > log.record[last].term) &&
			kind_of_opened(log, &event) == HA_CLUSTER_EVENT_FAILOVER && event.previous == member)
			last = i;
	}
	for (uint32_t i = 0; last < log.count && i < index; i++)
	{
		const HaEventRecord *other = &log.record[i];

		if (other->term >= log.record[last].term &&
			(other->kind == HA_EVENT_KIND_MEMBER ? other->member == member :
												   other->kind == HA_NOTE_JOINED && other->key.origin == member))
			return log.count;
	}
	return last;
}

bool
ha_cluster_event_is_gone(HaEventLog log, HaId member)
{
	return failed_over(log, log.count, member) < log.count;
}

static bool
is_told_down(HaEventLog log, uint32_t index)
{
	uint32_t failover = failed_over(log, index, log.record[index].member);

	return failover < log.count && ha_cluster_event_marked(log, failover);
}

/* The last that the channel has heard of this member is that it is down. */
static bool
is_left_down(HaEventLog log, uint32_t index)
{
	while ((index = neighbour(log, index, -1)) < log.count)
	{
		bool down = log.record[index].severity != HA_SEVERITY_INFO;

		if (ha_cluster_event_marked(log, index) || (down && is_told_down(log, index)))
			return down;
	}
	return false;
}

static HaClusterEventKind
kind_of_member(HaEventLog log, uint32_t index)
{
	uint32_t down = neighbour(log, index, -1);

	if (neighbour(log, index, 1) < log.count)
		return HA_CLUSTER_EVENT_COUNT;
	if (log.record[index].severity != HA_SEVERITY_INFO)
		return is_told_down(log, index) ? HA_CLUSTER_EVENT_COUNT : HA_CLUSTER_EVENT_DOWN;
	return down == log.count || is_left_down(log, index) || is_told_down(log, index) ? HA_CLUSTER_EVENT_UP :
																					   HA_CLUSTER_EVENT_COUNT;
}

/* The end of a failover that no other event ends, or of what needed more than a start. */
static bool
has_rejoined(HaEventLog log, uint32_t index)
{
	const HaEventRecord *record = &log.record[index];
	uint32_t joined = said_before(log, record, HA_NOTE_JOINED);

	for (uint32_t i = 0; i < log.count; i++)
		if ((log.record[i].kind == HA_NOTE_MUST_CLONE || log.record[i].kind == HA_NOTE_ROGUE) &&
			later(&log.record[i].key, &record->key) &&
			(joined == log.count || later(&log.record[joined].key, &log.record[i].key)))
			return true;
	return failed_over(log, index, record->key.origin) < log.count;
}

/* One that names a member as its cause is told by the events of that member. */
static HaClusterEventKind
kind_of_readiness(HaEventLog log, uint32_t index)
{
	bool ready = log.record[index].severity == HA_SEVERITY_INFO;

	if (!ready)
		return log.record[index].member == 0 && neighbour(log, index, 1) == log.count ? HA_CLUSTER_EVENT_UNREADY :
																						HA_CLUSTER_EVENT_COUNT;
	while ((index = neighbour(log, index, -1)) < log.count && log.record[index].severity != HA_SEVERITY_INFO)
		if (ha_cluster_event_marked(log, index))
			return HA_CLUSTER_EVENT_READY;
	return HA_CLUSTER_EVENT_COUNT;
}

/* ---- All kinds ---- */

/* A channel that has missed the beginning of a long one hears of it now. */
static HaClusterEventKind
kind_of_unfenced(HaEventLog log, HaClusterEvent *event)
{
	uint32_t before = said_before(log, event->record, HA_NOTE_FENCED);

	if (before == log.count)
		return HA_CLUSTER_EVENT_COUNT;
	event->over = !ha_cluster_event_marked(log, before);
	return !event->over || event->record->key.wall_us - log.record[before].key.wall_us > LONG_FENCE_US ?
		HA_CLUSTER_EVENT_UNFENCED :
		HA_CLUSTER_EVENT_COUNT;
}

static HaClusterEventKind
kind_of_server(const HaEventRecord *record)
{
	if (ha_event_type(record->code)->is_action)
		return HA_CLUSTER_EVENT_ACTION;
	if (record->severity == HA_SEVERITY_CRITICAL || ha_event_type(record->code)->sent)
		return HA_CLUSTER_EVENT_TROUBLE;
	if (ha_cluster_event_discarded_commits(record) != 0)
		return HA_CLUSTER_EVENT_DISCARDED;
	return HA_CLUSTER_EVENT_COUNT;
}

/* The kind of event that a record makes by what the log holds, HA_CLUSTER_EVENT_COUNT = none. */
static HaClusterEventKind
kind_of(HaEventLog log, uint32_t index, HaClusterEvent *event)
{
	const HaEventRecord *record = event->record;

	switch (ha_cluster_event_misses_leader(record) ? HA_NOTE_LEADER_LOST : record->kind)
	{
		case HA_NOTE_OPENED:
			return kind_of_opened(log, event);
		case HA_NOTE_FENCED:
			if (said_after(log, record, HA_NOTE_UNFENCED) || said_after(log, record, HA_NOTE_OPENED) ||
				opened_after(log, record))
				return HA_CLUSTER_EVENT_COUNT;
			return HA_CLUSTER_EVENT_FENCED;
		case HA_NOTE_UNFENCED:
			return kind_of_unfenced(log, event);
		case HA_NOTE_LEADER_LOST:
			event->severity = HA_SEVERITY_CRITICAL;
			if (said_after(log, record, HA_NOTE_LEADER_FOUND) || opened_after(log, record) ||
				has_restarted(log, record) || reports_blocked_failover(log, record->key.origin))
				return HA_CLUSTER_EVENT_COUNT;
			return HA_CLUSTER_EVENT_NO_LEADER;
		case HA_NOTE_FAILOVER_BLOCKED:
			return is_still_blocked(log, index) ? HA_CLUSTER_EVENT_NO_LEADER : HA_CLUSTER_EVENT_COUNT;
		case HA_NOTE_LEADER_FOUND:
			return is_found_again(log, index) ? HA_CLUSTER_EVENT_LEADER_BACK : HA_CLUSTER_EVENT_COUNT;
		case HA_NOTE_JOINED:
			return has_rejoined(log, index) ? HA_CLUSTER_EVENT_REJOINED : HA_CLUSTER_EVENT_COUNT;
		case HA_EVENT_KIND_MEMBER:
			return kind_of_member(log, index);
		case HA_EVENT_KIND_READINESS:
			return kind_of_readiness(log, index);
		case HA_EVENT_KIND_SERVER:
			return kind_of_server(record);
		case HA_EVENT_KIND_HOOK:
			return record->severity == HA_SEVERITY_INFO ? HA_CLUSTER_EVENT_COUNT : HA_CLUSTER_EVENT_HOOK_FAILED;
	}
	if (record->kind == HA_EVENT_KIND_FAILOVER_DRILL && record->severity != HA_SEVERITY_INFO)
		return HA_CLUSTER_EVENT_TROUBLE;
	for (size_t i = 0; i < sizeof(plain) / sizeof(plain[0]); i++)
		if (plain[i].record == record->kind)
			return plain[i].event;

	/* A copy that was not adopted sends nothing: it may be a restored backup or a test. */
	if (record->kind < HA_EVENT_KIND_OTHER && record->kind != HA_NOTE_NOT_ADOPTED &&
		record->severity == HA_SEVERITY_CRITICAL)
		return HA_CLUSTER_EVENT_TROUBLE;
	return HA_CLUSTER_EVENT_COUNT;
}

/* A member records what became of the rows just before it records the discarded WAL. */
static HaEventRecord
find_lost_rows(HaEventLog log, const HaEventRecord *discarded)
{
	uint32_t at = said_before(log, discarded, HA_EVENT_KIND_SERVER);
	const HaEventRecord *rows = at < log.count ? &log.record[at] : NULL;

	return rows != NULL && rows->key.run == discarded->key.run && rows->code >= HA_EV_LOST_ROWS_SAVED &&
			rows->code <= HA_EV_LOST_ROWS_NOT_SAVED ?
		*rows :
		(HaEventRecord){0};
}

bool
ha_cluster_event_of(HaEventLog log, uint32_t index, HaClusterEvent *event)
{
	assert(index < log.count);
	memset(event, 0, sizeof(*event));
	event->record = &log.record[index];
	event->severity = event->record->severity;
	event->kind = kind_of(log, index, event);
	if (event->kind == HA_CLUSTER_EVENT_COUNT)
		return false;
	event->mended = kinds[event->kind].mended;
	event->severity = event->kind == HA_CLUSTER_EVENT_LEFT ? HA_SEVERITY_INFO : event->severity;
	if (event->kind == HA_CLUSTER_EVENT_DISCARDED)
	{
		event->severity = HA_SEVERITY_CRITICAL;
		event->rows = find_lost_rows(log, event->record);
	}
	return true;
}
