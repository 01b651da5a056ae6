/*
 * upkeep.c: see upkeep.h.
 */
#include "runtime/server/compat.h"

#include "web/server/upkeep.h"

#include "access/xlog.h"
#include "activity/list.h"
#include "activity/server/share.h"
#include "catalog/pg_authid.h"
#include "common/clock.h"
#include "jobs/server/job_queue.h"
#include "libpq/pqformat.h"
#include "runtime/server/embedded/embedded.h"
#include "runtime/server/encoding.h"
#include "runtime/server/intervals.h"
#include "runtime/server/monitor_query.h"
#include "runtime/server/sandbox.h"
#include "utils/acl.h"
#include "utils/fmgrprotos.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"
#include "web/pure/sampling.h"

#define LIMIT_MS 5000  /* of one query; the jobs of the rules wait meanwhile */
#define FIRST_SHARE 60 /* The first look comes after this part of the interval. */
#define RETRY_SHARE 6
#define TABLES_SHARE 12
#define BYTE_US 4000 /* Large lists are made less often, so that all databases together store 250 bytes a second. */

/* This is the table t in the schema n that the column "relation" is, or is a partition of. */
#define JOIN_ROOT \
	" JOIN pg_class t ON t.oid = coalesce(pg_partition_root(relation), relation)" \
	" JOIN pg_namespace n ON n.oid = t.relnamespace"

#define TABLES_SQL \
	"SELECT n.nspname, t.relname, sum(total_bytes), sum(index_bytes), sum(coalesce(live_rows, rows_estimated))," \
	" sum(dead_rows), sum(sequential_scans), round(1000 * extract(epoch FROM max(last_vacuum)))," \
	" round(1000 * extract(epoch FROM max(last_analyze))), count(*) FILTER (WHERE relation <> t.oid), t.oid" \
	" FROM haops.table_stats" JOIN_ROOT " GROUP BY 1, 2, t.oid ORDER BY 3 DESC, 1, 2 LIMIT 20000"

/* pg_get_indexdef() would wait for a lock on the table. An expression has no column. */
#define INDEXES_SQL \
	"SELECT n.nspname, t.relname, c.relname, haops_internal.index_bytes(c.oid), u.scans, i.indisunique," \
	" (SELECT string_agg(coalesce(a.attname, '...'), ', ' ORDER BY k.place)" \
	" FROM unnest(i.indkey::int2[]) WITH ORDINALITY k (number, place)" \
	" LEFT JOIN pg_attribute a ON (a.attrelid, a.attnum) = (i.indrelid, k.number) WHERE k.place <= i.indnkeyatts)" \
	" FROM (SELECT coalesce(pg_partition_root(indexrelid), indexrelid), sum(pg_stat_get_numscans(indexrelid))" \
	" FROM pg_index WHERE indexrelid >= 16384 GROUP BY 1) u (index, scans) JOIN pg_class c ON c.oid = u.index" \
	" JOIN (SELECT *, indrelid AS relation FROM pg_index) i ON i.indexrelid = u.index" JOIN_ROOT \
	" WHERE n.nspname NOT IN ('haops', 'haops_internal') AND n.nspname !~ '^pg_' ORDER BY 4 DESC, 1, 2, 3 LIMIT 50000"

#define FINDINGS_SQL \
	"SELECT kind, count(*) OVER (PARTITION BY kind), format('%%I.%%I', f.schema, object), f.table, detail," \
	" coalesce(bytes, 0), n.nspname, t.relname FROM (%s) f (kind, schema, object, \"table\", detail, bytes)" \
	" JOIN pg_namespace s ON s.nspname = f.schema" \
	" JOIN (SELECT oid AS relation, relnamespace, relname FROM pg_class) c" \
	" ON (c.relnamespace, c.relname) = (s.oid, coalesce(f.table::name, object))" JOIN_ROOT \
	" WHERE f.schema NOT IN ('haops', 'haops_internal') ORDER BY 1, 6 DESC LIMIT 200"

/* This changes when a relation of some size is rewritten, renamed or dropped, which outdates its findings. */
#define FINGERPRINT_SQL \
	"SELECT sum(hashtext(concat(oid, relfilenode, relnamespace, relname))) FROM pg_class" \
	" WHERE relpages >= 128 AND relpersistence <> 't' AND oid >= 16384"

