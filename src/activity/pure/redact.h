/*
 * redact.h: removes the constants from the text of a statement, which may be passwords or personal data.
 *
 * PostgreSQL's scanner cannot do this: it raises an error for a text that was cut.
 */
#ifndef HA_ACTIVITY_PURE_REDACT_H
#define HA_ACTIVITY_PURE_REDACT_H

#include "common/pure/types.h"

/*
 * Strings and numbers become "?", and comments are dropped. A `normalized` text comes from pg_stat_statements: if it
 * is a query, its comments and remaining numbers stay. The result is cut to size - 1 bytes, perhaps within a character.
 */
extern void ha_redact(const char *sql, bool normalized, char *result, size_t size);

#endif
