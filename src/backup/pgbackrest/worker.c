/*
 * worker.c: see worker.h.
 */
#include "backup/pgbackrest/worker.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/signals.h"

#define GRACE_US (10 * HA_SECOND_US) /* The child needs this time to stop pgBackRest. */

bool
ha_worker_begin(HaWorker *worker, HaWorkerJob job, const void *self, HaFault *fault)
{
	HaFault *shared = mmap(NULL, sizeof(HaFault), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	pid_t parent = getpid();
	pid_t pid;

	if (shared == MAP_FAILED)
		return ha_fault(fault, NULL, "out of memory");
	(void) fflush(NULL);
	pid = fork();
	if (pid == 0)
	{
		bool ready = ha_process_catch_signals() && prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && getppid() == parent;

		_exit(ready && job(self, shared) ? 0 : 1);
	}
	if (pid < 0)
	{
		ha_fault(fault, NULL, "could not start a process: %s", strerror(errno));
		munmap(shared, sizeof(HaFault));
		return false;
	}
	worker->fault = shared;
	worker->child =
		(HaChild){.pid = pid, .output_fd = -1, .began_us = ha_clock_now().mono_us, .deadline_us = HA_US_NEVER};
	return true;
}

bool
ha_worker_runs(HaWorker *worker)
{
	(void) ha_child_serve(&worker->child, ha_clock_now());
	return ha_child_runs(&worker->child);
}

bool
ha_worker_end(HaWorker *worker, HaFault *fault)
{
	bool ok;

	if (ha_worker_runs(worker))
		ha_child_shut_down(&worker->child, SIGTERM, GRACE_US);
	ok = worker->child.exit_code == 0;
	if (!ok && worker->child.exit_code > 0 && worker->fault->text[0] != '\0')
		*fault = *worker->fault;
	else if (!ok)
		ha_fault(fault, NULL, ha_process_interrupted() ? "interrupted" : "the process that ran pgBackRest was killed");
	munmap(worker->fault, sizeof(HaFault));
	worker->fault = NULL;
	return ok;
}
