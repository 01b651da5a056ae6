/*
 * summary.h: the export worker's summary of one database (HaRowsSummary), and the names that it shows.
 */
#ifndef HA_ROWS_SERVER_SUMMARY_H
#define HA_ROWS_SERVER_SUMMARY_H

#include "common/pure/text.h"
#include "rows/server/parts.h"

/* A row that one step has changed several times counts once, and one that ended as it began does not count. */
typedef struct HaRowCounts
{
	uint32 inserted;
	uint32 updated;
	uint32 deleted;
} HaRowCounts;

/* These functions give names in UTF-8 and on one line. */
extern void ha_summary_add_name(HaText *text, const char *name);
extern char *ha_summary_name_of(Oid table);

/* Adds a line to the notes, unless they have it already. */
extern void ha_summary_note(const char *subject, const char *what);

/* Returns the number that the next section gets. Each of the other two functions adds a section. */
extern uint32 ha_summary_next_section(void);
extern void ha_summary_add_rows(Oid table, HaRowCounts counts);
extern void ha_summary_add_columns(Oid table, const char *columns, uint64 row_count);

/* Adds the obstacles of the commits, and returns the result. */
extern const HaRowsSummary *ha_summary_finish(const HaWork *work);

#endif
