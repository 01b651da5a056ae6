/*
 * moment.h: times, lengths of time and sizes as people write and read them. Times are microseconds since 1970.
 */
#ifndef HA_COMMON_MOMENT_H
#define HA_COMMON_MOMENT_H

#include "common/pure/types.h"
#include "common/fault.h"
#include "common/path.h"

/* Returned by value, so that it can stand in the arguments of a format. */
typedef struct HaWords
{
	char text[48];
} HaWords;

/*
 * "2026-12-24 18:30", with seconds and their fraction if wanted, and with "Z", "UTC", "+08" or "+05:30". Without a zone
 * it is this machine's time, and refused when the clocks there showed it twice or never. The zone may also be a name
 * such as Asia/Shanghai, or the abbreviation that this machine's zone had then, as in the server's log.
 */
extern bool ha_moment_parse(const char *text, int64_t *wall_us, HaFault *fault);

/* Replaces the full-width signs that a Chinese keyboard gives, as in 13：25. */
extern HaPath ha_moment_narrow(const char *text);

/* As ha_moment_parse(), but without names of zones, which change the environment: for threads. */
extern bool ha_moment_parse_offset(const char *text, int64_t *wall_us, HaFault *fault);

/* In this machine's zone, with the offset: to the second, and to the microsecond. PostgreSQL reads both. */
extern HaWords ha_moment_text(int64_t wall_us);
extern HaWords ha_moment_exact(int64_t wall_us);

/* "20261224T103000Z" */
extern HaWords ha_moment_id(int64_t wall_us);

/* The last moment, up to now_us, at which this machine's clock showed "Sun 01:00" or the like; a day is optional. */
extern bool ha_moment_parse_weekly(const char *text, int64_t now_us, int64_t *wall_us);

/* A duration with its unit (common/pure/quantity.h), above zero; ten years at the most. */
extern bool ha_moment_parse_length(const char *text, HaUs *us);

/* "0.4 s", "12 min"; "331 MB" */
extern HaWords ha_moment_length(HaUs us);
extern HaWords ha_moment_size(uint64_t bytes);

#endif
