/*
 * missing_wal.c: see missing_wal.h.
 */
#include "rejoin/rewind/missing_wal.h"

#include <stdlib.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/files.h"
#include "common/path.h"
#include "common/process.h"
#include "common/pure/foreign_message.h"
#include "member/archived.h"
#include "pgtools/login.h"
#include "pgtools/member_query.h"
#include "pgtools/pgconn.h"
#include "pgtools/pure/wal_reader.h"
#include "pgtools/waldump.h"
#include "rejoin/gap.h"

#define ARRIVAL "pg_wal/RECOVERYXLOG"
#define RESTORE_US (300 * HA_SECOND_US)
#define DELIVERY_US (30 * HA_SECOND_US)
#define POLL_US (50 * HA_US_PER_MS)
#define TRIES 5

static bool
from_archive(const HaMissingWal *wal, const char *name, const char *path)
{
	static char command[HA_PGDATA_VALUE_SIZE];
	const HaLocal *local = wal->rewind->local;

	return (command[0] != '\0' || ha_gap_restore_command(local, command)) && command[0] != '\0' &&
		ha_archived_fetch(local, command, name, path, RESTORE_US);
}

static bool
from_backup_server(const HaMissingWal *wal, const char *name, const char *path)
{
	HaPath request = ha_path(HA_MISSING_WAL_REQUEST "%s", name);
	HaPath file = ha_path(HA_MISSING_WAL_FILE "%s", name);
	HaSql sql = HA_SQL("SELECT pg_stat_file($1, true) IS DISTINCT FROM NULL FROM pg_replication_slots"
					   " WHERE slot_name = '" HA_LOGIN_BACKUP "' AND active",
					   file.text);
	HaMemberLogin login = {wal->rewind->key, wal->rewind->leader, request.text, .limit_us = RESTORE_US};
	HaUs until_us = ha_clock_now().mono_us + DELIVERY_US;
	struct pg_conn *session = ha_pgconn_open(ha_member_login(&login), HA_FAULT_IGNORED);
	char there[8] = "";
	bool ok;

	while (ha_pgconn_value(ha_pgconn_session(session, DELIVERY_US), sql, there, sizeof(there), HA_FAULT_IGNORED) &&
		   there[0] == 'f' && ha_clock_now().mono_us < until_us && ha_process_pause(POLL_US))
		;
	ok = there[0] == 't' && ha_member_copy_file(&login, file.text, wal->segment_bytes, path, HA_FAULT_IGNORED);
	ha_pgconn_close(session);
	return ok;
}

/* A truncated or foreign file would end recovery before it is consistent. Makes a sound one durable. */
static bool
install(const HaMissingWal *wal, const char *arrival, HaLsn start, const char *path)
{
	static HaWalReader reader;
	size_t count = 0;
	char *bytes = ha_files_read(arrival, wal->segment_bytes, &count);
	bool ok;

	ha_wal_reader_begin(&reader, wal->segment_bytes, wal->leader->system_id, start);
	ok = bytes != NULL && count == wal->segment_bytes &&
		ha_wal_reader_read(&reader, (const uint8_t *) bytes, false, NULL, NULL) == HA_WAL_MORE &&
		(path == NULL || ha_files_write(path, bytes, count, 0600, HA_FAULT_IGNORED));
	free(bytes);
	ha_files_discard(arrival);
	return ok;
}

/* True if the segment of the leader's history is in pg_wal afterwards; without `keep`, if it could be. */
static bool
fetch(const HaMissingWal *wal, HaLsn start, bool keep)
{
	const HaHistoryEntry *entry = ha_history_at(&wal->leader->config.history, start + wal->segment_bytes);
	const HaTeller *teller = &wal->rewind->teller;
	HaPath arrival = ha_path("%s/" ARRIVAL, wal->directory);
	char name[HA_WALDUMP_NAME_SIZE];
	const char *source = NULL;
	HaPath path;

	if (entry == NULL)
		return false;
	ha_waldump_name(entry->tli, start, wal->segment_bytes, name);
	path = ha_path("%s/pg_wal/%s", wal->directory, name);
	if (keep && ha_files_exists(path.text))
		return true;
	ha_files_discard(arrival.text);
	if (from_archive(wal, name, arrival.text + strlen(wal->rewind->local->data) + 1) &&
		install(wal, arrival.text, start, keep ? path.text : NULL))
		source = "archive";
	else if (from_backup_server(wal, name, arrival.text) && install(wal, arrival.text, start, keep ? path.text : NULL))
		source = "backup server";
	if (source != NULL && keep)
	{
		(void) ha_files_write(ha_path("%s/pg_wal/archive_status/%s.done", wal->directory, name).text, "", 0, 0600,
							  HA_FILE_WARN);
		teller->tell(teller->self, ha_path("fetched %s from the %s", name, source).text);
	}
	return source != NULL;
}

bool
ha_missing_wal_is_available(const HaMissingWal *wal, HaLsn fork)
{
	return fork + ha_files_space(ha_path("%s/pg_wal", wal->directory).text) > wal->leader->pg.flush_lsn &&
		fetch(wal, fork - fork % wal->segment_bytes, false);
}

bool
ha_missing_wal_fill(const HaMissingWal *wal, HaLsn from, HaLsn until, HaFault *fault)
{
	for (HaLsn start = from - from % wal->segment_bytes; start + wal->segment_bytes <= until;
		 start += wal->segment_bytes)
	{
		for (int tries = 1; !fetch(wal, start, true); tries++)
		{
			if (tries == TRIES || !ha_process_pause(tries * HA_SECOND_US))
				return ha_fault_lasting(
					fault, NULL,
					"the WAL at %X/%X is not available from the leader, restore_command or a backup server",
					HA_LSN_ARGS(start));
		}
	}
	return true;
}

/* pg_rewind reads backwards, and names one file at a time. So each try fetches twice as many. */
bool
ha_missing_wal_check_rewind(const HaMissingWal *wal, HaDivergence *divergence, HaFault *fault)
{
	HaLsn previous = UINT64_MAX;

	for (HaLsn count = 1; !ha_rewind_check(wal->rewind, wal->directory, divergence, fault); count *= 2)
	{
		const char *missing = ha_foreign_after(fault->text, HA_FOREIGN_FILE_MISSING);
		const char *name = missing != NULL ? strstr(missing, "/pg_wal/") : NULL;
		HaLsn start;
		HaTli tli;

		if (name == NULL ||
			!ha_pgdata_segment(ha_path("%.24s", name + strlen("/pg_wal/")).text, wal->segment_bytes, &tli, &start) ||
			start >= previous || start + wal->segment_bytes > divergence->fork || !fetch(wal, start, true))
			return false;
		previous = start;
		for (HaLsn i = 1; i < count && start > wal->segment_bytes && fetch(wal, start - wal->segment_bytes, true); i++)
			start -= wal->segment_bytes;
		memset(fault, 0, sizeof(*fault));
	}
	return true;
}
