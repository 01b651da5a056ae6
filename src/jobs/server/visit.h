/*
 * visit.h: how a backend has a function run in another database, and waits for its reply.
 *
 * Unlike the jobs of jobs.h, a visit has a worker of its own, so it delays no rule, and needs no preloading.
 */
#ifndef HA_JOBS_SERVER_VISIT_H
#define HA_JOBS_SERVER_VISIT_H

#include "jobs/server/jobs.h"

/*
 * Runs the HaJobFunction of this name, and raises its error if it has one. The visit is ended, with an error, after
 * limit_ms, or when somebody wants to drop, rename or copy the database. The caller checks privileges.
 */
extern StringInfo ha_visit(Oid database, const char *function, StringInfo request, int32 limit_ms);

extern PGDLLEXPORT void ha_worker_visit_main(Datum arg);

#endif
