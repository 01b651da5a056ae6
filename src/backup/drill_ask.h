/*
 * drill_ask.h: what a drill asks the restored server: the canary, pg_amcheck, the operator's own questions.
 */
#ifndef HA_BACKUP_DRILL_ASK_H
#define HA_BACKUP_DRILL_ASK_H

#include "backup/restore.h"

/*
 * Each report of the backup server is a commit whose time stays in haops.backup_server: the canary. This remembers, in
 * the repository, one that was acknowledged, for a drill to look for.
 */
extern void ha_drill_note_canary(const HaRepository *repository, int64_t wall_us, HaTli tli, HaLsn lsn);

/* The newest one up to this time that no failover has discarded; 0 = none. */
extern int64_t ha_drill_noted_canary(const HaCatalog *catalog, int64_t until_us);

/* Of a server that is open. A lasting fault: an answer is wrong. */
extern bool ha_drill_ask(HaRestore *restore, const HaTarget *target, int64_t canary_us, HaFault *fault);

#endif
