/*
 * steps.c: see steps.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/watch/steps.h"

#include "catalog/pg_trigger.h"
#include "commands/trigger.h"
#include "executor/instrument.h"
#include "inspect/server/watch/conditions.h"
#include "jit/jit.h"
#include "nodes/nodeFuncs.h"
#include "parser/parsetree.h"

#define DEPTH_MAX 40

/* The steps of triggers and of the compiler come last, and must still find room. */
#define NODE_STEPS_MAX (HA_RUN_STEPS_MAX - 6)

typedef struct Source
{
	const HaNodeMeasures *measures;
	int step;
	Oid relation;
	Oid index;
	double estimated_rows;
	double estimated_cost;
} Source;

struct HaStepSources
{
	HaRunPlan *plan;
	const EState *state;
	int count;
	Source source[FLEXIBLE_ARRAY_MEMBER];
};

/* This describes the node whose children are being visited. */
typedef struct Visit
{
	const struct Visit *above;
	const PlanState *node;
	int step;
	int depth;
	int position;
	bool has_partitions;
	HaStepSources *sources;
} Visit;

/* ---- The steps of nodes ---- */

static HaStepKind
kind_of(const Plan *plan)
{
	static const struct
	{
		NodeTag tag;
		HaStepKind kind;
	} kinds[] = {
		{T_SeqScan, HA_STEP_SEQ_SCAN},
		{T_IndexScan, HA_STEP_INDEX_SCAN},
		{T_IndexOnlyScan, HA_STEP_INDEX_ONLY_SCAN},
		{T_BitmapHeapScan, HA_STEP_BITMAP_HEAP_SCAN},
		{T_BitmapIndexScan, HA_STEP_BITMAP_INDEX_SCAN},
		{T_ForeignScan, HA_STEP_FOREIGN_SCAN},
		{T_FunctionScan, HA_STEP_FUNCTION_SCAN},
		{T_CteScan, HA_STEP_CTE_SCAN},
		{T_SubqueryScan, HA_STEP_SUBQUERY_SCAN},
		{T_CustomScan, HA_STEP_CUSTOM_SCAN},
		{T_NestLoop, HA_STEP_NESTED_LOOP},
		{T_HashJoin, HA_STEP_HASH_JOIN},
		{T_MergeJoin, HA_STEP_MERGE_JOIN},
		{T_Hash, HA_STEP_HASH},
		{T_Sort, HA_STEP_SORT},
		{T_IncrementalSort, HA_STEP_SORT},
		{T_Agg, HA_STEP_AGGREGATE},
		{T_Group, HA_STEP_AGGREGATE},
		{T_WindowAgg, HA_STEP_WINDOW},
		{T_Unique, HA_STEP_UNIQUE},
		{T_Limit, HA_STEP_LIMIT},
		{T_Append, HA_STEP_APPEND},
		{T_MergeAppend, HA_STEP_APPEND},
		{T_RecursiveUnion, HA_STEP_RECURSIVE_UNION},
		{T_Gather, HA_STEP_GATHER},
		{T_GatherMerge, HA_STEP_GATHER},
		{T_Material, HA_STEP_MATERIALIZE},
		{T_Memoize, HA_STEP_MEMOIZE},
		{T_Result, HA_STEP_RESULT},
		{T_ProjectSet, HA_STEP_RESULT},
		{T_LockRows, HA_STEP_LOCK_ROWS},
		{T_ModifyTable, HA_STEP_MODIFY},
	};

	for (size_t i = 0; i < lengthof(kinds); i++)
	{
		if (kinds[i].tag == nodeTag(plan))
			return kinds[i].kind;
	}
	return HA_STEP_OTHER;
}

static const RangeTblEntry *
entry_of(const PlanState *node, int index)
{
	if (index <= 0 || index > list_length(node->state->es_range_table))
		return NULL;
	return rt_fetch(index, node->state->es_range_table);
}

static Oid
relation_of(const PlanState *node, HaStepKind kind)
{
	const RangeTblEntry *entry = NULL;

	if (kind >= HA_STEP_SEQ_SCAN && kind <= HA_STEP_FOREIGN_SCAN)
		entry = entry_of(node, (int) ((const Scan *) node->plan)->scanrelid);
	else if (kind == HA_STEP_MODIFY)
		entry = entry_of(node, (int) ((const ModifyTable *) node->plan)->nominalRelation);
	if (entry == NULL)
		return InvalidOid;
	return entry->relid;
}

static Oid
index_of(const Plan *plan)
{
	if (IsA(plan, IndexScan))
		return ((const IndexScan *) plan)->indexid;
	if (IsA(plan, IndexOnlyScan))
		return ((const IndexOnlyScan *) plan)->indexid;
	if (IsA(plan, BitmapIndexScan))
		return ((const BitmapIndexScan *) plan)->indexid;
	return InvalidOid;
}

