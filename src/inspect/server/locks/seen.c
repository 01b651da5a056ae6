/*
 * seen.c: since when this process has seen a condition for which PostgreSQL keeps no time, such as a waiting commit.
 */
#include "runtime/server/compat.h"

#include "fmgr.h"
#include "common/clock.h"
#include "runtime/server/sql_function.h"
#include "utils/builtins.h"

HA_SQL_FUNCTION(ha_api_seen_blocking_s);

#define SEEN_MAX 1024 /* beyond that the least recently used one gives way */

typedef struct Seen
{
	int64 transaction;
	HaUs first_us;
	HaUs last_us; /* 0: the place is free */
	HaUs asked_us;
} Seen;

/* Its place, or else the one that would give way. */
static Seen *
place_of(int64 transaction)
{
	static Seen all[SEEN_MAX];
	Seen *seen = all;

	for (Seen *other = all; other < all + SEEN_MAX && seen->transaction != transaction; other++)
		seen = other->transaction == transaction || other->asked_us < seen->asked_us ? other : seen;
	return seen;
}

static bool
is_recent(const Seen *seen, int64 transaction, double gap_s)
{
	return seen->transaction == transaction && seen->last_us != 0 &&
		(ha_clock_boot_us() - seen->last_us) / 1e6 <= gap_s;
}

/* haops_internal.seen_blocking_s(bigint, double precision) */
Datum
ha_api_seen_blocking_s(PG_FUNCTION_ARGS)
{
	int64 transaction = PG_GETARG_INT64(0);
	double gap_s = PG_GETARG_FLOAT8(1);
	HaUs now_us = ha_clock_boot_us();
	Seen *seen = place_of(transaction);

	if (!is_recent(seen, transaction, gap_s))
		*seen = (Seen){.transaction = transaction, .first_us = now_us};
	seen->asked_us = seen->last_us = now_us;
	PG_RETURN_FLOAT8((now_us - seen->first_us) / 1e6);
}
