/*
 * contact.h: finds and asks the members of a cluster from outside: any member, or the leader.
 *
 * Used by the program. It holds the key and every peer address that it has heard of; each answer adds the addresses in
 * the member's configuration.
 */
#ifndef HA_MEMBER_CONTACT_H
#define HA_MEMBER_CONTACT_H

#include "peer/operator.h"

#define HA_CONTACT_ADDRESSES_MAX (2 * HA_MEMBERS_MAX)

/* How long one member is waited for before the next one is asked. */
#define HA_CONTACT_ONE_US (2000 * HA_US_PER_MS)

typedef struct HaContact
{
	HaKey key;
	HaUuid witness; /* whose own key that is; zero: the cluster's */
	bool writable;	/* only a leader that takes writes is looked for */
	HaPlace barred; /* is not talked to, whoever names it: a member that was removed; port 0: none */
	uint32_t count;
	HaPlace address[HA_CONTACT_ADDRESSES_MAX];
} HaContact;

/* Adds an address, at the front: it is tried first. One that is there already moves there. */
extern void ha_contact_add(HaContact *contact, const char *host, uint16_t port);
extern void ha_contact_add_place(HaContact *contact, const HaPlace *place);

/* The addresses of all members, behind those that are there. */
extern void ha_contact_add_config(HaContact *contact, const HaConfig *config);

/* A connection to one of them; see ha_operator_open(). */
extern HaOperator *ha_contact_open(const HaContact *contact, const HaPlace *place, HaUs limit_us, HaFault *fault);

/* The status of the first member that answers. */
extern bool ha_contact_any(HaContact *contact, HaStatus *status, HaUs limit_us, HaFault *fault);

/* The events that the member at this place holds, decoded; none after a failure. */
extern bool ha_contact_events(const HaContact *contact, const HaPlace *place, HaEventRecord record[HA_EVENTS_KEPT],
							  uint32_t *count, HaUs limit_us, HaFault *fault);

/* Of a leader for which ha_status_opens() holds: what it waits for, and what can be done. Returns false. */
extern bool ha_contact_tell_opening(const HaStatus *status, HaFault *fault);

/*
 * Looks for the leader until it is found or the time is over; its status, and the connection when op is not NULL. All
 * members are asked at least once, however long silent ones take. Under a pause that nobody leads, the fault names the
 * member that led, and the way out when it is lost.
 */
extern bool ha_contact_leader(HaContact *contact, HaStatus *status, HaOperator **op, HaUs limit_us, HaFault *fault);

/* The status of one member, by its address in the configuration. */
extern bool
ha_contact_member(HaContact *contact, const HaMember *member, HaStatus *status, HaUs limit_us, HaFault *fault);

/*
 * Puts a request to the leader, again when it is busy or has changed; to the leader of this term alone, unless term is
 * 0. An answer other than done is a fault, except that reply tells it. limit_us: for all of it.
 */
extern bool ha_contact_request(HaContact *contact, HaTerm term, const HaRequest *request, HaReply *reply, HaUs limit_us,
							   HaFault *fault);

/* The result is the shortest of a few questions on one connection, or 0 without an answer. */
extern HaUs ha_contact_round_trip_us(const HaContact *contact, const HaMember *member);

extern void ha_contact_end(HaContact *contact);

#endif
