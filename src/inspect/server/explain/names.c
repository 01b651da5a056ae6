/*
 * names.c: how explanations and their errors name relations.
 */
#include "runtime/server/compat.h"

#include "catalog/partition.h"
#include "inspect/server/explain/parts.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

char *
ha_explain_name(Oid relation)
{
	char *name = get_rel_name(relation);

	return name == NULL ? psprintf("%u", relation) :
						  quote_qualified_identifier(get_namespace_name(get_rel_namespace(relation)), name);
}

char *
ha_explain_whole_name(Oid relation)
{
	List *above = get_rel_relispartition(relation) ? get_partition_ancestors(relation) : NIL;

	/* A partition that is being detached has no ancestors (15 to 19; 161_advice_corners.pl). */
	return ha_explain_name(above != NIL ? llast_oid(above) : relation);
}
