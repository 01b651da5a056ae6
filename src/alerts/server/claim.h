/*
 * claim.h: notifications on their way from the table to the sender, and answers on their way back. Part of the
 * leader's alerts worker.
 *
 * A notification is claimed in one transaction, sent by the sender without any transaction, and its answer is recorded
 * in another one. When the answer is lost, the notification is claimed again, with the same id: it is sent at least
 * once.
 */
#ifndef HA_ALERTS_SERVER_CLAIM_H
#define HA_ALERTS_SERVER_CLAIM_H

#include "runtime/server/compat.h"

/*
 * Records answers, and claims what is due for channels that can take a request soon, in transactions of its own.
 * Returns the milliseconds until it should be called again at the latest, -1 = not by time.
 */
extern int ha_alert_claim(const char *node);

/* Called once when this server becomes the leader: queues what the previous leader had claimed. */
extern void ha_alert_reclaim(void);

/* Is the answer to a message still to be recorded? */
extern bool ha_alert_is_sending(void);

#endif
