/*
 * outbox.c: see outbox.h.
 */
#include <string.h>

#include "ops/members.h"
#include "ops/outbox.h"
#include "ops/suppress.h"

void
ha_outbox_start(HaOutbox *outbox)
{
	memset(outbox, 0, sizeof(*outbox));
}

/* ---- Who speaks, and when ---- */

static bool
is_done(const HaOutbox *outbox, const HaEventKey *key)
{
	uint32_t kept = outbox->done_count < HA_OUTBOX_DONE_MAX ? outbox->done_count : HA_OUTBOX_DONE_MAX;

	for (uint32_t i = 0; i < kept; i++)
		if (ha_event_compare(&outbox->done[i], key) == 0)
			return true;
	return false;
}

/* This member's rank among those that send when the leader does not; the event's origin is first. */
static uint32_t
rank_of(const HaStatus *status, HaId origin)
{
	uint32_t rank = 1;

	if (status->id == origin)
		return 0;
	if (!status->has_config)
		return rank;
	for (HaSet s = ha_config_data(&status->config); s != 0; s &= s - 1)
		rank += ha_set_first(s) < status->id && ha_set_first(s) != origin;
	return rank;
}

/* True when another member leads, as far as this one knows. */
static bool
is_led(const HaStatus *status)
{
	return !ha_role_leads(status->role) && status->leader != 0 && status->timeout_left_us > 0;
}

/* How long this member waits with an event of this origin, in addition to the hold of its kind. */
static HaUs
patience(const HaStatus *status, HaId origin)
{
	HaUs us = rank_of(status, origin) * HA_OUTBOX_RANK_US;

	if (ha_role_leads(status->role) && status->gate.open && status->lease_left_us > 0)
		return 0;
	return is_led(status) ? us + HA_OUTBOX_STEP_IN_US : us;
}

/* When the leader's last event was sent to the channel, wall time; 0 = unknown. */
static int64_t
leader_spoke_us(HaEventLog log, const HaStatus *status)
{
	int64_t last_us = 0;

	for (uint32_t i = 0; i < log.count; i++)
	{
		HaEventKey key;

		if (log.record[i].key.origin == status->leader && log.record[i].key.wall_us > last_us &&
			ha_cluster_event_mark_key(&log.record[i], log.channel, &key))
			last_us = log.record[i].key.wall_us;
	}
	return last_us;
}

/*
 * Microseconds until this member can send the event; 0 = now. It does not help a leader that is still sending: two
 * senders would exceed the receiver's limit.
 */
static HaUs
time_to_wait(const HaClusterEvent *event, const HaStatus *status, int64_t spoke_us, int64_t wall_us)
{
	int64_t stood_us = wall_us - event->record->key.wall_us;
	int64_t wanted_us = ha_cluster_event_from_us(event) - event->record->key.wall_us;

	/* The members' clocks differ: an event in the future counts as new. */
	if (stood_us < 0)
		stood_us = 0;
	wanted_us += patience(status, event->record->key.origin);
	if (is_led(status) && spoke_us > event->record->key.wall_us)
		wanted_us += spoke_us - event->record->key.wall_us;
	return wanted_us > stood_us ? wanted_us - stood_us : 0;
}

/* Good news go to channels that take warnings, too: they got the bad ones. */
static bool
below(const HaClusterEvent *event, HaSeverity least)
{
	return event->severity < least && !(event->mended && least < HA_SEVERITY_CRITICAL);
}

static bool
is_silenced(const HaOutboxSilences *all, const HaClusterEvent *event, const HaStatus *status, int64_t wall_us)
{
	static const char *const severities[] = {"info", "warning", "critical"};
	bool of_all = (ha_cluster_event_lasts(event) && event->kind != HA_CLUSTER_EVENT_DOWN) ||
		event->kind == HA_CLUSTER_EVENT_PAUSED;
	const char *node = of_all ? NULL : ha_members_name(status, ha_cluster_event_about(event));
	const char *value[] = {ha_cluster_event_name(event->kind), node != NULL ? node : "", severities[event->severity]};
	bool paused = event->kind == HA_CLUSTER_EVENT_PAUSED && status->has_config && status->config.paused;
	int64_t at_us = ha_cluster_event_lasts(event) || paused ? wall_us : event->record->key.wall_us;

	for (uint32_t i = 0; all != NULL && i < all->count; i++)
	{
		bool matches = at_us >= all->silence[i].starts_us && at_us < all->silence[i].ends_us;

		for (int j = 0; j < 3; j++)
			matches = matches && ha_suppress_fits(all->silence[i].pattern[j], value[j]);
		if (matches)
			return true;
	}
	return false;
}

/* Of a member that has left nothing more is said. Who was told of a trouble is told of its end. */
static bool
is_wanted(const HaOutbox *outbox, HaEventLog log, const HaClusterEvent *event, HaSeverity least, const HaStatus *status,
		  int64_t wall_us)
{
	if (status->has_config && ha_members_name(status, ha_cluster_event_about(event)) == NULL)
		return event->record->kind == HA_NOTE_OPENED && ha_cluster_event_ends(log, event);
	return (!below(event, least) && !is_silenced(outbox->silences, event, status, wall_us)) ||
		ha_cluster_event_ends(log, event);
}

bool
ha_outbox_next(const HaOutbox *outbox, HaEventLog log, HaSeverity least, const HaStatus *status, int64_t wall_us,
			   HaClusterEvent *event, HaUs *wait_us)
{
	int64_t spoke_us = leader_spoke_us(log, status);

	*wait_us = HA_US_NEVER;
	if (status->role == HA_ROLE_HELD)
		return false;
	for (uint32_t i = 0; i < log.count; i++)
	{
		HaClusterEvent next;
		HaUs wait;

		if (log.record[i].key.wall_us < wall_us - HA_CLUSTER_EVENT_AGE_MAX_US || is_done(outbox, &log.record[i].key) ||
			!ha_cluster_event_of(log, i, &next) || !is_wanted(outbox, log, &next, least, status, wall_us) ||
			ha_cluster_event_marked(log, i))
			continue;
		wait = time_to_wait(&next, status, spoke_us, wall_us);
		if (wait == 0)
		{
			*event = next;
			return true;
		}
		if (wait < *wait_us)
			*wait_us = wait;
	}
	return false;
}

void
ha_outbox_done(HaOutbox *outbox, const HaEventKey *event)
{
	outbox->done[outbox->done_count++ % HA_OUTBOX_DONE_MAX] = *event;
}
