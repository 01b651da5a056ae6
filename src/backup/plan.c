/*
 * plan.c: see plan.h.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "backup/plan.h"
#include "backup/verify.h"
#include "common/moment.h"
#include "pgtools/pure/saved_config.h"
#include "common/typed_time.h"
#include "common/clock.h"

#define SEE_WINDOWS "run pg_haops backups to see what can be restored"
#define DISORDER_US (2 * HA_SECOND_US) /* a commit reads the clock before it writes its record */

typedef struct Walk
{
	HaPlan *plan;
	HaTarget target;
	HaLsn until; /* a name has been looked for from here on */
	bool reached;
	int tablespaces;
	HaLsn named; /* end of the last restore point of that name; 0 = none */
	int times;
	char *settings; /* read, but not yet known to lie before the target */
	char *pieces;	/* The leader's configuration is put together here. */
	size_t pieces_length;
} Walk;

bool
ha_target_parse(const char *text, HaTarget *target, HaFault *fault)
{
	*target = (HaTarget){.kind = HA_TARGET_NAME, .text = text};
	if (strcmp(text, "latest") == 0)
		target->kind = HA_TARGET_LATEST;
	else if (ha_pgdata_lsn(text, &target->lsn))
		target->kind = HA_TARGET_LSN;
	else if (ha_typed_time_is_meant(text))
		target->kind = HA_TARGET_TIME;
	return target->kind != HA_TARGET_TIME || ha_typed_time_past(text, ha_clock_wall_us(), &target->wall_us, fault);
}

/* The record has no time, so it counts up to the first commit after a target time. */
static void
take_saved_config(Walk *walk, const char *piece)
{
	if (walk->pieces == NULL)
		walk->pieces = malloc(HA_SAVED_SIZE);
	if (walk->pieces == NULL || !ha_saved_add_piece(walk->pieces, &walk->pieces_length, piece))
		return;
	free(walk->plan->saved_config);
	walk->plan->saved_config = strdup(walk->pieces);
}

static bool
take_record(void *self, const HaWalRecord *record)
{
	Walk *walk = self;
	HaPlan *plan = walk->plan;
	const HaTarget *target = &walk->target;

	walk->reached = (target->kind == HA_TARGET_LSN && record->end > target->lsn) ||
		(target->kind == HA_TARGET_TIME && record->kind == HA_WAL_COMMIT && record->wall_us > target->wall_us);
	plan->next_commit_lsn = walk->reached ? record->start : UINT64_MAX;
	if (walk->reached || (target->kind == HA_TARGET_NAME && record->start >= walk->until))
		return false;
	if (record->kind == HA_WAL_TABLESPACE && record->name[0] != '\0' && walk->tablespaces++ < HA_PLAN_TABLESPACES_MAX)
		snprintf(plan->tablespace[walk->tablespaces - 1], HA_WAL_NAME_SIZE, "%s", record->name);

	if (record->kind == HA_WAL_SAVED_CONFIG)
		take_saved_config(walk, record->name);
	if (record->kind == HA_WAL_SETTINGS)
	{
		free(walk->settings);
		walk->settings = strdup(record->name);
	}

	/* What follows the last commit before a time has no time, and DROP DATABASE does its harm before its commit. */
	if (target->kind == HA_TARGET_TIME && record->kind != HA_WAL_COMMIT && plan->expected_lsn >= plan->backup->end_lsn)
		return true;
	if (walk->settings != NULL)
	{
		free(plan->settings);
		plan->settings = walk->settings;
		walk->settings = NULL;
	}
	plan->last_lsn = record->start;
	plan->expected_lsn = record->end;
	plan->tablespace_count = walk->tablespaces;
	if (record->kind == HA_WAL_COMMIT)
		plan->commit_us = record->wall_us;
	if (target->kind == HA_TARGET_NAME && record->kind == HA_WAL_RESTORE_POINT &&
		record->end >= plan->backup->end_lsn && strcmp(record->name, target->text) == 0)
	{
		walk->named = record->end;
		walk->times++;
	}
	walk->reached = target->kind == HA_TARGET_LSN && record->end == target->lsn;
	return !walk->reached;
}

HaScan
ha_plan_scan(const HaPlan *plan)
{
	if (ha_repository_has_stanza(plan->catalog->repository))
		return (HaScan){.wal = &plan->catalog->wal};
	return (HaScan){.wal = &plan->catalog->wal,
					.own = &plan->own,
					.own_end = plan->backup->end_lsn,
					.own_only = plan->own_only};
}

static bool
list_own_wal(HaWalFolder *own, const HaCatalog *catalog, const HaBackup *backup, HaFault *fault)
{
	return ha_repository_has_stanza(catalog->repository) ||
		ha_wal_folder_list(own, catalog->repository, ha_path("base/%s/pg_wal", backup->id).text, fault);
}

