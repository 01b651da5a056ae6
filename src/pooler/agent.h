/*
 * agent.h: `pg_haops pooler`, the process that looks after the poolers for one member.
 *
 * The agent pauses all poolers when its server is about to hand the leadership over, points the poolers on its machine
 * at each new leader, and ends pauses that others have left open. It outlives its server, which restarts in every
 * switchover and may stay down after a failover. Without a server it takes the leader's setting. It then ends when that
 * is empty, when its member has left, when its file in the state directory names another agent or is gone, or when no
 * member has answered for ten minutes.
 *
 * The server and the agent exchange the texts below through a socket that is the agent's standard input. They may be of
 * different releases during an upgrade.
 */
#ifndef HA_POOLER_AGENT_H
#define HA_POOLER_AGENT_H

#include "pooler/list.h"

#define HA_AGENT_MESSAGE_SIZE 64

/* The server sends its wish whenever the cluster has changed: a number that is 0 for no pause, a target, a flag. */
#define HA_AGENT_WISH "wish %u %u %u"
#define HA_AGENT_QUIT "quit"

/* The agent answers a wish for a pause with its number, and 1 if the switchover may begin. */
#define HA_AGENT_ANSWER "answer %u %u"

typedef struct HaAgentWish
{
	unsigned number;
	unsigned target;
	unsigned may_refuse; /* This is 0 for an automatic switchover, which no pooler may prevent. */
} HaAgentWish;

extern bool
ha_agent_run(int socket, const char *state_directory, const char *key_file, const char *setting, HaFault *fault);

#endif
