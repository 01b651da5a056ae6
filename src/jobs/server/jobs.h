/*
 * jobs.h: how a worker has a function run in another database.
 *
 * The scheduler publishes the list of databases, and starts one short-lived job at a time (scheduler.h). Each
 * client has one slot for its request and the reply, and never waits: it polls.
 */
#ifndef HA_JOBS_SERVER_JOBS_H
#define HA_JOBS_SERVER_JOBS_H

#include "jobs/server/shmem.h"

#include "lib/stringinfo.h"

/*
 * Runs as a superuser in a database whose owner is not trusted, outside a transaction and the sandbox. It is found by
 * name, so it must be PGDLLEXPORT. An error fails the job.
 */
typedef void (*HaJobFunction)(StringInfo request, StringInfo reply);

/* False while the last request is under way. The job gives way if the database has another name by then. */
extern bool ha_job_post(HaJobClient client, Oid database, const char *name, const char *function, StringInfo request);

/* The state of the last request. Unless it is under way, `reply` gets a copy of the reply or of the error message. */
extern HaJobState ha_job_reply(HaJobClient client, StringInfo reply);

/* Stores the outcome, and gives the slot back to its client. */
extern void ha_job_finish(HaJobSlot *slot, HaJobState state, const char *data, size_t bytes);

/* Appends the request or the reply that the slot holds. False if its temporary file cannot be read. */
extern bool ha_job_read(const HaJobSlot *slot, StringInfo message);

/* Strings of requests and replies, in UTF8 on the way; they may be NULL. In a transaction. */
extern void ha_job_put_text(StringInfo message, const char *text);
extern char *ha_job_get_text(StringInfo message);

/* The monitor's latest list. It stays unchanged until the next call. */
extern const HaDatabaseList *ha_job_databases(void);

/* The entry of that list with this name; NULL if there is none. */
extern const HaDatabase *ha_job_database(const char *name);

/* Do jobs reach the database? The name of its state says so in words, for haops.databases. */
extern bool ha_database_is_watched(const HaDatabase *database);
extern const char *ha_database_state_name(const HaDatabase *database);

/* In the first transaction of a worker in somebody's database. Returns the database's present name. */
extern NameData ha_job_settle_in(void);

/* In PG_CATCH of a job: ends the transaction, and returns the error's message in the context `caller`. */
#define HA_JOB_ERROR_SIZE 128
extern char *ha_job_catch_error(MemoryContext caller);

/* CPU time of this process. */
extern HaUs ha_job_cpu_us(void);

/*
 * Charges a job to its database: the next one of its kind must wait until *rested_us, which starts as 0. Each kind gets
 * 0.25 % of a core, in equal shares, so that an expensive database delays only itself.
 */
extern void ha_job_charge(HaUs *rested_us, HaUs cpu_us);

#endif
