/*
 * web_board.h: writes this server's board (web/board.h), which its web process reads. Nothing here waits.
 */
#ifndef HA_WEB_SERVER_WEB_BOARD_H
#define HA_WEB_SERVER_WEB_BOARD_H

#include "web/board.h"

/* In the postmaster, each time that shared memory has been set up. */
extern void ha_web_board_begin(void);

/* Of the ha worker. */
extern void ha_web_board_lease(HaUs until_us);
extern void ha_web_board_status(const HaStatus *status);
extern void ha_web_board_events(const HaEventList *events);

/* Of the sender worker without a cluster, which also writes the events. */
extern void ha_web_board_streams(const HaStreams *streams, bool starting);

/* Of the sampler. */
extern void ha_web_board_sheet(HaSampleId id, const HaSheet *sheet);

/* Of the sender worker, while no web process runs. Returns the descriptor for the next one, -1 = there is no board. */
extern int ha_web_board_lend(const HaWebSettings *settings);

#endif