/* The children of a UNION ALL are different things, whereas those of one table are the same. */
static bool
has_partitions(const PlanState *node)
{
	const Bitmapset *appended = NULL;
	const RangeTblEntry *entry;

	if (IsA(node->plan, Append))
		appended = ((const Append *) node->plan)->apprelids;
	else if (IsA(node->plan, MergeAppend))
		appended = ((const MergeAppend *) node->plan)->apprelids;
	entry = entry_of(node, bms_next_member(appended, -1));
	return entry != NULL && entry->rtekind == RTE_RELATION;
}

static bool
is_among(const List *subplans, const PlanState *node)
{
	for (int i = 0; i < list_length(subplans); i++)
	{
		if (((const SubPlanState *) list_nth(subplans, i))->planstate == node)
			return true;
	}
	return false;
}

/* Returns the step that stands in the same place, or a new one if there is room for it, or else HA_NO_STEP. */
static int
enter_step(HaRunPlan *plan, const HaStep *wanted, int most)
{
	for (int i = 0; i < plan->count; i++)
	{
		const HaStep *step = &plan->step[i];

		if (step->parent == wanted->parent && step->position == wanted->position && step->kind == wanted->kind &&
			step->is_subplan == wanted->is_subplan && (step->kind < HA_STEP_TRIGGER || step->object == wanted->object))
			return i;
	}
	if (plan->count >= most)
		return HA_NO_STEP;
	plan->step[plan->count] = *wanted;
	return plan->count++;
}

static HaStep
describe(const PlanState *node, Visit *above)
{
	HaStep step = {kind_of(node->plan), (int8) above->step, (uint8) above->position};

	if (above->node != NULL)
	{
		step.is_early = is_among(above->node->initPlan, node);
		step.is_subplan = step.is_early || is_among(above->node->subPlan, node);
	}
	if (step.is_subplan)
		step.position = (uint8) node->plan->plan_node_id;
	else if (!above->has_partitions)
		above->position++;
	step.relation = step.column_relation = relation_of(node, step.kind);
	step.object = index_of(node->plan);
	return step;
}

static void
note_conditions(const PlanState *scan, const Visit *above, HaStep *step)
{
	ha_conditions_of_scan(scan->plan, step);
	for (; above != NULL && above->node != NULL; above = above->above)
	{
		ha_conditions_of_consumer(above->node->plan, scan->plan, step);
		if (innerPlan(above->node->plan) != NULL)
			break;
	}
}

/* A node without a step leaves its time to its parent. */
static bool
bind_node(PlanState *node, void *context)
{
	Visit *above = context;
	HaStepSources *sources = above->sources;
	HaRunPlan *plan = sources->plan;
	HaStep wanted = describe(node, above);
	int known_count = plan->count;
	Visit visit = {above, node, HA_NO_STEP, above->depth + 1, 0, has_partitions(node), sources};

	if (node->instrument == NULL || visit.depth > DEPTH_MAX)
		return false;
	visit.step = enter_step(plan, &wanted, NODE_STEPS_MAX);
	if (visit.step == HA_NO_STEP)
		return false;
	if (plan->count > known_count && wanted.kind >= HA_STEP_SEQ_SCAN && wanted.kind <= HA_STEP_BITMAP_HEAP_SCAN)
		note_conditions(node, above, &plan->step[visit.step]);
	sources->source[sources->count++] = (Source){node->instrument,		visit.step,
												 wanted.relation,		wanted.object,
												 node->plan->plan_rows, node->plan->total_cost};
	return planstate_tree_walker(node, bind_node, &visit);
}

static bool
count_node(PlanState *node, void *context)
{
	Visit *visit = context;

	visit->position++;
	if (++visit->depth <= DEPTH_MAX)
		(void) planstate_tree_walker(node, count_node, visit);
	visit->depth--;
	return false;
}

HaStepSources *
ha_steps_bind(QueryDesc *query, HaRunPlan *plan)
{
	Visit counting = {0};
	HaStepSources *sources;

	(void) count_node(query->planstate, &counting);
	sources = MemoryContextAllocExtended(query->estate->es_query_cxt,
										 sizeof(HaStepSources) + counting.position * sizeof(Source), MCXT_ALLOC_NO_OOM);
	if (sources == NULL)
		return NULL;
	*sources = (HaStepSources){plan, query->estate};
	(void) bind_node(query->planstate, &(Visit){.step = HA_NO_STEP, .sources = sources});
	return sources;
}

/* ---- Measurements ---- */

static int64
ns_of(instr_time time)
{
	return (int64) (INSTR_TIME_GET_DOUBLE(time) * 1e9);
}

static int64
blocks_of(const BufferUsage *usage)
{
	return usage->shared_blks_hit + usage->shared_blks_read + usage->local_blks_hit + usage->local_blks_read;
}

