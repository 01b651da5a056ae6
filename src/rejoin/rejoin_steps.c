/*
 * rejoin_steps.c: the steps that change the data directory: marker, discarded WAL, clone and the final exchange.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/files.h"
#include "common/pure/text.h"
#include "common/signals.h"
#include "member/bound_file.h"
#include "member/watermark.h"
#include "rejoin/aside.h"
#include "rejoin/clone/clone_source.h"
#include "rejoin/clone/places.h"
#include "rejoin/deputy.h"
#include "rejoin/lost_rows.h"
#include "rejoin/rejoin_parts.h"
#include "rejoin/rewind/lengths.h"
#include "status/pure/cluster_event.h"
#include "status/pure/members.h"
#include "common/path.h"
#include "member/archived.h"

#define AUTO_CLONES_MAX 5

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
	hard.system_id = r->leader.system_id;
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
		!ha_watermark_remove(r->local->state, r->fault))
		return false;
	if (!ha_marker_write(r->local->state, &r->marker, r->fault))
		return false;
	r->marked = true;
	return true;
}

/* ---- Discarded WAL ---- */

/* Guarantee A covers this member's WAL if its last rule was synchronous, and no operator has forced a leader since. */
static bool
was_synchronous(const HaRejoin *r)
{
	const HaHard *hard = &r->store.hard;
	const HaHistoryEntry *last = ha_history_last(&hard->history);
	HaTerm term = ha_bound_file_synchronous_term(r->local->state, &hard->incarnation);

	return term != 0 && last != NULL && last->term == term && r->leader.config.forced_term <= term &&
		!r->order->changes_major;
}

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
		.was_synchronous = was_synchronous(r),
	};

	if (watermark.tli == tli && watermark.lsn > lost.end)
		lost.end = watermark.lsn;
	ha_lost_count(&lost, r->local->data);
	return lost;
}

static HaEventRecord
discarded_event(const HaLost *lost, HaWalKept kept, const char *where)
{
	return HA_EVENT_WITH(kept, lost->commits >= 0 ? HA_EV_DISCARDED : HA_EV_DISCARDED_UNCOUNTED, HA_ARG_LSN(lost->fork),
						 HA_ARG_LSN(lost->end), HA_ARG_INT(lost->tli), HA_ARG_INT(lost->commits),
						 lost->commits == 1 ? "" : "s", where);
}

/* Only the member that wrote the commits saves their rows, so that nobody loads them from two files. */
void
ha_rejoin_report_lost(HaRejoin *r, const HaLost *lost)
{
	HaEventRecord event = discarded_event(lost, lost->name[0] != '\0' ? HA_WAL_KEPT_IN_STATE : HA_WAL_NOT_KEPT,
										  lost->name);
	const HaHistoryEntry *last = ha_history_last(&r->store.hard.history);
	HaEventRecord rows = {0};
	char state[PATH_MAX];

	if (lost->name[0] != '\0' && lost->commits > 0 && last != NULL && last->term == r->store.hard.led_term &&
		!r->order->changes_major)
	{
		rows = ha_lost_rows_save(lost, r->local);
		ha_rejoin_tell(r, "%s", ha_event_message(&rows, HA_LANGUAGE_EN).text);
	}
	if (lost->name[0] != '\0' && realpath(lost->state, state) != NULL)
	{
		HaEventRecord with_path = discarded_event(lost, HA_WAL_KEPT_AT_PATH,
												  ha_path("%s/lost/%s", state, lost->name).text);

		if (strlen(with_path.text) < HA_EVENT_TEXT_SIZE - 1) /* not cut */
			event = with_path;
	}
	ha_rejoin_tell(r, "%s", ha_event_message(&event, HA_LANGUAGE_EN).text);
	(void) ha_files_write_line(r->local->state, HA_LOCAL_REJOINED,
							   ha_path("%s%s%s", rows.text, rows.text[0] != '\0' ? "\n" : "", event.text).text,
							   HA_FILE_WARN);
	memcpy(r->marker.lost, lost->name, sizeof(lost->name));
}

