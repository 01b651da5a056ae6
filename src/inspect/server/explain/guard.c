/*
 * guard.c: prevents that planning a statement executes code of users.
 *
 * The planner calls functions: it folds constants and evaluates stable functions for its estimates. Such functions can
 * come from index expressions, views, defaults and policies. Whoever can create or change one could have it executed
 * in the session that asks for the plan. Therefore
 *
 * - while the text is analyzed, with the rights of the role that ran it, no function of an expression is executed: only
 *   the CHECK constraint of a domain would need one, when a literal is read;
 * - during planning, only built-in functions and functions in C are executed;
 * - no volatile function is executed: the CHECK constraint of a domain could call one;
 * - no query and no command is executed: functions such as table_to_xml() could run one;
 * - no foreign table is planned: its wrapper could connect to another server with the password of the role.
 *
 * The hooks refuse nothing outside of planning. Other libraries see the plan start and end as they do for EXPLAIN.
 */
#include "runtime/server/compat.h"

#include "inspect/server/explain/parts.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "executor/executor.h"
#include "fmgr.h"
#include HA_TABLE_HOOK_HEADER
#include "runtime/server/hook.h"
#include "runtime/server/ranges.h"
#include "runtime/server/reach.h"
#include "tcop/utility.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"
#include "utils/syscache.h"

static bool guarding = false;
static bool analyzing = false;
static bool start_allowed = false;
static int relations_allowed = 0;
static int relations_opened = 0;

static needs_fmgr_hook_type saved_needs_fmgr = NULL;
static fmgr_hook_type saved_fmgr = NULL;
static object_access_hook_type saved_object_access = NULL;
static ha_table_hook_type saved_table = NULL;
static ExecutorStart_hook_type saved_start = NULL;
static ExecutorEnd_hook_type saved_end = NULL;
static ProcessUtility_hook_type saved_utility = NULL;

bool
ha_explain_guard_is_foreign(Oid function)
{
	HeapTuple tuple;
	bool foreign = true;

	if (function < FirstUnpinnedObjectId)
		return false;
	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	if (HeapTupleIsValid(tuple))
	{
		Oid language = ((Form_pg_proc) GETSTRUCT(tuple))->prolang;

		foreign = language != INTERNALlanguageId && language != ClanguageId;
		ReleaseSysCache(tuple);
	}
	return foreign;
}

static void
refuse_function(Oid function)
{
	ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			errmsg("planning the statement would execute function %s, which is not allowed",
				   format_procedure_qualified(function)));
}

static bool
guard_needs_fmgr(Oid function)
{
	return (saved_needs_fmgr != NULL && saved_needs_fmgr(function)) ||
		(guarding && ha_explain_guard_is_foreign(function));
}

static void
guard_fmgr(FmgrHookEventType event, FmgrInfo *info, Datum *arg)
{
	if (guarding && event == FHET_START && ha_explain_guard_is_foreign(info->fn_oid))
		refuse_function(info->fn_oid);
	if (saved_fmgr != NULL)
		saved_fmgr(event, info, arg);
}

/*
 * While our plan starts, its expressions are made ready and never evaluated. But partition keys are folded then, and
 * partitions pruned, and both can run the check of a domain. So what acts on the session is refused then, too. A
 * sequence does not move in a read-only transaction.
 */
static bool
is_harmful_at_start(Oid function)
{
	return func_volatile(function) == PROVOLATILE_VOLATILE && function != F_NEXTVAL &&
		strcmp(get_func_name(function), "random") != 0 && ha_reach_is_wide(function);
}

/* An expression that is made ready outside of a plan is about to be evaluated. */
static void
guard_object_access(ObjectAccessType access, Oid class_id, Oid object, int sub_id, void *arg)
{
	if (guarding && access == OAT_FUNCTION_EXECUTE &&
		(object == F_CURSOR_TO_XML ||
		 (start_allowed ? is_harmful_at_start(object) : analyzing || func_volatile(object) == PROVOLATILE_VOLATILE)))
		refuse_function(object);
	if (saved_object_access != NULL)
		saved_object_access(access, class_id, object, sub_id, arg);
}

static void
check_table(PlannerInfo *root, RelOptInfo *rel)
{
	if (rel->fdwroutine != NULL)
		ereport(ERROR, errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("planning the statement could connect to another server, because it uses foreign table %s",
					   ha_explain_name(root->simple_rte_array[rel->relid]->relid)));
	relations_opened += 1 + list_length(rel->indexlist);
	if (relations_allowed > 0 && relations_opened > relations_allowed)
		ereport(ERROR, errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				errmsg("a generic plan would lock more than %d tables and indexes; call haops.explain() to plan it",
					   relations_allowed));
	if (rel->statlist != NIL && !ha_explain_statistics_open(root->simple_rte_array[rel->relid]->relid))
		rel->statlist = NIL;
}

static void
guard_table(HA_TABLE_HOOK_ARGS)
{
	if (guarding)
		check_table(root, rel);
	if (saved_table != NULL)
		ha_table_hook_pass(saved_table);
}

/* Our plan has no query ID, so libraries that count statements pass over it. */
static void
guard_start(QueryDesc *query, int eflags)
{
	if (guarding && (!start_allowed || (eflags & EXEC_FLAG_EXPLAIN_ONLY) == 0))
		ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("planning the statement would execute a query, which is not allowed"));
	(saved_start != NULL ? saved_start : standard_ExecutorStart)(query, eflags);
}

static void
guard_end(QueryDesc *query)
{
	start_allowed = false;
	(saved_end != NULL ? saved_end : standard_ExecutorEnd)(query);
}

static void
guard_utility(PlannedStmt *statement, const char *text, bool read_only_tree, ProcessUtilityContext context,
			  ParamListInfo params, QueryEnvironment *environment, DestReceiver *dest, QueryCompletion *completion)
{
	if (guarding)
		ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("planning the statement would execute a command, which is not allowed"));
	if (saved_utility != NULL)
		saved_utility(statement, text, read_only_tree, context, params, environment, dest, completion);
	else
		standard_ProcessUtility(statement, text, read_only_tree, context, params, environment, dest, completion);
}

void
ha_explain_guard_begin(Oid who_asks, int relations_max)
{
	Assert(!guarding);
	HA_HOOK_INSTALL(needs_fmgr_hook, guard_needs_fmgr, saved_needs_fmgr);
	HA_HOOK_INSTALL(fmgr_hook, guard_fmgr, saved_fmgr);
	HA_HOOK_INSTALL(object_access_hook, guard_object_access, saved_object_access);
	HA_HOOK_INSTALL(ha_table_hook, guard_table, saved_table);
	HA_HOOK_INSTALL(ExecutorStart_hook, guard_start, saved_start);
	HA_HOOK_INSTALL(ExecutorEnd_hook, guard_end, saved_end);
	HA_HOOK_INSTALL(ProcessUtility_hook, guard_utility, saved_utility);
	start_allowed = false;
	relations_allowed = relations_max;
	relations_opened = 0;
	analyzing = true;
	ha_explain_statistics_begin(who_asks);
	guarding = true;
}

void
ha_explain_guard_analyzed(void)
{
	analyzing = false;
	ha_ranges_look_up_again();
}

void
ha_explain_guard_allow_start(void)
{
	start_allowed = true;
}

void
ha_explain_guard_end(void)
{
	ha_explain_statistics_end();
	guarding = false;
}
