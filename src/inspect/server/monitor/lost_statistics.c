/*
 * lost_statistics.c: see lost_statistics.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/monitor/lost_statistics.h"

#include "access/relation.h"
#include "access/xact.h"
#include "common/clock.h"
#include "executor/spi.h"
#include "jobs/server/job_queue.h"
#include "libpq/pqformat.h"
#include "postmaster/autovacuum.h"
#include "storage/lmgr.h"
#include "utils/snapmgr.h"

#define TABLES_AT_ONCE 50

/* A former leader can have counters from before it followed another one. A small table becomes due soon by itself. */
#define TABLES_SQL \
	"SELECT oid, (1 + coalesce(threshold::float8, current_setting('autovacuum_analyze_threshold')::float8) +" \
	" 1.001 * reltuples * coalesce(factor::float8, current_setting('autovacuum_analyze_scale_factor')::float8))" \
	"::bigint + 1 - pg_stat_get_mod_since_analyze(oid) FROM pg_class, LATERAL (SELECT" \
	" min(option_value) FILTER (WHERE option_name = 'autovacuum_analyze_threshold')," \
	" min(option_value) FILTER (WHERE option_name = 'autovacuum_analyze_scale_factor')," \
	" min(option_value) FILTER (WHERE option_name = 'autovacuum_enabled')" \
	" FROM pg_options_to_table(reloptions)) AS o (threshold, factor, enabled)" \
	" WHERE relkind IN ('r', 'm') AND relpersistence = 'p' AND reltuples >= 1000 AND oid >= 16384" \
	" AND enabled::boolean IS NOT false AND (greatest(pg_stat_get_last_vacuum_time(oid)," \
	" pg_stat_get_last_autovacuum_time(oid), pg_stat_get_last_analyze_time(oid)," \
	" pg_stat_get_last_autoanalyze_time(oid)) >= coalesce(pg_last_xact_replay_timestamp(), '-infinity')) IS NOT true" \
	" ORDER BY relpages DESC"

static HaJobQueue queue = {.client = HA_JOB_STATISTICS, .function = "ha_lost_statistics_job", .includes_own = true};

static void
count_changes(Oid table, int64 rows)
{
	Relation relation;

	if (rows <= 0 || !ConditionalLockRelationOid(table, AccessShareLock))
		return;
	relation = try_relation_open(table, NoLock);
	if (relation == NULL)
		return;
	if (pgstat_should_count_relation(relation))
		ha_pending_changed_rows(relation) += rows;
	relation_close(relation, AccessShareLock);
}

void
ha_lost_statistics_job(StringInfo, StringInfo reply)
{
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	if (SPI_connect() != SPI_OK_CONNECT || SPI_execute(TABLES_SQL, true, TABLES_AT_ONCE) != SPI_OK_SELECT)
		elog(ERROR, "could not list the tables without statistics");
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		HeapTuple row = SPI_tuptable->vals[i];
		bool is_null;

		count_changes(DatumGetObjectId(SPI_getbinval(row, SPI_tuptable->tupdesc, 1, &is_null)),
					  DatumGetInt64(SPI_getbinval(row, SPI_tuptable->tupdesc, 2, &is_null)));
	}
	pq_sendbyte(reply, SPI_processed > 0);
	SPI_finish();
	PopActiveSnapshot();
	CommitTransactionCommand();
	(void) pgstat_report_stat(true);
}

void
ha_lost_statistics_poll(void)
{
	StringInfoData reply;
	HaJobTarget *target;
	bool failed;

	(void) ha_job_queue_update(&queue);
	target = ha_job_queue_reply(&queue, &reply, &failed);

	/* A server that loses its counters again restarts this process. */
	if (target != NULL && !failed && pq_getmsgbyte(&reply) == 0)
		target->due_us = HA_US_NEVER;
	if (!queue.of_primary || !AutoVacuumingActive())
		return;
	target = ha_job_queue_next(&queue);
	if (target == NULL)
		return;
	target->due_us = ha_clock_boot_us() + autovacuum_naptime * HA_SECOND_US;
	ha_job_queue_post(&queue, target, makeStringInfo());
}
