/*
 * hypo.c: the cost of a statement with a missing index, if HypoPG is installed in this database.
 *
 * HypoPG shows its indexes to the planner from an EXPLAIN command until the next query ends, so such a command precedes
 * the planning. The index exists only in this session and is removed again. Only functions that belong to the extension
 * are called.
 */
#include "runtime/server/compat.h"

#include "inspect/server/explain/parts.h"

#include "runtime/server/extension.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "tcop/utility.h"
#include "utils/builtins.h"

typedef struct Hypo
{
	Oid create; /* the function */
	const char *index;
	Oid oid;
	double before;
	double after;
} Hypo;

static void
keep_oid(TupleTableSlot *row, void *arg)
{
	bool isnull;

	((Hypo *) arg)->oid = DatumGetObjectId(slot_getattr(row, 1, &isnull));
}

/* NOTIFY has no plan, so EXPLAIN starts and ends no query for it. Nobody is notified. */
static void
explain_nothing(void)
{
	static const char text[] = "EXPLAIN NOTIFY pg_haops";
	Query *query = makeNode(Query);
	ExplainStmt *explain = makeNode(ExplainStmt);
	PlannedStmt *command = makeNode(PlannedStmt);

	query->commandType = command->commandType = CMD_UTILITY;
	query->canSetTag = true;
	query->utilityStmt = (Node *) makeNode(NotifyStmt);
	explain->query = (Node *) query;
	command->utilityStmt = (Node *) explain;
	ProcessUtility(command, text, false, PROCESS_UTILITY_QUERY, NULL, NULL, None_Receiver, NULL);
}

static void
show_index(void *arg)
{
	Hypo *hypo = arg;
	Const *index = makeConst(TEXTOID, -1, InvalidOid, -1, CStringGetTextDatum(hypo->index), false, false);

	if (!OidIsValid(hypo->oid)) /* The index outlives an attempt that has failed. */
		ha_extension_call(hypo->create, index, keep_oid, hypo);
	if (!OidIsValid(hypo->oid))
		elog(ERROR, "HypoPG did not create an index");
	explain_nothing();
}

static void
add_costs(HaPlans *plans, void *arg)
{
	Hypo *hypo = arg;
	double *cost = OidIsValid(hypo->oid) ? &hypo->after : &hypo->before;

	for (int i = 0; plans->stands == 0 && i < list_length(plans->plans); i++)
		*cost += list_nth_node(PlannedStmt, plans->plans, i)->planTree->total_cost;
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
	reason = ha_explain_plan(statement, add_costs, &hypo, &note);
	if (reason == NULL)
		reason = ha_explain_plan_after(statement, show_index, add_costs, &hypo, &note);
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
