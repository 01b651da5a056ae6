/*
 * running.c: see running.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/running.h"

#include "activity/pure/abridge.h"
#include "inspect/server/history/sessions.h"
#include "inspect/server/history/variants.h"
#include "inspect/server/history/writer.h"
#include "runtime/server/monitor_transaction.h"
#include "storage/procarray.h"
#include "utils/timestamp.h"
#include "web/pure/sampling.h"

#define SHOWN 50
#define STATEMENT_BYTES 400

static TimestampTz
start_of(const PgBackendStatus *status)
{
	return status->st_xact_start_timestamp != 0 ? status->st_xact_start_timestamp : status->st_activity_start_timestamp;
}

static int
oldest_first(const ListCell *a, const ListCell *b)
{
	return (start_of(lfirst(a)) > start_of(lfirst(b))) - (start_of(lfirst(a)) < start_of(lfirst(b)));
}

static bool
is_idle(const PgBackendStatus *status)
{
	return status->st_state == STATE_IDLEINTRANSACTION || status->st_state == STATE_IDLEINTRANSACTION_ABORTED;
}

/* The start of the statement is part of the condition, so the command spares whatever the session does later. */
static char *
cancel_command(const PgBackendStatus *status)
{
	return psprintf("SELECT pg_%s_backend(pid) FROM pg_stat_activity WHERE pid = %d AND query_start = '%s';",
					is_idle(status) ? "terminate" : "cancel", status->st_procpid,
					timestamptz_to_str(status->st_activity_start_timestamp));
}

static void
add_session(HaSheet *sheet, const PgBackendStatus *status)
{
	const volatile PGPROC *proc = BackendPidGetProc(status->st_procpid);
	uint32 event = proc != NULL && !is_idle(status) ? proc->wait_event_info : 0;
	char *query = ha_recorder_session_query(status);
	int64 id = (int64) status->st_query_id;

	ha_abridge(query, STATEMENT_BYTES);
	ha_sheet_add(sheet,
				 (const char *const[]){psprintf("%d", status->st_procpid), ha_recorder_database(status->st_databaseid),
									   ha_recorder_user(status->st_userid, status->st_databaseid),
									   ha_backend_application(status), is_idle(status) ? "t" : "",
									   psprintf(INT64_FORMAT, ha_unix_ms(start_of(status))),
									   psprintf(INT64_FORMAT, ha_unix_ms(status->st_state_start_timestamp)),
									   id != 0 ? psprintf(INT64_FORMAT, ha_variants_id(id)) : NULL, query,
									   cancel_command(status),
									   event != 0 ? psprintf("%s: %s", pgstat_get_wait_event_type(event),
															 pgstat_get_wait_event(event)) :
													NULL});
}

void
ha_running_sheet(HaSheet *sheet)
{
	List *sessions = NIL;

	ha_sheet_begin(sheet, ha_sampling_columns(HA_SAMPLE_RUNNING));
	for (int i = 1; i <= pgstat_fetch_stat_numbackends(); i++)
	{
		const PgBackendStatus *status = ha_backend_status(i);

		if ((status->st_state != STATE_RUNNING && !is_idle(status)) ||
			(status->st_backendType != B_BACKEND && status->st_backendType != B_AUTOVAC_WORKER))
			continue;
		ha_monitor_begin();
		if (!ha_backend_is_ours(status))
			sessions = lappend(sessions, unconstify(PgBackendStatus *, status));
	}
	list_sort(sessions, oldest_first);
	for (int i = 0; i < Min(list_length(sessions), SHOWN); i++)
		add_session(sheet, list_nth(sessions, i));
	pgstat_clear_backend_activity_snapshot();
}
