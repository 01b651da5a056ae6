/*
 * test_auto.c: the automatic mode (R62, R64, R65), in the cases that the simulator hardly ever draws or does not judge.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "consensus/pure/loss_bound.h"
#include "test/unit/support/town.h"

#define ELECTION_MS 10000
#define SETTLE_MS 2000

static Town *town;
static HaId leader;
static HaId standby;

static void
set_mode(HaRequest request)
{
	request.kind = HA_REQUEST_SET_SYNC;
	assert_int_equal(town_request(town, leader, request), HA_ANSWER_DONE);
	town_run(town, SETTLE_MS);
}

static int
setup(void **)
{
	town = town_new(2, 1, 1, NULL);
	leader = town_until_leader(town, ELECTION_MS);
	standby = 3 - leader;
	town_run(town, SETTLE_MS);
	set_mode((HaRequest){.is_auto = true});
	return 0;
}

static int
teardown(void **)
{
	town_free(town);
	return 0;
}

/* The standby has heard the resignation of a worker that was told to end, and no heartbeat of its successor. */
static void
a_leader_that_returns_takes_its_word_back(void **)
{
	static HaNode candidate;

	candidate = town->house[standby].node;
	candidate.wait.word = (HaLeadersWord){candidate.hard.config.version, ha_node_position(&candidate)};
	assert_true(ha_loss_has_leaders_word(&candidate));

	town_kill_worker(town, leader);
	town_start_worker(town, leader);
	assert_int_equal(town_until_leader(town, ELECTION_MS), leader);
	assert_int_equal(town->house[leader].node.hard.term, candidate.hard.term);

	/* The witness votes only for a candidate that has its configuration. */
	candidate.hard.config = town->house[3].node.hard.config;
	assert_false(ha_loss_has_leaders_word(&candidate));
}

static void
members_know_whether_their_wal_was_synchronous(void **)
{
	HaTerm term = town->house[leader].node.hard.term;

	assert_int_equal(town->house[leader].node.synchronous_term, term);
	assert_int_equal(town->house[standby].node.synchronous_term, term);
	set_mode((HaRequest){.k_wanted = 0});
	assert_int_equal(town->house[leader].node.synchronous_term, 0);
	assert_int_equal(town->house[standby].node.synchronous_term, 0);
}

static void
standbys_wait_for_a_restart_but_not_for_ever(void **)
{
	town->has_unlogged_rows = true;
	town_stop(town, leader);
	town_run(town, SETTLE_MS);
	town_start(town, leader);
	assert_int_equal(town_until_leader(town, ELECTION_MS), leader);
	town_run(town, SETTLE_MS);

	town_stop(town, leader);
	assert_int_equal(town_until_leader(town, 2 * ELECTION_MS), standby);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_leader_that_returns_takes_its_word_back, setup, teardown),
		cmocka_unit_test_setup_teardown(standbys_wait_for_a_restart_but_not_for_ever, setup, teardown),
		cmocka_unit_test_setup_teardown(members_know_whether_their_wal_was_synchronous, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
