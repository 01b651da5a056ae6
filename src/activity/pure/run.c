/*
 * run.c: see run.h.
 */
#include "activity/pure/run.h"

#include <stddef.h>

#define MANY_ROWS 1000	   /* Fewer rows explain nothing. */
#define DISCARD_FACTOR 20  /* A step discards rows if it reads so many for each that is kept. */
#define ESTIMATE_FACTOR 30 /* An estimate is wrong if there are so many times as many rows. */
#define LOOPS_MIN 100
#define MANY_PARTITIONS 50
#define FEW_ROWS 10			  /* in each of them */
#define DEAD_SHARE 0.2		  /* of the live rows; autovacuum would have cleaned up by then */
#define LEAST_ROWS_IN_BLOCK 3 /* A sequential scan that finds fewer in a block reads mostly nothing. */
#define BLOCKS_FOR_ROW 2	  /* An index scan needs at most so many for a row, */
#define BLOCKS_FOR_DESCENT 6  /* and so many each time that it searches. */
#define BLOCKS_FOR_CHANGE 20  /* A change of a row and of its index entries needs at most so many. */
#define NS_FOR_ROW 50000	  /* A scan that computes longer for a row has passed over invisible ones. */
#define NS_FOR_PLAIN_ROW 5000 /* A step that takes longer for a row does more than to sum, sort or join it. */
#define WAITING_FACTOR 4	  /* A run has waited if it has taken so many times its processor time. */
#define SLOWDOWN_FACTOR 3	  /* A statement that is watched for being slower is at least so much slower. */

/* A rule looks at one step. If it finds a cause there, it returns the time that this cause takes. */
typedef int64_t (*Rule)(const HaWatchedRun *run, const HaStep *step, HaRunFinding *finding);

const char *
ha_step_name(HaStepKind kind)
{
	static const char *const name[HA_STEP_KINDS] = {
		[HA_STEP_OTHER] = "Other",
		[HA_STEP_SEQ_SCAN] = "Seq Scan",
		[HA_STEP_INDEX_SCAN] = "Index Scan",
		[HA_STEP_INDEX_ONLY_SCAN] = "Index Only Scan",
		[HA_STEP_BITMAP_HEAP_SCAN] = "Bitmap Heap Scan",
		[HA_STEP_BITMAP_INDEX_SCAN] = "Bitmap Index Scan",
		[HA_STEP_FOREIGN_SCAN] = "Foreign Scan",
		[HA_STEP_FUNCTION_SCAN] = "Function Scan",
		[HA_STEP_CTE_SCAN] = "CTE Scan",
		[HA_STEP_SUBQUERY_SCAN] = "Subquery Scan",
		[HA_STEP_CUSTOM_SCAN] = "Custom Scan",
		[HA_STEP_NESTED_LOOP] = "Nested Loop",
		[HA_STEP_HASH_JOIN] = "Hash Join",
		[HA_STEP_MERGE_JOIN] = "Merge Join",
		[HA_STEP_HASH] = "Hash",
		[HA_STEP_SORT] = "Sort",
		[HA_STEP_AGGREGATE] = "Aggregate",
		[HA_STEP_WINDOW] = "WindowAgg",
		[HA_STEP_UNIQUE] = "Unique",
		[HA_STEP_LIMIT] = "Limit",
		[HA_STEP_APPEND] = "Append",
		[HA_STEP_RECURSIVE_UNION] = "Recursive Union",
		[HA_STEP_GATHER] = "Gather",
		[HA_STEP_MATERIALIZE] = "Materialize",
		[HA_STEP_MEMOIZE] = "Memoize",
		[HA_STEP_RESULT] = "Result",
		[HA_STEP_LOCK_ROWS] = "LockRows",
		[HA_STEP_MODIFY] = "ModifyTable",
		[HA_STEP_TRIGGER] = "Trigger",
		[HA_STEP_FOREIGN_KEY] = "Foreign Key",
		[HA_STEP_JIT] = "JIT",
		[HA_STEP_PROCEDURE] = "Procedure",
	};

	return name[kind];
}

HaColumnUse
ha_run_column_use(HaFindingKind kind)
{
	if (kind == HA_FOUND_JOIN)
		return HA_COLUMN_JOINED;
	if (kind == HA_FOUND_ORDER)
		return HA_COLUMN_SORTED;
	return HA_COLUMN_COMPARED;
}

/* ---- The tree ---- */

