/*
 * typed_time.h: reads a time as a person types it into a command.
 *
 * That is what ha_moment_parse() takes, a date alone, "today" or "yesterday" with or without a time, "now", "2h" or
 * "10 minutes ago". The three functions differ only in the day that they choose for a time of day such as 13:25.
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

/* Tells a time from a name, which may look like a date or a length: it has a time of day, or ends with "ago". */
extern bool ha_typed_time_is_meant(const char *text);

#endif
