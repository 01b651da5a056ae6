/*
 * windows.h: which WAL can be replayed in one go, told from the names of files and a timeline's history file.
 *
 * For each segment, recovery opens the file of the newest timeline that had begun by its end; that file holds the WAL
 * of the timelines before it, too. So one file counts for each segment, and which one is known. All functions are pure.
 */
#ifndef HA_BACKUP_PURE_WINDOWS_H
#define HA_BACKUP_PURE_WINDOWS_H

#include "common/pure/types.h"

#define HA_LINE_TIMELINES_MAX 16384
#define HA_WAL_FILE_NAME_SIZE 40

/* A timeline and its ancestors, as PostgreSQL's history file names them; the oldest first. */
typedef struct HaLine
{
	uint32_t count; /* >= 1 */
	HaTli tli[HA_LINE_TIMELINES_MAX];
	HaLsn begin[HA_LINE_TIMELINES_MAX];
} HaLine;

typedef struct HaWalFile
{
	HaLsn start;
	HaTli tli;
	bool partial;
	uint16_t folder; /* for a caller who has several */
} HaWalFile;

/* The files of one folder, in the order of ha_windows_compare(). */
typedef struct HaWalFiles
{
	uint32_t segment_bytes;
	size_t count;
	HaWalFile *file;
} HaWalFiles;

/* From the text of the history file of `tli`; empty for a timeline without one. False when it is no such text. */
extern bool ha_windows_parse_line(const char *text, HaTli tli, HaLine *line);

/* The timeline to which the byte at `lsn` belongs. */
extern HaTli ha_windows_tli_at(const HaLine *line, HaLsn lsn);

/* Where the line leaves this timeline: UINT64_MAX for its newest, 0 for one that is not on it. */
extern HaLsn ha_windows_end_of(const HaLine *line, HaTli tli);

/* Does `line` begin with all of `ancestor`? Two servers that were promoted apart give one number to two lines (E9). */
extern bool ha_windows_descends(const HaLine *line, const HaLine *ancestor);

/* A segment's name, with or without ".partial". Parsing gives false for any other name. */
extern bool ha_windows_parse_file(const char *name, uint32_t segment_bytes, HaWalFile *file);
extern void ha_windows_file_name(HaWalFile file, uint32_t segment_bytes, char name[HA_WAL_FILE_NAME_SIZE]);

/* For qsort(): by position, then by timeline, a partial file before a whole one. */
extern int ha_windows_compare(const void *a, const void *b);

/* The index of the first file that begins at or after `start`; files->count when there is none. */
extern size_t ha_windows_find(const HaWalFiles *files, HaLsn start);

/* Is the file that counts for the segment at `start` there, and whole? */
extern bool ha_windows_is_whole(const HaWalFiles *files, const HaLine *line, HaLsn start);

/* Where the first segment begins, from that of `lsn` on, that is not whole. */
extern HaLsn ha_windows_reach(const HaWalFiles *files, const HaLine *line, HaLsn lsn);

/* Where the first file of the line begins that lies after the segment at `start`; 0 = none, so there is no hole. */
extern HaLsn ha_windows_next(const HaWalFiles *files, const HaLine *line, HaLsn start);

#endif
