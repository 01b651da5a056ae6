/*
 * sessions.c: see sessions.h.
 */
#include "inspect/server/history/plans.h"
#include "inspect/server/history/variants.h"
#include "runtime/server/compat.h"

#include "inspect/server/history/sessions.h"

#include "activity/pure/token.h"
#include "common/hashfn.h"
#include "inspect/server/history/machine.h"
#include "inspect/server/history/writer.h"
#include "inspect/server/watch/choice.h"
#include "postmaster/bgworker.h"
#include "replication/server/lagring.h"
#include "runtime/server/monitor_transaction.h"

#define WAIT_CLASS(event) ((event) & 0xFF000000)
#define LATEST_MS 1500 /* a sample is taken each second */

static HaActivityRow latest;

static int
compare_pids(const void *a, const void *b)
{
	return (*(const PgBackendStatus *const *) a)->st_procpid - (*(const PgBackendStatus *const *) b)->st_procpid;
}

const PgBackendStatus *
ha_backends_find(const HaBackends *backends, int pid)
{
	PgBackendStatus wanted;
	const PgBackendStatus *key = &wanted;
	const PgBackendStatus **found;

	wanted.st_procpid = pid;
	found = bsearch(&key, backends->status, backends->count, sizeof(void *), compare_pids);
	return found != NULL ? *found : NULL;
}

const char *
ha_backend_application(const PgBackendStatus *status)
{
	const char *worker;

	if (status->st_appname[0] != '\0' || status->st_backendType == B_BACKEND)
		return status->st_appname;
	worker = status->st_backendType == B_BG_WORKER ? GetBackgroundWorkerTypeByPid(status->st_procpid) : NULL;
	return worker != NULL ? pstrdup(worker) : GetBackendTypeDesc(status->st_backendType);
}

/* An ordinary role cannot hide behind our name. */
bool
ha_session_is_ours(const char *application, Oid user)
{
	return strncmp(application, "pg_haops", strlen("pg_haops")) == 0 &&
		(!OidIsValid(user) || superuser_arg(user) || has_rolreplication(user));
}

bool
ha_backend_is_ours(const PgBackendStatus *status)
{
	return ha_session_is_ours(ha_backend_application(status), status->st_userid);
}

bool
ha_event_is_blocked(uint32 event)
{
	return WAIT_CLASS(event) == PG_WAIT_LOCK || event == WAIT_EVENT_SAFE_SNAPSHOT ||
		event == WAIT_EVENT_RECOVERY_CONFLICT_SNAPSHOT;
}

static bool
is_active(const PgBackendStatus *status, uint32 event)
{
	if ((status->st_state != STATE_RUNNING && status->st_state != STATE_FASTPATH) ||
		status->st_backendType == B_WAL_SENDER || WAIT_CLASS(event) == PG_WAIT_ACTIVITY)
		return false;
	ha_monitor_begin(); /* only names need the catalogs */
	return !ha_backend_is_ours(status);
}

/* A commit that waits for the flush of another session waits for the disk. */
static int
load_of(uint32 event)
{
	if (event == 0)
		return HA_LOAD_RUNNING;
	if (event == WAIT_EVENT_SYNC_REP)
		return HA_LOAD_STANDBY;
	if (WAIT_CLASS(event) == PG_WAIT_IO ||
		(WAIT_CLASS(event) == PG_WAIT_LWLOCK && strcmp(pgstat_get_wait_event(event), "WALWrite") == 0))
		return HA_LOAD_IO;
	return WAIT_CLASS(event) == PG_WAIT_LOCK ? HA_LOAD_LOCK : HA_LOAD_OTHER;
}

/* pg_stat_statements does not count a prepared COMMIT, which would then pass for a rare statement of a job. */
static bool
is_committing(const PgBackendStatus *status)
{
	const char *text = status->st_activity_raw;

	return ha_token_is(text, ha_token_word(text), "commit") || ha_token_is(text, ha_token_word(text), "end");
}

