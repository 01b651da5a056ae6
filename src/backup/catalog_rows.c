/*
 * catalog_rows.c: of catalog.h, the list of backups, with those of a stanza that the catalog does not describe.
 */
#include <stdio.h>

#include "backup/catalog.h"
#include "backup/pgbackrest/listing.h"

static json_t *
pointer_row(const json_t *entry, const char *state, HaPath advice)
{
	HaBackup backup = {0};
	json_t *row;

	ha_pgbackrest_read_backup(entry, &backup);
	row = ha_backup_row(&backup, ha_json_text(entry, "prior"));
	ha_json_set_text(row, "state", state);
	ha_json_set_text(row, "reason", advice.text);
	return row;
}

/* The result leaves out the repository that is in use. */
static json_t *
read_other_repositories(const HaRepository *repository)
{
	json_t *others = ha_repository_note(repository, HA_PGBACKREST_OTHERS_NOTE);

	json_object_del(others, ha_path("%d", repository->stanza.repo).text);
	return others;
}

/* These rows say how to reach the backups from before stanza-upgrade, and those in other repositories. */
static void
add_pointer_rows(const HaCatalog *catalog, json_t *rows)
{
	const HaStanza *stanza = &catalog->repository->stanza;
	json_t *others = read_other_repositories(catalog->repository);
	const char *number;
	json_t *entry;
	size_t i;

	json_array_foreach(json_object_get(catalog->listing, "before_upgrade"), i, entry)
	{
		HaPath advice = ha_path("taken before stanza-upgrade; restore it for PostgreSQL %s with: pgbackrest restore "
								"--stanza=%s --repo=%d --set=%s --archive-mode=off --reset-pg1-host --pg1-path=NEW_DIR",
								ha_json_text(entry, "version"), stanza->name, stanza->repo,
								ha_json_text(entry, "label"));

		json_array_append_new(rows, pointer_row(entry, "pre_upgrade", advice));
	}
	json_object_foreach(others, number, entry)
	{
		HaPath advice = ha_path("the newest backup in repo%s, which has %d; use --pgbackrest-repo %s to list or "
								"restore them",
								number, (int) json_integer_value(json_object_get(entry, "count")), number);

		if (json_object_get(entry, "newest") != NULL)
			json_array_append_new(rows, pointer_row(json_object_get(entry, "newest"), "other_repo", advice));
	}
	json_decref(others);
}

void
ha_catalog_add_failure_rows(const HaCatalog *catalog, int64_t started_us, json_t *rows)
{
	json_t *others = read_other_repositories(catalog->repository);
	const char *number;
	json_t *entry;

	json_object_foreach(others, number, entry)
	{
		HaBackup backup = {.state = HA_BACKUP_FAILED,
						   .started_us = started_us != 0 ? started_us : ha_json_time(entry, "failed")};

		snprintf(backup.id, sizeof(backup.id), "repo%s", number);
		snprintf(backup.reason, sizeof(backup.reason), "%s", ha_json_text(entry, "error"));
		if (backup.reason[0] != '\0')
			json_array_append_new(rows, ha_backup_row(&backup, ""));
	}
	json_decref(others);
}

json_t *
ha_catalog_backups(const HaCatalog *catalog)
{
	json_t *rows = json_array();

	add_pointer_rows(catalog, rows);
	ha_catalog_add_failure_rows(catalog, 0, rows);
	ha_catalog_add_own_rows(catalog, rows);
	return rows;
}
