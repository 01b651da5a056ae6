/*
 * guard.h: refuses statements that would take from the members what they work by.
 *
 * - ALTER SYSTEM of what the ha worker sets in server.conf: it would count more than that file.
 * - The database and the roles by which members log in to each other: renamed, dropped, closed or with another
 *   password, nobody could be rewound any more. The owner of the database could do that, on PostgreSQL 15 every role
 *   with CREATEROLE, too.
 * - A name of a prepared transaction that a rejoin would take for a record of the WAL.
 */
#ifndef HA_SETTINGS_SERVER_GUARD_H
#define HA_SETTINGS_SERVER_GUARD_H

/* Raises an error for a setting that a member must not be given. */
extern void ha_guard_setting(const char *name, const char *value);

/* Once, in the postmaster of a member. */
extern void ha_guard_install(void);

#endif
