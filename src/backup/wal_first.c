/*
 * wal_first.c: of wal_folder.h, the first record of a timeline.
 */
#include <fcntl.h>
#include <unistd.h>

#include "backup/wal_folder.h"

HaFirstRecord
ha_wal_folder_first_record(const HaWalFolder *folder, HaTli tli)
{
	uint32_t size = folder->files.segment_bytes;
	HaFirstRecord first = {0};

	for (uint32_t i = 1; i < folder->line->count; i++)
		first.lsn = folder->line->tli[i] == tli ? folder->line->begin[i] : first.lsn;
	for (int partial = 1; first.lsn != 0 && first.count == 0 && partial >= 0; partial--)
	{
		HaWalFile file = {first.lsn - first.lsn % size, tli, partial, 0};
		int fd = open(ha_wal_folder_path(folder, file).text, O_RDONLY | O_CLOEXEC);
		ssize_t got = pread(fd, first.byte, sizeof(first.byte), (off_t) (first.lsn % size));

		first.count = got > 0 ? ha_wal_reader_written(first.byte, (uint32_t) got) : 0;
		close(fd);
	}
	return first;
}

static bool
stop_at_once(void *self, const HaWalRecord *record)
{
	(void) self;
	(void) record;
	return false;
}

bool
ha_wal_folder_begins_otherwise(const HaWalFolder *folder, HaTli tli, const uint8_t *bytes, size_t count)
{
	HaFirstRecord own = ha_wal_folder_first_record(folder, tli);
	HaFault ignored;

	return memcmp(own.byte, bytes, count < own.count ? count : own.count) != 0 &&
		ha_scan_run(&(HaScan){.wal = folder, .visit = stop_at_once}, own.lsn, &ignored) == HA_WAL_STOPPED;
}
