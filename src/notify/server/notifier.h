/*
 * notifier.h: the sender worker's side of its helper, which sends notifications (notify/notifier): keeps it running,
 * asks it, and gives up on it when it does not answer. Nothing here waits.
 */
#ifndef HA_NOTIFY_SERVER_NOTIFIER_H
#define HA_NOTIFY_SERVER_NOTIFIER_H

#include "runtime/server/compat.h"

#include "notify/notifier.h"

/* Once in the process. Raises an error when there is no descriptor: the worker is restarted then. */
extern void ha_notifier_start(void);
extern void ha_notifier_stop(void);

/* One descriptor for the whole life: readable when ha_notifier_answer() should be called. */
extern int ha_notifier_fd(void);

/* Keeps the helper running. True when one has ended: no request before this moment will be answered. */
extern bool ha_notifier_serve(HaNow now);

/* True when the helper takes a request now. */
extern bool ha_notifier_ready(void);

/* Milliseconds until ha_notifier_serve() should be called at the latest; -1 = no need by time. */
extern int ha_notifier_wait_ms(HaNow now);

/*
 * Asks the helper, and fills in number and directory. Returns the number, 0 when it could not be asked. The helper is
 * killed when it has not answered after `limit_ms`.
 */
extern uint64 ha_notifier_ask(HaNotifierRequest *request, int limit_ms, HaNow now);

/* The next answer; false when there is none. */
extern bool ha_notifier_answer(HaNotifierAnswer *answer);

/* Why there is no helper; NULL = there is one. */
extern const char *ha_notifier_trouble(void);

#endif
