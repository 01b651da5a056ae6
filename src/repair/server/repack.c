/*
 * repack.c: see repack.h.
 */
#include "runtime/server/compat.h"

#include "repair/server/repack.h"

#include <limits.h>
#include <signal.h>
#include <unistd.h>

#include "access/xact.h"
#include "commands/dbcommands.h"
#include "common/child.h"
#include "common/clock.h"
#include "migration/server/lock_guard.h"
#include "migration/server/rewrite.h"
#include "postmaster/postmaster.h"
#include "repair/server/owners_code.h"
#include "storage/ipc.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/varlena.h"

#define POLL_MS 100
#define LIMIT_US (HA_US_PER_MS * 1000 * SECS_PER_DAY)

#define CLEAN_UP_US (HA_REWRITE_CLEAN_UP_MS * HA_US_PER_MS)

/* Some versions paste the names of the database and the role into a connection string. */
#define UNSAFE_CHARACTERS " \t\n\r\f\v='\\:"

#define WORKER_SETTING "pg_haops.repair_worker"

static HaChild child;

static void
join_repair(int worker_pid, void *extra)
{
	if (worker_pid == 0 || !IsUnderPostmaster || MyProc == NULL)
		return;
	ha_owners_code_refuse();
	ha_lock_guard_join_repair(worker_pid);
}

void
ha_repack_define(void)
{
	static int worker_pid;

	DefineCustomIntVariable(WORKER_SETTING, "Internal: marks the sessions of pg_repack during a repair.", NULL,
							&worker_pid, 0, 0, INT_MAX, PGC_SU_BACKEND,
							GUC_NO_SHOW_ALL | GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_FILE, NULL, join_repair, NULL);
}

static void
interrupt_child(int code, Datum argument)
{
	if (ha_child_runs(&child))
		ha_child_shut_down(&child, SIGINT, CLEAN_UP_US);
	ha_rewrite_announce(InvalidOid);
}

static char *
plain_name(char *name)
{
	if (strpbrk(name, UNSAFE_CHARACTERS) != NULL)
		ereport(ERROR, errcode(ERRCODE_INVALID_NAME), errmsg("pg_repack cannot be given the name \"%s\" safely", name));
	return name;
}

static const char *
socket_directory(void)
{
	List *directories;

	if (!SplitDirectoriesString(pstrdup(Unix_socket_directories), ',', &directories) || directories == NIL)
		return "localhost";
	return linitial(directories);
}

static void
start_child(Oid table)
{
	char program[MAXPGPATH];
	char *argv[] = {program,
					"--no-kill-backend",
					"--no-password",
					"--no-order",
					"--elevel=warning",
					psprintf("--table=%s", DatumGetCString(DirectFunctionCall1(regclassout, ObjectIdGetDatum(table)))),
					NULL};
	char *environment[] = {psprintf("PGHOST=%s", socket_directory()),
						   psprintf("PGPORT=%d", PostPortNumber),
						   psprintf("PGDATABASE=%s", plain_name(get_database_name(MyDatabaseId))),
						   psprintf("PGUSER=%s", plain_name(GetUserNameFromId(GetUserId(), false))),
						   psprintf("PGOPTIONS=-c role=none -c " HA_LOCK_GUARD_SETTING "=on -c " WORKER_SETTING "=%d",
									MyProcPid),
						   NULL};
	HaChildOptions options = {argv,
							  environment,
							  HA_CHILD_DEFAULT_FD,
							  HA_CHILD_DEFAULT_FD,
							  HA_CHILD_DEFAULT_FD,
							  .limit_us = LIMIT_US,
							  .grace_us = CLEAN_UP_US,
							  .parent_death_signal = SIGINT};

	strlcpy(program, my_exec_path, sizeof(program));
	get_parent_directory(program);
	join_path_components(program, program, "pg_repack");
	if (access(program, X_OK) != 0 || !ha_child_spawn(&child, &options, ha_clock_now()))
		ereport(ERROR, errcode_for_file_access(), errmsg("could not run \"%s\": %m", program));
}

static Oid
file_of(Oid table)
{
	Oid file;

	StartTransactionCommand();
	file = DatumGetObjectId(DirectFunctionCall1(pg_relation_filenode, ObjectIdGetDatum(table)));
	CommitTransactionCommand();
	return file;
}

/* To pg_repack a skipped table is only a warning, so the new file is the proof. */
void
ha_repack(Oid table)
{
	Oid file = file_of(table);

	ha_rewrite_announce(table);
	PG_ENSURE_ERROR_CLEANUP(interrupt_child, 0);
	{
		StartTransactionCommand();
		start_child(table);
		CommitTransactionCommand();
		while (!ha_child_serve(&child, ha_clock_now()))
		{
			(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, POLL_MS, PG_WAIT_EXTENSION);
			ResetLatch(MyLatch);
			CHECK_FOR_INTERRUPTS();
		}
	}
	PG_END_ENSURE_ERROR_CLEANUP(interrupt_child, 0);
	ha_rewrite_announce(InvalidOid);
	if (child.exit_code != 0 || file_of(table) == file)
		ereport(ERROR, errcode(ERRCODE_EXTERNAL_ROUTINE_EXCEPTION),
				errmsg("pg_repack failed: %.*s", (int) child.output_bytes, child.output));
}
