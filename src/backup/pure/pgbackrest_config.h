/*
 * pgbackrest_config.h: reads how a node uses pgBackRest, from its archive_command and its configuration file.
 */
#ifndef HA_BACKUP_PURE_PGBACKREST_CONFIG_H
#define HA_BACKUP_PURE_PGBACKREST_CONFIG_H

#include "common/pure/types.h"

typedef struct HaArchivePush
{
	char program[1024];
	char stanza[64];
	char config[1024]; /* This is empty for pgBackRest's default. */
} HaArchivePush;

/*
 * This function accepts only one plain call of archive-push, whose configuration is all in its usual files. A shell
 * script, a variable, or an option that names a repository or a data directory makes it return false.
 */
extern bool ha_pgbackrest_parse_archive_push(const char *command, HaArchivePush *push);

/*
 * This function finds the next value of an option pgN-path, at or after `from`, which belongs
 * to the stanza or to a global section and has no pgN-host beside it. It returns NULL if there is none.
 */
extern const char *
ha_pgbackrest_find_data_path(const char *config, const char *stanza, const char *from, size_t *length);

#endif
