/*
 * own_disks.c: see own_disks.h.
 */
#include "runtime/server/compat.h"

#include "alerts/server/own_disks.h"

#include "alerts/server/outcome.h"
#include "alerts/server/part.h"
#include "alerts/server/runs.h"
#include "alerts/server/shmem.h"
#include "alerts/server/silences.h"
#include "common/clock.h"
#include "notify/pure/rule_traits.h"
#include "notify/server/shmem.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/monitor_query.h"
#include "utils/snapmgr.h"

#define QUERY_LIMIT_MS 2000

typedef struct Streak
{
	HaLevel level; /* A critical disk counts as HA_LEVEL_PASSES. */
	HaUs since_us;
} Streak;

static HaDiskReport last;
static Streak streaks[HA_DISKS_MAX]; /* They belong to the disks of `last`. */
static uint64 read_version = 0;

List *
ha_own_disks_rules(void)
{
	ListCell *cell;

	foreach (cell, ha_alert_rules())
	{
		HaRule *rule = lfirst(cell);

		if (ha_rule_has(rule->name, HA_RULE_ROW_IS_PATH) && rule->place != HA_RULE_LEADER &&
			ha_rule_covers(rule, ha_guc_database))
			return list_make1(rule);
	}
	return NIL;
}

static const char *
label_of(const HaFinding *finding, const char *name)
{
	for (uint32 i = 0; i < finding->label_count; i++)
	{
		if (strcmp(finding->label[i].name, name) == 0)
			return finding->label[i].value;
	}
	return "";
}

/* Long paths tend to differ at their end. */
static HaDisk
disk_of(const HaFinding *finding)
{
	const char *path = label_of(finding, "path");
	size_t length = strlen(path);
	HaDisk disk = {0};

	if (length < sizeof(disk.path))
		strlcpy(disk.path, path, sizeof(disk.path));
	else
		snprintf(disk.path, sizeof(disk.path), "...%s", path + length - (sizeof(disk.path) - sizeof("...")));
	for (char *at = disk.path; *at != '\0'; at++)
		*at = (char) (*at >= ' ' && *at <= '~' ? *at : '?');
	snprintf(disk.used, sizeof(disk.used), "%.4g%%", finding->value != NULL ? strtod(finding->value, NULL) : 0);
	strlcpy(disk.free, label_of(finding, "free"), sizeof(disk.free));
	return disk;
}

static int
index_of(const HaDiskReport *report, const char *path)
{
	for (uint32 i = 0; i < report->count; i++)
	{
		if (strcmp(report->disk[i].path, path) == 0)
			return (int) i;
	}
	return -1;
}

/* As for an alert, a silence that names a label which the disk lacks does not cover it. */
static bool
is_silenced(const HaRule *rule, const HaFinding *finding, HaSeverity severity, const char *node)
{
	const HaLabelText label[] = {{"rule", rule->name},
								 {"severity", ha_rule_severity_name(severity)},
								 {"node", node},
								 {"path", label_of(finding, "path")}};
	bool silenced = false;
	ListCell *cell;

	ha_monitor_begin();
	PushActiveSnapshot(GetTransactionSnapshot());
	ha_monitor_enter_schema();
	foreach (cell, ha_silences_now())
	{
		const HaSilenceNow *silence = lfirst(cell);
		uint32 named = 0;

		for (uint32 i = 0; i < silence->matcher_count; i++)
			for (size_t k = 0; k < lengthof(label); k++)
				named += strcmp(silence->matcher[i].name, label[k].name) == 0;
		silenced |= named == silence->matcher_count &&
			ha_suppress_matches(silence->matcher, silence->matcher_count, label, lengthof(label));
	}
	PopActiveSnapshot();
	return silenced;
}

static HaDiskVerdict
judge(const HaRule *rule, const HaFinding *finding, HaUs lasted_us, const char *node)
{
	HaSeverity severity = finding->level == HA_LEVEL_CRITICAL ? HA_SEVERITY_CRITICAL : rule->severity;

	if (finding->level == HA_LEVEL_CLEAR)
		return lasted_us >= rule->times.keep_us ? HA_DISK_FINE : HA_DISK_UNDECIDED;
	if (finding->level < HA_LEVEL_PASSES || lasted_us < rule->times.pending_us || severity == HA_SEVERITY_INFO ||
		is_silenced(rule, finding, severity, node))
		return HA_DISK_UNDECIDED;
	return severity == HA_SEVERITY_CRITICAL ? HA_DISK_CRITICAL : HA_DISK_FILLING;
}

static void
publish(const HaDiskReport *report)
{
	last = *report;
	ha_box_write(&ha_notify_shmem->disks_box, ha_notify_shmem->disks, report, sizeof(*report));
}

/* The worst findings come first, so they are the ones that fit. */
static void
report_on(const HaRule *rule, const HaOutcome *outcome, const char *node)
{
	HaDiskReport report = {.complete = !outcome->partial && outcome->count < HA_DISKS_MAX};
	Streak next[HA_DISKS_MAX] = {0};
	HaUs now_us = ha_clock_boot_us();

	for (uint32 i = 0; i < Min(outcome->count, HA_DISKS_MAX); i++)
	{
		const HaFinding *finding = &outcome->finding[i];
		HaDisk disk = disk_of(finding);
		Streak streak = {Min(finding->level, HA_LEVEL_PASSES), now_us};
		int before = index_of(&last, disk.path);

		if (index_of(&report, disk.path) >= 0)
			continue;
		if (before >= 0 && streaks[before].level == streak.level)
			streak = streaks[before];
		disk.verdict = judge(rule, finding, now_us - streak.since_us, node);
		next[report.count] = streak;
		report.disk[report.count++] = disk;
	}
	memcpy(streaks, next, sizeof(streaks));
	publish(&report);
}

void
ha_own_disks_turn(const char *node)
{
	List *rules = ha_own_disks_rules();
	uint64 version = pg_atomic_read_u64(&ha_alerts_shmem->observed_box.version);
	ListCell *cell;

	if (rules == NIL)
	{
		ha_own_disks_withdraw();
		return;
	}
	(void) ha_runs_watch();
	if (version == read_version)
		return;
	foreach (cell, ha_outcome_read(ha_monitor_read("SELECT haops_internal.alert_observed()", 0, NULL, QUERY_LIMIT_MS)))
	{
		const HaReported *reported = lfirst(cell);

		/* The rules worker may have seen a change of the rule first. */
		if (!ha_outcome_is_of(reported, linitial(rules)))
		{
			ha_alert_forget_rules();
			return;
		}
		if (reported->outcome.known)
			report_on(linitial(rules), &reported->outcome, node);
	}
	read_version = version;
}

void
ha_own_disks_withdraw(void)
{
	publish(&(HaDiskReport){.complete = true});
}

void
ha_own_disks_forget(void)
{
	read_version = 0;
}
