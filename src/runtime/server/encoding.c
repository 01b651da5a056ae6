/*
 * encoding.c: see encoding.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/encoding.h"

#include "access/htup_details.h"
#include "catalog/namespace.h"
#include "catalog/pg_conversion.h"
#include "catalog/pg_database.h"
#include "catalog/pg_namespace.h"
#include "common/string.h"
#include "mb/pg_wchar.h"
#include "runtime/server/sql_function.h"
#include "utils/builtins.h"
#include "utils/syscache.h"

HA_SQL_FUNCTION(ha_api_readable);
HA_SQL_FUNCTION(ha_api_from_utf8);

/* Puts a question mark for each byte that is invalid, or has no equivalent in the other encoding. Returns that form. */
static char *
convert(char *all, int from, int to)
{
	int length = (int) strlen(all);
	int room = (int) Min((Size) length * MAX_CONVERSION_GROWTH + 1, MaxAllocSize);
	Oid proc = from == to || pg_is_ascii(all) ? InvalidOid : FindDefaultConversionProc(from, to);
	unsigned char *other = OidIsValid(proc) ? palloc(room) : NULL;

	for (int at = 0;; all[at] = '?')
	{
		CHECK_FOR_INTERRUPTS();
		at += other == NULL ?
			pg_encoding_verifymbstr(from, all + at, length - at) :
			pg_do_encoding_conversion_buf(proc, from, to, (unsigned char *) all + at, length - at, other, room, true);
		if (at == length)
			break;
	}
	return other == NULL ? all : (char *) pg_do_encoding_conversion((unsigned char *) all, length, from, to);
}

/* Between SQL_ASCII and another encoding nothing is converted, so the result is checked, too. */
char *
ha_encoding_convert(const char *string, int from, int to)
{
	return convert(convert(pstrdup(string), from, to), to, to);
}

char *
ha_encoding_to_utf8(const char *string, Oid database)
{
	HeapTuple tuple = SearchSysCache1(DATABASEOID, ObjectIdGetDatum(database));
	int encoding = HeapTupleIsValid(tuple) ? ((Form_pg_database) GETSTRUCT(tuple))->encoding : PG_UTF8;

	if (HeapTupleIsValid(tuple))
		ReleaseSysCache(tuple);
	return ha_encoding_convert(string, encoding, PG_UTF8);
}

char *
ha_encoding_name_to_utf8(const char *name, Oid database)
{
	return pg_verify_mbstr(PG_UTF8, name, (int) strlen(name), true) ? pstrdup(name) :
																	  ha_encoding_to_utf8(name, database);
}

char *
ha_encoding_from_utf8(const char *string)
{
	return ha_encoding_convert(string, PG_UTF8, GetDatabaseEncoding());
}

Datum
ha_api_readable(PG_FUNCTION_ARGS)
{
	char *all = TextDatumGetCString(PG_GETARG_DATUM(0));

	(void) convert(all, GetDatabaseEncoding(), PG_UTF8);
	return CStringGetTextDatum(all);
}

Datum
ha_api_from_utf8(PG_FUNCTION_ARGS)
{
	return CStringGetTextDatum(ha_encoding_from_utf8(TextDatumGetCString(PG_GETARG_DATUM(0))));
}

int
ha_encoding_copy_name(const char *name, char *to)
{
	int encoding = GetDatabaseEncoding();
	int bytes = (int) strlen(name);
	Oid conversion = pg_is_ascii(name) ? InvalidOid : FindDefaultConversion(PG_CATALOG_NAMESPACE, encoding, PG_UTF8);

	if (!OidIsValid(conversion) ||
		pg_do_encoding_conversion_buf(conversion, encoding, PG_UTF8, (unsigned char *) unconstify(char *, name), bytes,
									  (unsigned char *) to, HA_CONVERTED_NAME_SIZE, true) != bytes)
		strlcpy(to, name, HA_CONVERTED_NAME_SIZE);
	return (int) strlen(to) + 1;
}
