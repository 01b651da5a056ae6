/*
 * outcome.h: the result of a rule as JSON, in which it travels from the rules worker, a job or another member.
 *
 * An answer is {"now_us": ..., "results": [{"rule": ..., "at_us": ..., and the outcome}, ...]}.
 */
#ifndef HA_ALERTS_SERVER_OUTCOME_H
#define HA_ALERTS_SERVER_OUTCOME_H

#include "alerts/server/rule.h"

/* One element of "results". */
typedef struct HaReported
{
	const char *rule;
	const char *definition; /* NULL: it does not say */
	int64 at_us;			/* by the clock of whoever evaluated it */
	int64 age_us;
	HaOutcome outcome;
} HaReported;

/* Appends the members of such an element that follow "at_us", each after a comma. */
extern void ha_outcome_write(StringInfo json, const HaOutcome *outcome, const char *definition);

/* A list of HaReported in the current memory context, the newest first. It begins a transaction if there is none. */
extern List *ha_outcome_read(const char *answer);

/* Each worker reads the rules by itself, so a result may be of another version of its rule. */
extern bool ha_outcome_is_of(const HaReported *reported, const HaRule *rule);

#endif
