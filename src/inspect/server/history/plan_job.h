/*
 * plan_job.h: the job that plans statements for the history, with its request and its reply.
 *
 * A statement is planned as haops.explain() would plan it for pg_monitor, whose members can read the stored plans. So
 * it is never executed, no code of users runs, and the planner sees no values of the statistics. The estimates of
 * a superuser's statement would reveal data of any table, so its plan has none.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_PLAN_JOB_H
#define HA_INSPECT_SERVER_HISTORY_PLAN_JOB_H

#include "runtime/server/compat.h"

#include "lib/stringinfo.h"

typedef struct HaPlanRequest
{
	int64 id;
	Oid user;
	uint64 known_shape; /* A plan of this shape is not described; 0 = every plan is. */
	double blocks;		/* that a call reads */
	const char *text;	/* in the encoding of the database */
} HaPlanRequest;

typedef enum HaPlanOutcome
{
	HA_PLAN_DESCRIBED, /* The texts describe a plan, or the note says why there is none. */
	HA_PLAN_KNOWN,
	HA_PLAN_TIMED_OUT, /* The note says what took too long. */
	HA_PLAN_POSTPONED  /* The job had no time left. */
} HaPlanOutcome;

/* The texts are those of the kind "plans", in UTF-8 and without constants. */
typedef struct HaPlanReply
{
	int64 id;
	Oid user;
	HaPlanOutcome outcome;
	uint64 shape;
	int64 analyzed_ms;
	const char *text;
	const char *steps;
	const char *advice;
	const char *note;
	const char *tables;
} HaPlanReply;

/* A message holds any number of these. The texts that are read point into it. */
extern void ha_plan_request_write(StringInfo message, const HaPlanRequest *request);
extern HaPlanReply ha_plan_reply_read(StringInfo message);

extern PGDLLEXPORT void ha_plan_job(StringInfo request, StringInfo reply);

#endif