bool
ha_plan_read(const HaCatalog *catalog, const HaBackup *backup, HaScan scan, HaLsn from, HaFault *fault)
{
	HaWalFolder own = {0};
	bool ok;

	scan.wal = &catalog->wal;
	scan.own = ha_repository_has_stanza(catalog->repository) ? NULL : &own;
	scan.own_end = backup->end_lsn;
	ok = list_own_wal(&own, catalog, backup, fault) && ha_scan_run(&scan, from, fault) != HA_WAL_DAMAGED;
	ha_wal_folder_close(&own);
	return ok;
}

static HaWalEnd
walk_from(Walk *walk, const HaBackup *backup, HaFault *fault)
{
	HaPlan *plan = walk->plan;
	const HaCatalog *catalog = plan->catalog;
	HaWalEnd end = HA_WAL_DAMAGED;
	HaFault own;
	HaScan scan;

	ha_plan_close(plan);
	*plan = (HaPlan){.catalog = catalog, .backup = backup};
	walk->reached = false;
	walk->tablespaces = 0;
	plan->own_only = walk->target.kind == HA_TARGET_LSN && walk->target.lsn == backup->end_lsn;
	scan = ha_plan_scan(plan);
	scan.visit = take_record;
	scan.self = walk;
	scan.until_lsn = walk->target.kind == HA_TARGET_LSN ? walk->target.lsn :
		walk->target.kind == HA_TARGET_NAME				? walk->until :
														  UINT64_MAX;
	scan.until_us = walk->target.kind == HA_TARGET_TIME ? walk->target.wall_us : 0;
	if (list_own_wal(&plan->own, catalog, backup, fault))
		end = ha_scan_run(&scan, backup->start_lsn, fault);
	free(walk->settings);
	walk->settings = NULL;
	free(walk->pieces);
	walk->pieces = NULL;
	walk->pieces_length = 0;
	if (end != HA_WAL_DAMAGED || !fault->lasting)
		return end;
	if (plan->expected_lsn < backup->end_lsn && scan.own != NULL && !ha_verify(catalog->repository, backup, &own))
	{
		plan->damaged = own.lasting ? backup : NULL;
		*fault = own;
		return end;
	}
	ha_catalog_note_damage(catalog->repository, scan.segment);
	plan->expected_lsn = plan->expected_lsn > backup->end_lsn ? plan->expected_lsn : backup->end_lsn;
	snprintf(fault->hint, sizeof(fault->hint),
			 "use --to " HA_LSN_FORMAT
			 " to restore the data before the damage, with the commits up to %s; " SEE_WINDOWS,
			 HA_LSN_ARGS(plan->expected_lsn),
			 ha_moment_text(plan->commit_us != 0 ? plan->commit_us : backup->ended_us).text);
	return end;
}

typedef struct Ahead
{
	int64_t target_us;
	HaLsn from;
	HaLsn until;
	int64_t highest_us;
	bool set_back;
	HaLsn last; /* end of the last commit with a time before the target */
} Ahead;

static bool
look_ahead(void *self, const HaWalRecord *record)
{
	Ahead *ahead = self;

	if (record->kind == HA_WAL_COMMIT && record->start >= ahead->from)
	{
		ahead->highest_us = record->wall_us > ahead->highest_us ? record->wall_us : ahead->highest_us;
		ahead->last = record->wall_us <= ahead->target_us ? record->end : ahead->last;
		ahead->set_back |= record->wall_us <= ahead->target_us && ahead->highest_us - record->wall_us > DISORDER_US;
	}
	return record->end < ahead->until;
}

/* After a clock was set back, or a failover to a slower one, a time names two places. Damage ahead is no concern. */
static bool
is_unambiguous(const HaPlan *plan, const HaTarget *target, HaFault *fault)
{
	const HaCatalog *catalog = plan->catalog;
	Ahead ahead = {.target_us = target->wall_us,
				   .from = plan->expected_lsn,
				   .until = ha_plan_horizon(catalog, plan->expected_lsn, target->wall_us)};
	HaScan scan = {.wal = &catalog->wal,
				   .visit = look_ahead,
				   .self = &ahead,
				   .until_lsn = ahead.until,
				   .until_us = target->wall_us};

	ha_scan_run(&scan, ahead.from - ahead.from % catalog->repository->segment_bytes, HA_FAULT_IGNORED);
	if (!ahead.set_back)
		return true;
	ha_fault(fault, NULL, "the target time is ambiguous, because the leader's clock was set back from %s",
			 ha_moment_text(ahead.highest_us).text);
	snprintf(fault->hint, sizeof(fault->hint),
			 "use --to " HA_LSN_FORMAT " to include all commits dated before the target, or --to " HA_LSN_FORMAT
			 " to exclude all commits dated after it",
			 HA_LSN_ARGS(ahead.last), HA_LSN_ARGS(plan->expected_lsn));
	return false;
}

HaLsn
ha_plan_horizon(const HaCatalog *catalog, HaLsn from, int64_t wall_us)
{
	for (int i = 0; i < catalog->count; i++)
	{
		const HaBackup *backup = &catalog->backup[i];

		if (ha_backup_is_usable(backup) && backup->end_lsn > from && backup->started_us > wall_us)
			return backup->end_lsn;
	}
	return UINT64_MAX;
}

