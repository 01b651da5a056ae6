/*
 * test_set_back.c: a member whose past is not what it was, or no longer matters: a last leader whose machine was set
 * back to a snapshot (R15, S80), a restored standby (R14),
 * and an election timeout that was long once (R10).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <cmocka.h>

#include "test/unit/support/town.h"

/* The leader acknowledges a commit that only `holder` has besides; then it starts again from before that commit. */
static void
set_leader_back(Town *town, HaId leader, HaId holder, HaSet behind)
{
	TownHouse *house = &town->house[leader];
	uint32_t wal_count = house->wal_count;

	town_cut(town, ha_set_of(leader), behind);
	assert_true(town_commit(town, leader, 500));
	assert_true(town_holds_acked(town, holder));
	town->house[holder].pg.blocks = HA_BLOCK_NOT_IN_CHARGE; /* it is not faster than the others */
	town_kill(town, leader, false);
	town_heal(town);
	house->wal_count = wal_count;
	town_start(town, leader);
}

static void
it_vouches_for_nothing(int data, int witnesses)
{
	Town *town = town_new(data, witnesses, 1, NULL);
	HaId leader = town_until_leader(town, 20000);
	HaId holder = leader == 1 ? 2 : 1;

	town_run(town, 5000);
	set_leader_back(town, leader, holder, data == 3 ? ha_set_of(6 - leader - holder) : 0);
	assert_int_equal(town_until_leader(town, 60000), 0);
	assert_int_equal(town->notes[HA_NOTE_SET_BACK], 1);
	town->house[holder].pg.blocks = 0;
	assert_int_equal(town_until_leader(town, 20000), holder);
	assert_true(town_holds_acked(town, holder));
	town_free(town);
}

static void
a_witness_does_not_elect_it(void **state)
{
	(void) state;
	it_vouches_for_nothing(2, 1);
}

static void
nor_does_a_standby_that_lags(void **state)
{
	(void) state;
	it_vouches_for_nothing(3, 0);
}

/* The standby has missed the last term, and shows WAL of the one before. */
static void
nor_when_it_has_led_again_since(void **state)
{
	Town *town = town_new(2, 1, 1, NULL);
	HaId leader = town_until_leader(town, 20000);
	HaId holder = 3 - leader;
	uint32_t wal_count;
	HaPg pg;

	(void) state;
	town_run(town, 5000);
	wal_count = town->house[leader].wal_count;
	pg = town->house[leader].pg;
	assert_true(town_commit(town, leader, 500));
	town_kill(town, holder, false);
	town_kill(town, leader, false);
	town_start(town, leader);
	assert_int_equal(town_until_leader(town, 60000), leader);
	town_kill(town, leader, false);
	town->house[leader].wal_count = wal_count;
	town->house[leader].pg = pg;
	town_start(town, holder);
	town->house[holder].pg.blocks = HA_BLOCK_NOT_IN_CHARGE;
	town_start(town, leader);
	assert_int_equal(town_until_leader(town, 60000), 0);
	town_free(town);
}

/* R14: it may have confirmed commits that the other standby lacks. */
static void
a_restored_standby_vouches_for_nothing(void **state)
{
	Town *town = town_new(3, 0, 1, NULL);
	HaId leader = town_until_leader(town, 20000);
	TownHouse *restored = &town->house[leader == 1 ? 2 : 1];

	(void) state;
	town_run(town, 5000);
	town_kill(town, leader, false);
	restored->pg.blocks = HA_BLOCK_INCONSISTENT | HA_BLOCK_DATA_OLDER;
	assert_int_equal(town_until_leader(town, 60000), 0);
	town_start(town, leader);
	assert_int_not_equal(town_until_leader(town, 60000), 0);
	town_free(town);
}

static void
a_long_timeout_binds_only_until_it_is_over(void **state)
{
	Town *town = town_new(3, 0, 0, NULL);
	HaId leader = town_until_leader(town, 20000);
	HaTimes *times = &town->house[leader].node.times;
	const HaHard *disk = &town->house[leader == 1 ? 2 : 1].disk;
	uint32_t usual_ms = times->election_timeout_ms;

	(void) state;
	times->election_timeout_ms = 60000;
	town_run(town, 2000);
	times->election_timeout_ms = usual_ms;
	town_run(town, 50000);
	assert_int_equal(disk->election_timeout_ms, 60000);
	town_run(town, 10000);
	assert_int_equal(disk->election_timeout_ms, usual_ms);
	town_free(town);
}

static void
set_vote(Town *town, HaId leader, HaId id, uint32_t flags)
{
	const HaRequest request = {.kind = HA_REQUEST_SET_VOTE, .member = {.id = id, .flags = flags}};

	assert_int_equal(town_request(town, leader, request), HA_ANSWER_DONE);
	town_run(town, 10000);
}

static void
the_only_voter_does_not_elect_itself(void **state)
{
	Town *town = town_new(2, 0, 1, NULL);
	HaId leader = town_until_leader(town, 20000);

	(void) state;
	town_run(town, 5000);
	set_vote(town, leader, 3 - leader, HA_MEMBER_NO_VOTE);
	set_leader_back(town, leader, 3 - leader, 0);
	assert_int_equal(town_until_leader(town, 60000), 0);
	assert_int_equal(town->notes[HA_NOTE_SET_BACK], 1);
	town_free(town);
}

static void
a_pending_vote_keeps_the_synchronous_standby(void **state)
{
	Town *town = town_new(3, 0, 1, NULL);
	HaId leader = town_until_leader(town, 20000);
	HaId holder = leader == 1 ? 2 : 1;
	HaId down = 6 - leader - holder;

	(void) state;
	town_run(town, 5000);
	set_vote(town, leader, holder, HA_MEMBER_NO_VOTE);
	set_vote(town, leader, down, HA_MEMBER_NO_VOTE);
	town_kill(town, down, false);
	town_run(town, 10000);
	set_vote(town, leader, down, 0);
	assert_true(ha_set_has(town->house[leader].node.hard.config.rule.sync_set, holder));
	town_free(town);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(a_witness_does_not_elect_it),
									   cmocka_unit_test(nor_does_a_standby_that_lags),
									   cmocka_unit_test(the_only_voter_does_not_elect_itself),
									   cmocka_unit_test(a_pending_vote_keeps_the_synchronous_standby),
									   cmocka_unit_test(nor_when_it_has_led_again_since),
									   cmocka_unit_test(a_restored_standby_vouches_for_nothing),
									   cmocka_unit_test(a_long_timeout_binds_only_until_it_is_over)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
