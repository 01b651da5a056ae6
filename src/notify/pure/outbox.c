/*
 * outbox.c: see outbox.h.
 */
#include <stdio.h>
#include <string.h>

#include "status/pure/members.h"
#include "notify/pure/outbox.h"
#include "notify/pure/suppress.h"
#include "status/pure/verdict.h"
#include "notify/pure/rule_traits.h"

#define DRILL_TIMEOUTS 3 /* for so many election timeouts the fault of a drill lasts */
#define DRILL_SLACK_US (INT64_C(5) * 1000 * 1000)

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

/* Each standby has its own record of the lost leader. Those before this one have the first word. */
static uint32_t
standbys_before(const HaStatus *status)
{
	HaSet standbys = status->has_config ? ha_config_data(&status->config) & ~ha_set_of(status->config.leader) : 0;

	return (uint32_t) ha_set_count(standbys & (ha_set_of(status->id) - 1));
}

/* How long this member waits with an event, in addition to the hold of its kind. */
static HaUs
patience(const HaStatus *status, const HaClusterEvent *event)
{
	HaUs us = rank_of(status, event->record->key.origin) * HA_OUTBOX_RANK_US;

	if (event->kind == HA_CLUSTER_EVENT_NO_LEADER)
		us += standbys_before(status) * HA_OUTBOX_LEADERLESS_US;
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
time_to_wait(const HaClusterEvent *event, const HaStatus *status, int64_t spoke_us, int64_t free_us, int64_t wall_us)
{
	int64_t stood_us = wall_us - event->record->key.wall_us;
	int64_t wanted_us = ha_cluster_event_from_us(event) - event->record->key.wall_us;

	/* The members' clocks differ: an event in the future counts as new. */
	if (stood_us < 0)
		stood_us = 0;
	if (free_us - event->record->key.wall_us > wanted_us) /* a silence has put it off until then */
		wanted_us = free_us - event->record->key.wall_us;
	wanted_us += patience(status, event);
	free_us = free_us > event->record->key.wall_us ? free_us : event->record->key.wall_us;
	if (is_led(status) && spoke_us > free_us)
		wanted_us += spoke_us - free_us;
	return wanted_us > stood_us ? wanted_us - stood_us : 0;
}

/* Good news go to channels that take warnings, too: they got the bad ones. */
static bool
below(const HaClusterEvent *event, HaSeverity least)
{
	return event->severity < least && !(event->mended && least < HA_SEVERITY_CRITICAL);
}

/* Who names a rule means its event, too: a pattern must fit one of its names, a negation both. */
static bool
fits_name(const char *pattern, const HaClusterEvent *event)
{
	bool fits = ha_suppress_fits(pattern, ha_cluster_event_name(event->kind));
	const char *rule = ha_rule_of_event(event->kind);
	bool as_rule = rule != NULL ? ha_suppress_fits(pattern, rule) : fits;

	return pattern[0] == '!' ? fits && as_rule : fits || as_rule;
}

/* The next record of this kind and member, in its term or a later one; NULL = none. */
static const HaEventRecord *
next_of(HaEventLog log, const HaEventRecord *from, uint32_t kind, HaId origin, HaTerm term)
{
	for (; from < log.record + log.count; from++)
		if (from->kind == kind && (origin == 0 || from->key.origin == origin) && from->term >= term)
			return from;
	return NULL;
}

static bool
is_present(const HaClusterEvent *event, const HaStatus *status)
{
	return ha_cluster_event_lasts(event) ||
		(event->kind == HA_CLUSTER_EVENT_PAUSED && status->has_config && status->config.paused);
}

static bool
is_silenced(const HaOutboxSilences *all, HaEventLog log, const HaClusterEvent *event, const HaStatus *status,
			int64_t wall_us)
{
	static const char *const severities[] = {"info", "warning", "critical"};
	bool of_all = ha_cluster_event_concerns_all(event);
	const char *node = of_all ? NULL :
		status->has_config	  ? ha_members_name(status, ha_cluster_event_about(event)) :
								event->name;
	int64_t at_us = is_present(event, status) || ha_cluster_event_stays(log, event) ? wall_us :
																					  event->record->key.wall_us;

	for (uint32_t i = 0; all != NULL && i < all->count; i++)
	{
		if (at_us >= all->silence[i].starts_us && at_us < all->silence[i].ends_us &&
			!(of_all && all->silence[i].pattern[1][0] == '!') && fits_name(all->silence[i].pattern[0], event) &&
			ha_suppress_fits(all->silence[i].pattern[1], node != NULL ? node : "") &&
			ha_suppress_fits(all->silence[i].pattern[2], severities[event->severity]))
			return true;
	}
	return false;
}

/* When the last silence has ended that had covered it; 0 = there was none. */
static int64_t
silenced_until_us(const HaOutboxSilences *all, HaEventLog log, const HaClusterEvent *event, const HaStatus *status,
				  int64_t wall_us)
{
	int64_t until_us = 0;

	for (uint32_t i = 0; all != NULL && i < all->count; i++)
		if (all->silence[i].ends_us <= wall_us && all->silence[i].ends_us > until_us &&
			is_silenced(all, log, event, status, all->silence[i].ends_us - 1))
			until_us = all->silence[i].ends_us;
	return until_us;
}

/*
 * An event that a silence has covered leaves no mark. So one from before this start waits until the silences are read,
 * and the others send meanwhile. For a minute only, if it lasts or this member leads: then nobody else may be there.
 */
static bool
may_be_silenced(const HaOutboxSilences *all, const HaClusterEvent *event, const HaStatus *status, int64_t wall_us)
{
	return all != NULL && event->record->key.wall_us < all->unread_since_us &&
		!((status->gate.open || (is_present(event, status) && !is_led(status))) &&
		  wall_us - all->unread_since_us > HA_OUTBOX_STEP_IN_US);
}

/* Did nobody lead before this opening for so long that it would have been told? */
static bool
follows_outage(HaEventLog log, const HaClusterEvent *opening)
{
	for (const HaEventRecord *record = log.record; opening->previous_term != 0 && record < opening->record; record++)
	{
		HaClusterEvent missing = {.kind = HA_CLUSTER_EVENT_NO_LEADER, .record = record};

		if (ha_cluster_event_misses_leader(record) && record->term >= opening->previous_term &&
			ha_cluster_event_from_us(&missing) < opening->record->key.wall_us)
		{
			const HaEventRecord *found = next_of(log, record, HA_NOTE_LEADER_FOUND, record->key.origin, 0);

			if (found == NULL || found->key.wall_us > ha_cluster_event_from_us(&missing))
				return true;
		}
	}
	return false;
}

/* Has the member of this opening crashed since its last one? */
static bool
follows_crash(HaEventLog log, const HaEventRecord *opening)
{
	bool crashed = false;

	for (const HaEventRecord *record = log.record; record < opening; record++)
		if (record->key.origin == opening->key.origin)
			crashed = record->code == HA_EV_CRASHED || (crashed && record->kind != HA_NOTE_OPENED);
	return crashed;
}

/* It is all that is left to tell of a time without writes, whose critical beginning the channel has missed. */
static bool
tells_missed_outage(HaEventLog log, const HaClusterEvent *event)
{
	if (event->kind == HA_CLUSTER_EVENT_FAILOVER)
		return event->ended_count == 0 && follows_outage(log, event);
	return event->over && (event->kind == HA_CLUSTER_EVENT_FIRST_LEADER || event->kind == HA_CLUSTER_EVENT_UNFENCED);
}

/* Do commits wait for this member now? A leader that is being promoted has no standbys yet, whoever answers. */
static bool
is_missed(const HaStatus *status, HaId member)
{
	const HaSummary *summary = ha_status_summary(status, member);

	return status->role == HA_ROLE_LEADER && status->has_config &&
		ha_set_has(ha_config_sync_candidates(&status->config), member) &&
		(summary == NULL || summary->seen_ms > status->election_timeout_ms) && ha_verdict_lacks_standbys(status);
}

/* A leader that has outlived its drill, and fails later in the same term, has really failed. */
static bool
is_drilled(HaEventLog log, const HaClusterEvent *event, const HaStatus *status)
{
	int64_t within_us = INT64_C(1000) * DRILL_TIMEOUTS * status->election_timeout_ms + DRILL_SLACK_US;

	for (const HaEventRecord *record = log.record; record < log.record + log.count; record++)
		if (record->code == HA_EV_ASK_DRILL && record->key.origin == event->previous &&
			record->term == event->previous_term && event->record->key.wall_us - record->key.wall_us < within_us)
			return true;
	return false;
}

/* Without a cluster the record has the name (status/pure/streams.h). Long names tend to differ at their end. */
static void
name_stream(HaClusterEvent *event)
{
	HaEventText name = ha_event_arg(event->record, 1);
	size_t bytes = strlen(name.text) + 1;
	size_t kept = bytes < sizeof(event->name) ? bytes : sizeof(event->name);

	memcpy(event->name, name.text + bytes - kept, kept);
}

/* The event of a record, with what the status and the channel's marks add to it. */
static bool
describe(HaEventLog log, uint32_t index, const HaStatus *status, HaClusterEvent *event)
{
	const char *name;
	bool is_event = ha_cluster_event_of(log, index, event);

	/* A member that was fenced says so only when it is back: its return is one more end of that. */
	if (!is_event && log.record[index].kind == HA_NOTE_JOINED)
		*event = (HaClusterEvent){.kind = HA_CLUSTER_EVENT_REJOINED, .mended = true, .record = &log.record[index]};
	if (event->kind == HA_CLUSTER_EVENT_COUNT || ha_cluster_event_marked(log, index))
		return false;
	ha_cluster_event_find_ended(log, event);
	if (!is_event && !ha_cluster_event_ends_fence(event))
		return false;
	name = ha_members_name(status, ha_cluster_event_about(event));
	if (event->kind == HA_CLUSTER_EVENT_LEFT) /* its number may be another one's by now */
		name = event->ended_count > 0 ? event->ended[0].name : NULL;
	snprintf(event->name, sizeof(event->name), "%s", name != NULL ? name : "");
	if (!status->has_config && event->record->kind == HA_EVENT_KIND_MEMBER)
		name_stream(event);
	event->drilled = event->kind == HA_CLUSTER_EVENT_FAILOVER && is_drilled(log, event, status);
	event->stalls = event->kind == HA_CLUSTER_EVENT_DOWN && is_missed(status, event->record->member);
	event->severity = event->stalls ? HA_SEVERITY_CRITICAL : event->severity;
	if (event->kind == HA_CLUSTER_EVENT_FAILOVER)
		event->over = next_of(log, log.record, HA_NOTE_JOINED, event->previous, event->record->term) != NULL ||
			((next_of(log, log.record, HA_NOTE_RESTART, event->previous, event->record->term) != NULL ||
			  ha_cluster_event_ends_fence(event)) &&
			 ha_set_has(status->reached_by, event->previous));
	if (event->kind == HA_CLUSTER_EVENT_FIRST_LEADER)
		event->over = event->ended_count == 0 && follows_outage(log, event);
	/* It was back before anybody missed it: this is all that will be said of the crash. */
	if (event->kind == HA_CLUSTER_EVENT_FIRST_LEADER && event->ended_count == 0 && !event->over &&
		follows_crash(log, event->record))
	{
		event->severity = HA_SEVERITY_WARNING;
		event->mended = false;
	}
	if (event->kind == HA_CLUSTER_EVENT_FIRST_LEADER && ha_cluster_event_follows_stall(log, event->record))
	{
		event->severity = HA_SEVERITY_CRITICAL;
		event->mended = event->over = false;
	}
	if (event->kind == HA_CLUSTER_EVENT_PAUSED)
		event->over = next_of(log, event->record, HA_NOTE_RESUMED, 0, 0) != NULL;
	if ((event->kind == HA_CLUSTER_EVENT_NO_LEADER || event->kind == HA_CLUSTER_EVENT_FENCED) && status->has_config)
	{
		HaClusterVerdict verdict = ha_verdict(status, (HaVerdictFacts){0});

		event->stalls = verdict.code == HA_VERDICT_STALLED;
		event->unheard = ha_config_members(&status->config) & ~verdict.heard;
	}
	return true;
}

static bool
has_left_since(HaEventLog log, const HaClusterEvent *event)
{
	for (const HaEventRecord *record = event->record; record < log.record + log.count; record++)
		if (record->kind == HA_NOTE_MEMBER_DROPPED && record->member == ha_cluster_event_about(event))
			return true;
	return false;
}

/* Who was told of a trouble is told of its end. Of a member that has left nothing else is said. */
static bool
is_wanted(const HaOutbox *outbox, HaEventLog log, const HaClusterEvent *event, HaSeverity least, const HaStatus *status,
		  int64_t wall_us)
{
	if ((outbox->no_ends && ha_cluster_event_only_ends(event)) ||
		(event->kind == HA_CLUSTER_EVENT_PAUSED && event->over))
		return false;
	/* Only a member itself knows whether it still hears nobody. When nobody leads, each has a record of its own. */
	if (event->kind == HA_CLUSTER_EVENT_NO_LEADER && event->record->key.origin != status->id)
		return false;
	/* It has just come back. The record of that follows a moment after an election. */
	if (event->kind == HA_CLUSTER_EVENT_DOWN && ha_members_is_back(status, event->record->member))
		return false;
	/* "Running without it" would be untrue. */
	if (event->kind == HA_CLUSTER_EVENT_DOWN && !ha_role_leads(status->role) && !is_led(status))
		return false;
	/* It has come back and gone again, and the channel has heard of neither. */
	if (event->kind == HA_CLUSTER_EVENT_DOWN && !outbox->no_ends && ha_cluster_event_is_open(log, event))
		return false;
	if (event->ended_count > 0 && !outbox->no_ends)
		return true;
	/* What it has left behind stays the cluster's trouble. */
	if (((status->has_config && event->name[0] == '\0') || has_left_since(log, event)) &&
		!ha_cluster_event_stays(log, event) && event->kind != HA_CLUSTER_EVENT_DISCARDED)
		return false;
	if (event->record->key.wall_us < outbox->since_us && !is_present(event, status))
		return false;
	return (!below(event, least) || (least == HA_SEVERITY_CRITICAL && tells_missed_outage(log, event))) &&
		!is_silenced(outbox->silences, log, event, status, wall_us) &&
		!may_be_silenced(outbox->silences, event, status, wall_us);
}

/* Its end follows by itself, for this channel has then been told of the beginning. */
static bool
is_covered(const HaOutbox *outbox, HaEventLog log, uint32_t index, const HaStatus *status, int64_t wall_us,
		   HaClusterEvent *event)
{
	for (const HaOutboxCover *cover = outbox->cover; cover < outbox->cover + outbox->cover_count; cover++)
	{
		log.channel = cover->channel;
		if (!is_done(cover->outbox, &log.record[index].key) && describe(log, index, status, event) &&
			is_wanted(cover->outbox, log, event, cover->least, status, wall_us))
			return true;
	}
	return false;
}

/* An end may be an event only for the channel that fails, which has heard the beginning. */
static bool
is_due(const HaOutbox *outbox, HaEventLog log, uint32_t index, HaSeverity least, const HaStatus *status,
	   int64_t wall_us, HaClusterEvent *event)
{
	HaClusterEvent other;

	if (is_done(outbox, &log.record[index].key) ||
		(log.record[index].key.wall_us < wall_us - HA_CLUSTER_EVENT_AGE_MAX_US &&
		 !(ha_cluster_event_of(log, index, event) &&
		   (is_present(event, status) || ha_cluster_event_stays(log, event)))))
		return false;
	if (!describe(log, index, status, event))
		return is_covered(outbox, log, index, status, wall_us, event) && event->mended &&
			!ha_cluster_event_marked(log, index);
	return is_wanted(outbox, log, event, least, status, wall_us) ||
		is_covered(outbox, log, index, status, wall_us, &other);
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
		const HaEventRecord *opening = next_of(log, &log.record[i], HA_NOTE_OPENED, 0, log.record[i].term);
		HaClusterEvent next;
		HaClusterEvent first;
		HaUs wait;

		if (!is_due(outbox, log, i, least, status, wall_us, &next))
			continue;
		/* A leader may open only when the old one has joined it. The failover is told before its end all the same. */
		if (next.kind == HA_CLUSTER_EVENT_REJOINED && opening != NULL && opening->term == next.record->term &&
			is_due(outbox, log, (uint32_t) (opening - log.record), least, status, wall_us, &first))
			next = first;
		wait = time_to_wait(&next, status, spoke_us, silenced_until_us(outbox->silences, log, &next, status, wall_us),
							wall_us);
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
