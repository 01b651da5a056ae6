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
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/signals.h"
#include "rejoin/deputy.h"
#include "rejoin/gap.h"
#include "member/outside.h"
#include "rejoin/clone/places.h"
#include "rejoin/rejoin_parts.h"
#include "common/files.h"
#include "common/path.h"
#include "status/pure/cluster_event.h"
#include "status/pure/members.h"
#include "peer/resolver.h"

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
		return ha_fault(r->fault, "stop the server first", "PostgreSQL process %d is still running in \"%s\"",
						(int) pid, r->local->data);
	if (!ha_local_read_key(r->local->key_file, &r->contact.key, r->fault))
		return false;
	ha_resolver_keep_in(r->local->state);
	ha_contact_add_config(&r->contact, &r->store.hard.config);
	leader = ha_config_member(&r->store.hard.config, r->store.hard.config.leader);
	if (leader != NULL)
		ha_contact_add(&r->contact, leader->peer_host, leader->peer_port);
	r->deputy = ha_deputy_begin(r->local, &r->store, &r->interim);
	ha_interim_serve(&r->interim, r->local);
	return true;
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
		return ha_rejoin_clone_swap(r);
	return ha_rejoin_clone_swap(r) == HA_REJOIN_START && ha_rejoin_mark(r, HA_MARKER_CLONE, HA_MARKER_COPIED) ?
		ha_rejoin_clone(r) :
		HA_REJOIN_FAILED;
}

static HaRejoinResult
go_on(HaRejoin *r)
{
	bool asked = r->order->lineage == HA_LINEAGE_CLONE && r->order->allow_clone;
	bool copied = r->marker.phase == HA_MARKER_COPIED;

	if (r->marker.phase == HA_MARKER_DONE)
		return ha_rejoin_clear(r) ? HA_REJOIN_START : HA_REJOIN_FAILED;
	if (r->marker.method == HA_MARKER_CLONE && !copied)
		return swap_on(r, asked);
	if (r->marker.phase == HA_MARKER_IN)
		return ha_rejoin_come_in(r);
	if (!ha_rejoin_await_leader(r))
		return HA_REJOIN_FAILED;
	if (copied || asked)
		return ha_rejoin_clone(r);
	if (r->marker.phase == HA_MARKER_ALTERED)
		return ha_rejoin_rewind(r);
	ha_rejoin_tell(r, "restarting an interrupted rewind against %s, the leader of term %llu", ha_rejoin_leader(r)->name,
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
	ha_rejoin_tell(r, "%s is the leader of term %llu%s: this member %s", ha_rejoin_leader(r)->name,
				   (unsigned long long) r->leader.term, r->order->anew ? "" : " (WAL histories compared again)",
				   lineage == HA_LINEAGE_STREAM		? "can follow without a rewind" :
					   lineage == HA_LINEAGE_REWIND ? "needs a rewind" :
													  "needs a clone");
	if (lineage == HA_LINEAGE_STREAM && r->control.state == HA_CONTROL_OTHER)
		ha_rejoin_tell(r, "the server was not shut down cleanly, so it compares the end of its WAL when it starts");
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
			result = ha_rejoin_clone(r);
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
		(void) ha_files_write_line(r->local->state, HA_LOCAL_REJOIN_FAILED, r->fault->text, HA_FILE_WARN);
		if (!ha_rejoin_pause(r, failures) || !ha_marker_read(r->local->state, &r->marker, &r->marked, r->fault) ||
			!r->marked)
			break;
		memset(r->fault, 0, sizeof(*r->fault));
		result = go_on(r);
	}
	return result;
}

/* An event has room for this much of a reason, beside its own words. */
#define REASON_LENGTH_MAX 160

/* It asks again once it runs; the server waits by the number, and tells the sentence as an event. */
static void
remember_failure(const HaLocal *local, const char *why)
{
	unsigned failures = ha_rejoin_failures(local->state) + 1;
	HaEventRecord event;
	char text[HA_EVENT_TEXT_SIZE + 16];
	HaPath reason = ha_path("%s", why);
	char number[16];

	snprintf(number, sizeof(number), "%u", failures);
	ha_file_fault_shorten(reason.text, REASON_LENGTH_MAX);
	snprintf(text, sizeof(text), "%.*s", REASON_LENGTH_MAX, reason.text);
	event = HA_EVENT(HA_EV_CANT_REJOIN, text, HA_ARG_INT(ha_rejoin_pause_us(failures) / (1000 * HA_US_PER_MS)));
	snprintf(text, sizeof(text), "%u %s", failures, event.text);
	if (ha_files_write_line(local->state, HA_LOCAL_REJOIN_FAILED, text, HA_FAULT_IGNORED))
		unsetenv(HA_REJOIN_FAILURES_VARIABLE);
	else
		setenv(HA_REJOIN_FAILURES_VARIABLE, number, 1);
	(void) ha_files_write_line(local->state, HA_LOCAL_REJOINED, event.text, HA_FILE_WARN);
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
			(void) ha_files_remove(local->state, HA_LOCAL_NEEDS_CLONE,
								   HA_FILE_WARN); /* written again when it is still so */
		result = r.marked											   ? go_on(&r) :
			ha_rejoin_clear(&r) && order->lineage != HA_LINEAGE_STREAM ? begin(&r) :
																		 HA_REJOIN_START;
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
		(void) ha_files_remove(local->state, HA_LOCAL_REJOIN_FAILED, HA_FILE_WARN);
		unsetenv(HA_REJOIN_FAILURES_VARIABLE);
	}
	return result;
}
