/*
 * rule_job.h: the job that evaluates rules in another database, with its request and reply (jobs/server/jobs.h).
 *
 * A request is a series of rules, and the reply has their results (outcome.h). The rules that are stored in that
 * database play no part.
 */
#ifndef HA_ALERTS_SERVER_RULE_JOB_H
#define HA_ALERTS_SERVER_RULE_JOB_H

#include "alerts/server/outcome.h"

/* Both need a transaction. The results are a list of HaReported. */
extern void ha_rule_job_put_rule(StringInfo request, const HaRule *rule);
extern List *ha_rule_job_get_results(StringInfo reply);

extern PGDLLEXPORT void ha_rule_job(StringInfo request, StringInfo reply);

#endif
