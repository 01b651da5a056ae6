/*
 * backlog.h: a former leader archives what it has left waiting.
 *
 * It ends by an immediate shutdown, and as a standby PostgreSQL runs no archiver; the next leader counts all that it
 * has received as archived. So the files that were waiting would be a gap in the archive. Only whole segments from
 * before the next timeline are archived, and the history file of its own: they are part of the cluster's history (R39).
 * It works with archive_command and pg_haops.archive_command, until a restartpoint or a clone removes the files.
 */
#ifndef HA_REPLICATION_SERVER_BACKLOG_H
#define HA_REPLICATION_SERVER_BACKLOG_H

#include "common/pure/types.h"

/* Of the maintenance worker, every turn; the command runs beside it. */
extern void ha_backlog_look(void);

/*
 * Of the ha worker, again and again before an immediate shutdown, until it is true. That would kill the command, and an
 * archive that overwrites nothing would keep the stump. Does not wait; gives up after 10 s.
 */
extern bool ha_backlog_archiver_rests(HaUs now_us);

#endif
