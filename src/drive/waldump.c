/*
 * waldump.c: see waldump.h.
 */
#include "drive/waldump.h"

#include <stdio.h>
#include <string.h>

#include "io/files.h"
#include "io/process.h"

#define READ_LIMIT_US ((HaUs) 3600 * 1000 * HA_US_PER_MS)

void
ha_waldump_name(HaTli tli, HaLsn lsn, uint32_t segment_bytes, char name[HA_WALDUMP_NAME_SIZE])
{
	snprintf(name, HA_WALDUMP_NAME_SIZE, "%08X%08X%08X", tli, (unsigned) (lsn >> 32), (unsigned) lsn / segment_bytes);
}

bool
ha_waldump_read(const HaWaldump *dump, HaTli tli, HaLsn from, const char *option, HaFault *fault)
{
	char program[PATH_MAX];
	char wal[PATH_MAX];
	char start[32];
	char first[HA_WALDUMP_NAME_SIZE];
	char last[HA_WALDUMP_NAME_SIZE] = "";
	char why[HA_PROCESS_TAIL_SIZE + 64];
	const char *const argv[] = {program, "-p", wal, "-s", start, option, first, last, NULL};
	const HaProcessJob job = {.argv = argv, .limit_us = READ_LIMIT_US, .line = dump->line, .self = dump->self};
	HaProcessEnd end;

	if (!ha_files_path(program, dump->programs, "pg_waldump") || !ha_files_path(wal, dump->directory, "pg_wal"))
		return ha_fault(fault, NULL, "the path \"%s\" is too long", dump->directory);
	snprintf(start, sizeof(start), "%X/%X", (unsigned) (from >> 32), (unsigned) from);
	ha_waldump_name(tli, from, dump->segment_bytes, first);
	for (HaLsn lsn = from;; lsn += dump->segment_bytes)
	{
		char name[HA_WALDUMP_NAME_SIZE];
		char path[PATH_MAX];

		ha_waldump_name(tli, lsn, dump->segment_bytes, name);
		if (!ha_files_path(path, wal, name) || !ha_files_exists(path))
			break;
		memcpy(last, name, sizeof(last));
	}
	if (last[0] == '\0')
		return ha_fault_lasting(fault, NULL, "there is no WAL file \"%s\"", first);

	/* It ends with an error at the end of the WAL. */
	if (ha_process_run(&job, &end) || (!end.timed_out && !end.interrupted && end.exit_code == 1))
		return true;
	ha_process_end_text(&end, why, sizeof(why));
	return ha_fault(fault, NULL, "WAL can't be read: pg_waldump %s", why);
}

bool
ha_waldump_follow(const HaWaldump *dump, const HaHistory *history, HaLsn from, const char *option, HaFault *fault)
{
	for (uint32_t i = 0; i < history->count; i++)
	{
		HaLsn end = i + 1 < history->count ? history->entry[i + 1].start : UINT64_MAX;
		HaFault why = {.text = ""};

		if (end <= from)
			continue;
		if (!ha_waldump_read(dump, history->entry[i].tli, from, option, &why) && !why.lasting)
			return ha_fault(fault, NULL, "%s", why.text);
		/* The segment in which a timeline ends may be there under the next one's name only. */
		if (!why.lasting || from / dump->segment_bytes != end / dump->segment_bytes)
			from = end;
	}
	return true;
}
