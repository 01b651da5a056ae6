/*
 * cluster_mark.c: of cluster_event.h, the marks of what was sent, and what else is read from the texts of records.
 */
#include <string.h>

#include "status/pure/cluster_event.h"

/* Reads digits and the character after them. */
static bool
read_number(const char **from, char closing, uint64_t *number)
{
	int digits = 0;

	for (*number = 0; **from >= '0' && **from <= '9' && digits < 19; digits++)
		*number = *number * 10 + (uint64_t) (*(*from)++ - '0');
	return digits > 0 && *(*from)++ == closing;
}

bool
ha_cluster_event_mark_key(const HaEventRecord *record, const char *channel, HaEventKey *key)
{
	static const char head[] = "sent to ";
	static const char middle[] = ", event ";
	const char *from;
	uint64_t origin;

	memset(key, 0, sizeof(*key));
	if (record->kind != HA_EVENT_KIND_ALERT || record->severity != HA_SEVERITY_INFO ||
		strncmp(record->text, head, sizeof(head) - 1) != 0)
		return false;
	from = record->text + sizeof(head) - 1;
	if (channel != NULL && (strncmp(from, channel, strlen(channel)) != 0 || from[strlen(channel)] != ':'))
		return false;
	from = strstr(from, middle);
	if (from == NULL)
		return false;
	from += sizeof(middle) - 1;
	if (!read_number(&from, '/', &origin) || origin == 0 || origin > HA_ID_MAX || !read_number(&from, '/', &key->run) ||
		!read_number(&from, '\0', &key->number))
		return false;
	key->origin = (HaId) origin;
	return true;
}

bool
ha_cluster_event_misses_leader(const HaEventRecord *record)
{
	return record->kind == HA_NOTE_LEADER_LOST || record->kind == HA_NOTE_RESIGNED ||
		(record->kind == HA_EVENT_KIND_SERVER && strcmp(record->text, HA_CLUSTER_EVENT_LEADERLESS) == 0);
}

static bool
same_event(const HaEventKey *a, const HaEventKey *b)
{
	return a->origin == b->origin && a->run == b->run && a->number == b->number;
}

/* How often the member of either record has found the leader of that term between the two. */
static uint32_t
times_found(HaEventLog log, uint32_t index, uint32_t until)
{
	const HaEventRecord *record = &log.record[index];
	uint32_t count = 0;

	for (uint32_t i = index + 1; i < until; i++)
		count += log.record[i].kind == HA_NOTE_LEADER_FOUND && log.record[i].term == record->term &&
			(log.record[i].key.origin == record->key.origin ||
			 log.record[i].key.origin == log.record[until].key.origin);
	return count;
}

/* Two members have lost the same leader at one time, or have found it again with no loss between. */
static bool
same_story(HaEventLog log, uint32_t a, uint32_t b)
{
	uint32_t first = a < b ? a : b;
	uint32_t last = a < b ? b : a;
	bool found = log.record[a].kind == HA_NOTE_LEADER_FOUND && log.record[b].kind == HA_NOTE_LEADER_FOUND;

	if (a == b || log.record[a].term != log.record[b].term)
		return a == b;
	for (uint32_t i = first; found && i < last; i++)
		found = !ha_cluster_event_misses_leader(&log.record[i]);
	return found ||
		(ha_cluster_event_misses_leader(&log.record[a]) && ha_cluster_event_misses_leader(&log.record[b]) &&
		 times_found(log, first, last) == 0);
}

/* A blocked failover that was sent covers all reports of the same outage. A plain "no leader" does not cover it. */
static bool
covers_outage(HaEventLog log, uint32_t sent, uint32_t index)
{
	if (log.record[sent].kind != HA_NOTE_FAILOVER_BLOCKED ||
		(log.record[index].kind != HA_NOTE_FAILOVER_BLOCKED && !ha_cluster_event_misses_leader(&log.record[index])))
		return false;
	for (uint32_t i = sent < index ? sent : index; i < sent || i < index; i++)
		if (log.record[i].kind == HA_NOTE_OPENED || log.record[i].kind == HA_NOTE_LEADER_FOUND)
			return false;
	return true;
}

bool
ha_cluster_event_marked(HaEventLog log, uint32_t index)
{
	for (uint32_t i = 0; i < log.count; i++)
	{
		HaEventKey key;

		if (!ha_cluster_event_mark_key(&log.record[i], log.channel, &key))
			continue;
		for (uint32_t j = 0; j < log.count; j++)
			if (same_event(&log.record[j].key, &key) && (same_story(log, j, index) || covers_outage(log, j, index)))
				return true;
	}
	return false;
}

bool
ha_cluster_event_begins(const HaEventRecord *record, const char *beginning)
{
	return record->kind == HA_EVENT_KIND_SERVER && strncmp(record->text, beginning, strlen(beginning)) == 0;
}

long
ha_cluster_event_discarded_commits(const HaEventRecord *record)
{
	const char *count = strstr(record->text, HA_CLUSTER_EVENT_COMMITS);
	uint64_t commits;

	if (!ha_cluster_event_begins(record, HA_CLUSTER_EVENT_WAL) || count == NULL)
		return 0;
	count += strlen(HA_CLUSTER_EVENT_COMMITS);
	return read_number(&count, ' ', &commits) ? (long) commits : -1;
}

