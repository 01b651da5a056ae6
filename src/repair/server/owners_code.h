/*
 * owners_code.h: keeps a repair from running, as a superuser, a function that another role owns.
 *
 * PostgreSQL switches to the table's owner for the expressions of an index, but not for an event trigger. pg_repack
 * does not switch at all, so its sessions are treated alike (repack.h).
 */
#ifndef HA_REPAIR_SERVER_OWNERS_CODE_H
#define HA_REPAIR_SERVER_OWNERS_CODE_H

/* From now on, such a call raises an error in this process. */
extern void ha_owners_code_refuse(void);

#endif
