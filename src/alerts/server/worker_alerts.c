/*
 * worker_alerts.c: the alerts worker. On the leader it keeps the alerts, by the results of the rules on all nodes, and
 * gives notifications to the sender. On every node it sees to it that the rules are evaluated (runs.h).
 *
 * It is idle until the extension exists in pg_haops.database. Errors are logged once and retried; the tables are the
 * truth, so nothing is lost. On a node that can't acknowledge commits the worker is idle: events of the cluster are
 * sent by the sender worker alone.
 */
#include "runtime/server/compat.h"

#include "alerts/server/worker_alerts.h"

#include "access/xact.h"
#include "activity/query.h"
#include "activity/retention.h"
#include "alerts/server/shmem.h"
#include "common/clock.h"
#include "inspect/server/monitor/guc_samples.h"
#include "notify/server/shmem.h"
#include "runtime/server/monitor_ask.h"
#include "runtime/server/workers.h"
#include "status/pure/cluster_event.h"
#include "alerts/server/book.h"
#include "notify/pure/rule_traits.h"
#include "alerts/server/claim.h"
#include "alerts/server/databases.h"
#include "alerts/server/own_disks.h"
#include "alerts/server/part.h"
#include "alerts/server/results.h"
#include "alerts/server/runs.h"
#include "cluster/server/event_spool.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/intervals.h"
#include "runtime/server/monitor_query.h"
#include "runtime/server/guc.h"
#include "runtime/server/shmem.h"
#include "runtime/server/turns.h"
#include "utils/snapmgr.h"

#define TURN_MS 1000
#define ASK_US (15000 * HA_US_PER_MS) /* interval of questions to the other members */
#define EXPIRE_US ((HaUs) 3600 * 1000 * HA_US_PER_MS)
#define QUIET_US (5500 * HA_US_PER_MS) /* a little more than the interval of the fastest default rules */
#define QUERY_LIMIT_MS 5000
#define JUMP_US (2000 * HA_US_PER_MS)

static HaUs asked_us = 0;
static HaUs quiet_until_us = 0;
static HaUs expired_us = 0;
static HaAlertPart part = HA_ALERT_REST;
static bool installed = false;
static HaStatus status;

/*
 * Microseconds since 1970. When the wall clock jumps it is believed, and the times that were read from it before are
 * moved with it: no duration changes, and a clock that was wrong at boot leaves no wrong "since".
 */
static int64
steady_us(void)
{
	static int64 offset_us = 0;
	static HaUs first_us = 0;
	HaUs now_us = ha_clock_now().boot_us;
	int64 jump_us = ha_clock_wall_us() - now_us - offset_us;

	first_us = first_us != 0 ? first_us : now_us;
	if (offset_us != 0 && llabs(jump_us) > JUMP_US)
		ha_book_move(first_us + offset_us, jump_us);
	if (offset_us == 0 || llabs(jump_us) > JUMP_US)
		offset_us += jump_us;
	return now_us + offset_us;
}

/* Without a commit, an event or other `news`, the tables can only have aged: they are then read less often. */
static bool
is_due(bool news)
{
	static uint64 seen = 0;
	uint64 changes = ha_finished_writers + pg_atomic_read_u64(&ha_shmem->changes);

	if (!news && changes == seen && ha_clock_boot_us() < quiet_until_us)
		return false;
	seen = changes;
	quiet_until_us = ha_clock_boot_us() + QUIET_US;
	return true;
}

/* ---- The leader ---- */

/* What is new on this node; and on all of them, and what is missing, when it is time to ask. */
static List *
new_results(List *rules)
{
	HaUs now_us = ha_clock_now().boot_us;

	if (now_us - asked_us < ASK_US)
		return ha_results_own(rules, &status, false);
	asked_us = now_us;
	return list_concat(ha_results_own(rules, &status, true), ha_results_ask(rules, &status, ha_guc_database));
}

static void
round_of(List *rules, List *results, List *evaluations)
{
	ha_monitor_begin();
	PushActiveSnapshot(GetTransactionSnapshot());
	ha_monitor_enter_schema();
	(void) ha_alert_part(&status); /* no older than the results: the row of a member that has left is not resolved */
	(void) ha_book_round(rules, results, &status, steady_us());
	ha_results_note(evaluations, &status);
	PopActiveSnapshot();
	if (TransactionIdIsValid(GetTopTransactionIdIfAny()))
		ha_monitor_commit();
}

static void
expire(void)
{
	HaUs now_us = ha_clock_now().boot_us;
	int64 keep_ms;

	if (expired_us != 0 && now_us - expired_us < EXPIRE_US)
		return;
	expired_us = now_us;
	keep_ms = ha_activity_keep_ms(HA_ACTIVITY_DIRECTORY, ha_clock_wall_us() / 1000,
								  ha_guc_sample_retention_s * INT64CONST(1000));
	(void) ha_monitor_query(psprintf("SELECT haops_internal.alert_expire(interval '%lld s')",
									 (long long) keep_ms / 1000),
							0, NULL, QUERY_LIMIT_MS);
}

