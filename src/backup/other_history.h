/*
 * other_history.h: finds the histories that a repository holds beside the cluster's present one.
 *
 * A recovery to an earlier time, or a failover that loses commits, leaves WAL behind: in aside/ with the built-in
 * engine, and on an abandoned timeline with pgBackRest. A time can then mean a state of either history.
 */
#ifndef HA_BACKUP_OTHER_HISTORY_H
#define HA_BACKUP_OTHER_HISTORY_H

#include "backup/plan.h"

/*
 * Returns a row for each other history that has commits of its own: the "option" that selects it, and the times of the
 * first and last of these commits as "from_time" and "to_time". The result is the caller's.
 */
extern json_t *ha_other_histories(const HaCatalog *catalog);

/* Returns a row as one line for people. */
extern HaPath ha_other_history_describe(const json_t *row);

/*
 * Fails if another history has commits before a target time that the plan's result lacks, and names the choices. For
 * another target it only mentions what was set aside. The plan may have failed, with `is_planned` false.
 */
extern bool ha_other_history_check(const HaPlan *plan, bool is_planned, const HaTarget *target, HaFault *fault);

#endif
