/*
 * cluster_mark.c: of cluster_event.h, the marks of what was sent, and what follows from the types of events.
 */
#include <string.h>

#include "status/pure/cluster_event.h"

bool
ha_cluster_event_mark_key(const HaEventRecord *record, const char *channel, HaEventKey *key)
{
	uint64_t origin;

	memset(key, 0, sizeof(*key));
	if (record->kind != HA_EVENT_KIND_ALERT || record->severity != HA_SEVERITY_INFO ||
		(record->code != HA_EV_SENT && record->code != HA_EV_SENT_FENCE_END && record->code != HA_EV_SENT_UNNAMED) ||
		(channel != NULL && !ha_event_arg_is(record, HA_MARK_CHANNEL, channel)))
		return false;
	origin = ha_event_number(record, HA_MARK_ORIGIN);
	if (origin == 0 || origin > HA_ID_MAX)
		return false;
	*key = (HaEventKey){(HaId) origin, ha_event_number(record, HA_MARK_RUN), ha_event_number(record, HA_MARK_NUMBER),
						0};
	return true;
}

bool
ha_cluster_event_misses_leader(const HaEventRecord *record)
{
	return record->kind == HA_NOTE_LEADER_LOST || record->kind == HA_NOTE_RESIGNED || record->code == HA_EV_LEADERLESS;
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

long
ha_cluster_event_discarded_commits(const HaEventRecord *record)
{
	if (record->code == HA_EV_DISCARDED_UNCOUNTED)
		return -1;
	return record->code == HA_EV_DISCARDED ? (long) ha_event_number(record, 4) : 0;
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
	const HaEventType *type = ha_event_type(is_still_stuck(event) ? HA_EV_STUCK : record->code);
	bool stays = type->lasts != HA_MOMENTARY || is_still_stuck(event);

	/* A leader that locks clients out becomes the measure for the others, and
	 * neither it nor they say it again: only the leader before it, the record's member, is known to admit the clients.
	 */
	for (const HaEventRecord *next = log.record; stays && next < log.record + log.count; next++)
	{
		bool own = next->key.origin == record->key.origin;

		if (next->kind == HA_NOTE_OPENED && next->term > record->term)
			stays = type->lasts == HA_UNTIL_ENDED ||
				(type->lasts == HA_UNTIL_MEMBER_LEADS && next->key.origin != record->member);
		else if (own && next > record)
			stays = is_still_stuck(event) ? next->code != type->ended_by : !ha_event_ends(next, record);
	}
	return stays;
}

bool
ha_cluster_event_concerns_all(const HaClusterEvent *event)
{
	if (event->kind == HA_CLUSTER_EVENT_TROUBLE)
		return !ha_event_type(event->record->code)->local;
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
			stuck = record->code == HA_EV_STUCK || (stuck && record->kind != HA_NOTE_OPENED);
	return stuck;
}
