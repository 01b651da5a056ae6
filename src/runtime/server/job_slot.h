/*
 * job_slot.h: the shared memory of jobs.h.
 */
#ifndef HA_RUNTIME_SERVER_JOB_SLOT_H
#define HA_RUNTIME_SERVER_JOB_SLOT_H

#include "runtime/server/compat.h"

#include "common/pure/types.h"
#include "port/atomics.h"

#define HA_JOB_BYTES 524288
#define HA_DATABASES_MAX 4096

/* Served in this order. */
typedef enum HaJobClient
{
	HA_JOB_NAMES,
	HA_JOB_RULES,
	HA_JOB_METRICS,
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
	uint32 bytes;
	char data[HA_JOB_BYTES];
} HaJobSlot;

typedef enum HaDatabaseState
{
	HA_DATABASE_NOT_CHECKED,
	HA_DATABASE_NO_EXTENSION,
	HA_DATABASE_OUTDATED, /* the extension is too old to be watched */
	HA_DATABASE_WATCHED
} HaDatabaseState;

typedef struct HaDatabase
{
	Oid oid;
	HaDatabaseState state;
	NameData name;
} HaDatabase;

/* All that accept connections, except templates, sorted by OID. */
typedef struct HaDatabaseList
{
	bool of_primary; /* a standby notices CREATE EXTENSION late */
	uint32 installed;
	uint32 count;
	HaDatabase database[HA_DATABASES_MAX];
} HaDatabaseList;

#endif
