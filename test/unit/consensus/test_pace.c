/*
 * test_pace.c: whom a leader takes for slow (R61), in the cases that the simulator's checkers do not tell apart.
 * Each test changes a copy of a leader with two standbys, and gives it the facts itself.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "consensus/pure/pace.h"
#include "consensus/pure/shift.h"
#include "test/unit/support/town.h"

#define STEP_MS 10
#define BEYOND_PATIENCE_MS 1300

static HaNode leader;
static HaId near;
static HaId far;

static int
setup(void **state)
{
	Town *town = town_new(3, 0, 1, NULL);
	HaId id = town_until_leader(town, 6000);

	(void) state;
	town_run(town, 1500);
	leader = town->house[id].node;
	town_free(town);
	near = id % 3 + 1;
	far = near % 3 + 1;
	leader.times.judges_pace = true;
	leader.pg.reported_lsn[near] = leader.pg.reported_lsn[far] = leader.pg.flush_lsn;
	return id == 0;
}

/* Both standbys go on answering. */
static void
pass(int ms)
{
	for (int passed = 0; passed < ms; passed += STEP_MS)
	{
		leader.now.boot_us += STEP_MS * HA_US_PER_MS;
		leader.peer[near].spoke_us = leader.peer[far].spoke_us = leader.now.boot_us;
		ha_pace_progress(&leader);
	}
}

static void
write_commit(void)
{
	leader.pg.flush_lsn += 100;
	leader.pg.waiting_lsn = leader.pg.flush_lsn;
}

static HaSyncRule
next_rule(void)
{
	HaEffects fx = {0};

	ha_shift_progress(&leader, &fx);
	return leader.gate.rule[leader.gate.rule_count - 1];
}

static void
a_lag_that_holds_no_commit_is_no_offence(void **state)
{
	(void) state;
	leader.pg.flush_lsn += 100;
	leader.pg.reported_lsn[near] = leader.pg.flush_lsn;
	pass(10 * BEYOND_PATIENCE_MS);
	assert_false(ha_pace_is_slow(&leader, far, true));
}

static void
only_the_standby_that_lacks_the_commit_leaves(void **state)
{
	HaSyncRule rule;

	(void) state;
	leader.hard.config.k_wanted = leader.hard.config.rule.k = leader.gate.rule[0].k = 2;
	write_commit();
	leader.pg.reported_lsn[near] = leader.pg.flush_lsn;
	pass(900);
	assert_int_equal(next_rule().k, 2);
	pass(BEYOND_PATIENCE_MS - 900);
	rule = next_rule();
	assert_int_equal(rule.k, 1);
	assert_int_equal(rule.sync_set, ha_node_self(&leader) | ha_set_of(near));
}

static void
the_minimum_keeps_slow_standbys_but_waits_for_no_more(void **state)
{
	HaSyncRule rule;

	(void) state;
	leader.hard.config.k_wanted = leader.hard.config.rule.k = leader.gate.rule[0].k = 2;
	leader.hard.config.k_min = 1;
	write_commit();
	pass(BEYOND_PATIENCE_MS);
	rule = next_rule();
	assert_int_equal(rule.k, 1);
	assert_int_equal(rule.sync_set, ha_config_data(&leader.hard.config));
}

static void
a_leader_that_stood_still_blames_nobody(void **state)
{
	(void) state;
	write_commit();
	pass(STEP_MS);
	leader.now.boot_us += 60000 * HA_US_PER_MS;
	pass(500);
	assert_false(ha_pace_is_slow(&leader, near, true));
	pass(BEYOND_PATIENCE_MS);
	assert_true(ha_pace_is_slow(&leader, near, true));
}

static void
an_opening_does_not_wait_for_a_standby_far_behind(void **state)
{
	(void) state;
	leader.role = HA_ROLE_OPENING;
	leader.open_lsn = leader.pg.flush_lsn += HA_SYNC_ENTER_LAG_BYTES + 1;
	leader.peer[near].position.lsn = leader.open_lsn - 1;
	pass(STEP_MS);
	assert_true(ha_pace_is_slow(&leader, far, true));
	assert_false(ha_pace_is_slow(&leader, near, true));
	pass(BEYOND_PATIENCE_MS);
	assert_true(ha_pace_is_slow(&leader, near, true));

	/* It has held up no commit, so it needs no probation. */
	leader.role = HA_ROLE_LEADER;
	leader.pg.reported_lsn[far] = leader.pg.flush_lsn;
	pass(STEP_MS);
	assert_false(ha_pace_is_slow(&leader, far, false));
}

static void
a_standby_that_does_not_stream_stays_outside(void **state)
{
	(void) state;
	leader.pg.reported_lsn[far] = 0;
	pass(STEP_MS);
	assert_true(ha_pace_is_slow(&leader, far, false));
	assert_false(ha_pace_is_slow(&leader, near, false));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_lag_that_holds_no_commit_is_no_offence, setup),
		cmocka_unit_test_setup(only_the_standby_that_lacks_the_commit_leaves, setup),
		cmocka_unit_test_setup(the_minimum_keeps_slow_standbys_but_waits_for_no_more, setup),
		cmocka_unit_test_setup(a_leader_that_stood_still_blames_nobody, setup),
		cmocka_unit_test_setup(an_opening_does_not_wait_for_a_standby_far_behind, setup),
		cmocka_unit_test_setup(a_standby_that_does_not_stream_stays_outside, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
