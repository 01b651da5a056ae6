/*
 * register.c: see register.h.
 */
#include "runtime/server/compat.h"

#include "extension/server/register.h"

#include "alerts/server/worker_alerts.h"
#include "inspect/server/monitor/monitor.h"
#include "optimizer/cost.h"
#include "runtime/server/workers.h"
#include "utils/guc.h"
#include "web/server/worker_sampler.h"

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

/* A server without a cluster has only the slots that its owner has configured, so three workers share a process. */
void
ha_worker_monitor_main(Datum arg)
{
	if (ha_preflight_member)
		ha_turns_run((HaTurns[]){ha_monitor_turns()}, 1);
	else
		ha_turns_run((HaTurns[]){ha_monitor_turns(), ha_sampler_turns(), ha_alerts_turns()}, 3);
}

void
ha_workers_register(bool member)
{
	int needed = ha_workers_reserved(member);

	if (!member && max_worker_processes < needed + Min(max_parallel_workers, max_parallel_workers_per_gather) + 1)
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
