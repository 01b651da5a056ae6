/*
 * test_contact.c: whom the program takes for the leader, by a member's status.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "member/contact.h"

/* R26: a deposed leader can write a pause that nobody stores. A committed one gives a lease without end. */
static void
a_pause_is_no_lease(void **state)
{
	HaStatus status = {.role = HA_ROLE_LEADER, .has_config = true, .config.paused = true, .write_pending = true};

	(void) state;
	assert_false(ha_status_leads(&status));
	status.lease_left_us = 1;
	assert_true(ha_status_leads(&status));
}

static void
a_leader_that_waits_needs_a_majority(void **state)
{
	HaStatus status = {.role = HA_ROLE_OPENING,
					   .has_config = true,
					   .config.voters = 0xe,
					   .election_timeout_ms = 3000,
					   .summary_count = 3,
					   .summary = {{.id = 1}, {.id = 2, .seen_ms = 3001}, {.id = 3, .seen_ms = 3001}}};

	(void) state;
	assert_false(ha_status_opens(&status));
	status.summary[2].seen_ms = 3000;
	assert_true(ha_status_opens(&status));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_pause_is_no_lease),
		cmocka_unit_test(a_leader_that_waits_needs_a_majority),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
