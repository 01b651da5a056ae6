/*
 * pgbackrest.c: see pgbackrest.h.
 */
#include "backup/pgbackrest/pgbackrest.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "backup/pgbackrest/command.h"
#include "backup/pgbackrest/listing.h"
#include "backup/pgbackrest/timeline.h"
#include "common/clock.h"
#include "common/pure/foreign_message.h"
#include "common/signals.h"

bool
ha_pgbackrest_refresh(const HaRepository *repository, HaFault *fault)
{
	int lock = ha_repository_lock(repository, HA_LOCK_LIST, HA_DAY_US);
	json_t *note = ha_repository_note(repository, HA_PGBACKREST_NOTE);
	HaRepository live = *repository;
	HaCatalog catalog;
	bool ok;

	live.listed_only = false;
	live.timeline = ha_pgbackrest_noted_timeline(repository);
	ok = ha_catalog_open(&catalog, &live, fault);
	if (ok)
	{
		/* The windows need WAL from the storage. */
		bool whole = ha_json_text(ha_json_last(note, "windows"), "end_reason")[0] == '\0';

		json_object_set(catalog.listing, "windows", json_object_get(note, "windows"));
		if (!whole || !json_equal(note, catalog.listing))
			ok = json_object_set_new(catalog.listing, "windows", ha_catalog_read_windows(&catalog, fault)) == 0 &&
				fault->text[0] == '\0' &&
				ha_repository_write_note(repository, HA_PGBACKREST_NOTE, catalog.listing, fault);
	}
	if (!ok && !ha_process_interrupted())
	{
		json_object_clear(note);
		ha_json_set_text(note, "error", fault->text);
		(void) ha_repository_write_note(repository, HA_PGBACKREST_NOTE, note, HA_FAULT_IGNORED);
	}
	ha_catalog_close(&catalog);
	json_decref(note);
	close(lock);
	return ok;
}

bool
ha_pgbackrest_read_newest(const HaRepository *repository, HaBackup *backup, HaFault *fault)
{
	const json_t *backups;
	json_t *listing;

	if (!ha_pgbackrest_refresh(repository, fault) || (listing = ha_pgbackrest_list(repository, fault)) == NULL)
		return false;
	backups = json_object_get(listing, "backups");
	ha_pgbackrest_read_backup(json_array_get(backups, json_array_size(backups) - 1), backup);
	json_decref(listing);
	return true;
}

/* It exits with 0 whatever it finds, and prints a line for each backup that is not valid. */
bool
ha_pgbackrest_verify(const HaCatalog *catalog, HaFault *fault)
{
	const char *const arguments[] = {"verify", "--output=text", "--log-level-file=off", NULL};
	char *report = ha_pgbackrest_run(catalog->repository, arguments, HA_PGBACKREST_COPY_US, fault);
	bool valid = !ha_foreign_says(report, HA_FOREIGN_PGBACKREST_INVALID);
	bool is_stored = true;

	if (report == NULL)
		return false;
	for (int i = 0; i < catalog->count; i++)
	{
		HaBackup backup = catalog->backup[i];
		bool damaged = !valid && strstr(report, ha_path(" %s,", backup.id).text) != NULL;

		if (backup.state <= HA_BACKUP_FAILED)
			continue;
		backup.state = damaged ? HA_BACKUP_DAMAGED : HA_BACKUP_GOOD;
		backup.checked_us = ha_clock_wall_us();
		snprintf(backup.reason, sizeof(backup.reason), "%s",
				 damaged ? "pgbackrest verify reports the backup as invalid" : "");
		is_stored &= ha_backup_write_verdict(catalog->repository, &backup, fault);
	}
	free(report);
	if (!is_stored)
		return false;
	return valid ||
		ha_fault_lasting(fault, "run pgbackrest verify --log-level-console=info to list the damaged files",
						 "pgbackrest verify found damage");
}
