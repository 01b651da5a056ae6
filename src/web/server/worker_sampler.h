/*
 * worker_sampler.h: lets a higher domain work in the sampler, or take its turns.
 */
#ifndef HA_WEB_SERVER_WORKER_SAMPLER_H
#define HA_WEB_SERVER_WORKER_SAMPLER_H

#include "runtime/server/turns.h"
#include "web/pure/sampling.h"

/* Without a cluster, the monitor's process takes these turns. */
extern HaTurns ha_sampler_turns(void);

/* Each sample without a query has such a function. _PG_init sets those of other domains. */
typedef void (*HaSheetMaker)(HaSheet *sheet);
extern HaSheetMaker ha_sampler_makers[HA_SAMPLE_COUNT];

/* Records the history; returns the milliseconds until it is due again. Set in _PG_init. */
extern int (*ha_sampler_history_callback)(void);

#endif
