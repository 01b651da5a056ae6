/*
 * step.h: one member's part in the cluster, as a pure state machine with one entry point: ha_step().
 *
 * Time, randomness and everything that happens come in with the event; what is to be done comes out as effects, which
 * the caller carries out in the order that effects.h gives.
 *
 * The files of src/consensus call each other only downwards; those on one line do not call each other:
 *
 *	step			takes one event, lets every part act on what is known now, and checks the invariants
 *	leader			the way from elected to open				follower	hears a leader, joins its WAL, gives it up
 *	change			membership and operators' requests			voter		who gets this member's vote
 *	shift, transfer	synchronous rule; switchover, resignation	candidate	campaigns
 *	round			heartbeat rounds, and the lease that their answers give
 *	silence			holds commits while the majority is silent
 *	leadership		begins and ends a leadership, writes the configuration
 *	loss_bound		how much WAL a successor must hold in asynchronous mode
 *	node			what all parts share: positions, notes, messages, terms, roles
 *
 * A handler records what an event says. The *_progress functions, called once after each event, act on what is known
 * then. So every decision is looked at again whenever anything has changed.
 */
#ifndef HA_CONSENSUS_PURE_STEP_H
#define HA_CONSENSUS_PURE_STEP_H

#include "consensus/pure/node.h"

typedef enum HaEventKind
{
	HA_EVENT_TICK,	  /* node->wake_us has come, or nothing special */
	HA_EVENT_PG,	  /* pg: every time it is read; cheap when nothing changed */
	HA_EVENT_MESSAGE, /* message: from a member, authenticated */
	HA_EVENT_REQUEST, /* request */
	HA_EVENT_DRAINED, /* no commit is in flight that saw a gate older than `generation`; lsn = end of WAL */
	HA_EVENT_RESIGN	  /* reason: this server ends its part */
} HaEventKind;

typedef struct HaEvent
{
	HaEventKind kind;
	HaNow now;
	const HaPg *pg;
	const HaMessage *message;
	const HaRequest *request;
	uint64_t generation;
	HaLsn lsn;
	HaResignReason reason;
	HaSet stopped;		/* with every event: members whose machine is known to run without their worker */
	HaSet disconnected; /* with every event: members to which there is no connection */
	HaSet incompatible; /* with every event: members that run, but with a release that this one cannot work with */
} HaEvent;

/* One event, to its end. `effects` need not be initialized. event->now must not go back between two steps. */
extern void ha_step(HaNode *node, const HaEvent *event, HaEffects *effects);

#endif
