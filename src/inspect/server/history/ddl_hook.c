/*
 * ddl_hook.c: see ddl_hook.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/ddl_hook.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "commands/extension.h"
#include "inspect/server/history/identity.h"
#include "inspect/server/history/inbox.h"
#include "runtime/server/hook.h"
#include "tcop/utility.h"
#include "utils/memutils.h"

#define UNCOMMITTED_MAX 16
#define TABLES_MAX 8 /* So many OIDs fit into a report. */

typedef struct Uncommitted
{
	SubTransactionId subtransaction;
	HaInboxEntry report;
} Uncommitted;

static ProcessUtility_hook_type prev_process_utility;

/* The array and the callbacks exist only in a session that has run DDL, so that other commits cost nothing. */
static Uncommitted *uncommitted;
static int uncommitted_count;

static bool
can_change_plans(const Node *statement)
{
	switch (nodeTag(statement))
	{
		case T_AlterDatabaseSetStmt:
		case T_AlterFunctionStmt:
		case T_AlterPolicyStmt:
		case T_AlterRoleSetStmt:
		case T_AlterStatsStmt:
		case T_AlterSystemStmt:
		case T_AlterTableStmt:
		case T_CreateFunctionStmt:
		case T_CreatePolicyStmt:
		case T_CreateStatsStmt:
		case T_CreateTrigStmt:
		case T_DropStmt:
		case T_IndexStmt:
		case T_ReindexStmt:
		case T_RenameStmt:
		case T_ViewStmt:
			return true;
		case T_VacuumStmt:
			return !((const VacuumStmt *) statement)->is_vacuumcmd;
		default:
			return false;
	}
}

static const char *
scope_of(const Node *statement)
{
	if (IsA(statement, AlterDatabaseSetStmt) || IsA(statement, AlterRoleSetStmt) || IsA(statement, AlterSystemStmt))
		return HA_DDL_OF_SETTINGS;
	if (IsA(statement, VacuumStmt))
		return HA_DDL_OF_STATISTICS;
	if (IsA(statement, IndexStmt))
		return HA_DDL_OF_NEW_INDEX;
	return HA_DDL_OF_DEFINITIONS;
}

/* Only an index, a trigger or a policy leaves its table behind. */
static List *
names_of_drop(const DropStmt *drop)
{
	bool is_of_table = drop->removeType == OBJECT_TRIGGER || drop->removeType == OBJECT_POLICY;
	List *names = NIL;

	for (int i = 0; i < list_length(drop->objects) && (is_of_table || drop->removeType == OBJECT_INDEX); i++)
	{
		List *name = list_copy(list_nth(drop->objects, i));

		if (is_of_table)
			name = list_delete_last(name);
		names = lappend(names, makeRangeVarFromNameList(name));
	}
	return names;
}

/* Returns the names of the relations that the statement is about. One of them may be NULL. */
static List *
names_of(const Node *statement)
{
	List *names = NIL;

	switch (nodeTag(statement))
	{
		case T_AlterPolicyStmt:
			return list_make1(((const AlterPolicyStmt *) statement)->table);
		case T_AlterTableStmt:
			return list_make1(((const AlterTableStmt *) statement)->relation);
		case T_CreatePolicyStmt:
			return list_make1(((const CreatePolicyStmt *) statement)->table);
		case T_CreateStatsStmt:
			return ((const CreateStatsStmt *) statement)->relations;
		case T_CreateTrigStmt:
			return list_make1(((const CreateTrigStmt *) statement)->relation);
		case T_DropStmt:
			return names_of_drop((const DropStmt *) statement);
		case T_IndexStmt:
			return list_make1(((const IndexStmt *) statement)->relation);
		case T_ReindexStmt:
			return list_make1(((const ReindexStmt *) statement)->relation);
		case T_RenameStmt:
			return list_make1(((const RenameStmt *) statement)->relation);
		case T_ViewStmt:
			return list_make1(((const ViewStmt *) statement)->view);
		case T_VacuumStmt:
			for (int i = 0; i < list_length(((const VacuumStmt *) statement)->rels); i++)
				names = lappend(names,
								list_nth_node(VacuumRelation, ((const VacuumStmt *) statement)->rels, i)->relation);
			return names;
		default:
			return NIL;
	}
}

