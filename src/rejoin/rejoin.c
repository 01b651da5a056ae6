/*
 * rejoin.c: see rejoin.h.
 *
 *	nothing -> (marker ALTERED ->) marker WORK -> marker IN -> marker DONE -> nothing
 *	nothing -> marker COPIED -> marker WORK -> marker IN -> marker DONE -> nothing
 *
 * Rewind: WORK = PostgreSQL's folders are in `work`, pg_rewind works on them; IN = it has ended, they come back.
 * Clone: WORK = the copy in `clone` is whole, the old goes to `work`; IN = the new comes in. The state file gets the
 * leader's history while a marker is there: when the directory is whole again it says whose WAL is in it, and never
 * before. A clone that was cut off at COPIED, while that was written, begins again.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rejoin/aside.h"
#include "rejoin/clone/clone_source.h"
#include "rejoin/deputy.h"
#include "rejoin/gap.h"
#include "rejoin/rewind/lengths.h"
#include "member/outside.h"
#include "rejoin/clone/places.h"
#include "rejoin/rejoin_parts.h"
#include "member/watermark.h"
#include "common/files.h"
#include "common/process.h"
#include "status/pure/cluster_event.h"
#include "status/pure/members.h"
#include "common/pure/text.h"

#define DECISIONS_MAX 3

/* ---- Beginning ---- */

/* Opens and locks the state, learns whom to ask, and starts the deputy. */
static bool
open_member(HaRejoin *r)
{
	HaStoreError error = ha_store_open(&r->store, r->local->state, NULL);
	const HaMember *leader;
	pid_t pid;

	if (error != HA_STORE_OK)
		return ha_local_store_fault(r->local, error, r->fault);
	if (ha_pgdata_in_use(r->local->data, &pid))
		return ha_fault(r->fault, "stop it first", "process %d of PostgreSQL still works in \"%s\"", (int) pid,
						r->local->data);
	if (!ha_local_read_key(r->local->key_file, &r->contact.key, r->fault))
		return false;
	ha_contact_add_config(&r->contact, &r->store.hard.config);
	leader = ha_config_member(&r->store.hard.config, r->store.hard.config.leader);
	if (leader != NULL)
		ha_contact_add(&r->contact, leader->peer_host, leader->peer_port);
	r->deputy = ha_deputy_begin(r->local, &r->store, &r->interim);
	ha_interim_serve(&r->interim, r->local);
	return true;
}

/* ---- State ---- */

bool
ha_rejoin_save(HaRejoin *r)
{
	HaHard hard;
	HaStoreError error;

	ha_deputy_end(&r->deputy);
	error = ha_store_reload(&r->store);
	if (error != HA_STORE_OK)
		return ha_local_store_fault(r->local, error, r->fault);
	hard = r->store.hard;
	hard.history = r->leader.config.history;
	if (r->leader.term > hard.term)
	{
		hard.term = r->leader.term;
		hard.voted_for = 0;
	}
	hard.joined_term = r->leader.term;
	error = ha_store_save(&r->store, &hard);
	if (error != HA_STORE_OK)
		return ha_local_store_fault(r->local, error, r->fault);
	r->deputy = ha_deputy_begin(r->local, &r->store, &r->interim); /* it takes time to remove the old files */
	return true;
}

bool
ha_rejoin_mark(HaRejoin *r, HaMarkerMethod method, HaMarkerPhase phase)
{
	r->marker.method = method;
	r->marker.phase = phase;
	if (r->leader.id != 0)
	{
		r->marker.leader = r->leader.id;
		r->marker.term = r->leader.term;
	}
	/* The WAL may end earlier from now on. A deputy needs the watermark until the history is the leader's. */
	if (phase != HA_MARKER_ALTERED && !ha_watermark_beyond(r->local->state, &r->store.hard.history) &&
		!ha_watermark_remove(r->local->state))
		return ha_fault(r->fault, NULL, "the watermark can't be removed: %s", strerror(errno));
	if (!ha_marker_write(r->local->state, &r->marker, r->fault))
		return false;
	r->marked = true;
	return true;
}

