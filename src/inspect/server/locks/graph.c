/*
 * graph.c: arranges the waits for locks as trees; see parts.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/locks/parts.h"

static int
compare_waits(const void *a, const void *b)
{
	const HaLockWait *x = a;
	const HaLockWait *y = b;

	if (x->since != y->since)
		return x->since < y->since ? -1 : 1;
	return x->proc < y->proc ? -1 : x->proc > y->proc;
}

static int
node_for(HaLockGraph *graph, int blocker)
{
	if (blocker < 0)
		return -1;
	if (graph->node_of[blocker] < 0)
	{
		graph->node[graph->count].blocker = -1;
		graph->proc[graph->count] = blocker;
		graph->node_of[blocker] = graph->count++;
	}
	return graph->node_of[blocker];
}

HaLockGraph *
ha_locks_graph(void)
{
	HaLockGraph *graph = palloc(sizeof(HaLockGraph));
	HaLockWaits *waits = ha_locks_collect();
	int most = waits->count * 2;

	qsort(waits->wait, waits->count, sizeof(HaLockWait), compare_waits);
	graph->waits = waits;
	graph->count = waits->count;
	graph->node = palloc((most + 1) * sizeof(HaWaitNode));
	graph->proc = palloc((most + 1) * sizeof(int));
	graph->node_of = palloc(waits->proc_count * sizeof(int));
	memset(graph->node_of, 0xFF, waits->proc_count * sizeof(int));
	for (int i = waits->count; --i >= 0;)
	{
		int proc = waits->wait[i].proc;

		graph->proc[i] = proc;
		graph->node_of[waits->proc[proc].leader] = i;
	}
	for (int i = 0; i < waits->count; i++) /* the leader's own wait counts before its workers' */
		if (waits->proc[waits->wait[i].proc].leader == waits->wait[i].proc)
			graph->node_of[waits->wait[i].proc] = i;
	for (int i = 0; i < waits->count; i++)
		graph->node[i].blocker = node_for(graph, waits->wait[i].blocker);
	ha_waits_resolve(graph->node, graph->count);
	return graph;
}
