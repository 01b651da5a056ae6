/*
 * receiver.h: how a member identifies itself when it asks another member's PostgreSQL for WAL (R33).
 *
 * A PostgreSQL client can send settings when it connects. A member sends pg_haops.receiver, which names the term that
 * it has joined and its incarnation:
 *
 *	-c pg_haops.receiver=<term>/<incarnation, 32 hex digits>[/copy]
 *
 * This is a claim, not a proof; the role's password is the proof. The other server compares the claim with what it
 * knows (admission.h).
 */
#ifndef HA_PEER_PURE_RECEIVER_H
#define HA_PEER_PURE_RECEIVER_H

#include "common/pure/types.h"

#define HA_RECEIVER_SETTING "pg_haops.receiver"
#define HA_RECEIVER_SIZE 96

/*
 * Of a rewind: <from>-<until>, the positions, in decimal, between which it has the WAL already
 * (rejoin/server/listing.h).
 */
#define HA_RECEIVER_WAL_SETTING "pg_haops.common_wal"
#define HA_RECEIVER_DRY_RUN UINT64_MAX /* as the end of that range: nothing that is fetched is kept */

typedef struct HaReceiver
{
	HaTerm joined_term; /* whose leader's WAL it wants */
	HaUuid incarnation; /* of the member's present life (R4) */
	bool copies;		/* its data directory is being made a copy, by a clone or a rewind: it can't answer meanwhile */
} HaReceiver;

/* Writes the option. */
extern void ha_receiver_print(const HaReceiver *receiver, char option[HA_RECEIVER_SIZE]);

/* Finds it among the options that a connection came with; false when it is not there, or not as it should be. */
extern bool ha_receiver_parse(const char *options, HaReceiver *receiver);

#endif