/* ---- Discarded WAL ---- */

HaLost
ha_rejoin_count_lost(const HaRejoin *r, HaTli tli, HaLsn fork)
{
	HaWatermark watermark = ha_watermark_read(r->local->state);
	HaLost lost = {
		.programs = r->local->programs,
		.state = r->local->state,
		.system_id = r->control.system_id,
		.segment_bytes = r->control.segment_bytes,
		.tli = tli,
		.checkpoint = fork,
		.fork = fork,
		.end = r->control.checkpoint > r->control.min_recovery ? r->control.checkpoint : r->control.min_recovery,
	};

	if (watermark.tli == tli && watermark.lsn > lost.end)
		lost.end = watermark.lsn;
	ha_lost_count(&lost, r->local->data);
	return lost;
}

void
ha_rejoin_report_lost(HaRejoin *r, const HaLost *lost)
{
	char text[HA_EVENT_TEXT_SIZE];
	char commits[32] = "an unknown number of commits";
	char state[PATH_MAX];
	HaText line = ha_text(text, sizeof(text));

	if (lost->commits >= 0)
		snprintf(commits, sizeof(commits), "%ld commit%s", lost->commits, lost->commits == 1 ? "" : "s");
	ha_text_format(&line, HA_CLUSTER_EVENT_WAL "%X/%X to %X/%X on timeline %u" HA_CLUSTER_EVENT_COMMITS "%s; %s",
				   (unsigned) (lost->fork >> 32), (unsigned) lost->fork, (unsigned) (lost->end >> 32),
				   (unsigned) lost->end, lost->tli, commits,
				   lost->name[0] != '\0' ? "it is kept in " : "there was no room to keep it");
	if (lost->name[0] != '\0')
	{
		if (realpath(lost->state, state) != NULL &&
			strlen(text) + strlen(state) + strlen("/lost/") + strlen(lost->name) < sizeof(text))
			ha_text_format(&line, "%s/lost/%s", state, lost->name);
		else
			ha_text_format(&line, "lost/%s of the state directory", lost->name);
	}
	ha_rejoin_tell(r, "%s", text);
	ha_files_write_line(r->local->state, HA_LOCAL_REJOINED, text);
	memcpy(r->marker.lost, lost->name, sizeof(lost->name));
}

/* Where the first of the two histories leaves their last common timeline; UINT64_MAX = nowhere, or none is common. */
static HaLsn
find_fork(const HaHistory *own, const HaHistory *leader)
{
	for (uint32_t i = own->count; i-- > 0;)
	{
		for (uint32_t j = 0; j < leader->count; j++)
		{
			HaLsn own_end = i + 1 < own->count ? own->entry[i + 1].start : UINT64_MAX;
			HaLsn leader_end = j + 1 < leader->count ? leader->entry[j + 1].start : UINT64_MAX;

			if (own->entry[i].term == leader->entry[j].term && own->entry[i].tli == leader->entry[j].tli &&
				own->entry[i].start == leader->entry[j].start)
				return own_end < leader_end ? own_end : leader_end;
		}
	}
	return UINT64_MAX;
}

/* A clone is the way out of any damage, so no failure here stops it. */
static void
keep_lost_before_clone(HaRejoin *r)
{
	const HaHistory *own = &r->store.hard.history;
	HaLsn fork = find_fork(own, &r->leader.config.history);
	HaFault fault;
	HaLost lost;

	if (r->marked && r->marker.phase != HA_MARKER_ALTERED)
		return;											 /* the interrupted rewind or clone has done it */
	ha_files_remove(r->local->state, HA_LOCAL_REJOINED); /* why it needed a clone is no news any more */
	if (fork == UINT64_MAX || !ha_pgdata_control(r->local->programs, r->local->data, &r->control, &fault) ||
		ha_pgdata_control_tli(&r->control) > ha_history_last(own)->tli) /* the history does not describe this data */
		return;
	lost = ha_rejoin_count_lost(r, ha_history_last(own)->tli, fork);
	if (lost.commits == 0)
		return;
	if (!ha_lost_keep(&lost, r->local->data, &fault))
		ha_rejoin_tell(r, "%s", fault.text);
	ha_rejoin_report_lost(r, &lost);
}

