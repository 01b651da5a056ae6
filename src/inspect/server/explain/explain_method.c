/*
 * explain_method.c: whether an index does writers no harm.
 *
 * A btree index makes every write of a value fail that is too long for it. A hash index is no way out: a write reads
 * all its entries of the same value, and ANALYZE takes every value over 1 kB for unique.
 */
#include "runtime/server/compat.h"

#include "inspect/server/explain/wanted.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#define ENTRY_BYTES (BLCKSZ / 3 - 128) /* of a btree index, without its headers */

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

bool
ha_wanted_takes_all(const HaWanted *wanted)
{
	Oid relation = wanted->relation;
	int64 bytes = 0;

	for (int i = 0; i < wanted->equal_count; i++)
		bytes += width_max(relation, wanted->equal[i]);
	for (int i = 0; i < wanted->sorted_count; i++)
		bytes += width_max(relation, wanted->sorted[i]);
	return bytes < ENTRY_BYTES;
}
