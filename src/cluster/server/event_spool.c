/*
 * event_spool.c: see event_spool.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/event_spool.h"

#include "cluster/server/shmem.h"
#include "common/clock.h"
#include "member/spool.h"
#include "runtime/server/guc.h"
#include "runtime/server/shmem.h"
#include "storage/ipc.h"
#include "storage/pmsignal.h"

#define PAUSE_US (1000 * HA_US_PER_MS)
#define REST_MS 60000

static uint64 kept_version = 0; /* of the events that the file holds */
static HaUs kept_us = 0;
static bool told = false;

static void
tell(const HaFault *fault)
{
	if (!told)
		ereport(WARNING, (errmsg("pg_haops: %s", fault->text), errhint("%s", fault->hint)));
	told = true;
}

void
ha_event_spool_restore(void)
{
	char path[MAXPGPATH];
	HaFault fault = {0};
	int count;

	ha_guc_state_path("events", path);
	count = ha_spool_read(path, ha_cluster_shmem->restored.record, &fault);
	if (count < 0)
		tell(&fault);
	ha_cluster_shmem->restored.count = Max(count, 0);
	pg_write_barrier();
	pg_atomic_write_u32(&ha_cluster_shmem->restored_state, HA_RESTORED_READY);
}

int
ha_event_spool_keep(void)
{
	static HaEventList list;
	char path[MAXPGPATH];
	uint64 version = pg_atomic_read_u64(&ha_shmem->events_box.version);
	HaUs now_us = ha_clock_now().mono_us;
	HaFault fault = {0};

	if (pg_atomic_read_u32(&ha_cluster_shmem->restored_state) != HA_RESTORED_TAKEN || version == kept_version)
		return REST_MS;
	if (kept_us != 0 && now_us - kept_us < PAUSE_US)
		return (int) ((kept_us + PAUSE_US - now_us) / HA_US_PER_MS) + 1;
	if (!ha_shmem_events(&list))
		return REST_MS;
	kept_us = now_us;
	ha_guc_state_path("events", path);
	if (ha_spool_write(path, list.record, list.count, &fault))
	{
		kept_version = version;
		told = false;
		return REST_MS;
	}
	tell(&fault);
	return (int) (PAUSE_US / HA_US_PER_MS);
}

static void
keep_now(int code, Datum arg)
{
	kept_us = 0;
	if (PostmasterIsAlive()) /* else the file may be another server's by now */
		(void) ha_event_spool_keep();
}

void
ha_event_spool_keep_at_exit(void)
{
	before_shmem_exit(keep_now, 0);
}
