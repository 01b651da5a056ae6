/*
 * runs.c: see runs.h.
 */
#include "runtime/server/compat.h"

#include "alerts/server/runs.h"

#include "alerts/server/shmem.h"
#include "common/clock.h"
#include "status/pure/cluster_event.h"
#include "runtime/server/workers.h"
#include "alerts/server/rule.h"
#include "runtime/server/shmem.h"
#include "storage/ipc.h"
#include "utils/memutils.h"

/* A rule ends after its time limit, or a moment later. */
#define STUCK_US ((HA_RULE_LIMIT_MS + 8000) * HA_US_PER_MS)
#define START_AGAIN_US (1000 * HA_US_PER_MS)
#define BARRED_US ((HaUs) 600 * 1000 * HA_US_PER_MS)

static uint32 own_number;

static HaRun *
run_of(uint32 number)
{
	return &ha_alerts_shmem->run[number % HA_RUNS_MAX];
}

/* ---- The alerts worker ---- */

/* In the place of the one that ends first. */
static void
bar(const char *rule)
{
	HaBarred *barred = &ha_alerts_shmem->barred[0];

	for (int i = 1; i < HA_RUNS_MAX; i++)
	{
		if (pg_atomic_read_u64(&ha_alerts_shmem->barred[i].until_us) < pg_atomic_read_u64(&barred->until_us))
			barred = &ha_alerts_shmem->barred[i];
	}
	pg_atomic_write_u64(&barred->until_us, 0);
	strlcpy(barred->rule, rule, sizeof(barred->rule));
	pg_write_barrier();
	pg_atomic_write_u64(&barred->until_us, (uint64) (ha_clock_boot_us() + BARRED_US));
}

/* The newest one is left to itself: it ends when it can. */
static void
leave(BackgroundWorkerHandle *handle, const HaRun *run, HaUs since_us)
{
	HaUs took_s = (ha_clock_boot_us() - since_us) / (1000 * HA_US_PER_MS);
	uint32 pid = pg_atomic_read_u32(unconstify(pg_atomic_uint32 *, &run->pid));

	(void) ha_shmem_say(HA_EVENT(HA_EV_RULE_HANGS, run->rule, HA_ARG_INT(pid), HA_ARG_INT(took_s)));
	bar(run->rule);
	TerminateBackgroundWorker(handle);
}

/* Once may be chance, such as a conflict with recovery. A rule during which two workers in a row end is passed over. */
static void
bury(HaRun *run)
{
	static char last[NAMEDATALEN] = "";
	const char *rule = pg_atomic_exchange_u64(&run->since_us, 0) != 0 ? run->rule : "";

	if (rule[0] != '\0' && strcmp(rule, last) == 0)
	{
		(void) ha_shmem_say(HA_EVENT(HA_EV_RULE_FATAL, rule));
		bar(rule);
	}
	strlcpy(last, rule, sizeof(last));
}

/* The next number whose place is free; the present one when there is none. */
static uint32
next_number(uint32 number)
{
	for (uint32 i = 1; i <= HA_RUNS_MAX; i++)
	{
		if (pg_atomic_read_u32(&run_of(number + i)->pid) == 0)
			return number + i;
	}
	return number;
}

bool
ha_runs_watch(void)
{
	static BackgroundWorkerHandle *handle = NULL;
	static HaUs started_us = 0;
	static HaUs again_us = 0;
	uint32 number = pg_atomic_read_u32(&ha_alerts_shmem->run_number);
	HaUs now_us = ha_clock_boot_us();
	uint32 next;
	pid_t pid;

	if (handle != NULL)
	{
		HaUs since_us = (HaUs) pg_atomic_read_u64(&run_of(number)->since_us);
		bool stuck = since_us != 0 && now_us - since_us > STUCK_US;

		if (GetBackgroundWorkerPid(handle, &pid) != BGWH_STOPPED && !stuck)
			return true;
		if (stuck)
			leave(handle, run_of(number), since_us);
		else
			bury(run_of(number));
		pfree(handle);
		handle = NULL;
	}
	if (started_us != 0 && now_us - started_us < START_AGAIN_US)
		return false;
	started_us = now_us;
	next = next_number(number);
	if (next != number)
	{
		pg_atomic_write_u64(&run_of(next)->since_us, 0);
		pg_atomic_write_u32(&ha_alerts_shmem->run_number, next);
		handle = ha_workers_start(HA_WORKER_RULES, UInt32GetDatum(next));
	}
	if (handle != NULL)
		again_us = 0;
	else if (now_us >= again_us)
	{
		again_us = now_us + HA_CLUSTER_EVENT_AGAIN_US;
		(void) ha_shmem_say(HA_EVENT(HA_EV_NO_RULES_WORKER));
	}
	pg_atomic_write_u32(&ha_alerts_shmem->run_lacking, handle == NULL);
	return handle != NULL;
}

/* ---- The rules worker ---- */

static void
go(int code, Datum arg)
{
	pg_atomic_write_u32(&run_of(own_number)->pid, 0);
}

void
ha_runs_enter(uint32 number)
{
	own_number = number;
	pg_atomic_write_u32(&run_of(number)->pid, (uint32) MyProcPid);
	before_shmem_exit(go, (Datum) 0);
}

bool
ha_runs_newest(void)
{
	return pg_atomic_read_u32(&ha_alerts_shmem->run_number) == own_number;
}

void
ha_runs_begin(const char *rule)
{
	HaRun *run = run_of(own_number);

	strlcpy(run->rule, rule, sizeof(run->rule));
	pg_write_barrier();
	pg_atomic_write_u64(&run->since_us, (uint64) ha_clock_boot_us());
}

void
ha_runs_end(void)
{
	pg_atomic_write_u64(&run_of(own_number)->since_us, 0);
}

char *
ha_runs_stuck(const char *rule)
{
	char name[NAMEDATALEN];

	strlcpy(name, rule, sizeof(name));
	for (uint32 i = 0; i < HA_RUNS_MAX; i++)
	{
		HaRun *run = &ha_alerts_shmem->run[i];
		HaUs since_us = (HaUs) pg_atomic_read_u64(&run->since_us);
		uint32 pid = pg_atomic_read_u32(&run->pid);

		pg_read_barrier();
		if (run != run_of(own_number) && pid != 0 && since_us != 0 && strcmp(run->rule, name) == 0)
			return psprintf("process %u has been evaluating the rule for %d s and could not be canceled", pid,
							(int) ((ha_clock_boot_us() - since_us) / (1000 * HA_US_PER_MS)));
	}
	for (uint32 i = 0; i < HA_RUNS_MAX; i++)
	{
		HaUs left_us = (HaUs) pg_atomic_read_u64(&ha_alerts_shmem->barred[i].until_us) - ha_clock_boot_us();

		pg_read_barrier();
		if (left_us > 0 && strcmp(ha_alerts_shmem->barred[i].rule, name) == 0)
			return psprintf("the rule could not be canceled, or caused its process to exit; retrying in %d s",
							(int) (left_us / (1000 * HA_US_PER_MS)));
	}
	return NULL;
}
