/*
 * guard.c: see guard.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/guard.h"

#include "commands/defrem.h"
#include "pgtools/login.h"
#include "nodes/parsenodes.h"
#include "runtime/server/hook.h"
#include "tcop/utility.h"
#include "utils/acl.h"

static ProcessUtility_hook_type prev_process_utility_hook = NULL;

static const char set_sync[] = "Use haops.set_sync() to set how many standbys a commit waits for.";
static const char in_file[] = "Set this parameter in postgresql.conf.";

/* What server.conf sets (orders.c), and what to do instead. */
static const struct
{
	const char *name;
	const char *hint;
} ruled[] = {{"primary_conninfo", NULL},
			 {"primary_slot_name", NULL},
			 {"recovery_target_action", NULL},
			 {"recovery_target_timeline", NULL},
			 {"restore_command", in_file},
			 {"synchronous_standby_names", set_sync},
			 {"wal_retrieve_retry_interval", NULL},
			 {"promote_trigger_file", NULL}};

/* Would the server be no member after its next start, which a switchover brings about? */
static bool
ends_membership(const char *name, const char *value)
{
	if (pg_strcasecmp(name, "shared_preload_libraries") == 0)
		return strstr(value, "pg_haops") == NULL;
	return pg_strcasecmp(name, "wal_level") == 0 && pg_strcasecmp(value, "minimal") == 0;
}

void
ha_guard_setting(const char *name, const char *value)
{
	if (ends_membership(name, value))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("with this value of \"%s\" the server could not start as a member of the cluster", name),
				 errhint("A member requires pg_haops in shared_preload_libraries, and a wal_level of replica or "
						 "logical.")));
	for (size_t i = 0; i < lengthof(ruled); i++)
	{
		if (pg_strcasecmp(name, ruled[i].name) == 0)
			ereport(ERROR,
					(errcode(ERRCODE_CANT_CHANGE_RUNTIME_PARAM),
					 errmsg("\"%s\" cannot be set this way, because pg_haops manages it on each member", ruled[i].name),
					 ruled[i].hint != NULL ? errhint("%s", ruled[i].hint) : 0));
	}
}

static void
alter_system(const AlterSystemStmt *statement)
{
	if (statement->setstmt->kind == VAR_SET_VALUE)
		ha_guard_setting(statement->setstmt->name, ExtractSetVariableArgs(statement->setstmt));
}

/* ---- The database and the roles ---- */

static void
keep_database(const char *name)
{
	if (name != NULL && strcmp(name, HA_LOGIN_DATABASE) == 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("cannot drop, rename or restrict database \"%s\", because members of the cluster connect "
						"to it",
						name),
				 errhint("Limit the connections of roles, or those of other databases.")));
}

static void
keep_role(const char *name)
{
	if (name != NULL && ha_login_is_role(name))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("cannot alter, drop or grant role \"%s\", because members of the cluster log in with it",
						name)));
}

/* CURRENT_USER and its like have no name in the statement. */
static void
keep_role_spec(const RoleSpec *role)
{
	if (role->roletype != ROLESPEC_PUBLIC)
		keep_role(role->roletype == ROLESPEC_CSTRING ? role->rolename : get_rolespec_name(role));
}

/* Would it keep anybody out? */
static bool
closes(const AlterDatabaseStmt *statement)
{
	ListCell *cell;

	foreach (cell, statement->options)
	{
		DefElem *option = lfirst(cell);

		if ((strcmp(option->defname, "connection_limit") == 0 && option->arg != NULL && defGetInt32(option) >= 0) ||
			(strcmp(option->defname, "allow_connections") == 0 && !defGetBoolean(option)))
			return true;
	}
	return false;
}

/* Workers and members set what is known to disturb them. Nobody can know all that might. */
static void
set_for_database(const char *name, const VariableSetStmt *set)
{
	VariableSetKind kind = set->kind;

	if (name != NULL && strcmp(name, HA_LOGIN_DATABASE) == 0 && (kind == VAR_SET_VALUE || kind == VAR_SET_CURRENT) &&
		!superuser())
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("only a superuser can change the settings of database \"%s\", because members of the "
						"cluster connect to it",
						name),
				 errhint("Use ALTER ROLE ... IN DATABASE ... SET.")));
}

static void
rename_object(const RenameStmt *statement)
{
	if (statement->renameType == OBJECT_DATABASE)
		keep_database(statement->subname);
	else if (statement->renameType == OBJECT_ROLE)
		keep_role(statement->subname);
}

