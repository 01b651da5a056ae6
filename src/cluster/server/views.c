/*
 * views.c: see views.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/views.h"

#include "runtime/server/shmem.h"
#include "web/server/web_board.h"

static void
publish_events(const HaEngine *engine)
{
	static HaEventList list;

	ha_engine_events(engine, &list);
	ha_box_write(&ha_shmem->events_box, ha_shmem->events, &list, sizeof(list));
	ha_web_board_events(&list);
	ha_shmem_wake(&ha_shmem->alerts_proc);
}

void
ha_views_publish(const HaEngine *engine, bool events_new)
{
	static HaStatus status;
	static HaStatus last;
	bool news = events_new;

	ha_engine_status(engine, &status);
	ha_box_write(&ha_shmem->status_box, ha_shmem->status, &status, sizeof(status));
	ha_web_board_status(&status);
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
