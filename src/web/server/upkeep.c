/*
 * upkeep.c: see upkeep.h.
 */
#include "runtime/server/compat.h"

#include "web/server/upkeep.h"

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
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"

#define SHOWN 5		   /* findings of one kind */
#define LIMIT_MS 5000  /* of one query; the jobs of the rules wait meanwhile */
#define FIRST_SHARE 60 /* The first look comes after this part of the interval. */
#define RETRY_SHARE 6

#define LARGEST \
	"SELECT count(*) OVER (), format('%%I.%%I', schema, object), \"table\", detail, coalesce(bytes, 0)" \
	" FROM (%s) f (schema, object, \"table\", detail, bytes) WHERE schema NOT IN ('haops', 'haops_internal')" \
	" ORDER BY 5 DESC LIMIT %d"

/* Unused indexes come last, because their query also depends on pg_haops.database. */
static const struct
{
	const char *name;
	const char *query;
} kinds[] = {
	{"invalid",
	 "SELECT schema, index, \"table\", state, bytes FROM haops_internal.invalid_indexes"
	 " WHERE state NOT IN ('building', 'in progress')"},
	{"bloat",
	 "SELECT schema, \"table\", NULL, round(100.0 * sum(reclaimable_bytes) / sum(bytes)),"
	 " sum(reclaimable_bytes)::bigint FROM haops_internal.bloat_by_part WHERE verdict = 'bloated' GROUP BY 1, 2"
	 " HAVING sum(reclaimable_bytes) > (SELECT haops_internal.size_floor('bloat'))"},
	{"redundant",
	 "SELECT schema, index, \"table\", covered_by, bytes FROM haops_internal.redundant_indexes"
	 " WHERE verdict = 'redundant' AND bytes > (SELECT haops_internal.size_floor('index'))"},
	{"unused",
	 "SELECT schema, index, \"table\", round(1000 * extract(epoch FROM counted_since)), bytes"
	 " FROM haops_internal.unused_indexes"
	 " WHERE verdict = 'unused' AND bytes > (SELECT haops_internal.size_floor('index')) AND index_relation NOT IN"
	 " (SELECT index_relation FROM haops_internal.redundant_indexes WHERE verdict = 'redundant')"},
};

/* These are the columns of LARGEST. */
enum
{
	COUNT,
	OBJECT,
	TABLE,
	DETAIL,
	BYTES,
	CELLS
};

typedef struct Finding
{
	int kind;
	const char *database;
	const char *cell[CELLS];
} Finding;

/* A target has this as its data once a job has ended. */
typedef struct Findings
{
	bool failed;
	StringInfoData rows; /* each is a byte for the kind, and the cells */
} Findings;

static HaJobQueue queue = {.client = HA_JOB_UPKEEP, .function = "ha_upkeep_job", .includes_own = true};

/* ---- The job ---- */

