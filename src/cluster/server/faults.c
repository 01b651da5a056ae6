/*
 * faults.c: see faults.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/faults.h"

#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/clock.h"
#include "rejoin/server/shmem.h"
#include "settings/server/configuration.h"
#include "replication/server/archive.h"
#include "cluster/server/control.h"
#include "storage/pmsignal.h"

#define ANSWER_US (100 * HA_US_PER_MS)
#define TIMEOUTS 3 /* so many election timeouts a fault lasts */
#define NAP_MS 10

static HaRequestKind asked;
static HaUs begin_us; /* 0 = nobody has asked */

static HaAnswer
judge(const HaNode *node)
{
	if (ha_configuration_prevents_start())
		return HA_ANSWER_MISCONFIGURED;
	return node->role == HA_ROLE_LEADER && !node->hard.config.paused ? HA_ANSWER_DONE : HA_ANSWER_NOT_READY;
}

HaAnswer
ha_faults_ask(const HaNode *node, HaRequestKind kind)
{
	HaAnswer answer = begin_us != 0 ? HA_ANSWER_BUSY : judge(node);

	if (answer == HA_ANSWER_DONE)
	{
		asked = kind;
		begin_us = ha_clock_boot_us() + ANSWER_US;
	}
	return answer;
}

static void
stand_still(const HaNode *node)
{
	HaUs until_us = ha_clock_boot_us() + (HaUs) TIMEOUTS * node->times.election_timeout_ms * HA_US_PER_MS;

	while (ha_clock_boot_us() < until_us && PostmasterIsAlive())
		(void) WaitLatch(NULL, WL_TIMEOUT | WL_POSTMASTER_DEATH, NAP_MS, PG_WAIT_EXTENSION);
}

static void
signal_all(const pid_t *pid, int count, int number)
{
	for (int i = 0; i < count; i++)
		kill(pid[i], number);
}

/* A second process ends it, should this one be killed meanwhile. */
static void
freeze(const HaNode *node)
{
	pid_t *stopped = palloc((ProcGlobal->allProcCount + 1) * sizeof(pid_t));
	int count = 0;
	pid_t second;

	stopped[count++] = PostmasterPid;
	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		pid_t pid = ProcGlobal->allProcs[i].pid;

		/* A place that was left may keep its pid, which another server may have by now. */
		if (pid > 0 && pid != MyProcPid && ProcGlobal->allProcs[i].procLatch.owner_pid == pid)
			stopped[count++] = pid;
	}
	second = fork();
	if (second == 0)
	{
		(void) poll(NULL, 0, (TIMEOUTS + 1) * node->times.election_timeout_ms);
		signal_all(stopped, count, SIGCONT);
		_exit(0);
	}
	signal_all(stopped, second > 0 ? count : 0, SIGSTOP);
	stand_still(node);
	signal_all(stopped, count, SIGCONT);
	if (second > 0 && kill(second, SIGKILL) == 0)
		waitpid(second, NULL, 0);
}

void
ha_faults_progress(const HaNode *node)
{
	if (begin_us == 0 || ha_clock_boot_us() < begin_us)
		return;
	if (asked != HA_REQUEST_FREEZE && asked != HA_REQUEST_PARTITION && !ha_archiver_rests(ha_clock_boot_us()))
		return; /* a drill must not damage the archive */
	begin_us = 0;
	if (asked == HA_REQUEST_FREEZE)
		freeze(node);
	else if (asked == HA_REQUEST_PARTITION)
		stand_still(node);
	else
	{
		ha_rejoin_shmem->rejoin = (HaComparison){HA_LINEAGE_STREAM, 0};
		ha_rejoin_shmem->rejoin_leader = 0;
		ha_rejoin_shmem->rejoin_clones = ha_rejoin_shmem->rejoin_closed = false;
		ha_control_stop(false);
	}
}
