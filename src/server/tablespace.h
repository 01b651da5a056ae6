/*
 * tablespace.h: CREATE TABLESPACE asks the other members for the directory before it begins.
 *
 * A standby replays the statement, and ends when the directory is missing there: again at each start, until somebody
 * has made it. Where all standbys lack it, they all end, and the leader is left without a majority. So the leader gives
 * the statement to every other member first, as the members' own role. A member in recovery does not refuse it to that
 * role: it looks at the directory, and answers. When one can't use it, the statement is refused and names that member.
 */
#ifndef HA_SERVER_TABLESPACE_H
#define HA_SERVER_TABLESPACE_H

/*
 * Once, in the postmaster of a member, before it starts. Raises FATAL when a tablespace's directory is blank, as a
 * volume that is not mounted: PostgreSQL only logs that, the member could be elected, and rewinds would copy the loss.
 */
extern void ha_tablespace_install(void);

/* A volume can go while the server runs, too (S84). Of the monitor's worker, every turn: then it may not lead. */
extern void ha_tablespace_look(void);

/* In the session of a member's rewind or clone: raises FATAL then, because that member may have the last copy. */
extern void ha_tablespace_refuse_copy(void);

#endif
