/*
 * extension_update.h: lets the program check, install and update the extension in any database.
 *
 * The members' role is no superuser, and may not be allowed to connect to a database. So it asks as pgtools/schema.h
 * says, and a background worker runs fixed statements.
 */
#ifndef HA_UPGRADE_SERVER_EXTENSION_UPDATE_H
#define HA_UPGRADE_SERVER_EXTENSION_UPDATE_H

#include "runtime/server/compat.h"

/* In _PG_init of a member. */
extern void ha_extension_update_install(void);

extern PGDLLEXPORT void ha_extension_update_main(Datum arg);

#endif
