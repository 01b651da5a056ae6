/*
 * explain_index.c: finds the index that a sequential scan lacks.
 *
 * Its columns are those that the filter compares with a constant for the scan, by an operator of the default btree
 * operator class: first columns compared for equality, the one with most distinct values first, then one column with a
 * range. The estimated cost assumes that each row is on a page of its own.
 */
#include "server/compat.h"

#include "api/explain_parts.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "catalog/partition.h"
#include "catalog/pg_am.h"
#include "catalog/pg_index.h"
#include "catalog/pg_statistic.h"
#include "lib/stringinfo.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#define COLUMNS_MAX 4

typedef struct Wanted
{
	Scan *scan;
	Oid relation;
	double pages;
	double tuples;
	int equal_count;
	AttrNumber equal[COLUMNS_MAX];
	double distinct[COLUMNS_MAX];
	AttrNumber range; /* 0 = none */
	bool partition;
	double descents; /* how often the index would be searched */
	int others;		 /* conditions that no column of the index meets */
} Wanted;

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
column_of(const Wanted *wanted, Node *node)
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

static double
distinct_values(const Wanted *wanted, AttrNumber column)
{
	HeapTuple tuple = SearchSysCache3(STATRELATTINH, ObjectIdGetDatum(wanted->relation), Int16GetDatum(column),
									  BoolGetDatum(false));
	double distinct;

	if (!HeapTupleIsValid(tuple))
		return 0;
	distinct = ((Form_pg_statistic) GETSTRUCT(tuple))->stadistinct;
	ReleaseSysCache(tuple);
	return distinct < 0 ? -distinct * wanted->tuples : distinct;
}

static void
want_equal(Wanted *wanted, AttrNumber column)
{
	double distinct = distinct_values(wanted, column);
	int place = wanted->equal_count;

	for (int i = 0; i < wanted->equal_count; i++)
	{
		if (wanted->equal[i] == column)
			return;
	}
	if (place == COLUMNS_MAX)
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
want(Wanted *wanted, AttrNumber column, int strategy)
{
	if (column != 0 && strategy == BTEqualStrategyNumber)
		want_equal(wanted, column);
	else if (column != 0 && strategy != 0 && (wanted->range == 0 || wanted->range == column))
		wanted->range = column;
	else
		wanted->others++;
}

static void
want_clause(Wanted *wanted, Node *clause)
{
	AttrNumber column = 0;
	int strategy = 0;

	if (IsA(clause, OpExpr) && list_length(((OpExpr *) clause)->args) == 2)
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
	}
	else if (IsA(clause, NullTest) && ((NullTest *) clause)->nulltesttype == IS_NULL)
	{
		Node *value = (Node *) ((NullTest *) clause)->arg;
		TypeCacheEntry *type = lookup_type_cache(exprType(value), TYPECACHE_BTREE_OPFAMILY);

		/* Its other values must fit into an index, too. */
		column = type->typlen > 0 && OidIsValid(type->btree_opf) ? column_of(wanted, value) : 0;
		strategy = BTEqualStrategyNumber;
	}
	want(wanted, column, strategy);
}

/* ---- Whether it is there ---- */

static bool
is_wanted_equal(const Wanted *wanted, AttrNumber column)
{
	for (int i = 0; i < wanted->equal_count; i++)
	{
		if (wanted->equal[i] == column)
			return true;
	}
	return false;
}

/* True when the first columns of the index are those wanted, in any order that serves. */
static bool
serves(const Wanted *wanted, Form_pg_index index)
{
	int met = 0;

	while (met < index->indnkeyatts && met < wanted->equal_count && is_wanted_equal(wanted, index->indkey.values[met]))
		met++;
	return met == wanted->equal_count &&
		(wanted->range == 0 || (met < index->indnkeyatts && index->indkey.values[met] == wanted->range));
}

static bool
has_parameter(Node *node, void *context)
{
	return node != NULL && (IsA(node, Param) || expression_tree_walker(node, has_parameter, context));
}

/* A plan for unknown values can't use a partial index that the real values may fit. */
static bool
may_fit(const Wanted *wanted, Relation index)
{
	Bitmapset *columns = NULL;
	int member = -1;

	pull_varattnos((Node *) RelationGetIndexPredicate(index), 1, &columns);
	while ((member = bms_next_member(columns, member)) >= 0)
	{
		AttrNumber column = (AttrNumber) (member + FirstLowInvalidHeapAttributeNumber);

		if (!is_wanted_equal(wanted, column) && column != wanted->range)
			return false;
	}
	return has_parameter((Node *) wanted->scan->plan.qual, NULL);
}

static bool
is_there(const Wanted *wanted)
{
	Relation table = table_open(wanted->relation, AccessShareLock);
	List *indexes = RelationGetIndexList(table);
	ListCell *cell;
	bool found = false;

	foreach (cell, indexes)
	{
		Relation index = index_open(lfirst_oid(cell), AccessShareLock);

		if (index->rd_index->indisvalid && !heap_attisnull(index->rd_indextuple, Anum_pg_index_indpred, NULL))
			found = found || may_fit(wanted, index);
		else if (index->rd_index->indisvalid)
			found = found ||
				((index->rd_rel->relam == BTREE_AM_OID ||
				  (index->rd_rel->relam == HASH_AM_OID && wanted->range == 0)) &&
				 serves(wanted, index->rd_index));
		index_close(index, AccessShareLock);
	}
	table_close(table, AccessShareLock);
	return found;
}

/* ---- What it would cost, and how it is made ---- */