/* Where the first of the two histories leaves their last common timeline; UINT64_MAX = nowhere, 0 = none is common. */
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
	return 0;
}

/*
 * Sets lost->commits to 0 when there is nothing to report. A person's clone is the way out of any damage, so nothing
 * stops it. An automatic one stops if it may discard commits of which no copy is left.
 */
static bool
keep_lost_before_clone(HaRejoin *r, HaLost *lost)
{
	const HaHistory *own = &r->store.hard.history;
	HaLsn fork = find_fork(own, &r->leader.config.history);
	bool described; /* the history tells whose WAL this data has */
	HaFault fault;

	*lost = (HaLost){.commits = 0};
	if (r->marked && r->marker.phase != HA_MARKER_ALTERED)
		return true; /* the interrupted rewind or clone has done it */
	described = fork != 0 && ha_pgdata_control(r->local->programs, r->local->data, &r->control, &fault) &&
		ha_pgdata_control_tli(&r->control) <= ha_history_last(own)->tli;
	if (described && fork != UINT64_MAX)
		*lost = ha_rejoin_count_lost(r, ha_history_last(own)->tli, fork);
	if ((!described || lost->commits < 0) && !r->order->commanded)
		return ha_fault_lasting(
			r->fault, NULL,
			"this member may have commits that the leader lacks, and their WAL is missing; save that data before "
			"you clone the member");
	lost->needed = true;
	if (lost->commits == 0 || ha_lost_keep(lost, r->local->data, &fault))
		return true;
	ha_rejoin_tell(r, "%s", fault.text);
	return r->order->commanded || ha_fault(r->fault, NULL, "%s", fault.text);
}

/* The copy is whole, so the old data is about to go. */
static void
give_up_old_wal(HaRejoin *r, const HaLost *lost)
{
	if (r->marked && r->marker.phase != HA_MARKER_ALTERED)
		return;
	(void) ha_files_remove(r->local->state, HA_LOCAL_REJOINED,
						   HA_FILE_WARN); /* why it needed a clone is no news any more */
	if (lost->fork != 0)
		ha_archived_keep_pending(r->local, lost->fork, lost->segment_bytes);
	if (lost->commits != 0)
		ha_rejoin_report_lost(r, lost);
}

/* ---- The end: what is new comes in ---- */

/* What a copy or an exchange has left in the places of the data directory, wherever the links to them are. */
static bool
clear_copy(const HaRejoin *r, HaFault *fault)
{
	return ha_places_clear(r->local->data, fault) && ha_places_clear(r->work, fault) &&
		ha_places_clear(r->clone, fault) &&
		(ha_files_remove_tree(r->clone, fault) || ha_fault_hint(fault, "remove the directory manually"));
}

/* The marker goes last: what is left would be in the way of the next rewind, and fill the disk until then. */
bool
ha_rejoin_clear(HaRejoin *r)
{
	if (!clear_copy(r, r->fault))
		return false;
	if (!ha_files_remove_tree(r->common_wal, r->fault) || !ha_files_remove_tree(r->work, r->fault))
		return ha_fault_hint(r->fault, "remove the directory manually");
	r->marked = r->marked && !ha_marker_remove(r->local->state, r->fault);
	return !r->marked;
}

