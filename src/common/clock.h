/*
 * clock.h: the only place that reads clocks.
 *
 * Leases and timeouts are measured with CLOCK_BOOTTIME and CLOCK_MONOTONIC (R9, R19), which do not jump when somebody
 * sets the time. The wall clock only appears in texts for people and decides nothing. Reading a clock takes some 20
 * ns.
 */
#ifndef HA_COMMON_CLOCK_H
#define HA_COMMON_CLOCK_H

#include "common/pure/types.h"

/* Both clocks, in microseconds. Never fails. */
extern HaNow ha_clock_now(void);

/* CLOCK_BOOTTIME alone, by which leases end: for what each commit does. */
extern HaUs ha_clock_boot_us(void);

/*
 * Microseconds since 1970 by the wall clock, for the texts of events; it may jump, and differs between
 * machines.
 */
extern int64_t ha_clock_wall_us(void);

#endif
