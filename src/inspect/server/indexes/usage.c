/*
 * usage.c: see usage.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/indexes/usage.h"

#include "access/xact.h"
#include "catalog/pg_database.h" /* get_database_oid(), since 19 */
#include "commands/dbcommands.h"
#include "inspect/server/monitor/monitor_collect.h"
#include "jobs/server/visit.h"
#include "libpq/pqformat.h"
#include "runtime/server/catalog_version.h"
#include "runtime/server/embedded/embedded.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/monitor_query.h"
#include "runtime/server/sandbox.h"
#include "runtime/server/sql_function.h"
#include "utils/builtins.h"
#include "utils/json.h"
#include "utils/memutils.h"

#define LIMIT_MS 30000

/* A copy of a database has the rows of its original, but not the counters that they describe. */
#define OWN_ROWS \
	"SELECT jsonb_build_object('members', jsonb_agg(m)," \
	" 'usage', (SELECT jsonb_agg(u) FROM haops_internal.index_usage u WHERE u.in_database = $1::oid)," \
	" 'seen', (SELECT jsonb_agg(s) FROM haops_internal.index_seen s WHERE s.in_database = $1::oid))" \
	" FROM haops_internal.index_usage_member m WHERE m.in_database = $1::oid HAVING count(*) > 0"
#define READ "SELECT haops_internal.index_history_of($1::oid)"

HA_SQL_FUNCTION(ha_api_index_history);

/* ---- Sampling ---- */

static void
add_answer(void *answers, const char *member, const char *answer, const char *fault)
{
	appendStringInfoChar(answers, ',');
	escape_json(answers, member);
	appendStringInfoChar(answers, ':');
	if (answer != NULL)
		appendStringInfoString(answers, answer);
	else
		escape_json(answers, fault);
}

void
ha_index_usage_sample(StringInfo request, bool with_own, int32 limit_ms)
{
	const char *database = psprintf("%u", MyDatabaseId);
	const char *own = with_own ? ha_monitor_query(OWN_ROWS, 1, &database, limit_ms) : NULL;
	StringInfo answers = makeStringInfo();
	const char *indexes;
	const char *query;

	ha_rights_end();
	ha_embedded_begin();
	ha_rights_begin(InvalidOid, NULL);
	indexes = ha_monitor_query("SELECT haops_internal.index_list()", 0, NULL, limit_ms);
	query = ha_monitor_query("SELECT haops_internal.index_usage_query()", 0, NULL, limit_ms);
	appendStringInfo(answers, "{\"\":%s", ha_monitor_query(query, 0, NULL, limit_ms));
	ha_monitor_ask_members(query, add_answer, answers);
	appendStringInfoChar(answers, '}');

	StartTransactionCommand();
	ha_job_put_text(request, database);
	ha_job_put_text(request, indexes);
	ha_job_put_text(request, answers->data);
	ha_job_put_text(request, own != NULL ? own : "null");
	CommitTransactionCommand();
}

static void
get_texts(StringInfo request, const char **texts, int count)
{
	StartTransactionCommand();
	for (int i = 0; i < count; i++)
		texts[i] = MemoryContextStrdup(TopMemoryContext, ha_job_get_text(request));
	CommitTransactionCommand();
}

void
ha_index_usage_keep_job(StringInfo request, StringInfo reply)
{
	const char *value[4];

	get_texts(request, value, lengthof(value));
	ha_rights_begin(InvalidOid, NULL);
	(void) ha_monitor_query("SELECT haops_internal.index_usage_keep($1::oid, $2::json, $3::json, $4::jsonb)",
							lengthof(value), value, LIMIT_MS);
}

/* ---- Reading ---- */

void
ha_index_usage_read_job(StringInfo request, StringInfo reply)
{
	const char *database;
	const char *history;
	bool keeps;

	get_texts(request, &database, 1);
	StartTransactionCommand();
	keeps = ha_catalog_age() >= HA_CATALOG_LAST_RELEASE;
	CommitTransactionCommand();
	ha_rights_begin(InvalidOid, NULL);
	history = keeps ? ha_monitor_query(READ, 1, &database, LIMIT_MS) : NULL;
	StartTransactionCommand();
	ha_job_put_text(reply, history);
	CommitTransactionCommand();
}

/* NULL if pg_haops.database keeps nothing of this database. A statement asks once, however often it needs to know. */
static const char *
ask_home(void)
{
	static TimestampTz asked_at;
	static char *answer;
	Oid home = ha_shmem != NULL ? get_database_oid(ha_guc_database, true) : InvalidOid;
	StringInfo request = makeStringInfo();
	const char *history;

	if (!OidIsValid(home) || home == MyDatabaseId)
		return NULL;
	if (asked_at == GetCurrentStatementStartTimestamp())
		return answer;
	ha_job_put_text(request, psprintf("%u", MyDatabaseId));
	history = ha_job_get_text(ha_visit(home, "ha_index_usage_read_job", request, LIMIT_MS));
	if (answer != NULL)
		pfree(answer);
	answer = NULL;
	if (history != NULL)
		answer = MemoryContextStrdup(TopMemoryContext, history);
	asked_at = GetCurrentStatementStartTimestamp();
	return answer;
}

/* haops_internal.index_history() */
Datum
ha_api_index_history(PG_FUNCTION_ARGS)
{
	const char *history = ask_home();
	Datum database = CStringGetTextDatum(psprintf("%u", MyDatabaseId));
	Datum own;

	if (history != NULL)
		return DirectFunctionCall1(jsonb_in, CStringGetDatum(history));
	if (ha_catalog_is_embedded)
		PG_RETURN_NULL();
	SPI_connect();
	if (SPI_execute_with_args(READ, 1, &(Oid){TEXTOID}, &database, NULL, true, 1) != SPI_OK_SELECT)
		elog(ERROR, "could not read the history of the indexes");
	own = SPI_getbinval(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1, &fcinfo->isnull);
	if (!fcinfo->isnull)
		own = SPI_datumTransfer(own, false, -1);
	SPI_finish();
	return own;
}
