/*
 * schedule.c: the backup server's scheduler: one backup or drill at a time, and what has expired.
 *
 * What is due follows from the repository alone, so nothing is forgotten or done twice after a restart.
 */
#include <stdio.h>
#include <unistd.h>

#include "backup/daemon/parts.h"
#include "backup/verify.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/moment.h"

#define TURN_US (50 * HA_US_PER_MS)
#define PAUSE_MIN_US (2 * HA_SECOND_US)
#define PAUSE_MAX_US (600 * HA_SECOND_US)

/* As long as the work stays due after a try, each pause is twice as long. */
typedef struct Pause
{
	HaUs length_us;
	HaUs until_us;
} Pause;

typedef struct Scheduler
{
	const HaBackupServer *server;
	const HaRepository *repository;
	HaDrill drill;
	HaCatalog catalog;
	const HaUrgency *urgency; /* by that catalog */
	Pause backups;
	Pause drills;
	Pause checks;
	char checked[HA_BACKUP_ID_SIZE]; /* last: if it comes again, nothing could be noted */
	bool may_expire;
	HaUs expired_us;
	HaFault said;
	HaFault said_in_vain;
} Scheduler;

static void
lengthen(Pause *pause)
{
	pause->length_us = pause->length_us == 0 ? PAUSE_MIN_US : pause->length_us * 2;
	pause->length_us = pause->length_us < PAUSE_MAX_US ? pause->length_us : PAUSE_MAX_US;
	pause->until_us = ha_clock_now().mono_us + pause->length_us;
}

static bool
is_over(const Pause *pause)
{
	return ha_clock_now().mono_us >= pause->until_us;
}

/* One chain for each new full backup; and one for each day, or each minute without room, of this process's life. */
static void
expire(Scheduler *s)
{
	HaUs since_us = ha_clock_now().mono_us - s->expired_us;
	bool short_of_room = s->server->board->state == HA_RECEIVER_FULL || s->backups.length_us > PAUSE_MIN_US;
	int lock;

	ha_backup_expire_notes(&s->catalog);
	if (!s->may_expire && since_us < (short_of_room ? 60 * HA_SECOND_US : HA_DAY_US))
		return;
	lock = ha_repository_lock(s->repository, HA_LOCK_REMOVE, 0);
	if (lock < 0)
		return;
	ha_backup_expire(&s->catalog, s->server->order->keep_us);
	close(lock);
	ha_backup_expire_generations(&s->catalog, s->server->order->keep_us);
	s->may_expire = false;
	s->expired_us = ha_clock_now().mono_us;
	s->server->board->changes++;
}

/* ---- What is due ---- */

/* A listing of another history would show the cluster's backups as discarded. */
static bool
follows_leader(const Scheduler *s)
{
	const HaLine *line = s->catalog.wal.line;

	return s->catalog.listing == NULL || line->tli[line->count - 1] == s->server->board->leader_tli;
}

/* Each full backup takes room, so one that has not ended an urgency is repeated only on schedule, or on request. */
static int64_t
full_due_us(Scheduler *s, const HaUrgency *urgent, const HaRemedy *remedy, int64_t now_us)
{
	HaUs every_us = s->server->order->full_every_us;
	int64_t remedied_us;
	HaFault fault;

	if (urgent == NULL)
	{
		ha_backup_complain(s->server, &s->said_in_vain, NULL);
		return ha_backup_due_us(s->server->order, ha_catalog_newest(&s->catalog, true)->started_us, every_us, now_us);
	}
	remedied_us = ha_backup_remedied_us(s->server, remedy);
	if (remedied_us == 0)
		return now_us;
	ha_fault(&fault, "find the cause, then run SELECT haops.backup_now('full')",
			 "a full backup did not fix the problem, so the next full backup will run only on schedule: %s",
			 urgent->text);
	ha_backup_complain(s->server, &s->said_in_vain, &fault);
	return ha_backup_due_us(s->server->order, remedied_us, every_us, now_us);
}

