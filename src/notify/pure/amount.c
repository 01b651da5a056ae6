/*
 * amount.c: see amount.h.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "notify/pure/amount.h"

#define READABLE_MAX 1e18

HaUnit
ha_amount_unit(const char *name)
{
	static const char *const names[] = {"", "bytes", "seconds", "percent", "count"};
	HaUnit unit = name != NULL ? HA_UNIT_COUNT : HA_UNIT_NONE;

	while (unit > HA_UNIT_NONE && strcmp(names[unit], name) != 0)
		unit--;
	return unit;
}

/* With a decimal only where it says something. */
static void
add_rounded(HaText *text, double value, double exact_below, const char *word)
{
	char digits[32];
	int length = snprintf(digits, sizeof(digits), value < exact_below ? "%.1f" : "%.0f", value);

	if (length > 2 && strcmp(digits + length - 2, ".0") == 0)
		digits[length - 2] = '\0';
	ha_text_format(text, "%s%s", digits, word);
}

static void
add_bytes(HaText *text, double value)
{
	static const char *const words[] = {" B", " kB", " MB", " GB", " TB", " PB"};
	size_t step = 0;

	for (; value >= 1024 && step + 1 < sizeof(words) / sizeof(words[0]); step++)
		value /= 1024;
	add_rounded(text, value, 10, words[step]);
}

/* The two largest parts. */
static void
add_seconds(HaText *text, int64_t seconds, HaLanguage language)
{
	static const int64_t size[] = {86400, 3600, 60, 1};
	static const char *const words[][4] = {{"d", "h", "min", "s"}, {"天", "小时", "分钟", "秒"}};
	int step = 0;

	while (step < 3 && seconds < size[step])
		step++;
	ha_text_format(text, "%" PRId64 " %s", seconds / size[step], words[language][step]);
	if (step < 3 && seconds % size[step] >= size[step + 1])
		ha_text_format(text, " %" PRId64 " %s", seconds % size[step] / size[step + 1], words[language][step + 1]);
}

static void
add_count(HaText *text, double value, HaLanguage language)
{
	static const double size[][2] = {{1e9, 1e6}, {1e8, 1e4}};
	static const char *const words[][2] = {{" billion", " million"}, {" 亿", " 万"}};
	int step = value < size[language][0];

	if (value < size[language][1])
		add_rounded(text, value, 10, "");
	else
		add_rounded(text, value / size[language][step], 10, words[language][step]);
}

void
ha_amount_add(HaText *text, double value, HaUnit unit, HaLanguage language)
{
	if (unit == HA_UNIT_NONE || !(value > -READABLE_MAX && value < READABLE_MAX))
	{
		ha_text_format(text, "%g", value);
		return;
	}
	ha_text_add(text, value < 0 ? "-" : "");
	value = value < 0 ? -value : value;
	if (unit == HA_UNIT_BYTES)
		add_bytes(text, value);
	else if (unit == HA_UNIT_SECONDS)
		add_seconds(text, (int64_t) value, language);
	else if (unit == HA_UNIT_PERCENT)
		add_rounded(text, value, 100, " %");
	else
		add_count(text, value, language);
}
