/*
 * engine_parts.h: the engine as the files behind engine.h see it. Only they include it, and each calls only those
 * below:
 *
 *	engine.c	 opening, turns, and the rest of engine.h
 *	frames.c	 what each frame from a peer or a program means
 *	distrust.c	 what is believed of a witness
 *	ask.c		 requests on their way to a decision
 *	effects.c	 what a step of the core asks for, in the one order
 *	answer.c	 answers on their way back
 *	view.c		 status
 *	relay_link.c the way to etcd
 *	gossip.c	 events
 */
#ifndef HA_MEMBER_ENGINE_ENGINE_PARTS_H
#define HA_MEMBER_ENGINE_ENGINE_PARTS_H

#include "consensus/pure/step.h"
#include "member/engine/engine.h"
#include "member/engine/gossip.h"
#include "member/engine/seal.h"
#include "member/bound_file.h"
#include "peer/peer.h"
#include "member/relay_packet.h"

/* Requests that wait for an answer; more than that can't: the core takes one at a time. */
#define PENDING_MAX 16

/* A request under way: where its answer goes. */
typedef struct HaPending
{
	uint64_t number;   /* ours, as the core or the leader knows it; 0 = free */
	HaRequest request; /* as it was asked */
	HaLink link;	   /* on which it was asked; 0 = by the owner of the engine */
} HaPending;

typedef struct HaRelayLink
{
	int socket;		/* -1 = this process has no relay */
	HaUuid arbiter; /* whom the rest is about */
	bool usable;
	HaUs usable_us; /* when that was last true */
	char problem[HA_STATUS_PROBLEM_SIZE];
	HaUs looked_us;
	HaUs unanswered_us; /* since when; 0 = the last look was answered */
	HaUs busy_until_us;
	HaVersion version;
	HaRelayPacket sent;
	HaRelayPacket received;
} HaRelayLink;

struct HaEngine
{
	HaNode node;
	HaStore *store;
	HaBoundFile bound_file;
	int bound_error; /* of that file, as last reported */
	HaWorld world;
	HaPeers *peers;	   /* NULL during the start: nothing is said then */
	HaEffects effects; /* of the step under way */
	bool stepping;
	bool is_witness;
	HaId upstream; /* last told to the world */
	bool upstream_told;
	HaVersion members; /* the same */
	char software[HA_STATUS_SOFTWARE_SIZE];
	HaKeyring keyring;
	HaMoved moved;
	HaVersion sealed;				  /* the last configuration that this member has sealed */
	HaUs witness_term_us;			  /* when a witness's higher term was last believed, or an election won */
	HaUs went_back_us[HA_ID_MAX + 1]; /* until then it is not told again of that member */

	/* These names are kept, because the configuration no longer has a member when its removal is reported. */
	char last_name[HA_ID_MAX + 1][HA_NAME_SIZE];

	HaRelayLink relay;
	HaGossip gossip;
	HaUs reached_us; /* when another member last had a connection to this one, or none was there */
	HaUs ask_us;	 /* when to ask a member for events */
	HaId ask_last;	 /* who was asked last */

	HaPending pending[PENDING_MAX];
	uint64_t pending_last; /* number of the newest */

	/* Of the frame under way; too large for the stack. */
	HaMessageBox box;
	HaEventKeys keys;
	HaEventBatch batch;
	HaEventBatch own; /* an event can happen while `batch` is in use */
	HaStatus status;
};

/* ---- frames.c ---- */

/* Handles a frame; false when it breaks the protocol. `engine` is the HaEngine. */
extern bool ha_frames_take(void *engine, HaLink link, const HaFrameHead *head, HaReader *body);

/* Handles what the relay has sent, and lets it read etcd when that is due. */
extern void ha_frames_serve_relay(HaEngine *engine);

/* Keeps an event of another member and tells the world, unless it is known. */
extern void ha_frames_take_event(HaEngine *engine, const HaEventRecord *record);

/* Asks the member for the events that this one has missed. */
extern void ha_frames_ask_events(HaEngine *engine, HaId id);

/* ---- distrust.c ---- */

/* Of what came with a witness's key: true when it is passed over. A message loses what a witness has not to say. */
extern bool ha_distrust_frame(const HaEngine *engine, const HaFrameHead *head);
extern bool ha_distrust_message(HaEngine *engine, HaMessage *message);

/* Leaves only the events that a member with data has sealed. */
extern void ha_distrust_events(const HaEngine *engine, HaEventBatch *batch);

/* ---- ask.c ---- */

/* A request that came on this link; 0: from the owner of the engine. */
extern void ha_ask_request(HaEngine *engine, HaLink link, const HaRequest *request);

/* This function gives a numbered request to the core, or answers it with `refusal` unless that is 0. */
extern void ha_ask_decide(HaEngine *engine, const HaRequest *numbered, HaAnswer refusal);

/* ---- effects.c ---- */

/* One event to its end: reads the clock, lets the core decide, carries the effects out. */
extern void ha_effects_step(HaEngine *engine, HaEvent *event);

/* Carries out engine->effects: close, persist, send, act. */
extern void ha_effects_run(HaEngine *engine);

/* The trail of what people did: an event that says who asked for this change. */
extern void ha_effects_trail(HaEngine *engine, const HaRequest *request);

/* Writes the body of HA_FRAME_EVENTS; with seals when it goes to a witness or comes from one. */
extern void ha_effects_put_events(const HaEngine *engine, HaWriter *writer, HaEventBatch *batch, bool to_witness);

/* An own event: kept, told to the world and to all members. The record's key is filled in here. */
extern void ha_effects_event(HaEngine *engine, HaEventRecord *record);

/* ---- answer.c ---- */

/* Remembers who asks (link 0: the owner) and for what. Returns a number of our own for the request. */
extern uint64_t ha_answer_expect(HaEngine *engine, HaLink link, const HaRequest *request);

/* Answers the request with this number of our own. */
extern void ha_answer_give(HaEngine *engine, uint64_t number, HaAnswer answer, HaId id);

/* The same with the leader's answer. */
extern void ha_answer_pass(HaEngine *engine, const HaReply *reply);

/* ---- relay_link.c ---- */

/* Does nothing unless etcd is a member. */
extern void ha_relay_link_send(HaEngine *engine, const HaMessage *message);

/* The arbiter's next message; NULL = none waits. */
extern HaMessage *ha_relay_link_receive(HaEngine *engine);

/* True when relay.sent is a LOOK that only lacks the status. */
extern bool ha_relay_link_look_due(HaEngine *engine);
extern HaUs ha_relay_link_wake_us(const HaEngine *engine);

/* The arbiter, if this member can use it or never needs to. */
extern HaSet ha_relay_link_reaches(const HaEngine *engine);

/* The arbiter, if it was usable within an election timeout: an election in etcd is not a network outage (R57). */
extern HaSet ha_relay_link_recently_reached(const HaEngine *engine, HaUs now_us);

/* ---- view.c ---- */
extern void ha_view_status(const HaEngine *engine, HaStatus *status);

#endif
