/*
 * test_streams.c: standbys of the same name, and those that never return.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "status/pure/streams.h"

#define S INT64_C(1000000)

/* A round with so many standbys of one name; returns its last event. */
static HaEventCode
sample(HaStreams *streams, int standbys, HaUs now_us)
{
	HaEventRecord event = {0};

	for (HaId id = 0; id <= HA_ID_MAX; id++)
		streams->stream[id].connected = false;
	while (standbys-- > 0)
		ha_streams_see_standby(streams, "twin", 0, now_us, 60 * S);
	for (HaId id = HA_STREAM_UPSTREAM; id <= HA_ID_MAX; id++)
		(void) ha_streams_event(streams, id, now_us, 30 * S, &event);
	return event.code;
}

static void
test_dead_connection_is_no_standby(void **state)
{
	HaStreams streams = {.server = "db:5432"};

	(void) state;
	assert_int_equal(sample(&streams, 1, 0), HA_EV_STANDBY_SEEN);
	assert_int_equal(sample(&streams, 2, 10 * S), HA_EV_UNKNOWN);
	assert_int_equal(sample(&streams, 2, 69 * S), HA_EV_UNKNOWN);
	assert_int_equal(sample(&streams, 1, 200 * S), HA_EV_UNKNOWN);
}

static void
test_twins_are_lost_and_forgotten(void **state)
{
	HaStreams streams = {.server = "db:5432"};

	(void) state;
	sample(&streams, 2 * HA_ID_MAX, 0);
	assert_int_equal(sample(&streams, 2, 60 * S), HA_EV_STANDBY_SEEN);
	assert_int_equal(sample(&streams, 1, 89 * S), HA_EV_UNKNOWN);
	assert_int_equal(sample(&streams, 1, 90 * S), HA_EV_STANDBY_LOST);
	assert_int_equal(ha_set_count(ha_streams_lost(&streams)), 1);
	assert_int_equal(sample(&streams, 1, 90 * S + HA_STREAM_FORGET_US), HA_EV_STANDBY_FORGOTTEN);
	assert_int_equal(ha_streams_lost(&streams), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_dead_connection_is_no_standby),
									   cmocka_unit_test(test_twins_are_lost_and_forgotten)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
