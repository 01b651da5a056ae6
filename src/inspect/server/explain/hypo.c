/*
 * hypo.c: the cost of a statement with a missing index, if HypoPG is installed in this database.
 *
 * HypoPG shows its indexes only to EXPLAIN commands, so the statement is planned by one. The index exists only in this
 * session and is removed again. Only functions that belong to the extension are called.
 */
#include "runtime/server/compat.h"

#include "inspect/server/explain/parts.h"

#include "runtime/server/extension.h"
#include "catalog/pg_type.h"
#include "commands/explain.h"
#include "nodes/makefuncs.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"

typedef struct Hypo
{
	Oid create; /* the function */
	const char *index;
	Oid oid;
	double before;
	double after;
} Hypo;

static ExplainOneQuery_hook_type saved_explain = NULL;
static double explained_cost;

static void
keep_oid(TupleTableSlot *row, void *arg)
{
	bool isnull;

	((Hypo *) arg)->oid = DatumGetObjectId(slot_getattr(row, 1, &isnull));
}

static void
create_index(void *arg)
{
	Hypo *hypo = arg;
	Const *index = makeConst(TEXTOID, -1, InvalidOid, -1, CStringGetTextDatum(hypo->index), false, false);

	if (OidIsValid(hypo->oid)) /* The index outlives an attempt that has failed. */
		return;
	ha_extension_call(hypo->create, index, keep_oid, hypo);
	if (!OidIsValid(hypo->oid))
		elog(ERROR, "HypoPG did not create an index");
}

static void
explain_cost(Query *query, int options, IntoClause *into, struct ExplainState *state, const char *text,
			 ParamListInfo params, QueryEnvironment *environment)
{
	explained_cost += ha_plan_query(query, text)->planTree->total_cost;
}

static void
add_costs(HaPlans *plans, void *arg)
{
	ListCell *cell;

	foreach (cell, plans->plans)
		((Hypo *) arg)->before += lfirst_node(PlannedStmt, cell)->planTree->total_cost;
}

static void
use_plans(HaPlans *plans, void *arg)
{
	Hypo *hypo = arg;
	ExplainStmt *explain = makeNode(ExplainStmt);
	PlannedStmt *command = makeNode(PlannedStmt);

	if (plans->stands > 0)
		return;
	explain->query = (Node *) plans->query;
	command->commandType = CMD_UTILITY;
	command->utilityStmt = (Node *) explain;
	explained_cost = 0;
	saved_explain = ExplainOneQuery_hook;
	ExplainOneQuery_hook = explain_cost;
	PG_TRY();
	{
		ha_explain_guard_pass_command(command, plans->text);
	}
	PG_FINALLY();
	{
		ExplainOneQuery_hook = saved_explain;
	}
	PG_END_TRY();
	hypo->after = explained_cost;
}

void
ha_explain_hypo(const HaStatement *statement, HaFinding *finding)
{
	Hypo hypo = {.create = ha_extension_function("hypopg", "hypopg_create_index", 1), .index = finding->hypothetical};
	Oid drop = ha_extension_function("hypopg", "hypopg_drop_index", 1);
	char *note;
	char *reason;

	if (!OidIsValid(hypo.create) || !OidIsValid(drop))
		return;
	/* Before the index is there: after one EXPLAIN, HypoPG shows its indexes to all planning until a query ends. */
	reason = ha_explain_plan(statement, add_costs, &hypo, &note);
	if (reason == NULL)
		reason = ha_explain_plan_after(statement, create_index, use_plans, &hypo, &note);
	if (OidIsValid(hypo.oid))
		(void) OidFunctionCall1(drop, ObjectIdGetDatum(hypo.oid));
	if (reason != NULL)
		finding->figure = psprintf("%s; HypoPG: %s", finding->figure, reason);
	else if (hypo.after > 0)
		finding->figure = psprintf("%s; HypoPG: cost of the statement %.0f, with the index %.0f", finding->figure,
								   hypo.before, hypo.after);
	if (reason == NULL && hypo.after > 0 && hypo.after >= hypo.before)
	{
		finding->advice = "the planner would not use such an index";
		finding->statement = NULL;
	}
}
