/*
 * shmem.h: the shared memory of this domain, by the rules of runtime/server/shmem.h.
 */
#ifndef HA_JOBS_SERVER_SHMEM_H
#define HA_JOBS_SERVER_SHMEM_H

#include "runtime/server/shmem.h"

#define HA_JOB_BYTES 524288
#define HA_DATABASES_MAX 4096
#define HA_DATABASE_HASH_SIZE 1021

/* They are served in turn. */
typedef enum HaJobClient
{
	HA_JOB_NAMES,
	HA_JOB_RULES,
	HA_JOB_RUNS,
	HA_JOB_PLANS,
	HA_JOB_METRICS,
	HA_JOB_SIZES,
	HA_JOB_DUTIES,
	HA_JOB_UPKEEP,
	HA_JOB_STATISTICS,
	HA_JOB_PREWARM,
	HA_JOB_CLIENT_COUNT
} HaJobClient;

typedef enum HaJobState
{
	HA_JOB_GAVE_WAY, /* the database is being dropped, renamed or copied: try again later */
	HA_JOB_POSTED,	 /* the slot belongs to the monitor; in all other states, to the client */
	HA_JOB_DONE,
	HA_JOB_FAILED
} HaJobState;

typedef struct HaJobSlot
{
	pg_atomic_uint32 state;
	Oid database;
	NameData name;
	NameData function;
	HaUs cpu_us;
	uint32 bytes; /* a message that is too long for `data` is in a temporary file */
	char data[HA_JOB_BYTES];
} HaJobSlot;

/* Which extension a database has. It is watched with any of them. */
typedef enum HaDatabaseState
{
	HA_DATABASE_NOT_CHECKED,
	HA_DATABASE_NO_EXTENSION,
	HA_DATABASE_TOO_OLD, /* its objects cannot be used until they are updated */
	HA_DATABASE_INSTALLED
} HaDatabaseState;

typedef struct HaDatabase
{
	Oid oid;
	HaDatabaseState state;
	NameData name;
	uint32 installs;	/* see ha_job_installs() */
	uint32 login_fails; /* 1 if the last job got no session; no bool, because lists are compared as bytes */
} HaDatabase;

/* All that accept connections, except templates, sorted by OID. */
typedef struct HaDatabaseList
{
	bool of_primary; /* a standby notices CREATE EXTENSION late */
	uint32 count;
	HaDatabase database[HA_DATABASES_MAX];
} HaDatabaseList;

/* The order for a job, and its report: written by the scheduler before the job starts, by the job until it ends. */
typedef struct HaJob
{
	Oid database;
	HaJobClient client; /* whose request it runs; HA_JOB_CLIENT_COUNT = it only looks for the extension */
	bool replied;
	HaDatabaseState state;
	bool needs_update; /* the extension is older than the library, which need not stop its jobs */
	HaUs cpu_us;	   /* charged to one that took too long */
} HaJob;

typedef struct HaJobsShmem
{
	/* Written by the scheduler. */
	HaBox databases_box;
	HaDatabaseList databases[2];
	HaJob job;
	pg_atomic_uint32 job_number;   /* grows with each job; a worker with another number has been given up */
	pg_atomic_uint32 lacks_worker; /* 1 if the last job found no free worker slot */

	HaJobSlot slot[HA_JOB_CLIENT_COUNT];

	/* Written by backends, at the database's OID modulo the size. */
	pg_atomic_uint32 installs[HA_DATABASE_HASH_SIZE];
} HaJobsShmem;

extern HaJobsShmem *ha_jobs_shmem;
extern const HaShmemPart ha_jobs_shmem_part;

/* Grows when the extension is created or updated in the database, or in one that shares the counter. */
static inline pg_atomic_uint32 *
ha_job_installs(Oid database)
{
	return &ha_jobs_shmem->installs[database % HA_DATABASE_HASH_SIZE];
}

#endif
