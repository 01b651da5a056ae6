/*
 * entry.c: see entry.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/entry.h"

#include <locale.h>

#include "access/htup_details.h"
#include "catalog/pg_auth_members.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_database.h"
#include "commands/dbcommands.h"
#include "common/hashfn.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/catcache.h"
#include "utils/pg_locale.h"
#include "utils/syscache.h"

bool
ha_entry_may_log_in(const char *role)
{
	HeapTuple row = SearchSysCache1(AUTHNAME, CStringGetDatum(role));
	bool may = HeapTupleIsValid(row) && ((Form_pg_authid) GETSTRUCT(row))->rolcanlogin;

	if (HeapTupleIsValid(row))
		ReleaseSysCache(row);
	return may;
}

uint32
ha_entry_groups(const char *role)
{
	List *roles = list_make1_oid(get_role_oid(role, true));
	uint32 sum = 0;

	for (int i = 0; i < list_length(roles); i++)
	{
		CatCList *grants = SearchSysCacheList1(AUTHMEMMEMROLE, ObjectIdGetDatum(list_nth_oid(roles, i)));

		sum += hash_bytes_uint32(list_nth_oid(roles, i));
		for (int j = 0; j < grants->n_members; j++)
			roles = list_append_unique_oid(roles,
										   ((Form_pg_auth_members) GETSTRUCT(&grants->members[j]->tuple))->roleid);
		ReleaseSysCacheList(grants);
	}
	return sum;
}

const char *
ha_entry_lacking_locale(const char *database)
{
	HeapTuple row = SearchSysCache1(DATABASEOID, ObjectIdGetDatum(get_database_oid(database, true)));
	const AttrNumber column[] = {Anum_pg_database_datcollate, Anum_pg_database_datctype};
	const char *lacking = NULL;

	for (size_t i = 0; HeapTupleIsValid(row) && i < lengthof(column); i++)
	{
		bool null;
		Datum value = SysCacheGetAttr(DATABASEOID, row, column[i], &null);
		const char *name = null ? "C" : TextDatumGetCString(value);

		if (!check_locale(i == 0 ? LC_COLLATE : LC_CTYPE, name, NULL)) /* by setlocale(), as a login does */
			lacking = name;
	}
	if (HeapTupleIsValid(row))
		ReleaseSysCache(row);
	return lacking;
}
