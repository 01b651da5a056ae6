/*
 * findings.c: haops.explain_findings(): finds problems in the nodes of a plan.
 *
 * All figures are estimates of the planner, for unknown parameters and with the work_mem of the session. The plan is
 * not executed.
 */
#include "runtime/server/compat.h"

#include <math.h>

#include "inspect/server/explain/parts.h"
#include "runtime/server/row.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "executor/nodeAgg.h"
#include "executor/nodeHash.h"
#include "funcapi.h"
#include "nodes/nodeFuncs.h"
#include "nodes/pg_list.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "runtime/server/sql_function.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

HA_SQL_FUNCTION(ha_api_explain_findings);

/* A table is big from here on, and a filter selective that leaves no more than this part of it. */
#define BIG_PAGES 128
#define BIG_TUPLES 10000
#define SELECTIVE 0.05

/* Rows that a nested loop looks at, and turns that it takes, before it is worth a word. */
#define LOOP_ROWS 1e6
#define LOOP_TURNS 1e5

#define LIMIT_ROWS 100 /* where the limit is a parameter */

#define FINDINGS_MAX 30

/* What is collected of one statement. */
typedef struct Findings
{
	List *list; /* of HaFinding */
} Findings;

typedef struct Walk
{
	Findings *findings;
	List *rtable;
	double divisor; /* a parallel scan gives a process so much less than it reads */
	int partitions; /* that the nodes above read side by side */
	List *advised;	/* scans for which a node above them has found an index */
	bool limited;	/* somewhere above */
	bool joined;
} Walk;

/* One for each kind, object and statement: partitions have many. */
static void
add(Walk *walk, HaFinding *finding)
{
	ListCell *cell;

	if (finding == NULL)
		return;
	foreach (cell, walk->findings->list)
	{
		HaFinding *old = lfirst(cell);

		if (strcmp(old->finding, finding->finding) == 0 && old->object != NULL && finding->object != NULL &&
			strcmp(old->object, finding->object) == 0 && old->if_uneven == finding->if_uneven &&
			strcmp(old->statement != NULL ? old->statement : "",
				   finding->statement != NULL ? finding->statement : "") == 0)
		{
			old->more++;
			return;
		}
	}
	walk->findings->list = lappend(walk->findings->list, finding);
}

static HaFinding *
new_finding(const char *kind, const char *severity, char *node)
{
	HaFinding *finding = palloc0(sizeof(HaFinding));

	finding->finding = kind;
	finding->severity = severity;
	finding->node = node;
	return finding;
}

static Oid
relation_of(const Walk *walk, const Plan *scan)
{
	return rt_fetch(((const Scan *) scan)->scanrelid, walk->rtable)->relid;
}

static void
read_size(Oid relation, double *pages, double *tuples)
{
	HeapTuple tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relation));

	*pages = 0;
	*tuples = -1;
	if (!HeapTupleIsValid(tuple))
		return;
	*pages = ((Form_pg_class) GETSTRUCT(tuple))->relpages;
	*tuples = ((Form_pg_class) GETSTRUCT(tuple))->reltuples;
	ReleaseSysCache(tuple);
}

/* ---- Nodes ---- */

static bool
is_big_scan(const Walk *walk, const Plan *plan)
{
	double pages;
	double tuples;
	int parts;

	if (!IsA(plan, SeqScan) || relation_of(walk, plan) < FirstNormalObjectId)
		return false;
	read_size(relation_of(walk, plan), &pages, &tuples);
	parts = get_rel_relispartition(relation_of(walk, plan)) ? Max(walk->partitions, 1) : 1;
	return pages * parts >= BIG_PAGES && tuples * parts >= BIG_TUPLES;
}

static void
advise(Walk *walk, Plan *scan, HaFinding *index)
{
	if (index == NULL)
		return;
	index->node = psprintf("%s Scan on %s",
						   IsA(scan, SeqScan)		? "Seq" :
							   IsA(scan, IndexScan) ? "Index" :
													  "Bitmap Heap",
						   ha_explain_name(relation_of(walk, scan)));
	add(walk, index);
	walk->advised = lappend(walk->advised, scan);
}

/* 0: there is no limit. */
static double
rows_wanted(const Limit *limit)
{
	Const *count = limit != NULL ? (Const *) limit->limitCount : NULL;

	if (count == NULL || !IsA(count, Const))
		return count != NULL ? LIMIT_ROWS : 0;
	return count->constisnull ? 0 : (double) DatumGetInt64(count->constvalue);
}

static bool
is_index_scan(const Walk *walk, const Plan *plan)
{
	return (IsA(plan, IndexScan) || IsA(plan, BitmapHeapScan)) && relation_of(walk, plan) >= FirstNormalObjectId;
}

