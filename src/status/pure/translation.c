/*
 * translation.c: see translation.h.
 */
#include "status/pure/blocks.h"
#include "status/pure/readiness.h"
#include "status/pure/translation.h"

#include <stdio.h>
#include <string.h>

/* A message nests its cause, which may nest another. The limit bounds the work that a foreign text can cause. */
#define DEPTH_MAX 12

/* A message that was cut is recognized only by this many characters of its format, so that no other one is shown. */
#define CUT_MATCH_MIN 20

const HaTranslation *const ha_translations[] = {ha_translations_backup,
												ha_translations_command,
												ha_translations_common,
												ha_translations_doctor,
												ha_translations_inspect,
												ha_translations_member,
												ha_translations_notify,
												ha_translations_repair,
												ha_translations_settings,
												ha_translations_system,
												NULL};

typedef struct Span
{
	const char *start;
	const char *end;
	bool cut; /* The original went on after `end`. */
} Span;

/* This is how far a format and a text have been compared. */
typedef struct Match
{
	const char *format;
	const char *at;
	int literals;
	int count;
} Match;

typedef struct Arguments
{
	Span value[HA_TRANSLATION_ARGS_MAX];
	bool verbatim[HA_TRANSLATION_ARGS_MAX];
	int count;
	Span rest; /* This follows a format that is a prefix. */
} Arguments;

/* Returns the letter of the conversion that begins at `percent`. */
static const char *
conversion_letter(const char *percent)
{
	return percent + 1 + strspn(percent + 1, "0123456789.*-+ hlzj");
}

/* Returns the end of what a conversion other than %s has printed at `at`, which is `at` if that does not fit. */
static const char *
skip_number(char letter, const char *at, const char *end)
{
	const char *digits = letter == 'x' || letter == 'X' ? "0123456789abcdefABCDEF" :
		letter == 'f' || letter == 'g'					? "0123456789." :
														  "0123456789";
	const char *next = at < end && *at == '-' ? at + 1 : at;
	const char *first = next;

	if (letter == 'c')
		return at < end ? at + 1 : at;
	while (next < end && strchr(digits, *next) != NULL)
		next++;
	return next > first ? next : at;
}

/* Compares one character or one number of the format. A %s begins as empty, and `retry` can extend it later. */
static bool
match_next(Match *match, Match *retry, Span text, Arguments *args)
{
	const char *letter;
	const char *start = match->at;
	bool is_string;

	if (match->format[0] != '%' || match->format[1] == '%')
	{
		if (*match->format == '\0' || match->at == text.end || *match->format != *match->at)
			return false;
		match->format += *match->format == '%' ? 2 : 1;
		match->at++;
		match->literals++;
		return true;
	}
	letter = conversion_letter(match->format);
	if (*letter == '\0' || match->count == HA_TRANSLATION_ARGS_MAX)
		return false;
	is_string = *letter == 's' || *letter == 'm';
	if (!is_string && (match->at = skip_number(*letter, start, text.end)) == start)
		return false;
	args->verbatim[match->count] = !is_string || letter[1] == '"';
	args->value[match->count++] = (Span){start, match->at, false};
	match->format = letter + 1;
	if (is_string)
		*retry = *match;
	return true;
}

/*
 * Returns how many characters of the format itself the text has, or 0 if the format has not printed this text. Only
 * the last %s is ever extended, as in the usual matching of wildcards, so the time is not exponential.
 */
static int
match_format(const char *format, Span text, Arguments *args)
{
	Match match = {format, text.start, 0, 0};
	Match retry = {NULL, NULL, 0, 0};

	while (match.at != text.end || (*match.format != '\0' && !(text.cut && match.literals >= CUT_MATCH_MIN)))
	{
		if (*match.format == '\0' && match.format - format >= 2 && strcmp(match.format - 2, ": ") == 0)
			break;
		if (match_next(&match, &retry, text, args))
			continue;
		if (retry.format == NULL || retry.at == text.end)
			return 0;
		args->value[retry.count - 1].end = ++retry.at;
		match = retry;
	}
	args->count = match.count;
	args->rest = (Span){match.at, text.end, text.cut};
	if (match.count > 0 && args->value[match.count - 1].end == text.end)
		args->value[match.count - 1].cut = text.cut;
	return match.literals;
}

/* Of several formats that fit, the one that explains most of the text has printed it. */
static const HaTranslation *
find_translation(Span text, Arguments *args)
{
	const HaTranslation *found = NULL;
	int most = 0;

	for (const HaTranslation *const *list = ha_translations; *list != NULL; list++)
	{
		for (const HaTranslation *row = *list; row->english != NULL; row++)
		{
			Arguments tried;
			int literals = match_format(row->english, text, &tried);

			if (literals <= most)
				continue;
			most = literals;
			found = row;
			*args = tried;
		}
	}
	return found;
}

static void
add_span(HaText *text, Span span)
{
	char bytes[HA_TRANSLATION_SIZE];

	snprintf(bytes, sizeof(bytes), "%.*s", (int) (span.end - span.start), span.start);
	ha_text_add(text, bytes);
}

static bool
is_text(Span span, const char *text)
{
	size_t length = (size_t) (span.end - span.start);

	return text != NULL && strlen(text) == length && memcmp(span.start, text, length) == 0;
}

