/*
 * link.h: the link from an alert's notification to its period, and its statement, on the status page.
 *
 * It is made when the notification is sent, so that after a failover it leads to the new leader.
 */
#ifndef HA_NOTIFY_PURE_LINK_H
#define HA_NOTIFY_PURE_LINK_H

#include "notify/pure/notification.h"

/* Sets the link of each alert. `address` is like "https://db1:8008"; an empty one gives no links. */
extern void ha_link_batch(HaNotificationBatch *batch, const char *address, int64_t wall_us);

#endif
