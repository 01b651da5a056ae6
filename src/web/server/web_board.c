/*
 * web_board.c: see web_board.h.
 */
#include "runtime/server/compat.h"

#include "web/server/web_board.h"

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "common/clock.h"
#include "fence/server/shmem.h"
#include "web/pure/health.h"

static HaBoard *board; /* NULL = it could not be made */
static int board_fd = -1;

void
ha_web_board_begin(void)
{
	if (board == NULL)
		board = ha_board_make(&board_fd);
	if (board != NULL)
		ha_board_clear(board);
	else
		ereport(WARNING,
				(errmsg("pg_haops: could not create shared memory for health checks, metrics and the page: "
						"%m")));
}

void
ha_web_board_lease(HaUs until_us)
{
	if (board != NULL)
		ha_board_put_lease(board, until_us);
}

void
ha_web_board_status(const HaStatus *status)
{
	static HaSnapshot snapshot;

	if (board == NULL)
		return;
	snapshot.status = *status;
	snapshot.refused = pg_atomic_read_u64(&ha_fence_shmem->refused);
	snapshot.unacknowledged = pg_atomic_read_u64(&ha_fence_shmem->unacknowledged);
	snapshot.taken_us = ha_clock_boot_us();
	if (ha_health_is_current(&snapshot))
		snapshot.current_us = snapshot.taken_us;
	snapshot.no_readers = status->pg.state == HA_PG_STANDBY &&
		(!HotStandbyActive() || (uint64) snapshot.taken_us < pg_atomic_read_u64(&ha_fence_shmem->no_readers_until_us));
	ha_board_put_snapshot(board, &snapshot);
}

void
ha_web_board_streams(const HaStreams *streams, bool starting)
{
	static HaSnapshot snapshot = {.standalone = true};
	TimeLineID timeline;

	if (board == NULL)
		return;
	(void) (streams->standby ? GetXLogReplayRecPtr(&timeline) : GetFlushRecPtr(&timeline));
	snapshot.streams = *streams;
	snapshot.status.pg.state = starting ? HA_PG_NONE : streams->standby ? HA_PG_STANDBY : HA_PG_PRIMARY;
	snapshot.status.pg.tli = timeline;
	snapshot.taken_us = ha_clock_boot_us();
	ha_board_put_snapshot(board, &snapshot);
}

void
ha_web_board_events(const HaEventList *events)
{
	if (board != NULL)
		ha_board_put_events(board, events);
}

void
ha_web_board_sheet(HaSampleId id, const HaSheet *sheet)
{
	if (board != NULL)
		ha_board_put_sheet(board, id, sheet);
}

int
ha_web_board_lend(const HaWebSettings *settings)
{
	if (board == NULL)
		return -1;
	ha_board_put_settings(board, settings);
	return board_fd;
}
