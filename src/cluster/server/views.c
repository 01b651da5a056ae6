/*
 * views.c: see views.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/views.h"

#include "runtime/server/shmem.h"
#include "web/server/web_board.h"
#include "settings/server/shmem.h"
#include "common/clock.h"

static void
publish_events(const HaEngine *engine)
{
	static HaEventList list;

	ha_engine_events(engine, &list);
	ha_box_write(&ha_shmem->events_box, ha_shmem->events, &list, sizeof(list));
	ha_web_board_events(&list);
	ha_shmem_wake(&ha_shmem->alerts_proc);
}

/* Nobody tells a member of its removal. But the others also take a moment to connect after a start, so this waits. */
static bool
stays_avoided(const HaStatus *status)
{
	static HaUs since_us = 0;
	static HaLsn received_lsn = 0;
	HaUs now_us = ha_clock_boot_us();

	if (!status->is_avoided || status->timeout_left_us > 0 || status->pg.flush_lsn != received_lsn || since_us == 0)
		since_us = now_us;
	received_lsn = status->pg.flush_lsn;
	return now_us - since_us >= (HaUs) status->election_timeout_ms * HA_US_PER_MS;
}

void
ha_views_publish(const HaEngine *engine, bool events_new)
{
	static HaStatus status;
	static HaStatus last;
	bool news = events_new;

	ha_engine_status(engine, &status);
	status.is_avoided = stays_avoided(&status);
	ha_box_write(&ha_shmem->status_box, ha_shmem->status, &status, sizeof(status));
	ha_web_board_status(&status);
	pg_atomic_write_u32(&ha_settings_shmem->has_last_release, ha_engine_has_last_release(engine));
	if (events_new)
		publish_events(engine);
	if (status.role != last.role || status.leader != last.leader || status.term != last.term ||
		ha_version_compare(status.config.version, last.config.version) != 0)
		news = true;
	if (!news)
		return;
	last = status;
	pg_atomic_fetch_add_u64(&ha_shmem->changes, 1);
	ha_shmem_wake(&ha_shmem->sender_proc);
}
