/*
 * error_hook.h: reports the error of a backend for the history, without the values in its message.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_ERROR_HOOK_H
#define HA_INSPECT_SERVER_HISTORY_ERROR_HOOK_H

#include "runtime/server/compat.h"

/* Of emit_log_hook. Takes no lock, and reads no catalog. */
extern void ha_error_hook_report(const ErrorData *error);

#endif
