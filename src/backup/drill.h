/*
 * drill.h: proves a backup by restoring it, asking the result, and throwing it away.
 *
 * The verdict is "passed" only when every question was answered, and rightly; "failed" when something of the backup,
 * its WAL or an answer is wrong; "not_tried" when it could not be found out.
 */
#ifndef HA_BACKUP_DRILL_H
#define HA_BACKUP_DRILL_H

#include "backup/repository.h"

typedef struct HaDrill
{
	const HaRepository *repository;
	const char *directory; /* in which the folder "drill" is made; NULL = the repository */
	const char *preload;   /* may be NULL */
	const char *target;	   /* as `restore --to` takes it, or "random"; NULL = that and "latest" in turns */
} HaDrill;

/* Notes the result in the repository, and tells it. Returns the note, which is the caller's. */
extern json_t *ha_drill_run(const HaDrill *drill);

/* Removes what a drill has left that was killed, unless one runs. */
extern void ha_drill_clear(const HaDrill *drill);

/* "restored to ... in 12 s (copy ...)", or the reason. */
extern void ha_drill_describe(const json_t *note, char *text, size_t size);

#endif
