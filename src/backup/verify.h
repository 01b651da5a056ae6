/*
 * verify.h: checks the files of a backup against its manifest, with pg_verifybackup.
 *
 * pg_combinebackup does not check what it is given, and its result passes whatever was damaged. So each backup of a
 * chain is checked by itself.
 */
#ifndef HA_BACKUP_VERIFY_H
#define HA_BACKUP_VERIFY_H

#include "backup/catalog.h"
#include "common/task.h"

/* Of base/FOLDER, beside the caller. */
extern void ha_verify_begin(const HaRepository *repository, const char *folder, HaTask *task);

/* The keys of `paths` are files that it does not check. */
[[nodiscard]] extern bool ha_verify_begin_without(const HaRepository *repository, const char *folder, json_t *paths,
												  HaTask *task, HaFault *fault);

/* Waits for it, and compares the system identifier. A lasting fault names what is damaged; any other says nothing. */
extern bool ha_verify_end(const HaRepository *repository, const char *folder, HaTask *task, HaFault *fault);

/* The same for a backup of the catalog; what was found is noted. A restore may have a read-only repository. */
extern bool ha_verify_end_noted(const HaRepository *repository, const HaBackup *backup, HaTask *task, HaFault *fault);

/* Begins and ends that. */
extern bool ha_verify(const HaRepository *repository, const HaBackup *backup, HaFault *fault);

/* This is for a check whose purpose is its verdict, and so also fails if that cannot be stored. */
[[nodiscard]] extern bool ha_verify_and_store(const HaRepository *repository, const HaBackup *backup, HaFault *fault);

#endif
