/*
 * stanza_upgrade.h: makes pgBackRest on a node accept the WAL of another data directory.
 */
#ifndef HA_BACKUP_PGBACKREST_STANZA_UPGRADE_H
#define HA_BACKUP_PGBACKREST_STANZA_UPGRADE_H

#include "backup/pure/pgbackrest_config.h"
#include "common/fault.h"

/* This function tries pgBackRest on a scratch server that `programs` create. The fault lasts if pgBackRest refuses. */
extern bool ha_pgbackrest_check_version(const HaArchivePush *push, const char *programs, int major, HaFault *fault);

/*
 * This function changes the local pgN-path from `from` to `to` in the configuration files. With `dry_run` it only
 * checks that they can be written.
 */
extern bool ha_pgbackrest_move_data_path(const HaArchivePush *push, const char *from, const char *to, bool dry_run,
										 HaTeller teller, HaFault *fault);

/* This function runs stanza-upgrade for the data directory, which changes nothing if it has been done before. */
extern bool ha_pgbackrest_upgrade_stanza(const HaArchivePush *push, const char *data, HaFault *fault);

#endif