/* ---- The end: what is new comes in ---- */

/* What a copy or an exchange has left in the places of the data directory, wherever the links to them are. */
static bool
clear_copy(const HaRejoin *r, HaFault *fault)
{
	return ha_places_clear(r->local->data, fault) && ha_places_clear(r->work, fault) &&
		ha_places_clear(r->clone, fault) &&
		(ha_files_remove_tree(r->clone) ||
		 ha_fault(fault, "remove it", "\"%s\" can't be removed: %s", r->clone, strerror(errno)));
}

/* The marker goes last: what is left would be in the way of the next rewind, and fill the disk until then. */
static bool
clear(HaRejoin *r)
{
	if (!clear_copy(r, r->fault))
		return false;
	if (!ha_files_remove_tree(r->common_wal))
		return ha_fault(r->fault, "remove it", "\"%s\" can't be removed: %s", r->common_wal, strerror(errno));
	if (!ha_files_remove_tree(r->work))
		return ha_fault(r->fault, "remove it", "\"%s\" can't be removed: %s", r->work, strerror(errno));
	r->marked = r->marked && !ha_marker_remove(r->local->state, r->fault);
	return !r->marked;
}

HaRejoinResult
ha_rejoin_come_in(HaRejoin *r)
{
	const char *from = r->marker.method == HA_MARKER_REWIND ? r->work : r->clone;
	char standby[PATH_MAX];

	if ((r->marker.method == HA_MARKER_CLONE && !ha_places_in(r->clone, r->fault)) ||
		!ha_aside_in(from, r->local->data, r->fault))
		return HA_REJOIN_FAILED;
	if (!ha_files_path(standby, r->local->data, HA_PGDATA_SIGNAL_STANDBY) || !ha_files_write(standby, "", 0, 0600))
	{
		ha_fault(r->fault, NULL, "\"%s\" can't be written: %s", standby, strerror(errno));
		return HA_REJOIN_FAILED;
	}
	ha_files_remove(r->local->state, HA_LOCAL_NEEDS_CLONE);
	ha_files_remove(r->local->state, HA_LOCAL_GIVEN_UP);
	if (!ha_rejoin_mark(r, r->marker.method, HA_MARKER_DONE) || !clear(r))
		return HA_REJOIN_FAILED;
	ha_files_remove(r->local->state, HA_LENGTHS_FILE);
	ha_lost_prune(r->local->state, r->marker.lost);
	ha_rejoin_tell(r, "the data directory is a standby's of member %u, term %llu", (unsigned) r->marker.leader,
				   (unsigned long long) r->marker.term);
	return HA_REJOIN_START;
}

/* ---- Clone ---- */

static HaRejoinResult
clone_swap(HaRejoin *r)
{
	if (r->marker.phase == HA_MARKER_WORK &&
		(!ha_places_out(r->local->data, r->fault) || !ha_places_out(r->work, r->fault) ||
		 !ha_aside_give_up(r->clone, r->local->data, r->work, r->fault) ||
		 !ha_aside_out(r->local->data, r->work, r->fault) || !ha_rejoin_mark(r, HA_MARKER_CLONE, HA_MARKER_IN)))
		return HA_REJOIN_FAILED;
	return ha_rejoin_come_in(r);
}

/*
 * The copy is of the term of the leader that was found, whoever leads when it ends: that server lets this receiver in
 * as the primary of that term only, and a restart would end the copy. The member compares when it is started.
 */
