/*
 * wanted.c: see wanted.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/explain/parts.h"
#include "inspect/server/explain/wanted.h"

#include <math.h>

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "catalog/pg_class.h"
#include "catalog/pg_index.h"
#include "catalog/pg_statistic.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

/* ---- What the filter compares ---- */

static Node *
bare(Node *node)
{
	while (node != NULL && IsA(node, RelabelType))
		node = (Node *) ((RelabelType *) node)->arg;
	return node;
}

/* The column of the scanned table that the node is; 0 for anything else. */
static AttrNumber
column_of(const HaWanted *wanted, Node *node)
{
	Var *var = (Var *) bare(node);

	if (var == NULL || !IsA(var, Var) || var->varno != (int) wanted->scan->scanrelid || var->varlevelsup != 0)
		return 0;
	return Max(var->varattno, 0);
}

static bool
is_steady(Node *node)
{
	return !contain_var_clause(node) && !contain_volatile_functions(node);
}

static int
strategy_of(Oid operator, Oid collation, Node *column)
{
	Oid left;
	Oid right;
	TypeCacheEntry *type;

	op_input_types(operator, & left, &right);
	if (!OidIsValid(left) || (OidIsValid(collation) && collation != exprCollation(bare(column))))
		return 0;
	type = lookup_type_cache(left, TYPECACHE_BTREE_OPFAMILY);
	if (type->btree_opf != lookup_type_cache(getBaseType(exprType(bare(column))), TYPECACHE_BTREE_OPFAMILY)->btree_opf)
		return 0; /* behind a cast, as of citext to text */
	return OidIsValid(type->btree_opf) ? get_op_opfamily_strategy(operator, type->btree_opf) : 0;
}

/* One of so many rows has one of `values` values; with 0, is NULL. Returns 0 when that is unknown. */
static double
rarity(const HaWanted *wanted, AttrNumber column, int values)
{
	HeapTuple tuple = SearchSysCache3(STATRELATTINH, ObjectIdGetDatum(wanted->relation), Int16GetDatum(column),
									  BoolGetDatum(false));
	double distinct;
	double nulls;

	if (!HeapTupleIsValid(tuple))
		return 0;
	distinct = ((Form_pg_statistic) GETSTRUCT(tuple))->stadistinct;
	nulls = ((Form_pg_statistic) GETSTRUCT(tuple))->stanullfrac;
	ReleaseSysCache(tuple);
	if (values == 0)
		return nulls > 0 ? 1 / nulls : wanted->tuples;
	return (distinct < 0 ? -distinct * wanted->tuples : distinct) / values;
}

static void
want_equal(HaWanted *wanted, AttrNumber column, int values)
{
	double distinct = rarity(wanted, column, values);
	int place = wanted->equal_count;

	for (int i = 0; i < wanted->equal_count; i++)
	{
		if (wanted->equal[i] == column)
			return;
	}
	if (place == HA_WANTED_MAX)
	{
		wanted->others++;
		return;
	}
	for (; place > 0 && wanted->distinct[place - 1] < distinct; place--)
	{
		wanted->equal[place] = wanted->equal[place - 1];
		wanted->distinct[place] = wanted->distinct[place - 1];
	}
	wanted->equal[place] = column;
	wanted->distinct[place] = distinct;
	wanted->equal_count++;
}

/* Takes column and strategy of a comparison. */
static void
want(HaWanted *wanted, AttrNumber column, int strategy, int values)
{
	if (column != 0 && strategy == BTEqualStrategyNumber)
		want_equal(wanted, column, values);
	else if (column != 0 && strategy != 0 && (wanted->sorted_count == 0 || wanted->sorted[0] == column))
	{
		wanted->sorted[0] = column;
		wanted->sorted_count = 1;
	}
	else
		wanted->others++;
}