bool
ha_cluster_event_lasts(const HaClusterEvent *event)
{
	return event->kind == HA_CLUSTER_EVENT_FENCED || event->kind == HA_CLUSTER_EVENT_NO_LEADER ||
		event->kind == HA_CLUSTER_EVENT_DOWN || event->kind == HA_CLUSTER_EVENT_UNREADY;
}

static bool
is_still_stuck(const HaClusterEvent *event)
{
	return event->kind == HA_CLUSTER_EVENT_FIRST_LEADER && event->severity == HA_SEVERITY_CRITICAL;
}

bool
ha_cluster_event_stays(HaEventLog log, const HaClusterEvent *event)
{
	const HaEventRecord *record = event->record;
	bool gap = ha_cluster_event_begins(record, HA_CLUSTER_EVENT_ARCHIVE_GAP);
	bool locks_out = ha_cluster_event_begins(record, HA_CLUSTER_EVENT_LOCKS_OUT);
	bool stays = gap || locks_out || is_still_stuck(event) || ha_cluster_event_begins(record, HA_CLUSTER_EVENT_NO_SLOT);

	/* All but a gap are troubles of a leader. One that locks clients out becomes the measure for the others, and
	 * neither it nor they say it again: only the leader before it, the record's member, is known to admit the clients.
	 */
	for (const HaEventRecord *next = log.record; stays && next < log.record + log.count; next++)
	{
		bool own = next->key.origin == record->key.origin;

		if (next->kind == HA_NOTE_OPENED && next->term > record->term)
			stays = gap || (locks_out && next->key.origin != record->member);
		else if (own && next > record && (gap || is_still_stuck(event)))
			stays = !ha_cluster_event_begins(next, gap ? HA_CLUSTER_EVENT_ARCHIVED : HA_CLUSTER_EVENT_UNSTUCK);
	}
	return stays;
}

bool
ha_cluster_event_concerns_all(const HaClusterEvent *event)
{
	if (event->kind == HA_CLUSTER_EVENT_TROUBLE)
		return !ha_cluster_event_begins(event->record, HA_CLUSTER_EVENT_NO_HEALTH) &&
			!ha_cluster_event_begins(event->record, HA_CLUSTER_EVENT_DATA_OLDER);
	return (ha_cluster_event_lasts(event) && event->kind != HA_CLUSTER_EVENT_DOWN) || event->stalls ||
		event->kind == HA_CLUSTER_EVENT_PAUSED || event->kind == HA_CLUSTER_EVENT_FAILOVER ||
		event->kind == HA_CLUSTER_EVENT_DISCARDED || event->kind == HA_CLUSTER_EVENT_FORCED ||
		event->kind == HA_CLUSTER_EVENT_HOOK_FAILED || is_still_stuck(event);
}

bool
ha_cluster_event_follows_stall(HaEventLog log, const HaEventRecord *opening)
{
	bool stuck = false;

	for (const HaEventRecord *record = log.record; record < opening; record++)
		if (record->key.origin == opening->key.origin && record->key.run == opening->key.run)
			stuck = ha_cluster_event_begins(record, HA_CLUSTER_EVENT_STUCK) ||
				(stuck && record->kind != HA_NOTE_OPENED);
	return stuck;
}

/* Was a leader forced since the rewound member last led or followed? That loses synchronous commits, too. */
static bool
follows_forced_failover(HaEventLog log, const HaEventRecord *rewind)
{
	HaTerm forced = 0;
	HaTerm joined = 0;

	for (const HaEventRecord *record = log.record; record < log.record + log.count; record++)
	{
		if (record->kind == HA_NOTE_FORCED && record->term <= rewind->term && record->term > forced)
			forced = record->term;
		if ((record->kind == HA_NOTE_JOINED || record->kind == HA_NOTE_OPENED) &&
			record->key.origin == rewind->key.origin && record->key.run < rewind->key.run &&
			record->term < rewind->term)
			joined = record->term;
	}
	return forced > joined;
}

bool
ha_cluster_event_was_synchronous(HaEventLog log, const HaConfig *config, const HaEventRecord *rewind)
{
	const HaEventRecord *before = NULL;
	const HaEventRecord *after = NULL;
	HaTerm elected = 0;

	if (follows_forced_failover(log, rewind))
		return false;
	for (const HaEventRecord *record = log.record; record < rewind; record++)
		if ((record->kind == HA_NOTE_ELECTED || record->kind == HA_NOTE_OPENED) &&
			record->key.origin != rewind->key.origin)
			elected = record->term;
	for (const HaEventRecord *record = log.record; record < log.record + log.count; record++)
	{
		if (record->kind != HA_NOTE_SYNC_CHANGED && record->kind != HA_NOTE_SYNC_DEGRADED)
			continue;
		if (elected != 0 ? record->term < elected : record < rewind)
			before = record;
		else if (after == NULL)
			after = record;
	}
	if (after != NULL && (after->kind == HA_NOTE_SYNC_DEGRADED || after->value == 0))
		return true;
	if (before != NULL) /* the same number twice: the log lacks a change between them */
		return before->value > 0 && (after == NULL || after->value != before->value);
	return after == NULL && config != NULL && config->k_wanted > 0;
}
