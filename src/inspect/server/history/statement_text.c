/*
 * statement_text.c: SQL functions that put the recorded text of a statement into a sentence.
 *
 * Stored alerts are readable by roles that may not see statements. So their words have "queryid=N", and the text is
 * looked up for each reader.
 */
#include "runtime/server/compat.h"

#include <ctype.h>

#include "activity/pure/abridge.h"
#include "activity/slowdown.h"
#include "catalog/pg_authid.h"
#include "inspect/server/history/writer.h"
#include "runtime/server/encoding.h"
#include "runtime/server/sql_function.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"
#include "runtime/server/report_scope.h"

#define SHOWN_BYTES 160
#define CACHED_MAX 64
#define LEAST_BYTES 20

HA_SQL_FUNCTION(ha_api_abridge);
HA_SQL_FUNCTION(ha_api_without_values);
HA_SQL_FUNCTION(ha_api_plan_without_values);
HA_SQL_FUNCTION(ha_api_with_statements);

/* haops_internal.abridge(statement text, most integer) */
Datum
ha_api_abridge(PG_FUNCTION_ARGS)
{
	char *statement = ha_encoding_to_utf8(TextDatumGetCString(PG_GETARG_DATUM(0)), MyDatabaseId);

	ha_abridge(statement, Max(PG_GETARG_INT32(1), LEAST_BYTES));
	return CStringGetTextDatum(ha_encoding_from_utf8(statement));
}

/* haops_internal.without_values(statement text, is_analyzed boolean) */
Datum
ha_api_without_values(PG_FUNCTION_ARGS)
{
	const char *statement = TextDatumGetCString(PG_GETARG_DATUM(0));
	size_t size = strlen(statement) + 1;
	char *redacted = palloc(size);

	ha_redact(statement, PG_GETARG_BOOL(1) ? HA_REDACT_NORMALIZED : HA_REDACT_UNCHECKED, redacted, size);
	return CStringGetTextDatum(redacted);
}

/* haops_internal.plan_without_values(plan text) */
Datum
ha_api_plan_without_values(PG_FUNCTION_ARGS)
{
	char *plan = TextDatumGetCString(PG_GETARG_DATUM(0));

	ha_redact_plan(plan);
	return CStringGetTextDatum(plan);
}

/* A text does not say where it ran, but the rows that have its id do. */
static bool
ran_in(const char *database, HaActivityQuery statement)
{
	const char *labels[HA_ACTIVITY_LABELS_MAX] = {[HA_LABEL_DATABASE] = database};
	bool found = false;

	statement.labels = labels;
	for (statement.kind = 0; !found && statement.kind < HA_ACTIVITY_KINDS; statement.kind++)
	{
		HaActivityResult result;

		if (!ha_activity_layout[statement.kind].has_texts || !ha_activity_query(&statement, &result, HA_FAULT_IGNORED))
			continue;
		found = ha_activity_table_count(result.table) > 0;
		ha_activity_table_free(result.table);
	}
	return found;
}

/* A history that cannot be read must not keep an alert from being sent, so that is no error. */
static const char *
shown_text(int64_t id, int64 at_ms)
{
	static struct
	{
		int64_t id;
		char text[SHOWN_BYTES + 1];
	} cache[CACHED_MAX];
	int slot = (int) ((uint64) id % CACHED_MAX);
	const HaActivityQuery period = {.directory = HA_ACTIVITY_DIRECTORY,
									.from_ms = at_ms - HA_DAY_MS,
									.to_ms = at_ms + HA_DAY_MS,
									.ids = &id,
									.id_count = 1};
	char text[4 * HA_RECORDER_TEXT_BYTES] = "";
	HaActivityTable *texts;
	HaFault fault;

	if (id == 0 || (ha_report_scope() != NULL && !ran_in(ha_report_scope(), period)))
		return NULL;
	if (cache[slot].id == id)
		return cache[slot].text;
	texts = ha_activity_texts(&period, &fault);
	if (texts != NULL && ha_activity_text(texts, id) != NULL)
		strlcpy(text, ha_activity_text(texts, id), sizeof(text));
	ha_activity_table_free(texts);
	if (text[0] == '\0')
		return NULL;
	ha_abridge(text, SHOWN_BYTES);

	/* A quoted name must not pass for the line of a card that says what to run. An IPv6 address stays whole. */
	for (char *colon = strchr(text, ':'); colon != NULL; colon = strchr(colon + 1, ':'))
		*colon = colon[1] == ':' || (colon > text && (colon[-1] == ':' || isxdigit((unsigned char) colon[-1]))) ? ':' :
																												  ',';
	cache[slot].id = id;
	strlcpy(cache[slot].text, text, sizeof(cache[slot].text));
	return cache[slot].text;
}

/* haops_internal.with_statements(words text, at timestamptz) */
Datum
ha_api_with_statements(PG_FUNCTION_ARGS)
{
	char *rest = TextDatumGetCString(PG_GETARG_DATUM(0));
	StringInfo words = makeStringInfo();
	char *marker;

	while ((marker = strstr(rest, HA_STATEMENT_MARKER)) != NULL &&
		   has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS))
	{
		char *end;
		const char *text = shown_text(strtoll(marker + strlen(HA_STATEMENT_MARKER), &end, 10),
									  ha_unix_ms(PG_GETARG_TIMESTAMPTZ(1)));

		CHECK_FOR_INTERRUPTS();
		appendBinaryStringInfo(words, rest, (int) ((text != NULL ? marker : end) - rest));
		appendStringInfoString(words, text != NULL ? ha_encoding_from_utf8(text) : "");
		rest = end;
	}
	appendStringInfoString(words, rest);
	return CStringGetTextDatum(words->data);
}
