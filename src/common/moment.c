/*
 * moment.c: see moment.h.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "common/moment.h"

#define SECOND_US INT64_C(1000000)
#define LENGTH_MAX_US (3660 * 86400 * SECOND_US)

static bool
same_reading(const struct tm *a, const struct tm *b)
{
	return a->tm_year == b->tm_year && a->tm_mon == b->tm_mon && a->tm_mday == b->tm_mday && a->tm_hour == b->tm_hour &&
		a->tm_min == b->tm_min;
}

/* How often this machine's clock has shown it. */
static int
local_readings(const struct tm *parts, time_t *seconds)
{
	int count = 0;

	for (int summer = 0; summer <= 1; summer++)
	{
		struct tm tried = *parts;
		time_t found;

		tried.tm_isdst = summer;
		found = mktime(&tried);
		if (same_reading(&tried, parts) && (count == 0 || found != *seconds))
		{
			*seconds = found;
			count++;
		}
	}
	return count;
}

/* Returns what follows the time; NULL when there is none. */
static const char *
read_clock(const char *text, struct tm *parts, int64_t *fraction_us)
{
	const char *at = strptime(text, "%Y-%m-%d", parts);
	struct tm checked;

	at = at != NULL && (*at == ' ' || *at == 'T') ? strptime(at + 1, "%H:%M", parts) : NULL;
	if (at != NULL && *at == ':')
		at = strptime(at, ":%S", parts);
	if (at != NULL && *at == '.')
	{
		for (int64_t unit = SECOND_US / 10; isdigit((unsigned char) *++at); unit /= 10)
			*fraction_us += unit * (*at - '0');
	}
	checked = *parts;
	return at != NULL && timegm(&checked) > 0 && same_reading(&checked, parts) ? at + strspn(at, " ") : NULL;
}

bool
ha_moment_parse(const char *text, int64_t *wall_us, HaFault *fault)
{
	static const char form[] = "write it as 2026-12-24 18:30:00+08";
	struct tm parts = {0};
	struct tm zone = {0};
	int64_t fraction_us = 0;
	const char *rest = read_clock(text, &parts, &fraction_us);
	time_t seconds = 0;

	if (rest != NULL && *rest == '\0')
	{
		int count = local_readings(&parts, &seconds);

		if (count != 1)
			return ha_fault(fault, form, "the clocks of this machine's time zone showed %.40s %s", text,
							count == 0 ? "never" : "twice");
	}
	else if (rest != NULL && (strcmp(rest, "UTC") == 0 || ((rest = strptime(rest, "%z", &zone)) != NULL && !*rest)))
		seconds = timegm(&parts) - zone.tm_gmtoff;
	else
		return ha_fault(fault, form, "\"%.40s\" is no time", text);
	*wall_us = seconds * SECOND_US + fraction_us;
	return true;
}

static HaWords
print(int64_t wall_us, bool exact)
{
	time_t seconds = (time_t) (wall_us / SECOND_US);
	struct tm parts = {0};
	HaWords words;
	size_t used;

	localtime_r(&seconds, &parts);
	used = strftime(words.text, 24, "%Y-%m-%d %H:%M:%S", &parts);
	if (exact)
		used += (size_t) snprintf(words.text + used, 10, ".%06u", (unsigned) ((uint64_t) wall_us % SECOND_US));
	strftime(words.text + used, sizeof(words.text) - used, "%z", &parts);
	if (parts.tm_gmtoff % 3600 == 0)
		words.text[used + 3] = '\0';
	return words;
}

HaWords
ha_moment_text(int64_t wall_us)
{
	return print(wall_us, false);
}

HaWords
ha_moment_exact(int64_t wall_us)
{
	return print(wall_us, true);
}

HaWords
ha_moment_id(int64_t wall_us)
{
	time_t seconds = (time_t) (wall_us / SECOND_US);
	struct tm parts = {0};
	HaWords words;

	gmtime_r(&seconds, &parts);
	strftime(words.text, sizeof(words.text), "%Y%m%dT%H%M%SZ", &parts);
	return words;
}

bool
ha_moment_parse_weekly(const char *text, int64_t now_us, int64_t *wall_us)
{
	time_t now = (time_t) (now_us / SECOND_US);
	struct tm wanted = {0};
	const char *rest = strptime(text, isdigit((unsigned char) text[0]) ? "%H:%M" : "%a %H:%M", &wanted);
	struct tm today = {0};

	localtime_r(&now, &today);
	for (int back = (today.tm_wday - wanted.tm_wday + 7) % 7; rest != NULL && *rest == '\0' && back < 14; back += 7)
	{
		struct tm parts = {.tm_year = today.tm_year,
						   .tm_mon = today.tm_mon,
						   .tm_mday = today.tm_mday - back,
						   .tm_hour = wanted.tm_hour,
						   .tm_min = wanted.tm_min,
						   .tm_isdst = -1};

		*wall_us = mktime(&parts) * SECOND_US;
		if (*wall_us <= now_us)
			break;
	}
	return rest != NULL && *rest == '\0';
}

bool
ha_moment_parse_length(const char *text, HaUs *us)
{
	static const struct
	{
		const char *name;
		HaUs us;
	} units[] = {{"ms", 1000},
				 {"s", SECOND_US},
				 {"min", 60 * SECOND_US},
				 {"h", 3600 * SECOND_US},
				 {"d", 86400 * SECOND_US}};
	char *unit;
	long long number = strtoll(text, &unit, 10);

	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
	{
		if (number > 0 && number <= LENGTH_MAX_US / units[i].us && strcmp(unit + strspn(unit, " "), units[i].name) == 0)
		{
			*us = number * units[i].us;
			return true;
		}
	}
	return false;
}

HaWords
ha_moment_length(HaUs us)
{
	double seconds = (double) us / SECOND_US;
	HaWords words;

	if (seconds < 120)
		snprintf(words.text, sizeof(words.text), "%.1f s", seconds);
	else
		snprintf(words.text, sizeof(words.text), seconds < 7200 ? "%.0f min" : "%.1f h",
				 seconds / (seconds < 7200 ? 60 : 3600));
	return words;
}

HaWords
ha_moment_size(uint64_t bytes)
{
	static const char *const units[] = {"bytes", "kB", "MB", "GB", "TB", "PB", "EB"};
	double size = (double) bytes;
	size_t unit = 0;
	HaWords words;

	for (; size >= 1024; unit++)
		size /= 1024;
	snprintf(words.text, sizeof(words.text), "%.*f %s", unit > 0 && size < 10, size, units[unit]);
	return words;
}
