/*
 * rejoin_rewind.c: the rewind of a rejoin; see rejoin_parts.h.
 *
 * Nothing is touched before the source has said once more, by the peers' protocol, that it leads in the term for which
 * the rewind was decided. When it loses the lead later, the rewind begins again, against the next one. If pg_rewind
 * finds nothing to do but the histories differ, the histories decide (E9, E9b).
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <stdlib.h>

#include "common/signals.h"
#include "rejoin/aside.h"
#include "rejoin/rewind/common_wal.h"
#include "rejoin/rewind/fetch.h"
#include "rejoin/gap.h"
#include "rejoin/rewind/hints.h"
#include "rejoin/rewind/lengths.h"
#include "rejoin/rewind/mismatch.h"
#include "rejoin/clone/places.h"
#include "rejoin/rejoin_parts.h"
#include "member/stamps.h"
#include "rejoin/rewind/rewind.h"
#include "pgtools/waldump.h"
#include "common/clock.h"
#include "common/files.h"
#include "rejoin/rewind/missing_wal.h"
#include "common/path.h"
#include "member/archived.h"

#define TRIES_MAX 3 /* after so many it is cloned, when that is allowed */

HaLineage
ha_rejoin_compare(const HaHistory *own, const HaControl *control, const HaHistory *leader)
{
	HaLsn end = control->checkpoint + 1;

	if (control->min_recovery > end)
		end = control->min_recovery;
	return ha_history_compare(own, end, ha_pgdata_control_tli(control), 0, leader).lineage;
}

/*
 * As it was before the first try, as far as pg_rewind looks at it: the control file that stayed behind, the WAL that
 * was kept, the lengths of the files. Even when that try seems to have ended: nobody knows what of it a loss of power
 * has left.
 */
static bool
put_back(HaRejoin *r)
{
	HaPath from = ha_path("%s/global/pg_control", r->local->data);
	HaPath to = ha_path("%s/global/pg_control", r->work);

	if (!ha_files_remove(r->work, "global/pg_control", r->fault) || !ha_files_copy(from.text, to.text, r->fault) ||
		!ha_files_remove(r->work, "backup_label", r->fault))
		return ha_fault_prefix(r->fault, "could not restore \"%s\" to its state before the rewind: ", to.text);
	/* What that try has cut off a file is not this member's any more, whatever the next one puts there. */
	return ha_lost_restore(r->local->state, r->marker.lost, r->work, r->fault) &&
		ha_lengths_restore(r->local->state, r->work, r->fault) && ha_lengths_keep(r->local->state, r->work, r->fault);
}

/* Asked while pg_rewind runs: from a source that answers nobody, or has lost its term, no rewind can come. */
static bool
source_stays(void *self)
{
	return ha_rejoin_leader_stays(self);
}

static HaRewind
rewind_of(HaRejoin *r)
{
	return (HaRewind){.local = r->local,
					  .receiver = {r->leader.term, r->store.hard.incarnation, true},
					  .leader = ha_rejoin_leader(r),
					  .key = &r->contact.key,
					  .teller = r->teller,
					  .go_on = source_stays,
					  .self = r};
}

static void
hear_copy(void *found, const char *line)
{
	*(bool *) found |= strstr(line, "desc: CREATE_FILE_COPY") != NULL;
}

/*
 * E31: the replay of CREATE DATABASE ... STRATEGY file_copy and of ALTER DATABASE ... SET TABLESPACE copies a directory
 * as it is now (dbase_redo(), 15 to 19): after a rewind that is a later one, or none. Nor does pg_rewind undo them.
 * 083_copied_database.pl watches it.
 */
static bool
copies_no_database(HaRejoin *r, const char *directory, const HaHistory *history, HaLsn from, HaLsn until)
{
	bool found = false;
	const HaWaldump dump = {r->local->programs, directory, r->control.segment_bytes, hear_copy, &found};

	return ha_waldump_follow(&dump, history, from, until, "--rmgr=Database", r->fault) &&
		(!found ||
		 ha_fault_lasting(r->fault, NULL,
						  "a rewind is unsafe after ALTER DATABASE SET TABLESPACE or CREATE DATABASE with STRATEGY "
						  "file_copy"));
}

static bool
check_rewind(HaRejoin *r, const HaRewind *rewind, const char *directory, HaDivergence *divergence)
{
	return ha_missing_wal_check_rewind(&(HaMissingWal){rewind, &r->leader, directory, r->control.segment_bytes},
									   divergence, r->fault);
}

