/*
 * event_decode.h: recovers code and arguments from an event's stored form. No other code reads that text.
 *
 * These formats have only the text: the seals for witnesses, the spool, requests to `pg_haops send`,
 * the files "rejoined" and "requests", and the reports of drills. Call this where they are read.
 */
#ifndef HA_STATUS_PURE_EVENT_DECODE_H
#define HA_STATUS_PURE_EVENT_DECODE_H

#include "status/pure/event_catalog.h"

/* Leaves a record with a valid code alone. Otherwise the first row that matches counts; without one, HA_EV_UNKNOWN. */
extern void ha_event_decode(HaEventRecord *record);

extern HaEventRecord ha_event_from_text(uint32_t kind, HaSeverity severity, const char *text);

#endif
