/*
 * relay_packet.h: what the ha worker and its relay (etcd/relay.h) send each other, on a socket that keeps boundaries.
 *
 * Either may restart and then read what was meant for its predecessor, so each packet names the arbiter's incarnation.
 * Nothing here waits: a packet that does not fit is lost, like one on a network.
 */
#ifndef HA_MEMBER_RELAY_PACKET_H
#define HA_MEMBER_RELAY_PACKET_H

#include "peer/pure/frame.h"
#include "peer/pure/status.h"

typedef enum HaRelayKind
{
	HA_RELAY_INVALID,
	HA_RELAY_STARTED, /* of the relay: asks for LOOK */
	HA_RELAY_LOOK,	  /* of the worker, with its status: read etcd, and send HEALTH */
	HA_RELAY_HEALTH,
	HA_RELAY_MESSAGE
} HaRelayKind;

typedef struct HaRelayPacket
{
	HaRelayKind kind;
	HaUuid arbiter;
	bool idle; /* LOOK: no vote or heartbeat is likely to need etcd soon */
	HaStatus status;
	bool usable; /* HEALTH */
	char problem[HA_STATUS_PROBLEM_SIZE];
	HaMessageBox box;
} HaRelayPacket;

extern void ha_relay_packet_send(int socket, const HaRelayPacket *packet);

/* False when none waits. */
extern bool ha_relay_packet_receive(int socket, HaRelayPacket *packet);

#endif