/* After a change of timeline a summary of WAL can be stale, in releases before the autumn of 2026. */
static const HaBackup *
choose_parent(const Scheduler *s)
{
	const HaBackup *parent = ha_catalog_newest(&s->catalog, false);
	HaFault fault;

	if (ha_repository_has_stanza(s->repository))
		return parent;
	if (!s->server->board->summarizes)
		ha_fault(&fault, NULL, "incremental backups require PostgreSQL 17 or later with summarize_wal on");
	else if (parent->start_tli != s->server->board->leader_tli)
		ha_fault(&fault, NULL, "the timeline has changed since the parent backup");
	else
	{
		const HaBackup *checked = parent;

		while (ha_verify(s->repository, checked, &fault))
		{
			if (checked->parent < 0)
				return parent;
			checked = &s->catalog.backup[checked->parent];
		}
	}
	ha_repository_say(s->repository, "starting a full backup: %s", fault.text);
	return NULL;
}

static bool
back_up(Scheduler *s, int64_t now_us)
{
	const HaBackupOrder *order = s->server->order;
	HaBackupBoard *board = s->server->board;
	const HaBackup *parent = NULL;
	const HaUrgency *urgent = s->urgency;
	HaRemedy remedy = ha_backup_remedy_for(s->server, urgent);
	int64_t full_us = full_due_us(s, urgent, &remedy, now_us);
	int64_t incremental_us = urgent == NULL && (board->summarizes || ha_repository_has_stanza(s->repository)) ?
		ha_backup_due_us(order, ha_catalog_newest(&s->catalog, false)->started_us, order->incremental_every_us,
						 now_us) :
		INT64_MAX;
	unsigned requests = board->requests & (HA_REQUEST_FULL | HA_REQUEST_INCREMENTAL);

	board->next_backup_us = full_us < incremental_us ? full_us : incremental_us;
	if (requests == 0 && board->next_backup_us > now_us)
		s->backups = (Pause){0};
	if (board->state != HA_RECEIVER_RECEIVING || !follows_leader(s) || ha_process_interrupted() ||
		(requests == 0 && (board->next_backup_us > now_us || !is_over(&s->backups))))
		return false;
	board->requests &= ~requests;
	if (urgent != NULL)
		ha_repository_say(s->repository, "starting a full backup: %s", urgent->text);
	if (urgent == NULL && full_us > now_us && (requests & HA_REQUEST_FULL) == 0)
		parent = choose_parent(s);
	if (ha_backup_take(s->server, parent, urgent != NULL) && parent == NULL)
	{
		s->may_expire = true;
		if (urgent != NULL)
			ha_backup_note_remedy(s->server, &remedy);
	}
	lengthen(&s->backups);
	return true;
}

static bool
drill(Scheduler *s, int64_t now_us)
{
	HaBackupBoard *board = s->server->board;
	const HaBackup *newest = ha_catalog_newest(&s->catalog, false);
	int64_t last_us = 0;
	json_t *note;
	size_t index;

	/* One that failed does not count once there is a newer backup. */
	json_array_foreach(s->catalog.drills, index, note)
	{
		int64_t started_us = ha_json_time(note, "started");

		if (started_us > now_us || strcmp(ha_json_text(note, "verdict"), "not_tried") == 0)
			continue;
		last_us = strcmp(ha_json_text(note, "verdict"), "failed") == 0 && newest != NULL &&
				newest->started_us > started_us && newest->started_us <= now_us ?
			0 :
			started_us;
	}
	board->next_drill_us = s->server->order->drill_every_us != 0 && newest != NULL ?
		ha_backup_due_us(s->server->order, last_us, s->server->order->drill_every_us, now_us) :
		0;
	if ((atomic_fetch_and(&board->requests, ~HA_REQUEST_DRILL) & HA_REQUEST_DRILL) == 0 &&
		(board->next_drill_us == 0 || board->next_drill_us > now_us || !is_over(&s->drills)))
		return false;
	note = ha_drill_run(&s->drill);
	if (strcmp(ha_json_text(note, "verdict"), "passed") == 0 &&
		ha_files_exists(ha_repository_path(s->repository, "notes/drill-%s.json", ha_json_text(note, "drill")).text))
		s->drills = (Pause){0};
	else
		lengthen(&s->drills);
	json_decref(note);
	board->changes++;
	return true;
}

