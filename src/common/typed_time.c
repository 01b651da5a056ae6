/*
 * typed_time.c: see typed_time.h.
 */
#include "common/typed_time.h"

#include <string.h>
#include <time.h>

#include "common/clock.h"

#define DIGITS "0123456789"
#define AGO " ago"
#define REVERSED_MAX_US (6 * 3600 * HA_SECOND_US)
#define FORMS "write a time such as 03:10, \"yesterday 22:00\", \"2 hours ago\", \"in 1 hour\" or \"2026-12-24 03:10\""
#define AHEAD "in "

/* The second one is today. */
static const char *const day_names[] = {"yesterday", "today", "tomorrow", nullptr};

static bool
is_clock(const char *text)
{
	return text[strspn(text, " " DIGITS)] == ':';
}

static bool
ends_with_ago(const char *text)
{
	return strlen(text) > strlen(AGO) && strcmp(text + strlen(text) - strlen(AGO), AGO) == 0;
}

/* Returns the index of the name of a day at the beginning of the text, or -1. */
static int
named_day(const char *text)
{
	for (int i = 0; day_names[i] != nullptr; i++)
	{
		if (strncmp(text, day_names[i], strlen(day_names[i])) == 0)
			return i;
	}
	return -1;
}

/* This reads a time of day for the date that is `days` after the local date of base_us. */
[[nodiscard]] static bool
read_on_day(const char *clock, int64_t base_us, int days, int64_t *wall_us, HaFault *fault)
{
	time_t seconds = (time_t) (base_us / HA_SECOND_US);
	struct tm day = {};
	HaWords date;

	localtime_r(&seconds, &day);
	day.tm_mday += days;
	timegm(&day);
	(void) strftime(date.text, sizeof(date.text), "%Y-%m-%d", &day);
	return ha_moment_parse(ha_path("%s %s", date.text, clock[0] != '\0' ? clock : "00:00").text, wall_us, fault);
}

/* A length without "in" or "ago" goes in this direction, which is 1 or -1. */
[[nodiscard]] static bool
read_dated(const char *text, int64_t now_us, int direction, int64_t *wall_us, HaFault *fault)
{
	int day = named_day(text);
	HaPath length = ha_path("%s", text);
	HaUs distance_us = 0;

	if (day >= 0)
		return read_on_day(text + strlen(day_names[day]), now_us, day - 1, wall_us, fault);
	if (ends_with_ago(text))
	{
		length.text[strlen(text) - strlen(AGO)] = '\0';
		direction = -1;
	}
	else if (strncmp(text, AHEAD, strlen(AHEAD)) == 0)
	{
		length = ha_path("%s", text + strlen(AHEAD));
		direction = 1;
	}
	if (strcmp(text, "now") == 0 || ha_moment_parse_length(length.text, &distance_us))
	{
		*wall_us = now_us + direction * distance_us;
		return true;
	}
	if (strchr(text, ':') != nullptr)
		return ha_moment_parse(text, wall_us, fault);
	return ha_moment_parse(ha_path("%s 00:00", text).text, wall_us, HA_FAULT_IGNORED) ||
		ha_fault(fault, FORMS, "\"%.40s\" is not a valid time", text);
}

/* Another zone may be a day ahead or behind, so the search begins one day beyond. */
[[nodiscard]] static bool
read_nearest(const char *text, int64_t now_us, int direction, int64_t *wall_us, HaFault *fault)
{
	HaPath narrow = ha_moment_narrow(text);

	if (!is_clock(narrow.text))
		return read_dated(narrow.text, now_us, direction, wall_us, fault);
	for (int days = -1; days <= 2; days++)
	{
		if (read_on_day(narrow.text, now_us, days * direction, wall_us, HA_FAULT_IGNORED) &&
			(*wall_us - now_us) * direction >= 0)
			return true;
	}
	return ha_fault(fault, FORMS, "\"%.40s\" is not a valid time", narrow.text);
}

bool
ha_typed_time_past(const char *text, int64_t now_us, int64_t *wall_us, HaFault *fault)
{
	return read_nearest(text, now_us, -1, wall_us, fault);
}

bool
ha_typed_time_future(const char *text, int64_t now_us, int64_t *wall_us, HaFault *fault)
{
	return read_nearest(text, now_us, 1, wall_us, fault);
}

bool
ha_typed_time_end(const char *text, int64_t now_us, int64_t from_us, int64_t *wall_us, HaFault *fault)
{
	HaPath narrow = ha_moment_narrow(text);

	if (!is_clock(narrow.text))
		return read_dated(narrow.text, now_us, -1, wall_us, fault);
	return read_on_day(narrow.text, from_us, 0, wall_us, fault) &&
		(from_us - *wall_us < REVERSED_MAX_US || read_on_day(narrow.text, from_us, 1, wall_us, fault));
}

bool
ha_typed_time_include_day(const char *text, int64_t *wall_us, HaFault *fault)
{
	HaPath narrow = ha_moment_narrow(text);
	bool is_day = strchr(narrow.text, ':') == nullptr &&
		(named_day(narrow.text) >= 0 || strpbrk(narrow.text, "-/") != nullptr);

	return !is_day || read_on_day("", *wall_us, 1, wall_us, fault);
}

bool
ha_typed_time_is_meant(const char *text)
{
	HaPath narrow = ha_moment_narrow(text);
	size_t digits = strspn(narrow.text, " " DIGITS);

	if (digits > 0 && ends_with_ago(narrow.text))
		return true;
	return strchr(narrow.text, ':') != nullptr &&
		(named_day(narrow.text) >= 0 || (digits > 0 && strspn(narrow.text + digits, "-:/") > 0));
}