/* The sort in the columns of what lies below a Result, which "WHERE 1 = 1" becomes; NULL: it computes a key. */
static Sort *
sort_below(const Sort *sort, const Plan *result)
{
	Sort *below = memcpy(palloc(sizeof(Sort)), sort, sizeof(Sort));

	below->sortColIdx = palloc(sizeof(AttrNumber) * sort->numCols);
	for (int i = 0; i < sort->numCols; i++)
	{
		const TargetEntry *target = get_tle_by_resno(result->targetlist, sort->sortColIdx[i]);

		if (target == NULL || !IsA(target->expr, Var))
			return NULL;
		below->sortColIdx[i] = ((const Var *) target->expr)->varattno;
	}
	return below;
}

static void
look_below_sort(Walk *walk, Sort *sort, Plan *plan, double rows)
{
	int partitions = walk->partitions;
	ListCell *cell;

	if (is_big_scan(walk, plan) || is_index_scan(walk, plan))
		advise(walk, plan, ha_explain_index_for_order(sort, (Scan *) plan, relation_of(walk, plan), rows));
	else if (IsA(plan, Append))
	{
		walk->partitions = list_length(ha_explain_children(plan));
		foreach (cell, ha_explain_children(plan))
			look_below_sort(walk, sort, lfirst(cell), rows);
	}
	else if (IsA(plan, Result) && outerPlan(plan) != NULL && (sort = sort_below(sort, plan)) != NULL)
		look_below_sort(walk, sort, outerPlan(plan), rows);
	walk->partitions = partitions;
}

static void
look_at_order(Walk *walk, Plan *plan, const Limit *limit)
{
	double rows = rows_wanted(limit);

	if (rows > 0 && (IsA(plan, Sort) || IsA(plan, IncrementalSort)))
		look_below_sort(walk, (Sort *) plan, outerPlan(plan), rows);
	else if (rows > 0 && is_index_scan(walk, plan))
		advise(walk, plan, ha_explain_index_for_index_order((IndexScan *) plan, relation_of(walk, plan), rows));
}

/* These nodes pass columns on as they are. */
static void
look_at_side(Walk *walk, Join *join, int side, Plan *plan)
{
	int partitions = walk->partitions;
	ListCell *cell;

	if (IsA(plan, Append))
		walk->partitions = list_length(ha_explain_children(plan));
	if (is_big_scan(walk, plan))
		advise(walk, plan, ha_explain_index_for_join(join, side, (Scan *) plan, relation_of(walk, plan)));
	else if (IsA(plan, Append) || IsA(plan, Hash) || IsA(plan, Material))
		foreach (cell, ha_explain_children(plan))
			look_at_side(walk, join, side, lfirst(cell));
	walk->partitions = partitions;
}

/* A big table is read whole for the few rows of the other side. Not when all of its rows are wanted anyway. */
static void
look_at_join(Walk *walk, Join *join)
{
	JoinType type = join->jointype;

	if (type == JOIN_INNER || type == JOIN_SEMI || type == JOIN_RIGHT)
		look_at_side(walk, join, OUTER_VAR, outerPlan(join));
	if (type == JOIN_INNER || type == JOIN_SEMI || type == JOIN_LEFT || type == JOIN_ANTI)
		look_at_side(walk, join, INNER_VAR, innerPlan(join));
}

static void
look_at_scan(Walk *walk, Plan *scan)
{
	Oid relation = relation_of(walk, scan);
	double rows = scan->plan_rows * (scan->parallel_aware ? walk->divisor : 1);
	double pages;
	double tuples;
	HaFinding *finding;
	HaFinding *index;
	char *unproven;

	read_size(relation, &pages, &tuples);
	if (!is_big_scan(walk, scan) || list_member_ptr(walk->advised, scan) || scan->qual == NIL ||
		rows > tuples * SELECTIVE)
		return;
	index = ha_explain_index((Scan *) scan, relation, rows, walk->limited, walk->joined);
	finding = new_finding("sequential scan", pages >= 12800 ? "warning" : "info",
						  psprintf("Seq Scan on %s", ha_explain_name(relation)));
	finding->object = ha_explain_whole_name(relation);
	finding->pages = pages;
	finding->figure = psprintf("estimated: %.0f rows of %.0f, from %.0f pages", rows, tuples, pages);
	finding->advice = index != NULL ?
		"see the missing index below" :
		"no plain index would help this filter; consider an index in the order of the query, an expression index "
		"or a partial index";
	if ((unproven = ha_explain_index_by_values((Scan *) scan, relation)) != NULL)
	{
		finding->severity = "not checked";
		finding->advice = psprintf("this plan is for unknown parameter values; real values may use index %s: run "
								   "EXPLAIN with real values",
								   unproven);
	}
	add(walk, finding);
	if (index != NULL)
	{
		index->node = finding->node;
		add(walk, index);
	}
}