static const HaStep *
parent_of(const HaRunPlan *plan, const HaStep *step)
{
	if (step->parent == HA_NO_STEP)
		return NULL;
	return &plan->step[step->parent];
}

/* The outer child has the position 0, and the inner one 1. Returns NULL if there is no such child. */
static const HaStep *
child_of(const HaRunPlan *plan, const HaStep *step, int position)
{
	for (const HaStep *child = step + 1; child < plan->step + plan->count; child++)
	{
		if (parent_of(plan, child) == step && !child->is_subplan && child->position == position)
			return child;
	}
	return NULL;
}

/* Tells whether the step is `top`, or feeds it other than through a subplan that runs early. */
static bool
is_below(const HaRunPlan *plan, const HaStep *step, const HaStep *top)
{
	while (step != NULL && step != top && !step->is_early)
		step = parent_of(plan, step);
	return step == top;
}

static int64_t
at_least_zero(int64_t number)
{
	if (number < 0)
		return 0;
	return number;
}

static void
share_parallel_time(HaRunPlan *plan, const HaStep *gather)
{
	const HaStep *top = child_of(plan, gather, 0);
	double processes;

	if (top == NULL || gather->loops == 0 || top->loops <= gather->loops)
		return;
	processes = top->loops / gather->loops;
	for (HaStep *step = plan->step; step < plan->step + plan->count; step++)
	{
		if (is_below(plan, step, top))
			step->total_ns = (int64_t) ((double) step->total_ns / processes);
	}
}

/* An early subplan that its parent has not run itself has run within the step below that seems to be the slowest. */
static void
pass_down_excess(HaRunPlan *plan, HaStep *parent)
{
	HaStep *slowest = NULL;

	for (HaStep *step = parent + 1; step < plan->step + plan->count; step++)
	{
		if (is_below(plan, step, parent) && (slowest == NULL || step->own_ns > slowest->own_ns))
			slowest = step;
	}
	if (slowest != NULL)
		slowest->own_ns = at_least_zero(slowest->own_ns + parent->own_ns);
	parent->own_ns = 0;
}

void
ha_run_subtract_children(HaRunPlan *plan)
{
	HaStep *end = plan->step + plan->count;

	for (const HaStep *step = plan->step; step < end; step++)
	{
		if (step->kind == HA_STEP_GATHER)
			share_parallel_time(plan, step);
	}
	for (HaStep *step = plan->step; step < end; step++)
	{
		HaStep *parent;

		step->own_ns = step->total_ns;
		if (step->parent == HA_NO_STEP)
			continue;
		parent = &plan->step[step->parent];
		parent->own_ns -= step->total_ns;
		parent->blocks = at_least_zero(parent->blocks - step->blocks);
		parent->spilled_blocks = at_least_zero(parent->spilled_blocks - step->spilled_blocks);
	}
	for (HaStep *step = plan->step; step < end; step++)
	{
		if (step->own_ns < 0)
			pass_down_excess(plan, step);
	}
}

/* ---- What a step has done ---- */

static bool
is_scan(const HaStep *step)
{
	return step->kind >= HA_STEP_SEQ_SCAN && step->kind <= HA_STEP_BITMAP_HEAP_SCAN;
}

static double
rows_read(const HaStep *step)
{
	return step->rows + step->removed_rows;
}

/* The index of a bitmap scan is a step of its own. */
static int64_t
scan_ns(const HaRunPlan *plan, const HaStep *scan)
{
	const HaStep *bitmap = child_of(plan, scan, 0);

	if (bitmap == NULL)
		return scan->own_ns;
	return scan->own_ns + bitmap->total_ns;
}

static bool
has_use(const HaStep *scan, HaColumnUse use)
{
	for (int i = 0; i < scan->condition_count; i++)
	{
		if (scan->condition[i].use == use)
			return true;
	}
	return false;
}

static bool
discards_rows(const HaStep *scan)
{
	return scan->removed_rows >= MANY_ROWS && rows_read(scan) >= DISCARD_FACTOR * scan->rows;
}

static bool
is_underestimated(const HaStep *step)
{
	return step->rows >= LOOPS_MIN && step->rows >= ESTIMATE_FACTOR * step->estimated_rows;
}

bool
ha_run_is_stale(const HaStep *scan, double rows)
{
	return scan->changed_rows > 0 && 2 * (double) scan->changed_rows >= rows;
}

/* ---- The rules ---- */

