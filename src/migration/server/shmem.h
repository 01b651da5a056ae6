/*
 * shmem.h: the shared memory of this domain, with one element for each process of the server.
 */
#ifndef HA_MIGRATION_SERVER_SHMEM_H
#define HA_MIGRATION_SERVER_SHMEM_H

#include "runtime/server/shmem.h"

typedef struct HaGuardedSession
{
	/* The session writes its pid while it runs guarded DDL. The next process in its place has another one. */
	pg_atomic_uint32 pid;

	/* It writes its pid here while it locks tables as a dump does, whether its own guard is on or not. */
	pg_atomic_uint32 dumping_pid;

	/* The sender worker writes these two before it cancels the statement. */
	pg_atomic_uint32 victim_pid;
	pg_atomic_uint32 blocker_pid; /* 0 stands for a prepared transaction. */

	/* A process that works for a repair writes its own pid, and that of the repair's worker. */
	pg_atomic_uint32 repairing_pid;
	pg_atomic_uint32 worker_pid;

	/* Whoever cancels a repair's worker first writes the pid of the waiting session here. */
	pg_atomic_uint32 preferred_pid;

	/* A repair's worker writes the OID of the table on which pg_repack is working; see rewrite.h. */
	pg_atomic_uint32 rewritten_table;
} HaGuardedSession;

typedef struct HaMigrationShmem
{
	pg_atomic_uint32 is_watched; /* The sender worker is looking often, and need not be woken. */
	HaGuardedSession session[FLEXIBLE_ARRAY_MEMBER];
} HaMigrationShmem;

extern HaMigrationShmem *ha_migration_shmem;
extern const HaShmemPart ha_migration_shmem_part;

extern HaGuardedSession *ha_migration_session(const PGPROC *proc);
extern bool ha_migration_is_repairing(const PGPROC *proc);

/* A worker is canceled only once, so that it can clean up. */
extern void ha_migration_cancel_repair(const PGPROC *worker, int preferred_pid);

#endif