#define COLUMNS(...) \
	(const char *const[]) \
	{ \
		__VA_ARGS__, NULL \
	}

typedef enum Part
{
	TABLES,
	INDEXES,
	FINDINGS,
	PARTS
} Part;

static const HaListKind lists[PARTS] = {
	{"tables",
	 COLUMNS("schema", "table", "bytes", "index_bytes", "rows", "dead_rows", "scans", "vacuumed", "analyzed",
			 "partitions", "oid")},
	{"indexes", COLUMNS("schema", "table", "index", "bytes", "scans", "unique", "columns")},
	{"findings", COLUMNS("kind", "count", "object", "table", "detail", "bytes", "of_schema", "of_table")},
};

/*
 * The bloat of a partitioned table is that of its partitions, without the row that sums them up. Unused indexes come
 * last, because their query also depends on pg_haops.database.
 */
static const char *const finding_queries[] = {
	"SELECT 'invalid'::text, schema, index, \"table\", state, bytes FROM haops_internal.invalid_indexes"
	" WHERE state NOT IN ('building', 'in progress')",

	"SELECT CASE WHEN sure_bytes > (SELECT haops_internal.size_floor('bloat')) THEN 'bloat'"
	" ELSE '" HA_FINDING_MINOR_BLOAT "' END, nspname, relname, NULL, round(100.0 * found_bytes / bytes), found_bytes"
	" FROM (SELECT n.nspname, t.relname, sum(bytes) AS bytes,"
	" sum(reclaimable_bytes) FILTER (WHERE verdict = 'bloated') AS sure_bytes,"
	" sum(reclaimable_bytes) FILTER (WHERE verdict IN ('bloated', 'uncertain'))::bigint AS found_bytes"
	" FROM haops_internal.bloat_by_part" JOIN_ROOT
	" WHERE relation NOT IN (SELECT partrelid FROM pg_partitioned_table) GROUP BY 1, 2) b WHERE found_bytes > 0",

	"SELECT 'redundant'::text, schema, index, \"table\", covered_by, bytes FROM haops_internal.redundant_indexes"
	" WHERE verdict = 'redundant' AND bytes > (SELECT haops_internal.size_floor('index'))",

	"SELECT 'unused'::text, schema, index, \"table\", round(1000 * extract(epoch FROM counted_since)), bytes"
	" FROM haops_internal.unused_indexes"
	" WHERE verdict = 'unused' AND bytes > (SELECT haops_internal.size_floor('index')) AND index_relation NOT IN"
	" (SELECT index_relation FROM haops_internal.redundant_indexes WHERE verdict = 'redundant')",
};

/* Each target has this as its data. */
typedef struct Database
{
	const char *state;
	HaUs findings_due_us;
	HaUs tables_due_us; /* The tables and indexes are not read again before this time. */
	int64 written_rows;
	int64 fingerprint; /* The findings are those of the relations that had this one. */
} Database;

static HaJobQueue queue = {.client = HA_JOB_UPKEEP, .function = "ha_upkeep_job", .includes_own = true};

/* ---- The job ---- */

