/*
 * relaxed.c: see relaxed.h.
 */
#include "runtime/server/compat.h"

#include "fence/server/relaxed.h"

#include "access/xact.h"
#include "common/clock.h"
#include "fence/server/shmem.h"
#include "pgtools/login.h"
#include "pgtools/pure/wal_reader.h"
#include "postmaster/bgworker.h"
#include "replication/logicalworker.h"
#include "replication/worker_internal.h"
#include "runtime/server/monitor_ask.h"
#include "runtime/server/wal_format.h"
#include "utils/guc.h"

/* The views speak of relaxed commits for so long after the last one. */
#define RECENT_US (60 * HA_SECOND_US)

#define ASK_LIMIT_MS 3000
#define ASK_AGAIN_US (5 * HA_SECOND_US)

/* The catalog has the value as it was typed. */
#define DEFAULTS_SQL \
	"SELECT 1 FROM pg_db_role_setting, unnest(setconfig) AS line" \
	" WHERE line ~* '^synchronous_commit=(off|local|false|no|0)$' LIMIT 1"

/* ---- The process that commits ---- */

static bool
is_subscription_worker(void)
{
	return MyBgworkerEntry != NULL && IsLogicalWorker();
}

/* The copy of a table is not sent again, because its slot on the publisher is dropped right after the commit. */
bool
ha_relaxed_is_asked(void)
{
	return synchronous_commit <= SYNCHRONOUS_COMMIT_LOCAL_FLUSH && !(is_subscription_worker() && am_tablesync_worker());
}

void
ha_relaxed_mark_commit(void)
{
	uint64 now_us;

	/* The publisher sends again what a failover loses (publisher.h). */
	if (is_subscription_worker())
		return;
	ha_wal_format_begin(HA_WAL_RELAXED_TEXT);
	(void) ha_wal_format_insert();

	/* All sessions read this word, so it is written seldom. */
	now_us = (uint64) ha_clock_boot_us();
	if (now_us > pg_atomic_read_u64(&ha_fence_shmem->relaxed_us) + HA_SECOND_US)
		pg_atomic_write_u64(&ha_fence_shmem->relaxed_us, now_us);
}

bool
ha_relaxed_may_change_defaults(const Node *statement)
{
	if (IsA(statement, AlterRoleSetStmt) || IsA(statement, AlterDatabaseSetStmt))
		return true;
	return (IsA(statement, DropRoleStmt) || IsA(statement, DropdbStmt)) &&
		pg_atomic_read_u32(&ha_fence_shmem->defaults_wait) == 0;
}

void
ha_relaxed_note_changed_defaults(void)
{
	pg_atomic_fetch_add_u32(&ha_fence_shmem->default_changes, 1);
	ha_shmem_wake(&ha_shmem->monitor_proc);
}

/* ---- The workers ---- */

/* Without an answer nothing is promised. */
static bool
role_or_database_relaxes(const HaStatus *status)
{
	static bool relaxes = true;
	static HaTerm seen_term = 0;
	static uint32 seen_changes = 0;
	static HaUs again_us = 0;
	uint32 changes = pg_atomic_read_u32(&ha_fence_shmem->default_changes);
	HaFault why = {.text = ""};
	const char *answer;

	if ((status->term == seen_term && changes == seen_changes) || ha_clock_boot_us() < again_us)
		return relaxes;
	answer = ha_monitor_ask(ha_config_member(&status->config, status->id), HA_LOGIN_DATABASE, HA_SQL(DEFAULTS_SQL),
							ASK_LIMIT_MS, &why);
	if (answer == NULL)
	{
		again_us = ha_clock_boot_us() + ASK_AGAIN_US;
		relaxes = true;
		return relaxes;
	}
	relaxes = answer[0] != '\0';
	seen_term = status->term;
	seen_changes = changes;
	return relaxes;
}

/* Our workers set a value of their own, which leaves the server's as the one to reset to. */
static bool
server_relaxes(void)
{
	const char *level = GetConfigOptionResetString("synchronous_commit");

	return strcmp(level, "off") == 0 || strcmp(level, "local") == 0;
}

/* A standby keeps what its leader says, and goes by that in its first moments as a leader. */
void
ha_relaxed_look_at_defaults(void)
{
	static HaStatus status;
	bool relaxes;

	if (!ha_shmem_status(&status) || !status.has_config || !status.config.rule.is_lenient)
		return;
	if (ha_status_leads(&status))
		relaxes = server_relaxes() || role_or_database_relaxes(&status);
	else if (status.role == HA_ROLE_FOLLOWER && ha_status_hears_leader(&status))
		relaxes = server_relaxes() || ha_status_is_relaxed(&status);
	else
		return;
	pg_atomic_write_u32(&ha_fence_shmem->defaults_wait, !relaxes);
}

bool
ha_relaxed_is_in_use(void)
{
	HaUs relaxed_us = (HaUs) pg_atomic_read_u64(&ha_fence_shmem->relaxed_us);

	if (pg_atomic_read_u32(&ha_fence_shmem->defaults_wait) == 0)
		return true;
	return relaxed_us != 0 && ha_clock_boot_us() - relaxed_us < RECENT_US;
}
