/*
 * sender.h: decides what is sent to which channel, and when. Part of the sender worker.
 *
 * Events of the cluster come from the log of events, alerts from the alerts worker (outgoing.h), tests from
 * haops.test_alert(). The helper `pg_haops send` sends them (notifier.h). That a receiver confirmed an event, and that
 * a channel fails, is written to the log of events.
 */
#ifndef HA_NOTIFY_SERVER_SENDER_H
#define HA_NOTIFY_SERVER_SENDER_H

#include "status/pure/cluster_event.h"
#include "peer/pure/status.h"

/* Called once. Raises an error when there is no descriptor: the worker is restarted then. */
extern void ha_sender_start(uint64_t seed);

/* Ends the helper, and with it all requests. */
extern void ha_sender_stop(void);

/* A descriptor that never changes: readable when ha_sender_serve() should be called. */
extern int ha_sender_fd(void);

/* Has the directory of the channels read again, after a change of settings. */
extern void ha_sender_reload(void);

/*
 * Takes answers, and sends the next message of each channel when it is due. Never waits. Returns the milliseconds until
 * it should be called again at the latest.
 */
extern int ha_sender_serve(const HaStatus *status, HaEventLog log, const char *cluster, HaNow now);

#endif