/* The rows of one step can drive several nested loops above it, up to `top`. Each adds the time of its inner side. */
static int64_t
driven_loops_ns(const HaRunPlan *plan, const HaStep *driver, const HaStep *top)
{
	int64_t ns = 0;

	for (const HaStep *below = driver; below != top; below = parent_of(plan, below))
	{
		const HaStep *loop = parent_of(plan, below);

		if (loop->kind == HA_STEP_NESTED_LOOP && below == child_of(plan, loop, 0) && is_underestimated(below))
			ns += loop->total_ns - below->total_ns;
	}
	return ns;
}

/* A nested loop is chosen for few outer rows. The scan that is furthest off is the one to blame. */
static int64_t
find_wrong_estimate(const HaWatchedRun *, const HaStep *step, HaRunFinding *finding)
{
	const HaRunPlan *plan = finding->plan;
	const HaStep *outer = child_of(plan, step, 0);
	const HaStep *worst = NULL;

	if (step->kind != HA_STEP_NESTED_LOOP || outer == NULL || !is_underestimated(outer))
		return 0;
	for (const HaStep *scan = outer; scan < plan->step + plan->count; scan++)
	{
		if (is_scan(scan) && is_below(plan, scan, outer) && is_underestimated(scan) &&
			(worst == NULL || scan->rows * worst->estimated_rows > worst->rows * scan->estimated_rows))
			worst = scan;
	}
	if (worst == NULL)
		worst = outer;
	finding->kind = HA_FOUND_ESTIMATE;
	finding->step = worst;
	finding->rows = worst->rows;
	finding->other_rows = worst->estimated_rows;
	return driven_loops_ns(plan, worst, step);
}

/* OFFSET is the cause only if no step below has read far more rows than it has skipped. */
static int64_t
find_skipped_rows(const HaWatchedRun *, const HaStep *step, HaRunFinding *finding)
{
	const HaRunPlan *plan = finding->plan;
	const HaStep *input = child_of(plan, step, 0);

	if (step->kind != HA_STEP_LIMIT || input == NULL || input->rows < MANY_ROWS * step->loops ||
		input->rows < DISCARD_FACTOR * step->rows)
		return 0;
	for (const HaStep *below = input; below < plan->step + plan->count; below++)
	{
		if (is_below(plan, below, input) && rows_read(below) > DISCARD_FACTOR * input->rows)
			return 0;
	}
	finding->kind = HA_FOUND_SKIPPED_ROWS;
	finding->rows = input->rows - step->rows;
	finding->other_rows = step->rows;
	return step->total_ns;
}

/* One update of all rows doubles their versions. That explains little if the scan discards the visible ones, too. */
static int
harmless_versions(const HaStep *scan)
{
	if (discards_rows(scan))
		return SLOWDOWN_FACTOR;
	return BLOCKS_FOR_ROW;
}

/* A scan does not count the rows that it cannot see. They show in its blocks, or in its time on the processor. */
static bool
reads_mostly_nothing(const HaWatchedRun *run, const HaStep *scan)
{
	double read = rows_read(scan);

	if (scan->kind == HA_STEP_SEQ_SCAN)
		return LEAST_ROWS_IN_BLOCK * (double) scan->blocks > read + scan->loops;
	if ((double) scan->blocks > harmless_versions(scan) * read + BLOCKS_FOR_DESCENT * scan->loops)
		return true;
	return 2 * run->cpu_ns >= run->plan.total_ns && (double) scan->own_ns > NS_FOR_ROW * (read + scan->loops);
}

static int64_t
find_dead_rows(const HaWatchedRun *run, const HaStep *step, HaRunFinding *finding)
{
	bool has_dead_rows = step->dead_rows >= MANY_ROWS &&
		(double) step->dead_rows >= DEAD_SHARE * (double) step->live_rows;
	double versions = (double) step->dead_rows * step->loops + rows_read(step);
	bool is_most_of_table = step->kind == HA_STEP_SEQ_SCAN && versions > harmless_versions(step) * rows_read(step);

	if (!is_scan(step))
		return 0;
	if (has_dead_rows && (is_most_of_table || reads_mostly_nothing(run, step)))
		finding->kind = HA_FOUND_DEAD_ROWS;
	else if (step->kind == HA_STEP_SEQ_SCAN && reads_mostly_nothing(run, step))
		finding->kind = HA_FOUND_EMPTY_PAGES;
	else
		return 0;
	finding->rows = rows_read(step);
	finding->other_rows = (double) step->live_rows;
	return scan_ns(finding->plan, step);
}