static bool
clone_copy(HaRejoin *r)
{
	const HaMember *self = ha_config_member(&r->leader.config, r->store.hard.id);
	HaClone clone = {
		.programs = r->local->programs,
		.major = r->local->major,
		.target = r->clone,
		.member = self != NULL ? self->name : "",
		.receiver = {r->leader.term, r->store.hard.incarnation, true},
		.leader = ha_rejoin_leader(r),
		.key = &r->contact.key,
		.contact = &r->contact,
		.teller = r->teller,
	};
	HaControl control;
	bool ok;

	if (self == NULL || !ha_uuid_equal(&self->incarnation, &r->store.hard.incarnation))
		return ha_fault(r->fault, "join it anew with pg_haops join", "this member is not in the cluster any more");
	if (!ha_aside_possible(r->local->data, r->fault) || !clear_copy(r, r->fault))
		return false;
	ok = ha_clone_list_tablespaces(&clone, r->fault) && ha_places_map(r->local->data, r->work, &clone, r->fault) &&
		ha_clone_check(&clone, r->fault) && ha_clone_source_run(&clone, r->fault) &&
		ha_places_settle_copy(&clone, r->fault) && ha_pgdata_control(r->local->programs, r->clone, &control, r->fault);
	ha_places_forget(&clone);
	if (!ok)
		return false;
	return control.system_id == r->store.hard.system_id ||
		ha_fault(r->fault, NULL, "what was copied is of another PostgreSQL system");
}

static HaRejoinResult
clone(HaRejoin *r)
{
	ha_files_remove(r->local->state, HA_LOCAL_NEEDS_CLONE);
	if (!r->leader.config.rule.sync) /* else the data quorum keeps old data from being elected */
		ha_files_write_line(r->local->state, HA_LOCAL_GIVEN_UP, "a clone has begun");
	ha_rejoin_tell(r, "cloning from %s", ha_rejoin_leader(r)->name);
	if (!clone_copy(r))
	{
		HaFault ignored;

		clear_copy(r, &ignored);
		r->again = !r->marked && !ha_process_interrupted() && !ha_rejoin_leader_stays(r);
		return r->marked ? HA_REJOIN_FAILED : HA_REJOIN_START;
	}
	keep_lost_before_clone(r);
	if (!ha_rejoin_mark(r, HA_MARKER_CLONE, HA_MARKER_COPIED) || !ha_rejoin_save(r) ||
		!ha_rejoin_mark(r, HA_MARKER_CLONE, HA_MARKER_WORK))
		return HA_REJOIN_FAILED;
	return clone_swap(r);
}

HaRejoinResult
ha_rejoin_clone_or_hold(HaRejoin *r)
{
	char why[sizeof(r->fault->text)];
	char event[HA_EVENT_TEXT_SIZE];

	memcpy(why, r->fault->text, sizeof(why));
	if (ha_process_interrupted())
		return HA_REJOIN_FAILED;
	if (!r->fault->lasting && (!r->marked || r->marker.phase == HA_MARKER_ALTERED))
		return HA_REJOIN_START;
	if (r->order->allow_clone || (r->order->auto_clone && r->marked))
	{
		ha_rejoin_tell(r, "%s", why);
		memset(r->fault, 0, sizeof(*r->fault));
		return clone(r);
	}
	ha_files_write_line(r->local->state, HA_LOCAL_NEEDS_CLONE, why);
	snprintf(event, sizeof(event), HA_MEMBERS_NEEDS_CLONE "%.200s", why);
	if (!r->marked)
		ha_files_write_line(r->local->state, HA_LOCAL_REJOINED, event);
	ha_fault(r->fault, "stop the server and run pg_haops rejoin --clone", "this member needs a clone: %.900s", why);
	return r->marked ? HA_REJOIN_FAILED : HA_REJOIN_HOLD;
}

/* ---- All of it ---- */

/* A volume may be missing after a reboot. It is waited for; or, if a clone is asked for, copied once more. */
static HaRejoinResult
swap_on(HaRejoin *r, bool asked)
{
	bool whole = ha_places_are_there(r->clone, r->fault);

	if (!whole && (!asked || !ha_rejoin_await_leader(r)))
		return HA_REJOIN_FAILED;
	if (whole)
		return clone_swap(r);
	return clone_swap(r) == HA_REJOIN_START && ha_rejoin_mark(r, HA_MARKER_CLONE, HA_MARKER_COPIED) ? clone(r) :
																									  HA_REJOIN_FAILED;
}

