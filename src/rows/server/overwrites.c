/*
 * overwrites.c: see overwrites.h.
 */
#include "runtime/server/compat.h"

#include "rows/server/overwrites.h"

#include "access/transam.h"
#include "utils/datum.h"

typedef struct Overwrites
{
	uint32 row;
	uint32 latest[FLEXIBLE_ARRAY_MEMBER]; /* For each column, this is the last change of another that has written it. */
} Overwrites;

/* A transaction that is still running at the end of the range may commit later. */
static uint32
next_overwrite(const HaWork *work, const HaChangedTable *table, uint32 after)
{
	uint32 number = table->head;

	if (work->direction == HA_ROWS_REDO)
		return 0;
	if (after != 0)
		number = ha_work_change(work, after)->next;
	for (; number != 0; number = ha_work_change(work, number)->next)
	{
		const HaChange *change = ha_work_change(work, number);

		CHECK_FOR_INTERRUPTS();
		if (change->commit == 0 && change->follows_export && !TransactionIdDidAbort(change->xid))
			break;
	}
	return number;
}

void
ha_overwrites_want(const HaWork *work, const HaChangedTable *table)
{
	for (uint32 number = 0; (number = next_overwrite(work, table, number)) != 0;)
	{
		ha_versions_want(work, number, HA_SIDE_OLD);
		ha_versions_want(work, number, HA_SIDE_NEW);
	}
}

/* An update that leaves a long value alone keeps its pointer, so the pieces are not needed. */
static bool
is_kept(const HaColumns *columns, HaRow before, HaRow after, int index)
{
	const FormData_pg_attribute *attribute = &columns->column[index].attribute;

	if (before.is_null[index] || after.is_null[index])
		return before.is_null[index] == after.is_null[index];
	return datumIsEqual(before.value[index], after.value[index], attribute->attbyval, attribute->attlen);
}

static void
note_change(const HaColumns *columns, uint32 number, Overwrites *row)
{
	HaRow before = ha_columns_of_version(columns, ha_versions_fetch(columns->work, number, HA_SIDE_OLD));
	HaRow after = ha_columns_of_version(columns, ha_versions_fetch(columns->work, number, HA_SIDE_NEW));
	bool is_same_row = before.value != NULL && after.value != NULL;

	for (int i = 0; is_same_row && i < columns->key_count; i++)
		is_same_row = is_kept(columns, before, after, i);
	for (int i = 0; i < columns->count; i++)
	{
		if (!is_same_row || !is_kept(columns, before, after, i))
			row->latest[i] = number;
	}
}

HTAB *
ha_overwrites_find(const HaColumns *columns, const HaChangedTable *table)
{
	size_t list_bytes = columns->count * sizeof(uint32);
	HASHCTL about = {.keysize = sizeof(uint32), .entrysize = sizeof(Overwrites) + list_bytes};
	HTAB *overwrites = hash_create("pg_haops overwritten rows", 64, &about, HASH_ELEM | HASH_BLOBS);
	MemoryContext of_row = AllocSetContextCreate(CurrentMemoryContext, "pg_haops row", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(of_row);

	for (uint32 number = 0; (number = next_overwrite(columns->work, table, number)) != 0;)
	{
		bool found;
		Overwrites *row = hash_search(overwrites, &ha_work_change(columns->work, number)->row, HASH_ENTER, &found);

		if (!found)
			memset(row->latest, 0, list_bytes);
		note_change(columns, number, row);
		MemoryContextReset(of_row);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(of_row);
	return overwrites;
}

void
ha_overwrites_write(HTAB *overwrites, const HaColumns *columns, uint32 step, FILE *out)
{
	const Overwrites *row = hash_search(overwrites, &ha_work_change(columns->work, step)->row, HASH_FIND, NULL);
	char separator = '{';
	int place = 0;

	fputc('\t', out);
	for (int i = 0; row != NULL && i < columns->count; i++)
	{
		if (!ha_columns_is_needed(columns, i))
			continue;
		place++;
		if (row->latest[i] < step)
			continue;
		fprintf(out, "%c%d", separator, place);
		separator = ',';
	}
	if (separator == '{')
		fputs("\\N", out);
	else
		fputc('}', out);
}
