/*
 * catalog_pgbackrest.c: of catalog.h, a backup as "pgbackrest info" describes it.
 */
#include <stdio.h>
#include <stdlib.h>

#include "backup/catalog.h"

void
ha_pgbackrest_read_backup(const json_t *entry, HaBackup *backup)
{
	const json_t *archive = json_object_get(entry, "archive");
	const json_t *file;
	size_t i;

	snprintf(backup->id, sizeof(backup->id), "%s", ha_json_text(entry, "label"));
	backup->incremental = strcmp(ha_json_text(entry, "type"), "full") != 0;
	if (backup->started_us == 0)
		backup->started_us = ha_json_inner_number(entry, "timestamp", "start") * HA_SECOND_US;
	backup->ended_us = (ha_json_inner_number(entry, "timestamp", "stop") + 1) * HA_SECOND_US;
	backup->took_us = backup->took_us != 0 ? backup->took_us : backup->ended_us - backup->started_us;
	backup->restored_bytes = (uint64_t) ha_json_inner_number(entry, "info", "size");
	backup->size_bytes = (uint64_t) ha_json_inner_number(json_object_get(entry, "info"), "repository", "delta");
	backup->start_tli = (HaTli) strtoul(ha_path("%.8s", ha_json_text(archive, "start")).text, NULL, 16);
	backup->tli = (HaTli) strtoul(ha_path("%.8s", ha_json_text(archive, "stop")).text, NULL, 16);
	(void) ha_pgdata_lsn(ha_json_text(json_object_get(entry, "lsn"), "start"), &backup->start_lsn);
	(void) ha_pgdata_lsn(ha_json_text(json_object_get(entry, "lsn"), "stop"), &backup->end_lsn);
	if (!json_is_true(json_object_get(entry, "error")) || backup->bad_pages[0] != '\0')
		return;
	snprintf(backup->bad_pages, sizeof(backup->bad_pages), "wrong checksums");
	json_array_foreach(json_object_get(entry, "error-list"), i, file)
	{
		size_t used = strlen(backup->bad_pages);

		if (json_is_string(file))
			snprintf(backup->bad_pages + used, sizeof(backup->bad_pages) - used, "%s %s", i == 0 ? ":" : "",
					 json_string_value(file));
	}
}
