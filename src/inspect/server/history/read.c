/*
 * read.c: SQL functions that read the activity history, and decide what a role may see of it.
 */
#include "runtime/server/compat.h"

#include "activity/query.h"
#include "activity/server/replicate.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_type.h"
#include "common/clock.h"
#include "funcapi.h"
#include "inspect/server/history/shmem.h"
#include "inspect/server/history/writer.h"
#include "inspect/server/statements_library.h"
#include "runtime/server/encoding.h"
#include "runtime/server/row.h"
#include "runtime/server/sql_function.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"
#include "runtime/server/report_scope.h"

#define STALE_US (60000 * HA_US_PER_MS)

HA_SQL_FUNCTION(ha_api_history);
HA_SQL_FUNCTION(ha_api_history_of);
HA_SQL_FUNCTION(ha_api_history_texts);
HA_SQL_FUNCTION(ha_api_history_member);
HA_SQL_FUNCTION(ha_api_blockings);

static bool
sees_all(void)
{
	return has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS);
}

static bool
is_cancelled(void)
{
	return QueryCancelPending || ProcDiePending;
}

static void
free_table(void *table)
{
	ha_activity_table_free(table);
}

/* The table goes with the current memory context. Raises the fault if there is no table. */
static HaActivityTable *
adopt(HaActivityTable *table, const HaFault *fault)
{
	MemoryContextCallback *callback = palloc(sizeof(MemoryContextCallback));

	*callback = (MemoryContextCallback){.func = free_table, .arg = table};
	MemoryContextRegisterResetCallback(CurrentMemoryContext, callback);
	CHECK_FOR_INTERRUPTS();
	if (table == NULL)
		ereport(ERROR, errcode(ERRCODE_SYSTEM_ERROR), errmsg("%s", fault->text),
				fault->hint[0] != '\0' ? errhint("%s.", fault->hint) : 0);
	return table;
}

static HaActivityResult
run(HaActivityQuery query)
{
	HaActivityResult result;
	HaFault fault;

	query.directory = HA_ACTIVITY_DIRECTORY;
	query.cancelled = is_cancelled;
	(void) ha_activity_query(&query, &result, &fault);
	(void) adopt(result.table, &fault);
	return result;
}

static void
add_utf8(HaRow *row, const char *string)
{
	ha_row_add_text(row, string != NULL ? ha_encoding_from_utf8(string) : NULL);
}

static void
add_time(HaRow *row, int64 ms)
{
	ha_row_add(row, TimestampTzGetDatum(ha_timestamp_of_ms(ms)));
}

static HaActivityQuery
query_of(FunctionCallInfo fcinfo, bool this_database)
{
	HaActivityQuery query = {.kind = ha_activity_kind(TextDatumGetCString(PG_GETARG_DATUM(0))),
							 .from_ms = ha_unix_ms(PG_GETARG_TIMESTAMPTZ(1)),
							 .to_ms = ha_unix_ms(PG_GETARG_TIMESTAMPTZ(2)),
							 .ignore_labels = PG_GETARG_UINT32(3) >> 1,
							 .ignore_id = (PG_GETARG_UINT32(3) & 1) != 0,
							 .step_ms = PG_GETARG_INT64(4)};
	bool restricted = !sees_all() && query.kind != HA_ACTIVITY_LOAD && query.kind != HA_ACTIVITY_DATABASES;

	if (query.kind == HA_ACTIVITY_KINDS || query.kind == HA_ACTIVITY_LISTS || query.kind == HA_ACTIVITY_TEXTS)
		ereport(ERROR, errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("unrecognized kind of history"));
	if (PG_GETARG_TIMESTAMPTZ(1) >= PG_GETARG_TIMESTAMPTZ(2))
		ereport(ERROR, errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("the period must end after it begins"),
				errdetail("It begins at %s and ends at %s.", pstrdup(timestamptz_to_str(PG_GETARG_TIMESTAMPTZ(1))),
						  pstrdup(timestamptz_to_str(PG_GETARG_TIMESTAMPTZ(2)))));
	if (restricted || this_database)
		query.database_oid = psprintf("%u", MyDatabaseId);
	if (ha_report_scope() != NULL && query.kind != HA_ACTIVITY_LOAD)
	{
		const char **labels = palloc0(HA_ACTIVITY_LABELS_MAX * sizeof(char *));

		labels[HA_LABEL_DATABASE] = ha_report_scope();
		query.labels = labels;
	}

	/* As in pg_stat_activity. */
	if (restricted && query.kind == HA_ACTIVITY_LOCKS)
		query.ignore_labels |= 1 << HA_LOCK_CLIENT | 1 << HA_LOCK_STATE | 1 << HA_LOCK_QUERY |
			1 << HA_LOCK_WAITER_QUERY;
	if (restricted && query.kind == HA_ACTIVITY_PLANS)
		query.ignore_labels |= ~0U << HA_PLAN_TEXT;
	if (restricted && query.kind == HA_ACTIVITY_RUNS)
		query.ignore_labels |= ~0U << HA_RUN_TEXT;
	if (query.kind == HA_ACTIVITY_MACHINE && (restricted || ha_report_scope() != NULL))
		ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE), errmsg("permission denied for this kind of history"));
	return query;
}

