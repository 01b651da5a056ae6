/*
 * waldump.c: see waldump.h.
 */
#include "pgtools/waldump.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/files.h"
#include "common/path.h"
#include "common/process.h"

#define LINKS "pgsql_tmp.waldump" /* in the directory; PostgreSQL's programs pass such a name over */
#define READ_LIMIT_US ((HaUs) 3600 * 1000 * HA_US_PER_MS)

void
ha_waldump_name(HaTli tli, HaLsn lsn, uint32_t segment_bytes, char name[HA_WALDUMP_NAME_SIZE])
{
	snprintf(name, HA_WALDUMP_NAME_SIZE, "%08X%08X%08X", tli, HA_LSN_ARGS(lsn) / segment_bytes);
}

HaLsn
ha_waldump_files_end(const HaWaldump *dump, HaTli tli, HaLsn from)
{
	char name[sizeof("pg_wal/") + HA_WALDUMP_NAME_SIZE] = "pg_wal/";
	char path[PATH_MAX];

	for (HaLsn lsn = from - from % dump->segment_bytes;; lsn += dump->segment_bytes)
	{
		ha_waldump_name(tli, lsn, dump->segment_bytes, name + strlen("pg_wal/"));
		if (!ha_files_path(path, dump->directory, name) || !ha_files_exists(path))
			return lsn;
	}
}

bool
ha_waldump_read(const HaWaldump *dump, HaTli tli, HaLsn from, const char *option, HaFault *fault)
{
	char program[PATH_MAX];
	char wal[PATH_MAX];
	char start[32];
	char first[HA_WALDUMP_NAME_SIZE];
	char last[HA_WALDUMP_NAME_SIZE];
	HaLsn until = ha_waldump_files_end(dump, tli, from);
	const char *const argv[] = {program, "-p", wal, "-s", start, option, first, last, NULL};
	const HaProcessJob job = {.argv = argv, .limit_us = READ_LIMIT_US, .line = dump->line, .self = dump->self};
	HaProcessEnd end;

	if (!ha_files_path(program, dump->programs, "pg_waldump") || !ha_files_path(wal, dump->directory, "pg_wal"))
		return ha_fault(fault, NULL, "path \"%s\" is too long", dump->directory);
	snprintf(start, sizeof(start), HA_LSN_FORMAT, HA_LSN_ARGS(from));
	ha_waldump_name(tli, from, dump->segment_bytes, first);
	if (until <= from)
		return ha_fault_lasting(fault, NULL, "WAL file \"%s\" is missing", first);
	ha_waldump_name(tli, until - 1, dump->segment_bytes, last);

	/* It ends with an error at the end of the WAL. */
	if (ha_process_run(&job, &end) || (!end.timed_out && !end.interrupted && end.exit_code == 1))
		return true;
	return ha_fault(fault, NULL, "could not read WAL: pg_waldump %s", ha_process_end_text(&end).text);
}

/*
 * The file that holds this byte of the timeline `entry`. The segment in which a timeline ends may be there under a
 * later one's name only: a promotion with archiving renames it, and a standby may never have had it.
 */
static bool
find_segment(const HaWaldump *dump, const HaHistory *history, uint32_t entry, HaLsn lsn, char *name)
{
	for (uint32_t i = entry; i < history->count; i++)
	{
		char wal[PATH_MAX];
		char path[PATH_MAX];

		if (i > entry && history->entry[i].start / dump->segment_bytes != lsn / dump->segment_bytes)
			break;
		ha_waldump_name(history->entry[i].tli, lsn, dump->segment_bytes, name);
		if (ha_files_path(wal, dump->directory, "pg_wal") && ha_files_path(path, wal, name) && ha_files_exists(path))
			return true;
	}
	return false;
}

/* Links the files of a timeline from *lsn on under its own names, and moves *lsn past them. False with errno. */
[[nodiscard]] static bool
link_timeline(const HaWaldump *dump, const HaHistory *history, uint32_t entry, HaLsn *lsn, const char *links,
			  HaFault *fault)
{
	HaPath wal = ha_path("%s/pg_wal", links);
	char target[sizeof("../../pg_wal/") + HA_WALDUMP_NAME_SIZE] = "../../pg_wal/";
	char *found = target + strlen(target);
	bool ok = ha_files_remove_tree(links, fault) && ha_files_make_directory(wal.text, 0700, fault);

	while (ok && find_segment(dump, history, entry, *lsn, found))
	{
		char name[HA_WALDUMP_NAME_SIZE];
		char path[PATH_MAX];

		ha_waldump_name(history->entry[entry].tli, *lsn, dump->segment_bytes, name);
		ok = (ha_files_path(path, wal.text, name) && symlink(target, path) == 0) ||
			ha_file_fault(fault, HA_FILE_LINK, path);
		*lsn += dump->segment_bytes - *lsn % dump->segment_bytes;
	}
	return ok;
}

bool
ha_waldump_follow(const HaWaldump *dump, const HaHistory *history, HaLsn from, HaLsn needed, const char *option,
				  HaFault *fault)
{
	char links[PATH_MAX];
	HaWaldump linked = *dump;
	bool ok = true;

	if (!ha_files_path(links, dump->directory, LINKS))
		return ha_fault(fault, NULL, "path \"%s\" is too long", dump->directory);
	linked.directory = links;
	for (uint32_t i = 0; ok && i < history->count; i++)
	{
		HaLsn end = i + 1 < history->count ? history->entry[i + 1].start : UINT64_MAX;
		HaLsn reached = from;

		if (end <= from)
			continue;
		if (!link_timeline(dump, history, i, &reached, links, fault))
			ok = ha_fault_prefix(fault, "could not create links to WAL files in \"%s\": ", links);
		else if (reached < end && reached < needed)
			ok = ha_fault_lasting(fault, NULL, "could not check whether a rewind is safe: the WAL at %s is missing",
								  ha_path(HA_LSN_FORMAT, HA_LSN_ARGS(reached)).text);
		else if (reached > from)
			ok = ha_waldump_read(&linked, history->entry[i].tli, from, option, fault);
		from = end;
	}
	(void) ha_files_remove_tree(links, HA_FILE_WARN);
	return ok;
}
