/*
 * reach.c: see reach.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/reach.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

bool
ha_reach_is_trusted(Oid function)
{
	Oid language;
	HeapTuple tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	bool trusted;

	if (!HeapTupleIsValid(tuple))
		return false;
	language = ((Form_pg_proc) GETSTRUCT(tuple))->prolang;
	ReleaseSysCache(tuple);
	tuple = SearchSysCache1(LANGOID, ObjectIdGetDatum(language));
	if (!HeapTupleIsValid(tuple))
		return false;
	trusted = ((Form_pg_language) GETSTRUCT(tuple))->lanpltrusted;
	ReleaseSysCache(tuple);
	return trusted;
}

bool
ha_reach_is_wide(Oid function)
{
	const char *schema;

	if (func_parallel(function) == PROPARALLEL_SAFE || ha_reach_is_trusted(function))
		return false;
	schema = get_namespace_name(get_func_namespace(function));
	return schema == NULL || (strcmp(schema, "haops") != 0 && strcmp(schema, "haops_internal") != 0);
}

bool
ha_reach_acts(Oid function)
{
	return ha_reach_is_wide(function) &&
		(func_volatile(function) == PROVOLATILE_VOLATILE ||
		 (function < FirstNormalObjectId && strstr(get_func_name(function), "_to_xml") != NULL));
}
