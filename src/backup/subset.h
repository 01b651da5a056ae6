/*
 * subset.h: restores only the files that an undo, or the SQL of one table, needs.
 *
 * Large files of tables and indexes are left out, unless they are wanted. In their place replay gets sparse files,
 * which it accepts because the first change of a page carries the whole page. These holes are removed before any row is
 * read. So a read of something that was left out is an error, and never a wrong result.
 *
 * Only the restored catalogs tell for certain which files are needed. If one of them was left out, it becomes wanted,
 * and the restore is repeated. After any other failure the whole server is restored, which then finds the cause.
 *
 * Files are known by their number alone, because a copy of a database has the numbers of its template.
 */
#ifndef HA_BACKUP_SUBSET_H
#define HA_BACKUP_SUBSET_H

#include <jansson.h>
#include <stdint.h>

#include "common/fault.h"

/* This starts as zeros. Paths are relative to the data directory. */
typedef struct HaSubset
{
	json_t *wanted; /* The keys are file numbers. */

	/* These describe one attempt. */
	json_t *holes;	  /* For each path that is left out, this has an HaSubsetFile as an object. */
	json_t *left_out; /* The keys are the numbers of these files. */
	uint64_t hole_bytes;
	uint64_t kept_bytes;
	bool is_short;	/* A file that was left out has become wanted. */
	bool is_enough; /* All that is needed is there, so a whole restore would fail in the same way. */
} HaSubset;

typedef struct HaSubsetFile
{
	const char *path;
	const char *place; /* The hole is made at this absolute path. */
	uint64_t bytes;
	int64_t modified_s;
} HaSubsetFile;

extern void ha_subset_want(HaSubset *subset, uint32_t number);

/* The text has one number on each line. */
extern void ha_subset_want_lines(HaSubset *subset, const char *text);

/* Without these catalogs of the copy, no session could ask which other files it needs. */
extern void ha_subset_want_mapped_catalogs(HaSubset *subset, const char *data);

/* An attempt begins, is offered each file of the backup, and chooses. That returns false if it would save no time. */
extern void ha_subset_begin(HaSubset *subset);
extern void ha_subset_offer(HaSubset *subset, const HaSubsetFile *file);
extern bool ha_subset_choose(HaSubset *subset, uint64_t wal_bytes);

/* Tells whether this is the path of a user's table or index, and large enough to be left out. */
extern bool ha_subset_may_leave_out(const char *path, uint64_t bytes);

[[nodiscard]] extern bool ha_subset_make_holes(const HaSubset *subset, HaFault *fault);

/* Removes all that are below the folder, also those that replay has copied. The folder may be missing. */
[[nodiscard]] extern bool ha_subset_remove_holes(const HaSubset *subset, const char *folder, HaFault *fault);

extern void ha_subset_free(HaSubset *subset);

#endif
