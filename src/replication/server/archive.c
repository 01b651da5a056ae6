/*
 * archive.c: see archive.h.
 */
#include "runtime/server/compat.h"

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "common/controldata_utils.h"
#include "pgstat.h"
#include "postmaster/pgarch.h"
#include "replication/server/archive.h"
#include "fence/server/gate.h"
#include "replication/server/shmem.h"
#include "runtime/server/guc.h"
#include "replication/server/timelines.h"
#include "runtime/server/workers.h"

static bool
holds_lease(void)
{
	HaGateView view;

	return !ha_preflight_member || ha_gate_look(&view) == HA_GATE_OPEN;
}

static bool
is_shut_down(void)
{
	bool whole;
	ControlFileData *control = get_controlfile(DataDir, &whole);
	bool down = whole && control->state == DB_SHUTDOWNED;

	pfree(control);
	return down;
}

/* Asked before every file. */
static bool
configured(HA_ARCHIVE_NO_ARGS)
{
	static bool waits = false;
	bool may = holds_lease() || (pg_atomic_read_u32(&ha_replication_shmem->stopped_with_lease) != 0 && is_shut_down());

	if (ha_guc_archive_command == NULL || ha_guc_archive_command[0] == '\0')
	{
		ha_archive_detail("\"pg_haops.archive_command\" is empty.");
		return false;
	}
	/* As PostgreSQL does from 16 on. On a copy ours is the origin's command, and the other one is meant. */
	if (!ha_preflight_member && XLogArchiveCommand != NULL && XLogArchiveCommand[0] != '\0')
	{
		ereport(WARNING, (errmsg("pg_haops: nothing is archived: both archive_command and archive_library are set")));
		return false;
	}
	if (may == waits)
		ereport(LOG,
				(may ? errmsg("pg_haops: archiving goes on") :
					   errmsg("pg_haops: archiving waits: this server does not hold the lease of the leader")));
	waits = !may;
	if (waits)
		ha_archive_detail("This server does not hold the lease of the leader.");
	return may;
}

/* PostgreSQL refuses both archive_library and archive_command, so the command is put in its place for the call. */
static bool
archive(HA_ARCHIVE_ARGS(const char *file, const char *path))
{
	char *usual = XLogArchiveCommand;
	bool done = false;

	/* With archive_mode = always a standby archives what it got, and the archive may have the real file. */
	if (ha_timelines_placeholder(path))
		return true;
	XLogArchiveCommand = ha_guc_archive_command;
	PG_TRY();
	{
		done = ha_archive_by_shell(file, path);
	}
	PG_FINALLY();
	{
		XLogArchiveCommand = usual;
	}
	PG_END_TRY();
	return done;
}

void
ha_archive_look(void)
{
	static bool held = false;
	const char *failed;

	if (!ha_preflight_member || !XLogArchivingActive() || RecoveryInProgress())
		return;
	if (!held && holds_lease())
		PgArchWakeup(); /* it has been refused, and would rest for a minute */
	held = holds_lease();
	pgstat_clear_snapshot();
	failed = pgstat_fetch_stat_archiver()->last_failed_wal;
	if (!IsPartialXLogFileName(failed) || !XLogArchiveIsReady(failed))
		return;
	XLogArchiveForceDone(failed);
	PgArchWakeup();
	ereport(LOG, (errmsg("pg_haops: the archive has not taken \"%s\": it is left out", failed)));
}

HA_ARCHIVE_MODULE(configured, archive)
