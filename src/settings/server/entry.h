/*
 * entry.h: what the catalogs have to say about a login (logins.h). In a transaction; a name may be nobody's.
 */
#ifndef HA_SETTINGS_SERVER_ENTRY_H
#define HA_SETTINGS_SERVER_ENTRY_H

extern bool ha_entry_may_log_in(const char *role);

/* A hash of the roles that he belongs to. */
extern uint32 ha_entry_groups(const char *role);

/* As CheckMyDatabase() tries it; NULL = none. One that was installed after the server's start may still be lacking. */
extern const char *ha_entry_lacking_locale(const char *database);

#endif