static bool
finds_wal(HaRejoin *r, const HaRewind *rewind, const char *directory, HaLsn fork)
{
	HaFault why = {.text = ""};

	if (ha_gap_check(r->local, &r->control, fork, rewind->leader, rewind->key, &why) ||
		(why.lasting &&
		 ha_missing_wal_is_available(&(HaMissingWal){rewind, &r->leader, directory, r->control.segment_bytes}, fork)))
		return true;
	*r->fault = why;
	return false;
}

/* Recovery begins where the last common checkpoint did, which pg_rewind writes into the label. */
static bool
fill_wal(HaRejoin *r, const HaRewind *rewind, HaLsn checkpoint, HaLsn until)
{
	char *label = ha_files_read(ha_path("%s/backup_label", r->work).text, BUFSIZ, NULL);
	unsigned high;
	unsigned low;
	HaLsn from = label != NULL && sscanf(label, "START WAL LOCATION: %8X/%8X", &high, &low) == 2 ?
		(HaLsn) high << 32 | low :
		checkpoint;

	free(label);
	return ha_missing_wal_fill(&(HaMissingWal){rewind, &r->leader, r->work, r->control.segment_bytes}, from, until,
							   r->fault);
}

/* What pg_rewind does not look at: is the leader's WAL there from the fork on, and are the hint bits harmless? */
static bool
would_repair(HaRejoin *r, const char *directory, const HaDivergence *divergence)
{
	const HaHints hints = {r->local, directory, r->control.segment_bytes, &r->store.hard, &r->leader.config.history};
	const HaRewind rewind = rewind_of(r);

	return finds_wal(r, &rewind, directory, divergence->fork) && ha_hints_check(&hints, divergence, r->fault) &&
		ha_mismatch_check(&hints, &rewind, divergence->checkpoint, r->fault) &&
		copies_no_database(r, directory, &r->store.hard.history, divergence->fork, 0);
}

/*
 * May a rewind that was begun begin again, against the leader that was found, whoever was the source before? By what
 * was kept, unless blocks of that source would stay: pg_rewind overwrites what the target's WAL names from the last
 * common checkpoint on, and that one must not be later than it was.
 */
static bool
prepare_again(HaRejoin *r, const HaRewind *rewind)
{
	bool touched = r->marker.tries > 0;
	HaDivergence divergence;

	if (touched && r->marker.lost[0] == '\0')
		return ha_fault_lasting(r->fault, NULL,
								"an interrupted rewind cannot be repeated, because there was no disk space to save "
								"the WAL that it needs");
	if ((touched && !put_back(r)) || !ha_pgdata_control(r->local->programs, r->local->data, &r->control, r->fault))
		return false;
	if (ha_rejoin_compare(&r->store.hard.history, &r->control, &r->leader.config.history) == HA_LINEAGE_CLONE)
		return ha_fault_lasting(r->fault, NULL, HA_REJOIN_NOTHING_COMMON);
	if (!check_rewind(r, rewind, r->work, &divergence))
		return false;
	if (!divergence.needed || divergence.checkpoint > r->control.checkpoint ||
		(touched && divergence.checkpoint > r->marker.checkpoint))
		return ha_fault_lasting(r->fault, NULL,
								"an interrupted rewind cannot be repeated against %s, which has more of this "
								"member's WAL than the previous source had",
								rewind->leader->name);
	r->marker.checkpoint = divergence.checkpoint;
	r->fork = divergence.fork;
	return would_repair(r, r->work, &divergence);
}

/* Up to where the source has flushed its WAL. False when it does not answer, or does not lead in its term any more. */
static bool
ask_source(HaRejoin *r, HaLsn *flush_lsn)
{
	if (!ha_rejoin_leader_stays(r))
		return ha_fault(r->fault, NULL, "the leader changed or became unreachable before the rewind");
	*flush_lsn = r->leader.pg.flush_lsn;
	return true;
}

/*
 * The rewind has ended, and is not begun again because the source has no free WAL sender at the moment: only when it
 * leads no more.
 */
static bool
fetch_rest(HaRejoin *r, const HaRewind *rewind, HaLsn from)
{
	for (unsigned failures = 1; !ha_fetch_wal(rewind, r->work, &from, r->fault); failures++)
	{
		if (r->fault->lasting)
			return false;
		ha_rejoin_tell(r, "%s", r->fault->text);
		if (failures > 1)
			(void) ha_files_write_line(r->local->state, HA_LOCAL_REJOIN_FAILED, r->fault->text, HA_FILE_WARN);
		if (!source_stays(r) || !ha_rejoin_pause(r, failures))
			return false;
	}
	memset(r->fault, 0, sizeof(*r->fault));
	return true;
}

