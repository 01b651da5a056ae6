/*
 * failover_drill_parts.h: what the files behind failover_drill.h share.
 */
#ifndef HA_OPERATE_FAILOVER_DRILL_PARTS_H
#define HA_OPERATE_FAILOVER_DRILL_PARTS_H

#include "common/moment.h"
#include "operate/databases.h"
#include "operate/failover_drill.h"

/* The clients have seen this. All times are monotonic. */
typedef struct HaFailoverDrillMeasure
{
	int commits;
	HaUs commit_us; /* The last commit was acknowledged then. */
	HaUs outage_us;
	bool saw_two_leaders;

	int64_t old_last;  /* The old leader has acknowledged this number last. */
	HaUs old_asked_us; /* That commit was sent then. */

	HaId successor; /* This is the first other member that has acknowledged a commit, or 0. */
	int64_t successor_first;
	HaUs successor_us;
} HaFailoverDrillMeasure;

typedef struct HaFailoverDrillRun
{
	HaReach *reach;
	const HaFailoverDrill *wanted;
	HaRequestKind kind;
	HaStatus before; /* The old leader gave this status before the fault. */
	char database[HA_DATABASE_NAME_SIZE];
	HaWords name; /* This identifies the row of haops.drills. */
	HaFailoverDrillMeasure measure;
	bool has_stalled; /* This program stood still during the outage, so the measure is wrong. */
} HaFailoverDrillRun;

/* ---- failover_drill_check.c ---- */

/* This function asks the leader for its status, and fails unless the cluster would survive the fault now. */
[[nodiscard]] extern bool ha_failover_drill_check_ready(HaFailoverDrillRun *run, HaStatus *leader, HaFault *fault);

/* This function makes all checks, and fills in `before` and `database`. */
[[nodiscard]] extern bool ha_failover_drill_check_all(HaFailoverDrillRun *run, HaFault *fault);

/* ---- failover_drill_clients.c ---- */

/* This target logs in to the present leader as the clients do. */
extern HaPgTarget ha_failover_drill_clients_leader(HaFailoverDrillRun *run);

/* This function returns when every possible leader has answered, and the leader has taken some commits. */
[[nodiscard]] extern bool ha_failover_drill_clients_start(HaFailoverDrillRun *run, HaFault *fault);

/* This function gives each client one turn, and adds to the measure. It returns false after an interrupt. */
extern bool ha_failover_drill_clients_serve(HaFailoverDrillRun *run);

extern void ha_failover_drill_clients_stop(void);

/* This function counts the commits that the old leader has acknowledged, and the successor does not have. */
extern int64_t ha_failover_drill_clients_lost(const HaFailoverDrillMeasure *measure);

#endif
