/*
 * sql_function.h: declares a C function that the extension's SQL calls.
 *
 * A database can still have the catalog of a release that this library no longer serves. That catalog may declare a
 * function with other arguments or columns, so a call could crash the server. PostgreSQL asks for a function's info
 * record once in each session, before the first call, and ours refuses such a catalog. The calls cost nothing more.
 */
#ifndef HA_RUNTIME_SERVER_SQL_FUNCTION_H
#define HA_RUNTIME_SERVER_SQL_FUNCTION_H

#include "runtime/server/compat.h"

#include "fmgr.h"

/* This replaces PG_FUNCTION_INFO_V1(). */
#define HA_SQL_FUNCTION(name) \
	extern PGDLLEXPORT const Pg_finfo_record *pg_finfo_##name(void); \
	const Pg_finfo_record *pg_finfo_##name(void) \
	{ \
		return ha_sql_function_info(); \
	} \
	extern PGDLLEXPORT Datum name(PG_FUNCTION_ARGS)

extern const Pg_finfo_record *ha_sql_function_info(void);

#endif
