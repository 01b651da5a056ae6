/*
 * filesystems.c: see filesystems.h. This is also the source of haops.disk_space.
 */
#include "runtime/server/compat.h"

#include "inspect/server/filesystems.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include "commands/tablespace.h"
#include "runtime/server/row.h"
#include "funcapi.h"
#include "runtime/server/sql_function.h"
#include "runtime/server/monitor_transaction.h"
#include "storage/fd.h"
#include "web/pure/sampling.h"

HA_SQL_FUNCTION(ha_api_filesystems);

typedef struct Place
{
	const char *kind;
	const char *tablespace;
	const char *path;
	bool is_known; /* Its mount may be gone. */
	int64 total_bytes;
	int64 free_bytes;
	int64 device;
} Place;

static Place *
measure(const char *kind, const char *tablespace, const char *path)
{
	Place *place = palloc(sizeof(Place));
	struct statvfs space;
	struct stat about;

	*place = (Place){kind, tablespace, path};
	place->is_known = statvfs(path, &space) == 0 && stat(path, &about) == 0;
	if (!place->is_known)
		return place;
	place->total_bytes = (int64) space.f_blocks * (int64) space.f_frsize;
	place->free_bytes = (int64) space.f_bavail * (int64) space.f_frsize;
	place->device = (int64) about.st_dev;
	return place;
}

static List *
list_places(void)
{
	List *places = list_make2(measure("data directory", NULL, DataDir),
							  measure("wal", NULL, psprintf("%s/pg_wal", DataDir)));
	DIR *tablespaces = AllocateDir("pg_tblspc");
	const struct dirent *entry;

	while ((entry = ReadDir(tablespaces, "pg_tblspc")) != NULL)
	{
		Oid tablespace = (Oid) strtoul(entry->d_name, NULL, 10);
		const char *name = NULL;

		CHECK_FOR_INTERRUPTS();
		if (OidIsValid(tablespace))
			name = get_tablespace_name(tablespace);
		if (name != NULL)
			places = lappend(places, measure("tablespace", name, psprintf("%s/pg_tblspc/%u", DataDir, tablespace)));
	}
	FreeDir(tablespaces);
	return places;
}

/* haops_internal.filesystems() */
Datum
ha_api_filesystems(PG_FUNCTION_ARGS)
{
	ListCell *cell;

	InitMaterializedSRF(fcinfo, 0);
	foreach (cell, list_places())
	{
		const Place *place = lfirst(cell);
		const int64 figures[] = {place->total_bytes, place->free_bytes, place->device};
		HaRow row = {0};

		ha_row_add_text(&row, place->kind);
		ha_row_add_text(&row, place->tablespace);
		ha_row_add_text(&row, place->path);
		for (size_t i = 0; i < lengthof(figures); i++)
		{
			if (place->is_known)
				ha_row_add_int8(&row, figures[i]);
			else
				ha_row_add_null(&row);
		}
		ha_row_put(fcinfo, &row);
	}
	return (Datum) 0;
}

static double
used_share(const Place *place)
{
	return (double) (place->total_bytes - place->free_bytes) / (double) Max(place->total_bytes, 1);
}

static int
fullest_first(const ListCell *one, const ListCell *other)
{
	return (used_share(lfirst(one)) < used_share(lfirst(other))) -
		(used_share(lfirst(one)) > used_share(lfirst(other)));
}

void
ha_filesystems_sheet(HaSheet *sheet)
{
	List *places;
	ListCell *cell;

	ha_monitor_begin();
	places = list_places();
	list_sort(places, fullest_first);
	ha_sheet_begin(sheet, ha_sampling_columns(HA_SAMPLE_DISK));
	foreach (cell, places)
	{
		const Place *place = lfirst(cell);

		if (place->is_known)
			ha_sheet_add(sheet,
						 (const char *const[]){place->kind, place->tablespace,
											   psprintf(INT64_FORMAT, place->total_bytes),
											   psprintf(INT64_FORMAT, place->free_bytes)});
	}
}
