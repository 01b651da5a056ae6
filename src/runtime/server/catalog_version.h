/*
 * catalog_version.h: which version of the extension's SQL objects the current database has.
 *
 * The library is upgraded first, so it also serves the objects of the last release. It refuses older ones until they
 * are updated. All of this needs a transaction.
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

typedef enum HaCatalogAge
{
	HA_CATALOG_ABSENT, /* or ignored */
	HA_CATALOG_TOO_OLD,
	HA_CATALOG_LAST_RELEASE,
	HA_CATALOG_CURRENT,
	HA_CATALOG_TOO_NEW
} HaCatalogAge;

extern HaCatalogAge ha_catalog_age(void);
extern bool ha_catalog_needs_update(void);

/* These raise an error that names the remedy. The second also refuses objects that are newer than the library. */
extern void ha_catalog_refuse_too_old(void);
extern void ha_catalog_require_supported(void);

/* A copy of our row of pg_extension; NULL if there is none. */
extern HeapTuple ha_catalog_extension(void);

#endif
