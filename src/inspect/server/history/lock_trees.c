/*
 * lock_trees.c: see lock_trees.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/lock_trees.h"

#include "common/clock.h"
#include "inspect/server/history/blockers.h"
#include "inspect/server/history/relation_name.h"
#include "inspect/server/history/running.h"
#include "inspect/server/history/writer.h"
#include "inspect/server/locks/parts.h"
#include "runtime/server/encoding.h"
#include "runtime/server/monitor_transaction.h"
#include "utils/builtins.h"
#include "web/pure/sampling.h"

#define TREES_MAX 20
#define ROWS_MAX 60
#define TREE_ROWS_MAX 8

/* What is over in a moment needs nobody. A tree is shown if it has such a wait, or such a transaction at its top. */
#define LONG_WAIT_MS 1000
#define LONG_TRANSACTION_MS 5000

/* These are the columns of HA_SAMPLE_LOCK_TREE. */
typedef enum Column
{
	COLUMN_PID,
	COLUMN_DEPTH,
	COLUMN_BLOCKED,
	COLUMN_MORE,
	COLUMN_APPLICATION,
	COLUMN_USER,
	COLUMN_LOCK,
	COLUMN_PUBLIC_LOCK,
	COLUMN_SINCE,
	COLUMN_DATABASE,
	COLUMN_IDLE_SINCE,
	COLUMN_STATEMENT,
	COLUMN_QUERY,
	COLUMN_COMMAND,
	COLUMN_COUNT
} Column;

typedef struct Tree
{
	int top;
	int waiter_count;
	int64 since_ms;
} Tree;

static bool
is_anybody_blocked(void)
{
	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		if (ha_event_is_blocked(ProcGlobal->allProcs[i].wait_event_info))
			return true;
	}
	return false;
}

static const PgBackendStatus *
session_of(const HaLockGraph *graph, int node)
{
	const HaLockProc *proc = &graph->waits->proc[graph->proc[node]];

	for (int i = 1; proc->pid != 0 && i <= pgstat_fetch_stat_numbackends(); i++)
	{
		if (ha_backend_status(i)->st_procpid == proc->pid)
			return ha_backend_status(i);
	}
	return NULL;
}

/* Returns NULL for a node that only blocks others. */
static const HaLockWait *
wait_of(const HaLockGraph *graph, int node)
{
	if (node < 0 || node >= graph->waits->count)
		return NULL;
	return &graph->waits->wait[node];
}

/* Returns -1 at the end of the tree. */
static int
next_in_tree(const HaLockGraph *graph, int node)
{
	int next = ha_waits_next(graph->node, graph->count, node);

	if (next < 0 || graph->node[next].depth == 0)
		return -1;
	return next;
}

/* Waiters with a timeout come and go, so the history may know of an earlier one. */
static int64
first_wait_ms(const HaLockGraph *graph, int top, int64 now_ms)
{
	int64 first_ms = ha_blockers_first_ms(graph->proc[top]);

	if (first_ms != 0)
		return first_ms;
	first_ms = now_ms;
	for (int node = top; node >= 0; node = next_in_tree(graph, node))
	{
		if (wait_of(graph, node) != NULL && wait_of(graph, node)->since != 0)
			first_ms = Min(first_ms, ha_unix_ms(wait_of(graph, node)->since));
	}
	return first_ms;
}

static bool
is_lasting(const HaLockGraph *graph, const Tree *tree, int64 now_ms)
{
	const PgBackendStatus *session = session_of(graph, tree->top);
	const HaLockWait *oldest = wait_of(graph, graph->node[tree->top].first_below);

	if (now_ms - tree->since_ms > LONG_WAIT_MS)
		return true;
	if (oldest != NULL && oldest->since != 0 && now_ms - ha_unix_ms(oldest->since) > LONG_WAIT_MS)
		return true;
	return session != NULL && session->st_xact_start_timestamp != 0 &&
		now_ms - ha_unix_ms(session->st_xact_start_timestamp) > LONG_TRANSACTION_MS;
}

static int
largest_first(const void *one, const void *other)
{
	const Tree *left = one;
	const Tree *right = other;

	if (left->waiter_count != right->waiter_count)
		return right->waiter_count - left->waiter_count;
	return left->top - right->top;
}

/* ---- Rows ---- */

/* The key of an advisory lock is the application's data, and a locked object may be a role. */
static void
describe_wait(const HaLockWait *wait, const char **cell)
{
	const char *mode = ha_locks_mode(&wait->tag, LOCKBIT_ON(wait->mode));
	const char *target;

	/* The history asks another database only for the names of the tables that it stores. */
	if (wait->kind == HA_WAIT_LOCK && wait->tag.locktag_type == LOCKTAG_RELATION)
		(void) ha_relation_name(wait->tag.locktag_field1, wait->tag.locktag_field2);
	target = ha_encoding_to_utf8(ha_locks_target(wait), MyDatabaseId);
	if (mode == NULL)
		mode = ha_locks_type(wait);
	cell[COLUMN_LOCK] = cell[COLUMN_PUBLIC_LOCK] = psprintf("%s, %s", target, mode);
	if (wait->tag.locktag_type == LOCKTAG_ADVISORY || wait->tag.locktag_type == LOCKTAG_OBJECT)
		cell[COLUMN_PUBLIC_LOCK] = psprintf("%s, %s", ha_locks_type(wait), mode);
	if (wait->since != 0)
		cell[COLUMN_SINCE] = psprintf(INT64_FORMAT, ha_unix_ms(wait->since));
}