/* All of the common WAL that recovery needs, and nothing of the discarded. */
static bool
mend_wal(HaRejoin *r, const HaDivergence *d)
{
	HaLost lost = {.state = r->local->state, .segment_bytes = r->control.segment_bytes, .tli = d->tli, .fork = d->fork};

	memcpy(lost.name, r->marker.lost, sizeof(lost.name));
	return ha_lost_complete(&lost, r->work, r->fault) &&
		ha_gap_cut(r->work, lost.segment_bytes, d->tli, &r->leader.config.history, r->fault);
}

typedef struct Made
{
	const char *directory;
	int error;
} Made;

static void
hear_made(void *self, const char *line)
{
	Made *made = self;
	const char *desc = strstr(line, "desc: CREATE ");
	char name[128];

	if (desc != NULL && sscanf(desc, "desc: CREATE %127s", name) == 1 && !ha_lengths_empty(made->directory, name))
		made->error = errno;
}

/*
 * E33: both sides may have made a file of the same number after the fork. Pages that no WAL names, of an unlogged table
 * or an unfinished index, would stay in it. So what the leader has made begins empty, as on any standby, and replay
 * fills it. 083_foreign_files.pl watches it.
 */
static bool
empty_new_files(HaRejoin *r, const HaDivergence *d, HaLsn until)
{
	Made made = {r->work, 0};
	const HaWaldump dump = {r->local->programs, r->work, r->control.segment_bytes, hear_made, &made};

	return ha_waldump_follow(&dump, &r->leader.config.history, d->fork, until, "--rmgr=Storage", r->fault) &&
		(made.error == 0 ||
		 ha_fault(r->fault, NULL, "could not truncate a relation file after the rewind: %s", strerror(made.error)));
}

/* S84, S91. Crash recovery and pg_rewind may remove the stamps. */
static bool
has_volumes(HaRejoin *r, const char *directory)
{
	return ha_places_are_there(directory, r->fault) &&
		ha_stamps_keep(directory, r->local->major, HA_STAMPS_OPEN, r->fault);
}

/* The first time, or once more after it was cut off. */
static bool
rewind_once(HaRejoin *r)
{
	HaRewind rewind = rewind_of(r);
	HaCommonWal common = {.directory = r->work, .aside = r->common_wal};
	HaDivergence divergence = {.copying = false};
	unsigned tries = r->marker.tries;
	bool prepared = tries == 0 && r->control.segment_bytes != 0 && /* by this process */
		r->marker.leader == r->leader.id && r->marker.term == r->leader.term;
	time_t began = ha_clock_wall_us() / (1000 * HA_US_PER_MS) - 1;
	HaLsn from = 0;
	bool ok;

	memset(r->fault, 0, sizeof(*r->fault));
	if (!ha_places_end_isolation(r->work, r->fault) || !has_volumes(r, r->work) ||
		!ha_common_wal_restore(&common, r->fault) || (!prepared && !prepare_again(r, &rewind)) || !ask_source(r, &from))
		return false;
	common.segment_bytes = r->control.segment_bytes;
	ha_common_wal_keep(&common, &r->leader.config.history, r->fork != 0 ? r->fork : r->marker.checkpoint);
	rewind.has_wal_from = common.from;
	rewind.has_wal_until = common.until;
	r->marker.tries++;
	ok = ha_rejoin_mark(r, HA_MARKER_REWIND, HA_MARKER_WORK) && ha_places_isolate(r->work, r->fault) &&
		ha_rewind_run(&rewind, r->work, &divergence, r->fault);
	if (!ha_places_end_isolation(r->work, r->fault))
		return false;
	if (!ok)
		ha_places_drop_new(r->work, began);
	if (!ok && !divergence.copying)
	{
		r->marker.tries = tries; /* nothing was changed */
		ha_rejoin_mark(r, HA_MARKER_REWIND, HA_MARKER_WORK);
	}
	return ok && ha_common_wal_restore(&common, r->fault) && mend_wal(r, &divergence) && fetch_rest(r, &rewind, from) &&
		fill_wal(r, &rewind, divergence.checkpoint, from) &&
		copies_no_database(r, r->work, &r->leader.config.history, divergence.checkpoint, from) &&
		empty_new_files(r, &divergence, from) && ha_stamps_keep(r->work, r->local->major, HA_STAMPS_FILL, r->fault);
}

