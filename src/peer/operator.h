/*
 * operator.h: asks a member one question at a time through its peer port, with a deadline. Used by the program.
 *
 * An operator has sender number 0 and proves the cluster's key, or a witness's. No call waits
 * beyond its deadline. After a failed call, close the operator and open another one.
 */
#ifndef HA_PEER_OPERATOR_H
#define HA_PEER_OPERATOR_H

#include "common/fault.h"
#include "peer/session.h"
#include "peer/pure/event.h"
#include "peer/pure/status.h"

#define HA_OPERATOR_PROTOCOL_HINT \
	"stop all members with pg_ctl or systemctl, the leader last, and start one version; see docs/upgrade.md"

typedef struct HaOperator HaOperator;

/* Whom to ask. */
typedef struct HaPlace
{
	char host[HA_HOST_SIZE];
	uint16_t port;
	HaUuid member;	/* the incarnation that must answer, for a relay could pass one node off as another; zero: any */
	HaUuid witness; /* a witness's incarnation: it has a key of its own; zero: a member with data */
	HaUuid caller;	/* of the witness whose own key is used to ask: it may only look; zero: the cluster's key */
} HaPlace;

/* The place of a member of the configuration. */
extern HaPlace ha_operator_place(const HaMember *member);

/* Connects and proves the key both ways. NULL with a fault. To be closed. */
extern HaOperator *ha_operator_open(const HaKey *key, const HaPlace *place, HaUs limit_us, HaFault *fault);

extern void ha_operator_close(HaOperator *op);

/* The member that answers. */
extern HaId ha_operator_member(const HaOperator *op);

extern bool ha_operator_status(HaOperator *op, HaStatus *status, HaUs limit_us, HaFault *fault);

/* request->number is chosen here. An answer that is not "done" is no fault: it stands in the reply. */
extern bool
ha_operator_request(HaOperator *op, const HaRequest *request, HaReply *reply, HaUs limit_us, HaFault *fault);

/*
 * One step of a change of the cluster's key (member/keyring.h) on this member. Why it refuses becomes the fault.
 */
extern bool ha_operator_key(HaOperator *op, uint8_t step, const HaKey *key, HaUs limit_us, HaFault *fault);

/* All events that the member holds, oldest first, into record[HA_EVENTS_KEPT]. */
extern bool ha_operator_events(HaOperator *op, HaEventRecord *record, uint32_t *count, HaUs limit_us, HaFault *fault);

/* The account of whoever runs the program, also behind sudo. He could write anything here: he has the key. */
extern void ha_operator_account(char asker[HA_ASKER_SIZE]);

#endif
