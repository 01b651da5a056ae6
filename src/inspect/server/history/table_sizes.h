/*
 * table_sizes.h: records the sizes of the largest tables of every database, on a primary.
 *
 * A job measures a database that was written to, every pg_haops.health_interval as far as the jobs' share of the
 * processor allows. The history gets the tables that have changed most, and each hour the largest ones.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_TABLE_SIZES_H
#define HA_INSPECT_SERVER_HISTORY_TABLE_SIZES_H

#include "runtime/server/compat.h"

#include "lib/stringinfo.h"

/* Of the sampler, each second: stores the reply of a job, and posts the next one. */
extern void ha_table_sizes_poll(int64 now_ms);

/* The reply has the OID, the size, the schema and the name of each table, the largest first. */
extern PGDLLEXPORT void ha_table_sizes_job(StringInfo request, StringInfo reply);

#endif
