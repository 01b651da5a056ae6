/*
 * price.h: tells what the automatic mode adds to each commit, and how to do without it.
 *
 * A commit waits for one round trip to the standby, and for a flush there. The round trip is measured where there is
 * a link already: by `join` with the leader, and by `create` with each standby that streams from its server.
 */
#ifndef HA_SETUP_PRICE_H
#define HA_SETUP_PRICE_H

#include "member/contact.h"
#include "setup/standbys.h"

/* Whoever promises the automatic mode's guarantee prints this line after it. */
#define HA_PRICE_EXCEPTION "commits with synchronous_commit = off or local do not wait, and a failover can lose them"

/* `sql_port` is this server's. A standby's machine answers there as fast when it refuses the connection. */
extern void ha_price_tell_create(const HaStandbys *standbys, uint16_t sql_port);

/* This function says nothing unless the cluster's mode is automatic. */
extern void ha_price_tell_join(const HaContact *contact, const HaStatus *leader, const HaMember *member);

/* This function says so if the automatic mode waits for none of the standbys, because none has a vote. */
extern void ha_price_tell_no_voter(const HaConfig *config);

#endif
