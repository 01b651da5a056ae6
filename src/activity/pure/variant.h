/*
 * variant.h: recognises statements that differ only in comments and in the lengths of their lists.
 *
 * PostgreSQL gives each length of IN (...), ARRAY[...] and VALUES a query id of its own (IN and ARRAY until version
 * 18), so one statement of an ORM can have hundreds.
 */
#ifndef HA_ACTIVITY_PURE_VARIANT_H
#define HA_ACTIVITY_PURE_VARIANT_H

#include "common/pure/types.h"

/* The result is positive and equal for all variants of a statement, or 0 if the statement has no list. It is stored. */
extern int64_t ha_variant_hash(const char *sql, uint64_t seed);

/* This hash is the same for the text of a session and for that of pg_stat_statements, once both are redacted. */
extern uint64_t ha_variant_shape(const char *sql, uint64_t seed);

#endif
