/*
 * quantity.c: see quantity.h.
 */
#include "common/pure/quantity.h"

#include <string.h>

#define BLANKS " \t\r\n"
#define DIGITS "0123456789"
#define LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
#define QUANTITY_MAX 9e18

typedef struct Unit
{
	const char *names;
	int64_t factor;
} Unit;

static const Unit durations[] = {{"ms msec msecs millisecond milliseconds", 1},
								 {"s sec secs second seconds", 1000},
								 {"m min mins minute minutes", 60000},
								 {"h hr hrs hour hours", 3600000},
								 {"d day days", 86400000},
								 {"w week weeks", 604800000},
								 {NULL, 0}};

static const Unit sizes[] = {{"b byte bytes", 1},	{"k kb kib", 1 << 10},			{"m mb mib", 1 << 20},
							 {"g gb gib", 1 << 30}, {"t tb tib", INT64_C(1) << 40}, {NULL, 0}};

static const char *
skip_blanks(const char *at)
{
	return at + strspn(at, BLANKS);
}

static bool
is_one_of(const char *word, size_t length, const char *names)
{
	for (; *names != '\0'; names = skip_blanks(names + strcspn(names, " ")))
	{
		size_t same = 0;

		while (same < length && (word[same] | 0x20) == names[same])
			same++;
		if (same == length && length == strcspn(names, " "))
			return true;
	}
	return false;
}

/* Not strtod(), which follows the locale and takes "nan". Each reader returns what follows, or NULL. */
static const char *
read_number(const char *at, double *number)
{
	size_t whole = strspn(at, DIGITS);
	size_t fraction = at[whole] == '.' ? strspn(at + whole + 1, DIGITS) : 0;
	double place = 1;

	*number = 0;
	for (size_t i = 0; i < whole; i++)
		*number = *number * 10 + (at[i] - '0');
	for (size_t i = 1; i <= fraction; i++)
		*number += (at[whole + i] - '0') * (place /= 10);
	return whole + fraction > 0 ? at + whole + (fraction > 0) + fraction : NULL;
}

static const char *
read_term(const char *at, const Unit *unit, int64_t bare, double *value)
{
	size_t length;

	at = read_number(at, value);
	if (at == NULL)
		return NULL;
	at = skip_blanks(at);
	length = strspn(at, LETTERS);
	while (unit->names != NULL && !is_one_of(at, length, unit->names))
		unit++;
	*value *= (double) (*at == '\0' ? bare : unit->factor);
	return (*at == '\0' ? bare : unit->factor) != 0 ? skip_blanks(at + length) : NULL;
}

/* All three parts: 01:30 could be minutes or hours. */
static const char *
read_clock(const char *at, double *ms)
{
	*ms = 0;
	for (int i = 0; i < 3; i++)
	{
		double part = 0;

		at = read_number(at + (i > 0), &part);
		if (at == NULL || (i < 2 && *at != ':') || (i > 0 && part >= 60))
			return NULL;
		*ms = *ms * 60 + part * 1000;
	}
	return skip_blanks(at);
}

static const char *
finish(double value, int64_t *result)
{
	if (!(value <= QUANTITY_MAX))
		return "is too large";
	*result = (int64_t) (value + 0.5);
	return NULL;
}

const char *
ha_quantity_duration_ms(const char *text, int64_t unit_ms, int64_t *ms)
{
	const char *at = skip_blanks(text);
	double sum = 0;

	at += *at == '+';
	do
	{
		double term = 0;

		if (at[strspn(at, DIGITS ". ")] == 'M' && strspn(at + strspn(at, DIGITS ". "), LETTERS) == 1)
			return "is ambiguous: write min for minutes, or 30d for a month";
		at = at[strspn(at, DIGITS)] == ':' ? read_clock(at, &term) : read_term(at, durations, unit_ms, &term);
		sum += term;
		unit_ms = 0;
	} while (at != NULL && *at != '\0');
	return at != NULL ? finish(sum, ms) : "is not a duration such as 30s, 10min, 1.5h, 7d or 01:30:00";
}

const char *
ha_quantity_bytes(const char *text, int64_t unit, int64_t *bytes)
{
	double value = 0;
	const char *rest = read_term(skip_blanks(text), sizes, unit, &value);

	return rest != NULL && *rest == '\0' ? finish(value, bytes) : "is not a size such as 512kB, 16MB or 1.5GB";
}

const char *
ha_quantity_bool(const char *text, bool *value)
{
	const char *word = skip_blanks(text);
	size_t length = strspn(word, LETTERS DIGITS);
	bool on = is_one_of(word, length, "on true yes t y 1");

	if (*skip_blanks(word + length) != '\0' || !(on || is_one_of(word, length, "off false no f n 0")))
		return "is not on or off";
	*value = on;
	return NULL;
}
