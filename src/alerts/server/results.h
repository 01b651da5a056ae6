/*
 * results.h: the results of the rules on all nodes, for the leader's alerts worker.
 *
 * Every node evaluates its rules by itself (eval.h). A result is given once, when it is new; and as unknown when
 * none has come for some time.
 */
#ifndef HA_ALERTS_SERVER_RESULTS_H
#define HA_ALERTS_SERVER_RESULTS_H

#include "runtime/server/compat.h"

#include "nodes/pg_list.h"
#include "peer/pure/status.h"

/*
 * Of this node: a list of HaResult in the current memory context; they point to `rules`. With `complete`, also of rules
 * for which there is none. NIL when there is nothing new.
 */
extern List *ha_results_own(List *rules, const HaStatus *status, bool complete);

/* Asks the other data members. Takes up to two seconds for each member that hangs. */
extern List *ha_results_ask(List *rules, const HaStatus *status, const char *database);

/* What was given before may have been lost: all results are new again. */
extern void ha_results_forget(void);

/* Records in haops.alert_evaluation which rules could be evaluated. In a transaction. */
extern void ha_results_note(List *results, const HaStatus *status);

#endif
