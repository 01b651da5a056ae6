/* sender_send.h: one request of the sender to its helper, and what follows from the answer. */
#ifndef HA_NOTIFY_SERVER_SENDER_SEND_H
#define HA_NOTIFY_SERVER_SENDER_SEND_H

#include "notify/server/sender_channels.h"
#include "peer/pure/status.h"

/* The arguments of one turn. */
typedef struct HaSenderTurn
{
	const HaStatus *status;
	HaEventLog log;
	const char *cluster;
	HaNow now;
	int64 wall_us;
	HaUs wait_us; /* until the next turn at the latest */
} HaSenderTurn;

/*
 * Records the answer, or that there was none: as marks in the log of events, for the alerts worker, or for whoever
 * tests the channel. The channel is free afterwards.
 */
extern void ha_sender_conclude(HaSenderChannel *channel, const HaNotifierAnswer *answer, const HaSenderTurn *turn);

/* Takes the next event for the channel, or several when many wait, for ha_sender_send(). False: there is none. */
extern bool ha_sender_take_events(HaSenderChannel *channel, HaSenderTurn *turn);

/* Sends a message of the alerts worker, whose state is READY. */
extern void ha_sender_send_alerts(HaSenderChannel *channel, HaOutgoing *outgoing, const HaSenderTurn *turn);

/* Sends a test or a heartbeat, or what the other two functions prepared. */
extern void ha_sender_send(HaSenderChannel *channel, HaNotifierWork work, const HaSenderTurn *turn);

/* Records the answer of an outgoing message, unless it is another one by now. */
extern void ha_sender_answer(HaOutgoing *outgoing, int64 number, HaVerdict verdict, uint32 told, const char *reason);

/* Wakes the backend that waits for a test. */
extern void ha_sender_wake_asker(void);

#endif