/* The login worker does (worker_login.c). NULL: ALTER ROLE ALL. */
static void
alter_role(const RoleSpec *role)
{
	if (role != NULL && MyBackendType != B_BG_WORKER)
		keep_role_spec(role);
}

static void
set_for_role(const AlterRoleSetStmt *statement)
{
	alter_role(statement->role);
	if (statement->role == NULL)
		set_for_database(statement->database, statement->setstmt);
}

static void
keep_roles(const List *roles)
{
	ListCell *cell;

	foreach (cell, roles)
		keep_role_spec(lfirst(cell));
}

static void
grant_roles(const GrantRoleStmt *statement)
{
	ListCell *cell;

	foreach (cell, statement->granted_roles)
	{
		const char *name = ((const AccessPriv *) lfirst(cell))->priv_name;

		if (statement->is_grant)
			keep_role(name);
		else if (strcmp(name, "pg_monitor") == 0)
			keep_roles(statement->grantee_roles);
	}
}

static void
create_role(const CreateRoleStmt *statement)
{
	ListCell *cell;

	foreach (cell, statement->options)
	{
		const DefElem *option = lfirst(cell);

		if (strcmp(option->defname, "addroleto") == 0)
			keep_roles((const List *) option->arg);
	}
}

static void
revoke_on_database(const GrantStmt *statement)
{
	if (!statement->is_grant && statement->objtype == OBJECT_DATABASE &&
		list_member(statement->objects, makeString(HA_LOGIN_DATABASE)))
		keep_roles(statement->grantees);
}

/* pg_waldump prints it as it is, and a rejoin reads that (rejoin/rewind/hints.c). */
static void
prepare_transaction(const TransactionStmt *statement)
{
	if (statement->kind == TRANS_STMT_PREPARE && strstr(statement->gid, "desc: ") != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("a transaction identifier must not contain \"desc: \" in a pg_haops cluster")));
}

/* ---- The hook ---- */

static void
look_at(const Node *statement)
{
	switch (nodeTag(statement))
	{
		case T_AlterSystemStmt:
			alter_system((const AlterSystemStmt *) statement);
			break;
		case T_AlterDatabaseStmt:
			if (closes((const AlterDatabaseStmt *) statement))
				keep_database(((const AlterDatabaseStmt *) statement)->dbname);
			break;
		case T_AlterDatabaseSetStmt:
			set_for_database(((const AlterDatabaseSetStmt *) statement)->dbname,
							 ((const AlterDatabaseSetStmt *) statement)->setstmt);
			break;
		case T_DropdbStmt:
			keep_database(((const DropdbStmt *) statement)->dbname);
			break;
		case T_RenameStmt:
			rename_object((const RenameStmt *) statement);
			break;
		case T_CreateRoleStmt:
			create_role((const CreateRoleStmt *) statement);
			break;
		case T_AlterRoleStmt:
			alter_role(((const AlterRoleStmt *) statement)->role);
			break;
		case T_AlterRoleSetStmt:
			set_for_role((const AlterRoleSetStmt *) statement);
			break;
		case T_DropRoleStmt:
			keep_roles(((const DropRoleStmt *) statement)->roles);
			break;
		case T_DropOwnedStmt:
			keep_roles(((const DropOwnedStmt *) statement)->roles);
			break;
		case T_GrantStmt:
			revoke_on_database((const GrantStmt *) statement);
			break;
		case T_TransactionStmt:
			prepare_transaction((const TransactionStmt *) statement);
			break;
		case T_GrantRoleStmt:
			grant_roles((const GrantRoleStmt *) statement);
			break;
		default:
			break;
	}
}

static void
process_utility(PlannedStmt *pstmt, const char *query, bool read_only_tree, ProcessUtilityContext context,
				ParamListInfo params, QueryEnvironment *environment, DestReceiver *dest, QueryCompletion *completion)
{
	look_at(pstmt->utilityStmt);
	if (prev_process_utility_hook)
		prev_process_utility_hook(pstmt, query, read_only_tree, context, params, environment, dest, completion);
	else
		standard_ProcessUtility(pstmt, query, read_only_tree, context, params, environment, dest, completion);
}

void
ha_guard_install(void)
{
	HA_HOOK_INSTALL(ProcessUtility_hook, process_utility, prev_process_utility_hook);
}