static int
compare_ids(const void *a, const void *b)
{
	return (*(const int64 *) a > *(const int64 *) b) - (*(const int64 *) a < *(const int64 *) b);
}

static void
set_ids(HaActivityQuery *query, ArrayType *array)
{
	Datum *element;
	bool *null;
	int count;
	int64_t *ids;

	deconstruct_array(array, INT8OID, sizeof(int64), FLOAT8PASSBYVAL, TYPALIGN_DOUBLE, &element, &null, &count);
	query->ids = ids = palloc(sizeof(int64_t) * count);
	for (int i = 0; i < count; i++)
	{
		if (!null[i])
			ids[query->id_count++] = DatumGetInt64(element[i]);
	}
	qsort(ids, query->id_count, sizeof(int64_t), compare_ids);
}

static const HaActivityTable *
read_texts(HaActivityQuery period)
{
	HaFault fault;

	period.directory = HA_ACTIVITY_DIRECTORY;
	return adopt(ha_activity_texts(&period, &fault), &fault);
}

static void
put_row(FunctionCallInfo fcinfo, const HaActivityResult *result, uint32 index, const HaActivityTable *texts)
{
	const HaActivityLayout *layout = &ha_activity_layout[ha_activity_table_kind(result->table)];
	HaActivityRow stored = ha_activity_table_row(result->table, index);
	HaRow labels = {0};
	HaRow values = {0};
	HaRow row = {0};

	for (uint32 i = 0; i < layout->labels; i++)
		add_utf8(&labels, stored.label[i]);
	for (int i = 0; layout->combine[i] != '\0'; i++)
		ha_row_add_int8(&values, stored.value[i]);
	ha_row_add_int8(&row, stored.id);
	ha_row_add(&row,
			   PointerGetDatum(construct_md_array(labels.value, labels.null, 1, &labels.count, (int[]){1}, TEXTOID, -1,
												  false, TYPALIGN_INT)));
	ha_row_add(&row,
			   PointerGetDatum(construct_array(values.value, values.count, INT8OID, sizeof(int64), FLOAT8PASSBYVAL,
											   TYPALIGN_DOUBLE)));
	add_utf8(&row, texts != NULL ? ha_activity_text(texts, stored.id) : NULL);
	add_time(&row, result->since_ms);
	add_time(&row, result->until_ms);
	ha_row_put(fcinfo, &row);
}

