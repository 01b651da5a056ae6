/*
 * run_index.c: see run_index.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/watch/run_index.h"

#include "access/htup_details.h"
#include "catalog/pg_class.h"
#include "catalog/pg_statistic.h"
#include "catalog/pg_type.h"
#include "inspect/server/explain/parts.h"
#include "inspect/server/explain/wanted.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#define RANGE_INDEX 1

/* The planner takes this part of the first column's correlation for an index with several columns. */
#define CORRELATION_SHARE 0.75

static Expr *
column_of(const HaStep *step, const HaCondition *condition)
{
	Oid type;
	int32 modifier;
	Oid collation;

	get_atttypetypmodcoll(step->column_relation, condition->column, &type, &modifier, &collation);
	return (Expr *) makeVar(RANGE_INDEX, condition->column, type, modifier, collation, 0);
}

static Node *
clause_of(const HaStep *step, const HaCondition *condition)
{
	Expr *column = column_of(step, condition);
	Expr *value = (Expr *) makeNullConst(UNKNOWNOID, -1, InvalidOid);

	if (condition->use == HA_COLUMN_COMPUTED || condition->use == HA_COLUMN_FLAG)
		return (Node *) makeFuncExpr(InvalidOid, BOOLOID, list_make1(column), InvalidOid, InvalidOid,
									 COERCE_EXPLICIT_CALL);
	if (condition->use == HA_COLUMN_IS_NULL)
	{
		NullTest *test = makeNode(NullTest);

		test->arg = column;
		test->nulltesttype = IS_NULL;
		return (Node *) test;
	}
	if (condition->use == HA_COLUMN_LISTED)
	{
		ScalarArrayOpExpr *list = makeNode(ScalarArrayOpExpr);

		list->opno = condition->operator_oid;
		list->useOr = true;
		list->inputcollid = condition->collation;
		list->args = list_make2(column, value);
		return (Node *) list;
	}
	if (condition->is_reversed)
		return (Node *) make_opclause(condition->operator_oid, BOOLOID, false, value, column, InvalidOid,
									  condition->collation);
	return (Node *) make_opclause(condition->operator_oid, BOOLOID, false, column, value, InvalidOid,
								  condition->collation);
}

/* A join finds its rows by its own columns, whatever else the scan filters by. */
static Scan *
scan_of(const HaRunFinding *finding, bool with_indexed)
{
	const HaStep *step = finding->step;
	IndexScan *scan = makeNode(IndexScan);
	bool is_join = finding->kind == HA_FOUND_JOIN;

	scan->scan.scanrelid = RANGE_INDEX;
	scan->indexid = step->object;
	for (const HaCondition *one = step->condition; one < step->condition + step->condition_count; one++)
	{
		if (one->use != HA_COLUMN_SORTED && (one->use == HA_COLUMN_JOINED) == is_join &&
			(with_indexed || !one->is_indexed))
			scan->scan.plan.qual = lappend(scan->scan.plan.qual, clause_of(step, one));
	}
	if (!OidIsValid(step->object))
		NodeSetTag(scan, T_SeqScan);
	return &scan->scan;
}

/* The keys become the output of the scan. */
static Sort *
sort_of(const HaStep *step, Scan *scan)
{
	Sort *sort = makeNode(Sort);

	sort->sortColIdx = palloc(HA_STEP_CONDITIONS_MAX * sizeof(AttrNumber));
	sort->sortOperators = palloc(HA_STEP_CONDITIONS_MAX * sizeof(Oid));
	sort->collations = palloc(HA_STEP_CONDITIONS_MAX * sizeof(Oid));
	sort->nullsFirst = palloc(HA_STEP_CONDITIONS_MAX * sizeof(bool));
	for (const HaCondition *one = step->condition; one < step->condition + step->condition_count; one++)
	{
		int key = sort->numCols;

		if (one->use != HA_COLUMN_SORTED)
			continue;
		sort->numCols++;
		sort->sortColIdx[key] = (AttrNumber) sort->numCols;
		sort->sortOperators[key] = one->operator_oid;
		sort->collations[key] = one->collation;
		sort->nullsFirst[key] = one->nulls_first;
		scan->plan.targetlist = lappend(scan->plan.targetlist,
										makeTargetEntry(column_of(step, one), sort->sortColIdx[key], NULL, false));
	}
	return sort;
}