/* A statement has no query id without pg_stat_statements, or while the parser of its first call waits for a lock. */
static void
record_session(const PgBackendStatus *status, uint32 event, int64 now_ms, int seconds)
{
	Oid database = status->st_databaseid;
	HaActivityRow row = {.id = ha_variants_id_of_session(status)};
	int64 running_ms = now_ms - ha_unix_ms(status->st_activity_start_timestamp);
	bool costly = running_ms > 1000;

	if (is_committing(status))
		row.id = 0;
	row.value[HA_SESSION_NO_QUERY_ID] = row.id == 0;
	if (row.id == 0 || ha_recorder_wants_text(row.id, HA_TEXT_FROM_SESSION, costly))
	{
		char *query = ha_recorder_session_query(status);

		if (row.id == 0)
			row.id = (int64) hash_bytes_extended((unsigned char *) query, (int) strlen(query), 0);
		if (ha_recorder_wants_text(row.id, HA_TEXT_FROM_SESSION, costly))
			ha_recorder_text(row.id, HA_TEXT_FROM_SESSION, query, 0);
	}
	if (costly && (event == 0 || event == WAIT_EVENT_DATA_FILE_READ))
		ha_plans_note_unfinished(&(HaPlanKey){row.id, status->st_userid, database}, running_ms);
	if (event == 0 || WAIT_CLASS(event) == PG_WAIT_IO)
		ha_watch_note_running((int64) status->st_query_id, database, running_ms);
	row.label[HA_LABEL_DATABASE] = ha_recorder_database(database);
	row.label[HA_SESSION_DATABASE_OID] = psprintf("%u", database);
	row.label[HA_LABEL_USER] = ha_recorder_user(status->st_userid, database);
	row.label[HA_SESSION_APPLICATION] = ha_backend_application(status);
	row.label[HA_SESSION_WAIT_TYPE] = event != 0 ? pgstat_get_wait_event_type(event) : "CPU";
	row.label[HA_SESSION_WAIT_EVENT] = event != 0 ? pgstat_get_wait_event(event) : "CPU";
	row.value[HA_SESSION_SECONDS] = seconds;
	ha_recorder_row(HA_ACTIVITY_SESSIONS, &row);
}

/* Counts the sessions in `load`, and records the active ones unless `seconds` is 0. */
static HaBackends
sample(int64 now_ms, int seconds, HaActivityRow *load)
{
	uint32 *events = palloc(sizeof(uint32) * ProcGlobal->allProcCount);
	HaBackends backends = {.count = pgstat_fetch_stat_numbackends()};
	bool has_overflow = false;

	/* At once, or short statements would be over, and seem to wait for their clients. */
	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
		events[i] = ProcGlobal->allProcs[i].wait_event_info;
	backends.status = palloc(sizeof(void *) * backends.count);
	for (int i = 0; i < backends.count; i++)
		backends.status[i] = ha_backend_status(i + 1);
	qsort(backends.status, backends.count, sizeof(void *), compare_pids);
	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		const PgBackendStatus *status = ha_backends_find(&backends, ProcGlobal->allProcs[i].pid);
		uint32 event = events[i];

		if (status == NULL)
			continue;
		backends.any_blocked |= ha_event_is_blocked(event);
		load->value[HA_LOAD_CONNECTIONS] += status->st_backendType == B_BACKEND;
		load->value[HA_LOAD_CHECKPOINT_SYNC] += status->st_backendType == B_CHECKPOINTER &&
			event == WAIT_EVENT_DATA_FILE_SYNC;
		if (seconds > 0 && !has_overflow && ProcGlobal->allProcs[i].subxidStatus.overflowed)
		{
			has_overflow = true;
			ha_recorder_overflow(ha_backend_application(status), seconds);
		}
		if (!is_active(status, event))
			continue;
		load->value[load_of(event)]++;
		if (seconds > 0)
			record_session(status, event, now_ms, seconds);
	}
	return backends;
}

const HaActivityRow *
ha_sessions_load(int64 now_ms)
{
	if (llabs(now_ms - latest.value[HA_LOAD_UNTIL_MS]) > LATEST_MS)
	{
		latest = (HaActivityRow){0};
		pgstat_clear_backend_activity_snapshot();
		(void) sample(now_ms, 0, &latest);
	}
	return &latest;
}

HaBackends
ha_recorder_sessions(int64 now_ms, int seconds)
{
	HaActivityRow load = {0};
	HaBackends backends = sample(now_ms, seconds, &load);

	latest = load;
	latest.value[HA_LOAD_UNTIL_MS] = now_ms;
	for (int i = HA_LOAD_CONNECTIONS; i <= HA_LOAD_OTHER; i++)
		load.value[i] *= seconds;
	load.value[HA_LOAD_SAMPLES] = seconds;
	load.value[HA_LOAD_PRIMARY] = RecoveryInProgress() ? 0 : seconds;
	load.value[HA_LOAD_UNTIL_MS] = now_ms;
	load.value[HA_LOAD_LAG_MS] = ha_lagring_own_lag_us() / HA_US_PER_MS;
	ha_recorder_row(HA_ACTIVITY_LOAD, &load);
	return backends;
}
