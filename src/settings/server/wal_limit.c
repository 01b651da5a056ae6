/*
 * wal_limit.c: see wal_limit.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/wal_limit.h"

#include <signal.h>

#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "common/clock.h"
#include "common/files.h"
#include "postmaster/bgwriter.h"
#include "runtime/server/guc.h"
#include "settings/server/own_lines.h"
#include "settings/server/shown.h"
#include "settings/settings.h"
#include "storage/fd.h"

#define SETTING "max_slot_wal_keep_size"
#define MB INT64CONST(1048576)
#define LOOK_EVERY_US (5 * HA_SECOND_US)
#define RESERVE_MB_MIN 128
#define RESERVE_SHARE 10 /* The reserve is this part of the room. */

/* A new value costs a reload, so small changes are left out. The reserve covers them. */
#define LOWER_AT_PERCENT 95
#define RAISE_AT_PERCENT 125

/* Releases up to 1.3 wrote a fixed value into the block. */
static bool
is_users_line(const ConfigVariable *line)
{
	return pg_strcasecmp(line->name, SETTING) == 0 && !ha_shown_is_generated(line) &&
		!(strcmp(line->value, HA_SETTINGS_FIXED_SLOT_KEEP) == 0 && ha_own_lines_is_in_block(line));
}

/* Files with an error say nothing, and then nothing changes. */
static void
look_for_users_value(bool *has_value)
{
	const ConfigVariable *line = ha_shown_read_files();

	if (line == NULL)
		return;
	while (line != NULL && !is_users_line(line))
		line = line->next;
	*has_value = line != NULL;
}

static int64
held_mb(void)
{
	DIR *directory = AllocateDir(XLOGDIR);
	const struct dirent *file;
	int64 bytes = 0;

	while ((file = ReadDir(directory, XLOGDIR)) != NULL)
	{
		if (IsXLogFileName(file->d_name))
			bytes += wal_segment_size;
	}
	FreeDir(directory);
	return bytes / MB;
}

static int64
reserve_mb(int64 room_mb)
{
	return Max(room_mb / RESERVE_SHARE, RESERVE_MB_MIN);
}

/* PostgreSQL keeps the WAL of the present checkpoint cycle anyway, so a lower limit would save nothing. */
static int
limit_mb(int64 room_mb)
{
	int64 least_mb = Max(wal_keep_size_mb, max_wal_size_mb / 2);

	return (int) Min(Max(room_mb - reserve_mb(room_mb) - max_wal_size_mb, least_mb), INT_MAX);
}

static bool
write_limit(const char *text)
{
	char path[MAXPGPATH];
	char *present;
	bool is_same;

	ha_guc_state_path(HA_LOCAL_WAL_LIMIT, path);
	present = ha_files_read(path, MAXPGPATH, NULL);
	is_same = strcmp(present != NULL ? present : "", text) == 0;
	free(present);
	return is_same ||
		(ha_files_write(path, text, strlen(text), 0600, HA_FILE_WARN) && kill(PostmasterPid, SIGHUP) == 0);
}

/* Only the end of a checkpoint gives a slot up, and a spread one can take longer than the reserve lasts. */
static void
enforce_now(void)
{
	XLogRecPtr end = RecoveryInProgress() ? GetXLogReplayRecPtr(NULL) : GetFlushRecPtr(NULL);
	XLogRecPtr oldest = end;

	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	for (int i = 0; i < max_replication_slots; i++)
	{
		const ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		if (slot->in_use && !ha_slot_is_lost(slot) && slot->data.restart_lsn != InvalidXLogRecPtr)
			oldest = Min(oldest, slot->data.restart_lsn);
	}
	LWLockRelease(ReplicationSlotControlLock);
	if ((int64) (end - oldest) > max_slot_wal_keep_size_mb * MB + wal_segment_size)
		RequestCheckpoint(CHECKPOINT_FORCE | CHECKPOINT_FAST);
}

void
ha_wal_limit_look(bool reloaded)
{
	static bool has_users_value = true;
	static HaUs due_us = 0;
	static int64 written_mb = 0;
	int64 free_mb;
	int64 room_mb;
	int64 wanted_mb;
	bool was_users = has_users_value;

	if (reloaded)
		look_for_users_value(&has_users_value);
	if (reloaded && has_users_value)
		(void) write_limit("");
	if (has_users_value || (ha_clock_boot_us() < due_us && !was_users))
		return;
	due_us = ha_clock_boot_us() + LOOK_EVERY_US;
	errno = 0;
	free_mb = (int64) (ha_files_space(XLOGDIR) / MB);
	if (errno != 0)
	{
		/* The volume does not say how large it is. */
		(void) write_limit(SETTING " = " HA_SETTINGS_FIXED_SLOT_KEEP "\n");
		return;
	}
	room_mb = free_mb + held_mb();
	wanted_mb = limit_mb(room_mb);
	if (was_users || 100 * wanted_mb < LOWER_AT_PERCENT * written_mb || 100 * wanted_mb > RAISE_AT_PERCENT * written_mb)
	{
		if (write_limit(psprintf(SETTING " = %dMB\n", (int) wanted_mb)))
			written_mb = wanted_mb;
	}
	else if (free_mb < reserve_mb(room_mb))
		enforce_now();
}
