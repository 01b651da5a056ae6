/*
 * archive.h: archives WAL only while this server has the lease (R39).
 *
 * A deposed primary would archive WAL that is not part of the cluster's history, and a restore would follow it.
 * PostgreSQL's archiver does not ask, so on a member this library is its module, unless archive_library names another.
 * It runs archive_command, or pg_haops.archive_command with archive_library = 'pg_haops'. Without a lease the files
 * wait. On a server without a cluster the command runs as PostgreSQL would run it.
 *
 * A command that overwrites nothing refuses an inherited file (archive_progress.h) that the old leader has stored,
 * and PostgreSQL would archive no later one. So such a file is given up if it still fails after another has succeeded.
 *
 * A leader that is stopped gives its lease up at once, and PostgreSQL then ends the segment. Nobody else would archive
 * that one, so this server does, after its shutdown checkpoint.
 *
 * PostgreSQL loads the module by its name in the archiver process.
 */
#ifndef HA_REPLICATION_SERVER_ARCHIVE_H
#define HA_REPLICATION_SERVER_ARCHIVE_H

#include "common/pure/types.h"

/* In _PG_init of a member. */
extern void ha_archive_install(void);

/*
 * Of the ha worker, again and again before an immediate shutdown, until it is true. That would kill the command, and an
 * archive that overwrites nothing would keep the stump. Does not wait; gives up after 10 s.
 */
extern bool ha_archiver_rests(HaUs now_us);

/*
 * Of the monitor worker, every turn, whatever archives. A promotion leaves the last segment of the old timeline as
 * NAME.partial. When the promoted member dies before anybody follows it, the next one has a file of that name, too, and
 * an archive that overwrites nothing would refuse it, and so all later ones, for ever. No recovery reads such a file,
 * and the first segment of the new timeline has its WAL: so one that has failed is given up.
 */
extern void ha_archive_look(void);

#endif
