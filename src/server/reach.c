/*
 * reach.c: see reach.h.
 */
#include "server/compat.h"

#include "server/reach.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"
#include "utils/syscache.h"

/* A copy of its language's row; zeroed when there is none. */
static FormData_pg_language
language_of(Oid function)
{
	FormData_pg_language row = {0};
	Oid language;
	HeapTuple tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));

	if (!HeapTupleIsValid(tuple))
		return row;
	language = ((Form_pg_proc) GETSTRUCT(tuple))->prolang;
	ReleaseSysCache(tuple);
	tuple = SearchSysCache1(LANGOID, ObjectIdGetDatum(language));
	if (!HeapTupleIsValid(tuple))
		return row;
	row = *(Form_pg_language) GETSTRUCT(tuple);
	ReleaseSysCache(tuple);
	return row;
}

static bool
is_ours(Oid function)
{
	const char *schema = get_namespace_name(get_func_namespace(function));

	return schema != NULL && (strcmp(schema, "haops") == 0 || strcmp(schema, "haops_internal") == 0);
}

bool
ha_reach_is_trusted(Oid function)
{
	return language_of(function).lanpltrusted;
}

bool
ha_reach_stays(Oid function)
{
	return language_of(function).lanispl && !is_ours(function);
}

bool
ha_reach_is_wide(Oid function)
{
	return func_parallel(function) != PROPARALLEL_SAFE && !ha_reach_is_trusted(function) && !is_ours(function);
}

bool
ha_reach_acts(Oid function)
{
	return ha_reach_is_wide(function) &&
		(func_volatile(function) == PROVOLATILE_VOLATILE ||
		 (function < FirstNormalObjectId && strstr(get_func_name(function), "_to_xml") != NULL));
}

void
ha_reach_refuse(Oid function)
{
	ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			errmsg("only its owner can preview a rule that calls %s, which may reach into the session",
				   format_procedure_qualified(function)));
}
