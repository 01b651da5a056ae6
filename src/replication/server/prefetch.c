/*
 * prefetch.c: see prefetch.h.
 */
#include "runtime/server/compat.h"

#include "replication/server/prefetch.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "access/xlogrecovery.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/fault.h"
#include "common/files.h"
#include "peer/pure/receiver.h"
#include "replication/server/shmem.h"
#include "replication/walreceiver.h"
#include "replication/server/cascade.h"
#include "replication/server/orders.h"

#define FOLDER XLOGDIR "/pgsql_tmp.prefetch"
#define SEGMENT ((HaLsn) wal_segment_size)
#define START_AHEAD (4 * SEGMENT)
#define STOP_AHEAD (2 * SEGMENT) /* replay must not have the file open that is replaced */
#define SPARE_BYTES (64 * SEGMENT)
#define AGAIN_US (10 * HA_SECOND_US)

static HaChild child;
static HaTerm term; /* whose leader it receives from */
static HaTli tli;
static HaLsn next; /* the first segment that is not whole in pg_wal */

static const char *
segment_path(const char *folder, HaTli of, HaLsn start)
{
	char file[MAXFNAMELEN];

	XLogFileName(file, of, start / SEGMENT, wal_segment_size);
	return psprintf("%s/%s", folder, file);
}

/* A recycled file has an older address. */
static bool
is_begun(const HaHistory *history, HaLsn start)
{
	const HaHistoryEntry *entry = ha_history_at(history, start + SEGMENT);
	int fd = entry != NULL ? open(segment_path(XLOGDIR, entry->tli, start), O_RDONLY | O_CLOEXEC) : -1;
	XLogPageHeaderData page;
	bool begun = fd >= 0 && read(fd, &page, sizeof(page)) == sizeof(page) && page.xlp_pageaddr == start;

	if (fd >= 0)
		close(fd);
	return begun;
}

static void
start(const HaStatus *status, const HaOrders *orders)
{
	char option[HA_RECEIVER_SIZE];
	char programs[MAXPGPATH];
	const char *before = segment_path(FOLDER, tli, next - SEGMENT);
	char *argv[] = {NULL, "-d", NULL, "-D", pstrdup(FOLDER), "-S", pstrdup(orders->slot), "-s1", "-nw", NULL};

	strlcpy(programs, my_exec_path, sizeof(programs));
	get_parent_directory(programs);
	ha_receiver_print(&(HaReceiver){term, status->incarnation, true}, option);
	argv[0] = psprintf("%s/pg_receivewal", programs);
	argv[2] = psprintf("%.*s application_name='pg_haops prefetch' options='%s'", (int) orders->claim_at,
					   orders->conninfo, option);

	/* It continues after the last file of full size that it finds. */
	if (ha_files_remove_tree(FOLDER, HA_FAULT_IGNORED) && ha_files_make_directory(FOLDER, 0700, HA_FAULT_IGNORED) &&
		ha_files_write(before, "", 0, 0600, HA_FAULT_IGNORED) && truncate(before, wal_segment_size) == 0 &&
		ha_child_keep(&child, argv, environ, HA_CHILD_DEFAULT_FD, ha_clock_now()))
		ereport(LOG,
				errmsg("pg_haops: receiving WAL from " HA_LSN_FORMAT " while earlier WAL is replayed",
					   HA_LSN_ARGS(next)));
}

static bool
follows(HaStatus *status, HaOrders *orders)
{
	ha_box_read(&ha_replication_shmem->prefetch_box, ha_replication_shmem->prefetch, orders, sizeof(*orders));
	return RecoveryInProgress() && !WalRcvRunning() && orders->upstream != 0 && ha_shmem_status(status) &&
		status->role == HA_ROLE_FOLLOWER && status->joined_term == status->term && status->leader == orders->upstream &&
		ha_history_has_term(&status->config.history, status->term) && ha_files_space(XLOGDIR) > SPARE_BYTES;
}

/* False when the transfer is to end. */
static bool
move_in(HaStatus *status, HaOrders *orders)
{
	while (follows(status, orders) && status->term == term && GetXLogReplayRecPtr(NULL) + STOP_AHEAD <= next)
	{
		const char *path = segment_path(XLOGDIR, tli, next);

		if (rename(segment_path(FOLDER, tli, next), path) != 0)
			return errno == ENOENT;
		(void) ha_files_sync_directory(XLOGDIR, HA_FILE_WARN);
		(XLogArchivingAlways() ? XLogArchiveNotify : XLogArchiveForceDone)(last_dir_separator(path) + 1);
		next += SEGMENT;
	}
	return false;
}

void
ha_prefetch_order(const HaNode *node)
{
	static HaOrders orders = {.upstream = HA_ID_MAX};
	HaId leader = node->tail_seen ? 0 : node->leader;

	if (leader == 0 && orders.upstream == 0)
		return;
	ha_orders_make(&orders, node, leader, ha_cascade_prefer(node, leader));
	ha_box_write(&ha_replication_shmem->prefetch_box, ha_replication_shmem->prefetch, &orders, sizeof(orders));
}

void
ha_prefetch_look(void)
{
	static HaStatus status;
	static HaOrders orders;
	static HaUs again_us = 0;
	HaLsn replayed = GetXLogReplayRecPtr(NULL);

	if (ha_child_runs(&child))
	{
		if (!move_in(&status, &orders))
			ha_child_stop(&child, 0);
		else if (ha_child_serve(&child, ha_clock_now()))
		{
			char *said = pnstrdup(child.output, child.output_bytes);

			ha_fault_clean(said);
			ereport(LOG, errmsg("pg_haops: stopped receiving WAL ahead of replay: %s", said));
		}
		if (!ha_child_runs(&child))
			(void) ha_files_remove_tree(FOLDER, HA_FILE_WARN);
		return;
	}
	/* Once the WAL receiver has run, it knows where the WAL ends. */
	if (replayed == 0 || GetWalRcvFlushRecPtr(NULL, NULL) != 0 || ha_clock_boot_us() < again_us ||
		!follows(&status, &orders))
		return;
	again_us = ha_clock_boot_us() + AGAIN_US;
	term = status.term;
	tli = ha_history_last(&status.config.history)->tli;
	for (next = replayed - replayed % SEGMENT; is_begun(&status.config.history, next + SEGMENT);)
		next += SEGMENT;
	if (replayed + START_AHEAD <= next && ha_history_last(&status.config.history)->start <= next)
		start(&status, &orders);
}
