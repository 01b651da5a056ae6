/*
 * shmem.h: the repairs that run on this server, and the last ones that have ended.
 *
 * The session that begins a repair claims a place, and from then on only the repair's worker writes to it. Everybody
 * copies a whole place under the spinlock, which the ha worker never takes.
 */
#ifndef HA_REPAIR_SERVER_SHMEM_H
#define HA_REPAIR_SERVER_SHMEM_H

#include "runtime/server/shmem.h"

#include "status/pure/repair_kind.h"

#define HA_REPAIRS_MAX 16
#define HA_REPAIR_PLAN_ID_SIZE 17
#define HA_REPAIR_ERROR_SIZE 400

typedef enum HaRepairState
{
	HA_REPAIR_UNUSED,
	HA_REPAIR_RUNNING,
	HA_REPAIR_DONE,
	HA_REPAIR_FAILED
} HaRepairState;

typedef struct HaRepair
{
	HaRepairState state;
	int64 number; /* of its alert */
	char alert_id[17];
	char label[HA_REPAIR_LABEL_SIZE];
	char plan_id[HA_REPAIR_PLAN_ID_SIZE]; /* This is the plan that was confirmed. */
	char actor[HA_ASKER_SIZE];
	Oid database;
	int pid; /* 0 = the worker has not started. */
	int step;
	int steps;
	TimestampTz started_at;
	TimestampTz ended_at;
	char error[HA_REPAIR_ERROR_SIZE]; /* in UTF-8 */
} HaRepair;

extern const HaShmemPart ha_repair_shmem_part;

/* This function returns the place. It raises an error if the alert is being repaired, or if all places are in use. */
extern int ha_repairs_claim(const HaRepair *repair);

extern HaRepair ha_repairs_read(int place);
extern void ha_repairs_write(int place, const HaRepair *repair);

/* This function returns when a repair of the alert was last running, in microseconds since 1970, or 0. */
extern int64 ha_repairs_last_us(const char *alert_id);

#endif
