/*
 * typed_time.h: reads a time as a person types it into a command.
 *
 * That is what ha_moment_parse() takes, a date alone, "yesterday", "today" or "tomorrow" with or without a time, "now",
 * "2h", "10 minutes ago" or "in 10 minutes". The readers differ in the day that they choose for a time such as 13:25.
 */
#ifndef HA_COMMON_TYPED_TIME_H
#define HA_COMMON_TYPED_TIME_H

#include "common/moment.h"

/* A time of day is the latest one up to now. */
[[nodiscard]] extern bool ha_typed_time_past(const char *text, int64_t now_us, int64_t *wall_us, HaFault *fault);

/* A time of day is the next one. */
[[nodiscard]] extern bool ha_typed_time_future(const char *text, int64_t now_us, int64_t *wall_us, HaFault *fault);

/* A time of day ends the period that begins at from_us. From 23:00 to 01:00 is a night; 04:00 to 03:00 is empty. */
[[nodiscard]] extern bool
ha_typed_time_end(const char *text, int64_t now_us, int64_t from_us, int64_t *wall_us, HaFault *fault);

/* If the text, which was read as *wall_us, names only a day, this moves the time to the end of that day. */
[[nodiscard]] extern bool ha_typed_time_include_day(const char *text, int64_t *wall_us, HaFault *fault);

/* Tells a time from a name, which may look like a date or a length: it has a time of day, or ends with "ago". */
extern bool ha_typed_time_is_meant(const char *text);

#endif
