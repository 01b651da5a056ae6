/*
 * history_reader.h: builds /activity.json in a thread, so that health checks never wait for the disk.
 *
 * One period is read at a time. After a burst, reading gets a fifth of the time at most, whoever asks.
 */
#ifndef HA_WEB_HISTORY_READER_H
#define HA_WEB_HISTORY_READER_H

#include <jansson.h>

#include "web/period.h"
#include "web/web_settings.h"

/*
 * Never waits; for the main thread only. Returns a new reference to the document, which has the key "error" if reading
 * failed, or NULL: ask again.
 */
extern json_t *ha_history_reader_poll(const HaWebSettings *settings, const HaPeriod *period);

#endif
