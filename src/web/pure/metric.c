/*
 * metric.c: see metric.h.
 */
#include "web/pure/health.h"
#include "status/pure/members.h"
#include "web/pure/metric.h"
#include "status/pure/verdict.h"

#define US_PER_S 1e6

/* No metric is negative. */
#define UNKNOWN (-1.0)
#define ENDLESS (-2.0)

/* When a metric has samples. */
typedef enum Source
{
	ALWAYS,
	SERVER,		/* while haops_up is 1 */
	STANDALONE, /* the same, without a cluster */
	FENCE,		/* in a cluster */
	WORKER,		/* while the ha worker turns */
	MEMBER		/* the same, one for each member, while a leader is heard */
} Source;

/* name, type, source, value by `snapshot`, `status` and a member's `row`, help */
#define METRICS(X) \
	X(up, gauge, ALWAYS, ha_snapshot_is_fresh(snapshot), \
	  "1 while this member's ha worker is running; without a cluster, while the sender worker is running.") \
	X(standalone, gauge, ALWAYS, snapshot->standalone, "1 on a server without a cluster.") \
	X(streams_lost, gauge, STANDALONE, ha_set_count(ha_streams_lost(&snapshot->streams)), \
	  "Number of standbys and upstream servers that are reported as lost.") \
	X(snapshot_age_seconds, gauge, ALWAYS, \
	  snapshot->taken_us != 0 ? (snapshot->now_us - snapshot->taken_us) / US_PER_S : UNKNOWN, \
	  "Time since the ha worker last reported its state.") \
	X(leader, gauge, FENCE, ha_snapshot_leads(snapshot), "1 while this server is the leader and holds the lease.") \
	X(fenced, gauge, FENCE, status->pg.state == HA_PG_PRIMARY && !ha_snapshot_leads(snapshot), \
	  "1 while this server is a primary without the lease.") \
	X(lease_seconds, gauge, FENCE, lease_s(snapshot), \
	  "Remaining time of this server's lease; +Inf while automatic failover is paused.") \
	X(term, gauge, WORKER, status->term, "The newest term that this member knows.") \
	X(has_leader, gauge, WORKER, has_leader(snapshot), \
	  "1 while this member holds the lease, or receives heartbeats from a leader.") \
	X(in_recovery, gauge, SERVER, status->pg.state != HA_PG_PRIMARY, "1 while this server is a standby.") \
	X(timeline, gauge, SERVER, status->pg.tli, "The timeline that this server writes or replays.") \
	X(paused, gauge, WORKER, status->config.paused, "1 while automatic failover is paused.") \
	X(failover_ready, gauge, WORKER, \
	  ha_snapshot_leads(snapshot) ? ha_readiness(status, NULL) == HA_READINESS_READY : UNKNOWN, \
	  "1 if a standby would take over automatically when the leader fails. On the leader only.") \
	X(failover_manual, gauge, WORKER, \
	  ha_snapshot_leads(snapshot) ? ha_readiness(status, NULL) == HA_READINESS_MANUAL : UNKNOWN, \
	  "1 while only the leader votes, and a standby could take over manually.") \
	X(well, gauge, SERVER, \
	  snapshot->standalone ? ha_streams_lost(&snapshot->streams) == 0 : \
							 ha_verdict_is_well(ha_verdict(status, (HaVerdictFacts){0}).code), \
	  "1 while the cluster's verdict is well, single or manual; without a cluster, while no standby or upstream " \
	  "is lost.") \
	X(sync_standbys, gauge, WORKER, status->config.rule.sync ? status->config.rule.k : 0, \
	  "Number of standbys that a commit waits for.") \
	X(sync_standbys_wanted, gauge, WORKER, status->config.k_wanted, \
	  "Number of standbys that a commit waits for when all standbys are available.") \
	X(replay_lag_bytes, gauge, WORKER, known(ha_health_lag_bytes(snapshot)), \
	  "WAL of the leader that this standby has not replayed. Absent without a leader.") \
	X(commits_refused_total, counter, WORKER, snapshot->refused, \
	  "Commits that were refused before they were written.") \
	X(commits_unacknowledged_total, counter, WORKER, snapshot->unacknowledged, \
	  "Commits that were written, and whose connection was closed without an acknowledgement.") \
	X(member_well, gauge, MEMBER, row->well, \
	  "1 while the member is healthy in its role as leader, standby or witness.") \
	X(member_lag_bytes, gauge, MEMBER, known(row->lag_bytes), "WAL of the leader that the member has not stored yet.") \
	X(member_seen_seconds, gauge, MEMBER, row->seen_ms >= 0 ? row->seen_ms / 1000.0 : UNKNOWN, \
	  "Time since the leader last heard from the member.")

