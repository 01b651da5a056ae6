/*
 * conditions.c: see conditions.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/watch/conditions.h"

#include "nodes/nodeFuncs.h"
#include "parser/parsetree.h"

typedef struct Search
{
	const Plan *scan;
	HaStep *step; /* This is NULL if the search only asks whether there is a column. */
} Search;

static void
add(HaStep *step, HaCondition condition)
{
	for (int i = 0; i < step->condition_count; i++)
	{
		const HaCondition *known = &step->condition[i];

		if (known->column == condition.column && known->use == condition.use &&
			known->operator_oid == condition.operator_oid)
			return;
	}
	if (condition.column > 0 && step->condition_count < HA_STEP_CONDITIONS_MAX)
		step->condition[step->condition_count++] = condition;
}

/* Returns NULL unless the expression is a column, perhaps under another name for its type. */
static const Var *
as_column(const Node *node)
{
	while (node != NULL && IsA(node, RelabelType))
		node = (const Node *) ((const RelabelType *) node)->arg;
	if (node == NULL || !IsA(node, Var))
		return NULL;
	return (const Var *) node;
}

static const Node *
output_of(const List *targets, AttrNumber number)
{
	const TargetEntry *target = get_tle_by_resno(unconstify(List *, targets), number);

	if (target == NULL)
		return NULL;
	return (const Node *) target->expr;
}

/* Returns the table's column that an expression of the scan is, or 0. */
static AttrNumber
column_of_scan(const Plan *scan, const Node *node)
{
	const Var *var = as_column(node);

	if (var != NULL && IsA(scan, IndexOnlyScan) && var->varno == INDEX_VAR)
		var = as_column(output_of(((const IndexOnlyScan *) scan)->indextlist, var->varattno));
	if (var == NULL || var->varno != (int) ((const Scan *) scan)->scanrelid)
		return 0;
	return var->varattno;
}

static bool
find_columns(Node *node, void *context)
{
	const Search *search = context;

	if (node == NULL || stack_is_too_deep())
		return false;
	if (!IsA(node, Var))
		return expression_tree_walker(node, find_columns, context);
	if (search->step != NULL)
		add(search->step, (HaCondition){column_of_scan(search->scan, node), HA_COLUMN_COMPUTED});
	return search->step == NULL;
}

static bool
is_steady(const Plan *scan, Node *node)
{
	return !find_columns(node, &(Search){scan});
}

/* Returns a condition without a column if the clause has no form that a plain index serves. */
static HaCondition
condition_of(const Plan *scan, const Node *clause)
{
	if (IsA(clause, OpExpr) && list_length(((const OpExpr *) clause)->args) == 2)
	{
		const OpExpr *op = (const OpExpr *) clause;
		bool is_reversed = is_steady(scan, linitial(op->args));

		if (is_reversed || is_steady(scan, lsecond(op->args)))
			return (HaCondition){column_of_scan(scan, list_nth(op->args, is_reversed)), HA_COLUMN_COMPARED, is_reversed,
								 .operator_oid = op->opno, op->inputcollid};
	}
	if (IsA(clause, ScalarArrayOpExpr))
	{
		const ScalarArrayOpExpr *op = (const ScalarArrayOpExpr *) clause;

		if (op->useOr && is_steady(scan, lsecond(op->args)))
			return (HaCondition){column_of_scan(scan, linitial(op->args)), HA_COLUMN_LISTED, .operator_oid = op->opno,
								 op->inputcollid};
	}
	if (IsA(clause, NullTest) && ((const NullTest *) clause)->nulltesttype == IS_NULL)
		return (HaCondition){column_of_scan(scan, (const Node *) ((const NullTest *) clause)->arg), HA_COLUMN_IS_NULL};

	/* The planner reduces the comparison of a flag to the flag itself. */
	if (is_notclause(clause))
		clause = (const Node *) get_notclausearg(clause);
	if (IsA(clause, Var))
		return (HaCondition){column_of_scan(scan, clause), HA_COLUMN_FLAG};
	return (HaCondition){0};
}

