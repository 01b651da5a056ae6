/*
 * tablespace.h: CREATE TABLESPACE asks the other members for the directory before it begins.
 *
 * A standby replays the statement, and ends when the directory is missing there: again at each start, until somebody
 * has made it. Where all standbys lack it, they all end, and the leader is left without a majority. So the leader gives
 * the statement to every other member first, as the members' own role. A member in recovery does not refuse it to that
 * role: it looks at the directory, and answers. When one can't use it, the statement is refused and names that member.
 *
 * DROP TABLESPACE is announced to volumes.h, because it removes stamps.
 */
#ifndef HA_REPLICATION_SERVER_TABLESPACE_H
#define HA_REPLICATION_SERVER_TABLESPACE_H

/* Once, in the postmaster of a member. */
extern void ha_tablespace_install(void);

#endif
