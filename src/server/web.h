/*
 * web.h: the server's side of the web process (drive/web.h): its settings, and keeping it running.
 *
 * The web process is a child of the sender worker and ends with it, so it never outlives the server whose lease it
 * tells.
 */
#ifndef HA_SERVER_WEB_H
#define HA_SERVER_WEB_H

#include "core/types.h"

/* In _PG_init. */
extern void ha_web_define(void);

/* Of the sender worker, every turn. Returns the milliseconds until it should be called again; -1 = no need by time. */
extern int ha_web_serve(HaNow now);

#endif
