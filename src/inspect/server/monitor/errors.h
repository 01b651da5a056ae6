/*
 * errors.h: counts the errors of clients in each database, and passes them on to the history.
 *
 * PostgreSQL counts a failed transaction and a pool's ROLLBACK after a read alike. The rule "rollbacks" needs only an
 * upper bound of the former, so databases may share a counter.
 */
#ifndef HA_INSPECT_SERVER_MONITOR_ERRORS_H
#define HA_INSPECT_SERVER_MONITOR_ERRORS_H

#include "runtime/server/compat.h"

#include "port/atomics.h"

#define HA_ERROR_DATABASES 1021
#define HA_ERROR_PERIODS 7 /* of ten minutes */

typedef struct HaErrorCounts
{
	pg_atomic_uint64 count[HA_ERROR_DATABASES][HA_ERROR_PERIODS]; /* the upper half is the period's number */
} HaErrorCounts;

/* In the postmaster, whenever shared memory has been set up. */
extern void ha_errors_count_in(HaErrorCounts *shared);

#endif