static void
want_clause(HaWanted *wanted, Node *clause)
{
	AttrNumber column = 0;
	int strategy = 0;
	int values = 1;

	if (wanted->secured && contain_leaked_vars(clause))
		column = 0; /* it is checked after the policy, and so by no index */
	else if (IsA(clause, OpExpr) && list_length(((OpExpr *) clause)->args) == 2)
	{
		OpExpr *op = (OpExpr *) clause;
		Node *left = linitial(op->args);
		Node *right = lsecond(op->args);

		if ((column = column_of(wanted, left)) != 0 && is_steady(right))
			strategy = strategy_of(op->opno, op->inputcollid, left);
		else if ((column = column_of(wanted, right)) != 0 && is_steady(left) && OidIsValid(get_commutator(op->opno)))
			strategy = strategy_of(get_commutator(op->opno), op->inputcollid, right);
	}
	else if (IsA(clause, ScalarArrayOpExpr) && ((ScalarArrayOpExpr *) clause)->useOr)
	{
		ScalarArrayOpExpr *op = (ScalarArrayOpExpr *) clause;

		if ((column = column_of(wanted, linitial(op->args))) != 0 && is_steady(lsecond(op->args)))
			strategy = strategy_of(op->opno, op->inputcollid, linitial(op->args));
		values = IsA(lsecond(op->args), ArrayExpr) ? Max(list_length(lsecond_node(ArrayExpr, op->args)->elements), 1) :
													 10; /* as the planner guesses */
	}
	else if (IsA(clause, NullTest) && ((NullTest *) clause)->nulltesttype == IS_NULL)
	{
		Node *value = (Node *) ((NullTest *) clause)->arg;
		TypeCacheEntry *type = lookup_type_cache(exprType(value), TYPECACHE_BTREE_OPFAMILY);

		/* Its other values must fit into an index, too. */
		column = type->typlen > 0 && OidIsValid(type->btree_opf) ? column_of(wanted, value) : 0;
		strategy = BTEqualStrategyNumber;
		values = 0;
	}
	want(wanted, column, strategy, values);
}

bool
ha_wanted_is_equal(const HaWanted *wanted, AttrNumber column)
{
	for (int i = 0; i < wanted->equal_count; i++)
	{
		if (wanted->equal[i] == column)
			return true;
	}
	return false;
}

HaWanted
ha_wanted_by_filter(Scan *scan, Oid relation)
{
	HaWanted wanted = {.scan = scan, .relation = relation, .descents = 1};
	HeapTuple tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relation));
	ListCell *cell;

	if (!HeapTupleIsValid(tuple))
		return wanted;
	wanted.secured = ((Form_pg_class) GETSTRUCT(tuple))->relrowsecurity;
	wanted.pages = ((Form_pg_class) GETSTRUCT(tuple))->relpages;
	wanted.tuples = ((Form_pg_class) GETSTRUCT(tuple))->reltuples;
	wanted.partition = ((Form_pg_class) GETSTRUCT(tuple))->relispartition;
	ReleaseSysCache(tuple);
	foreach (cell, scan->plan.qual)
		want_clause(&wanted, lfirst(cell));
	if (ha_wanted_is_equal(&wanted, wanted.sorted[0]))
		wanted.sorted_count = 0;
	return wanted;
}

double
ha_wanted_correlation(const HaWanted *wanted)
{
	AttrNumber first = wanted->equal_count > 0 ? wanted->equal[0] : wanted->sorted[0];
	HeapTuple tuple = SearchSysCache3(STATRELATTINH, ObjectIdGetDatum(wanted->relation), Int16GetDatum(first),
									  BoolGetDatum(false));
	AttStatsSlot slot;
	double correlation = 0;

	if (!HeapTupleIsValid(tuple))
		return 0;
	if (get_attstatsslot(&slot, tuple, STATISTIC_KIND_CORRELATION, InvalidOid, ATTSTATSSLOT_NUMBERS))
	{
		correlation = fabs(slot.numbers[0]);
		free_attstatsslot(&slot);
	}
	ReleaseSysCache(tuple);
	return correlation;
}

/* ---- What the node above it compares ---- */

/* The column in the scan's target list, if the operator of an index on it is this one; else 0. */
static AttrNumber
column_compared(const HaWanted *wanted, AttrNumber entry, Oid operator, Oid collation, int *strategy)
{
	const TargetEntry *target = get_tle_by_resno(wanted->scan->plan.targetlist, entry);
	AttrNumber column = target != NULL ? column_of(wanted, (Node *) target->expr) : 0;

	*strategy = column != 0 ? strategy_of(operator, collation, (Node *) target->expr) : 0;
	return *strategy != 0 ? column : 0;
}

