/*
 * extension_update.h: lets the program check, install and update the extension in any database.
 *
 * The members' role is no superuser, and may not be allowed to connect to a database. So it asks as pgtools/schema.h
 * says, and a background worker runs fixed statements.
 */
#ifndef HA_UPGRADE_SERVER_EXTENSION_UPDATE_H
#define HA_UPGRADE_SERVER_EXTENSION_UPDATE_H

#include "runtime/server/compat.h"

/* These functions carry out the requests. `database` is an OID as text. */
extern void ha_extension_update_check(const char *database);
extern void ha_extension_update_try(const char *database);
extern void ha_extension_update_update(const char *database);
extern void ha_extension_update_create(const char *database);

extern PGDLLEXPORT void ha_extension_update_main(Datum arg);

#endif
