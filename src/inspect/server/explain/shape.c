/*
 * shape.c: what tells one plan from another: its nodes, tables and indexes, without the estimates.
 *
 * Partitions count as their table, and equal children of an Append as one, so that a new partition changes no shape.
 */
#include "runtime/server/compat.h"

#include "inspect/server/explain/parts.h"

#include "common/hashfn.h"
#include "inspect/server/history/identity.h"
#include "parser/parsetree.h"
#include "utils/builtins.h"
#include "utils/fmgrprotos.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"

typedef struct Walk
{
	List *rtable;
	List *scans; /* of String */
	List *others;
	TimestampTz analyzed_at;
} Walk;

static const char *
name_of(Oid relation)
{
	const char *name = get_rel_name(ha_identity_root(relation));

	return name != NULL ? quote_identifier(name) : "?";
}

static void
note_analyze(Walk *walk, Oid relation)
{
	static const PGFunction reader[] = {pg_stat_get_last_analyze_time, pg_stat_get_last_autoanalyze_time};

	for (size_t i = 0; i < lengthof(reader); i++)
	{
		LOCAL_FCINFO(call, 1);
		Datum at;

		InitFunctionCallInfoData(*call, NULL, 1, InvalidOid, NULL, NULL);
		call->args[0] = (NullableDatum){ObjectIdGetDatum(relation), false};
		at = reader[i](call);
		if (!call->isnull)
			walk->analyzed_at = Max(walk->analyzed_at, DatumGetTimestampTz(at));
	}
}

static char *
scan_step(Walk *walk, const char *kind, const Plan *plan, Oid index)
{
	Oid table = rt_fetch(((const Scan *) plan)->scanrelid, walk->rtable)->relid;
	char *step = OidIsValid(index) ? psprintf("%s using %s on %s", kind, name_of(index), name_of(table)) :
									 psprintf("%s on %s", kind, name_of(table));

	note_analyze(walk, table);
	walk->scans = list_append_unique(walk->scans, makeString(step));
	return step;
}

static char *
other_step(Walk *walk, char *step)
{
	walk->others = list_append_unique(walk->others, makeString(step));
	return step;
}

/* Returns NULL for a node that comes and goes with the number of rows or partitions, or that reads nothing itself. */
static char *
step_of(Walk *walk, const Plan *plan)
{
	switch (nodeTag(plan))
	{
		case T_SeqScan:
			return scan_step(walk, "Seq Scan", plan, InvalidOid);
		case T_IndexScan:
			return scan_step(walk, "Index Scan", plan, ((const IndexScan *) plan)->indexid);
		case T_IndexOnlyScan:
			return scan_step(walk, "Index Only Scan", plan, ((const IndexOnlyScan *) plan)->indexid);
		case T_BitmapIndexScan:
			return scan_step(walk, "Bitmap Index Scan", plan, ((const BitmapIndexScan *) plan)->indexid);
		case T_NestLoop:
			return other_step(walk, "Nested Loop");
		case T_HashJoin:
			return other_step(walk, "Hash Join");
		case T_MergeJoin:
			return other_step(walk, "Merge Join");
		case T_Sort:
		case T_IncrementalSort:
			return other_step(walk, "Sort");
		case T_Gather:
		case T_GatherMerge:
			return other_step(walk, "Gather");
		case T_Agg:
			return ((const Agg *) plan)->aggstrategy == AGG_HASHED ? other_step(walk, "HashAggregate") : NULL;
		default:
			return NULL;
	}
}

static int
compare_strings(const ListCell *a, const ListCell *b)
{
	return strcmp(strVal(lfirst(a)), strVal(lfirst(b)));
}

static char *
join(const List *strings, const char *separator)
{
	StringInfo joined = makeStringInfo();

	for (int i = 0; i < list_length(strings); i++)
		appendStringInfo(joined, "%s%s", i > 0 ? separator : "", strVal(list_nth(strings, i)));
	return joined->data;
}

/* The order of the children matters only for a join. */
static char *
outline(Walk *walk, Plan *plan)
{
	char *step = step_of(walk, plan);
	List *children = ha_explain_children(plan);
	List *outlines = NIL;

	for (int i = 0; i < list_length(children); i++)
		outlines = list_append_unique(outlines, makeString(outline(walk, list_nth(children, i))));
	if (innerPlan(plan) == NULL)
		list_sort(outlines, compare_strings);
	return step != NULL ? psprintf("%s(%s)", step, join(outlines, ",")) : join(outlines, ",");
}

HaPlanShape
ha_explain_shape(const HaPlans *plans)
{
	Walk walk = {0};
	List *outlines = NIL;
	List *relations = NIL;
	const char *all;

	for (int i = 0; i < list_length(plans->plans); i++)
	{
		const PlannedStmt *planned = list_nth(plans->plans, i);
		List *trees = lcons(planned->planTree, list_copy(planned->subplans));

		walk.rtable = planned->rtable;
		relations = list_concat(relations, planned->relationOids);
		for (int k = 0; k < list_length(trees); k++)
		{
			if (list_nth(trees, k) != NULL)
				outlines = list_append_unique(outlines, makeString(outline(&walk, list_nth(trees, k))));
		}
	}
	all = join(outlines, ";");
	return (HaPlanShape){hash_bytes_extended((const unsigned char *) all, (int) strlen(all), 0) | 1,
						 MemoryContextStrdup(plans->result, join(list_concat(walk.scans, walk.others), "\n")),
						 walk.analyzed_at, MemoryContextStrdup(plans->result, ha_identity_of_tables(relations))};
}
