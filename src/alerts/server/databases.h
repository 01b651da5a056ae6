/*
 * databases.h: has the rules that name databases evaluated outside pg_haops.database. Part of the leader's alerts
 * worker.
 *
 * Each database has results of its own, so its failure or its many rows do not affect the alerts of another.
 */
#ifndef HA_ALERTS_SERVER_DATABASES_H
#define HA_ALERTS_SERVER_DATABASES_H

#include "alerts/server/rule.h"

/* Returns the results (HaResult) of a job that has ended, and posts the next one. In no transaction. */
extern List *ha_databases_poll(List *rules);

/* The results for haops.alert_evaluation: those of a rule's databases become one, with the first failure. */
extern List *ha_databases_summarize(List *rules, List *results);

/* Will the rule give no more results for the database with this label? NULL is pg_haops.database. */
extern bool ha_databases_is_gone(const HaRule *rule, const char *label);

/* Results may have been lost: makes all rules due. */
extern void ha_databases_forget(void);

#endif
