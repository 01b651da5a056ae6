/*
 * guc_samples.c: see guc_samples.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/monitor/guc_samples.h"

#include <limits.h>

#include "utils/guc.h"

#define DAY_S 86400

int ha_guc_duty_s[HA_DUTY_COUNT];
int ha_guc_history_size_mb = 256;
int ha_guc_sample_retention_s = 7 * DAY_S;
static int unused_index_after_s = 30 * DAY_S; /* read by haops.unused_indexes */
static int min_bloat_kb = 102400;			  /* both read by haops_internal.size_floor() */
static int min_index_kb = 1024;

void
ha_guc_samples_define(void)
{
#define DEFINE(duty, name, domain, seconds) \
	DefineCustomIntVariable("pg_haops." name "_interval", "Time between two samples of " name ".", \
							"Zero turns sampling off.", &ha_guc_duty_s[HA_DUTY_##duty], seconds, 0, DAY_S, PGC_SIGHUP, \
							GUC_UNIT_S, NULL, NULL, NULL);
	HA_DUTY_LIST(DEFINE)
#undef DEFINE
	DefineCustomIntVariable("pg_haops.history_size", "Disk space for the history of sessions, locks and statements.",
							"When the history exceeds this size, the oldest hours are removed.",
							&ha_guc_history_size_mb, 256, 1, 1024 * 1024, PGC_SIGHUP, GUC_UNIT_MB, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_haops.sample_retention", "How long samples are kept.", NULL, &ha_guc_sample_retention_s,
							7 * DAY_S, 3600, 400 * DAY_S, PGC_SIGHUP, GUC_UNIT_S, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_haops.unused_index_after",
							"Time without scans after which an index is reported as unused.",
							"Until the counters of all members cover this period, the verdict is "
							"\"insufficient history\".",
							&unused_index_after_s, 30 * DAY_S, 0, 400 * DAY_S, PGC_USERSET, GUC_UNIT_S, NULL, NULL,
							NULL);
	DefineCustomIntVariable("pg_haops.min_bloat_size",
							"Minimum reclaimable space for a table or index to be reported as bloated.", NULL,
							&min_bloat_kb, 102400, 0, INT_MAX, PGC_USERSET, GUC_UNIT_KB, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_haops.min_index_size", "Minimum size for a redundant or unused index to be reported.",
							NULL, &min_index_kb, 1024, 0, INT_MAX, PGC_USERSET, GUC_UNIT_KB, NULL, NULL, NULL);
}