static void
look_at_loop(Walk *walk, Plan *loop)
{
	double turns = outerPlan(loop)->plan_rows;
	Plan *inner = innerPlan(loop);
	bool rereads = IsA(inner, SeqScan); /* a Material keeps the rows that have passed the filter */
	double each;
	double pages;
	HaFinding *finding;

	while (inner != NULL && IsA(inner, Material))
		inner = outerPlan(inner);
	if (inner == NULL || IsA(inner, Memoize))
		return;
	each = inner->plan_rows;
	if (rereads)
	{
		read_size(relation_of(walk, inner), &pages, &each);
		each = Max(each, inner->plan_rows);
	}
	if (turns < LOOP_TURNS && (turns < 2 || turns * each < LOOP_ROWS))
		return;
	finding = new_finding("nested loop", turns * each >= 100 * LOOP_ROWS ? "warning" : "info", pstrdup("Nested Loop"));
	finding->object = IsA(inner, SeqScan) ? ha_explain_whole_name(relation_of(walk, inner)) : NULL;
	finding->figure = psprintf("estimated: %.0f loops over %.0f rows each", turns, each);
	finding->advice = rereads ?
		"each loop reads the whole table: create an index on the join column, or join by equality" :
		"join by equality if possible, and run ANALYZE";
	add(walk, finding);
}

static void
look(Walk *walk, Plan *plan, const Limit *limit)
{
	Walk above = *walk;
	bool passes_limit = IsA(plan, GatherMerge) || IsA(plan, LockRows) || IsA(plan, MergeAppend) || IsA(plan, Append) ||
		IsA(plan, Result);
	ListCell *cell;

	walk->limited |= IsA(plan, Limit) || (IsA(plan, Agg) && ((Agg *) plan)->numCols == 0); /* as min() */
	walk->joined |= innerPlan(plan) != NULL;
	switch (nodeTag(plan))
	{
		case T_SeqScan:
			look_at_scan(walk, plan);
			break;
		case T_Sort:
			add(walk, ha_explain_sort(plan, limit));
			__attribute__((fallthrough));
		case T_IncrementalSort:
		case T_IndexScan:
			look_at_order(walk, plan, limit);
			break;
		case T_NestLoop:
			if (rows_wanted(limit) == 0) /* else nobody knows how many loops it makes */
				look_at_loop(walk, plan);
			__attribute__((fallthrough));
		case T_HashJoin:
			look_at_join(walk, (Join *) plan);
			break;
		case T_Hash:
			add(walk, ha_explain_hash(plan, walk->divisor));
			break;
		case T_Agg:
			add(walk, ha_explain_aggregate((Agg *) plan));
			break;
		case T_Append:
		case T_MergeAppend:
			walk->partitions = list_length(ha_explain_children(plan));
			break;
		case T_Gather:
		case T_GatherMerge:
		{
			int workers = IsA(plan, Gather) ? ((Gather *) plan)->num_workers : ((GatherMerge *) plan)->num_workers;

			/* As the planner reckons: the leader helps the less the more workers it looks after. */
			walk->divisor = workers + (parallel_leader_participation ? Max(0.0, 1.0 - 0.3 * workers) : 0.0);
		}
		break;
		default:
			break;
	}
	foreach (cell, ha_explain_children(plan))
		look(walk, lfirst(cell), IsA(plan, Limit) ? (Limit *) plan : passes_limit ? limit : NULL);
	above.advised = walk->advised;
	*walk = above;
}

static void
collect(HaPlans *plans, void *arg)
{
	MemoryContext old = MemoryContextSwitchTo(plans->result);
	Findings *findings = arg;
	ListCell *cell;
	ListCell *sub;

	findings->list = NIL;
	foreach (cell, plans->plans)
	{
		PlannedStmt *planned = lfirst_node(PlannedStmt, cell);
		Walk walk = {.findings = findings, .rtable = planned->rtable, .divisor = 1};

		look(&walk, planned->planTree, NULL);
		foreach (sub, planned->subplans)
		{
			if (lfirst(sub) != NULL)
				look(&walk, lfirst(sub), NULL);
		}
	}
	MemoryContextSwitchTo(old);
}

/* ---- Rows ---- */

static void
put_finding(FunctionCallInfo fcinfo, const HaStatement *statement, const HaFinding *finding)
{
	HaRow row = {0};

	ha_row_add_text(&row, ha_explain_user(statement));
	ha_row_add_text(&row, finding->finding);
	ha_row_add_text(&row, finding->severity);
	ha_row_add_text(&row, finding->node);
	ha_row_add_text(&row, finding->object);
	ha_row_add_text(&row,
					finding->more == 0 ? finding->figure :
										 psprintf("%s; similar plan nodes: %d more", finding->figure, finding->more));
	ha_row_add_text(&row, finding->advice);
	ha_row_add_text(&row, finding->statement);
	ha_row_put(fcinfo, &row);
}

