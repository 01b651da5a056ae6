/*
 * legacy.h: what the server does for a member that the first 1.0 release has set up.
 */
#ifndef HA_UPGRADE_SERVER_LEGACY_H
#define HA_UPGRADE_SERVER_LEGACY_H

/*
 * Before anything else of a member starts: has the program renew old files (upgrade/legacy_files.h), and then executes
 * the postmaster again, which has already read them. Returns only if there is nothing to renew.
 */
extern void ha_legacy_renew_files(char *const *postmaster_arguments, char *config_directory);

#endif
