/*
 * alert_grants.c: which grants a rule's query lacks; see sandbox.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/sandbox.h"

#include "access/transam.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_namespace.h"
#include "nodes/nodeFuncs.h"
#include "parser/parser.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

typedef struct Missing
{
	Oid role;
	StringInfoData grants;
} Missing;

static void
add_grant(Missing *missing, const char *privilege, const char *object)
{
	char *grant = psprintf("GRANT %s %s TO %s", privilege, object,
						   quote_identifier(GetUserNameFromId(missing->role, false)));

	if (strstr(missing->grants.data, grant) == NULL)
		appendStringInfo(&missing->grants, "%s%s", missing->grants.len > 0 ? "; " : "", grant);
}

static bool
look_at(Node *node, Missing *missing)
{
	if (node == NULL)
		return false;
	if (IsA(node, RangeVar) && ((RangeVar *) node)->schemaname != NULL)
	{
		const RangeVar *name = (RangeVar *) node;
		Oid schema = get_namespace_oid(name->schemaname, true);
		Oid table = OidIsValid(schema) ? get_relname_relid(name->relname, schema) : InvalidOid;

		if (table < FirstNormalObjectId)
			return false;
		if (!ha_may_use_schema(schema, missing->role))
			add_grant(missing, "USAGE ON SCHEMA", quote_identifier(name->schemaname));
		if (pg_class_aclcheck(table, missing->role, ACL_SELECT) != ACLCHECK_OK &&
			pg_attribute_aclcheck_all(table, missing->role, ACL_SELECT, ACLMASK_ANY) != ACLCHECK_OK)
			add_grant(missing, "SELECT ON", quote_qualified_identifier(name->schemaname, name->relname));
	}
	return raw_expression_tree_walker(node, look_at, missing);
}

char *
ha_rights_missing(const char *query, Oid role)
{
	Missing missing = {role};
	ListCell *cell;

	if (!has_privs_of_role(role, ROLE_PG_MONITOR) && strcmp(GetUserNameFromId(role, false), "haops_alerts") == 0)
		return pstrdup("GRANT pg_monitor TO haops_alerts");
	initStringInfo(&missing.grants);
	foreach (cell, raw_parser(query, RAW_PARSE_DEFAULT))
	{
		Node *statement = lfirst_node(RawStmt, cell)->stmt;

		if (IsA(statement, SelectStmt))
			(void) look_at(statement, &missing);
	}
	return missing.grants.len > 0 ? missing.grants.data : NULL;
}
