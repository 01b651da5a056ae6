/*
 * restore_pgbackrest.c: of restore.h, copies a backup out of a pgBackRest stanza.
 */
#include <stdio.h>
#include <stdlib.h>

#include "backup/pgbackrest/command.h"
#include "backup/pgbackrest/scratch.h"
#include "backup/pgbackrest/worker.h"
#include "backup/restore.h"
#include "common/clock.h"
#include "common/files.h"
#include "pgtools/conffile.h"

#define ARGUMENTS_MAX 48
#define TURN_US (10 * HA_US_PER_MS)
#define TELL_EVERY_US (5 * HA_SECOND_US)

/* Our own recovery follows. pgBackRest has commented out the member's lines with these names, and added its own. */
static bool
drop_recovery_settings(const HaRestore *restore, HaFault *fault)
{
	static const char *const names[] = {"restore_command", "recovery_target_timeline", NULL};
	int count;

	return ha_conffile_unset(ha_path("%s/" HA_RESTORE_AUTO_CONF, restore->data.text).text, names, &count, fault);
}

/*
 * Options that are meant for a member would leave databases out, or write to its directories. From 2.55 on pgBackRest
 * refuses a backup that the archive's highest timeline does not continue, unless it is to stay on the backup's own; and
 * --type=none does not take that option.
 */
static bool
run_restore(const void *self, HaFault *fault)
{
	const HaRestore *restore = self;
	const HaRepository *repository = restore->plan->catalog->repository;
	HaPath set = ha_path("--set=%s", restore->plan->backup->id);
	HaPath data = ha_path("--pg1-path=%s", restore->data.text);
	HaPath tablespaces = ha_path("--tablespace-map-all=%s", restore->tablespaces.text);
	HaScratch scratch;
	bool ok = ha_scratch_make(&scratch, repository, fault);
	HaPath lock = ha_path("--lock-path=%s", scratch.path.text);
	HaPath spool = ha_path("--spool-path=%s", scratch.path.text);
	static const char *const plain[] = {"--no-delta", NULL};
	const char *const *more = restore->pgbackrest_options != NULL ? restore->pgbackrest_options : plain;
	const char *arguments[ARGUMENTS_MAX + 1] = {"restore",
												set.text,
												data.text,
												tablespaces.text,
												lock.text,
												spool.text,
												"--type=default",
												"--target-timeline=current",
												"--log-level-file=off",
												"--reset-pg1-host",
												"--reset-link-all",
												"--reset-link-map",
												"--reset-db-include",
												"--reset-db-exclude",
												"--reset-recovery-option",
												"--reset-archive-mode",
												more[1] == NULL ? "--reset-tablespace-map" : NULL};

	/*
	 * From 2.60 on, one page that was damaged on the source would end the restore of all others. Earlier versions
	 * ignore this variable, but would refuse the option. The plan has warned of such pages.
	 */
	setenv("PGBACKREST_CHECKSUM_PAGE_ERROR", "n", 1);
	for (int count = 0; *more != NULL && count < ARGUMENTS_MAX; count++)
		arguments[count] = arguments[count] != NULL ? arguments[count] : *more++;
	ok = ok &&
		ha_pgbackrest_succeeds(repository, arguments,
							   restore->limit_us != 0 ? restore->limit_us : HA_PGBACKREST_COPY_US, fault);
	ha_scratch_remove(&scratch);
	return ok;
}

/* The copy's progress shows in the space that it takes. pgBackRest has a time limit, so this wait ends. */
static bool
copy_with_progress(const HaRestore *restore, HaFault *fault)
{
	uint64_t space_before = ha_files_space(restore->data.text);
	HaUs told_us = ha_clock_now().mono_us;
	HaWorker worker;

	if (!ha_worker_begin(&worker, run_restore, restore, fault))
		return false;
	while (ha_worker_runs(&worker) && ha_process_pause(TURN_US))
	{
		if (restore->quiet || restore->subset != NULL || ha_clock_now().mono_us - told_us < TELL_EVERY_US)
			continue;
		told_us = ha_clock_now().mono_us;
		ha_restore_tell_copy(restore, space_before);
	}
	return ha_worker_end(&worker, fault);
}

bool
ha_pgbackrest_restore(HaRestore *restore, HaFault *fault)
{
	const HaRepository *repository = restore->plan->catalog->repository;
	HaBackup backup = *restore->plan->backup;
	HaUs began_us = ha_clock_now().mono_us;
	bool ok = copy_with_progress(restore, fault);
	HaFault unstored;

	restore->copy_us = ha_clock_now().mono_us - began_us;
	if (restore->subset != NULL) /* A partial check gives no verdict. */
		return ok && drop_recovery_settings(restore, fault);
	if (!ok && !fault->lasting)
		return false;
	backup.state = ok ? HA_BACKUP_GOOD : HA_BACKUP_DAMAGED;
	backup.checked_us = ha_clock_wall_us();
	snprintf(backup.reason, sizeof(backup.reason), "%s", ok ? "" : fault->text);
	if (!ha_backup_write_verdict(repository, &backup, &unstored) && !ok)
		ha_repository_say(repository, "warning: %s", unstored.text);
	restore->plan->damaged = ok ? NULL : restore->plan->backup;
	return ok ? drop_recovery_settings(restore, fault) :
				ha_fault_lasting(fault, NULL, "backup %s is damaged: %s", backup.id, backup.reason);
}