static HaRejoinResult
go_on(HaRejoin *r)
{
	bool asked = r->order->lineage == HA_LINEAGE_CLONE && r->order->allow_clone;
	bool copied = r->marker.phase == HA_MARKER_COPIED;

	if (r->marker.phase == HA_MARKER_DONE)
		return clear(r) ? HA_REJOIN_START : HA_REJOIN_FAILED;
	if (r->marker.method == HA_MARKER_CLONE && !copied)
		return swap_on(r, asked);
	if (r->marker.phase == HA_MARKER_IN)
		return ha_rejoin_come_in(r);
	if (!ha_rejoin_await_leader(r))
		return HA_REJOIN_FAILED;
	if (copied || asked)
		return clone(r);
	if (r->marker.phase == HA_MARKER_ALTERED)
		return ha_rejoin_rewind(r);
	ha_rejoin_tell(r, "a rewind was cut off: it begins again, against %s in term %llu", ha_rejoin_leader(r)->name,
				   (unsigned long long) r->leader.term);
	return ha_rejoin_rewind_on(r);
}

/*
 * The member decided for the term in its state file. For a later one, led by somebody else, its history is compared
 * anew with that leader's. The end of its WAL is known here from below only, so that "part of the leader's" may be
 * wrong; then the member, which knows, asks again.
 */
static HaLineage
decide(HaRejoin *r)
{
	const HaHard *hard = &r->store.hard;
	HaLineage lineage = r->order->lineage;

	if (r->order->lineage != HA_LINEAGE_REWIND || (!r->again && !r->order->anew && r->leader.term == hard->term))
		return lineage;
	if (ha_pgdata_control(r->local->programs, r->local->data, &r->control, r->fault))
		lineage = ha_rejoin_compare(&hard->history, &r->control, &r->leader.config.history);
	ha_rejoin_tell(r, "%s leads in term %llu%s: to be %s", ha_rejoin_leader(r)->name,
				   (unsigned long long) r->leader.term,
				   r->order->anew ? "" : " now, and it was decided for another one",
				   lineage == HA_LINEAGE_STREAM		? "followed as it is" :
					   lineage == HA_LINEAGE_REWIND ? "rewound" :
													  "cloned");
	return lineage;
}

static HaRejoinResult
begin(HaRejoin *r)
{
	HaRejoinResult result = HA_REJOIN_START;

	for (int decisions = 0; decisions < DECISIONS_MAX; decisions++)
	{
		HaLineage lineage;

		if (!ha_rejoin_await_leader(r))
			break;
		/* A server that starts asks this by itself. */
		if (r->order->anew && !r->marked &&
			ha_pgdata_control(r->local->programs, r->local->data, &r->control, r->fault) &&
			!ha_outside_check(r->local->data, r->local->state, &r->control, &r->store.hard, r->fault))
			return ha_rejoin_clone_or_hold(r);
		lineage = decide(r);
		r->again = false;
		if (lineage == HA_LINEAGE_REWIND)
			result = ha_rejoin_rewind(r);
		else if (lineage == HA_LINEAGE_STREAM)
			result = !r->order->anew ||
					ha_gap_check(r->local, &r->control, 0, ha_rejoin_leader(r), &r->contact.key, r->fault) ?
				HA_REJOIN_START :
				ha_rejoin_clone_or_hold(r);
		else if (r->order->allow_clone)
			result = clone(r);
		else
		{
			ha_fault_lasting(r->fault, NULL, HA_REJOIN_NOTHING_COMMON);
			result = ha_rejoin_clone_or_hold(r);
		}
		if (!r->again)
			break;
		ha_rejoin_tell(r, "%s", r->fault->text);
	}
	return result;
}

