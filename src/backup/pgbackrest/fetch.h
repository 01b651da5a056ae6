/*
 * fetch.h: fetches files from a stanza's WAL archive.
 *
 * A fetcher gets WAL files with several processes, and keeps them in a scratch directory until it is closed, so each is
 * fetched once. The kept files take at most half of the disk's free space above ha_repository_reserve(). Other files
 * are removed after use, and the user is told.
 */
#ifndef HA_BACKUP_PGBACKREST_FETCH_H
#define HA_BACKUP_PGBACKREST_FETCH_H

#include "backup/pure/windows.h"
#include "backup/repository.h"

#define HA_FETCHER_PROCESSES 8

/* Returns the bytes of an archived file, which the caller frees. */
extern char *ha_pgbackrest_fetch(const HaRepository *repository, const char *name, size_t *count, HaFault *fault);

typedef struct HaFetcher HaFetcher;

/* Returns NULL when memory is short. A file is named by its index in `files`, whose array must outlive the fetcher. */
extern HaFetcher *ha_fetcher_open(const HaRepository *repository, HaWalFiles files);
extern void ha_fetcher_close(HaFetcher *fetcher);

/* Begins to fetch a file that will be read soon, if a process and disk space are free. */
extern void ha_fetcher_prefetch(HaFetcher *fetcher, size_t index);

/* Waits for a file and reads it. The fault lasts if the stored file is damaged or missing. */
extern bool ha_fetcher_read(HaFetcher *fetcher, size_t index, uint8_t *bytes, HaFault *fault);

/* Returns the path of a file that has been read and kept, and an empty path for any other file. */
extern HaPath ha_fetcher_kept_path(const HaFetcher *fetcher, size_t index);

/* Removes a kept file to make room. */
extern void ha_fetcher_discard(HaFetcher *fetcher, size_t index);

/* Returns the bytes per second that have been fetched, or 0 for NULL and while too few files have been fetched. */
extern double ha_fetcher_rate(const HaFetcher *fetcher);

#endif
