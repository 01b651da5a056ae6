/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "repair/server/shmem.h"

#include "storage/spin.h"
#include "utils/timestamp.h"

/* A worker that has not started by then never will, as after a failed fork(). */
#define START_MS 30000

typedef struct Repairs
{
	slock_t lock;
	HaRepair repair[HA_REPAIRS_MAX];
} Repairs;

static Repairs *repairs;

static void
init(void *memory)
{
	repairs = memory;
	SpinLockInit(&repairs->lock);
}

const HaShmemPart ha_repair_shmem_part = {"pg_haops repairs", init, sizeof(Repairs)};

static bool
is_running(const HaRepair *repair, TimestampTz now)
{
	return repair->state == HA_REPAIR_RUNNING &&
		(repair->pid != 0 || now < TimestampTzPlusMilliseconds(repair->started_at, START_MS));
}

int
ha_repairs_claim(const HaRepair *repair)
{
	HaRepair rival = {0};
	int place = -1;

	SpinLockAcquire(&repairs->lock);
	for (int i = 0; i < HA_REPAIRS_MAX; i++)
	{
		const HaRepair *other = &repairs->repair[i];

		if (is_running(other, repair->started_at))
		{
			if (other->number == repair->number || strcmp(other->label, repair->label) == 0)
				rival = *other;
		}
		else if (place < 0 || other->started_at < repairs->repair[place].started_at)
			place = i;
	}
	if (place >= 0 && rival.state == HA_REPAIR_UNUSED)
		repairs->repair[place] = *repair;
	SpinLockRelease(&repairs->lock);
	if (rival.state != HA_REPAIR_UNUSED)
		ereport(ERROR, errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("alert %lld is already being repaired by %s", (long long) repair->number, rival.actor));
	if (place < 0)
		ereport(ERROR, errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				errmsg("%d repairs are already running", HA_REPAIRS_MAX));
	return place;
}

HaRepair
ha_repairs_read(int place)
{
	HaRepair repair;

	SpinLockAcquire(&repairs->lock);
	repair = repairs->repair[place];
	SpinLockRelease(&repairs->lock);
	if (repair.state == HA_REPAIR_RUNNING && !is_running(&repair, GetCurrentTimestamp()))
	{
		repair.state = HA_REPAIR_FAILED;
		repair.ended_at = repair.started_at;
		strlcpy(repair.error, "its background worker did not start", sizeof(repair.error));
	}
	return repair;
}

void
ha_repairs_write(int place, const HaRepair *repair)
{
	SpinLockAcquire(&repairs->lock);
	repairs->repair[place] = *repair;
	SpinLockRelease(&repairs->lock);
}

/* One that has failed has helped nobody. */
int64
ha_repairs_last_us(const char *alert_id)
{
	TimestampTz last = 0;

	for (int i = 0; i < HA_REPAIRS_MAX; i++)
	{
		HaRepair repair = ha_repairs_read(i);

		if (strcmp(repair.alert_id, alert_id) != 0)
			continue;
		if (repair.state == HA_REPAIR_RUNNING)
			last = GetCurrentTimestamp();
		else if (repair.state == HA_REPAIR_DONE)
			last = Max(last, repair.ended_at);
	}
	if (last == 0)
		return 0;
	return last - SetEpochTimestamp();
}
