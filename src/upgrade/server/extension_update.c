/*
 * extension_update.c: see extension_update.h.
 */
#include "runtime/server/compat.h"

#include "upgrade/server/extension_update.h"

#include "access/xact.h"
#include "common/fault.h"
#include "executor/spi.h"
#include "pgtools/schema.h"
#include "postmaster/bgworker.h"
#include "runtime/server/catalog_version.h"
#include "runtime/server/hook.h"
#include "runtime/server/workers.h"
#include "storage/dsm.h"
#include "storage/ipc.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"

typedef enum Action
{
	READ_VERSION,
	TRY_UPDATE, /* and roll it back */
	UPDATE,
	INSTALL
} Action;

typedef struct UpdateJob
{
	Oid database;
	Action action;
	bool done;
	char version[NAMEDATALEN]; /* before the update; empty = not installed */
	char error[1024];
	char warnings[HA_SCHEMA_RESULT_SIZE / 2];
} UpdateJob;

static emit_log_hook_type prev_emit_log;
static UpdateJob *own_job;

static void
execute(const char *statement)
{
	SPI_connect();
	if (SPI_execute(statement, false, 0) < 0)
		elog(ERROR, "could not execute \"%s\"", statement);
	SPI_finish();
}

/* ---- The worker ---- */

static void
collect_message(ErrorData *error)
{
	char line[sizeof(own_job->error)];

	if (prev_emit_log != NULL)
		prev_emit_log(error);
	if (own_job == NULL || error->elevel < WARNING || error->message == NULL)
		return;
	snprintf(line, sizeof(line), "%s%s%s%s%s", error->message, error->detail ? ": " : "",
			 error->detail ? error->detail : "", error->hint ? ". " : "", error->hint ? error->hint : "");
	ha_fault_clean(line); /* the reader's database may have another encoding */
	if (error->elevel >= ERROR)
		strlcpy(own_job->error, line, sizeof(own_job->error));
	else
		strlcat(own_job->warnings, psprintf("\n%s", line), sizeof(own_job->warnings));
}

static void
stop_collecting(int code, Datum arg)
{
	own_job = NULL;
}

void
ha_extension_update_main(Datum arg)
{
	dsm_segment *segment = dsm_attach(DatumGetUInt32(arg));
	const char *version;

	if (segment == NULL)
		return;
	own_job = dsm_segment_address(segment);
	HA_HOOK_INSTALL(emit_log_hook, collect_message, prev_emit_log);
	before_shmem_exit(stop_collecting, 0);
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	ha_workers_visit(own_job->database, own_job->action == READ_VERSION ? "1s" : "10s", BGWORKER_BYPASS_ALLOWCONN);
	ha_workers_begin_session("pg_haops upgrade");
	SetConfigOption("lock_timeout", "10s", PGC_SUSET, PGC_S_SESSION);
	SetConfigOption("log_min_messages", "warning", PGC_SUSET, PGC_S_SESSION);
	if (own_job->action == TRY_UPDATE)
		SetConfigOption(HA_SCHEMA_TRIAL, "on", PGC_USERSET, PGC_S_SESSION);
	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	enable_timeout_after(STATEMENT_TIMEOUT, HA_SCHEMA_UPDATE_LIMIT_MS);
	PushActiveSnapshot(GetTransactionSnapshot());
	version = ha_catalog_version();
	strlcpy(own_job->version, version != NULL ? version : "", sizeof(own_job->version));
	if (own_job->action == INSTALL)
		execute(HA_SCHEMA_INSTALL_SQL);
	else if (own_job->action != READ_VERSION && ha_catalog_needs_update())
		execute(HA_SCHEMA_UPDATE_SQL);
	PopActiveSnapshot();
	if (own_job->action == TRY_UPDATE)
		AbortCurrentTransaction();
	else
		CommitTransactionCommand();
	own_job->done = true;
}

/* ---- The request ---- */

static void
run_job(Oid database, Action action)
{
	dsm_segment *segment = dsm_create(sizeof(UpdateJob), 0);
	UpdateJob *job = dsm_segment_address(segment);
	BackgroundWorkerHandle *handle;

	*job = (UpdateJob){.database = database, .action = action, .error = "the background worker exited unexpectedly"};
	handle = ha_workers_start(HA_WORKER_UPGRADE, UInt32GetDatum(dsm_segment_handle(segment)));
	if (handle == NULL)
		ereport(ERROR, errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED), errmsg("no background worker is free"),
				errhint("Try again, or raise max_worker_processes."));
	(void) WaitForBackgroundWorkerShutdown(handle);
	pfree(handle);
	if (!job->done)
		ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE), errmsg("%s", job->error));
	SetConfigOption(HA_SCHEMA_RESULT, psprintf("%s%s", job->version, job->warnings), PGC_USERSET, PGC_S_SESSION);
	dsm_detach(segment);
}

void
ha_extension_update_check(const char *database)
{
	run_job(atooid(database), READ_VERSION);
}

void
ha_extension_update_try(const char *database)
{
	run_job(atooid(database), TRY_UPDATE);
}

void
ha_extension_update_update(const char *database)
{
	run_job(atooid(database), UPDATE);
}

void
ha_extension_update_create(const char *database)
{
	run_job(atooid(database), INSTALL);
}
