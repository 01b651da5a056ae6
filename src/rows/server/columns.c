/*
 * columns.c: see columns.h.
 */
#include "runtime/server/compat.h"

#include "rows/server/columns.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xlog.h"
#include "catalog/pg_index.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteHandler.h"
#include "rows/server/long_values.h"
#include "rows/server/summary.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

static Bitmapset *
find_dropped(const HaWork *work, Oid table)
{
	Bitmapset *dropped = NULL;
	ListCell *cell;

	foreach (cell, work->dropped)
	{
		const HaDroppedColumn *column = lfirst(cell);

		if (column->table == table)
			dropped = bms_add_member(dropped, column->number);
	}
	return dropped;
}

static bool
can_be_key(HeapTuple row, TupleDesc descriptor, const Bitmapset *dropped)
{
	Form_pg_index index = (Form_pg_index) GETSTRUCT(row);
	bool ok = index->indisunique && index->indisvalid && heap_attisnull(row, Anum_pg_index_indpred, NULL);

	for (int i = 0; ok && i < index->indnkeyatts; i++)
	{
		AttrNumber number = index->indkey.values[i];

		ok = number > 0 && TupleDescAttr(descriptor, number - 1)->attnotnull &&
			!TupleDescAttr(descriptor, number - 1)->attgenerated && !bms_is_member(number, dropped);
	}
	return ok;
}

static Bitmapset *
find_key(Relation table, const Bitmapset *dropped)
{
	Bitmapset *key = NULL;
	ListCell *cell;

	foreach (cell, RelationGetIndexList(table))
	{
		HeapTuple row = SearchSysCache1(INDEXRELID, ObjectIdGetDatum(lfirst_oid(cell)));
		Form_pg_index index = (Form_pg_index) GETSTRUCT(row);

		if ((key == NULL || index->indisprimary) && can_be_key(row, RelationGetDescr(table), dropped))
		{
			key = NULL;
			for (int i = 0; i < index->indnkeyatts; i++)
				key = bms_add_member(key, index->indkey.values[i]);
		}
		ReleaseSysCache(row);
	}
	return key;
}

/* A number from a sequence, or a UUID, is not given to another row after its row is gone. */
static bool
can_be_used_again(Relation table, const Bitmapset *key)
{
	for (int number = -1; (number = bms_next_member(key, number)) >= 0;)
	{
		Oid type = getBaseType(TupleDescAttr(RelationGetDescr(table), number - 1)->atttypid);

		if ((type == UUIDOID && bms_num_members(key) == 1) ||
			contain_volatile_functions(build_column_default(table, number)))
			return false;
	}
	return true;
}

static void
add_column(HaColumns *columns, const FormData_pg_attribute *attribute, bool differs)
{
	HaColumn *column = &columns->column[columns->count++];
	Oid output;
	bool is_varlena;

	memcpy(&column->attribute, attribute, ATTRIBUTE_FIXED_PART_SIZE);
	getTypeOutputInfo(attribute->atttypid, &output, &is_varlena);
	fmgr_info(output, &column->output);
	column->differs = differs;
}

HaColumns
ha_columns_list(const HaWork *work, Oid table, HaPass pass)
{
	Relation relation = table_open(table, AccessShareLock);
	TupleDesc descriptor = RelationGetDescr(relation);
	Bitmapset *dropped = find_dropped(work, table);
	Bitmapset *key = find_key(relation, dropped);
	HaColumns columns = {work, table, pass, palloc0(descriptor->natts * sizeof(HaColumn))};

	for (int number = -1; (number = bms_next_member(key, number)) >= 0;)
		add_column(&columns, TupleDescAttr(descriptor, number - 1), false);
	columns.key_count = columns.count;
	columns.needs_all = key == NULL || (pass == HA_PASS_DROPPED && can_be_used_again(relation, key));
	for (int number = 1; number <= descriptor->natts; number++)
	{
		Form_pg_attribute attribute = TupleDescAttr(descriptor, number - 1);
		bool is_dropped = bms_is_member(number, dropped);

		if (!attribute->attisdropped && !attribute->attgenerated && !bms_is_member(number, key) &&
			(!is_dropped || pass == HA_PASS_DROPPED))
			add_column(&columns, attribute, is_dropped);
	}
	table_close(relation, AccessShareLock);
	return columns;
}

AttrNumber *
ha_columns_map(const HaColumns *columns, Oid partition)
{
	AttrNumber *map = MemoryContextAlloc(columns->work->context, columns->count * sizeof(AttrNumber));

	for (int i = 0; i < columns->count; i++)
		map[i] = get_attnum(partition, NameStr(columns->column[i].attribute.attname));
	return map;
}

HaRow
ha_columns_deform(const HaColumns *columns, const AttrNumber *map, HeapTuple tuple, TupleDesc descriptor)
{
	HaRow stored = {palloc(descriptor->natts * sizeof(Datum)), palloc(descriptor->natts * sizeof(bool))};
	HaRow row = {palloc(columns->count * sizeof(Datum)), palloc(columns->count * sizeof(bool))};

	heap_deform_tuple(tuple, descriptor, stored.value, stored.is_null);
	for (int i = 0; i < columns->count; i++)
	{
		row.value[i] = stored.value[map[i] - 1];
		row.is_null[i] = stored.is_null[map[i] - 1];
	}
	return row;
}

