/*
 * shmem.h: the shared memory of this domain, by the rules of runtime/server/shmem.h.
 */
#ifndef HA_CLUSTER_SERVER_SHMEM_H
#define HA_CLUSTER_SERVER_SHMEM_H

#include "runtime/server/shmem.h"
#include "cluster/pure/hook.h"

enum
{
	HA_RESTORED_NOT_YET,
	HA_RESTORED_READY, /* to be taken by the ha worker */
	HA_RESTORED_TAKEN
};

typedef struct HaClusterShmem
{
	/* Events of before this start, from the alerts worker to the ha worker (event_spool.c). */
	pg_atomic_uint32 restored_state;
	HaEventList restored;

	/* Written by the ha worker. */
	pg_atomic_uint32 login_asked;	   /* grows with each new key; of the maintenance worker */
	pg_atomic_uint32 login_done;	   /* 1: the role's password is the key's (worker_login.c) */
	pg_atomic_uint64 flush_wanted;	   /* the ha worker waits for WAL up to here to reach a standby */
	pg_atomic_uint32 checkpoint_asked; /* grows; the maintenance worker asks for a checkpoint */

	/* Mostly written by the maintenance worker. */
	pg_atomic_uint32 heartbeat_interval_ms;
	pg_atomic_uint32 max_failover_loss_ms; /* an int32; valid once election_timeout_ms is set */
	pg_atomic_uint32 silence_limit_ms;
	pg_atomic_uint32 stall_limit_ms;
	pg_atomic_uint32 has_lag_limit;
	pg_atomic_uint32 auto_clone;	/* 1 = pg_haops.auto_clone is on, and all data is in the data directory */
	pg_atomic_uint32 lose_unlogged; /* pg_haops.lose_unlogged */
	pg_atomic_uint32 config_blocks; /* HA_BLOCK_... that come from settings */

	pg_atomic_uint32 checkpoint_tli; /* of the last complete checkpoint */

	/* See usability.h. Backends set the two flags, and the maintenance worker clears them. */
	pg_atomic_uint32 login_failed;
	pg_atomic_uint32 login_succeeded;
	pg_atomic_uint32 login_test_token; /* identifies the test login, whose backend zeroes it if it fails */
	pg_atomic_uint32 late_address;	   /* The maintenance worker writes an HaLateAddress here. */
	pg_atomic_uint32 unusable_blocks;  /* HA_BLOCKS_UNUSABLE and HA_BLOCKS_NO_LOGINS; by the maintenance worker */

	/* See blocked_logins.h. Backends set the two flags, and the maintenance worker clears them. */
	pg_atomic_uint32 client_admitted;
	pg_atomic_uint32 client_rejected;

	/* See hanging_statements.h. The maintenance worker clears both. */
	pg_atomic_uint32 statement_ended;
	pg_atomic_uint32 probe_runs;

	/* The command that holds up a promotion, on_opening. */
	pg_atomic_uint32 opening_limit_ms;	/* for how long it may; 0 = there is none. Written by the maintenance worker */
	pg_atomic_uint64 opening_done_term; /* the last term for which it has ended. Written by the sender */

	/* The sender's own: what it saw last, kept over its restarts (hooks.h). */
	HaHookState hook_state;
	pg_atomic_uint32 failing_hooks; /* ha_hook_failing(), for SQL */

	pg_atomic_uint32 outdated_databases; /* as the monitor has found them */

	/* For HaStatus, by the maintenance worker. */
	pg_atomic_uint32 lag_limited;
	pg_atomic_uint32 pause_left_s;

	/* By the number of a PGPROC: the last process there that has completed its login (blocked_logins.h). */
	pg_atomic_uint32 logged_in_pid[FLEXIBLE_ARRAY_MEMBER];
} HaClusterShmem;

extern HaClusterShmem *ha_cluster_shmem;
extern const HaShmemPart ha_cluster_shmem_part;

#endif
