/*
 * archive.h: archives WAL only while this server has the lease (R39).
 *
 * A deposed primary would archive WAL that is not part of the cluster's history, and a restore would follow it.
 * PostgreSQL's archiver does not ask, so this library can be its module: archive_library = 'pg_haops', with the
 * command in pg_haops.archive_command (%p, %f and the exit status as in archive_command). Without a lease the files
 * wait, as after a failed command. Of a server that becomes a standby with files that wait, see backlog.h. On a
 * server without a cluster the command runs as PostgreSQL would run it.
 *
 * A leader that is stopped gives its lease up at once, and PostgreSQL then ends the segment. Nobody else would archive
 * that one, so this server does, after its shutdown checkpoint.
 *
 * PostgreSQL loads the module by its name in the archiver process.
 */
#ifndef HA_REPLICATION_SERVER_ARCHIVE_H
#define HA_REPLICATION_SERVER_ARCHIVE_H

/*
 * Of the monitor worker, every turn, whatever archives. A promotion leaves the last segment of the old timeline as
 * NAME.partial. When the promoted member dies before anybody follows it, the next one has a file of that name, too, and
 * an archive that overwrites nothing would refuse it, and so all later ones, for ever. No recovery reads such a file,
 * and the first segment of the new timeline has its WAL: so one that has failed is given up.
 */
extern void ha_archive_look(void);

#endif
