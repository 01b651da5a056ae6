/*
 * agent_process.h: the setting pg_haops.poolers, and the server's side of the agent (pooler/agent.h).
 */
#ifndef HA_POOLER_SERVER_AGENT_PROCESS_H
#define HA_POOLER_SERVER_AGENT_PROCESS_H

#include "common/pure/types.h"

extern void ha_agent_process_define(void);

/*
 * The sender worker calls this in every turn. It keeps the agent running and passes the ha worker's wishes on. It never
 * waits, and returns the milliseconds until the next call is due.
 */
extern int ha_agent_process_serve(HaNow now);

#endif
