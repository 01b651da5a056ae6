/*
 * copy.h: a base backup of a member, when somebody starts it.
 *
 * It has the member's folder, and no state in it. It becomes a plain server that belongs to no cluster, and is
 * kept away from it (settings/quarantine.h). The backup's label tells it from a member whose state directory is merely
 * not mounted: that one must not start.
 */
#ifndef HA_SETTINGS_SERVER_COPY_H
#define HA_SETTINGS_SERVER_COPY_H

/* Of the postmaster, before it looks whether it is a member. Can be repeated after a crash. Raises FATAL. */
extern void ha_copy_release(void);

/* Of the postmaster of a member, before recovery: raises FATAL without a state directory. */
extern void ha_copy_require_state(void);

/* With this code a copy refuses the members' roles. It is in the class of refused logins. */
#define ERRCODE_NO_MEMBER MAKE_SQLSTATE('2', '8', 'H', 'A', '1')

/* In _PG_init of a server that is no member: a copy has the passwords of keys that may be retired, and takes none. */
extern void ha_copy_install(void);

#endif
