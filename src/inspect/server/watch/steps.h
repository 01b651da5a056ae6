/*
 * steps.h: turns the nodes of an executor into the steps of a run, and adds their measurements.
 *
 * The plan is read when the executor has started, because an error may free it before the executor. Afterwards only
 * the executor's own memory is read. Nothing here raises an error or reads a catalog.
 */
#ifndef HA_INSPECT_SERVER_WATCH_STEPS_H
#define HA_INSPECT_SERVER_WATCH_STEPS_H

#include "runtime/server/compat.h"

#include "activity/pure/run.h"
#include "executor/execdesc.h"

typedef struct HaStepSources HaStepSources;

/* Adds the steps that the plan lacks. The result lives in the executor's memory, and is NULL if there was none. */
extern HaStepSources *ha_steps_bind(QueryDesc *query, HaRunPlan *plan);

/* Adds the time of the compiler, which the executor forgets early. Call this before its end. */
extern void ha_steps_add_jit(const HaStepSources *sources);

/* Adds the measurements to the steps, also those of nodes that an error has interrupted. Returns the whole time. */
extern int64 ha_steps_add(const HaStepSources *sources);

#endif
