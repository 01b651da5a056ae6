/*
 * identity.c: see identity.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/identity.h"

#include "catalog/index.h"
#include "catalog/partition.h"
#include "catalog/pg_class.h"
#include "utils/lsyscache.h"

#define TABLES_MAX 40

/* A partition that is being detached has no ancestors (15 to 19; 161_advice_corners.pl). */
Oid
ha_identity_root(Oid relation)
{
	List *ancestors = NIL;

	if (get_rel_relispartition(relation))
		ancestors = get_partition_ancestors(relation);
	if (ancestors == NIL)
		return relation;
	return llast_oid(ancestors);
}

Oid
ha_identity_table(Oid relation)
{
	char kind = get_rel_relkind(relation);

	if (kind == '\0')
		return InvalidOid;
	if (kind == RELKIND_INDEX || kind == RELKIND_PARTITIONED_INDEX)
		return ha_identity_root(IndexGetRelation(relation, true));
	return ha_identity_root(relation);
}

char *
ha_identity_of_tables(const List *relations)
{
	StringInfo label = makeStringInfo();
	List *tables = NIL;

	for (int i = 0; i < list_length(relations) && list_length(tables) < TABLES_MAX; i++)
	{
		Oid table = ha_identity_table(list_nth_oid(relations, i));

		if (!OidIsValid(table) || list_member_oid(tables, table))
			continue;
		if (tables != NIL)
			appendStringInfoChar(label, ' ');
		appendStringInfo(label, "%u", table);
		tables = lappend_oid(tables, table);
	}
	return label->data;
}
