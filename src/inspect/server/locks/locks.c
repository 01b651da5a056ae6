/*
 * locks.c: the source of the lock views: all waiting processes, as trees below the processes that block them.
 */
#include "runtime/server/compat.h"

#include "inspect/server/locks/parts.h"
#include "runtime/server/row.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "inspect/pure/waits.h"
#include "runtime/server/sql_function.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

HA_SQL_FUNCTION(ha_api_lock_graph);

#define DRAWING_SIZE 256 /* bytes; what is deeper is cut off on the left */

/* A session's pid, or the transaction of a prepared one with a minus: what names it in lock_parties() too. */
static void
add_party(HaRow *row, const HaLockWaits *waits, int proc)
{
	if (proc < 0)
		ha_row_add_null(row);
	else if (waits->proc[proc].pid != 0)
		ha_row_add_int8(row, waits->proc[proc].pid);
	else
		ha_row_add_int8(row, -(int64) waits->proc[proc].xid);
}

static void
add_what(HaRow *row, const HaLockWait *wait)
{
	ha_row_add_text(row, ha_locks_type(wait));
	ha_row_add_text(row, ha_locks_target(wait));
	ha_row_add_text(row, wait->has_row ? ha_locks_words(&wait->row) : NULL);
	ha_row_add_text(row, ha_locks_mode(&wait->tag, LOCKBIT_ON(wait->mode)));
	if (wait->since != 0)
		ha_row_add(row, TimestampTzGetDatum(wait->since));
	else
		ha_row_add_null(row);
}

static void
put_node(FunctionCallInfo fcinfo, const HaLockGraph *graph, int at, int position)
{
	const HaLockWaits *waits = graph->waits;
	const HaWaitNode *node = &graph->node[at];
	const HaLockWait *wait = at < waits->count ? &waits->wait[at] : NULL;
	int proc = graph->proc[at];
	int leader = waits->proc[proc].leader;
	int blocker = wait != NULL ? wait->blocker : -1;
	int root = node->root >= 0 ? graph->proc[node->root] : -1;
	char drawing[DRAWING_SIZE];
	HaRow row = {0};

	ha_waits_draw(graph->node, at, GetDatabaseEncoding() != PG_UTF8, drawing, sizeof(drawing));
	ha_row_add(&row, Int32GetDatum(position));
	ha_row_add(&row, Int32GetDatum(node->depth));
	ha_row_add(&row, Int32GetDatum(node->blocked));
	ha_row_add(&row, CStringGetTextDatum(drawing));
	add_party(&row, waits, proc);
	add_party(&row, waits, leader != proc ? leader : -1);
	ha_row_add_bool(&row, waits->proc[proc].wraparound);
	ha_row_add_bool(&row, wait != NULL);
	if (wait != NULL)
		add_what(&row, wait);
	else
		for (int i = 0; i < 5; i++)
			ha_row_add_null(&row);
	add_party(&row, waits, blocker);
	ha_row_add_bool(&row, blocker >= 0 && waits->proc[blocker].wraparound);
	ha_row_add_text(&row, blocker >= 0 ? ha_locks_mode(&wait->tag, wait->blocker_modes) : NULL);
	ha_row_add_bool(&row, wait != NULL && wait->queued);
	ha_row_add(&row, Int32GetDatum(wait != NULL ? wait->blockers : 0));
	add_party(&row, waits, root);
	ha_row_add_bool(&row, root < 0);
	ha_row_put(fcinfo, &row);
}

/* haops_internal.lock_graph() */
Datum
ha_api_lock_graph(PG_FUNCTION_ARGS)
{
	HaLockGraph *graph = ha_locks_graph();
	int position = 0;

	InitMaterializedSRF(fcinfo, 0);
	for (int32 at = ha_waits_next(graph->node, graph->count, -1); at >= 0;
		 at = ha_waits_next(graph->node, graph->count, at))
		put_node(fcinfo, graph, at, ++position);
	return (Datum) 0;
}