static char *
command_of(const HaLockGraph *graph, int node, const PgBackendStatus *session)
{
	const HaLockWait *below = wait_of(graph, graph->node[node].first_below);

	if (wait_of(graph, node) != NULL)
		return ha_running_command(session, HA_END_STATEMENT);
	if (below != NULL && below->tag.locktag_type == LOCKTAG_ADVISORY)
		return ha_running_command_for_lock(session, &below->tag);
	return ha_running_command(session, HA_END_TRANSACTION);
}

static void
describe_session(const PgBackendStatus *session, const char *command, const char **cell)
{
	cell[COLUMN_APPLICATION] = ha_backend_application(session);
	cell[COLUMN_USER] = ha_recorder_user(session->st_userid, session->st_databaseid);
	cell[COLUMN_DATABASE] = ha_recorder_database(session->st_databaseid);
	cell[COLUMN_STATEMENT] = ha_running_statement_id(session);
	cell[COLUMN_QUERY] = ha_running_query(session);
	if (session->st_state != STATE_RUNNING && session->st_backendType == B_BACKEND)
		cell[COLUMN_IDLE_SINCE] = psprintf(INT64_FORMAT, ha_unix_ms(session->st_state_start_timestamp));
	if (ha_running_waits_for_standbys(session))
		cell[COLUMN_LOCK] = cell[COLUMN_PUBLIC_LOCK] = psprintf("%s, SyncRep", "its commit waits for a standby");
	if (OidIsValid(session->st_databaseid))
		cell[COLUMN_COMMAND] = command;
}

static void
describe_prepared(TransactionId xid, const char **cell)
{
	const char *label[HA_ACTIVITY_LABELS_MAX] = {0};

	ha_blockers_describe_prepared(xid, label);
	cell[COLUMN_APPLICATION] = label[HA_LOCK_GID];
	cell[COLUMN_USER] = label[HA_LABEL_USER];
	cell[COLUMN_DATABASE] = label[HA_LABEL_DATABASE];
	if (label[HA_LOCK_GID] != NULL)
		cell[COLUMN_COMMAND] = psprintf("ROLLBACK PREPARED %s;", quote_literal_cstr(label[HA_LOCK_GID]));
}

static void
add_row(HaSheet *sheet, const HaLockGraph *graph, const Tree *tree, int node, int left_out)
{
	const HaLockProc *proc = &graph->waits->proc[graph->proc[node]];
	const PgBackendStatus *session = session_of(graph, node);
	const char *cell[COLUMN_COUNT] = {psprintf("%d", proc->pid), psprintf("%d", graph->node[node].depth),
									  psprintf("%d", graph->node[node].blocked)};

	if (node == tree->top)
	{
		cell[COLUMN_MORE] = psprintf("%d", left_out);
		cell[COLUMN_SINCE] = psprintf(INT64_FORMAT, tree->since_ms);
	}
	if (wait_of(graph, node) != NULL)
		describe_wait(wait_of(graph, node), cell);
	if (session != NULL)
		describe_session(session, command_of(graph, node, session), cell);
	else if (proc->pid == 0)
		describe_prepared(proc->xid, cell);
	ha_sheet_add(sheet, cell);
}

static void
add_trees(HaSheet *sheet, const HaLockGraph *graph, const Tree *trees, int count)
{
	int shown = Min(count, TREES_MAX);
	int most_rows = Min(ROWS_MAX / shown, TREE_ROWS_MAX);

	for (const Tree *tree = trees; tree < trees + shown; tree++)
	{
		int rows = 0;

		for (int node = tree->top; node >= 0 && rows < most_rows; node = next_in_tree(graph, node), rows++)
			add_row(sheet, graph, tree, node, Max(tree->waiter_count + 1 - most_rows, 0));
	}
	if (count > shown)
		ha_sheet_add(sheet, (const char *[COLUMN_COUNT]){[COLUMN_MORE] = psprintf("%d", count - shown)});
}

/* The sessions are read before the locks, so a command never names a transaction that began after its tree. */
void
ha_lock_trees_sheet(HaSheet *sheet)
{
	int64 now_ms = ha_clock_wall_us() / 1000;
	const HaLockGraph *graph;
	Tree *trees;
	int count = 0;

	Assert(ha_sampling_columns(HA_SAMPLE_LOCK_TREE) == COLUMN_COUNT);
	ha_sheet_begin(sheet, COLUMN_COUNT);
	if (!is_anybody_blocked())
		return;
	ha_monitor_begin();
	pgstat_clear_backend_activity_snapshot();
	(void) pgstat_fetch_stat_numbackends();
	graph = ha_locks_graph();
	trees = palloc((graph->count + 1) * sizeof(Tree));
	for (int node = 0; node < graph->count; node++)
	{
		if (graph->node[node].depth != 0)
			continue;
		trees[count] = (Tree){node, graph->node[node].blocked, first_wait_ms(graph, node, now_ms)};
		if (is_lasting(graph, &trees[count], now_ms))
			count++;
	}
	qsort(trees, count, sizeof(Tree), largest_first);
	if (count > 0)
		add_trees(sheet, graph, trees, count);
	pgstat_clear_backend_activity_snapshot();
}
