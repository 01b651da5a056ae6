/*
 * watch.h: measures the executions of the statements that the sampler asks for (board.h), as auto_explain does.
 *
 * A watch lasts from the start of the statement's executor until that is freed, so it also ends with an error or a
 * cancellation. The statements that it runs through functions and triggers are measured too. Only memory is read,
 * and a watch that lacks memory is given up, so no statement fails because it is watched.
 */
#ifndef HA_INSPECT_SERVER_WATCH_WATCH_H
#define HA_INSPECT_SERVER_WATCH_WATCH_H

extern void ha_watch_install(void);

#endif
