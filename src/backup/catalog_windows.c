/*
 * catalog_windows.c: of catalog.h, the restore windows.
 *
 * They follow from file names. Only their last segments are read, and those that were found damaged.
 */
#include <dirent.h>
#include <inttypes.h>
#include <stdlib.h>

#include "backup/catalog.h"
#include "common/files.h"

#define DAMAGED "damaged-"
#define LOOK_BACK_SEGMENTS 16 /* for a commit */

typedef struct Tail
{
	HaLsn until;
	HaLsn end;
	int64_t commit_us;
} Tail;

void
ha_catalog_note_damage(const HaRepository *repository, HaLsn segment)
{
	(void) ha_files_write(ha_repository_path(repository, "notes/" DAMAGED "%016" PRIX64, segment).text, "", 0, 0600,
						  HA_FILE_WARN);
}

/* The first segment from `from` on that is not whole, or is noted as damaged. */
static HaLsn
first_doubt(const HaCatalog *catalog, HaLsn from)
{
	HaLsn doubt = ha_windows_reach(&catalog->wal.files, catalog->wal.line, from);
	DIR *dir = opendir(ha_repository_path(catalog->repository, "notes").text);
	const struct dirent *entry;

	while (dir != NULL && (entry = readdir(dir)) != NULL)
	{
		HaLsn noted = strncmp(entry->d_name, DAMAGED, strlen(DAMAGED)) == 0 ?
			strtoull(strchr(entry->d_name, '-') + 1, NULL, 16) :
			0;

		if (noted >= from && noted < doubt)
			doubt = noted;
	}
	if (dir != NULL)
		closedir(dir);
	return doubt;
}

static bool
see_record(void *self, const HaWalRecord *record)
{
	Tail *tail = self;

	tail->end = record->end;
	if (record->kind == HA_WAL_COMMIT && record->start < tail->until)
		tail->commit_us = record->wall_us;
	return record->start < tail->until;
}

int64_t
ha_catalog_commit_before(const HaWalFolder *wal, HaLsn lsn)
{
	uint32_t size = wal->files.segment_bytes;
	Tail tail = {.until = lsn};
	HaScan scan = {.wal = wal, .visit = see_record, .self = &tail};

	for (HaLsn back = 0; tail.commit_us == 0 && back <= (HaLsn) LOOK_BACK_SEGMENTS * size && back < lsn;
		 back = 2 * back + size)
		ha_scan_run(&scan, lsn - lsn % size - back, HA_FAULT_IGNORED);
	return tail.commit_us;
}

/* Where the WAL ends that follows the backup. False when that is not the present: the fault says why. */
static bool
find_tail(const HaCatalog *catalog, const HaBackup *backup, Tail *tail, HaFault *fault)
{
	uint32_t size = catalog->repository->segment_bytes;
	HaLsn first = backup->end_lsn - backup->end_lsn % size;
	HaScan scan = {.wal = &catalog->wal, .visit = see_record, .self = tail};
	HaWalEnd end = HA_WAL_STOPPED;

	for (HaLsn from = first; end == HA_WAL_STOPPED; from = tail->until)
	{
		HaLsn doubt = first_doubt(catalog, from);

		*tail = (Tail){.until = doubt + size};
		for (HaLsn back = size; tail->commit_us == 0 && back <= (HaLsn) LOOK_BACK_SEGMENTS * size; back *= 4)
		{
			end = ha_scan_run(&scan, doubt - first > back ? doubt - back : first, fault);
			if (doubt - first <= back)
				break;
		}
	}
	return end == HA_WAL_END;
}

/* With repo-retention-archive, pgBackRest keeps only the WAL that makes an old backup consistent. */
static bool
has_expired_wal(const HaCatalog *catalog, const HaBackup *backup)
{
	const HaBackup *newest = ha_catalog_newest(catalog, false);
	HaLsn reach = ha_windows_reach(&catalog->wal.files, catalog->wal.line, backup->end_lsn);

	return catalog->listing != NULL && reach < newest->start_lsn &&
		reach - catalog->repository->segment_bytes <= backup->end_lsn;
}

/* Files can arrive out of order. That is no hole while the leader has not reported them as archived. */
static bool
is_being_archived(const HaCatalog *catalog, const HaBackup *backup)
{
	return catalog->listing != NULL && catalog->wal.received != 0 &&
		first_doubt(catalog, backup->start_lsn) >= catalog->wal.received;
}

bool
ha_catalog_awaits_wal(const HaCatalog *catalog)
{
	const HaBackup *newest = ha_catalog_newest(catalog, false);

	return newest != NULL && is_being_archived(catalog, newest);
}

json_t *
ha_catalog_read_windows(const HaCatalog *catalog, HaFault *passing)
{
	json_t *rows = json_array();
	HaLsn covered = 0;

	*passing = (HaFault){.text = ""};
	for (int i = 0; i < catalog->count; i++)
	{
		const HaBackup *backup = &catalog->backup[i];
		HaFault fault = {.text = ""};
		json_t *row;
		Tail tail;

		if (!ha_backup_is_usable(backup) || backup->end_lsn <= covered)
			continue;
		if (json_array_size(rows) == 0 && has_expired_wal(catalog, backup))
			continue;
		row = json_pack("{ss}", "backup", backup->id);
		covered = find_tail(catalog, backup, &tail, &fault) ? UINT64_MAX : tail.end;
		if (covered != UINT64_MAX && !fault.lasting)
			*passing = fault;
		if (!catalog->strict && is_being_archived(catalog, backup))
			covered = UINT64_MAX;
		ha_json_set_time(row, "from_time", backup->ended_us);
		ha_json_set_time(row, "to_time", tail.commit_us > backup->ended_us ? tail.commit_us : backup->ended_us);
		ha_json_set_lsn(row, "from_lsn", backup->end_lsn);
		ha_json_set_lsn(row, "to_lsn", tail.end > backup->end_lsn ? tail.end : backup->end_lsn);
		ha_json_set_text(row, "end_reason", covered == UINT64_MAX ? "" : fault.text);
		json_array_append_new(rows, row);
	}
	return rows;
}

json_t *
ha_catalog_windows(const HaCatalog *catalog)
{
	json_t *listed = json_object_get(catalog->listing, "windows");

	return listed != NULL ? json_incref(listed) : ha_catalog_read_windows(catalog, HA_FAULT_IGNORED);
}