/* A timer that an error has interrupted still has its start. Returns the time that is added. */
static int64
add_usage(HaStep *step, const Instrumentation *usage, int64 finished_ns)
{
	int64 ns = finished_ns;

	step->blocks += blocks_of(&usage->bufusage);
	step->spilled_blocks += usage->bufusage.temp_blks_written;
	if (!INSTR_TIME_IS_ZERO(usage->starttime))
	{
		instr_time running;

		ha_measures_set_now(running);
		INSTR_TIME_SUBTRACT(running, usage->starttime);
		ns += ns_of(running);
		step->blocks += blocks_of(&pgBufferUsage) - blocks_of(&usage->bufusage_start);
		step->spilled_blocks += pgBufferUsage.temp_blks_written - usage->bufusage_start.temp_blks_written;
	}
	step->total_ns += ns;
	return ns;
}

/* Of the partitions of a step, one that takes more time than all before it gives the step its relation. */
static int64
add_node(HaRunPlan *plan, const Source *source)
{
	const HaNodeMeasures *measures = source->measures;
	HaStep *step = &plan->step[source->step];
	int64 ns = add_usage(step, ha_measures_usage(measures), ha_measures_ns(measures) + ns_of(measures->counter));
	double loops = measures->nloops;

	if (measures->running || !INSTR_TIME_IS_ZERO(ha_measures_usage(measures)->starttime))
		loops++;
	step->scans += loops > 0;
	step->loops += loops;
	step->estimated_rows += loops * source->estimated_rows;
	step->estimated_cost += loops * source->estimated_cost;
	step->rows += measures->ntuples + measures->tuplecount;
	step->removed_rows += measures->nfiltered1 + measures->nfiltered2;
	if (2 * ns > step->total_ns)
	{
		step->relation = source->relation;
		step->object = source->index;
	}
	return ns;
}

/* A trigger that fires after the rows runs outside of the plan. Returns the time of those. */
static int64
add_triggers(HaRunPlan *plan, const ResultRelInfo *table)
{
	int64 after_ns = 0;

	if (table->ri_TrigDesc == NULL || table->ri_TrigInstrument == NULL)
		return 0;
	for (int i = 0; i < table->ri_TrigDesc->numtriggers; i++)
	{
		const Trigger *trigger = &table->ri_TrigDesc->triggers[i];
		const Instrumentation *usage = ha_measures_usage(&table->ri_TrigInstrument[i]);
		int64 ns = ha_measures_trigger_ns(&table->ri_TrigInstrument[i]);
		HaStep wanted = {HA_STEP_TRIGGER, HA_NO_STEP, .object = trigger->tgoid};
		int number;

		if (ns == 0 && INSTR_TIME_IS_ZERO(usage->starttime))
			continue;
		if (RI_FKey_trigger_type(trigger->tgfoid) != RI_TRIGGER_NONE)
			wanted = (HaStep){HA_STEP_FOREIGN_KEY, HA_NO_STEP, .object = trigger->tgconstraint};
		if (!TRIGGER_FOR_AFTER(trigger->tgtype))
			wanted.parent = 0;
		number = enter_step(plan, &wanted, HA_RUN_STEPS_MAX);
		if (number == HA_NO_STEP)
			continue;
		ns = add_usage(&plan->step[number], usage, ns);
		plan->step[number].loops += ha_measures_firings(&table->ri_TrigInstrument[i]);
		if (TRIGGER_FOR_AFTER(trigger->tgtype))
			after_ns += ns;
	}
	return after_ns;
}

/* The compiler runs within the first step that needs its code, which is what an early subplan does. */
void
ha_steps_add_jit(const HaStepSources *sources)
{
	const JitContext *jit = sources->state->es_jit;
	int number;

	if (jit == NULL || sources->count == 0)
		return;
	number = enter_step(sources->plan, &(HaStep){HA_STEP_JIT, 0, .is_subplan = true, .is_early = true},
						HA_RUN_STEPS_MAX);
	if (number == HA_NO_STEP)
		return;
	sources->plan->step[number].loops++;
	sources->plan->step[number].total_ns += ns_of(jit->instr.inlining_counter) +
		ns_of(jit->instr.optimization_counter) + ns_of(jit->instr.emission_counter);
}

int64
ha_steps_add(const HaStepSources *sources)
{
	const EState *state = sources->state;
	const List *const tables[] = {state->es_opened_result_relations, state->es_tuple_routing_result_relations,
								  state->es_trig_target_relations};
	int64 total_ns = 0;

	for (int i = 0; i < sources->count; i++)
	{
		int64 ns = add_node(sources->plan, &sources->source[i]);

		if (i == 0)
			total_ns = ns;
	}
	for (size_t i = 0; i < lengthof(tables) && sources->count > 0; i++)
	{
		for (int k = 0; k < list_length(tables[i]); k++)
			total_ns += add_triggers(sources->plan, list_nth(tables[i], k));
	}
	sources->plan->total_ns += total_ns;
	sources->plan->calls++;
	return total_ns;
}
