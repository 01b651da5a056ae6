/*
 * worker_export.c: see worker_export.h, and rows/exchange.h for its files.
 *
 * A process can connect to one database only. So the worker ends after each, and the postmaster starts it again.
 */
#include "runtime/server/compat.h"

#include "rows/server/worker_export.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/xact.h"
#include "access/xlogrecovery.h"
#include "common/files.h"
#include "postmaster/bgworker.h"
#include "rows/server/changed_files.h"
#include "rows/server/definitions.h"
#include "rows/server/dropped_columns.h"
#include "rows/server/lineage.h"
#include "rows/server/long_values.h"
#include "rows/server/lost_commits.h"
#include "rows/server/needs.h"
#include "rows/server/overwrites.h"
#include "rows/server/summary.h"
#include "rows/server/table_section.h"
#include "runtime/server/hook.h"
#include "runtime/server/workers.h"
#include "storage/ipc.h"
#include "tcop/tcopprot.h"
#include "utils/snapmgr.h"

static struct
{
	int direction;
	XLogRecPtr until;
	const char *work;
} order;

static Oid database;
static emit_log_hook_type prev_emit_log;

static char *
path_of(const char *suffix)
{
	return psprintf("%s/%u.%s", order.work, database, suffix);
}

static void
emit_log(ErrorData *error)
{
	if (error->elevel >= ERROR && error->message != NULL && !ha_files_exists(path_of("error")))
		(void) ha_files_write(path_of("error"), error->message, strlen(error->message), 0600, HA_FAULT_IGNORED);
	if (prev_emit_log != NULL)
		prev_emit_log(error);
}

/* Maps a file of the program's, and sets the number of its records. */
static void *
map_file(const char *name, size_t record_bytes, uint32 *count)
{
	const char *path = psprintf("%s/%s", order.work, name);
	int file = open(path, O_RDWR | O_CLOEXEC);
	struct stat about;
	void *records;

	if (file < 0 || fstat(file, &about) != 0 ||
		(records = mmap(NULL, about.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0)) == MAP_FAILED)
		ereport(ERROR, errcode_for_file_access(), errmsg("could not open a file in \"%s\": %m", order.work));
	*count = (uint32) (about.st_size / record_bytes);
	return records;
}

/* The transaction of a single undo is still running at the end of the WAL, so nothing of it can have been pruned. */
static void
find_versions(const HaWork *work)
{
	bool may_be_pruned = work->direction == HA_ROWS_REDO || work->commit_count > 1;
	ListCell *cell;

	foreach (cell, list_concat_copy(work->tables, work->catalogs))
	{
		const HaChangedTable *table = lfirst(cell);

		if (ha_definitions_ignores(table->oid))
			continue;
		ha_lineage_trace(work, table);
		if (may_be_pruned)
			ha_versions_want_steps(work, table);
		if (may_be_pruned && list_member_ptr(work->tables, table))
			ha_overwrites_want(work, table);
	}
	if (!may_be_pruned)
		return;
	ha_long_values_want(work);
	ha_rescue_run(work);
	ha_long_values_list(work);
}

static bool
is_refused(const HaWork *work)
{
	for (uint32 commit = 1; work->direction == HA_ROWS_UNDO && commit <= work->commit_count; commit++)
	{
		if (ha_work_state(work, commit)->obstacle != HA_OBSTACLE_NONE)
			return true;
	}
	return false;
}

static void
write_sections(const HaWork *work)
{
	FILE *out = fopen(path_of("sql"), "we");
	ListCell *cell;

	if (out == NULL)
		ereport(ERROR, errcode_for_file_access(), errmsg("could not open a file in \"%s\": %m", order.work));
	foreach (cell, work->tables)
		ha_table_section_write(work, lfirst(cell), out);
	if (work->direction == HA_ROWS_REDO)
		ha_lost_commits_write(work, out);
	else
		ha_dropped_columns_write(work, out);
	if (ferror(out) || fclose(out) != 0)
		ereport(ERROR, errcode_for_file_access(), errmsg("could not write a file in \"%s\": %m", order.work));
}

