/*
 * scheduler.h: publishes the list of databases, and runs the jobs that clients post (jobs.h), one at a time.
 *
 * It runs in the monitor worker, and reads nothing but pg_database. Every job reports whether its database has the
 * extension; a database that gets no job is looked at once in a while.
 */
#ifndef HA_JOBS_SERVER_SCHEDULER_H
#define HA_JOBS_SERVER_SCHEDULER_H

#include "runtime/server/compat.h"

/* Do jobs run now? A member's primary begins with them only when it may acknowledge commits. */
extern bool ha_scheduler_may_run(void);

/* One turn, outside a transaction; it waits for its jobs. Returns how many databases have an extension to update. */
extern uint32 ha_scheduler_turn(void);

/* While pg_haops.monitor is off: publishes an empty list. */
extern void ha_scheduler_rest(void);

#endif
