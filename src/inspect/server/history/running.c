/*
 * running.c: see running.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/running.h"

#include "access/twophase.h"
#include "activity/pure/abridge.h"
#include "executor/spi.h"
#include "inspect/server/history/sessions.h"
#include "inspect/server/history/variants.h"
#include "inspect/server/history/writer.h"
#include "runtime/server/encoding.h"
#include "runtime/server/monitor_transaction.h"
#include "storage/procarray.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"
#include "web/pure/sampling.h"

#define SHOWN 50
#define SHOWN_OF_EACH 5
#define STATEMENT_BYTES 400

/* A coordinator finishes its transactions within moments. */
static const char prepared_query[] = "SELECT dbid, ownerid, gid, (1000 * extract(epoch FROM prepared))::bigint"
									 " FROM pg_prepared_xact() WHERE prepared < clock_timestamp() - interval '1 s'"
									 " ORDER BY prepared";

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

/*
 * A commit that waits for standbys cannot be taken back. Ending its session would show others what no standby has.
 * A command says so too, because the session may begin to commit before it is pasted.
 */
#define NOT_COMMITTING "wait_event IS DISTINCT FROM 'SyncRep'"

bool
ha_running_waits_for_standbys(const PgBackendStatus *session)
{
	const volatile PGPROC *proc = BackendPidGetProc(session->st_procpid);

	return proc != NULL && proc->wait_event_info == WAIT_EVENT_SYNC_REP;
}

/* Each condition has a time, so the command spares what the session does later, and any later session with its pid. */
char *
ha_running_command(const PgBackendStatus *session, HaRunningEnd end)
{
	const char *function = "terminate";
	const char *condition;

	if (ha_running_waits_for_standbys(session))
		return NULL;
	if (end == HA_END_STATEMENT)
	{
		function = "cancel";
		condition = psprintf("query_start = '%s'", timestamptz_to_str(session->st_activity_start_timestamp));
	}
	else if (session->st_xact_start_timestamp != 0)
		condition = psprintf("xact_start = '%s'", timestamptz_to_str(session->st_xact_start_timestamp));
	else
		condition = psprintf("state_change = '%s'", timestamptz_to_str(session->st_state_start_timestamp));
	return psprintf("SELECT pg_%s_backend(pid) FROM pg_stat_activity WHERE pid = %d AND %s AND " NOT_COMMITTING ";",
					function, session->st_procpid, condition);
}

/* A session may hold such a lock beyond its transactions, and take another one for its next job. */
char *
ha_running_command_for_lock(const PgBackendStatus *session, const LOCKTAG *advisory)
{
	if (ha_running_waits_for_standbys(session))
		return NULL;
	return psprintf("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid = %d AND backend_start = '%s' "
					"AND pid IN (SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND granted "
					"AND (classid, objid, objsubid) = (%u, %u, %u)) AND " NOT_COMMITTING ";",
					session->st_procpid, timestamptz_to_str(session->st_proc_start_timestamp), advisory->locktag_field2,
					advisory->locktag_field3, advisory->locktag_field4);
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
	const char *command;

	if (is_idle(status))
		command = ha_running_command(status, HA_END_TRANSACTION);
	else
		command = ha_running_command(status, HA_END_STATEMENT);
	ha_sheet_add(sheet,
				 (const char *const[]){psprintf("%d", status->st_procpid), ha_recorder_database(status->st_databaseid),
									   ha_recorder_user(status->st_userid, status->st_databaseid),
									   ha_backend_application(status), is_idle(status) ? "t" : "",
									   psprintf(INT64_FORMAT, ha_unix_ms(start_of(status))),
									   psprintf(INT64_FORMAT, ha_unix_ms(status->st_state_start_timestamp)),
									   ha_running_statement_id(status), ha_running_query(status), command, NULL,
									   event != 0 ? psprintf("%s: %s", pgstat_get_wait_event_type(event),
															 pgstat_get_wait_event(event)) :
													NULL});
}

/* A prepared transaction has the pid 0, and its name in the place of the application. Returns how many are left out. */
static int
add_prepared(HaSheet *sheet)
{
	int left_out;

	if (max_prepared_xacts == 0 || !OidIsValid(MyDatabaseId))
		return 0;
	ha_monitor_begin();
	PushActiveSnapshot(GetTransactionSnapshot());
	SPI_connect();
	if (SPI_execute(prepared_query, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not list the prepared transactions");
	left_out = Max((int) SPI_processed - SHOWN_OF_EACH, 0);
	for (uint64 i = 0; i < SPI_processed - left_out; i++)
	{
		HeapTuple tuple = SPI_tuptable->vals[i];
		TupleDesc form = SPI_tuptable->tupdesc;
		Oid database = atooid(SPI_getvalue(tuple, form, 1));
		const char *name = ha_encoding_to_utf8(SPI_getvalue(tuple, form, 3), database);

		ha_sheet_add(sheet,
					 (const char *[HA_SHEET_COLUMNS_MAX]){"0", ha_recorder_database(database),
														  ha_recorder_user(atooid(SPI_getvalue(tuple, form, 2)),
																		   database),
														  name, "t", SPI_getvalue(tuple, form, 4),
														  SPI_getvalue(tuple, form, 4), NULL, NULL,
														  psprintf("ROLLBACK PREPARED %s;", quote_literal_cstr(name))});
	}
	SPI_finish();
	PopActiveSnapshot();
	return left_out;
}

/* The page filters by database, so a crowd in one of them must not take all places. */
static List *
in_fair_order(List *sessions)
{
	List *first = NIL;
	List *rest = NIL;

	list_sort(sessions, oldest_first);
	for (int i = 0; i < list_length(sessions); i++)
	{
		PgBackendStatus *session = list_nth(sessions, i);
		int same = 0;

		for (int k = 0; k < list_length(first); k++)
			same += ((PgBackendStatus *) list_nth(first, k))->st_databaseid == session->st_databaseid;
		if (same < SHOWN_OF_EACH && list_length(first) < SHOWN)
			first = lappend(first, session);
		else
			rest = lappend(rest, session);
	}
	return list_concat(first, rest);
}

void
ha_running_sheet(HaSheet *sheet)
{
	List *sessions = NIL;
	int left_out;

	ha_sheet_begin(sheet, ha_sampling_columns(HA_SAMPLE_RUNNING));
	left_out = add_prepared(sheet);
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
	sessions = in_fair_order(sessions);
	for (int i = 0; i < Min(list_length(sessions), SHOWN); i++)
		add_session(sheet, list_nth(sessions, i));
	left_out += Max(list_length(sessions) - SHOWN, 0);
	if (left_out > 0)
		ha_sheet_add(sheet, (const char *[HA_SHEET_COLUMNS_MAX]){[HA_RUNNING_MORE] = psprintf("%d", left_out)});
	pgstat_clear_backend_activity_snapshot();
}
