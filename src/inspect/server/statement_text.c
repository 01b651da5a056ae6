/*
 * statement_text.c: the checks and the time limits of a statement that a view offers for pasting.
 */
#include "runtime/server/compat.h"

#include "mb/pg_wchar.h"
#include "runtime/server/sql_function.h"
#include "utils/builtins.h"

HA_SQL_FUNCTION(ha_api_printable);
HA_SQL_FUNCTION(ha_api_briefly);

/* These characters control a terminal, or turn the direction of writing. */
static bool
is_unicode_control(const unsigned char *at)
{
	pg_wchar code = *at >= 0xC0 && GetDatabaseEncoding() == PG_UTF8 ? utf8_to_unicode(at) : 0;

	return (code >= 0x80 && code <= 0x9F) || (code >= 0x202A && code <= 0x202E) || (code >= 0x2066 && code <= 0x2069);
}

static bool
is_printable(const char *statement)
{
	int client = pg_get_client_encoding();
	bool keeps_letters = client == PG_UTF8 || client == PG_SQL_ASCII || client == GetDatabaseEncoding();
	unsigned char quote = '\0';

	for (const unsigned char *at = (const unsigned char *) statement; *at != '\0'; at++)
	{
		if ((*at < ' ' && *at != '\n') || *at == 0x7F || *at == '\\' || (*at > 0x7F && !keeps_letters) ||
			is_unicode_control(at) || (quote != '\0' && (*at == ';' || *at == '\n')))
			return false;
		if (*at == quote)
			quote = '\0';
		else if (quote == '\0' && (*at == '"' || *at == '\''))
			quote = *at;
	}
	return true;
}

static char *
briefly(const char *statement)
{
	const char *keywords = pnstrdup(statement, strspn(statement, "ABCDEFGHIJKLMNOPQRSTUVWXYZ "));

	if (!is_printable(statement))
		return NULL;
	if (strstr(keywords, " INDEX CONCURRENTLY ") != NULL)
		return pstrdup(statement);
	return psprintf("BEGIN; SET LOCAL lock_timeout = '2s'; SET LOCAL statement_timeout = '10s'; %s%s; COMMIT;",
					strstr(statement, "; DO ") != NULL ? "SET LOCAL search_path TO pg_catalog, pg_temp; " : "",
					statement);
}

/* haops_internal.printable(text) */
Datum
ha_api_printable(PG_FUNCTION_ARGS)
{
	fcinfo->isnull = !is_printable(TextDatumGetCString(PG_GETARG_DATUM(0)));
	return PG_GETARG_DATUM(0);
}

/* haops_internal.briefly(text) */
Datum
ha_api_briefly(PG_FUNCTION_ARGS)
{
	const char *statement = briefly(TextDatumGetCString(PG_GETARG_DATUM(0)));

	fcinfo->isnull = statement == NULL;
	return statement != NULL ? CStringGetTextDatum(statement) : (Datum) 0;
}
