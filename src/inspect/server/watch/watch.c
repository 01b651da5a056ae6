/*
 * watch.c: see watch.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/watch/watch.h"

#include <sys/resource.h>

#include "access/parallel.h"
#include "common/clock.h"
#include "common/hashfn.h"
#include "executor/executor.h"
#include "executor/instrument.h"
#include "inspect/server/watch/board.h"
#include "inspect/server/watch/steps.h"
#include "runtime/server/hook.h"
#include "tcop/utility.h"

#define NESTED_MAX 12	 /* So many different nested statements are measured. */
#define TIMEOUT_FACTOR 3 /* Timing can make a run so much slower, which must not bring it to its statement_timeout. */
#define MEASURES (INSTRUMENT_TIMER | INSTRUMENT_ROWS | INSTRUMENT_BUFFERS)

typedef struct Nested
{
	uint64 key;
	HaRunPlan plan;
} Nested;

typedef struct Execution Execution;

typedef struct Watch
{
	uint64 number;
	HaWatchTicket ticket;
	Execution *executions; /* These have not ended. */
	int depth;			   /* So many of them are running, one within the other. */
	int64 cpu_before_ns;
	HaWatchedRun run;
	int nested_count;
	Nested nested[NESTED_MAX];
} Watch;

/* This lives in the memory of its executor. A nested cursor can outlive the watch. */
struct Execution
{
	MemoryContextCallback callback;
	uint64 watch_number;
	const QueryDesc *query;
	HaStepSources *sources;
	int depth;
	Execution *next;
};

static ExecutorStart_hook_type prev_start;
static ExecutorRun_hook_type prev_run;
static ExecutorFinish_hook_type prev_finish;
static ExecutorEnd_hook_type prev_end;
static ProcessUtility_hook_type prev_utility;

/* A session watches one statement at a time. */
static Watch *watch;

