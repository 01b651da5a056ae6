/*
 * renamed.h: the settings that had another name in an earlier release, and the texts that still have those names.
 *
 * The old names are no settings any more, but configuration files, the cluster's settings (ledger.h) and old backups
 * may hold values under them. These functions give such a text the new names and change nothing else, so comments stay
 * and the last line for a setting still counts.
 */
#ifndef HA_PGTOOLS_PURE_RENAMED_H
#define HA_PGTOOLS_PURE_RENAMED_H

#include "pgtools/pure/conf.h"

typedef struct HaRenamed
{
	const char *old_name;
	const char *new_name;
} HaRenamed;

/* The list ends with a row of NULLs. */
extern const HaRenamed ha_renamed[];

/* This function returns NULL for any other name. */
extern const HaRenamed *ha_renamed_find(HaSpan name);

/* The two functions below need this many bytes for their result. */
extern size_t ha_renamed_size(const char *text);

extern void ha_renamed_in_file(const char *text, char *result);

/* This function also renames in the history, and drops its oldest changes if the longer names need their room. */
extern void ha_renamed_in_ledger(const char *ledger, char *result);

#endif
