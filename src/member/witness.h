/*
 * witness.h: runs a member without data. It votes, stores the configuration, and needs no PostgreSQL server.
 *
 * Its state directory contains `state`, like that of a node, and `own_key`. It needs the cluster's key to join, and
 * does not keep it: who steals a witness can vote as that witness, and read no data. To join, it first writes its new
 * incarnation down (`joining`) and then asks the leader to add it, so an interrupted join can be repeated.
 */
#ifndef HA_MEMBER_WITNESS_H
#define HA_MEMBER_WITNESS_H

#include "consensus/pure/config.h"
#include "peer/operator.h"

#define HA_WITNESS_HOME "/var/lib/pg_haops"			/* the package makes it */
#define HA_WITNESS_STATE HA_WITNESS_HOME "/witness" /* the one that its unit runs */
#define HA_WITNESS_KEY "own_key"					/* in its state directory */

typedef struct HaWitnessPlan
{
	const char *state; /* its directory; made when it is missing */
	const char *key;   /* the cluster's key file; not needed after the join */
	const HaKey *read; /* what it holds, if it was read already; else NULL */
	char name[HA_NAME_SIZE];
	char peer_host[HA_HOST_SIZE]; /* where the others reach it */
	uint16_t peer_port;
	HaPlace through; /* any member with data */
} HaWitnessPlan;

/* True when the directory holds a state file, whatever its condition: then it has joined. */
extern bool ha_witness_has_joined(const char *state);

/*
 * For one that has joined, and is told to join again: false when the member at plan->through has no such witness. One
 * that does not answer at once proves nothing.
 */
extern bool ha_witness_is_known(const HaWitnessPlan *plan, HaFault *fault);

/* Asks the cluster to add this witness and writes its state. Waits limit_us at the most. */
extern bool ha_witness_join(const HaWitnessPlan *plan, HaUs limit_us, HaFault *fault);

/*
 * Takes part until SIGTERM or SIGINT. listen_host empty: at its address in the configuration. False with a fault when
 * it could not begin. `log` gets one line at a time, without its end; a state that can't be saved is logged and ends
 * the process with code 1 (R4).
 */
extern bool ha_witness_run(const char *state, const char *listen_host, uint16_t listen_port,
						   void (*log)(HaSeverity severity, const char *text), HaFault *fault);

#endif
