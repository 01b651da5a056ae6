/*
 * runs.h: the processes that evaluate rules, and what keeps each of them busy.
 *
 * A rule reads what others own. A view may call a built-in function that looks for no cancel, such as xpath(), or a
 * foreign table may wait for a silent host; nobody can end such a process without a restart of the server. So the rules
 * have a process of their own, the rules worker. When a rule keeps it for too long, the alerts worker leaves it to
 * itself and starts another one, which passes over that rule for as long as the old process lives.
 */
#ifndef HA_ALERTS_SERVER_RUNS_H
#define HA_ALERTS_SERVER_RUNS_H

#include "runtime/server/compat.h"

/* ---- Of the alerts worker ---- */

/*
 * Starts a rules worker when there is none, or when the newest one does not come back from its rule. True while there
 * is one that does its work.
 */
extern bool ha_runs_watch(void);

/* ---- Of the rules worker ---- */

/* Takes the place with this number, until the process ends. */
extern void ha_runs_enter(uint32 number);

/* False once another one was started: then this one has to end, and what it found does not count any more. */
extern bool ha_runs_newest(void);

/* Around each rule. */
extern void ha_runs_begin(const char *rule);
extern void ha_runs_end(void);

/* Why this rule must be passed over now, in the current memory context; NULL = it need not be. */
extern char *ha_runs_stuck(const char *rule);

#endif
