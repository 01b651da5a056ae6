/*
 * recorder.h: keeps the activity history of this server: the sampler records it, the monitor maintains it.
 *
 * Intervals end at multiples of their length by the wall clock, so that members and round periods agree.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_RECORDER_H
#define HA_INSPECT_SERVER_HISTORY_RECORDER_H

#include "runtime/server/compat.h"

#include "web/pure/sheet.h"

/* Of the sampler, outside a transaction. Does what is due; returns the milliseconds until the next call. */
extern int ha_recorder_turn(void);

/* Of the sampler: the latest load, as the sheet of HA_SAMPLE_LOAD. */
extern void ha_recorder_load(HaSheet *sheet);

/* Of the monitor, each turn. Standbys are asked in `database`; NULL = none has this version of the extension. */
extern void ha_recorder_maintain(const char *database);

#endif
