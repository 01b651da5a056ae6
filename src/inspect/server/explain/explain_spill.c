/*
 * explain_spill.c: the nodes of a plan that would write temporary files, with the work_mem of the session.
 */
#include "runtime/server/compat.h"

#include "inspect/server/explain/parts.h"

#include <math.h>

#include "access/htup_details.h"
#include "executor/nodeAgg.h"
#include "executor/nodeHash.h"

static HaFinding *
spill(const char *kind, const char *node, double rows, int width, double bytes, double limit)
{
	HaFinding *finding = palloc0(sizeof(HaFinding));
	double mb = ceil(bytes * (work_mem * 1024.0 / limit) * 2 / (1024 * 1024)); /* allocations are rounded up */

	finding->finding = kind;
	finding->severity = bytes > 10 * limit ? "warning" : "info";
	finding->node = pstrdup(node);
	finding->figure = psprintf("estimated: %.0f rows of %d bytes, %.0f kB, against %.0f kB", rows, width, bytes / 1024,
							   limit / 1024);
	finding->advice =
		"it would write temporary files: read fewer rows, create an index in that order, or raise work_mem "
		"for this statement alone";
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
