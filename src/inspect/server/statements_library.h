/*
 * statements_library.h: reads the library pg_stat_statements, in any database, with or without its extension.
 *
 * It uses the interface of version 1.9, which all later libraries keep for old extensions. The library itself hides the
 * statements of other roles from a caller without pg_read_all_stats.
 */
#ifndef HA_INSPECT_SERVER_STATEMENTS_LIBRARY_H
#define HA_INSPECT_SERVER_STATEMENTS_LIBRARY_H

#include "runtime/server/compat.h"

#include "access/attnum.h"

/* These are the columns of an entry that pg_haops uses. */
enum
{
	HA_PGSS_USER_ID,
	HA_PGSS_DATABASE_ID,
	HA_PGSS_TOPLEVEL,
	HA_PGSS_QUERY_ID,
	HA_PGSS_QUERY,
	HA_PGSS_PLAN_MS = 6,
	HA_PGSS_CALLS = 11,
	HA_PGSS_EXEC_MS,
	HA_PGSS_ROWS = 17,
	HA_PGSS_BLOCKS_HIT,
	HA_PGSS_BLOCKS_READ,
	HA_PGSS_BLOCKS_DIRTIED,
	HA_PGSS_TEMP_READ = 26,
	HA_PGSS_TEMP_WRITTEN,
	HA_PGSS_WAL_BYTES = 32
};

/* Is pg_stat_statements preloaded? */
extern bool ha_statements_are_counted(void);

/* Calls `each` for every entry that the caller may see. A text is in the encoding of its own database. */
extern void ha_statements_each(bool texts, void (*each)(const Datum *column, void *arg), void *arg);

/* Has this column of pg_stat_statements_info changed since it was *last? */
extern bool ha_statements_info_changed(AttrNumber column, int64 *last);

#endif
