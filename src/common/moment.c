/*
 * moment.c: see moment.h.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <time.h>

#include "common/files.h"
#include "common/moment.h"
#include "common/path.h"
#include "common/pure/quantity.h"

#define SECOND_US INT64_C(1000000)
#define FORM "write the time as 2026-12-24 18:30:00+08, or with a time zone such as Asia/Shanghai"
#define LENGTH_MAX_US (3660 * 86400 * SECOND_US)

static bool
same_reading(const struct tm *a, const struct tm *b)
{
	return a->tm_year == b->tm_year && a->tm_mon == b->tm_mon && a->tm_mday == b->tm_mday && a->tm_hour == b->tm_hour &&
		a->tm_min == b->tm_min;
}

/* How often this machine's clock has shown it, with that abbreviation unless it is empty. */
static int
local_readings(const struct tm *parts, const char *abbreviation, time_t *seconds)
{
	int count = 0;

	for (int summer = 0; summer <= 1; summer++)
	{
		struct tm tried = *parts;
		time_t found;

		tried.tm_isdst = summer;
		found = mktime(&tried);
		if (same_reading(&tried, parts) && (count == 0 || found != *seconds) &&
			(abbreviation[0] == '\0' || strcasecmp(tried.tm_zone, abbreviation) == 0))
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
	const char *at = strptime(text, text[strspn(text, " 0123456789")] == '/' ? " %Y/%m/%d" : " %Y-%m-%d", parts);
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

/* +8, +08, +0530, +5:30 */
static bool
read_offset(const char *zone, long *seconds)
{
	struct tm parts = {0};
	bool one_digit = zone[0] != '\0' && strspn(zone + 1, "0123456789") == 1;
	HaPath padded = ha_path("%c0%s", zone[0], one_digit ? zone + 1 : "");
	const char *rest = strptime(one_digit ? padded.text : zone, "%z", &parts);

	*seconds = parts.tm_gmtoff;
	return (rest != NULL && *rest == '\0') || strcasecmp(zone, "UTC") == 0 || strcasecmp(zone, "GMT") == 0;
}

/* CET and EST are files there, too, but a log means their offsets. */
static bool
is_zone_name(const char *zone)
{
	HaPath path = ha_path("%s/%s", getenv("TZDIR") != NULL ? getenv("TZDIR") : "/usr/share/zoneinfo", zone);

	return (strlen(zone) > 3 || strcmp(zone, "PRC") == 0) && isupper((unsigned char) zone[0]) &&
		strchr(zone, '.') == NULL && ha_files_exists(path.text) && !ha_files_is_directory(path.text);
}

static int
readings_in(const char *zone, const struct tm *parts, time_t *seconds)
{
	const char *own = getenv("TZ");
	HaPath saved = ha_path("%s", own != NULL ? own : "");
	int count;

	setenv("TZ", zone, 1);
	count = local_readings(parts, "", seconds);
	if (own != NULL)
		setenv("TZ", saved.text, 1);
	else
		unsetenv("TZ");
	tzset();
	return count;
}

static bool
parse(const char *text, bool zone_names, int64_t *wall_us, HaFault *fault)
{
	struct tm parts = {0};
	int64_t fraction_us = 0;
	const char *rest = read_clock(text, &parts, &fraction_us);
	size_t length = rest != NULL ? strcspn(rest, " \t\r\n") : 0;
	char zone[64];
	time_t seconds = 0;
	long offset;
	int count = 1;

	if (rest == NULL || length >= sizeof(zone) || rest[length + strspn(rest + length, " \t\r\n")] != '\0')
		return ha_fault(fault, FORM, "\"%.40s\" is not a valid time", text);
	snprintf(zone, sizeof(zone), "%.*s", (int) length, rest);
	if (read_offset(zone, &offset))
		seconds = timegm(&parts) - offset;
	else if (zone_names && is_zone_name(zone))
		count = readings_in(zone, &parts, &seconds);
	else if ((count = local_readings(&parts, zone, &seconds)) == 0 && zone[0] != '\0')
		return ha_fault(fault, FORM,
						"time zone \"%s\" is unknown or ambiguous, and is not this machine's time zone at "
						"the specified time",
						zone);
	if (count != 1)
		return ha_fault(fault, FORM,
						count == 0 ? "time \"%.40s\" does not occur in %s" :
									 "time \"%.40s\" is ambiguous: it occurs twice in %s",
						text, zone[0] != '\0' ? zone : "this machine's time zone");
	*wall_us = seconds * SECOND_US + fraction_us;
	return true;
}

HaPath
ha_moment_narrow(const char *text)
{
	static const char *const wide[][2] = {{"：", ":"}, {"－", "-"}, {"／", "/"}, {"＋", "+"}, {"　", " "}};
	HaPath narrow = ha_path("%s", text);

	for (size_t i = 0; i < sizeof(wide) / sizeof(wide[0]); i++)
	{
		for (char *at; (at = strstr(narrow.text, wide[i][0])) != NULL;)
		{
			const char *rest = at + strlen(wide[i][0]);

			at[0] = wide[i][1][0];
			memmove(at + 1, rest, strlen(rest) + 1);
		}
	}
	return narrow;
}

bool
ha_moment_parse(const char *text, int64_t *wall_us, HaFault *fault)
{
	return parse(text, true, wall_us, fault);
}

bool
ha_moment_parse_offset(const char *text, int64_t *wall_us, HaFault *fault)
{
	return parse(text, false, wall_us, fault);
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
	HaPath narrow = ha_moment_narrow(text);
	const char *rest = strptime(narrow.text, isdigit((unsigned char) text[0]) ? "%H:%M" : "%a %H:%M", &wanted);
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
	int64_t ms = 0;

	if (ha_quantity_duration_ms(text, 0, &ms) != NULL || ms == 0 || ms > LENGTH_MAX_US / HA_US_PER_MS)
		return false;
	*us = ms * HA_US_PER_MS;
	return true;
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
