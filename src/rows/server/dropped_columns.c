/*
 * dropped_columns.c: see dropped_columns.h.
 */
#include "runtime/server/compat.h"

#include "rows/server/dropped_columns.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/relation.h"
#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/pg_description.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "executor/spi.h"
#include "rows/server/columns.h"
#include "rows/server/needs.h"
#include "rows/server/summary.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/ruleutils.h"

#define NAMES_SIZE 1000

/* These are the columns of the query's result. */
#define RESULT_OBJECT 1
#define RESULT_TABLE 2
#define RESULT_IS_LATE 3
#define RESULT_INDEX 4
#define RESULT_STATEMENT 5

static const char query[] = {
#embed "build/embedded/rows/scripts/dropped_columns.sql"
	, '\0'};

static List *objects;	 /* The script makes the objects with these OIDs again. */
static List *statements; /* These lines of the script fill haops_statement. */

bool
ha_dropped_columns_is_drop(HeapTuple before, HeapTuple after)
{
	char kind;

	if (before == NULL || after == NULL || ((Form_pg_attribute) GETSTRUCT(before))->attisdropped ||
		!((Form_pg_attribute) GETSTRUCT(after))->attisdropped)
		return false;
	kind = get_rel_relkind(((Form_pg_attribute) GETSTRUCT(before))->attrelid);
	return kind == RELKIND_RELATION || kind == RELKIND_PARTITIONED_TABLE;
}

void
ha_dropped_columns_add(HaWork *work, HeapTuple before)
{
	Form_pg_attribute attribute = (Form_pg_attribute) GETSTRUCT(before);
	MemoryContext caller;
	HaDroppedColumn *column;

	if (attribute->attgenerated || attribute->attidentity || !heap_attisnull(before, Anum_pg_attribute_attacl, NULL))
		return;
	caller = MemoryContextSwitchTo(work->context);
	column = palloc(sizeof(*column));
	*column = (HaDroppedColumn){attribute->attrelid, attribute->attnum};
	work->dropped = lappend(work->dropped, column);
	MemoryContextSwitchTo(caller);
}

static bool
has_column(const HaWork *work, Oid table, int number)
{
	ListCell *cell;

	foreach (cell, work->dropped)
	{
		const HaDroppedColumn *column = lfirst(cell);

		if (column->table == table && column->number == number)
			return true;
	}
	return false;
}

/* A partition's values are in the section of its table. */
static List *
list_tables(const HaWork *work, bool with_partitions)
{
	List *tables = NIL;
	ListCell *cell;

	foreach (cell, work->dropped)
	{
		const HaDroppedColumn *column = lfirst(cell);

		if (with_partitions || !get_rel_relispartition(column->table))
			tables = list_append_unique_oid(tables, column->table);
	}
	return tables;
}

bool
ha_dropped_columns_has_table(const HaWork *work, Oid table)
{
	return list_member_oid(list_tables(work, true), table);
}

static void
take_result(HeapTuple row, TupleDesc descriptor)
{
	bool is_null;
	Oid index = DatumGetObjectId(SPI_getbinval(row, descriptor, RESULT_INDEX, &is_null));
	char *statement = SPI_getvalue(row, descriptor, RESULT_STATEMENT);

	/* The function of SQL would leave out the tablespace, and the partitions of the index. */
	if (OidIsValid(index))
		statement = pg_get_indexdef_string(index);
	objects = lappend_oid(objects, DatumGetObjectId(SPI_getbinval(row, descriptor, RESULT_OBJECT, &is_null)));
	if (statement == NULL)
		return;
	statements = lappend(statements,
						 psprintf("INSERT INTO pg_temp.haops_statement VALUES (%d, %s, '%s', %s);\n",
								  list_length(statements) + 1,
								  ha_columns_table_literal(
									  DatumGetObjectId(SPI_getbinval(row, descriptor, RESULT_TABLE, &is_null))),
								  SPI_getvalue(row, descriptor, RESULT_IS_LATE), quote_literal_cstr(statement)));
}

