/*
 * usability.h: can clients use this server? Leader and standbys check themselves in the same way.
 *
 * HA_BLOCK_DISK_FULL: the volume of the data directory has less than 1 MB free, that of pg_wal less than one segment,
 * or either has no inodes left.
 *
 * HA_BLOCK_LOGINS_FAIL: the server's own test login fails with a system or internal error (SQLSTATE classes 58, XX),
 * and no other login has succeeded since the previous test. A client's failed login only starts a test, so no client
 * can fake the result, and a healthy server runs none. Timeouts and class 53 do not count: any role can use up
 * connections, locks or memory.
 *
 * It also publishes what blocked_logins.h, hanging_statements.h and listening.h find.
 */
#ifndef HA_CLUSTER_SERVER_USABILITY_H
#define HA_CLUSTER_SERVER_USABILITY_H

#include <stdbool.h>

/* Once, in the postmaster of a member. */
extern void ha_usability_install(void);

/* Every turn of the maintenance worker; sets ha_cluster_shmem->unusable_blocks. True while a test login is in progress.
 */
extern bool ha_usability_check(void);

#endif