static HaRejoinResult
rewind_until_done(HaRejoin *r)
{
	for (unsigned failures = 1; !rewind_once(r); failures++)
	{
		ha_rejoin_tell(r, "%s", r->fault->text);
		if (ha_process_interrupted())
			return HA_REJOIN_FAILED;
		if (r->fault->lasting || (r->order->allow_clone && failures >= TRIES_MAX))
			return ha_rejoin_clone_or_hold(r);
		if (failures > 1)
			(void) ha_files_write_line(r->local->state, HA_LOCAL_REJOIN_FAILED, r->fault->text,
									   HA_FILE_WARN); /* for the deputy and doctor */
		if ((ha_rejoin_leader_stays(r) && !ha_rejoin_pause(r, failures)) || !ha_rejoin_await_leader(r))
			return HA_REJOIN_FAILED;
	}
	if (!ha_rejoin_save(r) || !ha_rejoin_mark(r, HA_MARKER_REWIND, HA_MARKER_IN))
		return HA_REJOIN_FAILED;
	return ha_rejoin_come_in(r);
}

HaRejoinResult
ha_rejoin_rewind_on(HaRejoin *r)
{
	return ha_aside_out(r->local->data, r->work, r->fault) ? rewind_until_done(r) : HA_REJOIN_FAILED;
}

/*
 * Has this member written the timeline on which its WAL ends, and followed nobody since? Otherwise crash recovery puts
 * a checkpoint where others may hold a leader's next records: no server may start here before the rewind (outside.h).
 */
static bool
is_own_timeline(const HaRejoin *r)
{
	const HaHistoryEntry *entry = ha_history_at(&r->store.hard.history, r->control.min_recovery);

	return entry != NULL && entry == ha_history_last(&r->store.hard.history) && entry->term == r->store.hard.led_term;
}

static bool
recover(HaRejoin *r)
{
	if (r->control.state != HA_CONTROL_OTHER && !is_own_timeline(r) &&
		!ha_rejoin_mark(r, HA_MARKER_REWIND, HA_MARKER_ALTERED))
		return false;
	return ha_rewind_recover(r->local, r->fault) &&
		ha_pgdata_control(r->local->programs, r->local->data, &r->control, r->fault);
}

/* False when it can't be rewound, or not now; the fault says why, and whether it lasts. */
static bool
rewindable(HaRejoin *r)
{
	char label[PATH_MAX];

	if (!ha_pgdata_control(r->local->programs, r->local->data, &r->control, r->fault))
		return false;
	if (!r->control.checksums && !r->control.wal_log_hints)
		return ha_fault_lasting(r->fault, NULL,
								"pg_rewind requires data checksums or wal_log_hints, but both are off in this data "
								"directory");
	if (!ha_aside_possible(r->local->data, r->fault) || !ha_places_are_own(r->local->data, r->fault) ||
		!has_volumes(r, r->local->data))
		return false;
	if (ha_files_path(label, r->local->data, "backup_label") && ha_files_exists(label))
		return ha_fault_lasting(r->fault, NULL,
								"the data directory is a base backup whose recovery has not finished (backup_label "
								"exists)");
	if (!ha_gap_check_watermark(r->local, &r->control, &r->store.hard, r->fault))
		return false;
	r->halted = r->control.state == HA_CONTROL_FOLLOWING;
	if (r->halted &&
		(!ha_rewind_stop_standby(r->local, ha_pgdata_control_tli(&r->control), r->fault) ||
		 !ha_pgdata_control(r->local->programs, r->local->data, &r->control, r->fault)))
		return false;
	if (r->control.state == HA_CONTROL_OTHER)
		ha_rejoin_tell(r, "the server was not shut down cleanly; running crash recovery first");
	else if (r->control.min_recovery_tli > r->control.tli)
		/* To pg_rewind, which looks at the last checkpoint, it is still on the timeline before (E9b). */
		ha_rejoin_tell(r, "no checkpoint was completed on timeline %u; running crash recovery first",
					   r->control.min_recovery_tli);
	else
		return true;
	return recover(r);
}

/*
 * E28: after a rewind recovery begins at the last common checkpoint. A standby that was cut off has complete pages only
 * up to its last restartpoint, which may be earlier.
 */
