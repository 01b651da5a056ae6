/*
 * locks_seen.c: since when this process has seen a transaction block others.
 *
 * PostgreSQL does not say since when a lock is held, and clients with a timeout never wait long. So only several looks
 * tell a lock that lasts from a short one at the end of a long transaction. The rules worker takes them.
 */
#include "server/compat.h"

#include "fmgr.h"
#include "io/clock.h"
#include "utils/builtins.h"

PG_FUNCTION_INFO_V1(ha_api_seen_blocking_s);
PG_FUNCTION_INFO_V1(ha_api_was_seen_blocking);

#define SEEN_MAX 1024 /* beyond that the one gives way that was not seen for longest */

typedef struct Seen
{
	int64 transaction;
	HaUs first_us;
	HaUs last_us; /* 0: the place is free */
} Seen;

/* Its place, or else the one that would give way. */
static Seen *
place_of(int64 transaction)
{
	static Seen all[SEEN_MAX];
	Seen *seen = all;

	for (Seen *other = all; other < all + SEEN_MAX && seen->transaction != transaction; other++)
		seen = other->transaction == transaction || other->last_us < seen->last_us ? other : seen;
	return seen;
}

/* haops_internal.was_seen_blocking(bigint) */
Datum
ha_api_was_seen_blocking(PG_FUNCTION_ARGS)
{
	PG_RETURN_BOOL(place_of(PG_GETARG_INT64(0))->transaction == PG_GETARG_INT64(0));
}

/* haops_internal.seen_blocking_s(bigint, double precision) */
Datum
ha_api_seen_blocking_s(PG_FUNCTION_ARGS)
{
	int64 transaction = PG_GETARG_INT64(0);
	double gap_s = PG_GETARG_FLOAT8(1);
	HaUs now_us = ha_clock_boot_us();
	Seen *seen = place_of(transaction);

	if (seen->transaction != transaction || seen->last_us == 0 || (now_us - seen->last_us) / 1e6 > gap_s)
		*seen = (Seen){.transaction = transaction, .first_us = now_us};
	seen->last_us = now_us;
	PG_RETURN_FLOAT8((now_us - seen->first_us) / 1e6);
}