static void
add_clauses(const Plan *scan, const List *clauses, bool is_indexed, HaStep *step)
{
	for (int i = 0; i < list_length(clauses); i++)
	{
		HaCondition condition = condition_of(scan, list_nth(clauses, i));

		condition.is_indexed = is_indexed;
		if (condition.column > 0)
			add(step, condition);
		else if (!is_indexed)
			(void) find_columns(list_nth(clauses, i), &(Search){scan, step});
	}
}

void
ha_conditions_of_scan(const Plan *scan, HaStep *step)
{
	add_clauses(scan, scan->qual, false, step);
	if (IsA(scan, IndexScan))
		add_clauses(scan, ((const IndexScan *) scan)->indexqualorig, true, step);
	else if (IsA(scan, IndexOnlyScan))
		add_clauses(scan, ((const IndexOnlyScan *) scan)->indexqual, true, step);
	else if (IsA(scan, BitmapHeapScan))
		add_clauses(scan, ((const BitmapHeapScan *) scan)->bitmapqualorig, true, step);
}

/* Follows a column of a node's input down to the scan. Returns 0 if it is computed, or comes from another scan. */
static AttrNumber
trace(const Plan *input, AttrNumber number, const Plan *scan)
{
	while (input != NULL && input != scan)
	{
		const Var *var;

		/* The children of an Append have the same columns, and a step has the conditions of the first one. */
		if (IsA(input, Append) && ((const Append *) input)->appendplans != NIL)
		{
			input = linitial(((const Append *) input)->appendplans);
			continue;
		}
		var = as_column(output_of(input->targetlist, number));
		if (var == NULL || var->varno != OUTER_VAR || innerPlan(input) != NULL)
			return 0;
		number = var->varattno;
		input = outerPlan(input);
	}
	if (input == NULL)
		return 0;
	return column_of_scan(scan, output_of(scan->targetlist, number));
}

/* In a nested loop, an index helps only the inner side. */
static void
add_join(const Plan *join, const List *clauses, const Plan *scan, HaStep *step)
{
	for (int i = 0; i < list_length(clauses); i++)
	{
		const OpExpr *op = list_nth(clauses, i);

		for (int side = 0; IsA(op, OpExpr) && list_length(op->args) == 2 && side < 2; side++)
		{
			const Var *var = as_column(list_nth(op->args, side));
			AttrNumber column = 0;

			if (var != NULL && var->varno == INNER_VAR)
				column = trace(innerPlan(join), var->varattno, scan);
			else if (var != NULL && var->varno == OUTER_VAR && !IsA(join, NestLoop))
				column = trace(outerPlan(join), var->varattno, scan);
			add(step, (HaCondition){column, HA_COLUMN_JOINED, side == 1, .operator_oid = op->opno, op->inputcollid});
		}
	}
}

/* An index helps a sort only if it can have all of its keys. */
static void
add_sort(const Sort *sort, const Plan *scan, HaStep *step)
{
	if (step->condition_count + sort->numCols > HA_STEP_CONDITIONS_MAX)
		return;
	for (int i = 0; i < sort->numCols; i++)
	{
		if (trace(outerPlan(sort), sort->sortColIdx[i], scan) <= 0)
			return;
	}
	for (int i = 0; i < sort->numCols; i++)
		add(step,
			(HaCondition){trace(outerPlan(sort), sort->sortColIdx[i], scan), HA_COLUMN_SORTED,
						  .nulls_first = sort->nullsFirst[i], sort->sortOperators[i], sort->collations[i]});
}

void
ha_conditions_of_consumer(const Plan *consumer, const Plan *scan, HaStep *step)
{
	if (IsA(consumer, HashJoin))
		add_join(consumer, ((const HashJoin *) consumer)->hashclauses, scan, step);
	else if (IsA(consumer, MergeJoin))
		add_join(consumer, ((const MergeJoin *) consumer)->mergeclauses, scan, step);
	else if (IsA(consumer, NestLoop))
		add_join(consumer, ((const Join *) consumer)->joinqual, scan, step);
	else if (IsA(consumer, Sort))
		add_sort((const Sort *) consumer, scan, step);
}
