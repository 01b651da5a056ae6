/*
 * call.h: carries out a call of a function that the install script defines in C or in SQL.
 */
#ifndef HA_RUNTIME_SERVER_EMBEDDED_CALL_H
#define HA_RUNTIME_SERVER_EMBEDDED_CALL_H

#include "runtime/server/embedded/script.h"

/*
 * `carrier` is the call of the carrier (marker.h), whose first `count` arguments are the function's. If its result type
 * is record[], the result has all rows; otherwise it is the function's scalar result.
 */
extern Datum ha_embedded_call(HaScriptFunction *function, FunctionCallInfo carrier, int count);

/* Calls a function of haops_internal that is in SQL, has no parameters, and does not return NULL. */
extern Datum ha_embedded_value(const char *name);

#endif
