/*
 * usage.h: carries the index counters of a database to pg_haops.database, which keeps them; see index_usage.sql.
 */
#ifndef HA_INSPECT_SERVER_INDEXES_USAGE_H
#define HA_INSPECT_SERVER_INDEXES_USAGE_H

#include "jobs/server/jobs.h"

/*
 * In a job: samples all members, and writes the request for ha_index_usage_keep_job(). `with_own`: this database has
 * tables of its own, whose rows are offered to pg_haops.database. The process ignores an installed extension
 * afterwards.
 */
extern void ha_index_usage_sample(StringInfo request, bool with_own, int32 limit_ms);

/* These run in pg_haops.database. */
extern PGDLLEXPORT void ha_index_usage_keep_job(StringInfo request, StringInfo reply);
extern PGDLLEXPORT void ha_index_usage_read_job(StringInfo request, StringInfo reply);

#endif