static bool
is_before(const HaBackup *backup, const HaTarget *target)
{
	return ha_backup_is_usable(backup) && (target->kind != HA_TARGET_TIME || backup->ended_us <= target->wall_us) &&
		(target->kind != HA_TARGET_LSN || backup->end_lsn <= target->lsn);
}

static bool
refuse(const HaCatalog *catalog, const HaTarget *target, HaFault *fault)
{
	for (int i = 0; i < catalog->count; i++)
	{
		const HaBackup *oldest = &catalog->backup[i];

		if (ha_backup_is_usable(oldest) && target->kind == HA_TARGET_NAME)
			return ha_fault(fault,
							"for --to, specify latest, a date and time such as 2026-12-24 18:30:00+08, an LSN, or "
							"the name of a restore point or backup",
							"there is no restore point \"%.64s\", and no usable backup of that name", target->text);
		if (ha_backup_is_usable(oldest))
			return ha_fault(fault, SEE_WINDOWS, "%.64s is before the end of the oldest backup: %s, %X/%X", target->text,
							ha_moment_exact(oldest->ended_us).text, HA_LSN_ARGS(oldest->end_lsn));
	}
	return ha_fault(fault, SEE_WINDOWS, "there is no usable backup");
}

/* Returns the index of the first backup to be tried. */
static int
resolve_backup_name(const HaCatalog *catalog, HaTarget *target)
{
	for (int i = 0; i < catalog->count && target->kind == HA_TARGET_NAME; i++)
	{
		if (ha_backup_is_usable(&catalog->backup[i]) && strcmp(catalog->backup[i].id, target->text) == 0)
		{
			*target = (HaTarget){HA_TARGET_LSN, target->text, 0, catalog->backup[i].end_lsn};
			return i;
		}
	}
	return catalog->count - 1;
}

bool
ha_plan_make(HaPlan *plan, const HaCatalog *catalog, const HaTarget *target, HaFault *fault)
{
	Walk walk = {plan, *target, UINT64_MAX, false, 0, 0, 0};
	bool holed = false;

	*plan = (HaPlan){.catalog = catalog};
	for (int i = resolve_backup_name(catalog, &walk.target); i >= 0; i--)
	{
		const HaBackup *backup = &catalog->backup[i];
		HaWalEnd end;

		if (!is_before(backup, &walk.target) || (catalog->sound_only && backup->bad_pages[0] != '\0'))
			continue;
		if (target->replays_from != 0 && backup->start_lsn > target->replays_from)
			continue;
		end = walk_from(&walk, backup, fault);
		walk.until = backup->end_lsn;
		if (end == HA_WAL_DAMAGED && (walk.target.kind != HA_TARGET_NAME || !fault->lasting || plan->damaged != NULL))
			return false;
		if (end == HA_WAL_DAMAGED)
			ha_repository_say(catalog->repository, "%s", fault->text);
		holed |= end == HA_WAL_DAMAGED;
		if (holed && walk.named != 0)
			return ha_fault(fault, "if this is the restore point that you want, specify its LSN with --to",
							"a restore point with this name ends at %X/%X, but later WAL is missing and may "
							"contain a newer restore point with the same name",
							HA_LSN_ARGS(walk.named));
		if (walk.target.kind == HA_TARGET_NAME && walk.named != 0)
		{
			if (walk.times > 1)
				ha_repository_say(catalog->repository, "several restore points have this name; using the newest");
			walk.target = (HaTarget){HA_TARGET_LSN, target->text, 0, walk.named};
			if (walk_from(&walk, backup, fault) == HA_WAL_DAMAGED)
				return false;
		}
		if (walk.target.kind == HA_TARGET_LSN && !walk.reached)
			return ha_fault(fault, "use --to latest to restore up to the end of the WAL",
							"the target is beyond the WAL in the repository, which ends at %X/%X",
							HA_LSN_ARGS(plan->expected_lsn));
		plan->past_end = walk.target.kind == HA_TARGET_TIME && !walk.reached;

		/* A commit of the backup itself can be later than its noted end, when the members' clocks differ. */
		if (plan->expected_lsn >= backup->end_lsn && (walk.reached || walk.target.kind != HA_TARGET_NAME))
			return walk.target.kind != HA_TARGET_TIME || !walk.reached || is_unambiguous(plan, target, fault);
	}
	plan->backup = NULL;
	return refuse(catalog, target, fault);
}

void
ha_plan_close(HaPlan *plan)
{
	ha_wal_folder_close(&plan->own);
	free(plan->settings);
	plan->settings = NULL;
	free(plan->saved_config);
	plan->saved_config = NULL;
}

uint64_t
ha_plan_bytes(const HaPlan *plan)
{
	uint64_t bytes = plan->backup->size_bytes;

	if (plan->backup->restored_bytes != 0)
		return plan->backup->restored_bytes;
	for (int i = plan->backup->parent; i >= 0; i = plan->catalog->backup[i].parent)
		bytes += plan->catalog->backup[i].size_bytes;
	return bytes;
}
