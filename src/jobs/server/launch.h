/*
 * launch.h: starts a job, and ends it when it takes too long or is in somebody's way.
 */
#ifndef HA_JOBS_SERVER_LAUNCH_H
#define HA_JOBS_SERVER_LAUNCH_H

#include "jobs/server/shmem.h"

/*
 * Starts the job in shared memory. When these two return true, it has ended, and *why is the reason for whatever it has
 * left undone; NULL if it gave way to a command that drops, renames, moves or copies the database.
 */
extern bool ha_job_launch(HaJob *job, const char **why);
extern bool ha_job_poll(HaJob *job, const char **why);

/* The name of a job's task, for runtime/server/crashed_tasks.h. */
extern const char *ha_job_task(HaJobClient client);

/* Does a command wait for all sessions to leave the database, so as to drop, rename, move or copy it? */
extern bool ha_job_is_in_the_way(Oid database);

#endif
