/*
 * name_record.h: names in the WAL the tables that transactions write to, and the role and application of each commit,
 * so that a backup server can list them.
 *
 * The first commit that writes to a table after the start of a checkpoint logs its file and its name. Every backup
 * begins with a checkpoint, so the WAL from there on names each file before a commit that has changed it.
 */
#ifndef HA_BACKUP_SERVER_NAME_RECORD_H
#define HA_BACKUP_SERVER_NAME_RECORD_H

#include "runtime/server/shmem.h"

extern const HaShmemPart ha_name_record_shmem_part;

extern void ha_name_record_install(void);

#endif
