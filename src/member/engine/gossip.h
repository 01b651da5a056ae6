/*
 * gossip.h: keeps the events that a member knows, and makes them the same on all members.
 *
 * Each member keeps the newest HA_EVENTS_KEPT events that it has heard of, in the order of ha_event_compare(). It
 * sends a new event of its own to all members at once. When a connection comes up, and now and then, it names the
 * events that it has, and the other side sends what is missing. So members that can reach each other hold the same
 * events, in whatever order these arrived.
 *
 * A few older ones stay in the place of newer ones, for as long as their trouble lasts (status/pure/cluster_event.h).
 *
 * From a witness only sealed events are taken (seal.h): its own ones stay with it.
 *
 * Uses no clock and no socket.
 */
#ifndef HA_MEMBER_ENGINE_GOSSIP_H
#define HA_MEMBER_ENGINE_GOSSIP_H

#include "peer/pure/event.h"

typedef struct HaGossip
{
	HaId self;
	uint64_t run;
	uint64_t number; /* of the last own event in this run */
	int64_t wall_us; /* its time: own events do not go back */
	bool catches_up; /* it has missed so much that the end of a trouble may be among it: only the newest are kept */
	uint32_t count;
	HaEventRecord record[HA_EVENTS_KEPT]; /* ascending */
} HaGossip;

extern void ha_gossip_start(HaGossip *gossip, HaId self, uint64_t run);

/* Keeps the event; false when it is known already, or older than all of a full set. */
extern bool ha_gossip_add(HaGossip *gossip, const HaEventRecord *record);

/* Gives an own event its key and keeps it. */
extern void ha_gossip_own(HaGossip *gossip, HaEventRecord *record, int64_t wall_us);

/* What is held. */
extern void ha_gossip_keys(const HaGossip *gossip, HaEventKeys *keys);

/*
 * Fills the batch with what is held and `keys` lacks, from record number `from` on. Returns the number to go on from,
 * 0 when that was all.
 */
extern uint32_t ha_gossip_missing(const HaGossip *gossip, const HaEventKeys *keys, uint32_t from, HaEventBatch *batch);

#endif