/* A unique index checks a new entry against every version of its key that VACUUM has left. */
static int64_t
find_dead_versions(const HaWatchedRun *run, const HaStep *step, HaRunFinding *finding)
{
	const HaStep *input = child_of(finding->plan, step, 0);

	if (step->kind != HA_STEP_MODIFY || input == NULL || (double) step->blocks <= BLOCKS_FOR_CHANGE * input->rows ||
		step->dead_rows < MANY_ROWS || step->dead_rows < DISCARD_FACTOR * step->live_rows)
		return 0;
	finding->kind = HA_FOUND_DEAD_ROWS;
	finding->rows = input->rows;
	finding->other_rows = (double) step->live_rows;

	/* The scan that has found the rows may have passed over the same dead ones. */
	if (input->relation == step->relation)
		return step->own_ns + find_dead_rows(run, input, &(HaRunFinding){.plan = finding->plan});
	return step->own_ns;
}

static int64_t
find_partitions(const HaWatchedRun *, const HaStep *step, HaRunFinding *finding)
{
	const HaStep *append = parent_of(finding->plan, step);

	if (!is_scan(step) || append == NULL || append->kind != HA_STEP_APPEND || append->scans == 0 ||
		step->scans < MANY_PARTITIONS * append->scans || rows_read(step) > FEW_ROWS * step->loops)
		return 0;
	finding->kind = HA_FOUND_PARTITIONS;
	finding->rows = (double) step->scans / (double) append->scans;
	finding->other_rows = step->rows;
	return append->total_ns;
}

static int64_t
find_filter(const HaWatchedRun *, const HaStep *step, HaRunFinding *finding)
{
	if (!is_scan(step) || !discards_rows(step))
		return 0;
	finding->kind = HA_FOUND_FILTER;
	finding->rows = rows_read(step);
	finding->other_rows = step->rows;
	return scan_ns(finding->plan, step);
}

static bool
passes_rows_on(const HaStep *step)
{
	return step->kind == HA_STEP_HASH || step->kind == HA_STEP_SORT || step->kind == HA_STEP_MATERIALIZE ||
		step->kind == HA_STEP_GATHER || step->kind == HA_STEP_APPEND || step->kind == HA_STEP_RESULT ||
		step->kind == HA_STEP_LOCK_ROWS;
}

/* The rows of a scan are discarded further up, by a join or by a sort of which only the first rows are wanted. */
static int64_t
find_join_or_order(const HaWatchedRun *, const HaStep *step, HaRunFinding *finding)
{
	const HaStep *consumer = parent_of(finding->plan, step);
	int64_t ns = scan_ns(finding->plan, step);
	double read = rows_read(step);

	if (!is_scan(step))
		return 0;
	for (; consumer != NULL && passes_rows_on(consumer); consumer = parent_of(finding->plan, consumer))
		ns += consumer->own_ns;
	if (consumer == NULL)
		return 0;
	if (consumer->kind == HA_STEP_LIMIT && has_use(step, HA_COLUMN_SORTED))
		finding->kind = HA_FOUND_ORDER;
	else if (consumer->kind >= HA_STEP_NESTED_LOOP && consumer->kind <= HA_STEP_MERGE_JOIN &&
			 has_use(step, HA_COLUMN_JOINED))
		finding->kind = HA_FOUND_JOIN;
	else
		return 0;
	if (consumer->kind == HA_STEP_NESTED_LOOP && rows_read(consumer) > read)
		read = rows_read(consumer);
	if (read < MANY_ROWS || read < DISCARD_FACTOR * consumer->rows)
		return 0;
	finding->rows = read;
	finding->other_rows = consumer->rows;
	return ns + consumer->own_ns;
}

/* A join that spills writes both of its inputs, and its hash is a step of its own. */
static int64_t
find_spill(const HaWatchedRun *, const HaStep *step, HaRunFinding *finding)
{
	const HaStep *input = child_of(finding->plan, step, 0);
	const HaStep *hash = child_of(finding->plan, step, 1);
	int64_t ns = step->own_ns;

	if (step->spilled_blocks == 0)
		return 0;
	if (step->kind == HA_STEP_HASH_JOIN && hash != NULL)
		ns += hash->own_ns;
	finding->kind = HA_FOUND_SPILL;
	finding->rows = step->rows;
	if (input != NULL)
		finding->rows = input->rows;
	return ns;
}

