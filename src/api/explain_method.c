/*
 * explain_method.c: the kind of index that does writers no harm.
 *
 * A btree index makes every write of a value fail that is too long for it. A hash index takes any, but a write reads
 * all its entries of the same value.
 */
#include "server/compat.h"

#include "api/explain_wanted.h"

#include "access/htup_details.h"
#include "catalog/pg_statistic.h"
#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#define ENTRY_BYTES (BLCKSZ / 3 - 128) /* of a btree index, without its headers */
#define HASH_DISTINCT_MIN 0.9		   /* of all rows */
#define HASH_EQUALS_MAX 1000		   /* rows with one value */

/* The most bytes that a value of the column takes; ENTRY_BYTES = there is no such limit. */
static int
width_max(Oid relation, AttrNumber column)
{
	Oid type;
	int32 modifier;
	Oid collation;

	get_atttypetypmodcoll(relation, column, &type, &modifier, &collation);
	type = getBaseTypeAndTypmod(type, &modifier);
	if (get_typlen(type) > 0)
		return get_typlen(type);
	if (type == INETOID || type == CIDROID)
		return 32;
	return type_maximum_size(type, modifier) > 0 ? type_maximum_size(type, modifier) : ENTRY_BYTES;
}

/* The rows that have the most common value. All, where that is not known, or values repeat: such groups can grow. */
static double
most_equals(Oid relation, AttrNumber column, double tuples)
{
	HeapTuple tuple = SearchSysCache3(STATRELATTINH, ObjectIdGetDatum(relation), Int16GetDatum(column),
									  BoolGetDatum(false));
	AttStatsSlot common;
	double share;

	if (!HeapTupleIsValid(tuple))
		return tuples;
	share = ((Form_pg_statistic) GETSTRUCT(tuple))->stadistinct <= -HASH_DISTINCT_MIN ? 0 : 1;
	if (share == 0 && get_attstatsslot(&common, tuple, STATISTIC_KIND_MCV, InvalidOid, ATTSTATSSLOT_NUMBERS))
	{
		share = common.numbers[0];
		free_attstatsslot(&common);
	}
	ReleaseSysCache(tuple);
	return share * tuples;
}

const char *
ha_wanted_method(const HaWanted *wanted)
{
	Oid relation = wanted->relation;
	int64 bytes = 0;

	for (int i = 0; i < wanted->equal_count; i++)
		bytes += width_max(relation, wanted->equal[i]);
	for (int i = 0; i < wanted->sorted_count; i++)
		bytes += width_max(relation, wanted->sorted[i]);
	if (bytes < ENTRY_BYTES)
		return "";
	if (wanted->equal_count > 1 || wanted->sorted_count > 0 ||
		most_equals(relation, wanted->equal[0], wanted->tuples) > HASH_EQUALS_MAX)
		return NULL;
	return OidIsValid(lookup_type_cache(get_atttype(relation, wanted->equal[0]), TYPECACHE_HASH_PROC)->hash_proc) ?
		"USING hash " :
		NULL;
}
