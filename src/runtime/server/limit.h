/*
 * limit.h: ends what runs within a statement after a time, as if the user had cancelled it.
 *
 * This also ends a wait for a lock. Within a limit the outer one alone counts. The caller catches the error in a
 * subtransaction, and tells it from a cancel of the user with ha_limit_was().
 */
#ifndef HA_RUNTIME_SERVER_LIMIT_H
#define HA_RUNTIME_SERVER_LIMIT_H

#include "runtime/server/compat.h"

extern void ha_limit_begin(int32 limit_ms);

/* How many limits there are around the caller: to be asked before a limit begins, and given back at its end. */
extern int ha_limit_depth(void);

/* To be called on the way of an error, too; a second call does nothing. */
extern void ha_limit_end(int before);

/* True once the limit has passed, until the next one begins. */
extern bool ha_limit_passed(void);

/*
 * To be called with an error that was caught and whose subtransaction is rolled back. True when the limit raised it.
 * What is meant for the whole statement, a cancel of the user's, is thrown again.
 */
extern bool ha_limit_was(ErrorData *error);

#endif
