/*
 * redact.h: removes the constants from the text of a statement, which may be passwords or personal data.
 *
 * PostgreSQL's scanner cannot do this: it raises an error for a text that was cut.
 */
#ifndef HA_ACTIVITY_PURE_REDACT_H
#define HA_ACTIVITY_PURE_REDACT_H

#include "common/pure/types.h"

/*
 * Strings, numbers and the values of settings become "?", and comments are dropped. A `normalized` text comes from
 * pg_stat_statements: if it is a query, its comments stay, and the column numbers of ORDER BY and GROUP BY. Other
 * numbers do not: that module leaves them in SELECT INTO, and in a query that has outlived its entry. The result is cut
 * to size - 1 bytes, perhaps within a character.
 */
extern void ha_redact(const char *sql, bool normalized, char *result, size_t size);

/* Does the text begin like SELECT, INSERT, UPDATE, DELETE or MERGE? Other statements have no plan. */
extern bool ha_redact_is_query(const char *sql);

/* The format of a message with "?" for each argument, cut like the result of ha_redact(). */
extern void ha_redact_format(const char *format, char *result, size_t size);

/* The same as ha_redact() for the output of EXPLAIN, in place: the estimates stay, and the result is never longer. */
extern void ha_redact_plan(char *plan);

#endif
