/*
 * message.c: builds and formats messages; see message.sql.
 *
 * This is in C because a view may have a note for each of 100,000 relations.
 */
#include "runtime/server/compat.h"

#include "inspect/server/message.h"

#include "access/htup_details.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_proc.h"
#include "commands/extension.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "runtime/server/catalog_version.h"
#include "runtime/server/sql_function.h"
#include "utils/builtins.h"
#include "utils/json.h"
#include "utils/jsonb.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

HA_SQL_FUNCTION(ha_api_msg);
HA_SQL_FUNCTION(ha_api_msg_join);
HA_SQL_FUNCTION(ha_api_format_message);

typedef struct Formatter
{
	StringInfoData text;
	Jsonb *catalog;
	bool chinese;
} Formatter;

/* ---- The catalog ---- */

static Jsonb *
keep_catalog(Datum value)
{
	const Jsonb *result = DatumGetJsonbP(value);

	return memcpy(MemoryContextAlloc(TopMemoryContext, VARSIZE(result)), result, VARSIZE(result));
}

static Jsonb *
get_embedded_catalog(void)
{
	static Jsonb *catalog;

	if (catalog == NULL)
		catalog = keep_catalog(ha_catalog_embedded_value("message_catalog"));
	return catalog;
}

/* The result of haops_internal.message_catalog(), cached until that function is replaced. */
static Jsonb *
get_catalog(void)
{
	static Jsonb *catalog;
	static TransactionId xmin;
	static ItemPointerData tid;
	HeapTuple tuple = SearchSysCache3(PROCNAMEARGSNSP, CStringGetDatum("message_catalog"),
									  PointerGetDatum(buildoidvector(NULL, 0)),
									  ObjectIdGetDatum(get_namespace_oid("haops_internal", true)));

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "function haops_internal.message_catalog() does not exist");
	if (catalog == NULL || xmin != HeapTupleHeaderGetRawXmin(tuple->t_data) || !ItemPointerEquals(&tid, &tuple->t_self))
	{
		Oid function = ((Form_pg_proc) GETSTRUCT(tuple))->oid;

		if (catalog != NULL)
			pfree(catalog);
		catalog = NULL;
		if (getExtensionOfObject(ProcedureRelationId, function) != get_extension_oid("pg_haops", false))
			elog(ERROR, "function haops_internal.message_catalog() does not belong to the extension pg_haops");
		catalog = keep_catalog(OidFunctionCall0(function));
		xmin = HeapTupleHeaderGetRawXmin(tuple->t_data);
		tid = tuple->t_self;
	}
	ReleaseSysCache(tuple);
	return catalog;
}

static JsonbValue *
get_key(JsonbContainer *object, const char *key)
{
	return getKeyJsonValueFromContainer(object, key, (int) strlen(key), NULL);
}

static char *
string_of(const JsonbValue *value)
{
	return value != NULL && value->type == jbvString ? pnstrdup(value->val.string.val, value->val.string.len) : NULL;
}

/* Of {"en": ..., "zh": ...}. */
static const char *
choose_language(const Formatter *formatter, JsonbContainer *texts)
{
	const char *text = formatter->chinese ? string_of(get_key(texts, "zh")) : NULL;

	return text != NULL ? text : string_of(get_key(texts, "en"));
}

/* NULL for an unknown code. */
static const char *
find_format(const Formatter *formatter, const char *code)
{
	const JsonbValue *entry = get_key(&formatter->catalog->root, code);

	return entry != NULL ? choose_language(formatter, entry->val.binary.data) : NULL;
}

/* ---- Formatting ---- */

static void append_message(Formatter *formatter, JsonbContainer *message);

/* `type` is s, I or L, as in format(). A missing argument is empty. */
static void
append_argument(Formatter *formatter, JsonbContainer *message, uint32 position, char type)
{
	const JsonbValue *value = getIthJsonbValueFromContainer(message, position);
	const char *text = string_of(value);

	if (text != NULL && type != 's')
		text = type == 'I' ? quote_identifier(text) : quote_literal_cstr(text);
	if (text != NULL)
		appendStringInfoString(&formatter->text, text);
	else if (value != NULL && value->type == jbvBinary)
		append_message(formatter, value->val.binary.data);
}