/* Messages quote blocks and reasons for "not ready", whose own tables have the Chinese. Returns NULL for others. */
static const char *
find_in_catalogs(Span text)
{
	/* A single word is a name, although one block is called by the name of its setting. */
	if (memchr(text.start, ' ', (size_t) (text.end - text.start)) == NULL)
		return NULL;
	for (uint32_t bit = 0; bit < HA_BLOCK_BITS; bit++)
	{
		if (is_text(text, ha_block_text(bit, HA_LANGUAGE_EN)))
			return ha_block_text(bit, HA_LANGUAGE_ZH);
	}
	for (HaReadiness readiness = 0; readiness < HA_READINESS_COUNT; readiness++)
	{
		if (is_text(text, ha_readiness_text(readiness, HA_LANGUAGE_EN)))
			return ha_readiness_text(readiness, HA_LANGUAGE_ZH);
	}
	return NULL;
}

static const char *const separators[][HA_LANGUAGE_COUNT] = {{"\n", "\n"}, {"; ", "；"}, {": ", "："}};
enum
{
	NEW_LINE,
	SEMICOLON,
	COLON,
	NO_SEPARATOR
};

/* Returns NULL if the message does not contain the separator. */
static const char *
find_separator(Span message, int kind)
{
	const char *at = strstr(message.start, separators[kind][HA_LANGUAGE_EN]);

	return at != NULL && at + strlen(separators[kind][HA_LANGUAGE_EN]) <= message.end ? at : NULL;
}

/* A message is split at its strongest separator, unless it is a name with a colon and one known message. */
static int
choose_separator(Span message)
{
	const char *colon = find_separator(message, COLON);
	const char *semicolon = find_separator(message, SEMICOLON);
	Arguments ignored;

	if (find_separator(message, NEW_LINE) != NULL)
		return NEW_LINE;
	if (semicolon == NULL)
		return colon != NULL ? COLON : NO_SEPARATOR;
	if (colon != NULL && colon < semicolon &&
		find_translation((Span){colon + 2, message.end, message.cut}, &ignored) != NULL)
		return COLON;
	return SEMICOLON;
}

/* NOLINTBEGIN(misc-no-recursion): messages nest, and DEPTH_MAX bounds the recursion. */

static bool add_chinese(HaText *text, Span message, int depth);

static void
add_row(HaText *text, const char *chinese, const Arguments *args, int depth)
{
	while (*chinese != '\0')
	{
		int index = chinese[0] == '%' && chinese[1] != '\0' ? chinese[1] - '1' : -1;
		bool is_argument = index >= 0 && index < HA_TRANSLATION_ARGS_MAX;
		size_t length = is_argument ? 2 : 1 + strcspn(chinese + 1, "%");

		if (!is_argument)
			add_span(text, (Span){chinese, chinese + length, false});
		else if (index >= args->count)
			ha_text_add(text, "...");
		else if (args->verbatim[index])
			add_span(text, args->value[index]);
		else
			(void) add_chinese(text, args->value[index], depth + 1);
		chinese += length;
	}
	if (args->rest.start != args->rest.end)
		(void) add_chinese(text, args->rest, depth + 1);
}

/* Returns whether any part of the message has a translation. */
static bool
add_chinese(HaText *text, Span message, int depth)
{
	Arguments args = {.count = 0};
	const HaTranslation known = {NULL, find_in_catalogs(message)};
	const HaTranslation *row = known.chinese != NULL ? &known :
		depth < DEPTH_MAX							 ? find_translation(message, &args) :
													   NULL;
	int kind = row == NULL && depth < DEPTH_MAX ? choose_separator(message) : NO_SEPARATOR;
	const char *separator = kind != NO_SEPARATOR ? find_separator(message, kind) : NULL;
	Span rest = {separator, message.end, message.cut};
	bool translated;

	if (row != NULL)
		add_row(text, row->chinese, &args, depth);
	else if (separator == NULL)
		add_span(text, message);
	if (separator == NULL)
		return row != NULL;
	translated = add_chinese(text, (Span){message.start, rest.start, false}, depth + 1);

	/* The format of an optional clause begins with its semicolon. */
	row = kind == SEMICOLON ? find_translation(rest, &args) : NULL;
	if (row != NULL && row->english[0] == ';')
	{
		add_row(text, row->chinese, &args, depth);
		return true;
	}
	ha_text_add(text, separators[kind][translated ? HA_LANGUAGE_ZH : HA_LANGUAGE_EN]);
	rest.start += strlen(separators[kind][HA_LANGUAGE_EN]);

	/* PostgreSQL puts two blanks after the severity of an error. */
	if (rest.start < rest.end && *rest.start == ' ')
	{
		ha_text_add(text, " ");
		rest.start++;
	}
	return add_chinese(text, rest, depth + 1) || translated;
}

/* NOLINTEND(misc-no-recursion) */

void
ha_translate(HaText *text, const char *message, HaLanguage language, bool cut)
{
	size_t length = strlen(message);

	if (language == HA_LANGUAGE_ZH && length < HA_TRANSLATION_SIZE)
		(void) add_chinese(text, (Span){message, message + length, cut}, 0);
	else
		ha_text_add(text, message);
}

HaTranslated
ha_translated(const char *message, HaLanguage language)
{
	HaTranslated translated;
	HaText text = ha_text(translated.text, sizeof(translated.text));

	ha_translate(&text, message, language, false);
	return translated;
}
