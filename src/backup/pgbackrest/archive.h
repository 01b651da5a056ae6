/*
 * archive.h: a stanza's WAL archive by position: which file counts, whether it was fetched, and when it was archived.
 */
#ifndef HA_BACKUP_PGBACKREST_ARCHIVE_H
#define HA_BACKUP_PGBACKREST_ARCHIVE_H

#include "backup/pgbackrest/fetch.h"

/* All fields are zero for the built-in engine, whose files never need to be fetched. */
typedef struct HaArchive
{
	const HaRepository *repository;
	HaWalFiles files;
	const HaLine *line;
	int database; /* pgBackRest numbers the clusters of a stanza, which stanza-upgrade adds. */
	HaFetcher *fetcher;
	int64_t *archived_us; /* ha_archive_time() remembers its answer for each file here. */
	bool quiet;			  /* The caller sets this to suppress the progress of fetching. */
} HaArchive;

/* The files and the line must outlive the archive. It must be closed even after a failure for lack of memory. */
extern bool ha_archive_open(HaArchive *archive, const HaRepository *repository, const json_t *listing, HaWalFiles files,
							const HaLine *line);

/* Removes all fetched files. */
extern void ha_archive_close(HaArchive *archive);

/* Returns the index of the whole file that counts for the segment at `start`, or files.count if there is none. */
extern size_t ha_archive_find(const HaArchive *archive, HaLsn start);

/* Returns where that file is kept on this machine. The path is empty if it is not. */
extern HaPath ha_archive_kept_path(const HaArchive *archive, HaLsn start);

/* Counts the segments between these positions that a scan would have to fetch. */
extern int ha_archive_count_unfetched(const HaArchive *archive, HaLsn from, HaLsn to);

/* Removes the fetched files that hold no WAL between these positions. */
extern void ha_archive_discard_outside(const HaArchive *archive, HaLsn from, HaLsn to);

/*
 * Returns the latest moment at which the segment can have been archived, or 0 if the storage does not tell. This is the
 * storage's clock, which is independent of the leader's. The storage is asked once for each of its directories.
 */
extern int64_t ha_archive_time(const HaArchive *archive, HaLsn start);

#endif
