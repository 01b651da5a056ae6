/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "migration/server/shmem.h"

#include <signal.h>

HaMigrationShmem *ha_migration_shmem = NULL;

static void
init(void *memory)
{
	ha_migration_shmem = memory;
}

const HaShmemPart ha_migration_shmem_part = {"pg_haops guarded sessions", init, offsetof(HaMigrationShmem, session),
											 sizeof(HaGuardedSession)};

HaGuardedSession *
ha_migration_session(const PGPROC *proc)
{
	return &ha_migration_shmem->session[proc - ProcGlobal->allProcs];
}

bool
ha_migration_is_repairing(const PGPROC *proc)
{
	uint32 pid = pg_atomic_read_u32(&ha_migration_session(proc)->repairing_pid);

	return pid != 0 && pid == (uint32) proc->pid;
}

void
ha_migration_cancel_repair(const PGPROC *worker, int preferred_pid)
{
	int pid = worker->pid;
	uint32 none = 0;

	if (pid != 0 && ha_migration_is_repairing(worker) &&
		pg_atomic_compare_exchange_u32(&ha_migration_session(worker)->preferred_pid, &none, preferred_pid))
		(void) kill(pid, SIGINT);
}
