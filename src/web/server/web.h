/*
 * web.h: the server's side of the web process (web/web.h): its settings, and keeping it running.
 *
 * The web process is a child of the sender worker and ends with it, so it never outlives the server whose lease it
 * tells. While it gives up again and again, this member is not ready to lead; if it leads, people are told.
 */
#ifndef HA_WEB_SERVER_WEB_H
#define HA_WEB_SERVER_WEB_H

#include "status/pure/cluster_event.h"
#include "peer/pure/status.h"

/* In _PG_init. */
extern void ha_web_define(void);

/* Of the sender worker, every turn. Returns the milliseconds until it should be called again; -1 = no need by time. */
extern int ha_web_serve(HaNow now);

/* Of the same: tells the members by an event where this one's page is, whenever their log does not say so. */
extern void ha_web_announce(const HaStatus *status, HaEventLog log, HaNow now);

/* Where people find this server's page, such as "https://db1:8008"; empty if it serves none. May be palloc'd. */
extern const char *ha_web_page_address(const HaStatus *status);
extern bool ha_web_serves_page(void);

/* Is anything served that needs the sampler? */
extern bool ha_web_wants_samples(void);

/* Frees the port before this process exits. */
extern void ha_web_stop(void);

#endif
