/*
 * hanging_statements.c: see hanging_statements.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/hanging_statements.h"

#include "access/xact.h"
#include "cluster/server/shmem.h"
#include "executor/spi.h"
#include "runtime/server/crashed_tasks.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/workers.h"
#include "tcop/tcopprot.h"
#include "utils/snapmgr.h"
#include "utils/wait_event.h"

#define SUSPECT_AFTER_US (10 * HA_SECOND_US)
#define PROBE_LIMIT_US (20 * HA_SECOND_US)
#define WAIT_CLASS 0xFF000000

/* ---- In backends ---- */

/* SET and SHOW take no snapshot, and may work while all queries hang. Reading first spares the cache line. */
static void
note_commit(XactEvent event, void *)
{
	if (event == XACT_EVENT_COMMIT && FirstSnapshotSet && MyBackendType == B_BACKEND && IsNormalProcessingMode() &&
		pg_atomic_read_u32(&ha_cluster_shmem->statement_ended) == 0)
		pg_atomic_write_u32(&ha_cluster_shmem->statement_ended, 1);
}

void
ha_hanging_statements_install(void)
{
	RegisterXactCallback(note_commit, nullptr);
}

/* ---- In the probe ---- */

/* A lock on a catalog concerns one database, and ends the probe by its lock_timeout. */
void
ha_worker_probe_main(Datum)
{
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	if (ha_task_of_worker("probe") != nullptr)
		return;
	ha_workers_connect(ha_guc_database);
	ha_workers_begin_session("pg_haops probe");
	pg_atomic_write_u32(&ha_cluster_shmem->probe_runs, 1);
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	if (SPI_connect() != SPI_OK_CONNECT || SPI_execute("SELECT 1", true, 0) != SPI_OK_SELECT)
		elog(ERROR, "pg_haops: the probe could not run its statement");
	SPI_finish();
	PopActiveSnapshot();
	CommitTransactionCommand();
}

/* ---- In the maintenance worker ---- */

/* Clients' backends have the first max_connections PGPROCs (InitProcGlobal(), 15 to 19). */
static bool
is_any_client_in_statement(void)
{
	for (int i = 0; i < MaxConnections; i++)
	{
		const volatile PGPROC *proc = &ProcGlobal->allProcs[i];

		if (TransactionIdIsValid(proc->xmin) && (proc->wait_event_info & WAIT_CLASS) != PG_WAIT_CLIENT)
			return true;
	}
	return false;
}

bool
ha_hanging_statements_check(HaUs now_us)
{
	static BackgroundWorkerHandle *probe = nullptr;
	static HaUs progress_us = 0; /* Nothing was suspect at this time. */
	static HaUs probed_us = 0;	 /* The probe has been in its statement since this time. */
	pid_t pid;

	if (probe != nullptr && GetBackgroundWorkerPid(probe, &pid) == BGWH_STOPPED)
	{
		pfree(probe);
		probe = nullptr;
		progress_us = now_us;
	}
	if (pg_atomic_exchange_u32(&ha_cluster_shmem->statement_ended, 0) != 0 || progress_us == 0 ||
		!is_any_client_in_statement())
		progress_us = now_us;
	if (probe == nullptr)
		pg_atomic_write_u32(&ha_cluster_shmem->probe_runs, 0);
	if (pg_atomic_read_u32(&ha_cluster_shmem->probe_runs) == 0)
		probed_us = now_us;
	if (probe == nullptr && now_us - progress_us >= SUSPECT_AFTER_US)
		probe = ha_workers_start(HA_WORKER_PROBE, 0);
	return now_us - Max(progress_us, probed_us) >= PROBE_LIMIT_US;
}
