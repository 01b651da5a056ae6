/*
 * worker_rules.c: the rules worker. It evaluates the alert rules that are due on this node, and publishes the results
 * for the leader's alerts worker, which may be another node's.
 *
 * The alerts worker starts it, and leaves it alone when a rule can't be ended (runs.h).
 */
#include "runtime/server/compat.h"

#include "runtime/server/workers.h"

#include "access/xlogrecovery.h"
#include "alerts/server/shmem.h"
#include "common/clock.h"
#include "status/pure/cluster_event.h"
#include "replication/walreceiver.h"
#include "alerts/server/eval.h"
#include "alerts/server/own_disks.h"
#include "alerts/server/part.h"
#include "alerts/server/runs.h"
#include "runtime/server/intervals.h"
#include "runtime/server/shmem.h"
#include "runtime/server/turns.h"
#include "storage/ipc.h"

#define TURN_MS 1000
#define STILL_US (3000 * HA_US_PER_MS)
#define REPLAY_US (300000 * HA_US_PER_MS)

static HaAlertPart part = HA_ALERT_REST;
static bool installed = false;

static void
forget(void)
{
	ha_alert_forget_rules();
	installed = false;
}

/*
 * After a crash a standby answers from its last restartpoint on, with rows that it had seen changed since. It asks for
 * more WAL when it has replayed its own. One that does not get there, as with a delay, is not waited for.
 */
static bool
replays_again(void)
{
	static XLogRecPtr last_lsn = InvalidXLogRecPtr;
	static HaUs first_us = 0;
	static HaUs moved_us = 0;
	static bool over = false;
	XLogRecPtr lsn = GetXLogReplayRecPtr(NULL);
	HaUs now_us = ha_clock_boot_us();

	first_us = first_us != 0 ? first_us : now_us;
	moved_us = lsn != last_lsn ? now_us : moved_us;
	last_lsn = lsn;
	over = over || GetWalRcvFlushRecPtr(NULL, NULL) != InvalidXLogRecPtr || now_us - moved_us > STILL_US ||
		now_us - first_us > REPLAY_US;
	return !over;
}

static int
turn(void)
{
	static HaStatus status;
	HaAlertPart now = ha_alert_part(&status);
	HaUs wait_us;
	List *rules;

	if (!ha_runs_newest())
		proc_exit(0);
	if (now != part)
	{
		part = now;
		forget();
		ha_eval_all_due();
	}
	if (now == HA_ALERT_REST || (now != HA_ALERT_LEAD && replays_again()))
		return TURN_MS;
	if (!installed && !ha_alert_installed())
		return ha_interval_us(HA_INTERVAL_EXTENSION_SCAN) / HA_US_PER_MS;
	installed = true;
	rules = now == HA_ALERT_OWN_DISKS ? ha_own_disks_rules() : ha_alert_rules();
	if (ha_eval_due(rules, now == HA_ALERT_LEAD, &wait_us) && ha_runs_newest())
	{
		ha_eval_publish();
		ha_shmem_wake(&ha_shmem->alerts_proc);
	}
	return (int) Min(wait_us / HA_US_PER_MS, TURN_MS);
}

void
ha_worker_rules_main(Datum arg)
{
	const HaTurns turns = {.name = "rules",
						   .trouble = HA_EV_NO_RULES,
						   .turn = turn,
						   .failed = forget,
						   .database_bad = &ha_alerts_shmem->alerts_database_bad};

	ha_runs_enter(DatumGetUInt32(arg));
	ha_turns_run(&turns, 1);
}
