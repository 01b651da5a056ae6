/*
 * tables.c: the source of haops.table_stats: sizes of all tables with TOAST and indexes, from two passes over the
 * catalog.
 */
#include "runtime/server/compat.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/partition.h"
#include "inspect/server/oidmap.h"
#include "runtime/server/row.h"
#include "inspect/server/sizes.h"
#include "catalog/pg_index.h"
#include "funcapi.h"
#include "runtime/server/sql_function.h"
#include "inspect/server/tables.h"
#include "utils/hsearch.h"

HA_SQL_FUNCTION(ha_api_table_sizes);

/* A relation, and what its indexes take. */
typedef struct TableEntry
{
	Oid oid;
	Oid toast;
	int64 bytes; /* -1 = unknown */
	int64 index_bytes;
	int32 indexes;
	char kind;
	bool is_partition;
} TableEntry;

typedef struct Tables
{
	HaOidMap *places;
	TableEntry *entry;
	uint32 count;
	uint32 room;
} Tables;

static TableEntry *
add(Tables *tables, Oid relation)
{
	uint32 *place = ha_oidmap_at(tables->places, relation);

	if (*place == 0)
	{
		if (tables->count == tables->room)
		{
			tables->room *= 2;
			tables->entry = repalloc_huge(tables->entry, sizeof(TableEntry) * tables->room);
		}
		*place = ++tables->count;
	}
	return &tables->entry[*place - 1];
}

/* NULL when it is not among them. */
static TableEntry *
find(const Tables *tables, Oid relation)
{
	uint32 place = ha_oidmap_find(tables->places, relation);

	return place != 0 ? &tables->entry[place - 1] : NULL;
}

static void
read_relations(Tables *tables, const HaSizes *sizes)
{
	Relation catalog = table_open(RelationRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(catalog, InvalidOid, false, NULL, 0, NULL);
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_class class = (Form_pg_class) GETSTRUCT(tuple);
		TableEntry *entry;

		if (!RELKIND_HAS_STORAGE(class->relkind) || class->relpersistence == RELPERSISTENCE_TEMP)
			continue;
		entry = add(tables, class->oid);
		entry->oid = class->oid;
		entry->kind = class->relkind;
		entry->is_partition = class->relispartition;
		entry->toast = class->reltoastrelid;
		entry->bytes = ha_sizes_of(sizes, class->oid, class);
		entry->index_bytes = 0;
		entry->indexes = 0;
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
}

static void
add_indexes(const Tables *tables)
{
	Relation catalog = table_open(IndexRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(catalog, InvalidOid, false, NULL, 0, NULL);
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_index form = (Form_pg_index) GETSTRUCT(tuple);
		TableEntry *index = find(tables, form->indexrelid);
		TableEntry *owner = find(tables, form->indrelid);

		if (index == NULL || owner == NULL)
			continue;
		owner->indexes++;
		owner->index_bytes += Max(index->bytes, 0);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
}

static Tables
read_tables(void)
{
	Tables tables = {.room = 4096};

	tables.places = ha_oidmap_create();
	tables.entry = palloc(sizeof(TableEntry) * tables.room);
	read_relations(&tables, ha_sizes_read());
	add_indexes(&tables);
	return tables;
}

static bool
is_table(const TableEntry *entry)
{
	return (entry->kind == RELKIND_RELATION || entry->kind == RELKIND_MATVIEW) && entry->bytes >= 0;
}

static int
largest_first(const ListCell *a, const ListCell *b)
{
	int64 first = ((const HaTableSize *) lfirst(a))->bytes;
	int64 second = ((const HaTableSize *) lfirst(b))->bytes;

	return (first < second) - (first > second);
}

List *
ha_tables_by_size(void)
{
	HASHCTL control = {.keysize = sizeof(Oid), .entrysize = sizeof(HaTableSize), .hcxt = CurrentMemoryContext};
	HTAB *roots = hash_create("pg_haops table sizes", 256, &control, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	Tables tables = read_tables();
	List *sizes = NIL;

	for (const TableEntry *table = tables.entry; table < tables.entry + tables.count; table++)
	{
		const TableEntry *toast = OidIsValid(table->toast) ? find(&tables, table->toast) : NULL;
		List *above;
		HaTableSize *size;
		bool found;

		if (!is_table(table))
			continue;
		above = table->is_partition ? get_partition_ancestors(table->oid) : NIL;
		size = hash_search(roots, &(Oid){above != NIL ? llast_oid(above) : table->oid}, HASH_ENTER, &found);
		size->bytes = (found ? size->bytes : 0) + table->bytes + table->index_bytes +
			(toast != NULL ? Max(toast->bytes, 0) + toast->index_bytes : 0);
		sizes = found ? sizes : lappend(sizes, size);
	}
	list_sort(sizes, largest_first);
	return sizes;
}

/* haops_internal.table_sizes() */
Datum
ha_api_table_sizes(PG_FUNCTION_ARGS)
{
	Tables tables = read_tables();

	InitMaterializedSRF(fcinfo, 0);
	for (uint32 i = 0; i < tables.count; i++)
	{
		const TableEntry *table = &tables.entry[i];
		const TableEntry *toast = OidIsValid(table->toast) ? find(&tables, table->toast) : NULL;
		HaRow row = {0};

		if (!is_table(table))
			continue;
		ha_row_add(&row, ObjectIdGetDatum(table->oid));
		ha_row_add_int8(&row, table->bytes);
		if (toast != NULL)
			ha_row_add_int8(&row, Max(toast->bytes, 0) + toast->index_bytes);
		else
			ha_row_add_null(&row);
		ha_row_add_int8(&row, table->index_bytes);
		ha_row_add(&row, Int32GetDatum(table->indexes));
		ha_row_put(fcinfo, &row);
	}
	return (Datum) 0;
}