HaRow
ha_columns_of_version(const HaColumns *columns, HaRowVersion version)
{
	if (version.tuple == NULL)
		return (HaRow){0};
	if (version.file->columns == NULL)
		version.file->columns = ha_columns_map(columns, version.file->oid);
	return ha_columns_deform(columns, version.file->columns, version.tuple, version.file->descriptor);
}

static Datum
value_of(const HaColumns *columns, HaRow row, int index)
{
	if (columns->column[index].attribute.attlen == -1)
		return ha_long_values_resolve(columns->work, row.value[index]);
	return row.value[index];
}

/* The same long value can be stored twice, or in two ways. */
static bool
is_same(const HaColumns *columns, HaRow before, HaRow after, int index)
{
	const FormData_pg_attribute *attribute = &columns->column[index].attribute;

	if (before.is_null[index] || after.is_null[index])
		return before.is_null[index] == after.is_null[index];
	if (datumIsEqual(before.value[index], after.value[index], attribute->attbyval, attribute->attlen))
		return true;
	return attribute->attlen == -1 &&
		datum_image_eq(value_of(columns, before, index), value_of(columns, after, index), false, -1);
}

bool
ha_columns_compare(HaColumns *columns, HaRow before, HaRow after)
{
	bool differs = false;

	for (int i = 0; i < columns->count; i++)
	{
		if (!is_same(columns, before, after, i))
			columns->column[i].differs = differs = true;
	}
	return differs;
}

bool
ha_columns_is_needed(const HaColumns *columns, int index)
{
	return columns->needs_all || index < columns->key_count || columns->column[index].differs;
}

char *
ha_columns_table_literal(Oid table)
{
	return quote_literal_cstr(
		quote_qualified_identifier(get_namespace_name(get_rel_namespace(table)), get_rel_name(table)));
}

static const char *
boolean_of(bool value)
{
	return value ? "true" : "false";
}

static char *
type_literal(Oid type, int32 modifier)
{
	return quote_literal_cstr(format_type_extended(type, modifier, FORMAT_TYPE_TYPEMOD_GIVEN));
}

void
ha_columns_write_head(const HaColumns *columns, bool adds_or_removes, FILE *out)
{
	uint32 number = ha_summary_next_section();
	int place = 0;

	fprintf(out, "\n-- %s\nINSERT INTO pg_temp.haops_section VALUES (%u, %s, %d, %s, %d);\n",
			ha_summary_name_of(columns->table), number, ha_columns_table_literal(columns->table), columns->key_count,
			boolean_of(adds_or_removes), columns->pass);
	fprintf(out, "INSERT INTO pg_temp.haops_identity VALUES (%u, " INT64_FORMAT ", %u, %u);\n", number,
			(int64) GetSystemIdentifier(), MyDatabaseId, columns->table);
	for (int i = 0; i < columns->count; i++)
	{
		const FormData_pg_attribute *attribute = &columns->column[i].attribute;

		if (ha_columns_is_needed(columns, i))
			fprintf(out, "INSERT INTO pg_temp.haops_column VALUES (%u, %d, %s, %s, %s, %s);\n", number, ++place,
					quote_literal_cstr(NameStr(attribute->attname)), type_literal(attribute->atttypid, -1),
					type_literal(attribute->atttypid, attribute->atttypmod), boolean_of(columns->column[i].differs));
	}
	fprintf(out, "CREATE TEMP TABLE haops_rows_%u (LIKE pg_temp.haops_rows);\nCOPY pg_temp.haops_rows_%u FROM stdin;\n",
			number, number);
}

/* The text is escaped twice: as an element of an array, and as a field of COPY. */
static void
write_element(FILE *out, const char *text)
{
	static const char special[] = "\\\"\n\r\t";
	static const char *const escaped[] = {"\\\\\\\\", "\\\\\"", "\\n", "\\r", "\\t"};

	fputc('"', out);
	for (size_t plain; *text != '\0'; text += plain + (text[plain] != '\0'))
	{
		plain = strcspn(text, special);
		(void) fwrite(text, 1, plain, out); /* The file remembers an error. */
		if (text[plain] != '\0')
			fputs(escaped[strchr(special, text[plain]) - special], out);
	}
	fputc('"', out);
}

void
ha_columns_write_row(const HaColumns *columns, HaRow row, FILE *out)
{
	const char *separator = "";

	if (row.value == NULL)
	{
		fputs("\t\\N", out);
		return;
	}
	fputs("\t{", out);
	for (int i = 0; i < columns->count; i++)
	{
		if (!ha_columns_is_needed(columns, i))
			continue;
		fputs(separator, out);
		separator = ",";
		if (row.is_null[i])
			fputs("NULL", out);
		else
			write_element(out, OutputFunctionCall(&columns->column[i].output, value_of(columns, row, i)));
	}
	fputc('}', out);
}