static void
append_format(Formatter *formatter, const char *format, JsonbContainer *message)
{
	uint32 position = 0;
	const char *percent;

	while ((percent = strchr(format, '%')) != NULL && percent[1] != '\0')
	{
		bool numbered = percent[2] == '$' && percent[3] != '\0';
		const char *type = percent + (numbered ? 3 : 1);

		appendBinaryStringInfo(&formatter->text, format, (int) (percent - format));
		if (*type == '%')
			appendStringInfoChar(&formatter->text, '%');
		else
		{
			position = numbered ? (uint32) (percent[1] - '0') : position + 1;
			append_argument(formatter, message, position, *type);
		}
		format = type + 1;
	}
	appendStringInfoString(&formatter->text, format);
}

static void
append_message(Formatter *formatter, JsonbContainer *message)
{
	const char *head = JsonContainerIsObject(message) ? choose_language(formatter, message) :
														string_of(getIthJsonbValueFromContainer(message, 0));
	const char *format = NULL;

	check_stack_depth();
	CHECK_FOR_INTERRUPTS();
	if (head == NULL || head[0] == '\0')
		return;
	if (JsonContainerIsObject(message) || JsonContainerIsScalar(message))
	{
		appendStringInfoString(&formatter->text, head);
		return;
	}
	format = find_format(formatter, head);
	if (head[strlen(head) - 1] == ' ')
	{
		for (uint32 i = 1; i < JsonContainerSize(message); i++)
		{
			if (i > 1)
				appendStringInfoString(&formatter->text, format != NULL ? format : head);
			append_argument(formatter, message, i, 's');
		}
	}
	else if (format != NULL)
		append_format(formatter, format, message);
	else
		appendStringInfoString(&formatter->text, head);
}

static char *
format_message(Datum message, bool chinese)
{
	Formatter formatter = {.catalog = ha_catalog_is_embedded ? get_embedded_catalog() : get_catalog(),
						   .chinese = chinese};

	initStringInfo(&formatter.text);
	append_message(&formatter, &DatumGetJsonbP(message)->root);
	return formatter.text.data;
}

/* haops_internal.format_message(message jsonb, zh boolean) */
Datum
ha_api_format_message(PG_FUNCTION_ARGS)
{
	bool chinese = PG_GETARG_BOOL(1) &&
		(GetDatabaseEncoding() == PG_UTF8 || GetDatabaseEncoding() == PG_SQL_ASCII ||
		 (GetDatabaseEncoding() == PG_EUC_CN && ha_catalog_is_embedded));

	return CStringGetTextDatum(format_message(PG_GETARG_DATUM(0), chinese));
}

char *
ha_msg_english(const char *message)
{
	return format_message(DirectFunctionCall1(jsonb_in, CStringGetDatum(message)), false);
}

/* ---- Building ---- */

char *
ha_msg(const char *code, const char *first, const char *second)
{
	const char *element[] = {code, first, second, NULL};
	StringInfoData json;

	initStringInfo(&json);
	for (int i = 0; element[i] != NULL; i++)
	{
		appendStringInfoChar(&json, i == 0 ? '[' : ',');
		escape_json(&json, element[i]);
	}
	appendStringInfoChar(&json, ']');
	return json.data;
}

/* The function's arguments as an array, without the nulls. NULL if fewer than `least` follow the first one. */
static Datum
build_message(FunctionCallInfo fcinfo, int least)
{
	Datum *values = NULL;
	Oid *types = NULL;
	bool *nulls = NULL;
	int count = PG_NARGS() > 1 ? extract_variadic_args(fcinfo, 1, true, &values, &types, &nulls) : 0;
	StringInfoData json;

	if (PG_ARGISNULL(0))
		PG_RETURN_NULL();
	initStringInfo(&json);
	appendStringInfoChar(&json, '[');
	escape_json(&json, TextDatumGetCString(PG_GETARG_DATUM(0)));
	for (int i = 0; i < count; i++)
	{
		Oid output;
		bool is_varlena;

		if (nulls[i])
			continue;
		least--;
		getTypeOutputInfo(types[i], &output, &is_varlena);
		appendStringInfoChar(&json, ',');
		if (types[i] == JSONBOID)
			appendStringInfoString(&json, OidOutputFunctionCall(output, values[i]));
		else
			escape_json(&json, OidOutputFunctionCall(output, values[i]));
	}
	if (least > 0)
		PG_RETURN_NULL();
	appendStringInfoChar(&json, ']');
	return DirectFunctionCall1(jsonb_in, CStringGetDatum(json.data));
}

/* haops_internal.msg(code text [, VARIADIC "any"]) */
Datum
ha_api_msg(PG_FUNCTION_ARGS)
{
	return build_message(fcinfo, 0);
}

/* haops_internal.msg_join(separator text, VARIADIC "any") */
Datum
ha_api_msg_join(PG_FUNCTION_ARGS)
{
	return build_message(fcinfo, 1);
}