static int64
cpu_ns(void)
{
	struct rusage usage;

	getrusage(RUSAGE_SELF, &usage);
	return (usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * INT64CONST(1000000000) +
		(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) * INT64CONST(1000);
}

/* ---- A watch ---- */

static bool
could_time_out(const HaWatchOrder *order)
{
	return StatementTimeout > 0 && !order->times_out &&
		TIMEOUT_FACTOR * 2 * order->slow_ns > StatementTimeout * INT64CONST(1000000);
}

static pg_noinline bool
begin_watch(int64 query_id)
{
	static uint64 watch_count = 0;
	HaWatchTicket ticket;

	if (IsParallelWorker() || stack_is_too_deep() || !ha_watch_board_join(query_id, &ticket))
		return false;
	if (!could_time_out(&ticket.order))
		watch = MemoryContextAllocExtended(TopMemoryContext, sizeof(Watch), MCXT_ALLOC_NO_OOM);
	if (watch == NULL)
	{
		ha_watch_board_leave(&ticket, NULL);
		return false;
	}
	memset(watch, 0, offsetof(Watch, nested));
	watch->number = ++watch_count;
	watch->ticket = ticket;
	watch->run.user = GetUserId();
	watch->run.usual_ns = ticket.order.usual_ns;
	watch->cpu_before_ns = cpu_ns();
	return true;
}

/* A statement's time includes that of the ones which it runs, so the smallest with most of the time is the deepest. */
static void
choose_nested(HaWatchedRun *run)
{
	for (const Nested *nested = watch->nested; nested < watch->nested + watch->nested_count; nested++)
	{
		if (2 * nested->plan.total_ns > run->nested_ns &&
			(run->nested.count == 0 || nested->plan.total_ns < run->nested.total_ns))
			run->nested = nested->plan;
	}
}

static void
end_watch(void)
{
	HaWatchedRun *run = &watch->run;

	if (run->plan.count > 0 && run->plan.total_ns >= watch->ticket.order.slow_ns)
	{
		run->at_ms = ha_clock_wall_us() / 1000;
		run->cpu_ns = cpu_ns() - watch->cpu_before_ns;
		choose_nested(run);
		ha_watch_board_leave(&watch->ticket, run);
	}
	else
		ha_watch_board_leave(&watch->ticket, NULL);
	pfree(watch);
	watch = NULL;
}

/* ---- Its executions ---- */

static Execution *
find_execution(const QueryDesc *query)
{
	Execution *execution = watch->executions;

	while (execution != NULL && execution->query != query)
		execution = execution->next;
	return execution;
}

static void
add_measures(const Execution *execution)
{
	int64 ns = ha_steps_add(execution->sources);

	if (execution->depth == 1)
		watch->run.nested_ns += ns;
}

/* An error frees the executors in any order, and the outermost one ends the watch. */
static void
on_executor_freed(void *arg)
{
	const Execution *execution = arg;
	Execution **link;

	if (watch == NULL || watch->number != execution->watch_number)
		return;
	for (link = &watch->executions; *link != execution;)
		link = &(*link)->next;
	*link = execution->next;
	add_measures(execution);
	if (execution->depth > 0)
		return;
	for (const Execution *nested = watch->executions; nested != NULL; nested = nested->next)
		add_measures(nested);
	end_watch();
}

/* The checks of foreign keys have no query id. Returns NULL if there are too many different statements. */
static HaRunPlan *
nested_plan(const QueryDesc *query)
{
	uint64 key = (uint64) query->plannedstmt->queryId;
	Nested *nested = watch->nested;

	if (key == 0 && query->sourceText != NULL)
		key = hash_bytes_extended((const unsigned char *) query->sourceText, (int) strlen(query->sourceText), 0);
	while (nested < watch->nested + watch->nested_count && nested->key != key)
		nested++;
	if (nested == watch->nested + NESTED_MAX)
		return NULL;
	if (nested == watch->nested + watch->nested_count)
	{
		memset(nested, 0, offsetof(Nested, plan.step));
		nested->key = key;
		watch->nested_count++;
	}
	return &nested->plan;
}

static void
follow(QueryDesc *query, HaRunPlan *plan)
{
	HaStepSources *sources;
	Execution *execution;

	if (query->estate == NULL || query->planstate == NULL)
		return;
	sources = ha_steps_bind(query, plan);
	execution = MemoryContextAllocExtended(query->estate->es_query_cxt, sizeof(Execution), MCXT_ALLOC_NO_OOM);
	if (sources == NULL || execution == NULL)
		return;
	*execution =
		(Execution){{on_executor_freed, execution}, watch->number, query, sources, watch->depth, watch->executions};
	watch->executions = execution;
	MemoryContextRegisterResetCallback(query->estate->es_query_cxt, &execution->callback);
}

/* ---- The hooks ---- */

static void
pass_start(QueryDesc *query, int flags)
{
	(prev_start != NULL ? prev_start : standard_ExecutorStart)(query, flags);
}

static pg_noinline void
start_outermost(QueryDesc *query, int flags)
{
	query->instrument_options |= MEASURES;
	PG_TRY();
	{
		pass_start(query, flags);
		follow(query, &watch->run.plan);
	}
	PG_CATCH();
	{
		end_watch();
		PG_RE_THROW();
	}
	PG_END_TRY();
	if (watch->executions == NULL)
		end_watch();
}

static pg_noinline void
start_nested(QueryDesc *query, int flags)
{
	uint64 number = watch->number;
	HaRunPlan *plan = nested_plan(query);

	if (plan != NULL)
		query->instrument_options |= MEASURES;
	pass_start(query, flags);
	if (plan != NULL && watch != NULL && watch->number == number)
		follow(query, plan);
}

/* Between the fetches of a watched cursor, the session runs other statements, which are not part of it. */
static void
executor_start(QueryDesc *query, int flags)
{
	int64 query_id = (int64) query->plannedstmt->queryId;
	bool runs = (flags & EXEC_FLAG_EXPLAIN_ONLY) == 0;

	if (unlikely(watch != NULL) && watch->depth > 0 && runs)
		start_nested(query, flags);
	else if (unlikely(ha_watch_board_may_want(query_id)) && watch == NULL && runs && begin_watch(query_id))
		start_outermost(query, flags);
	else
		pass_start(query, flags);
}

/* Returns the number of the watch, or 0 if the executor is none of its own. */
static uint64
descend(const QueryDesc *query)
{
	if (find_execution(query) == NULL)
		return 0;
	watch->depth++;
	return watch->number;
}

static void
ascend(uint64 number)
{
	if (watch != NULL && watch->number == number)
		watch->depth--;
}

static void
pass_run(HA_EXECUTOR_RUN_ARGS)
{
	ha_executor_run_pass(prev_run != NULL ? prev_run : standard_ExecutorRun);
}

static pg_noinline void
run_in_watch(HA_EXECUTOR_RUN_ARGS)
{
	volatile uint64 number = descend(query);

	PG_TRY();
	{
		ha_executor_run_pass(pass_run);
	}
	PG_FINALLY();
	{
		ascend(number);
	}
	PG_END_TRY();
}

static void
executor_run(HA_EXECUTOR_RUN_ARGS)
{
	if (unlikely(watch != NULL))
		ha_executor_run_pass(run_in_watch);
	else
		ha_executor_run_pass(pass_run);
}

static void
pass_finish(QueryDesc *query)
{
	(prev_finish != NULL ? prev_finish : standard_ExecutorFinish)(query);
}

static pg_noinline void
finish_in_watch(QueryDesc *query)
{
	volatile uint64 number = descend(query);

	PG_TRY();
	{
		pass_finish(query);
	}
	PG_FINALLY();
	{
		ascend(number);
	}
	PG_END_TRY();
}

static void
executor_finish(QueryDesc *query)
{
	if (unlikely(watch != NULL))
		finish_in_watch(query);
	else
		pass_finish(query);
}

static void
executor_end(QueryDesc *query)
{
	const Execution *execution = NULL;

	if (unlikely(watch != NULL))
		execution = find_execution(query);
	if (execution != NULL)
	{
		ha_steps_add_jit(execution->sources);
		watch->run.is_complete |= execution->depth == 0;
	}
	(prev_end != NULL ? prev_end : standard_ExecutorEnd)(query);
}

#define UTILITY_ARGS \
	PlannedStmt *statement, const char *text, bool read_only_tree, ProcessUtilityContext context, \
		ParamListInfo params, QueryEnvironment *environment, DestReceiver *dest, QueryCompletion *completion
#define pass_utility(function) \
	(function)(statement, text, read_only_tree, context, params, environment, dest, completion)

/* A procedure has no plan, so all that it runs is nested. */
static pg_noinline void
call_in_watch(UTILITY_ARGS)
{
	HaUs began_us = ha_clock_boot_us();

	watch->depth = 1;
	PG_TRY();
	{
		pass_utility(prev_utility != NULL ? prev_utility : standard_ProcessUtility);
		watch->run.is_complete = true;
	}
	PG_FINALLY();
	{
		int64 total_ns = (ha_clock_boot_us() - began_us) * 1000;

		for (const Execution *nested = watch->executions; nested != NULL; nested = nested->next)
			add_measures(nested);
		watch->run.plan.total_ns = total_ns;
		watch->run.plan.calls = watch->run.plan.count = 1;
		watch->run.plan.step[0] = (HaStep){HA_STEP_PROCEDURE, HA_NO_STEP, .loops = 1, .total_ns = total_ns};
		end_watch();
	}
	PG_END_TRY();
}

/* pg_stat_statements takes the query id out of a utility statement, but the session still shows it. */
static void
process_utility(UTILITY_ARGS)
{
	bool is_call = IsA(statement->utilityStmt, CallStmt) || IsA(statement->utilityStmt, DoStmt);

	if (is_call && watch == NULL && context == PROCESS_UTILITY_TOPLEVEL &&
		ha_watch_board_may_want((int64) pgstat_get_my_query_id()) && begin_watch((int64) pgstat_get_my_query_id()))
		pass_utility(call_in_watch);
	else
		pass_utility(prev_utility != NULL ? prev_utility : standard_ProcessUtility);
}

void
ha_watch_install(void)
{
	HA_HOOK_INSTALL(ExecutorStart_hook, executor_start, prev_start);
	HA_HOOK_INSTALL(ExecutorRun_hook, executor_run, prev_run);
	HA_HOOK_INSTALL(ExecutorFinish_hook, executor_finish, prev_finish);
	HA_HOOK_INSTALL(ExecutorEnd_hook, executor_end, prev_end);
	HA_HOOK_INSTALL(ProcessUtility_hook, process_utility, prev_utility);
}