/* Publishes since when the oldest critical notification waits, for heartbeats. */
static void
publish_waiting(void)
{
	char *waiting = ha_monitor_read("SELECT (extract(epoch FROM min(d.created_at)) * 1000000)::bigint"
									" FROM haops.alert_notification d WHERE d.severity = 'critical'"
									" AND d.state IN ('queued', 'sending', 'failed') AND (d.via IS NULL OR NOT EXISTS ("
									" SELECT FROM haops.alert_notification s WHERE s.alert_id = d.alert_id"
									" AND s.transition >= d.transition AND s.state = 'sent' OFFSET 0))"
									" AND d.channel IN (SELECT name FROM haops_internal.alert_channels())",
									0, NULL, QUERY_LIMIT_MS);

	pg_atomic_write_u64(&ha_notify_shmem->alerts_waiting_us, waiting != NULL ? strtou64(waiting, NULL, 10) : 0);
}

/* One rule tells when others can't be evaluated. When that one can't either, an event must, and no heartbeat comes. */
static bool
is_blind(void)
{
	static HaUs again_us = 0;
	const char *rule = ha_rule_with(HA_RULE_WATCHES_RULES);
	char *why = ha_monitor_read("SELECT coalesce(e.why, '') FROM haops.alert_evaluation e"
								" JOIN haops.alert_rule r ON r.name = e.rule WHERE e.rule = $1"
								" AND r.enabled AND NOT e.known AND e.since < now() - greatest(3 * r.every, '15 s')",
								1, &rule, QUERY_LIMIT_MS);

	if (why == NULL)
		again_us = 0;
	else if (ha_clock_boot_us() >= again_us)
	{
		again_us = ha_clock_boot_us() + HA_CLUSTER_EVENT_AGAIN_US;
		(void) ha_shmem_say(HA_EVENT(HA_EV_RULES_UNKNOWN, why));
	}
	return why != NULL;
}

/* The round is told to the sender, and by it to who watches us, only while rules are evaluated. */
static int
lead(bool evaluated)
{
	List *rules = ha_alert_rules();
	List *results = list_concat(new_results(rules), ha_databases_poll(rules));
	List *evaluations = ha_databases_summarize(rules, results);
	static int next_ms = -1;

	if (!is_due(results != NIL || evaluations != NIL || next_ms >= 0 || ha_alert_is_sending()))
		return TURN_MS;
	ha_silences_publish(&status);

	/* Without results, too: rules, silences, channels and members change. */
	if (evaluations != NIL || ha_book_has_alerts())
		round_of(rules, results, evaluations);
	publish_waiting();
	if (evaluated && !is_blind())
		pg_atomic_write_u64(&ha_notify_shmem->alerts_round_us, (uint64) ha_clock_boot_us());
	next_ms = ha_alert_claim(ha_alert_node(&status));
	expire();
	return next_ms >= 0 ? Min(next_ms, TURN_MS) : TURN_MS;
}

/* ---- Turns ---- */

/* Nothing that was in memory is used any more. */
static void
forget(void)
{
	quiet_until_us = 0;
	ha_book_forget();
	ha_results_forget();
	ha_own_disks_forget();
	ha_databases_forget();
	ha_alert_forget_rules();
	installed = false;
	part = HA_ALERT_REST; /* the next turn on the leader queues again what was claimed */
}

static void
change_part(HaAlertPart to)
{
	forget();
	/* The rules worker begins anew, too: what is missing is missed after a while. */
	asked_us = ha_clock_now().boot_us - ASK_US / 2;
	if (to == HA_ALERT_LEAD)
		ha_alert_reclaim();
	else
		pg_atomic_write_u64(&ha_notify_shmem->alerts_round_us, 0);
	ha_monitor_keep_sessions(to == HA_ALERT_LEAD); /* The leader's own connections are for its clients. */
	part = to;
}

/* One turn; returns the milliseconds until the next one at the latest. */
static int
turn(void)
{
	HaAlertPart now = ha_alert_part(&status);
	bool evaluated;

	if (now == HA_ALERT_REST)
	{
		if (part != HA_ALERT_REST)
			change_part(HA_ALERT_REST);
		if (!ha_guc_monitor)
			ha_silences_withdraw();
		return TURN_MS;
	}
	if (!installed && !ha_alert_installed())
	{
		ha_silences_withdraw();
		ha_own_disks_withdraw();
		return ha_interval_us(HA_INTERVAL_EXTENSION_SCAN) / HA_US_PER_MS;
	}
	if (now != part)
		change_part(now);
	installed = true;
	/* After an error, too: silences must not depend on the rules. */
	if (quiet_until_us == 0 && now == HA_ALERT_LEAD)
		ha_silences_publish(&status);
	if (now != HA_ALERT_LEAD && is_due(status.pg.blocks != 0 || status.leader == 0))
		ha_silences_publish(&status);
	if (now == HA_ALERT_OWN_DISKS)
	{
		ha_own_disks_turn(ha_alert_node(&status));
		return TURN_MS;
	}
	evaluated = ha_runs_watch();
	return now == HA_ALERT_LEAD ? lead(evaluated) : TURN_MS;
}

HaTurns
ha_alerts_turns(void)
{
	ha_shmem_attach(&ha_shmem->alerts_proc);
	return (HaTurns){.name = "alerts",
					 .trouble = HA_EV_NO_ALERTS,
					 .turn = turn,
					 .failed = forget,
					 .always = ha_preflight_member ? ha_event_spool_keep : NULL,
					 .database_bad = &ha_alerts_shmem->alerts_database_bad};
}

void
ha_worker_alerts_main(Datum arg)
{
	const HaTurns turns = ha_alerts_turns();

	ha_event_spool_keep_at_exit();
	ha_turns_run(&turns, 1);
}
