/*
 * name.c: chooses the name of an index that a view suggests.
 *
 * The name is made of the table's and the columns'. It gets a hash if another index could get the same words.
 */
#include "runtime/server/compat.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_attribute.h"
#include "catalog/pg_class.h"
#include "common/hashfn.h"
#include "mb/pg_wchar.h"
#include "runtime/server/sql_function.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#define WORDS_BYTES (NAMEDATALEN - 17) /* The rest is for the hash, the suffix and a number. */
#define NUMBERS_MAX 100

HA_SQL_FUNCTION(ha_api_index_name);

/* The table orders_a with the column b has the same words as orders with a and b. */
static bool
resembles_table(const char *words, size_t from, Oid namespace)
{
	for (const char *at = words + from; (at = strchr(at, '_')) != NULL; at++)
	{
		Oid table = get_relname_relid(pnstrdup(words, at - words), namespace);

		if (OidIsValid(table) &&
			(get_rel_relkind(table) == RELKIND_RELATION || get_rel_relkind(table) == RELKIND_PARTITIONED_TABLE))
			return true;
	}
	return false;
}

/* The column a_b has the same words as the columns a and b. */
static bool
resembles_column(Oid table, const char *columns, const char *words)
{
	Relation catalog = table_open(AttributeRelationId, AccessShareLock);
	bool found = false;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple row;

	ScanKeyInit(&key, Anum_pg_attribute_attrelid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(table));
	scan = systable_beginscan(catalog, AttributeRelidNumIndexId, true, NULL, 1, &key);
	while (!found && HeapTupleIsValid(row = systable_getnext(scan)))
	{
		const char *name = NameStr(((Form_pg_attribute) GETSTRUCT(row))->attname);

		found = strstr(columns, name) == NULL && strstr(words, name) != NULL;
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return found;
}

/* haops_internal.index_name(oid, name, text) */
Datum
ha_api_index_name(PG_FUNCTION_ARGS)
{
	Oid namespace = PG_GETARG_OID(0);
	const char *table = NameStr(*PG_GETARG_NAME(1));
	const char *columns = TextDatumGetCString(PG_GETARG_DATUM(2));
	const char *hashed = psprintf("%s%s", table, columns);
	size_t first_column = strlen(table) + 1;
	StringInfoData words;

	initStringInfo(&words);
	appendStringInfo(&words, "%s_", table);
	for (const char *at = columns; *at != '\0'; at++)
	{
		if (at[0] == ',' && at[1] == ' ')
		{
			appendStringInfoChar(&words, '_');
			at++;
		}
		else if (*at != '"')
			appendStringInfoChar(&words, *at);
	}
	if (words.len > WORDS_BYTES || resembles_table(words.data, first_column, namespace) ||
		resembles_column(get_relname_relid(table, namespace), columns, words.data + first_column))
	{
		words.len = pg_mbcliplen(words.data, words.len, WORDS_BYTES);
		appendStringInfo(&words, "_%x", hash_bytes((const unsigned char *) hashed, (int) strlen(hashed)));
	}
	for (int i = 0; i < NUMBERS_MAX; i++)
	{
		const char *name = i == 0 ? psprintf("%s_idx", words.data) : psprintf("%s_idx%d", words.data, i);

		if (!OidIsValid(get_relname_relid(name, namespace)))
			return CStringGetTextDatum(quote_identifier(name));
	}
	PG_RETURN_NULL();
}
