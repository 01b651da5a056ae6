/*
 * doubt.c: see doubt.h.
 */
#include "runtime/server/compat.h"

#include "alerts/server/doubt.h"

#include "access/transam.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "runtime/server/workers.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

/* A type of an extension whose operators are not found is cast in silence: citext is compared as text. */
static bool
compares_as_other(Node *node, Oid *type)
{
	List *sides = NIL;
	ListCell *cell;

	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, compares_as_other, type, 0);
	if (IsA(node, NullIfExpr) || ((IsA(node, OpExpr) || IsA(node, DistinctExpr)) && exprType(node) == BOOLOID))
		sides = ((OpExpr *) node)->args;
	else if (IsA(node, ScalarArrayOpExpr))
		sides = ((ScalarArrayOpExpr *) node)->args;
	else if (IsA(node, FuncExpr) && ((FuncExpr *) node)->funcid == F_STRPOS)
		sides = ((FuncExpr *) node)->args;
	foreach (cell, sides)
	{
		*type = getBaseType(exprType(strip_implicit_coercions(lfirst(cell))));
		if (*type >= FirstNormalObjectId && exprType(lfirst(cell)) < FirstNormalObjectId)
			return true;
	}
	return expression_tree_walker(node, compares_as_other, type);
}

char *
ha_alert_doubt(SPIPlanPtr plan, const char *query)
{
	const CachedPlanSource *source = linitial(SPI_plan_get_plan_sources(plan));
	const char *own = strcasestr(query, "_setting") != NULL ? ha_workers_own_setting(query) : NULL;
	Oid type;
	ListCell *cell;

	if (own != NULL && strcasestr(query, "reset_val") == NULL)
		return psprintf("rules run with their own value of %s; for the server's value, read reset_val in "
						"pg_settings",
						own);
	if (compares_as_other((Node *) source->query_list, &type))
		return psprintf("the query compares type %s with an operator of another type, because rules search only "
						"pg_catalog; write OPERATOR(schema.=), or read from a view",
						format_type_be(type));
	if (has_privs_of_role(get_role_oid(HA_RULE_EVALUATOR, true), ROLE_PG_READ_ALL_DATA))
		return NULL;
	foreach (cell, source->relationOids)
	{
		Oid view = lfirst_oid(cell);
		char *name = get_rel_relkind(view) == RELKIND_VIEW ? get_rel_name(view) : NULL;
		char *schema = name != NULL ? get_namespace_name(get_rel_namespace(view)) : NULL;

		if (schema != NULL &&
			(strcmp(schema, "information_schema") == 0 ||
			 (strcmp(schema, "pg_catalog") == 0 &&
			  (strncmp(name, "pg_stats", strlen("pg_stats")) == 0 || strcmp(name, "pg_sequences") == 0))))
			return psprintf(
				"%s.%s shows only objects that role %s can read; grant that role SELECT on the objects to watch",
				schema, name, HA_RULE_EVALUATOR);
	}
	return NULL;
}