static void
add_rows(const char *query, StringInfo cells)
{
	ha_monitor_begin();
	enable_timeout_after(STATEMENT_TIMEOUT, LIMIT_MS);
	PushActiveSnapshot(GetTransactionSnapshot());
	if (OidIsValid(get_role_oid("haops_worker", true)))
		ha_monitor_enter_schema();
	else /* No database has the extension yet. */
		SetUserIdAndSecContext(ROLE_PG_MONITOR, SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
	SPI_connect();
	if (SPI_execute(ha_embedded_expand(query), false, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not execute sample query \"%s\"", query);
	for (uint64 row = 0; row < SPI_processed; row++)
	{
		for (int i = 1; i <= SPI_tuptable->tupdesc->natts; i++)
		{
			const char *cell = SPI_getvalue(SPI_tuptable->vals[row], SPI_tuptable->tupdesc, i);

			ha_list_add_cell(cells, cell != NULL ? ha_encoding_to_utf8(cell, MyDatabaseId) : NULL);
		}
	}
	SPI_finish();
	SetUserIdAndSecContext(GetOuterUserId(), 0);
	PopActiveSnapshot();
	disable_timeout(STATEMENT_TIMEOUT, false);
	ha_monitor_commit();
}

/* The result is the message of an error, or NULL. The rows of a query that fails are left out. */
static const char *
try_query(const char *query, StringInfo cells)
{
	const char *volatile error = NULL;
	int whole = cells->len;

	PG_TRY();
	{
		add_rows(query, cells);
	}
	PG_CATCH();
	{
		error = ha_job_catch_error(TopMemoryContext);
		cells->len = whole;
	}
	PG_END_TRY();
	return error;
}

/*
 * The request says of each part whether it is wanted, and has the last fingerprint. The reply has the present one, and
 * for each part whether it was read, its error and its cells.
 */
void
ha_upkeep_job(StringInfo request, StringInfo reply)
{
	bool wanted[PARTS];
	int64 fingerprint;
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);
	StringInfo cells[PARTS] = {makeStringInfo(), makeStringInfo(), makeStringInfo()};
	StringInfo fingerprint_cell = makeStringInfo();
	const char *queries[lengthof(finding_queries)];
	const char *errors[PARTS] = {NULL};

	for (Part part = 0; part < PARTS; part++)
		wanted[part] = pq_getmsgbyte(request) != 0;
	for (size_t i = 0; i < lengthof(queries); i++)
		queries[i] = psprintf(FINDINGS_SQL, finding_queries[i]);
	MemoryContextSwitchTo(caller);
	if (ha_jobs_shmem->job.state != HA_DATABASE_INSTALLED)
		ha_embedded_begin();
	ha_rights_begin(InvalidOid, NULL);
	(void) try_query(FINGERPRINT_SQL, fingerprint_cell);
	fingerprint = strtoi64(fingerprint_cell->data, NULL, 10);
	wanted[FINDINGS] |= fingerprint != pq_getmsgint64(request);
	pq_sendint64(reply, fingerprint);
	for (size_t i = 0; wanted[FINDINGS] && errors[FINDINGS] == NULL && i < lengthof(queries); i++)
		errors[FINDINGS] = try_query(queries[i], cells[FINDINGS]);
	for (int part = 0; part < PARTS; part++)
	{
		if (wanted[part] && part != FINDINGS)
			errors[part] = try_query(part == TABLES ? TABLES_SQL : INDEXES_SQL, cells[part]);
		pq_sendbyte(reply, wanted[part]);
		ha_list_add_cell(reply, errors[part]);
		pq_sendint32(reply, cells[part]->len);
		pq_sendbytes(reply, cells[part]->data, cells[part]->len);
	}
}

/* ---- The sampler's side ---- */

static const char *
name_of(const HaJobTarget *target)
{
	ha_monitor_begin();
	return ha_encoding_name_to_utf8(NameStr(target->database.name), target->database.oid);
}

static void
set_state(HaJobTarget *target, const char *error)
{
	Database *database = target->data;

	if (error[0] != '\0' && strcmp(database->state, "failed") != 0)
		ereport(LOG,
				errmsg("pg_haops: could not check the bloat and the indexes of database %u: %s", target->database.oid,
					   error));
	database->state = error[0] != '\0' ? "failed" : "checked";
	database->findings_due_us = queue.posted_us +
		ha_interval_us(HA_INTERVAL_UPKEEP) / (error[0] != '\0' ? RETRY_SHARE : 1);
}

/* A part that has failed without a row keeps its last version. */
static void
store_reply(HaJobTarget *target, StringInfo reply, bool failed)
{
	Database *database = target->data;
	HaUs rest_us = Min((HaUs) reply->len * list_length(queue.targets) * BYTE_US, HA_LIST_REST_MAX_MS * HA_US_PER_MS);

	if (!failed)
		database->fingerprint = pq_getmsgint64(reply);
	for (Part part = 0; !failed && part < PARTS; part++)
	{
		bool was_wanted = pq_getmsgbyte(reply) != 0;
		const char *error = pq_getmsgrawstring(reply);
		StringInfoData cells = {.len = (int) pq_getmsgint(reply, 4)};

		cells.data = unconstify(char *, pq_getmsgbytes(reply, cells.len));
		if (was_wanted && (cells.len > 0 || error[0] == '\0'))
			ha_list_share(&lists[part], name_of(target), &cells);
		if (was_wanted && part == FINDINGS)
			set_state(target, error);
		else if (error[0] != '\0')
		{
			ereport(LOG,
					errmsg("pg_haops: could not list the %s of database %u: %s", lists[part].name, target->database.oid,
						   error));
			rest_us = Max(rest_us, ha_interval_us(HA_INTERVAL_UPKEEP));
		}
		if (was_wanted && part != FINDINGS)
			database->tables_due_us = queue.posted_us + rest_us;
	}
	if (failed)
		set_state(target, reply->data);
	target->due_us = failed ? database->findings_due_us :
							  queue.posted_us + ha_interval_us(HA_INTERVAL_UPKEEP) / TABLES_SHARE;
}

static void
share_databases(void)
{
	const HaListKind kind = {"databases", COLUMNS("name", "state")};
	StringInfo cells = makeStringInfo();

	for (int i = 0; i < list_length(queue.targets); i++)
	{
		const HaJobTarget *target = list_nth(queue.targets, i);

		ha_list_add_cell(cells, name_of(target));
		ha_list_add_cell(cells,
						 target->database.login_fails != 0 ? "failed" : ((const Database *) target->data)->state);
	}
	ha_list_share(&kind, "", cells);
}

static bool
was_written(const HaJobTarget *target)
{
	Datum oid = ObjectIdGetDatum(target->database.oid);
	Database *database = target->data;
	int64 before = database->written_rows;

	ha_monitor_begin();
	database->written_rows = DatumGetInt64(DirectFunctionCall1(pg_stat_get_db_tuples_inserted, oid)) +
		DatumGetInt64(DirectFunctionCall1(pg_stat_get_db_tuples_updated, oid)) +
		DatumGetInt64(DirectFunctionCall1(pg_stat_get_db_tuples_deleted, oid));
	return database->written_rows != before;
}

static void
post_next(void)
{
	for (HaJobTarget *target; (target = ha_job_queue_next(&queue)) != NULL;)
	{
		const Database *database = target->data;
		bool wants_findings = ha_clock_boot_us() >= database->findings_due_us;
		bool wants_tables = ha_clock_boot_us() >= database->tables_due_us && (was_written(target) || wants_findings);
		StringInfo request;

		if (wants_tables || wants_findings)
		{
			request = makeStringInfo();
			for (Part part = 0; part < PARTS; part++)
				pq_sendbyte(request, part == FINDINGS ? wants_findings : wants_tables);
			pq_sendint64(request, database->fingerprint);
			ha_job_queue_post(&queue, target, request);
			return;
		}
		target->due_us = ha_clock_boot_us() + ha_interval_us(HA_INTERVAL_UPKEEP) / TABLES_SHARE;
	}
}

void
ha_upkeep_poll(void)
{
	static HaUs shared_us = 0;
	bool changed = ha_job_queue_update(&queue);
	StringInfoData reply;
	bool failed;
	HaJobTarget *ended = ha_job_queue_reply(&queue, &reply, &failed);
	HaUs now_us = ha_clock_boot_us();

	if (!queue.of_primary || RecoveryInProgress())
		return;
	for (int i = 0; i < list_length(queue.targets); i++)
	{
		HaJobTarget *target = list_nth(queue.targets, i);

		if (target->data != NULL)
			continue;
		target->data = MemoryContextAlloc(target->memory, sizeof(Database));
		*(Database *) target->data = (Database){"pending"};
		target->due_us = now_us + ha_interval_us(HA_INTERVAL_UPKEEP) / FIRST_SHARE;
	}
	if (ended != NULL)
		store_reply(ended, &reply, failed);
	if (changed || ended != NULL || now_us - shared_us > HA_MINUTE_MS * HA_US_PER_MS)
	{
		shared_us = now_us;
		share_databases();
	}
	post_next();
}
