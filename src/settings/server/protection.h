/*
 * protection.h: keeps naming what protected a lost cluster, until the recovered cluster has it again.
 *
 * Backups contain no alert channels, and a recovered cluster begins without a backup server, etcd and standbys. So the
 * leader saves a list of these things with its configuration, and a recovery leaves that list in HA_SAVED_MISSING_FILE.
 * Members that join get the file with their copy, and each strikes off what is back. The leader keeps an event with the
 * rest in the log, from which ha_diagnose() makes problems.
 */
#ifndef HA_SETTINGS_SERVER_PROTECTION_H
#define HA_SETTINGS_SERVER_PROTECTION_H

#include "runtime/server/compat.h"

#include "peer/pure/status.h"

/* Returns what protects this member now. Each item has the form of status/pure/protection.h. */
extern const char *ha_protection_present(const HaStatus *status);

/* The maintenance worker calls this in each turn. */
extern void ha_protection_look(void);

/* Returns the first timeline of a recovered cluster, and otherwise 0. Backups of earlier ones are the lost cluster's.
 */
extern const char *ha_protection_recovered_timeline(void);

#endif
