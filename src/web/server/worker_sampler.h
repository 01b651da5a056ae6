/*
 * worker_sampler.h: lets a higher domain work in the sampler.
 */
#ifndef HA_WEB_SERVER_WORKER_SAMPLER_H
#define HA_WEB_SERVER_WORKER_SAMPLER_H

/* Records the history; returns the milliseconds until it is due again. Set in _PG_init. */
extern int (*ha_sampler_history_callback)(void);

#endif