/* What comes back under its name may be a part of it. */
static void
forget_check(const Scheduler *s, HaBackup away)
{
	away.state = HA_BACKUP_UNCHECKED;
	away.checked_us = 0;
	away.reason[0] = '\0';
	ha_backup_write_note(s->repository, &away, HA_FAULT_IGNORED);
}

/* What a scheduler before this one has left, and what somebody has copied here. */
static bool
tidy_up(Scheduler *s)
{
	for (int i = 0; i < s->catalog.count && is_over(&s->checks); i++)
	{
		HaBackup *backup = &s->catalog.backup[i];
		HaFault fault;

		if (backup->away && backup->checked_us != 0)
			forget_check(s, *backup);
		if (backup->state >= HA_BACKUP_FAILED && backup->state != HA_BACKUP_UNCHECKED)
			continue;
		if (backup->state == HA_BACKUP_UNCHECKED && !ha_verify_and_store(s->repository, backup, &fault))
			ha_backup_complain(s->server, &s->said, &fault);
		if (backup->state < HA_BACKUP_FAILED)
		{
			backup->state = HA_BACKUP_FAILED;
			snprintf(backup->reason, sizeof(backup->reason), "the backup server exited during the backup");
			ha_backup_write_note(s->repository, backup, &fault);
		}
		if (strcmp(s->checked, backup->id) == 0)
			lengthen(&s->checks);
		memcpy(s->checked, backup->id, sizeof(s->checked));
		s->server->board->changes++;
		return true;
	}
	return false;
}

static int
count_sound_full(const HaCatalog *catalog)
{
	int count = 0;

	for (const HaBackup *backup = catalog->backup; backup < catalog->backup + catalog->count; backup++)
		count += ha_backup_is_usable(backup) && !backup->incremental && backup->bad_pages[0] == '\0';
	return count;
}

/* Tells whether the newest full backup has damaged pages, while an earlier one has none. */
static bool
has_lost_soundness(const HaCatalog *catalog)
{
	const HaBackup *newest = ha_catalog_newest(catalog, true);

	return newest != NULL && newest->bad_pages[0] != '\0' && count_sound_full(catalog) > 0;
}

static void
rest(const Scheduler *s)
{
	const HaBackupBoard *board = s->server->board;
	HaUs until_us = ha_clock_now().mono_us + s->server->order->report_every_us;
	HaReceiverState state = board->state;
	unsigned requests = board->requests;

	while (ha_process_pause(TURN_US) && ha_clock_now().mono_us < until_us && board->requests == requests &&
		   board->state == state)
		;
}

void
ha_backup_schedule(const HaBackupServer *server)
{
	const HaBackupOrder *order = server->order;
	HaRepository live = server->repository;
	Scheduler s = {.server = server,
				   .repository = &server->repository,
				   .drill = {&live, order->drill_directory, order->preload, NULL},
				   .expired_us = ha_clock_now().mono_us};
	bool drilled = true;

	live.listed_only = false;
	ha_drill_clear(&s.drill);
	while (!ha_process_interrupted())
	{
		int64_t now_us = ha_clock_wall_us();
		HaFault fault;
		bool worked = false;

		ha_backup_remove_leftovers(s.repository);
		if (!ha_catalog_open(&s.catalog, s.repository, &fault))
			ha_backup_complain(server, &s.said, &fault);
		else if (!(worked = tidy_up(&s)))
		{
			expire(&s);
			s.urgency = ha_backup_urgency(server, &s.catalog);
			if (s.urgency == NULL)
				ha_backup_forget_remedies(server, &s.catalog);
			server->board->forbids_expiry = s.urgency != NULL || has_lost_soundness(&s.catalog);
			server->board->has_one_sound_full = count_sound_full(&s.catalog) == 1;

			/* Backups that follow each other without a pause must not keep the drills out. */
			drilled = !drilled && drill(&s, now_us);
			worked = drilled || back_up(&s, now_us) || (drilled = drill(&s, now_us));
		}
		ha_catalog_close(&s.catalog);
		if (ha_repository_has_stanza(s.repository) && ha_backup_serve_other_repositories(server))
			worked = true;
		if (!worked)
		{
			drilled = true;
			rest(&s);
		}
	}
}
