/*
 * page_activity.h: /activity.json, from the stored history. These functions wait for the disk.
 */
#ifndef HA_WEB_PAGE_ACTIVITY_H
#define HA_WEB_PAGE_ACTIVITY_H

#include <jansson.h>

#include "activity/query.h"

/* Each adds its keys to the document. `period` has the directory, the times and the member. */
extern bool ha_page_add_chart(const HaActivityQuery *period, json_t *document, HaFault *fault);

/* Statement texts, users, applications and clients are only for the `trusted`. */
extern bool ha_page_add_rankings(const HaActivityQuery *period, bool trusted, json_t *document, HaFault *fault);

#endif
