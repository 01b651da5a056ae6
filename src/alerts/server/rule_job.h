/*
 * rule_job.h: the job that evaluates rules in another database, with its request and reply (jobs/server/jobs.h).
 *
 * A request is a series of rules, and the reply has their outcomes in the same order. The rules that are stored in that
 * database play no part.
 */
#ifndef HA_ALERTS_SERVER_RULE_JOB_H
#define HA_ALERTS_SERVER_RULE_JOB_H

#include "alerts/server/rule.h"

/* Both need a transaction. The findings have only the labels of the query. */
extern void ha_rule_job_put_rule(StringInfo request, const HaRule *rule);
extern void ha_rule_job_get_outcome(StringInfo reply, HaOutcome *outcome);

extern PGDLLEXPORT void ha_rule_job(StringInfo request, StringInfo reply);

#endif
