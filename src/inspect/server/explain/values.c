/*
 * values.c: indexes that a plan for unknown values can't use, while the real values may.
 *
 * pg_stat_statements writes a parameter for each constant. The planner then can't prove the predicate of a partial
 * index, does not know an expression with a constant again, and finds no prefix in a pattern. Other such cases show
 * in what the calls have read.
 */
#include "runtime/server/compat.h"

#include "inspect/server/explain/parts.h"

#include "access/genam.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "catalog/pg_am.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

static bool
contains(Node *node, void *tag)
{
	return node != NULL && (nodeTag(node) == *(NodeTag *) tag || expression_tree_walker(node, contains, tag));
}

bool
ha_explain_has_parameter(Node *node)
{
	return contains(node, &(NodeTag){T_Param});
}

static bool
is_pattern(Node *clause)
{
	char *name = IsA(clause, OpExpr) ? get_opname(((OpExpr *) clause)->opno) : NULL;

	return name != NULL && (name[0] == '~' || strcmp(name, "^@") == 0);
}

/* Without a constant the planner knows it again, whatever the values are. */
static bool
depends_on_values(Node *of_index, const Bitmapset *with_parameter)
{
	Bitmapset *columns = NULL;

	pull_varattnos(of_index, 1, &columns);
	return contains(of_index, &(NodeTag){T_Const}) && bms_is_subset(columns, with_parameter);
}

static bool
may_serve(Relation index, const Bitmapset *filtered, const Bitmapset *with_parameter, const Bitmapset *with_pattern)
{
	AttrNumber first = index->rd_index->indkey.values[0];
	Bitmapset *of_predicate = NULL;
	Bitmapset *by_value = NULL;
	ListCell *cell;

	if (!index->rd_index->indisvalid)
		return false;
	foreach (cell, RelationGetIndexPredicate(index))
	{
		pull_varattnos(lfirst(cell), 1, &of_predicate);
		if (!IsA(lfirst(cell), NullTest)) /* that is proven without values */
			pull_varattnos(lfirst(cell), 1, &by_value);
	}
	if (bms_is_subset(of_predicate, filtered) && bms_overlap(by_value, with_parameter))
		return true;
	if (first != 0)
		return index->rd_rel->relam != HASH_AM_OID &&
			bms_is_member(first - FirstLowInvalidHeapAttributeNumber, with_pattern);
	return depends_on_values(linitial(RelationGetIndexExpressions(index)), with_parameter);
}

List *
ha_explain_index_conditions(const Scan *scan)
{
	if (IsA(scan, BitmapHeapScan))
		return ((const BitmapHeapScan *) scan)->bitmapqualorig;
	return IsA(scan, IndexScan) ? ((const IndexScan *) scan)->indexqualorig : NIL;
}

char *
ha_explain_index_by_values(Scan *scan, Oid relation)
{
	Relation table = table_open(relation, AccessShareLock);
	List *indexes = RelationGetIndexList(table);
	List *indexed = ha_explain_index_conditions(scan);
	Bitmapset *filtered = NULL;
	Bitmapset *with_parameter = NULL;
	Bitmapset *with_pattern = NULL;
	char *name = NULL;
	ListCell *cell;

	foreach (cell, list_concat_copy(scan->plan.qual, indexed))
	{
		pull_varattnos(lfirst(cell), scan->scanrelid, &filtered);
		if (!ha_explain_has_parameter(lfirst(cell)))
			continue;
		pull_varattnos(lfirst(cell), scan->scanrelid, &with_parameter);
		if (is_pattern(lfirst(cell)))
			pull_varattnos(lfirst(cell), scan->scanrelid, &with_pattern);
	}
	foreach (cell, indexes)
	{
		Relation index = index_open(lfirst_oid(cell), AccessShareLock);

		if (name == NULL && may_serve(index, filtered, with_parameter, with_pattern))
			name = ha_explain_name(lfirst_oid(cell));
		index_close(index, AccessShareLock);
	}
	table_close(table, AccessShareLock);
	return name;
}

void
ha_explain_by_calls(const HaStatement *statement, HaFinding *finding)
{
	if (finding->spills && !statement->spilled)
	{
		finding->severity = "info";
		finding->figure = psprintf("%s; but no execution has written a temporary file so far", finding->figure);
	}
	if (statement->blocks == 0 || statement->plan_changed || statement->blocks * 10 > finding->pages ||
		strcmp(finding->severity, "not checked") == 0)
		return;
	finding->severity = "not checked";
	finding->advice = psprintf("an execution reads only %.0f blocks on average: run EXPLAIN with real values; if that "
							   "plan reads the whole table: %s",
							   statement->blocks, finding->statement != NULL ? finding->statement : finding->advice);
	finding->statement = NULL;
}
