/*
 * launch.h: starts a job, and ends it when it takes too long or is in somebody's way.
 */
#ifndef HA_JOBS_SERVER_LAUNCH_H
#define HA_JOBS_SERVER_LAUNCH_H

#include "jobs/server/shmem.h"

/*
 * Runs the job in shared memory, and waits for its end. Returns the reason for whatever it has left undone; NULL if it
 * gave way to a command that drops, renames, moves or copies the database.
 */
extern const char *ha_job_launch(HaJob *job);

#endif