static void
find(int kind, StringInfo rows)
{
	const char *query;

	ha_monitor_begin();
	enable_timeout_after(STATEMENT_TIMEOUT, LIMIT_MS);
	PushActiveSnapshot(GetTransactionSnapshot());
	if (OidIsValid(get_role_oid("haops_worker", true)))
		ha_monitor_enter_schema();
	else /* No database has the extension yet. */
		SetUserIdAndSecContext(ROLE_PG_MONITOR, SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
	SPI_connect();
	query = psprintf(LARGEST, kinds[kind].query, SHOWN);
	if (SPI_execute(ha_embedded_expand(query), false, SHOWN) != SPI_OK_SELECT)
		elog(ERROR, "could not execute sample query \"%s\"", query);
	for (uint64 row = 0; row < SPI_processed; row++)
	{
		StringInfo cells = makeStringInfo();

		pq_sendbyte(cells, kind);
		for (int i = 0; i < CELLS; i++)
		{
			const char *cell = SPI_getvalue(SPI_tuptable->vals[row], SPI_tuptable->tupdesc, i + 1);

			appendStringInfoString(cells, cell != NULL ? ha_encoding_to_utf8(cell, MyDatabaseId) : "");
			pq_sendbyte(cells, 0);
		}
		appendBinaryStringInfo(rows, cells->data, cells->len);
	}
	SPI_finish();
	SetUserIdAndSecContext(GetOuterUserId(), 0);
	PopActiveSnapshot();
	disable_timeout(STATEMENT_TIMEOUT, false);
	ha_monitor_commit();
}

/* The reply is the message of an error, if there was one, and the rows that were found before it. */
void
ha_upkeep_job(StringInfo request, StringInfo reply)
{
	StringInfo rows = makeStringInfo();
	const char *volatile error = "";

	if (ha_jobs_shmem->job.state < HA_DATABASE_VERSION_1_2)
		ha_embedded_begin();
	ha_rights_begin(InvalidOid, NULL);
	PG_TRY();
	{
		for (int kind = 0; kind < (int) lengthof(kinds); kind++)
			find(kind, rows);
	}
	PG_CATCH();
	{
		error = ha_job_catch_error(TopMemoryContext);
	}
	PG_END_TRY();
	appendBinaryStringInfo(reply, error, (int) strlen(error) + 1);
	appendBinaryStringInfo(reply, rows->data, rows->len);
}

/* ---- The sampler's side ---- */

static void
store_reply(HaJobTarget *target, StringInfo reply, bool failed)
{
	const char *error = failed ? reply->data : pq_getmsgrawstring(reply);
	MemoryContext caller = MemoryContextSwitchTo(target->memory);
	Findings *findings = target->data;

	if (findings == NULL)
	{
		findings = target->data = palloc0(sizeof(Findings));
		initStringInfo(&findings->rows);
	}
	MemoryContextSwitchTo(caller);
	failed |= error[0] != '\0';
	if (failed && !findings->failed)
		ereport(LOG,
				errmsg("pg_haops: could not check the bloat and the indexes of database %u: %s", target->database.oid,
					   error));
	findings->failed = failed;
	resetStringInfo(&findings->rows);
	if (reply->cursor > 0)
		appendBinaryStringInfo(&findings->rows, reply->data + reply->cursor, reply->len - reply->cursor);
	target->due_us = queue.posted_us + ha_interval_us(HA_INTERVAL_UPKEEP) / (failed ? RETRY_SHARE : 1);
}

bool
ha_upkeep_poll(void)
{
	bool changed = ha_job_queue_update(&queue);
	StringInfoData reply;
	bool failed;
	HaJobTarget *target = ha_job_queue_reply(&queue, &reply, &failed);

	if (target != NULL)
		store_reply(target, &reply, failed);
	changed |= target != NULL;
	for (int i = 0; changed && queue.of_primary && i < list_length(queue.targets); i++)
	{
		target = list_nth(queue.targets, i);
		if (target->due_us == 0)
			target->due_us = ha_clock_boot_us() + ha_interval_us(HA_INTERVAL_UPKEEP) / FIRST_SHARE;
	}
	if (queue.of_primary && (target = ha_job_queue_next(&queue)) != NULL)
		ha_job_queue_post(&queue, target, makeStringInfo());
	return changed;
}

/* ---- The sheet ---- */

static int64
number_of(const Finding *finding, int cell)
{
	return strtoi64(finding->cell[cell], NULL, 10);
}

static int
largest_first(const ListCell *a, const ListCell *b)
{
	int64 first = number_of(lfirst(a), BYTES);
	int64 second = number_of(lfirst(b), BYTES);

	return (first < second) - (first > second);
}

static const char *
name_of(const HaJobTarget *target)
{
	return ha_encoding_name_to_utf8(NameStr(target->database.name), target->database.oid);
}

/* Each row of a database has the number of that database's findings of its kind. */
static List *
add_findings(List *all, const HaJobTarget *target, int64 *count)
{
	StringInfoData rows = ((const Findings *) target->data)->rows;

	for (int last_kind = -1; rows.cursor < rows.len;)
	{
		Finding *finding = palloc(sizeof(Finding));

		finding->kind = pq_getmsgbyte(&rows);
		finding->database = name_of(target);
		for (int i = 0; i < CELLS; i++)
			finding->cell[i] = pq_getmsgrawstring(&rows);
		count[finding->kind] += finding->kind != last_kind ? number_of(finding, COUNT) : 0;
		last_kind = finding->kind;
		all = lappend(all, finding);
	}
	return all;
}

static void
add_row(HaSheet *sheet, const char *kind, int64 count, const Finding *finding)
{
	const char *const *cell = finding->cell;

	ha_sheet_add(sheet,
				 (const char *const[]){kind, psprintf(INT64_FORMAT, count), finding->database, cell[OBJECT],
									   cell[TABLE], cell[DETAIL], cell[BYTES]});
}

static bool
has_failed(const HaJobTarget *target)
{
	return target->data != NULL ? ((const Findings *) target->data)->failed : target->database.login_fails != 0;
}

static void
add_states(HaSheet *sheet)
{
	List *failed = NIL;
	int pending = 0;

	for (int i = 0; i < list_length(queue.targets); i++)
	{
		HaJobTarget *target = list_nth(queue.targets, i);

		if (has_failed(target))
			failed = lappend(failed, target);
		else
			pending += target->data == NULL;
	}
	add_row(sheet, "checked", list_length(queue.targets) - list_length(failed) - pending, &(Finding){0});
	add_row(sheet, "pending", pending, &(Finding){0});
	for (int i = 0; i < Min(list_length(failed), SHOWN); i++)
		add_row(sheet, "failed", list_length(failed), &(Finding){.database = name_of(list_nth(failed, i))});
}

void
ha_upkeep_sheet(HaSheet *sheet)
{
	int64 count[lengthof(kinds)] = {0};
	int shown[lengthof(kinds)] = {0};
	List *all = NIL;

	ha_sheet_begin(sheet, CELLS + 2);
	if (!queue.of_primary)
		return;
	ha_monitor_begin();
	for (int i = 0; i < list_length(queue.targets); i++)
	{
		const HaJobTarget *target = list_nth(queue.targets, i);

		all = target->data != NULL ? add_findings(all, target, count) : all;
	}
	list_sort(all, largest_first);
	for (int i = 0; i < list_length(all); i++)
	{
		const Finding *finding = list_nth(all, i);

		if (shown[finding->kind]++ < SHOWN)
			add_row(sheet, kinds[finding->kind].name, count[finding->kind], finding);
	}
	add_states(sheet);
}