/* A scan that reads a whole index for its order, and filters, needs the filter's columns in front of that order. */
static bool
reads_for_order(const HaStep *step)
{
	for (const HaCondition *one = step->condition; one < step->condition + step->condition_count; one++)
	{
		if (one->is_indexed)
			return false;
	}
	return step->kind == HA_STEP_INDEX_SCAN && step->relation == step->column_relation;
}

static double
correlation_of(Oid table, AttrNumber column)
{
	HeapTuple row = SearchSysCache3(STATRELATTINH, ObjectIdGetDatum(table), Int16GetDatum(column), BoolGetDatum(false));
	double correlation = 0;
	AttStatsSlot slot;

	if (!HeapTupleIsValid(row))
		return 0;
	if (get_attstatsslot(&slot, row, STATISTIC_KIND_CORRELATION, InvalidOid, ATTSTATSSLOT_NUMBERS))
	{
		correlation = slot.numbers[0];
		free_attstatsslot(&slot);
	}
	ReleaseSysCache(row);
	return correlation;
}

/*
 * For a frequent value, the planner expects to meet a few rows early in any order, and finds it dearer to fetch them
 * through a new index. This is cost_index() for the table's pages alone, so in doubt the index is offered.
 */
static bool
would_be_passed_over(const HaStep *step, const HaWanted *wanted)
{
	HeapTuple row = SearchSysCache1(RELOID, ObjectIdGetDatum(step->relation));
	double rows = step->estimated_rows / Max(step->loops, 1);
	double pages;
	double share;
	double scattered;
	double ordered;
	double correlation;

	if (!HeapTupleIsValid(row))
		return false;
	pages = Max(((Form_pg_class) GETSTRUCT(row))->relpages, 1);
	share = rows / Max(((Form_pg_class) GETSTRUCT(row))->reltuples, Max(rows, 1));
	ReleaseSysCache(row);
	if (wanted->equal_count == 0)
		return false;
	scattered = random_page_cost * Min(pages, 2 * pages * rows / (2 * pages + rows));
	ordered = seq_page_cost * share * pages;
	correlation = CORRELATION_SHARE * correlation_of(step->relation, wanted->equal[0]);
	return scattered + correlation * correlation * (ordered - scattered) > step->estimated_cost / Max(step->loops, 1);
}

static const char *
keys_of(const HaWanted *wanted)
{
	StringInfo keys = makeStringInfo();

	for (int i = 0; i < wanted->equal_count; i++)
		appendStringInfo(keys, " %d:0", wanted->equal[i]);
	for (int i = 0; i < wanted->sorted_count; i++)
		appendStringInfo(keys, " %d:%d", wanted->sorted[i], wanted->option[i]);
	return keys->data;
}

HaRunIndex
ha_run_index(const HaRunFinding *finding)
{
	const HaStep *step = finding->step;
	HaWanted by_filter = ha_wanted_by_filter(scan_of(finding, false), step->column_relation);
	HaWanted wanted = ha_wanted_by_filter(scan_of(finding, true), step->column_relation);
	HaWanted in_order = wanted;
	double loops = Max(step->loops, 1);
	HaRunIndex index = {0};

	if (finding->kind == HA_FOUND_ORDER)
	{
		if (!ha_wanted_for_order(&wanted, sort_of(step, wanted.scan)))
			return index;
	}
	else if (finding->kind == HA_FOUND_FILTER && reads_for_order(step) && ha_wanted_for_index_order(&in_order))
	{
		wanted = in_order;
		if (would_be_passed_over(step, &wanted))
			return (HaRunIndex){.is_passed_over = true};
	}
	else if (by_filter.equal_count + by_filter.sorted_count > 0)
		index.exists = ha_explain_index_exists(&by_filter);
	else
		return index;
	index.statement = ha_explain_index_for_measured(&wanted, finding->rows / loops, finding->other_rows / loops);
	index.keys = keys_of(&wanted);
	return index;
}
