/*
 * cluster_trouble.c: of cluster_event.h, the troubles that a channel was told of, by its marks, and what ends them.
 */
#include <stdio.h>
#include <string.h>

#include "status/pure/cluster_event.h"

#define OPEN_MAX 32
#define NEW_RECORDS 64

static const char *const severities[] = {"info", "warning", "critical"};

bool
ha_cluster_event_needs(const HaConfig *config, HaId member)
{
	int voters = ha_set_count(config->voters);

	return ha_set_has(config->voters, member) && voters - 2 <= voters / 2;
}

bool
ha_cluster_event_ends_fence(const HaClusterEvent *event)
{
	bool ends = false;

	for (uint32_t i = 0; i < event->ended_count; i++)
		ends |= event->ended[i].kind == HA_CLUSTER_EVENT_FENCED;
	return ends;
}

/* Only the member that was cut off knows that its fence was sent, until it is back. So a mark says if it ends one. */
HaEventRecord
ha_cluster_event_mark(const HaClusterEvent *event, const char *channel)
{
	const HaEventKey *key = &event->record->key;

	return HA_EVENT(ha_cluster_event_ends_fence(event) ? HA_EV_SENT_FENCE_END : HA_EV_SENT, channel,
					ha_cluster_event_name(event->kind), severities[event->severity],
					event->name[0] != '\0' ? event->name : "-", HA_ARG_INT(ha_cluster_event_about(event)),
					HA_ARG_INT(key->origin), HA_ARG_INT(key->run), HA_ARG_INT(key->number));
}

/* False for a mark that names no kind. */
static bool
read_mark(const HaEventRecord *mark, HaClusterTrouble *told)
{
	*told = (HaClusterTrouble){.kind = HA_CLUSTER_EVENT_COUNT, .since_us = mark->key.wall_us};
	if (mark->code == HA_EV_SENT_UNNAMED)
		return false;
	snprintf(told->name, sizeof(told->name), "%.*s", HA_NAME_SIZE - 1, ha_event_arg(mark, HA_MARK_NAME).text);
	told->member = (HaId) ha_event_number(mark, HA_MARK_MEMBER);
	for (int i = 0; i < HA_CLUSTER_EVENT_COUNT; i++)
		told->kind = ha_event_arg_is(mark, HA_MARK_KIND, ha_cluster_event_name(i)) ? (HaClusterEventKind) i :
																					 told->kind;
	for (int i = 0; i <= HA_SEVERITY_CRITICAL; i++)
		told->severity = ha_event_arg_is(mark, HA_MARK_SEVERITY, severities[i]) ? (HaSeverity) i : told->severity;
	return told->kind != HA_CLUSTER_EVENT_COUNT;
}

static bool
is_opening(HaClusterEventKind kind)
{
	return kind == HA_CLUSTER_EVENT_FIRST_LEADER || kind == HA_CLUSTER_EVENT_FAILOVER ||
		kind == HA_CLUSTER_EVENT_SWITCHOVER;
}

/* Does an event of this kind, about this member, end the trouble? */
static bool
can_end(HaClusterEventKind kind, HaId member, const HaClusterTrouble *trouble)
{
	bool returns = member == trouble->member && (kind == HA_CLUSTER_EVENT_REJOINED || kind == HA_CLUSTER_EVENT_LEFT);

	switch (trouble->kind)
	{
		case HA_CLUSTER_EVENT_FAILOVER:
		case HA_CLUSTER_EVENT_DOWN:
			return returns || (member == trouble->member && kind == HA_CLUSTER_EVENT_UP);
		case HA_CLUSTER_EVENT_MUST_CLONE:
		case HA_CLUSTER_EVENT_ROGUE:
			return returns;
		case HA_CLUSTER_EVENT_NO_LEADER:
			return is_opening(kind) || kind == HA_CLUSTER_EVENT_LEADER_BACK ||
				(kind == HA_CLUSTER_EVENT_LEFT && member == trouble->member);
		case HA_CLUSTER_EVENT_FENCED:
			return is_opening(kind) || kind == HA_CLUSTER_EVENT_UNFENCED || returns ||
				(member == trouble->member && kind == HA_CLUSTER_EVENT_UP);
		case HA_CLUSTER_EVENT_UNREADY:
			return kind == HA_CLUSTER_EVENT_READY;
		case HA_CLUSTER_EVENT_PAUSED:
			return kind == HA_CLUSTER_EVENT_RESUMED;
		default:
			return false;
	}
}

