/*
 * part.h: what this node's part in the alerts is now, and the rules; for the alerts worker and the rules worker.
 */
#ifndef HA_ALERTS_SERVER_PART_H
#define HA_ALERTS_SERVER_PART_H

#include "runtime/server/compat.h"

#include "nodes/pg_list.h"
#include "peer/pure/status.h"

typedef enum HaAlertPart
{
	HA_ALERT_REST,		/* it neither acknowledges commits nor is a standby, or pg_haops.monitor is off */
	HA_ALERT_OBSERVE,	/* a standby */
	HA_ALERT_OWN_DISKS, /* A standby without a cluster has no leader that asks it, see own_disks.h. */
	HA_ALERT_LEAD
} HaAlertPart;

/* Copies the member's status, too. */
extern HaAlertPart ha_alert_part(HaStatus *status);

/* The name of this node. */
extern const char *ha_alert_node(const HaStatus *status);

/* The member of that name; NULL = none. */
extern const HaMember *ha_alert_member(const HaStatus *status, const char *node);

/* Is that the name of another data member? */
extern bool ha_alert_is_standby(const HaStatus *status, const char *node);

/* Does pg_haops.database have the extension, in this library's version? */
extern bool ha_alert_installed(void);

/*
 * The enabled rules (HaRule), in a memory context of their own. They are read again after some seconds, or at the next
 * call after ha_alert_forget_rules(); then the old ones are gone. In no transaction.
 */
extern List *ha_alert_rules(void);
extern void ha_alert_forget_rules(void);

#endif
