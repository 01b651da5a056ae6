/*
 * run.h: one watched execution of a statement, and the step that has taken its time.
 *
 * A run has the steps of the statement's plan, and those of the one nested statement that has taken most of the time,
 * if there is one. It has numbers and OIDs, but no expression and no value. A backend fills it in
 * (inspect/server/watch), and a job adds what the statistics say about the tables.
 */
#ifndef HA_ACTIVITY_PURE_RUN_H
#define HA_ACTIVITY_PURE_RUN_H

#include "common/pure/types.h"

#define HA_RUN_STEPS_MAX 48
#define HA_STEP_CONDITIONS_MAX 6
#define HA_NO_STEP (-1)

typedef enum HaStepKind : uint8_t
{
	HA_STEP_OTHER,
	HA_STEP_SEQ_SCAN,
	HA_STEP_INDEX_SCAN,
	HA_STEP_INDEX_ONLY_SCAN,
	HA_STEP_BITMAP_HEAP_SCAN,
	HA_STEP_BITMAP_INDEX_SCAN,
	HA_STEP_FOREIGN_SCAN,
	HA_STEP_FUNCTION_SCAN,
	HA_STEP_CTE_SCAN,
	HA_STEP_SUBQUERY_SCAN,
	HA_STEP_CUSTOM_SCAN,
	HA_STEP_NESTED_LOOP,
	HA_STEP_HASH_JOIN,
	HA_STEP_MERGE_JOIN,
	HA_STEP_HASH,
	HA_STEP_SORT,
	HA_STEP_AGGREGATE,
	HA_STEP_WINDOW,
	HA_STEP_UNIQUE,
	HA_STEP_LIMIT,
	HA_STEP_APPEND,
	HA_STEP_RECURSIVE_UNION,
	HA_STEP_GATHER,
	HA_STEP_MATERIALIZE,
	HA_STEP_MEMOIZE,
	HA_STEP_RESULT,
	HA_STEP_LOCK_ROWS,
	HA_STEP_MODIFY,

	/* These are no nodes of a plan. */
	HA_STEP_TRIGGER,
	HA_STEP_FOREIGN_KEY,
	HA_STEP_JIT,
	HA_STEP_PROCEDURE,
	HA_STEP_KINDS
} HaStepKind;

typedef enum HaColumnUse : uint8_t
{
	HA_COLUMN_COMPARED, /* An operator compares it with something that does not depend on the row. */
	HA_COLUMN_LISTED,	/* The same for each element of a list. */
	HA_COLUMN_IS_NULL,
	HA_COLUMN_FLAG,		/* It is a boolean that stands alone. */
	HA_COLUMN_COMPUTED, /* It is part of another kind of condition, which no plain index serves. */
	HA_COLUMN_JOINED,
	HA_COLUMN_SORTED
} HaColumnUse;

typedef struct HaCondition
{
	int16_t column;
	HaColumnUse use;
	bool is_reversed; /* The column is the right operand. */
	bool is_indexed;  /* The scan's index checks this condition, and not its filter. */
	bool nulls_first;
	uint32_t operator_oid;
	uint32_t collation;
} HaCondition;

/* A step stands for all its loops, and for the same step in all partitions. A parent comes before its children. */
typedef struct HaStep
{
	HaStepKind kind;
	int8_t parent;
	uint8_t position; /* among the children of its parent */
	bool is_subplan;
	bool is_early; /* This subplan runs once, within whichever step first needs its result. */
	uint8_t condition_count;
	uint32_t relation;
	uint32_t object;		  /* This is the index, the trigger or the foreign key. */
	uint32_t column_relation; /* The conditions have the numbers of this relation's columns. */
	HaCondition condition[HA_STEP_CONDITIONS_MAX];

	double estimated_rows; /* for all loops */
	double estimated_cost; /* So is this, as if no limit ended them early. */
	double rows;
	double removed_rows;
	double loops;
	int64_t scans; /* So many nodes of plans have run as this step: one for each partition and call. */

	/* These include the children, until ha_run_subtract_children() sets the step's own. */
	int64_t total_ns;
	int64_t blocks;
	int64_t spilled_blocks;
	int64_t own_ns;

	/* The job fills these in. */
	int64_t live_rows;
	int64_t dead_rows;
	int64_t changed_rows; /* since the last ANALYZE */
} HaStep;

typedef struct HaRunPlan
{
	int64_t total_ns;
	int32_t calls;
	int32_t count;
	HaStep step[HA_RUN_STEPS_MAX];
} HaRunPlan;

typedef struct HaWatchedRun
{
	int64_t at_ms;
	uint32_t user;
	bool is_complete; /* Otherwise it was canceled, or has failed. */
	int64_t usual_ns; /* This is 0 if the statement has never been faster. */
	int64_t cpu_ns;
	int64_t nested_ns; /* This is the time in all statements that it has run through functions and triggers. */
	HaRunPlan plan;
	HaRunPlan nested;
} HaWatchedRun;

/* The history stores these numbers, so add to the end. */
typedef enum HaFindingKind
{
	HA_FOUND_STEP,	  /* The step takes the most time, for no reason that is known. */
	HA_FOUND_WAITING, /* It writes or locks rows, and has mostly waited. */
	HA_FOUND_NESTED,  /* Many different nested statements take the time. */
	HA_FOUND_TRIGGER,
	HA_FOUND_JIT,
	HA_FOUND_ESTIMATE,
	HA_FOUND_SKIPPED_ROWS,
	HA_FOUND_DEAD_ROWS,
	HA_FOUND_EMPTY_PAGES,
	HA_FOUND_FILTER, /* This and the next two discard nearly all rows that a scan has read. */
	HA_FOUND_JOIN,
	HA_FOUND_ORDER,
	HA_FOUND_STALE_CHOICE, /* It discards rows although an index would serve, and the statistics are stale. */
	HA_FOUND_SPILL,
	HA_FOUND_MANY_ROWS,
	HA_FOUND_PARTITIONS, /* It searches many partitions, and finds little in each. */
	HA_FOUND_LATE_ROWS,	 /* It reads an index for its order, and the planner would prefer that to a new one. */
	HA_FOUND_KINDS
} HaFindingKind;

typedef struct HaRunFinding
{
	HaFindingKind kind;
	const HaRunPlan *plan;
	const HaStep *step;
	const HaStep *trigger; /* This trigger or foreign key has run the step, or is NULL. */
	int percent;		   /* of the run's time */
	double rows;		   /* that the step has read, or skipped */
	double other_rows;	   /* that were kept, or estimated */
} HaRunFinding;

/* Turns the measured sums into each step's own. A parallel step counts with the mean time of its processes. */
extern void ha_run_subtract_children(HaRunPlan *plan);

/* A step is a cause only if it accounts for most of what the run has taken beyond the usual. */
extern HaRunFinding ha_run_judge(const HaWatchedRun *run);

/* This is true if the table has changed enough since ANALYZE to hide so many rows from the planner. */
extern bool ha_run_is_stale(const HaStep *scan, double rows);

/* Returns how a scan uses the columns that matter for a finding. */
extern HaColumnUse ha_run_column_use(HaFindingKind kind);

/* The names are those of EXPLAIN. */
extern const char *ha_step_name(HaStepKind kind);

#endif
