/*
 * shmem.h: the shared memory of this domain, by the rules of runtime/server/shmem.h.
 */
#ifndef HA_ALERTS_SERVER_SHMEM_H
#define HA_ALERTS_SERVER_SHMEM_H

#include "runtime/server/shmem.h"

/* The results of the rules on this node, as JSON, see eval.h. */
#define HA_OBSERVED_JSON_SIZE (512 * 1024)

typedef struct HaObserved
{
	char json[HA_OBSERVED_JSON_SIZE];
} HaObserved;

/* What a rules worker does, see runs.h: the newest one, and those that are left to themselves. */
#define HA_RUNS_MAX 4

typedef struct HaRun
{
	pg_atomic_uint32 pid;	   /* 0 = the place is free */
	pg_atomic_uint64 since_us; /* BOOTTIME when it began with the rule; 0 = with none */
	char rule[NAMEDATALEN];	   /* while since_us is not 0 */
} HaRun;

/* A rule that had to be left to itself: it is passed over for a while, also when its process has ended. */
typedef struct HaBarred
{
	pg_atomic_uint64 until_us; /* BOOTTIME */
	char rule[NAMEDATALEN];
} HaBarred;

typedef struct HaAlertsShmem
{
	/* The rules worker writes the results of this node (eval.h), and what it is doing (runs.h). */
	HaBox observed_box;
	HaObserved observed[2];
	pg_atomic_uint32 run_number;
	pg_atomic_uint32 run_lacking; /* 1: no worker could be started for the rules */
	HaRun run[HA_RUNS_MAX];
	HaBarred barred[HA_RUNS_MAX];
	pg_atomic_uint32 alerts_database_bad; /* it can't be connected to (turns.c) */
} HaAlertsShmem;

extern HaAlertsShmem *ha_alerts_shmem;
extern const HaShmemPart ha_alerts_shmem_part;

#endif