List *
ha_explain_findings(const HaStatement *statement, char **reason)
{
	Findings findings = {NIL};
	List *holding = NIL;
	char *note;

	*reason = ha_explain_plan(statement, collect, &findings, &note);
	for (int i = 0; *reason == NULL && i < Min(list_length(findings.list), FINDINGS_MAX); i++)
	{
		HaFinding *finding = list_nth(findings.list, i);

		if (finding->if_uneven && statement->blocks < finding->pages)
			continue;
		if (finding->hypothetical != NULL)
		{
			ha_explain_hypo(statement, finding);
			ha_explain_index_doubt(statement, finding);
		}
		ha_explain_by_calls(statement, finding);
		holding = lappend(holding, finding);
	}
	return holding;
}

/* haops.explain_findings(queryid bigint) */
Datum
ha_api_explain_findings(PG_FUNCTION_ARGS)
{
	int count;
	HaStatement *statements = ha_explain_read(PG_GETARG_INT64(0), &count);

	InitMaterializedSRF(fcinfo, 0);
	for (int i = 0; i < count; i++)
	{
		HaFinding refused = {.finding = "not planned", .severity = "not checked"};
		List *findings = NIL;

		refused.figure = ha_explain_forbidden(&statements[i]);
		if (refused.figure == NULL)
			findings = ha_explain_findings(&statements[i], &refused.figure);
		if (refused.figure != NULL)
			put_finding(fcinfo, &statements[i], &refused);
		for (int k = 0; k < list_length(findings); k++)
			put_finding(fcinfo, &statements[i], list_nth(findings, k));
	}
	return (Datum) 0;
}

/* ---- Temporary files ---- */

static HaFinding *
spill(const char *kind, const char *node, double rows, int width, double bytes, double limit)
{
	HaFinding *finding = palloc0(sizeof(HaFinding));
	double mb = ceil(bytes * (work_mem * 1024.0 / limit) * 2 / (1024 * 1024)); /* allocations are rounded up */

	finding->finding = kind;
	finding->spills = true;
	finding->severity = bytes > 10 * limit ? "warning" : "info";
	finding->node = pstrdup(node);
	finding->figure = psprintf("estimated: %.0f rows of %d bytes need %.0f kB, but the memory limit is %.0f kB", rows,
							   width, bytes / 1024, limit / 1024);
	finding->advice =
		"this step would write temporary files: read fewer rows, create an index in the required order, or raise "
		"work_mem for this statement only";
	finding->statement = mb > 1024 ? NULL : psprintf("SET LOCAL work_mem = '%.0fMB'", mb);
	return finding;
}

/* One that stops at a limit keeps no more rows than that; where the limit is a parameter, they are thought to fit. */
HaFinding *
ha_explain_sort(Plan *sort, const Limit *limit)
{
	double rows = sort->plan_rows;
	double bytes;

	if (limit != NULL && limit->limitCount != NULL)
	{
		Const *count = (Const *) limit->limitCount;

		if (!IsA(count, Const))
			return NULL;
		if (!count->constisnull && limit->limitOffset == NULL)
			rows = Min(rows, (double) DatumGetInt64(count->constvalue));
	}
	bytes = rows * (MAXALIGN(sort->plan_width) + MAXALIGN(SizeofHeapTupleHeader));
	if (bytes > work_mem * 1024.0)
		return spill("spilling sort", "Sort", rows, sort->plan_width, bytes, work_mem * 1024.0);
	return NULL;
}

/* By the executor's own arithmetic. */
HaFinding *
ha_explain_hash(Plan *hash, double divisor)
{
	double rows = hash->parallel_aware ? ((Hash *) hash)->rows_total : hash->plan_rows;
	int workers = hash->parallel_aware ? (int) divisor : 0;
	size_t allowed;
	int buckets;
	int batches;
	int skews;

	ExecChooseHashTableSize(rows, hash->plan_width, false, hash->parallel_aware, workers, &allowed, &buckets, &batches,
							&skews);
	if (batches > 1)
		return spill("spilling hash", "Hash", rows, hash->plan_width,
					 rows * (MAXALIGN(hash->plan_width) + 2 * MAXALIGN(SizeofMinimalTupleHeader)),
					 (double) get_hash_memory_limit());
	return NULL;
}

HaFinding *
ha_explain_aggregate(Agg *agg)
{
	int width = outerPlan(agg)->plan_width;
	double entry = (double) hash_agg_entry_size(1, width, agg->transitionSpace);
	double limit = (double) get_hash_memory_limit();

	if ((agg->aggstrategy == AGG_HASHED || agg->aggstrategy == AGG_MIXED) && agg->numGroups * entry > limit)
		return spill("spilling hash", "HashAggregate", (double) agg->numGroups, width, agg->numGroups * entry, limit);
	return NULL;
}