/* The plan of such a scan leaves out the conditions that the predicate of its index implies. */
static bool
reads_partial(const Scan *scan)
{
	HeapTuple index = IsA(scan, IndexScan) ?
		SearchSysCacheCopy1(INDEXRELID, ObjectIdGetDatum(((const IndexScan *) scan)->indexid)) :
		NULL;

	return HeapTupleIsValid(index) && !heap_attisnull(index, Anum_pg_index_indpred, NULL);
}

/*
 * Wants the columns of all conditions anew; false unless the rows then come in the order of a further column, which
 * they do not after IN or IS NULL. No condition may be left out: the rows that it refuses, such as the jobs that are
 * done, often come first in that order, and the index would make the statement slower.
 */
static bool
want_all(HaWanted *wanted)
{
	ListCell *cell;

	wanted->equal_count = wanted->sorted_count = wanted->others = 0;
	foreach (cell, list_concat_copy(wanted->scan->plan.qual, ha_explain_index_conditions(wanted->scan)))
	{
		Node *clause = lfirst(cell);

		if (IsA(clause, OpExpr))
			want_clause(wanted, clause);
		else /* a boolean column, or nothing */
			want(wanted, column_of(wanted, is_notclause(clause) ? (Node *) get_notclausearg(clause) : clause),
				 BTEqualStrategyNumber, 1);
	}
	return wanted->others == 0 && !reads_partial(wanted->scan);
}

/* The column with a range, or 0. The index takes that condition only if the order begins with it. */
static AttrNumber
range_of(const HaWanted *wanted)
{
	return wanted->sorted_count > 0 && !ha_wanted_is_equal(wanted, wanted->sorted[0]) ? wanted->sorted[0] : 0;
}

bool
ha_wanted_for_order(HaWanted *wanted, const Sort *sort)
{
	AttrNumber range;
	bool backwards = true;

	if (!want_all(wanted) || sort->numCols > HA_WANTED_MAX)
		return false;
	range = range_of(wanted);
	for (int i = 0; i < sort->numCols; i++)
	{
		int strategy;

		wanted->sorted[i] = column_compared(wanted, sort->sortColIdx[i], sort->sortOperators[i], sort->collations[i],
											&strategy);
		if (wanted->sorted[i] == 0 || ha_wanted_is_equal(wanted, wanted->sorted[i]))
			return false;
		wanted->option[i] = (strategy == BTGreaterStrategyNumber ? INDOPTION_DESC : 0) |
			(sort->nullsFirst[i] ? INDOPTION_NULLS_FIRST : 0);
		backwards &= wanted->option[i] == (INDOPTION_DESC | INDOPTION_NULLS_FIRST);
	}
	if (backwards) /* as a plain index can be read */
		memset(wanted->option, 0, sizeof(wanted->option));
	wanted->sorted_count = sort->numCols;
	wanted->in_order = true;
	return range == 0 || range == wanted->sorted[0];
}

/* The column that one condition of a join compares for equality with the other side; else 0. */
static AttrNumber
column_joined(const HaWanted *wanted, const OpExpr *op, int side)
{
	for (int i = 0; IsA(op, OpExpr) && list_length(op->args) == 2 && i < 2; i++)
	{
		Var *key = (Var *) bare(list_nth(op->args, i));
		Oid by = i == 0 ? op->opno : get_commutator(op->opno);
		List *others = pull_var_clause(list_nth(op->args, 1 - i), PVC_RECURSE_AGGREGATES | PVC_RECURSE_WINDOWFUNCS);
		bool apart = others != NIL && !contain_volatile_functions((Node *) op);
		AttrNumber column;
		int strategy;
		ListCell *cell;

		foreach (cell, others)
			apart &= IsA(lfirst(cell), Var) && ((Var *) lfirst(cell))->varno != side;
		if (!apart || !IsA(key, Var) || key->varno != side || !OidIsValid(by))
			continue;
		column = column_compared(wanted, key->varattno, by, op->inputcollid, &strategy);
		return strategy == BTEqualStrategyNumber ? column : 0;
	}
	return 0;
}

