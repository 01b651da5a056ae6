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

/* Each condition has a time, so the command spares what the session does later, and any later session with its pid. */
char *
ha_running_command(const PgBackendStatus *session, HaRunningEnd end)
{
	const char *function = "terminate";
	const char *condition;

	if (end == HA_END_STATEMENT)
	{
		function = "cancel";
		condition = psprintf("query_start = '%s'", timestamptz_to_str(session->st_activity_start_timestamp));
	}
	else if (end == HA_END_ADVISORY_LOCK)
		condition = psprintf("backend_start = '%s' AND pid IN (SELECT pid FROM pg_locks WHERE locktype = 'advisory')",
							 timestamptz_to_str(session->st_proc_start_timestamp));
	else if (session->st_xact_start_timestamp != 0)
		condition = psprintf("xact_start = '%s'", timestamptz_to_str(session->st_xact_start_timestamp));
	else
		condition = psprintf("state_change = '%s'", timestamptz_to_str(session->st_state_start_timestamp));
	return psprintf("SELECT pg_%s_backend(pid) FROM pg_stat_activity WHERE pid = %d AND %s;", function,
					session->st_procpid, condition);
}

char *
ha_running_query(const PgBackendStatus *session)
{
	char *query = ha_recorder_session_query(session);

	ha_abridge(query, STATEMENT_BYTES);
	return query;
}

char *
ha_running_statement_id(const PgBackendStatus *session)
{
	int64 id = ha_variants_id_of_session(session);

	if (id == 0)
		return NULL;
	return psprintf(INT64_FORMAT, id);
}

static void
add_session(HaSheet *sheet, const PgBackendStatus *status)
{
	const volatile PGPROC *proc = BackendPidGetProc(status->st_procpid);
	uint32 event = proc != NULL && !is_idle(status) ? proc->wait_event_info : 0;
	HaRunningEnd end = HA_END_STATEMENT;

	if (is_idle(status))
		end = HA_END_TRANSACTION;
	ha_sheet_add(sheet,
				 (const char *const[]){psprintf("%d", status->st_procpid), ha_recorder_database(status->st_databaseid),
									   ha_recorder_user(status->st_userid, status->st_databaseid),
									   ha_backend_application(status), is_idle(status) ? "t" : "",
									   psprintf(INT64_FORMAT, ha_unix_ms(start_of(status))),
									   psprintf(INT64_FORMAT, ha_unix_ms(status->st_state_start_timestamp)),
									   ha_running_statement_id(status), ha_running_query(status),
									   ha_running_command(status, end), NULL,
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
	if (list_length(sessions) > SHOWN)
		ha_sheet_add(sheet,
					 (const char *[HA_SHEET_COLUMNS_MAX]){
						 [HA_RUNNING_MORE] = psprintf("%d", list_length(sessions) - SHOWN)});
	pgstat_clear_backend_activity_snapshot();
}
