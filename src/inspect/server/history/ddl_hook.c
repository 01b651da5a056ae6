/*
 * ddl_hook.c: see ddl_hook.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/ddl_hook.h"

#include "access/xact.h"
#include "commands/extension.h"
#include "inspect/server/history/inbox.h"
#include "runtime/server/hook.h"
#include "tcop/utility.h"
#include "utils/memutils.h"

#define UNCOMMITTED_MAX 16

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
remember(const PlannedStmt *statement, const char *text)
{
	const char *start = text + strnlen(text, Max(statement->stmt_location, 0)); /* An extension may pass any text. */
	char *own_text = statement->stmt_len > 0 ? pnstrdup(start, statement->stmt_len) : pstrdup(start);

	if (uncommitted == NULL)
	{
		uncommitted = MemoryContextAlloc(TopMemoryContext, sizeof(Uncommitted) * UNCOMMITTED_MAX);
		RegisterXactCallback(on_transaction, NULL);
		RegisterSubXactCallback(on_subtransaction, NULL);
	}
	uncommitted_count = Min(uncommitted_count + 1, UNCOMMITTED_MAX);
	uncommitted[uncommitted_count - 1].subtransaction = GetCurrentSubTransactionId();
	ha_inbox_describe(&uncommitted[uncommitted_count - 1].report, HA_ACTIVITY_DDL, own_text, HA_REDACT_ANALYZED);
	pfree(own_text);
}

/* Applications run DDL on temporary tables all the time, and that concerns no other session. */
static void
process_utility(PlannedStmt *statement, const char *text, bool read_only_tree, ProcessUtilityContext context,
				ParamListInfo params, QueryEnvironment *environment, DestReceiver *dest, QueryCompletion *completion)
{
	bool wanted = can_change_plans(statement->utilityStmt) && context != PROCESS_UTILITY_SUBCOMMAND &&
		!creating_extension && text != NULL;

	(prev_process_utility != NULL ? prev_process_utility : standard_ProcessUtility)(statement, text, read_only_tree,
																					context, params, environment, dest,
																					completion);
	if (wanted && (MyXactFlags & XACT_FLAGS_ACCESSEDTEMPNAMESPACE) == 0 && ha_inbox_is_open())
		remember(statement, text);
}

void
ha_ddl_hook_install(void)
{
	HA_HOOK_INSTALL(ProcessUtility_hook, process_utility, prev_process_utility);
}
