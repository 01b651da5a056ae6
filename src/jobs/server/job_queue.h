/*
 * job_queue.h: what a client of jobs.h keeps for each database, and which one gets the next job.
 */
#ifndef HA_JOBS_SERVER_JOB_QUEUE_H
#define HA_JOBS_SERVER_JOB_QUEUE_H

#include "jobs/server/jobs.h"

#include "nodes/pg_list.h"

typedef struct HaJobTarget
{
	HaDatabase database;
	HaUs due_us;		  /* set by the client; starts as 0 */
	HaUs rested_us;		  /* see ha_job_charge() */
	MemoryContext memory; /* deleted when the database is dropped or renamed */
	void *data;			  /* the client's; starts as NULL */
} HaJobTarget;

typedef struct HaJobQueue
{
	HaJobClient client;
	const char *function;
	bool includes_own; /* the client's own database gets jobs, too */
	List *targets;	   /* HaJobTarget: the databases */
	bool of_primary;   /* as in HaDatabaseList */
	HaJobTarget *running;
	HaUs posted_us;
	uint64 version;
} HaJobQueue;

/* Follows the monitor's list. True if that has changed. */
extern bool ha_job_queue_update(HaJobQueue *queue);

/* The database that has been due longest; NULL if there is none, or a job is under way. */
extern HaJobTarget *ha_job_queue_next(const HaJobQueue *queue);
extern void ha_job_queue_post(HaJobQueue *queue, HaJobTarget *target, StringInfo request);

/* Posts a job in another database that finishes the target's last one. It is charged to the target. */
extern void ha_job_queue_continue(HaJobQueue *queue, HaJobTarget *target, const HaDatabase *database,
								  const char *function, StringInfo request);

/* The database whose job has ended, once; otherwise NULL. If it has *failed, `reply` is the error message. */
extern HaJobTarget *ha_job_queue_reply(HaJobQueue *queue, StringInfo reply, bool *failed);

#endif
