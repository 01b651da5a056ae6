/*
 * register.c: see register.h.
 */
#include "runtime/server/compat.h"

#include "extension/server/register.h"

#include "runtime/server/workers.h"
#include "utils/guc.h"

/*
 * Any role may set max_parallel_workers, and take all places with one query. Beyond what the server was started with
 * it gets only those that we do not need.
 */
static int parallel_max;

static bool
limit_parallel_workers(int *value, void **extra, GucSource source)
{
	if (source > PGC_S_ARGV)
		*value = Min(*value, parallel_max);
	return true;
}

void
ha_workers_register(bool member)
{
	int needed = ha_workers_reserved(member);

	if (!member && max_worker_processes < needed + max_parallel_workers)
		ereport(LOG,
				(errmsg("pg_haops: alerts and samples use up to %d background workers, which leaves too few for "
						"parallel queries",
						needed),
				 errhint("Set max_worker_processes to %d.", needed + max_parallel_workers)));
	if (member)
	{
		parallel_max = Max(max_parallel_workers, max_worker_processes - needed);
		*ha_int_check_hook("max_parallel_workers") = limit_parallel_workers;
	}
	ha_workers_register_permanent(member);
}