/* No server can start in this directory. The member keeps its vote, and it is tried again until somebody stops it. */
static HaRejoinResult
stay(HaRejoin *r)
{
	HaRejoinResult result = HA_REJOIN_FAILED;

	for (unsigned failures = 1; result == HA_REJOIN_FAILED && r->deputy != 0 && !ha_process_interrupted(); failures++)
	{
		ha_rejoin_tell(r, "%s%s%s", r->fault->text, r->fault->hint[0] != '\0' ? "; " : "", r->fault->hint);
		ha_files_write_line(r->local->state, HA_LOCAL_REJOIN_FAILED, r->fault->text);
		if (!ha_rejoin_pause(r, failures) || !ha_marker_read(r->local->state, &r->marker, &r->marked, r->fault) ||
			!r->marked)
			break;
		memset(r->fault, 0, sizeof(*r->fault));
		result = go_on(r);
	}
	return result;
}

/* It asks again once it runs; the server waits by the number, and tells the sentence as an event. */
static void
remember_failure(const HaLocal *local, const char *why)
{
	unsigned failures = ha_rejoin_failures(local->state) + 1;
	char text[HA_EVENT_TEXT_SIZE];
	char number[16];

	snprintf(number, sizeof(number), "%u", failures);
	snprintf(text, sizeof(text), "%u " HA_MEMBERS_CANT_REJOIN "%.160s; tried again in %d s, if it can't follow",
			 failures, why, (int) (ha_rejoin_pause_us(failures) / (1000 * HA_US_PER_MS)));
	if (ha_files_write_line(local->state, HA_LOCAL_REJOIN_FAILED, text))
		unsetenv(HA_REJOIN_FAILURES_VARIABLE);
	else
		setenv(HA_REJOIN_FAILURES_VARIABLE, number, 1);
	ha_files_write_line(local->state, HA_LOCAL_REJOINED, strchr(text, ' ') + 1);
}

HaRejoinResult
ha_rejoin_run(const HaLocal *local, const HaRejoinOrder *order, HaTeller teller, HaFault *fault)
{
	HaRejoin r = {.local = local, .order = order, .fault = fault};
	HaRejoinResult result;

	memset(fault, 0, sizeof(*fault));
	r.store.fd = -1;
	if (!ha_marker_read(local->state, &r.marker, &r.marked, fault))
	{
		if (order->lineage != HA_LINEAGE_CLONE || !order->allow_clone)
			return HA_REJOIN_FAILED;
		r.marker = (HaMarker){.method = HA_MARKER_CLONE, .phase = HA_MARKER_COPIED}; /* nothing there is trusted */
		memset(fault, 0, sizeof(*fault));
	}
	r.teller = ha_interim_open(&r.interim, teller, order->stays);
	/* On the data directory's own file system, wherever the state directory is. */
	if (!ha_files_path(r.work, local->data, HA_LOCAL_STATE "/work") ||
		!ha_files_path(r.clone, local->data, HA_LOCAL_STATE "/clone") ||
		!ha_files_path(r.common_wal, local->data, HA_LOCAL_STATE "/common_wal") || !open_member(&r))
		result = r.marked ? HA_REJOIN_FAILED : HA_REJOIN_START;
	else
	{
		if (order->anew)
			ha_files_remove(local->state, HA_LOCAL_NEEDS_CLONE); /* written again when it is still so */
		result = r.marked ? go_on(&r) : clear(&r) && order->lineage != HA_LINEAGE_STREAM ? begin(&r) : HA_REJOIN_START;
		if (result == HA_REJOIN_FAILED && order->stays)
			result = stay(&r);
	}
	ha_deputy_end(&r.deputy);
	ha_interim_close(&r.interim);
	ha_store_close(&r.store);
	ha_contact_end(&r.contact);
	if (result == HA_REJOIN_START && fault->text[0] != '\0')
		remember_failure(local, fault->text);
	else if (result == HA_REJOIN_START)
	{
		ha_files_remove(local->state, HA_LOCAL_REJOIN_FAILED);
		unsetenv(HA_REJOIN_FAILURES_VARIABLE);
	}
	return result;
}
