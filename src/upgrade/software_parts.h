/*
 * software_parts.h: what the files behind software.h share.
 */
#ifndef HA_UPGRADE_SOFTWARE_PARTS_H
#define HA_UPGRADE_SOFTWARE_PARTS_H

#include "upgrade/software.h"

/* The control file tells which version a server will run after its next start. */
#define HA_UPGRADE_INSTALLED_SQL "SELECT default_version FROM pg_available_extensions WHERE name = 'pg_haops'"

#endif