static void
find_dependents(const HaWork *work)
{
	Oid types[] = {OIDARRAYOID, INT2ARRAYOID};
	ArrayBuildState *tables = NULL;
	ArrayBuildState *numbers = NULL;
	Datum arguments[lengthof(types)];
	ListCell *cell;

	foreach (cell, work->dropped)
	{
		const HaDroppedColumn *column = lfirst(cell);

		tables = accumArrayResult(tables, ObjectIdGetDatum(column->table), false, OIDOID, work->context);
		numbers = accumArrayResult(numbers, Int16GetDatum(column->number), false, INT2OID, work->context);
	}
	arguments[0] = makeArrayResult(tables, work->context);
	arguments[1] = makeArrayResult(numbers, work->context);
	SPI_connect();
	if (SPI_execute_with_args(query, lengthof(types), types, arguments, NULL, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not read the definitions of the dropped columns");
	MemoryContextSwitchTo(work->context);
	for (uint64 i = 0; i < SPI_processed; i++)
		take_result(SPI_tuptable->vals[i], SPI_tuptable->tupdesc);
	SPI_finish();
}

void
ha_dropped_columns_plan(const HaWork *work)
{
	ListCell *cell;

	if (work->dropped == NIL)
		return;
	foreach (cell, list_tables(work, false))
	{
		if (ha_columns_list(work, lfirst_oid(cell), HA_PASS_DROPPED).key_count == 0)
			ha_work_hinder(work, work->commit_count, HA_OBSTACLE_DEFINITIONS,
						   psprintf("it has dropped a column of %s, which has no key to find the rows by",
									ha_summary_name_of(lfirst_oid(cell))));
	}
	find_dependents(work);
}

/* Each catalog that describes a default, a constraint, a trigger or an index begins with the OID of that object. */
bool
ha_dropped_columns_explain(const HaWork *work, Oid catalog, HeapTuple before, HeapTuple after)
{
	Oid subject = *(const Oid *) GETSTRUCT(before);

	if (catalog == DescriptionRelationId)
		return after == NULL &&
			(has_column(work, subject, ((Form_pg_description) GETSTRUCT(before))->objsubid) ||
			 list_member_oid(objects, subject));
	if (catalog == AttributeRelationId && has_column(work, subject, ((Form_pg_attribute) GETSTRUCT(before))->attnum))
		return true;
	return after == NULL && OidIsValid(subject) && list_member_oid(objects, subject);
}

/* The loader adds the columns without values. So a step expects nulls, and a row that had only nulls needs none. */
static bool
write_row(const HaColumns *columns, HaRow row, uint64 id, FILE *out)
{
	HaRow empty = {row.value, palloc(columns->count * sizeof(bool))};
	bool has_values = false;

	for (int i = 0; i < columns->count; i++)
	{
		empty.is_null[i] = columns->column[i].differs || row.is_null[i];
		has_values |= columns->column[i].differs && !row.is_null[i];
	}
	if (!has_values)
		return false;
	fprintf(out, UINT64_FORMAT "\t0\t1", id);
	ha_columns_write_row(columns, empty, out);
	ha_columns_write_row(columns, row, out);
	fputs("\t\\N\n", out);
	return true;
}

/* The scan of a system table reads any table, by the catalog's snapshot, and runs no code of the table's owner. */
static void
write_rows(const HaColumns *columns, Oid partition, uint64 *count, FILE *out)
{
	Relation relation = table_open(partition, AccessShareLock);
	const AttrNumber *map = ha_columns_map(columns, partition);
	MemoryContext of_row = AllocSetContextCreate(CurrentMemoryContext, "pg_haops row", ALLOCSET_DEFAULT_SIZES);
	SysScanDesc scan = systable_beginscan(relation, InvalidOid, false, NULL, 0, NULL);
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		MemoryContext caller = MemoryContextSwitchTo(of_row);

		CHECK_FOR_INTERRUPTS();
		if (write_row(columns, ha_columns_deform(columns, map, tuple, RelationGetDescr(relation)), *count + 1, out))
			++*count;
		MemoryContextSwitchTo(caller);
		MemoryContextReset(of_row);
	}
	systable_endscan(scan);
	MemoryContextDelete(of_row);
	table_close(relation, AccessShareLock);
}

/* Rows that the section identifies by their key alone rely on its sequence. */
static void
write_sequences(const HaColumns *columns, FILE *out)
{
	ListCell *cell;

	if (columns->needs_all)
		return;
	foreach (cell, getOwnedSequences(columns->table))
	{
		Relation sequence = relation_open(lfirst_oid(cell), AccessShareLock);

		fprintf(out, "INSERT INTO pg_temp.haops_owned VALUES (%u, %u, %u);\n", ha_summary_next_section(),
				RelationGetRelid(sequence), sequence->rd_rel->relfilenode);
		relation_close(sequence, AccessShareLock);
	}
}

static void
write_section(const HaWork *work, Oid table, FILE *out)
{
	HaColumns columns = ha_columns_list(work, table, HA_PASS_DROPPED);
	HaText names = ha_text(palloc(NAMES_SIZE), NAMES_SIZE);
	List *partitions = list_make1_oid(table);
	uint64 count = 0;
	ListCell *cell;

	if (get_rel_relkind(table) == RELKIND_PARTITIONED_TABLE)
		partitions = find_all_inheritors(table, NoLock, NULL);
	ha_needs_note_tables(work, partitions);
	write_sequences(&columns, out);
	ha_columns_write_head(&columns, false, out);
	foreach (cell, partitions)
	{
		if (get_rel_relkind(lfirst_oid(cell)) == RELKIND_RELATION)
			write_rows(&columns, lfirst_oid(cell), &count, out);
	}
	fputs("\\.\n", out);
	for (int i = columns.key_count; i < columns.count; i++)
	{
		if (!columns.column[i].differs)
			continue;
		if (names.length > 0)
			ha_text_add(&names, ", ");
		ha_text_add(&names, "column ");
		ha_summary_add_name(&names, quote_identifier(NameStr(columns.column[i].attribute.attname)));
	}
	ha_summary_add_columns(table, names.bytes, count);
}

void
ha_dropped_columns_write(const HaWork *work, FILE *out)
{
	ListCell *cell;

	if (work->dropped == NIL)
		return;
	fputs("\n-- These statements bring back the dropped columns.\n", out);
	foreach (cell, statements)
		fputs(lfirst(cell), out);
	foreach (cell, list_tables(work, false))
		write_section(work, lfirst_oid(cell), out);
}
