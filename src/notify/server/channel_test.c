/*
 * channel_test.c: see channel_test.h.
 */
#include "runtime/server/compat.h"

#include "notify/server/channel_test.h"

#include "common/clock.h"
#include "notify/server/shmem.h"
#include "runtime/server/shmem.h"
#include "storage/ipc.h"
#include "utils/timestamp.h"

#define TEST_POLL_MS 200
#define RESCAN_LIMIT_US (5 * HA_SECOND_US)

/* Frees the test's place in shared memory, also after an error. */
static void
end_test(int code, Datum arg)
{
	pg_atomic_write_u32(&ha_notify_shmem->test_asker, 0);
	pg_atomic_write_u32(&ha_notify_shmem->test.state, HA_OUTGOING_FREE);
}

static bool
begin_test(const char *channel)
{
	uint32 expected = HA_OUTGOING_FREE;

	if (!pg_atomic_compare_exchange_u32(&ha_notify_shmem->test.state, &expected, HA_OUTGOING_FILLING))
		return false;
	pg_atomic_write_u32(&ha_notify_shmem->test_asker, (uint32) ha_my_proc_number() + 1);
	strlcpy(ha_notify_shmem->test.channel, channel, sizeof(ha_notify_shmem->test.channel));
	ha_notify_shmem->test.number = GetCurrentTimestamp();
	ha_notify_shmem->test.length = 0;
	ha_notify_shmem->test.answer[0] = '\0';
	pg_write_barrier();
	pg_atomic_write_u32(&ha_notify_shmem->test.state, HA_OUTGOING_READY);
	ha_shmem_wake(&ha_shmem->sender_proc);
	return true;
}

/* False when there was no answer in time. */
static bool
wait_for_test(HaUs limit_us)
{
	HaUs until_us = ha_clock_now().boot_us + limit_us;

	while (pg_atomic_read_u32(&ha_notify_shmem->test.state) != HA_OUTGOING_DONE)
	{
		if (ha_clock_now().boot_us > until_us)
			return false;
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, TEST_POLL_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
	pg_read_barrier();
	return true;
}

static bool
finish_test(HaUs limit_us, const char **answer)
{
	volatile bool delivered = false;

	*answer = "timed out waiting for the sender worker";
	PG_ENSURE_ERROR_CLEANUP(end_test, (Datum) 0);
	if (wait_for_test(limit_us))
	{
		delivered = ha_notify_shmem->test.verdict == HA_VERDICT_DELIVERED;
		*answer = pnstrdup(ha_notify_shmem->test.answer, HA_OUTGOING_ANSWER_SIZE);
	}
	PG_END_ENSURE_ERROR_CLEANUP(end_test, (Datum) 0);
	end_test(0, (Datum) 0);
	return delivered;
}

bool
ha_channel_test(const char *channel, HaUs limit_us, const char **answer)
{
	if (!begin_test(channel))
		ereport(ERROR, errcode(ERRCODE_OBJECT_IN_USE), errmsg("another channel is being tested"),
				errhint("Try again in a few seconds."));
	return finish_test(limit_us, answer);
}

/* The sender reads the files before each test, also before it refuses one. */
void
ha_channel_rescan(void)
{
	const char *refusal;

	if (begin_test(""))
		(void) finish_test(RESCAN_LIMIT_US, &refusal);
}
