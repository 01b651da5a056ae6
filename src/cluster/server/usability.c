/*
 * usability.c: see usability.h.
 */
#include "cluster/server/listening.h"
#include "runtime/server/compat.h"

#include "cluster/server/usability.h"

#include <sys/statvfs.h>

#include "access/xact.h"
#include "cluster/server/blocked_logins.h"
#include "cluster/server/hanging_statements.h"
#include "cluster/server/shmem.h"
#include "common/clock.h"
#include "pgtools/login.h"
#include "common/mac.h"
#include "pgtools/pgconn.h"
#include "libpq/libpq-be.h"
#include "runtime/server/guc.h"
#include "runtime/server/hook.h"
#include "runtime/server/process_kind.h"
#include "runtime/server/shmem.h"
#include "utils/memutils.h"

#define DATA_FREE_MIN_BYTES (1024 * 1024)
#define LOOK_INTERVAL_US (500 * HA_US_PER_MS)
#define TEST_INTERVAL_US (2000 * HA_US_PER_MS)
#define TEST_TIMEOUT_US (3000 * HA_US_PER_MS)
#define TEST_NAME "pg_haops login test %u"

/* ---- In backends ---- */

static emit_log_hook_type prev_emit_log_hook = NULL;

/* PostgresMain() creates MessageContext after InitPostgres() and session_preload_libraries. */
static bool
login_complete(void)
{
	return MessageContext != NULL;
}

static void
note_failed_login(ErrorData *error)
{
	int category = ERRCODE_TO_CATEGORY(error->sqlerrcode);

	if (error->elevel == FATAL && ha_process_has_connection() && ha_shmem != NULL && !login_complete() &&
		(category == ERRCODE_SYSTEM_ERROR || category == ERRCODE_INTERNAL_ERROR))
	{
		uint32 token = pg_atomic_read_u32(&ha_cluster_shmem->login_test_token);
		char name[NAMEDATALEN];

		snprintf(name, sizeof(name), TEST_NAME, token);
		if (MyProcPort->application_name != NULL && strcmp(MyProcPort->application_name, name) == 0)
			(void) pg_atomic_compare_exchange_u32(&ha_cluster_shmem->login_test_token, &token, 0);
		pg_atomic_write_u32(&ha_cluster_shmem->login_failed, 1);
	}
	if (prev_emit_log_hook != NULL)
		prev_emit_log_hook(error);
}

/* No hook runs at the end of a login, so the session's first transaction stands in. */
static void
note_successful_login(XactEvent event, void *arg)
{
	static bool noted = false;

	if (noted || MyBackendType != B_BACKEND || !login_complete())
		return;
	noted = true;
	pg_atomic_write_u32(&ha_cluster_shmem->login_succeeded, 1);
}

void
ha_usability_install(void)
{
	HA_HOOK_INSTALL(emit_log_hook, note_failed_login, prev_emit_log_hook);
	RegisterXactCallback(note_successful_login, NULL);
	ha_blocked_logins_install();
}

/* ---- In the maintenance worker ---- */

static void
set_block(uint32 block, bool on)
{
	if (on)
		pg_atomic_fetch_or_u32(&ha_cluster_shmem->unusable_blocks, block);
	else
		pg_atomic_fetch_and_u32(&ha_cluster_shmem->unusable_blocks, ~block);
}

/* A total of zero means that the file system does not keep that count. */
static bool
volume_full(const char *path, uint64 needed_bytes)
{
	struct statvfs volume;

	return statvfs(path, &volume) == 0 &&
		((volume.f_blocks != 0 && (uint64) volume.f_bavail * volume.f_frsize < needed_bytes) ||
		 (volume.f_files != 0 && volume.f_favail == 0));
}

/* A standby also tests when the leader's logins fail: it may have the same fault, and no client to reveal it. */
static bool
login_test_needed(const HaStatus *status)
{
	const HaSummary *leader = ha_status_summary(status, status->leader);
	uint32 blocks = pg_atomic_read_u32(&ha_cluster_shmem->unusable_blocks) | (leader != NULL ? leader->blocks : 0);

	return pg_atomic_exchange_u32(&ha_cluster_shmem->login_failed, 0) != 0 || (blocks & HA_BLOCK_LOGINS_FAIL) != 0 ||
		ha_blocked_logins_need_test();
}

static bool
start_login_test(HaPgWatch *test, const HaMember *self)
{
	char path[MAXPGPATH];
	char conninfo[HA_LOGIN_CONNINFO_SIZE];
	char password[HA_LOGIN_PASSWORD_SIZE];
	uint32 token;
	HaKey key;
	bool ok;

	ha_guc_key_path(path);
	if (self == NULL || !pg_strong_random(&token, sizeof(token)) || ha_key_read(path, &key) != HA_KEY_OK)
		return false;
	token |= 1;
	pg_atomic_write_u32(&ha_cluster_shmem->login_test_token, token);
	ok = ha_login_password(&key, password) && ha_login_conninfo(&key, self, psprintf(TEST_NAME, token), conninfo) &&
		ha_pgconn_add(conninfo, sizeof(conninfo), "password", password);
	if (ok)
		ha_pgconn_watch(test, conninfo, HA_SQL(HA_BLOCKED_LOGINS_TEST_SQL), 0, TEST_TIMEOUT_US);
	ha_key_wipe(&key);
	ha_mac_wipe(password, sizeof(password));
	ha_mac_wipe(conninfo, sizeof(conninfo));
	return ok;
}

static bool
check_logins(HaUs now_us)
{
	static HaStatus status;
	static HaPgWatch test;
	static HaUs due_us = 0;
	bool started = true;
	bool succeeded;

	if (test.conn != NULL)
		ha_pgconn_watch(&test, NULL, HA_SQL(HA_BLOCKED_LOGINS_TEST_SQL), 0, TEST_TIMEOUT_US);
	else if (now_us < due_us || !ha_shmem_status(&status) || !status.has_config)
		return false;
	else if (login_test_needed(&status))
		started = start_login_test(&test, ha_config_member(&status.config, status.id));
	else
	{
		pg_atomic_write_u32(&ha_cluster_shmem->login_succeeded, 0); /* logins before a fault say nothing about it */
		return false;
	}
	if (test.conn != NULL && test.answer_us == 0)
		return true;
	ha_pgconn_unwatch(&test);
	due_us = now_us + TEST_INTERVAL_US;
	succeeded = pg_atomic_exchange_u32(&ha_cluster_shmem->login_succeeded, 0) != 0;
	set_block(HA_BLOCK_LOGINS_FAIL,
			  started && !succeeded && pg_atomic_read_u32(&ha_cluster_shmem->login_test_token) == 0);
	return false;
}

bool
ha_usability_check(void)
{
	static HaUs due_us = 0;
	HaUs now_us = ha_clock_boot_us();

	if (now_us >= due_us)
	{
		uint32 no_logins = ha_blocked_logins_check(now_us);

		set_block(no_logins, true);
		set_block(HA_BLOCKS_NO_LOGINS & ~no_logins, false);
		set_block(HA_BLOCK_STATEMENTS_HANG, ha_hanging_statements_check(now_us));
		set_block(HA_BLOCK_NOT_LISTENING, !ha_listening_check());
		set_block(HA_BLOCK_DISK_FULL,
				  volume_full("base", DATA_FREE_MIN_BYTES) || volume_full("pg_wal", wal_segment_size));
		due_us = now_us + LOOK_INTERVAL_US;
	}
	return check_logins(now_us);
}