/* The steps above a scan take their time for its rows, unless they do something costly with each. */
static int64_t
find_many_rows(const HaWatchedRun *, const HaStep *step, HaRunFinding *finding)
{
	int64_t ns = scan_ns(finding->plan, step);

	if (!is_scan(step) || rows_read(step) < MANY_ROWS)
		return 0;
	for (const HaStep *above = parent_of(finding->plan, step); above != NULL; above = parent_of(finding->plan, above))
	{
		if ((double) above->own_ns <= NS_FOR_PLAIN_ROW * step->rows)
			ns += above->own_ns;
	}
	finding->kind = HA_FOUND_MANY_ROWS;
	finding->rows = rows_read(step);
	finding->other_rows = step->rows;
	return ns;
}

static int64_t
find_waiting(const HaWatchedRun *run, const HaStep *step, HaRunFinding *finding)
{
	if ((step->kind != HA_STEP_MODIFY && step->kind != HA_STEP_LOCK_ROWS) ||
		WAITING_FACTOR * run->cpu_ns > run->plan.total_ns)
		return 0;
	finding->kind = HA_FOUND_WAITING;
	return step->own_ns;
}

static int64_t
find_jit(const HaWatchedRun *, const HaStep *step, HaRunFinding *finding)
{
	if (step->kind != HA_STEP_JIT)
		return 0;
	finding->kind = HA_FOUND_JIT;
	return step->total_ns;
}

/* The first rule that accounts for enough time decides. So one that explains others' findings comes before them. */
static const Rule rules[] = {find_jit,			 find_waiting,	 find_wrong_estimate, find_skipped_rows,
							 find_partitions,	 find_dead_rows, find_dead_versions,  find_filter,
							 find_join_or_order, find_spill,	 find_many_rows};

/* ---- The decision ---- */

static int64_t
enough_ns(const HaWatchedRun *run)
{
	int64_t usual_ns = run->usual_ns;

	if (SLOWDOWN_FACTOR * usual_ns > run->plan.total_ns)
		usual_ns = run->plan.total_ns / SLOWDOWN_FACTOR;
	return (run->plan.total_ns - usual_ns) / 2;
}

static int
percent_of(const HaWatchedRun *run, int64_t ns)
{
	if (ns >= run->plan.total_ns)
		return 100;
	return (int) (100 * ns / run->plan.total_ns);
}

/* Returns the finding of the step for which the rule accounts for most time, if that is enough. */
static bool
apply(const HaWatchedRun *run, Rule rule, HaRunFinding *result)
{
	const HaRunFinding blank = *result;
	int64_t most_ns = enough_ns(run);
	bool is_found = false;

	for (const HaStep *step = blank.plan->step; step < blank.plan->step + blank.plan->count; step++)
	{
		HaRunFinding finding = blank;
		int64_t ns;

		finding.step = step;
		ns = rule(run, step, &finding);
		if (ns <= most_ns)
			continue;
		*result = finding;
		result->percent = percent_of(run, ns);
		most_ns = ns;
		is_found = true;
	}
	return is_found;
}

static const HaStep *
slowest_step(const HaRunPlan *plan)
{
	const HaStep *slowest = &plan->step[0];

	for (const HaStep *step = plan->step; step < plan->step + plan->count; step++)
	{
		if (step->own_ns > slowest->own_ns)
			slowest = step;
	}
	return slowest;
}

/* The time of nested statements is also in the step that has run them, so that step is not judged itself. */
HaRunFinding
ha_run_judge(const HaWatchedRun *run)
{
	const HaStep *slowest = slowest_step(&run->plan);
	HaRunFinding finding = {HA_FOUND_STEP, &run->plan, slowest, .percent = percent_of(run, slowest->own_ns)};
	bool is_nested = run->nested_ns > enough_ns(run);

	if ((slowest->kind == HA_STEP_TRIGGER || slowest->kind == HA_STEP_FOREIGN_KEY) && slowest->own_ns > enough_ns(run))
	{
		finding.kind = HA_FOUND_TRIGGER;
		finding.trigger = slowest;
		finding.rows = slowest->loops;
	}
	else if (is_nested)
	{
		finding.kind = HA_FOUND_NESTED;
		finding.percent = percent_of(run, run->nested_ns);
	}
	if (is_nested || finding.trigger != NULL)
		finding.plan = &run->nested;
	for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++)
	{
		if (apply(run, rules[i], &finding))
			return finding;
	}
	finding.plan = &run->plan;
	return finding;
}
