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

#define HA_SCHEDULER_POLL_MS 200

/* Looks after the job that is under way, outside a transaction. True when there is none any more. */
extern bool ha_scheduler_poll(void);
extern bool ha_scheduler_has_job(void);

/* Starts the next job, while none is under way. Returns how many databases have an extension to update. */
extern uint32 ha_scheduler_turn(void);

/* The sender calls this each turn, because it needs no further worker. It reports a lasting lack of worker slots. */
extern void ha_scheduler_report_lack(void);

/* While pg_haops.monitor is off: publishes an empty list. */
extern void ha_scheduler_rest(void);

#endif
