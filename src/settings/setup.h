/*
 * setup.h: makes a data directory a member's: the replication role, the files of the state directory, the settings.
 *
 * The server must be stopped. Everything can be undone: ha_setup_begin() remembers the old files, ha_setup_undo()
 * restores them, ha_setup_keep() makes the change final. This includes the settings (settings/settings.h).
 */
#ifndef HA_SETTINGS_SETUP_H
#define HA_SETTINGS_SETUP_H

#include "member/local.h"

typedef struct HaSetup
{
	const HaLocal *local;
	char *conf; /* the files as they were; NULL = not there */
	char *hba;
	char *auto_conf;
	bool had_folder; /* the member's folder was there before */
} HaSetup;

extern bool ha_setup_begin(HaSetup *setup, const HaLocal *local, HaFault *fault);
extern void ha_setup_undo(HaSetup *setup);
extern void ha_setup_keep(HaSetup *setup);

/* Makes the role in single-user mode; needs the database `postgres`. */
extern bool ha_setup_role(const HaLocal *local, const HaKey *key, HaFault *fault);

/* Likewise drops our roles. One that has rights in another database stays, and can't log in. */
extern bool ha_setup_drop_roles(const HaLocal *local, HaFault *fault);

/* State directory with the key (a copy, unless the key file already lies there), passfile and an empty server.conf. */
extern bool ha_setup_secrets(const HaLocal *local, const HaKey *key, HaFault *fault);

/* The state file of a member with this hard state; it must not exist. */
extern bool ha_setup_state(const HaLocal *local, const HaHard *hard, HaFault *fault);

#endif
