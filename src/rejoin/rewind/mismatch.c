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

/* Each tablespace has a row, and each row has the two settings. */
#define QUESTION \
	"SELECT oid, pg_tablespace_location(oid), current_setting('track_commit_timestamp')::boolean," \
	" current_setting('data_checksums')::boolean FROM pg_tablespace"

enum
{
	TABLESPACE_OID,
	TABLESPACE_LOCATION,
	TRACKS_COMMITS,
	HAS_CHECKSUMS
};

static bool
has_another_tablespace(const PGresult *leaders, const char *oid, const char *location)
{
	bool found = false;

	for (int row = 0; row < PQntuples(leaders); row++)
	{
		if (strcmp(ha_pgconn_text(leaders, row, TABLESPACE_LOCATION), location) != 0)
			continue;
		if (strcmp(ha_pgconn_text(leaders, row, TABLESPACE_OID), oid) == 0)
			return false;
		found = true;
	}
	return found;
}

static bool
check_tablespaces(const char *directory, const PGresult *leaders, HaFault *fault)
{
	char path[PATH_MAX];
	DIR *links = ha_files_path(path, directory, "pg_tblspc") ? opendir(path) : NULL;
	const struct dirent *link;
	bool ok = true;

	while (ok && links != NULL && (link = readdir(links)) != NULL)
	{
		ssize_t length = readlinkat(dirfd(links), link->d_name, path, sizeof(path) - 1);

		if (length <= 0)
			continue;
		path[length] = '\0';
		if (has_another_tablespace(leaders, link->d_name, path))
			ok = ha_fault_lasting(fault, NULL, "the leader and this member have different tablespaces in \"%s\"", path);
	}
	if (links != NULL)
		closedir(links);
	return ok;
}

static bool
check_checksums(const HaHints *own, const PGresult *leaders, HaFault *fault)
{
	HaControl control;

	if (!ha_pgconn_is_true(leaders, 0, HAS_CHECKSUMS))
		return true;
	return ha_pgdata_control(own->local->programs, own->directory, &control, fault) &&
		(control.checksums ||
		 ha_fault_lasting(fault, NULL, "data checksums are enabled on the leader, but not on this member"));
}

static void
hear_checkpoint(void *untracked, const char *line)
{
	*(bool *) untracked |= strstr(line, "commit timestamp xid: 0/0;") != NULL;
}

bool
ha_mismatch_check(const HaHints *own, const HaRewind *rewind, HaLsn checkpoint, HaFault *fault)
{
	const HaMemberLogin login = {rewind->key, rewind->leader, "pg_haops rejoin", .limit_us = ASK_LIMIT_US};
	bool untracked = false;
	const HaWaldump dump = {own->local->programs, own->directory, own->segment_bytes, hear_checkpoint, &untracked};
	PGresult *leaders = ha_pgconn_query(ha_member_login(&login), HA_SQL(QUESTION), fault);
	bool ok = leaders != NULL && check_tablespaces(own->directory, leaders, fault) &&
		check_checksums(own, leaders, fault) &&
		(!ha_pgconn_is_true(leaders, 0, TRACKS_COMMITS) ||
		 ha_waldump_follow(&dump, &own->hard->history, checkpoint, 0, "--limit=1", fault));

	PQclear(leaders);
	if (!ok)
		return false;
	return !untracked ||
		ha_fault_lasting(fault, NULL, "track_commit_timestamp was turned on after the last common checkpoint");
}
