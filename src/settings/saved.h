/*
 * saved.h: reads the configuration that a leader has saved (pgtools/pure/saved_config.h), and gives it to a restored
 * server.
 */
#ifndef HA_SETTINGS_SAVED_H
#define HA_SETTINGS_SAVED_H

#include "common/path.h"
#include "member/local.h"
#include "pgtools/pure/saved_config.h"

/* Each section has its own string. All are NULL if the backup has no saved configuration, as before release 1.2. */
typedef struct HaSaved
{
	char *part[HA_SAVED_PART_COUNT];
} HaSaved;

/* Uses `text` if that is not NULL, and otherwise the file in the data directory. Returns false if there is neither. */
extern bool ha_saved_read(HaSaved *saved, const char *text, const char *data);
extern void ha_saved_free(HaSaved *saved);

/* Returns a value of the section on the cluster, or an empty one. */
extern HaPath ha_saved_fact(const HaSaved *saved, const char *name);

/* Returns the value of a setting in the leader's files, where ALTER SYSTEM counts most, or an empty one. */
extern HaPath ha_saved_setting(const HaSaved *saved, const char *name);

/*
 * Writes the settings and both files of rules into local->config, and postgresql.auto.conf into the data directory.
 * A file that is replaced outside of the data directory is kept with the ending ".before-restore".
 */
extern bool ha_saved_write(const HaSaved *saved, const HaLocal *local, HaTeller teller, HaFault *fault);

#endif
