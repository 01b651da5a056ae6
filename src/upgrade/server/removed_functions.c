/*
 * removed_functions.c: the C functions that only catalogs name which are too old for this library.
 *
 * PostgreSQL looks a symbol up before we can refuse the catalog. Without these, it would report a missing function
 * instead of the remedy, and pg_upgrade could not carry such a catalog over.
 */
#include "runtime/server/compat.h"

#include "pgtools/schema.h"
#include "runtime/server/sql_function.h"

#define REMOVED_FUNCTION(name) \
	HA_SQL_FUNCTION(name); \
	Datum name(PG_FUNCTION_ARGS) \
	{ \
		elog(ERROR, HA_SCHEMA_TOO_OLD); \
	}

REMOVED_FUNCTION(ha_api_known_blocking_s)
REMOVED_FUNCTION(ha_api_standby_samples)
