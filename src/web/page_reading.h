/*
 * page_reading.h: one reading of the history for /activity.json, and what its client may see.
 */
#ifndef HA_WEB_PAGE_READING_H
#define HA_WEB_PAGE_READING_H

#include <jansson.h>

#include "activity/query.h"

#define HA_PAGE_ROWS 8 /* of a list */
#define HA_PAGE_LABEL(label) (1u << (label))

typedef struct HaPageReading
{
	HaActivityQuery period;	 /* the directory, the times and the member */
	bool trusted;			 /* Others get no text or id of a statement, and no message, user, application or client. */
	int64_t statement;		 /* Unless it is 0, only rows of this statement are read. */
	const char *database;	 /* NULL = all */
	HaActivityTable *texts;	 /* NULL unless trusted */
	HaActivityResult result; /* of the last query */
	HaFault fault;
} HaPageReading;

extern bool ha_page_reading_begin(HaPageReading *reading);
extern void ha_page_reading_end(HaPageReading *reading);

/* Replaces the result. */
extern bool ha_page_reading_query(HaPageReading *reading, const HaActivityQuery *query);

/* The same for the rows of the period, grouped by `labels`, and sorted by the value `order`. */
extern bool ha_page_reading_rank(HaPageReading *reading, HaActivityKind kind, uint32_t labels, bool by_id, int order);

/* Does the row belong to the reading's database? */
extern bool ha_page_reading_covers(const HaPageReading *reading, const HaActivityRow *row);

/* A link has a name as the page shows it, with control characters escaped. */
extern bool ha_page_is_shown_as(const char *name, const char *shown);

/* Both return null for a client that is not trusted. */
extern json_t *ha_page_reading_text(const HaPageReading *reading, const char *text);
extern json_t *ha_page_reading_id(const HaPageReading *reading, int64_t id);

/* This returns the statement, abridged for a list; null if it is not recorded or may not be shown. */
extern json_t *ha_page_reading_statement(const HaPageReading *reading, int64_t id);

/* This adds `rows`, which are the first of `count`, and says under the same key in "left_out" how many others exist. */
extern void ha_page_set_list(json_t *document, const char *key, json_t *rows, size_t count);

#endif
