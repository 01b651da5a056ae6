/*
 * blocked_logins.h: notices that no client gets into this server, although the server itself is sound.
 *
 * HA_BLOCK_LOGINS_HANG: a login has waited for ten seconds for something other than its client, such as a lock on a
 * catalog or an LDAP server, and no client has been admitted meanwhile. If the cause lies in one database, it takes
 * three such logins.
 *
 * HA_BLOCK_LOGINS_REJECTED: pg_hba.conf has rejected a client, none has been admitted for ten seconds since, and a test
 * login shows that the rules reject every client that is known (settings/server/logins.h), or even the members. So one
 * stranger or retired application can't cause it.
 *
 * Both end with the next client that is admitted, or two minutes after the last sign of them. The roles of pg_haops are
 * no clients, nor is a superuser at the socket, who often has a line of his own.
 */
#ifndef HA_CLUSTER_SERVER_BLOCKED_LOGINS_H
#define HA_CLUSTER_SERVER_BLOCKED_LOGINS_H

#include "common/pure/types.h"

/* Once, in the postmaster of a member. */
extern void ha_blocked_logins_install(void);

/* Of the maintenance worker, every turn: those of HA_BLOCKS_NO_LOGINS that hold. */
extern uint32_t ha_blocked_logins_check(HaUs now_us);

/* Of the same: should it log in, and run this query, to find out whom the rules admit? */
#define HA_BLOCKED_LOGINS_TEST_SQL "SHOW pg_haops.shown_logins"
extern bool ha_blocked_logins_need_test(void);

#endif