/*
 * This runs before the statement, which may drop or rename what it names. It takes no lock. An error here, such as one
 * about a schema, is the one that the statement would raise itself.
 */
static const char *
tables_of(const Node *statement)
{
	const List *names = names_of(statement);
	List *relations = NIL;

	for (int i = 0; i < Min(list_length(names), TABLES_MAX); i++)
	{
		const RangeVar *name = list_nth(names, i);

		if (name != NULL && IsA(name, RangeVar))
			relations = lappend_oid(relations, RangeVarGetRelid(name, NoLock, true));
	}
	return ha_identity_of_tables(relations);
}

static void
on_transaction(XactEvent event, void *arg)
{
	for (int i = 0; event == XACT_EVENT_COMMIT && i < uncommitted_count; i++)
		ha_inbox_put(&uncommitted[i].report);
	if (event == XACT_EVENT_COMMIT || event == XACT_EVENT_ABORT || event == XACT_EVENT_PREPARE)
		uncommitted_count = 0;
}

static void
on_subtransaction(SubXactEvent event, SubTransactionId own, SubTransactionId parent, void *arg)
{
	while (event == SUBXACT_EVENT_ABORT_SUB && uncommitted_count > 0 &&
		   uncommitted[uncommitted_count - 1].subtransaction >= own)
		uncommitted_count--;
}

/* A long migration keeps its first statements and its last one. */
static void
remember(const PlannedStmt *statement, const char *text, const char *scope, const char *tables)
{
	const char *start = text + strnlen(text, Max(statement->stmt_location, 0)); /* An extension may pass any text. */
	char *own_text = statement->stmt_len > 0 ? pnstrdup(start, statement->stmt_len) : pstrdup(start);
	HaInboxEntry *report;

	if (uncommitted == NULL)
	{
		uncommitted = MemoryContextAlloc(TopMemoryContext, sizeof(Uncommitted) * UNCOMMITTED_MAX);
		RegisterXactCallback(on_transaction, NULL);
		RegisterSubXactCallback(on_subtransaction, NULL);
	}
	uncommitted_count = Min(uncommitted_count + 1, UNCOMMITTED_MAX);
	uncommitted[uncommitted_count - 1].subtransaction = GetCurrentSubTransactionId();
	report = &uncommitted[uncommitted_count - 1].report;
	ha_inbox_describe(report, HA_ACTIVITY_DDL, own_text, HA_REDACT_ANALYZED);
	strlcpy(report->scope, scope, sizeof(report->scope));
	strlcpy(report->tables, tables, sizeof(report->tables));
	pfree(own_text);
}

/* Applications run DDL on temporary tables all the time, and that concerns no other session. */
static void
process_utility(PlannedStmt *statement, const char *text, bool read_only_tree, ProcessUtilityContext context,
				ParamListInfo params, QueryEnvironment *environment, DestReceiver *dest, QueryCompletion *completion)
{
	bool wanted = can_change_plans(statement->utilityStmt) && context != PROCESS_UTILITY_SUBCOMMAND &&
		!creating_extension && text != NULL && ha_inbox_is_open();
	char tables[sizeof(uncommitted->report.tables)];

	/* A statement such as CREATE INDEX CONCURRENTLY commits, which frees its memory. */
	if (wanted)
		strlcpy(tables, tables_of(statement->utilityStmt), sizeof(tables));
	(prev_process_utility != NULL ? prev_process_utility : standard_ProcessUtility)(statement, text, read_only_tree,
																					context, params, environment, dest,
																					completion);
	if (wanted && (MyXactFlags & XACT_FLAGS_ACCESSEDTEMPNAMESPACE) == 0)
		remember(statement, text, scope_of(statement->utilityStmt), tables);
}

void
ha_ddl_hook_install(void)
{
	HA_HOOK_INSTALL(ProcessUtility_hook, process_utility, prev_process_utility);
}
