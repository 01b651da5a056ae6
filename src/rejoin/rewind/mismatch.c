/*
 * mismatch.c: see mismatch.h.
 */
#include "rejoin/rewind/mismatch.h"

#include <dirent.h>
#include <stdio.h>
#include <unistd.h>

#include "pgtools/member_query.h"
#include "pgtools/waldump.h"
#include "common/files.h"
#include "pgtools/login.h"
#include "pgtools/pgconn.h"

#define ASK_LIMIT_US (10 * 1000 * HA_US_PER_MS)

/* "on" or "off" for two settings, then a line "OID LOCATION" for each tablespace. */
#define QUESTION \
	"SELECT current_setting('track_commit_timestamp') || chr(10) ||" \
	" 'checksums ' || current_setting('data_checksums') || chr(10) ||" \
	" string_agg(oid || ' ' || pg_tablespace_location(oid) || chr(10), '') FROM pg_tablespace"

static bool
check_tablespaces(const char *directory, const char *leaders, HaFault *fault)
{
	char path[PATH_MAX];
	DIR *links = ha_files_path(path, directory, "pg_tblspc") ? opendir(path) : NULL;
	const struct dirent *link;
	bool ok = true;

	while (ok && links != NULL && (link = readdir(links)) != NULL)
	{
		char line[PATH_MAX + NAME_MAX + 4];
		ssize_t length = readlinkat(dirfd(links), link->d_name, path, sizeof(path) - 1);

		if (length <= 0)
			continue;
		path[length] = '\0';
		snprintf(line, sizeof(line), "\n%s %s\n", link->d_name, path);
		if (strstr(leaders, line) == NULL && strstr(leaders, strchr(line, ' ')) != NULL)
			ok = ha_fault_lasting(fault, NULL, "the leader has another tablespace in \"%s\"", path);
	}
	if (links != NULL)
		closedir(links);
	return ok;
}

static bool
check_checksums(const HaHints *own, const char *leaders, HaFault *fault)
{
	HaControl control;

	if (strstr(leaders, "\nchecksums on\n") == NULL)
		return true;
	return ha_pgdata_control(own->local->programs, own->directory, &control, fault) &&
		(control.checksums || ha_fault_lasting(fault, NULL, "the leader has data checksums, and this member has none"));
}

static void
hear_checkpoint(void *untracked, const char *line)
{
	*(bool *) untracked |= strstr(line, "commit timestamp xid: 0/0;") != NULL;
}

bool
ha_mismatch_check(const HaHints *own, const HaRewind *rewind, HaLsn checkpoint, HaFault *fault)
{
	static char answer[256 * 1024];
	const HaMemberLogin login = {rewind->key, rewind->leader, "pg_haops rejoin", .limit_us = ASK_LIMIT_US};
	bool untracked = false;
	const HaWaldump dump = {own->local->programs, own->directory, own->segment_bytes, hear_checkpoint, &untracked};
	bool ok = ha_member_query(&login, QUESTION, answer, sizeof(answer), fault);

	if (!ok || !check_tablespaces(own->directory, answer, fault) || !check_checksums(own, answer, fault) ||
		(strncmp(answer, "on", 2) == 0 &&
		 !ha_waldump_follow(&dump, &own->hard->history, checkpoint, 0, "--limit=1", fault)))
		return false;
	return !untracked ||
		ha_fault_lasting(fault, NULL, "track_commit_timestamp was turned on after the last common checkpoint");
}
