/*
 * redact.h: removes the constants from the text of a statement, which may be passwords or personal data.
 *
 * Every text that leaves a session passes here, for the history, the page, cards and reports. PostgreSQL's scanner
 * cannot do this: it raises an error for a text that was cut.
 */
#ifndef HA_ACTIVITY_PURE_REDACT_H
#define HA_ACTIVITY_PURE_REDACT_H

#include "common/pure/types.h"

/* How much is known about a text. */
typedef enum HaRedaction
{
	/* PostgreSQL may not have resolved its names, so a word in double quotes can be a value, as it is in MySQL. */
	HA_REDACT_UNCHECKED,
	HA_REDACT_ANALYZED,
	/*
	 * The text comes from pg_stat_statements. A query keeps its layout, and the column numbers of ORDER BY and GROUP
	 * BY. Other numbers go: that module leaves them in SELECT INTO, and in a query that has outlived its entry.
	 */
	HA_REDACT_NORMALIZED
} HaRedaction;

/*
 * Strings, numbers and the values of settings become "?", and comments are dropped. The result is cut to size - 1
 * bytes, perhaps within a character. Returns whether it has a "?" in the place of a value.
 */
extern bool ha_redact(const char *sql, HaRedaction known, char *result, size_t size);

/* A query id shows that a query was analyzed, but not which one of several in the text. */
extern HaRedaction ha_redact_known_by_query_id(const char *sql, uint64_t query_id);

/*
 * PostgreSQL found no column or table for the word at this offset. Returns whether the word stands where an application
 * puts names, and not where a value could have lost its quotes.
 */
extern bool ha_redact_is_name_at(const char *sql, size_t offset);

/* Does the text begin like SELECT, INSERT, UPDATE, DELETE or MERGE? Other statements have no plan. */
extern bool ha_redact_is_query(const char *sql);

/* The format of a message with "?" for each argument, cut like the result of ha_redact(). */
extern void ha_redact_format(const char *format, char *result, size_t size);

/* The same as ha_redact() for the output of EXPLAIN, in place: the estimates stay, and the result is never longer. */
extern void ha_redact_plan(char *plan);

#endif
