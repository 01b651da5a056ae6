/*
 * redact.c: see redact.h.
 */
#include "activity/pure/redact.h"

#include <string.h>

#include "activity/pure/token.h"

typedef struct Word
{
	const char *at;
	size_t length;
} Word;

static bool
is_one_of(Word word, const char *const keywords[])
{
	while (*keywords != NULL && !ha_token_is(word.at, word.length, *keywords))
		keywords++;
	return *keywords != NULL;
}

static size_t
blank_length(const char *at)
{
	return strspn(at, HA_TOKEN_SPACE) + ha_token_comment(at);
}

static size_t
string_length(const char *at)
{
	return ha_token_string(at) + ha_token_dollar_string(at);
}

/* The word has the length 0 at the end of the text. */
static Word
word_after(Word last)
{
	const char *at = last.at + last.length;

	while (blank_length(at) > 0)
		at += blank_length(at);
	if (*at == '\0' || string_length(at) > 0)
		return (Word){at, string_length(at)};
	return (Word){at, ha_token_word(at)};
}

bool
ha_redact_is_query(const char *sql)
{
	static const char *const keywords[] = {"select", "insert", "update", "delete", "merge",
										   "with",	 "values", "table",	 NULL};
	Word word = word_after((Word){sql, 0});

	while (*word.at == '(')
		word = word_after(word);
	return is_one_of(word, keywords);
}

HaRedaction
ha_redact_known_by_query_id(const char *sql, uint64_t query_id)
{
	Word word = word_after((Word){sql, 0});

	if (query_id == 0 || !ha_redact_is_query(sql))
		return HA_REDACT_UNCHECKED;
	while (word.length > 0 && *word.at != ';')
		word = word_after(word);
	if (word_after(word).length > 0)
		return HA_REDACT_UNCHECKED;
	return HA_REDACT_ANALYZED;
}

bool
ha_redact_is_name_at(const char *sql, size_t offset)
{
	static const char *const before_columns[] = {"select", "distinct", "returning", "where", "and", "or",
												 "on",	   "by",	   "having",	",",	 NULL};
	static const char *const before_tables[] = {"from", "into", "join", "only", "table", "update", "using", NULL};
	static const char *const comparisons[] = {"=", "<", ">", "is", "in", "like", "ilike", "between", NULL};
	Word before = {sql, 0};
	Word word = word_after(before);
	int depth = 0;

	while (word.length > 0 && word.at < sql + offset)
	{
		depth += (*word.at == '(' || *word.at == '[') - (*word.at == ')' || *word.at == ']');
		before = word;
		word = word_after(word);
	}
	if (word.at != sql + offset || string_length(word.at) > 0)
		return false;
	if (is_one_of(before, before_tables))
		return true;
	if (*word.at == '"')
		return false;
	while (*word_after(word).at == '.')
		word = word_after(word_after(word));
	return is_one_of(word_after(word), comparisons) || (depth == 0 && is_one_of(before, before_columns));
}

/* The grammar allows no value after these words, beside a dot, or before a parenthesis. */
static bool
must_be_name(const Word before[2], Word quoted)
{
	static const char *const before_names[] = {"add",		"analyze",		"as",		  "collate",
											   "column",	"concurrently", "constraint", "copy",
											   "database",	"drop",			"execute",	  "exists",
											   "from",		"index",		"into",		  "join",
											   "lock",		"only",			"prepare",	  "references",
											   "savepoint", "schema",		"sequence",	  "set",
											   "table",		"truncate",		"type",		  "update",
											   "vacuum",	"view",			".",		  ":",
											   NULL};
	const char *next = word_after(quoted).at;

	if ((next[0] == '.' && next[1] != '.') || next[0] == '(')
		return true;
	return is_one_of(before[0], before_names) && !ha_token_is(before[1].at, before[1].length, "distinct");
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

/* Returns the new length of the result, which leaves room for its closing zero. */
static size_t
append(char *result, size_t used, size_t size, Word word)
{
	if (word.length > size - 1 - used)
		word.length = size - 1 - used;
	memcpy(result + used, word.at, word.length);
	return used + word.length;
}

bool
ha_redact(const char *sql, HaRedaction known, char *result, size_t size)
{
	bool keeps_layout = known == HA_REDACT_NORMALIZED && ha_redact_is_query(sql);
	Word before[2] = {{sql, 0}, {sql, 0}}; /* The nearest word comes first. */
	Place place = AT_START;
	bool has_values = false;
	size_t used = 0;

	for (Word word = word_after(before[0]); word.length > 0 && used + 1 < size; word = word_after(word))
	{
		Word gap = {before[0].at + before[0].length, (size_t) (word.at - before[0].at) - before[0].length};
		bool is_setting = place == IN_VALUE && *word.at != ';';
		bool continues_setting = is_setting && has_values && result[used - 1] == '?';
		bool is_value;

		place = place_after(place, word.at, word.length);
		is_value = is_setting || string_length(word.at) > 0 ||
			(ha_token_is_digit(*word.at) && !(keeps_layout && place == AFTER_ORDINAL)) ||
			(*word.at == '"' && known == HA_REDACT_UNCHECKED && !must_be_name(before, word));
		before[1] = before[0];
		before[0] = word;
		if (continues_setting)
			continue;
		if (gap.length > 0 && !(keeps_layout && strspn(gap.at, HA_TOKEN_SPACE) == gap.length))
			gap = (Word){" ", 1};
		if (used > 0)
			used = append(result, used, size, gap);
		used = append(result, used, size, is_value ? (Word){"?", 1} : word);
		has_values |= is_value;
	}
	result[used] = '\0';
	return has_values;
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
