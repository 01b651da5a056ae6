/*
 * schedule.h: lets a switchover or a drill wait for the time of its option --at.
 *
 * The command itself waits, so nothing is stored, and the end of the command cancels the operation.
 */
#ifndef HA_OPERATE_SCHEDULE_H
#define HA_OPERATE_SCHEDULE_H

#include "operate/reach.h"

/* The time must be in the future. A time of day without a date means its next occurrence. */
[[nodiscard]] extern bool ha_schedule_read(const char *text, int64_t *at_us, HaFault *fault);

/* This function waits until that wall time. It fails on a machine that has slept past the time. */
[[nodiscard]] extern bool ha_schedule_await(HaReach *reach, int64_t at_us, HaFault *fault);

#endif
