/*
 * events.h: fills in the records that tests lay out by hand.
 */
#ifndef HA_TEST_UNIT_SUPPORT_EVENTS_H
#define HA_TEST_UNIT_SUPPORT_EVENTS_H

#include "status/pure/event_decode.h"

/* As if only this text had been stored. The record's kind must be set. */
static inline void
set_stored_text(HaEventRecord *record, const char *text)
{
	record->code = HA_EV_UNKNOWN;
	ha_event_set_text(record, text);
	ha_event_decode(record);
}

#endif