static double
known(int64_t value)
{
	return value >= 0 ? (double) value : UNKNOWN;
}

static double
lease_s(const HaSnapshot *snapshot)
{
	if (snapshot->lease_until_us == HA_US_NEVER)
		return ENDLESS;
	return ha_snapshot_leads(snapshot) ? (snapshot->lease_until_us - snapshot->now_us) / US_PER_S : 0;
}

static bool
has_leader(const HaSnapshot *snapshot)
{
	const HaStatus *status = &snapshot->status;

	return ha_snapshot_leads(snapshot) ||
		(status->leader != 0 && status->leader != status->id && status->timeout_left_us > 0);
}

#define METRIC_VALUE(name, type, source, value, help) \
	static double value_of_##name(const HaSnapshot *snapshot, const HaStatus *status, const HaMemberRow *row) \
	{ \
		(void) snapshot, (void) status, (void) row; \
		return (double) (value); \
	}
METRICS(METRIC_VALUE)

typedef struct Metric
{
	const char *name;
	const char *type;
	Source source;
	double (*value)(const HaSnapshot *snapshot, const HaStatus *status, const HaMemberRow *row);
	const char *help;
} Metric;

#define METRIC_ROW(name, type, source, value, help) {"haops_" #name, #type, source, value_of_##name, help},
static const Metric metrics[] = {METRICS(METRIC_ROW)};

static void
write_sample(const Metric *metric, const HaSnapshot *snapshot, const HaMemberRow *row, HaText *text)
{
	double value = metric->value(snapshot, &snapshot->status, row);

	if (value == UNKNOWN)
		return;
	ha_text_add(text, metric->name);
	if (row != NULL)
		ha_text_format(text, "{member=\"%s\"}", row->member->name);
	if (value == ENDLESS)
		ha_text_add(text, " +Inf\n");
	else
		ha_text_format(text, " %.15g\n", value);
}

void
ha_metric_write(const HaSnapshot *snapshot, HaText *text)
{
	const HaStatus *status = &snapshot->status;
	bool fresh = ha_snapshot_is_fresh(snapshot);
	const bool present[MEMBER + 1] = {[ALWAYS] = true,
									  [SERVER] = fresh,
									  [STANDALONE] = fresh && snapshot->standalone,
									  [FENCE] = !snapshot->standalone,
									  [WORKER] = fresh && !snapshot->standalone};

	for (const Metric *metric = metrics; metric < metrics + sizeof(metrics) / sizeof(metrics[0]); metric++)
	{
		ha_text_format(text, "# HELP %s %s\n# TYPE %s %s\n", metric->name, metric->help, metric->name, metric->type);
		if (present[metric->source])
			write_sample(metric, snapshot, NULL, text);
		if (metric->source != MEMBER || !fresh || !has_leader(snapshot))
			continue;
		for (uint32_t i = 0; i < status->config.member_count; i++)
		{
			HaMemberRow row = ha_members_row(status, &status->config.member[i]);

			write_sample(metric, snapshot, &row, text);
		}
	}
}

void
ha_metric_describe(HaText *text)
{
	static const char *const when[] = {"always",
									   "while `haops_up` is 1",
									   "without a cluster",
									   "in a cluster",
									   "in a cluster, while `haops_up` is 1",
									   "for each `member`, while a leader is reachable"};

	ha_text_add(text,
				"# Metrics\n"
				"\n"
				"`/metrics` serves these metrics ([monitoring](monitoring.md)). An unknown value has no sample.\n"
				"This file is written by `pg_haops serve --describe`.\n"
				"\n"
				"## Of the cluster\n"
				"\n"
				"| name | type | samples | meaning |\n"
				"| --- | --- | --- | --- |\n");
	for (const Metric *metric = metrics; metric < metrics + sizeof(metrics) / sizeof(metrics[0]); metric++)
		ha_text_format(text, "| `%s` | %s | %s | %s |\n", metric->name, metric->type, when[metric->source],
					   metric->help);
}
