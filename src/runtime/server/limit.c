/*
 * limit.c: see limit.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/limit.h"

#include "utils/timeout.h"
#include "utils/timestamp.h"

static TimeoutId limit_id = MAX_TIMEOUTS;
static volatile sig_atomic_t passed = false;
static int depth = 0;

/* A cancel that is caught comes again. */
#define AGAIN_MS 100

/* As a user's cancel comes: the query ends at the next place where it looks. */
static void
limit_handler(void)
{
	passed = true;
	InterruptPending = true;
	QueryCancelPending = true;
	SetLatch(MyLatch);
}

void
ha_limit_begin(int32 limit_ms)
{
	if (limit_id == MAX_TIMEOUTS)
		limit_id = RegisterTimeout(USER_TIMEOUT, limit_handler);
	if (depth++ > 0)
		return;
	passed = false;
	enable_timeout_every(limit_id, TimestampTzPlusMilliseconds(GetCurrentTimestamp(), limit_ms), AGAIN_MS);
}

int
ha_limit_depth(void)
{
	return depth;
}

void
ha_limit_end(int before)
{
	if (depth > 0 && before == 0)
	{
		disable_timeout(limit_id, false);
		/* It may have come too late for anybody to notice; whatever follows is not to be ended by it. */
		if (passed)
			QueryCancelPending = false;
	}
	depth = before;
}

bool
ha_limit_passed(void)
{
	return passed;
}

bool
ha_limit_was(ErrorData *error)
{
	bool canceled = error->sqlerrcode == ERRCODE_QUERY_CANCELED;

	/* Another server may have sent the error; and a worker has no user who could cancel it. */
	if (canceled && !passed && MyBackendType != B_BG_WORKER)
		ReThrowError(error);
	if (passed && !canceled)
		QueryCancelPending = false; /* it came between the error and its end */
	return canceled && passed;
}
