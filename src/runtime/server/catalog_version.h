/*
 * catalog_version.h: which version of the extension's SQL objects the current database has.
 *
 * The library is upgraded first, so it must cope with older ones. All of this needs a transaction.
 */
#ifndef HA_RUNTIME_SERVER_CATALOG_VERSION_H
#define HA_RUNTIME_SERVER_CATALOG_VERSION_H

#include "runtime/server/compat.h"

/* This process uses the definitions that the library contains, whatever is installed; see embedded/embedded.h. */
extern bool ha_catalog_is_embedded;

/* Set then, for C code that would otherwise call a function of haops_internal by its OID; see embedded/call.h. */
extern Datum (*ha_catalog_embedded_value)(const char *function);

/* NULL if the extension is not installed, or is ignored. */
extern char *ha_catalog_version(void);

/* False if the extension is not installed. Code that needs an object names the version that introduced it. */
extern bool ha_catalog_is_older_than(const char *other);

/* Raises an error that names the remedy if the objects are of the first 1.0 release, or newer than the library. */
extern void ha_catalog_require_supported(void);

/* A copy of our row of pg_extension; NULL if there is none. */
extern HeapTuple ha_catalog_extension(void);

#endif