/* The rows that the index would find: those of the filter, unless it has conditions that the index can't meet. */
static double
rows_found(const Wanted *wanted, double rows)
{
	double found = wanted->tuples;

	if (wanted->others == 0)
		return rows;
	for (int i = 0; i < wanted->equal_count; i++)
		found /= Max(wanted->distinct[i], 1);
	return Max(found, rows);
}

static double
cost_by_index(const Wanted *wanted, double found)
{
	return random_page_cost * (2 + wanted->descents + Min(found, wanted->pages)) +
		found * (cpu_index_tuple_cost + cpu_tuple_cost);
}

static double
cost_by_scan(const Wanted *wanted)
{
	return seq_page_cost * wanted->pages + wanted->tuples * (cpu_tuple_cost + cpu_operator_cost);
}

static char *
columns_of(const Wanted *wanted)
{
	StringInfoData columns;

	initStringInfo(&columns);
	for (int i = 0; i < wanted->equal_count; i++)
		appendStringInfo(&columns, "%s%s", i > 0 ? ", " : "",
						 quote_identifier(get_attname(wanted->relation, wanted->equal[i], false)));
	if (wanted->range != 0)
		appendStringInfo(&columns, "%s%s", columns.len > 0 ? ", " : "",
						 quote_identifier(get_attname(wanted->relation, wanted->range, false)));
	return columns.data;
}

static Wanted
wanted_by_filter(Scan *scan, Oid relation)
{
	Wanted wanted = {.scan = scan, .relation = relation, .descents = 1};
	HeapTuple tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relation));
	ListCell *cell;

	if (!HeapTupleIsValid(tuple))
		return wanted;
	wanted.pages = ((Form_pg_class) GETSTRUCT(tuple))->relpages;
	wanted.tuples = ((Form_pg_class) GETSTRUCT(tuple))->reltuples;
	wanted.partition = ((Form_pg_class) GETSTRUCT(tuple))->relispartition;
	ReleaseSysCache(tuple);
	foreach (cell, scan->plan.qual)
		want_clause(&wanted, lfirst(cell));
	if (is_wanted_equal(&wanted, wanted.range))
		wanted.range = 0;
	return wanted;
}

static void
advise(HaFinding *finding, const Wanted *wanted)
{
	const char *method = ha_explain_method(wanted->relation, wanted->equal, wanted->equal_count, wanted->range,
										   wanted->tuples);
	const char *columns = columns_of(wanted);

	if (wanted->partition)
		finding->advice =
			psprintf("create an index on (%s) of each partition CONCURRENTLY: on the whole table it would "
					 "block writers",
					 columns);
	else if (method == NULL)
		finding->advice = psprintf("if no value will ever exceed 2 kB, which it would refuse: "
								   "CREATE INDEX CONCURRENTLY ON %s (%s)",
								   finding->object, columns);
	else
	{
		finding->advice = "an index slows down writes: check whether an existing one can be extended";
		finding->statement = psprintf("CREATE INDEX CONCURRENTLY ON %s %s(%s)", finding->object, method, columns);
	}
}

static HaFinding *
finding_of(Wanted wanted, double found)
{
	Oid relation = wanted.relation;
	bool partition = wanted.partition;
	HaFinding *finding;
	char *table;

	if (cost_by_index(&wanted, found) > cost_by_scan(&wanted) / 2 || is_there(&wanted))
		return NULL;

	table = ha_explain_name(partition ? llast_oid(get_partition_ancestors(relation)) : relation);
	finding = palloc0(sizeof(HaFinding));
	finding->finding = "missing index";
	finding->severity = wanted.pages >= 12800 ? "warning" : "info";
	finding->object = table;
	finding->figure = psprintf("estimated cost: %.0f, with the index %.0f (%.0f rows of %.0f)", cost_by_scan(&wanted),
							   cost_by_index(&wanted, found), found, wanted.tuples);
	advise(finding, &wanted);
	finding->hypothetical = psprintf("CREATE INDEX ON %s (%s)", ha_explain_name(relation), columns_of(&wanted));
	return finding;
}

HaFinding *
ha_explain_index(Scan *scan, Oid relation, double rows)
{
	Wanted wanted = wanted_by_filter(scan, relation);

	if (wanted.equal_count == 0 && (wanted.range == 0 || wanted.others > 0))
		return NULL;
	return finding_of(wanted, rows_found(&wanted, rows));
}

static AttrNumber
column_of_entry(const Wanted *wanted, AttrNumber entry)
{
	const TargetEntry *target = get_tle_by_resno(wanted->scan->plan.targetlist, entry);

	return target != NULL ? column_of(wanted, (Node *) target->expr) : 0;
}

HaFinding *
ha_explain_index_for_order(Scan *scan, Oid relation, AttrNumber entry, double limit)
{
	Wanted wanted = wanted_by_filter(scan, relation);
	AttrNumber column = column_of_entry(&wanted, entry);
	ListCell *cell;

	if (column == 0 || wanted.others > 0 || is_wanted_equal(&wanted, column) ||
		(wanted.range != 0 && wanted.range != column))
		return NULL;
	foreach (cell, scan->plan.qual)
	{
		if (!IsA(lfirst(cell), OpExpr)) /* after IN the rows do not come in order */
			return NULL;
	}
	wanted.range = column;
	return finding_of(wanted, limit);
}

HaFinding *
ha_explain_index_for_join(Scan *scan, Oid relation, AttrNumber entry, double others)
{
	Wanted wanted = wanted_by_filter(scan, relation);
	AttrNumber column = column_of_entry(&wanted, entry);

	if (column == 0)
		return NULL;
	wanted.equal_count = wanted.range = 0;
	wanted.descents = others;
	want_equal(&wanted, column);
	return finding_of(wanted, others * wanted.tuples / Max(wanted.distinct[0], 1));
}
