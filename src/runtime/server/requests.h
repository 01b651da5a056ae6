/*
 * requests.h: carries what operators ask for in SQL to the ha worker, and the answer back.
 *
 * An SQL function leaves its request in shared memory and waits. The ha worker treats it like a request of the
 * program.
 */
#ifndef HA_RUNTIME_SERVER_REQUESTS_H
#define HA_RUNTIME_SERVER_REQUESTS_H

#include "runtime/server/shmem.h"

/*
 * Of a backend: asks and waits. False when no answer came in time, or when too many are waiting. Can be interrupted,
 * by an error that it raises; the outcome is unknown then.
 */
extern bool ha_request_ask(const HaRequest *request, long timeout_ms, HaReply *reply);

/* Of the ha worker: the next request that waits, with a number of its own in it. */
extern bool ha_request_take(HaRequest *request);

/* Of the ha worker: the answer to a request that was taken. Others are not ours and are ignored. */
extern void ha_request_answer(const HaReply *reply);

/* Of the ha worker, when it begins: what another one took is lost. */
extern void ha_request_forget(void);

#endif