static bool
has_an_end(const HaClusterTrouble *told)
{
	for (int kind = 0; kind < HA_CLUSTER_EVENT_COUNT; kind++)
		if (can_end((HaClusterEventKind) kind, told->member, told))
			return true;
	return false;
}

/* The clocks of members differ, so terms come first. NULL is a record that the log has forgotten. */
static bool
precedes(const HaEventRecord *trouble, const HaEventRecord *end)
{
	if (trouble == NULL || end == NULL)
		return trouble == NULL;
	if (trouble->kind == HA_NOTE_FAILOVER_BLOCKED) /* a stale standby may be terms behind the last opening */
		return trouble < end && trouble->term <= end->term;
	if (trouble->term != end->term)
		return trouble->term < end->term;
	return trouble < end || (trouble->kind == HA_NOTE_OPENED && end->kind != HA_NOTE_OPENED);
}

static const HaEventRecord *
find_record(HaEventLog log, const HaEventKey *key)
{
	for (uint32_t i = 0; i < log.count; i++)
		if (log.record[i].key.origin == key->origin && log.record[i].key.run == key->run &&
			log.record[i].key.number == key->number)
			return &log.record[i];
	return NULL;
}

/* The troubles that a channel was told of, and not of their end; each with the record of its beginning. */
typedef struct Open
{
	uint32_t count;
	HaClusterTrouble trouble[OPEN_MAX];
	const HaEventRecord *record[OPEN_MAX];
} Open;

static void
note_told(Open *open, const HaClusterTrouble *told, const HaEventRecord *record, bool ended_fence)
{
	bool known = false;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < open->count; i++)
	{
		const HaClusterTrouble *trouble = &open->trouble[i];

		if (can_end(told->kind, told->member, trouble) && precedes(open->record[i], record) &&
			(trouble->kind != HA_CLUSTER_EVENT_FENCED || ended_fence))
			continue;
		known |= trouble->kind == told->kind && trouble->member == told->member && trouble->severity == told->severity;
		open->record[kept] = open->record[i];
		open->trouble[kept++] = *trouble;
	}
	open->count = kept;
	if (known || kept == OPEN_MAX || !has_an_end(told))
		return;
	open->record[kept] = record;
	open->trouble[open->count++] = *told;
}

static Open
find_open(HaEventLog log)
{
	Open open = {0};

	for (uint32_t i = 0; i < log.count; i++)
	{
		const HaEventRecord *record;
		HaClusterTrouble told;
		HaEventKey key;

		if (!ha_cluster_event_mark_key(&log.record[i], log.channel, &key) || !read_mark(&log.record[i], &told))
			continue;
		record = find_record(log, &key);
		told.since_us = record != NULL ? record->key.wall_us : told.since_us;
		note_told(&open, &told, record, log.record[i].code == HA_EV_SENT_FENCE_END);
	}
	return open;
}

bool
ha_cluster_event_is_open(HaEventLog log, const HaClusterEvent *event)
{
	Open open = find_open(log);

	for (const HaClusterTrouble *trouble = open.trouble; trouble < open.trouble + open.count; trouble++)
		if (trouble->kind == event->kind && trouble->member == ha_cluster_event_about(event) &&
			trouble->severity == event->severity)
			return true;
	return false;
}

static bool
is_ended_before(const HaEventRecord *beginning, const HaEventRecord *end)
{
	for (const HaEventRecord *record = beginning + 1; record < end; record++)
		if (ha_event_ends(record, beginning))
			return true;
	return false;
}

/* An event of a server that was sent, and whose type names this one as its end. A disk may have two: one is critical.
 */
