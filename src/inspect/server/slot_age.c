/*
 * slot_age.c: when a replication slot has last advanced, also before the server's start.
 *
 * PostgreSQL never writes the file of a slot that has not changed. So if the file has the slot's present position, its
 * time is that of the last advance or later. A copy of the file only seems newer.
 */
#include "runtime/server/compat.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replication/slot.h"
#include "runtime/server/sql_function.h"
#include "storage/fd.h"
#include "storage/spin.h"
#include "utils/timestamp.h"

/* This is ReplicationSlotOnDisk of slot.c. With another layout the positions would differ, and no slot seem old. */
typedef struct SlotFile
{
	uint32 header[4];
	ReplicationSlotPersistentData data;
} SlotFile;

HA_SQL_FUNCTION(ha_api_slot_advanced_by);

/* haops_internal.slot_advanced_by(name) */
Datum
ha_api_slot_advanced_by(PG_FUNCTION_ARGS)
{
	const char *name = NameStr(*PG_GETARG_NAME(0));
	ReplicationSlot *slot = SearchNamedReplicationSlot(name, true);
	struct stat status;
	SlotFile saved;
	bool is_saved;
	int fd;

	if (slot == NULL)
		PG_RETURN_NULL();
	fd = OpenTransientFile(psprintf("pg_replslot/%s/state", name), O_RDONLY);
	if (fd < 0)
		PG_RETURN_NULL();
	is_saved = read(fd, &saved, sizeof(saved)) == sizeof(saved) && fstat(fd, &status) == 0;
	CloseTransientFile(fd);
	SpinLockAcquire(&slot->mutex);
	is_saved = is_saved && saved.data.restart_lsn == slot->data.restart_lsn &&
		saved.data.confirmed_flush == slot->data.confirmed_flush;
	SpinLockRelease(&slot->mutex);
	if (!is_saved)
		PG_RETURN_TIMESTAMPTZ(GetCurrentTimestamp());
	PG_RETURN_TIMESTAMPTZ(time_t_to_timestamptz(status.st_mtime));
}