static void
export_database(void)
{
	HaWork work = {order.direction, order.work, CurrentMemoryContext};

	work.change = map_file("changes", sizeof(HaChange), &work.change_count);
	work.commit = map_file("commits", sizeof(HaCommit), &work.commit_count);
	work.state = palloc_extended(work.commit_count * sizeof(HaCommitState), MCXT_ALLOC_HUGE | MCXT_ALLOC_ZERO);
	ha_needs_note_catalogs(&work);
	ha_changed_files_sort(&work);
	ha_needs_note_changed_files(&work);
	find_versions(&work);
	ha_definitions_judge(&work);
	ha_changed_files_judge(&work);
	if (!is_refused(&work))
		write_sections(&work);
	if (!ha_files_write(path_of("summary"), ha_summary_finish(&work), sizeof(HaRowsSummary), 0600, HA_FAULT_IGNORED))
		ereport(ERROR, errcode_for_file_access(), errmsg("could not write a file in \"%s\": %m", order.work));
}

/* These are the formats of scripts/rows_head.sql, in which the loader compares the values. */
static void
set_formats(void)
{
	static const char *const formats[][2] = {{"TimeZone", "UTC"},
											 {"DateStyle", "ISO, MDY"},
											 {"IntervalStyle", "postgres"},
											 {"extra_float_digits", "3"},
											 {"bytea_output", "hex"},
											 {"lc_monetary", "C"},
											 {"quote_all_identifiers", "off"},
											 {"search_path", "pg_catalog, pg_temp"},
											 {"lock_timeout", "0"}};

	for (size_t i = 0; i < lengthof(formats); i++)
		SetConfigOption(formats[i][0], formats[i][1], PGC_SUSET, PGC_S_OVERRIDE);
}

void
ha_worker_export_main(Datum arg)
{
	glob_t wanted = {0};

	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	while (GetXLogReplayRecPtr(NULL) < order.until)
	{
		(void) WaitLatch(MyLatch, WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, 10, PG_WAIT_EXTENSION);
		CHECK_FOR_INTERRUPTS();
	}
	if (ha_files_glob(order.work, "*.wanted", 0, &wanted) != 0 || unlink(wanted.gl_pathv[0]) != 0)
	{
		kill(PostmasterPid, SIGINT);
		proc_exit(0);
	}
	database = (Oid) strtoul(strrchr(wanted.gl_pathv[0], '/') + 1, NULL, 10);
	HA_HOOK_INSTALL(emit_log_hook, emit_log, prev_emit_log);
	SetConfigOption("log_min_messages", "error", PGC_SUSET, PGC_S_OVERRIDE);
	SetConfigOption("default_transaction_isolation", "read committed", PGC_SUSET, PGC_S_OVERRIDE);
	BackgroundWorkerInitializeConnectionByOid(database, InvalidOid, BGWORKER_BYPASS_ALLOWCONN);
	ha_workers_begin_session("pg_haops export");
	set_formats();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	export_database();
	proc_exit(1);
}

bool
ha_export_worker_register(void)
{
	const char *text = getenv(HA_EXPORT_VARIABLE);
	BackgroundWorker worker = {.bgw_name = "pg_haops export",
							   .bgw_type = "pg_haops export",
							   .bgw_flags = BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
							   .bgw_start_time = BgWorkerStart_ConsistentState,
							   .bgw_library_name = "pg_haops",
							   .bgw_function_name = "ha_worker_export_main"};
	unsigned high;
	unsigned low;
	int used = 0;

	if (text == NULL || sscanf(text, HA_EXPORT_FORMAT "%n", &order.direction, &high, &low, &used) != 3)
		return false;
	order.until = (XLogRecPtr) high << 32 | low;
	order.work = text + used;
	(void) ha_files_write_line(order.work, "loaded", "", HA_FILE_WARN);
	RegisterBackgroundWorker(&worker);
	return true;
}