/* Of several columns, the one with most distinct values. */
bool
ha_wanted_for_join(HaWanted *wanted, const Join *join, int side)
{
	ListCell *cell;

	wanted->equal_count = wanted->sorted_count = 0;
	wanted->descents = (side == OUTER_VAR ? innerPlan(join) : outerPlan(join))->plan_rows;
	foreach (cell, IsA(join, HashJoin) ? ((const HashJoin *) join)->hashclauses : join->joinqual)
	{
		AttrNumber column = column_joined(wanted, lfirst(cell), side);

		if (column != 0 && !(wanted->secured && contain_leaked_vars(lfirst(cell))))
			want_equal(wanted, column, 1);
	}
	wanted->equal_count = Min(wanted->equal_count, 1);
	return wanted->equal_count > 0;
}

/* Would an index on the bare column sort as this key of an index does? */
static bool
is_plain_key(const HaWanted *wanted, Relation index, int key)
{
	AttrNumber column = index->rd_index->indkey.values[key];
	Oid type;
	int32 modifier;
	Oid collation;

	if (column <= 0)
		return false;
	get_atttypetypmodcoll(wanted->relation, column, &type, &modifier, &collation);
	return index->rd_indcollation[key] == collation &&
		index->rd_opfamily[key] == lookup_type_cache(type, TYPECACHE_BTREE_OPFAMILY)->btree_opf;
}

bool
ha_wanted_for_index_order(HaWanted *wanted)
{
	IndexScan *scan = (IndexScan *) wanted->scan;
	Relation index = index_open(scan->indexid, AccessShareLock);
	bool plain = scan->scan.plan.qual != NIL && scan->indexorderby == NIL && want_all(wanted) &&
		wanted->equal_count > 0;
	AttrNumber range = range_of(wanted);

	wanted->sorted_count = 0;
	for (int i = 0; plain && i < index->rd_index->indnkeyatts; i++)
	{
		if (ha_wanted_is_equal(wanted, index->rd_index->indkey.values[i]))
			continue;
		plain = wanted->sorted_count < HA_WANTED_MAX && is_plain_key(wanted, index, i);
		if (!plain)
			break;
		wanted->option[wanted->sorted_count] = index->rd_indoption[i];
		wanted->sorted[wanted->sorted_count++] = index->rd_index->indkey.values[i];
	}
	index_close(index, AccessShareLock);
	wanted->in_order = true;
	return plain && wanted->sorted_count > 0 && (range == 0 || range == wanted->sorted[0]);
}

/* ---- Whether an index harms writers ---- */

/*
 * Whether an index does writers no harm.
 *
 * A btree index makes every write of a value fail that is too long for it. A hash index is no way out: a write reads
 * all its entries of the same value, and ANALYZE takes every value over 1 kB for unique.
 */

#define ENTRY_BYTES (BLCKSZ / 3 - 128) /* of a btree index, without its headers */

/* The most bytes that a value of the column takes; ENTRY_BYTES = there is no such limit. */
static int
width_max(Oid relation, AttrNumber column)
{
	Oid type;
	int32 modifier;
	Oid collation;

	get_atttypetypmodcoll(relation, column, &type, &modifier, &collation);
	type = getBaseTypeAndTypmod(type, &modifier);
	if (get_typlen(type) > 0)
		return get_typlen(type);
	if (type == INETOID || type == CIDROID)
		return 32;
	return type_maximum_size(type, modifier) > 0 ? type_maximum_size(type, modifier) : ENTRY_BYTES;
}

bool
ha_wanted_takes_all(const HaWanted *wanted)
{
	Oid relation = wanted->relation;
	int64 bytes = 0;

	for (int i = 0; i < wanted->equal_count; i++)
		bytes += width_max(relation, wanted->equal[i]);
	for (int i = 0; i < wanted->sorted_count; i++)
		bytes += width_max(relation, wanted->sorted[i]);
	return bytes < ENTRY_BYTES;
}