static void
find_named_end(HaEventLog log, HaClusterEvent *event)
{
	for (uint32_t i = 0; i < log.count; i++)
	{
		const HaEventRecord *record;
		HaClusterTrouble told;
		HaEventKey key;

		if (!ha_cluster_event_mark_key(&log.record[i], log.channel, &key) || !read_mark(&log.record[i], &told))
			continue;
		record = find_record(log, &key);
		if (record == NULL || record >= event->record || key.origin != event->record->key.origin ||
			!ha_event_ends(event->record, record))
			continue;
		told.since_us = record->key.wall_us;
		if (!ha_event_type(record->code)->of_disk)
			event->ended_count = 0;
		else if (is_ended_before(record, event->record) || event->ended_count == HA_CLUSTER_EVENT_ENDED_MAX)
			continue;
		event->ended[event->ended_count++] = told;
		event->mended = true;
	}
}

void
ha_cluster_event_find_ended(HaEventLog log, HaClusterEvent *event)
{
	Open open = find_open(log);

	event->ended_count = 0;
	if (event->kind == HA_CLUSTER_EVENT_TROUBLE && event->severity == HA_SEVERITY_INFO &&
		event->record->code != HA_EV_UNKNOWN)
		find_named_end(log, event);
	for (uint32_t i = 0; i < open.count && event->ended_count < HA_CLUSTER_EVENT_ENDED_MAX; i++)
	{
		if (can_end(event->kind, ha_cluster_event_about(event), &open.trouble[i]) &&
			precedes(open.record[i], event->record))
			event->ended[event->ended_count++] = open.trouble[i];
	}
}

/* ---- What the log must not forget ---- */

/* By the records, not by the marks: a channel may never be told of an end. */
static bool
is_end(const HaEventRecord *record, const HaClusterTrouble *trouble)
{
	bool good = record->severity == HA_SEVERITY_INFO;

	switch (record->kind)
	{
		case HA_EVENT_KIND_MEMBER:
			return good && can_end(HA_CLUSTER_EVENT_UP, record->member, trouble);
		case HA_NOTE_JOINED:
			return can_end(HA_CLUSTER_EVENT_REJOINED, record->key.origin, trouble);
		case HA_NOTE_MEMBER_DROPPED:
			return can_end(HA_CLUSTER_EVENT_LEFT, record->member, trouble);
		case HA_NOTE_OPENED:
		case HA_NOTE_LEADER_FOUND:
		case HA_NOTE_UNFENCED:
			return can_end(HA_CLUSTER_EVENT_FIRST_LEADER, 0, trouble);
		case HA_NOTE_RESUMED:
			return trouble->kind == HA_CLUSTER_EVENT_PAUSED;
		default:
			return record->kind == HA_EVENT_KIND_READINESS && trouble->kind == HA_CLUSTER_EVENT_UNREADY;
	}
}

/* Has the trouble of this mark no end, or one so new that it may be untold? */
static bool
stands(HaEventLog log, const HaEventRecord *mark, const HaEventKey *key)
{
	const HaEventRecord *begun = find_record(log, key);
	HaClusterTrouble told;

	if (begun == NULL || !read_mark(mark, &told) || !has_an_end(&told))
		return false;
	for (uint32_t i = (uint32_t) (begun - log.record) + 1; i + NEW_RECORDS < log.count; i++)
		if (is_end(&log.record[i], &told))
			return false;
	return true;
}

static bool
is_needed(HaEventLog log, const HaEventRecord *record)
{
	HaEventKey key;

	if (ha_cluster_event_mark_key(record, NULL, &key))
		return stands(log, record, &key);
	for (const HaEventRecord *mark = log.record; mark < log.record + log.count; mark++)
		if (ha_cluster_event_mark_key(mark, NULL, &key) && key.number == record->key.number &&
			key.run == record->key.run && key.origin == record->key.origin)
			return stands(log, mark, &key);
	return false;
}

uint32_t
ha_cluster_event_oldest_spare(HaEventLog log)
{
	for (uint32_t i = 0; i < log.count && i < HA_CLUSTER_EVENT_NEEDED_MAX; i++)
		if (!is_needed(log, &log.record[i]))
			return i;
	return 0;
}
