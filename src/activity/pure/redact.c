/*
 * redact.c: see redact.h.
 */
#include "activity/pure/redact.h"

#include <string.h>

#include "activity/pure/token.h"

bool
ha_redact_is_query(const char *at)
{
	static const char *const keyword[] = {"select", "insert", "update", "delete", "merge", "with", "values", "table"};

	for (size_t skip = 1; skip > 0; at += skip)
		skip = strspn(at, HA_TOKEN_SPACE "(") + ha_token_comment(at);
	for (size_t k = 0; *at != '\0' && k < sizeof(keyword) / sizeof(keyword[0]); k++)
	{
		if (ha_token_is(at, ha_token_word(at), keyword[k]))
			return true;
	}
	return false;
}

/* What the tokens so far say about the next one. */
typedef enum Place
{
	AT_START, /* of a statement */
	IN_OTHER,
	AT_ORDINAL, /* after BY, or after an ordinal and a comma */
	AFTER_ORDINAL,
	IN_DEFINITION, /* CREATE or ALTER, which may have a SET clause */
	IN_SET,
	IN_VALUE /* of a setting: there a word or a quoted name is a constant, too */
} Place;

static Place
place_after(Place place, const char *at, size_t length)
{
	if (*at == ';')
		return AT_START;
	if (place == AT_START && (ha_token_is(at, length, "alter") || ha_token_is(at, length, "create")))
		return IN_DEFINITION;
	if ((place == AT_START || place == IN_DEFINITION) && ha_token_is(at, length, "set"))
		return IN_SET;
	if (place == IN_SET && (*at == '=' || ha_token_is(at, length, "to")))
		return IN_VALUE;
	if (place >= IN_DEFINITION)
		return place;
	if (ha_token_is(at, length, "by") || (place == AFTER_ORDINAL && *at == ','))
		return AT_ORDINAL;
	if (place == AFTER_ORDINAL && (ha_token_is(at, length, "asc") || ha_token_is(at, length, "desc")))
		return place;
	return place == AT_ORDINAL && ha_token_is_digit(*at) && length <= 2 ? AFTER_ORDINAL : IN_OTHER;
}

void
ha_redact(const char *sql, bool normalized, char *result, size_t size)
{
	bool query = normalized && ha_redact_is_query(sql);
	Place place = AT_START;
	bool masked = false; /* the value of this setting has its "?" */
	size_t used = 0;

	while (*sql != '\0' && used + 1 < size)
	{
		size_t comment = ha_token_comment(sql);
		size_t string = ha_token_string(sql) + ha_token_dollar_string(sql);
		size_t length = comment + string > 0 ? comment + string : ha_token_word(sql);
		bool blank = comment > 0 || strchr(HA_TOKEN_SPACE, *sql) != NULL;
		bool value = place == IN_VALUE && *sql != ';';

		place = blank ? place : place_after(place, sql, length);
		masked = masked && value;
		if (masked || (blank && !query))
		{
			if (!masked && used > 0 && result[used - 1] != ' ')
				result[used++] = ' ';
		}
		else if (value || string > 0 || (ha_token_is_digit(*sql) && !(query && place == AFTER_ORDINAL)))
		{
			result[used++] = '?';
			masked = value;
		}
		else
		{
			size_t kept = length < size - 1 - used ? length : size - 1 - used;

			memcpy(result + used, sql, kept);
			used += kept;
		}
		sql += length;
	}
	result[used] = '\0';
}

/* Expressions stand in parentheses after the colon of a line such as "Filter: (id = 7)", and estimates do not. */
void
ha_redact_plan(char *plan)
{
	const char *at = plan;
	bool in_detail = false;
	bool in_expression = false;
	bool names_subplan = false;

	while (*at != '\0')
	{
		size_t string = ha_token_string(at);
		size_t length = string > 0 ? string : ha_token_word(at);
		bool masked = string > 0 || (in_expression && !names_subplan && ha_token_is_digit(*at));

		in_detail = *at != '\n' && (in_detail || *at == ':');
		in_expression = in_detail && (in_expression || *at == '(');
		if (*at != ' ')
			names_subplan = ha_token_is(at, length, "subplan") || ha_token_is(at, length, "initplan");
		memmove(plan, masked ? "?" : at, masked ? 1 : length);
		plan += masked ? 1 : length;
		at += length;
	}
	*plan = '\0';
}

void
ha_redact_format(const char *format, char *result, size_t size)
{
	size_t used = 0;

	for (; *format != '\0' && used + 1 < size; format++)
	{
		bool is_argument = format[0] == '%' && format[1] != '%';

		if (format[0] == '%')
			format += 1 + strspn(format + 1, HA_TOKEN_DIGITS "$#+-.*'hljzt");
		if (*format == '\0')
			break;
		result[used++] = (char) (is_argument ? '?' : *format);
	}
	result[used] = '\0';
}