HaRejoinResult
ha_rejoin_come_in(HaRejoin *r)
{
	const char *from = r->marker.method == HA_MARKER_REWIND ? r->work : r->clone;
	HaPath standby = ha_path("%s/" HA_PGDATA_SIGNAL_STANDBY, r->local->data);

	if ((r->marker.method == HA_MARKER_CLONE && !ha_places_in(r->clone, r->fault)) ||
		!ha_aside_in(from, r->local->data, r->fault))
		return HA_REJOIN_FAILED;
	if (!ha_files_write(standby.text, "", 0, 0600, r->fault))
		return HA_REJOIN_FAILED;
	(void) ha_files_remove(r->local->state, HA_LOCAL_NEEDS_CLONE, HA_FILE_WARN);
	(void) ha_files_remove(r->local->state, HA_LOCAL_GIVEN_UP, HA_FILE_WARN);
	if (!ha_rejoin_mark(r, r->marker.method, HA_MARKER_DONE) || !ha_rejoin_clear(r))
		return HA_REJOIN_FAILED;
	(void) ha_files_remove(r->local->state, HA_LENGTHS_FILE, HA_FILE_WARN);
	ha_lost_prune(r->local->state, r->marker.lost, r->control.segment_bytes);
	ha_rejoin_tell(r, "the data directory is ready to start as a standby of member %u, term %llu",
				   (unsigned) r->marker.leader, (unsigned long long) r->marker.term);
	return HA_REJOIN_START;
}

/* ---- Clone ---- */

HaRejoinResult
ha_rejoin_clone_swap(HaRejoin *r)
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
clone_copy(HaRejoin *r, HaFault *passed_over)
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
		.old_data = r->order->changes_major ? NULL : r->local->data,
	};
	static const char *const names[] = HA_CLONE_SETTINGS;
	HaControl control;
	bool ok;

	for (int i = 0; i < HA_CLONE_SETTING_COUNT; i++)
	{
		if (!ha_local_setting_if_known(r->local, names[i], ha_clone_setting(&clone, i), HA_FAULT_IGNORED))
			ha_clone_setting(&clone, i)[0] = '\0';
	}
	if (self == NULL || !ha_uuid_equal(&self->incarnation, &r->store.hard.incarnation))
		return ha_fault(r->fault, "add this member again with pg_haops join",
						"this member is no longer in the cluster");
	if (!ha_aside_possible(r->local->data, r->fault) || !ha_places_end_isolation(r->work, r->fault) ||
		!clear_copy(r, r->fault))
		return false;
	ok = ha_clone_list_tablespaces(&clone, r->fault) && ha_places_map(r->local->data, r->work, &clone, r->fault) &&
		ha_clone_check(&clone, r->fault) && ha_clone_source_run(&clone, r->fault) &&
		ha_places_settle_copy(&clone, r->fault) && ha_pgdata_control(r->local->programs, r->clone, &control, r->fault);
	ha_places_forget(&clone);
	*passed_over = clone.passed_over;
	if (!ok)
		return false;
	return control.system_id == r->leader.system_id ||
		ha_fault(r->fault, NULL, "the copy has a different database system identifier than the leader");
}

static void
add_event(const HaRejoin *r, HaEventRecord event)
{
	char *earlier = ha_files_read(ha_path("%s/" HA_LOCAL_REJOINED, r->local->state).text, BUFSIZ, NULL);

	(void) ha_files_write_line(r->local->state, HA_LOCAL_REJOINED,
							   ha_path("%s%s", earlier != NULL ? earlier : "", event.text).text, HA_FILE_WARN);
	free(earlier);
}

static unsigned
count_auto_clones(const char *state)
{
	char *text = ha_files_read(ha_path("%s/" HA_LOCAL_AUTO_CLONES, state).text, BUFSIZ, NULL);
	unsigned count = text != NULL ? (unsigned) strtoul(text, NULL, 10) : 0;

	free(text);
	return count;
}

bool
ha_rejoin_has_auto_clones_left(const char *state)
{
	return count_auto_clones(state) < AUTO_CLONES_MAX;
}

static void
use_up_auto_clones(const HaRejoin *r, unsigned count)
{
	if (r->order->commanded)
		(void) ha_files_remove(r->local->state, HA_LOCAL_AUTO_CLONES, HA_FILE_WARN);
	else
		(void) ha_files_write_line(r->local->state, HA_LOCAL_AUTO_CLONES,
								   HA_ARG_INT(count_auto_clones(r->local->state) + count), HA_FILE_WARN);
}

