/*
 * names.c: how explanations and their errors name relations.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/identity.h"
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
	return ha_explain_name(ha_identity_root(relation));
}
