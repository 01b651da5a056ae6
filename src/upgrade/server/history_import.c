/*
 * history_import.c: copies the rows of a query into the activity history.
 *
 * A rollback does not undo it, but a second import from the same origin adds only what is newer.
 */
#include "runtime/server/compat.h"

#include "activity/query.h"
#include "activity/segment.h"
#include "activity/server/replicate.h"
#include "executor/spi.h"
#include "inspect/server/history/writer.h"
#include "runtime/server/encoding.h"
#include "runtime/server/sql_function.h"
#include "utils/builtins.h"

#define FETCH_ROWS 1000

HA_SQL_FUNCTION(ha_api_history_import);

typedef struct Import
{
	const char *origin;
	HaActivityBlock block;
	HaActivityTable *table; /* its rows so far */
} Import;

/* The old rows go with the commit, so each finished segment is made durable. */
static void
store(Import *import, int64 next_to_ms)
{
	HaActivitySegment segment = ha_activity_segment(import->origin, import->block.kind, import->block.to_ms);
	void *data = ha_activity_block_encode(import->table, &import->block);
	bool ok = data != NULL && ha_activity_receive(HA_ACTIVITY_DIRECTORY, import->origin, data, import->block.size);

	if (ok)
		ha_activity_log(import->origin, data, import->block.size);
	free(data);
	if (!ok)
		ereport(ERROR, errcode_for_file_access(),
				errmsg("could not write to directory \"%s\": %m", HA_ACTIVITY_DIRECTORY));
	ha_activity_table_free(import->table);
	import->table = NULL;
	if (next_to_ms > ha_activity_segment_end_ms(&segment))
	{
		(void) fsync_fname_ext(ha_activity_segment_path(HA_ACTIVITY_DIRECTORY, &segment).text, false, false, LOG);
		(void) fsync_fname_ext(HA_ACTIVITY_DIRECTORY, true, false, ERROR);
	}
}

/* Of a bigint or a timestamptz. */
static int64
number_at(HeapTuple tuple, int column)
{
	bool null;
	Datum value = SPI_getbinval(tuple, SPI_tuptable->tupdesc, column, &null);

	return null ? 0 : DatumGetInt64(value);
}

static void
add_row(Import *import, HeapTuple tuple)
{
	const HaActivityLayout *layout = &ha_activity_layout[import->block.kind];
	int64 to_ms = ha_unix_ms(number_at(tuple, 2));
	HaActivityRow row = {.id = number_at(tuple, 3)};
	int column = 4;

	if (import->table != NULL && to_ms != import->block.to_ms)
		store(import, to_ms);
	if (import->table == NULL)
		import->table = ha_activity_table_new(import->block.kind);
	import->block.from_ms = Min(ha_unix_ms(number_at(tuple, 1)), to_ms - 1);
	import->block.to_ms = to_ms;
	for (uint32 i = 0; i < layout->labels; i++)
	{
		char *label = SPI_getvalue(tuple, SPI_tuptable->tupdesc, column++);

		if (label != NULL && import->block.kind == HA_ACTIVITY_TEXTS)
			row.label[i] = ha_recorder_query(label, MyDatabaseId, HA_REDACT_NORMALIZED);
		else
			row.label[i] = label != NULL ? ha_encoding_name_to_utf8(label, MyDatabaseId) : NULL;
	}
	for (int i = 0; layout->combine[i] != '\0' && column <= SPI_tuptable->tupdesc->natts; i++)
		row.value[i] = number_at(tuple, column++);
	if (import->table == NULL || !ha_activity_table_add(import->table, &row))
		ereport(ERROR, errcode(ERRCODE_OUT_OF_MEMORY), errmsg("out of memory"));
}

/* (kind, origin, query). The query returns from, to, id, the labels and the values, ordered by "to". */
Datum
ha_api_history_import(PG_FUNCTION_ARGS)
{
	MemoryContext of_fetch = AllocSetContextCreate(CurrentMemoryContext, "pg_haops import", ALLOCSET_DEFAULT_SIZES);
	Import import = {.origin = TextDatumGetCString(PG_GETARG_DATUM(1)),
					 .block.kind = ha_activity_kind(TextDatumGetCString(PG_GETARG_DATUM(0)))};
	Portal cursor;

	if (import.block.kind == HA_ACTIVITY_KINDS)
		elog(ERROR, "unrecognized kind of history");
	SPI_connect();
	cursor = SPI_cursor_open_with_args(NULL, TextDatumGetCString(PG_GETARG_DATUM(2)), 0, NULL, NULL, NULL, true,
									   CURSOR_OPT_NO_SCROLL);
	do
	{
		MemoryContext caller;

		SPI_cursor_fetch(cursor, true, FETCH_ROWS);
		caller = MemoryContextSwitchTo(of_fetch);
		for (uint64 i = 0; i < SPI_processed; i++)
			add_row(&import, SPI_tuptable->vals[i]);
		MemoryContextSwitchTo(caller);
		MemoryContextReset(of_fetch);
		SPI_freetuptable(SPI_tuptable);
	} while (SPI_processed > 0);
	if (import.table != NULL)
		store(&import, PG_INT64_MAX);
	SPI_cursor_close(cursor);
	SPI_finish();
	PG_RETURN_VOID();
}
