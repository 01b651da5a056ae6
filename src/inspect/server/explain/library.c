/*
 * library.c: reads a statement from the library pg_stat_statements, in a database that lacks its extension.
 *
 * DROP SCHEMA public CASCADE drops that extension, while the library goes on counting.
 */
#include "runtime/server/compat.h"

#include "inspect/server/explain/parts.h"

#include "inspect/server/statements_library.h"
#include "utils/builtins.h"

typedef struct Search
{
	int64 queryid;
	List *entries;
	List *users;
} Search;

static void
add_if_wanted(const Datum *column, void *arg)
{
	Search *search = arg;
	HaStatement *entry;

	if (DatumGetInt64(column[HA_PGSS_QUERY_ID]) != search->queryid ||
		DatumGetObjectId(column[HA_PGSS_DATABASE_ID]) != MyDatabaseId ||
		list_member_oid(search->users, DatumGetObjectId(column[HA_PGSS_USER_ID])))
		return;
	entry = palloc0(sizeof(HaStatement));
	entry->userid = DatumGetObjectId(column[HA_PGSS_USER_ID]);
	entry->text = TextDatumGetCString(column[HA_PGSS_QUERY]);
	entry->blocks = (double) (DatumGetInt64(column[HA_PGSS_BLOCKS_HIT]) + DatumGetInt64(column[HA_PGSS_BLOCKS_READ])) /
		(double) Max(DatumGetInt64(column[HA_PGSS_CALLS]), 1);
	entry->spilled = DatumGetInt64(column[HA_PGSS_TEMP_WRITTEN]) > 0;
	search->entries = lappend(search->entries, entry);
	search->users = lappend_oid(search->users, entry->userid);
}

List *
ha_explain_library_read(int64 queryid)
{
	Search search = {.queryid = queryid};

	ha_statements_each(true, add_if_wanted, &search);
	return search.entries;
}