static bool
complete_pages(HaRejoin *r, const HaDivergence *divergence)
{
	if (r->control.checkpoint >= divergence->checkpoint)
		return true;
	ha_rejoin_tell(r, "the last restartpoint is older than the last common checkpoint; running crash recovery first");
	return recover(r);
}

/* Keeps what will be discarded and says what that is. */
static bool
keep_diverged(HaRejoin *r, const HaDivergence *d)
{
	HaLost lost = ha_rejoin_count_lost(r, ha_pgdata_control_tli(&r->control), d->fork);
	const HaHistoryEntry *entry = ha_history_at(&r->store.hard.history, d->checkpoint + 1);

	lost.checkpoint = d->checkpoint;
	lost.checkpoint = ha_lost_redo(&lost, r->local->data, entry != NULL ? entry->tli : d->tli);
	if (!ha_lost_keep(&lost, r->local->data, r->fault))
		return false;
	lost.checkpoint = d->checkpoint; /* less, when there is no room for all */
	lost.needed = lost.commits != 0 && !r->order->commanded;
	if (lost.name[0] == '\0' && !ha_lost_keep(&lost, r->local->data, r->fault))
		return false;
	ha_rejoin_report_lost(r, &lost);
	if (!ha_pgdata_control(r->local->programs, r->local->data, &r->control, r->fault))
		return false;
	if (r->control.state == HA_CONTROL_FOLLOWING || r->control.state == HA_CONTROL_OTHER)
		return ha_fault(r->fault, NULL, "the server that exported the discarded rows did not shut down cleanly");
	ha_archived_keep_pending(r->local, d->fork, r->control.segment_bytes);
	r->marker.checkpoint = d->checkpoint;
	r->fork = d->fork;
	return ha_lengths_keep(r->local->state, r->local->data, r->fault);
}

/* Nothing was touched yet. What was said of discarded WAL is not so. */
static HaRejoinResult
decide_anew(HaRejoin *r)
{
	(void) ha_files_remove(r->local->state, HA_LOCAL_REJOINED, HA_FILE_WARN);
	r->again = !r->marked && !ha_process_interrupted();
	ha_fault(r->fault, NULL,
			 ha_process_interrupted() ? "interrupted" : "%s is unreachable, or is no longer the leader of term %llu",
			 ha_rejoin_leader(r)->name, (unsigned long long) r->leader.term);
	return HA_REJOIN_START;
}

static HaRejoinResult
begin_rewind(HaRejoin *r)
{
	const HaRewind rewind = rewind_of(r);
	HaDivergence divergence;

	ha_rejoin_tell(r, "rewinding to %s, the leader of term %llu", rewind.leader->name,
				   (unsigned long long) r->leader.term);
	if (!rewindable(r))
		return ha_rejoin_clone_or_hold(r);
	if (r->control.system_id != r->leader.system_id)
	{
		ha_fault_lasting(r->fault, NULL, "the leader has a different database system identifier");
		return ha_rejoin_clone_or_hold(r);
	}
	if (!check_rewind(r, &rewind, r->local->data, &divergence))
		return source_stays(r) ? ha_rejoin_clone_or_hold(r) : decide_anew(r);
	if (r->halted && !r->marked && !divergence.needed)
	{
		ha_rejoin_tell(r, "no diverged WAL has been replayed yet; starting the server to replay its WAL first");
		return HA_REJOIN_START;
	}
	if (divergence.same_timeline || !divergence.needed)
	{
		/* The histories say otherwise, and they know whose WAL it is. */
		ha_fault_lasting(r->fault, NULL,
						 "pg_rewind found nothing to rewind on timeline %u, but this member's WAL differs from the "
						 "leader's",
						 ha_pgdata_control_tli(&r->control));
		return ha_rejoin_clone_or_hold(r);
	}
	if (!would_repair(r, r->local->data, &divergence) || !complete_pages(r, &divergence))
		return ha_rejoin_clone_or_hold(r);
	if (!keep_diverged(r, &divergence))
		return HA_REJOIN_START;
	if (!source_stays(r))
		return decide_anew(r);
	if (!ha_rejoin_mark(r, HA_MARKER_REWIND, HA_MARKER_WORK))
		return HA_REJOIN_START;
	return ha_rejoin_rewind_on(r);
}

HaRejoinResult
ha_rejoin_rewind(HaRejoin *r)
{
	HaRejoinResult result = begin_rewind(r);

	return r->marked ? HA_REJOIN_FAILED : result;
}