/* The fault says why it waits for somebody to clone it. */
static HaRejoinResult
hold(HaRejoin *r)
{
	char why[sizeof(r->fault->text)];

	memcpy(why, r->fault->text, sizeof(why));
	(void) ha_files_write_line(r->local->state, HA_LOCAL_NEEDS_CLONE, why, HA_FILE_WARN);
	if (!r->marked)
		(void)
			ha_files_write_line(r->local->state, HA_LOCAL_REJOINED,
								HA_EVENT(r->order->allow_clone ? HA_EV_AUTO_CLONE_ENDED : HA_EV_NEEDS_CLONE, why).text,
								HA_FILE_WARN);
	ha_fault(r->fault, "stop the server and run pg_haops rejoin --clone", "this member needs a clone: %.900s", why);
	return r->marked ? HA_REJOIN_FAILED : HA_REJOIN_HOLD;
}

static HaRejoinResult
end_failed_clone(HaRejoin *r)
{
	bool interrupted = ha_process_interrupted();
	bool leader_stays = !interrupted && ha_rejoin_leader_stays(r);

	clear_copy(r, HA_FAULT_IGNORED);
	r->again = !r->marked && !interrupted && !leader_stays;
	if (leader_stays)
		use_up_auto_clones(r, 1);
	if (r->order->commanded || ha_rejoin_has_auto_clones_left(r->local->state))
		return r->marked ? HA_REJOIN_FAILED : HA_REJOIN_START;
	(void) ha_files_remove(r->local->state, HA_LOCAL_REJOIN_FAILED, HA_FILE_WARN); /* it promises another try */
	return hold(r);
}

HaRejoinResult
ha_rejoin_clone(HaRejoin *r)
{
	HaFault passed_over = {.text = ""};
	HaLost lost;

	if (!r->order->commanded && !ha_rejoin_has_auto_clones_left(r->local->state))
	{
		ha_fault(r->fault, NULL, "earlier automatic clones failed, or did not solve the problem");
		return hold(r);
	}
	if (!keep_lost_before_clone(r, &lost))
	{
		if (!r->fault->lasting) /* it goes on when there is room */
			return r->marked ? HA_REJOIN_FAILED : HA_REJOIN_START;
		use_up_auto_clones(r, AUTO_CLONES_MAX);
		return hold(r);
	}
	(void) ha_files_remove(r->local->state, HA_LOCAL_NEEDS_CLONE, HA_FILE_WARN);
	if (!r->leader.config.rule.sync && !r->order->changes_major && /* else R15 or R58 keeps old data from an election */
		!ha_files_write_line(r->local->state, HA_LOCAL_GIVEN_UP, "a clone has begun", r->fault))
		return r->marked ? HA_REJOIN_FAILED : HA_REJOIN_START;
	ha_rejoin_tell(r, "cloning from %s", ha_rejoin_leader(r)->name);
	if (!clone_copy(r, &passed_over))
		return end_failed_clone(r);
	give_up_old_wal(r, &lost);
	if (passed_over.text[0] != '\0')
		add_event(r, HA_EVENT(HA_EV_CLONE_FROM_FAILED, passed_over.text));
	if (!ha_rejoin_mark(r, HA_MARKER_CLONE, HA_MARKER_COPIED) || !ha_rejoin_save(r) ||
		!ha_rejoin_mark(r, HA_MARKER_CLONE, HA_MARKER_WORK))
		return HA_REJOIN_FAILED;
	use_up_auto_clones(r, AUTO_CLONES_MAX); /* if this one does not help, another one would not */
	return ha_rejoin_clone_swap(r);
}

HaRejoinResult
ha_rejoin_clone_or_hold(HaRejoin *r)
{
	if (ha_process_interrupted())
		return HA_REJOIN_FAILED;
	if (!r->fault->lasting && (!r->marked || r->marker.phase == HA_MARKER_ALTERED))
		return HA_REJOIN_START;
	if (!r->order->allow_clone && !(r->order->auto_clone && r->marked))
		return hold(r);
	ha_rejoin_tell(r, "%s", r->fault->text);
	memset(r->fault, 0, sizeof(*r->fault));
	return ha_rejoin_clone(r);
}
