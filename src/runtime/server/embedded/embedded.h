/*
 * embedded.h: runs queries on the views and functions of pg_haops in a database that does not have them.
 *
 * The library contains the install script. A query's text is expanded: each view becomes a subquery, and each function
 * a call that this module carries out. So nothing is written to the database, and each definition exists once.
 * docs/internals/embedded.md describes the method and what it cannot do.
 *
 * This is for short-lived workers only: once begun, it holds until the process ends.
 */
#ifndef HA_RUNTIME_SERVER_EMBEDDED_EMBEDDED_H
#define HA_RUNTIME_SERVER_EMBEDDED_EMBEDDED_H

#include "runtime/server/compat.h"

/* From now on this process ignores an installed extension. It must be called outside the sandbox (sandbox.h). */
extern void ha_embedded_begin(void);

/*
 * The text that SPI can run in place of this query; the query itself before ha_embedded_begin(). It needs a
 * transaction, and raises an error for an object that only an installed extension has.
 */
extern const char *ha_embedded_expand(const char *query);

/*
 * Gives a function of haops_internal a fixed result, for what only another database knows. `rows` is a JSON array with
 * an object for each row, whose keys are the function's OUT parameters.
 */
extern void ha_embedded_supply(const char *function, const char *rows);

#endif
