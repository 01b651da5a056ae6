/*
 * waldump.h: reads the WAL of a stopped server with pg_waldump.
 *
 * Unless it is told the files, pg_waldump takes the size of a segment from whichever one it finds first, and reads
 * nothing when that one is still empty (identify_target_directory(), 15 to 19).
 */
#ifndef HA_PGTOOLS_WALDUMP_H
#define HA_PGTOOLS_WALDUMP_H

#include "consensus/pure/history.h"
#include "common/fault.h"

#define HA_WALDUMP_NAME_SIZE 32

typedef struct HaWaldump
{
	const char *programs;
	const char *directory; /* that has pg_wal in it */
	uint32_t segment_bytes;
	void (*line)(void *self, const char *line); /* each record, and the error at the end */
	void *self;
} HaWaldump;

/* The name of the file of this timeline in which the byte `lsn` lies. */
extern void ha_waldump_name(HaTli tli, HaLsn lsn, uint32_t segment_bytes, char name[HA_WALDUMP_NAME_SIZE]);

/* Where the first file of the timeline begins that is missing, from that of `from` on. */
extern HaLsn ha_waldump_files_end(const HaWaldump *dump, HaTli tli, HaLsn from);

/* Reads a timeline from `from` to its end, with one more option. False with a fault; a lasting one: it has no file. */
extern bool ha_waldump_read(const HaWaldump *dump, HaTli tli, HaLsn from, const char *option, HaFault *fault);

/* The same for all timelines of a history from `from` on. A lasting fault: a file before `needed` is missing. */
extern bool ha_waldump_follow(const HaWaldump *dump, const HaHistory *history, HaLsn from, HaLsn needed,
							  const char *option, HaFault *fault);

#endif