static void
put_rows(FunctionCallInfo fcinfo, HaActivityQuery query, bool with_texts)
{
	MemoryContext of_call = AllocSetContextCreate(CurrentMemoryContext, "pg_haops history", ALLOCSET_SMALL_SIZES);
	MemoryContext of_row = AllocSetContextCreate(of_call, "pg_haops row", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(of_call);
	HaActivityResult result = run(query);
	uint32 count = ha_activity_table_count(result.table);
	const HaActivityTable *texts = NULL;

	InitMaterializedSRF(fcinfo, 0);
	if (MyBackendType == B_BACKEND && query.kind != HA_ACTIVITY_LOAD &&
		(ha_shmem == NULL || (query.kind == HA_ACTIVITY_STATEMENTS && !ha_statements_are_counted())))
		ereport(WARNING, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("%s is not in shared_preload_libraries: no samples are taken",
					   ha_shmem == NULL ? "pg_haops" : "pg_stat_statements"),
				errhint("Add the library to shared_preload_libraries, and restart the server."));
	if (with_texts && ha_activity_layout[query.kind].has_texts && !query.ignore_id && count > 0 && sees_all())
		texts = read_texts((HaActivityQuery){.from_ms = result.since_ms, .to_ms = result.until_ms});
	MemoryContextSwitchTo(of_row);
	for (uint32 i = 0; i < count; i++)
	{
		CHECK_FOR_INTERRUPTS();
		put_row(fcinfo, &result, i, texts);
		MemoryContextReset(of_row);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(of_call);
}

/* haops_internal.history() */
Datum
ha_api_history(PG_FUNCTION_ARGS)
{
	put_rows(fcinfo, query_of(fcinfo, PG_GETARG_BOOL(5)), true);
	return (Datum) 0;
}

/* haops_internal.history_of() */
Datum
ha_api_history_of(PG_FUNCTION_ARGS)
{
	HaActivityQuery query = query_of(fcinfo, false);

	set_ids(&query, PG_GETARG_ARRAYTYPE_P(5));
	if (query.id_count == 0)
		query.ids = NULL;
	put_rows(fcinfo, query, false);
	return (Datum) 0;
}

/* haops_internal.history_texts() */
Datum
ha_api_history_texts(PG_FUNCTION_ARGS)
{
	HaActivityQuery period = {.from_ms = ha_unix_ms(PG_GETARG_TIMESTAMPTZ(0)),
							  .to_ms = ha_unix_ms(PG_GETARG_TIMESTAMPTZ(1))};
	const HaActivityTable *texts;

	InitMaterializedSRF(fcinfo, 0);
	set_ids(&period, PG_GETARG_ARRAYTYPE_P(2));
	if (period.id_count == 0 || !sees_all())
		return (Datum) 0;
	texts = read_texts(period);
	for (const int64_t *id = period.ids; id < period.ids + period.id_count; id++)
	{
		HaRow row = {0};

		if (*id == 0 || (id > period.ids && id[-1] == *id) || ha_activity_text(texts, *id) == NULL)
			continue;
		ha_row_add_int8(&row, *id);
		add_utf8(&row, ha_activity_text(texts, *id));
		ha_row_put(fcinfo, &row);
	}
	return (Datum) 0;
}

/* haops_internal.history_member() */
Datum
ha_api_history_member(PG_FUNCTION_ARGS)
{
	if (ha_activity_own_name() == NULL)
		PG_RETURN_NULL();
	return CStringGetTextDatum(ha_encoding_from_utf8(ha_activity_own_name()));
}

/* haops_internal.blockings() */
Datum
ha_api_blockings(PG_FUNCTION_ARGS)
{
	HaBlockings *all = palloc(sizeof(HaBlockings));
	HaUs sampled_us = ha_shmem != NULL ? (HaUs) pg_atomic_read_u64(&ha_recorder_shmem->sampled_us) : 0;

	InitMaterializedSRF(fcinfo, 0);
	if (sampled_us != 0 && ha_clock_boot_us() - sampled_us > STALE_US)
		ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("lock waits have not been sampled for more than a minute"));
	if (sampled_us == 0 ||
		!ha_box_read(&ha_recorder_shmem->blockings_box, ha_recorder_shmem->blockings, all, sizeof(*all)))
		return (Datum) 0;
	for (const HaBlocking *blocking = all->blocking; blocking < all->blocking + all->count; blocking++)
	{
		HaRow row = {0};

		ha_row_add(&row, Int32GetDatum(blocking->pid));
		add_utf8(&row, blocking->gid);
		add_utf8(&row, blocking->database);
		add_utf8(&row, blocking->user);
		add_utf8(&row, blocking->application);
		add_utf8(&row, blocking->target);
		ha_row_add(&row, Int32GetDatum(blocking->blocked));
		add_time(&row, blocking->first_ms);
		add_time(&row, blocking->last_ms);
		ha_row_add_interval(&row, blocking->waited_ms * 1000);
		ha_row_put(fcinfo, &row);
	}
	return (Datum) 0;
}
