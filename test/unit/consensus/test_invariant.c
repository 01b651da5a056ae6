/*
 * test_invariant.c: a member whose state violates an invariant closes its lease, says nothing and takes no further
 * part.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "consensus/pure/invariant.h"
#include "consensus/pure/step.h"
#include "test/unit/support/sample.h"

static const HaNow now = {1000 * 1000 * HA_US_PER_MS, 1000 * 1000 * HA_US_PER_MS};

/* n2 follows n1 in term 7. */
static HaNode
follower(void)
{
	HaNode node;
	HaHard hard;
	HaEffects fx;

	sample_hard(&hard);
	ha_node_start(&node, &hard, (HaTimes){3000, 500, true, 5000, 0, false}, now, 1, &fx);
	node.leader = 1;
	assert_null(ha_invariant_violated(&node, true));
	return node;
}

/* n2 leads term 8, and its lease runs. */
static HaNode
leader(void)
{
	HaNode node = follower();

	node.role = HA_ROLE_LEADER;
	node.hard.term = node.hard.config.version.term = 8;
	node.hard.voted_for = node.hard.config.leader = node.leader = 2;
	node.gate.open = true;
	node.gate.rule_count = 1;
	node.gate.rule[0] = node.hard.config.rule;
	node.lease_until_us = HA_US_NEVER;
	assert_null(ha_invariant_violated(&node, true));
	return node;
}

static HaNode
candidate(void)
{
	HaNode node = follower();

	node.role = HA_ROLE_CANDIDATE;
	node.phase = HA_PHASE_VOTE;
	node.granted = ha_set_of(2);
	assert_null(ha_invariant_violated(&node, true));
	return node;
}

#define VIOLATED(make, change, rule) \
	do \
	{ \
		HaNode node = make(); \
		change; \
		assert_non_null(ha_invariant_violated(&node, true)); \
		assert_string_equal(ha_invariant_violated(&node, true), rule); \
	} while (0)

static void
test_lease_and_gate(void **state)
{
	(void) state;
	VIOLATED(follower, node.lease_until_us = 1, "only a leader that accepts writes has a lease");
	VIOLATED(leader, node.role = HA_ROLE_OPENING, "only a leader that accepts writes has a lease");
	VIOLATED(follower, node.gate.open = true, "only a leader that accepts writes has an open gate");
	VIOLATED(leader, node.gate.rule[0].sync_set |= ha_set_of(9), "the synchronous standbys in the gate are members");
}

static void
test_elections(void **state)
{
	(void) state;
	VIOLATED(candidate, node.phase = HA_PHASE_NONE, "only a candidate campaigns");
	VIOLATED(follower, node.phase = HA_PHASE_PREVOTE, "only a candidate campaigns");
	VIOLATED(candidate, node.granted |= ha_set_of(9), "only the votes of voters are counted");
	VIOLATED(candidate, node.upstream = 1, "a member receives no WAL while it votes, campaigns or leads");
	VIOLATED(leader, node.leader = 1, "a term has one leader, which voted for itself");
	VIOLATED(leader, node.hard.voted_for = 1, "a term has one leader, which voted for itself");
}

static void
test_configuration(void **state)
{
	(void) state;
	VIOLATED(follower, node.write_pending = true, "only a leader changes the configuration");
	VIOLATED(follower, node.hard.config.voters |= ha_set_of(9), "voters and synchronous standbys are members");
	VIOLATED(follower, node.hard.config.rule.sync_set |= ha_set_of(3), "voters and synchronous standbys are members");
	VIOLATED(leader, node.hard.config.leader = 1, "a leader writes the configuration of its term");
	VIOLATED(leader, node.committed = ((HaVersion){8, 99}), "no configuration is newer than the leader's");
	VIOLATED(follower, node.hard.joined_term = 9, "a member holds no WAL of a later term than its own");
	VIOLATED(follower, node.hard.config.version.term = 9, "a member has heard of the term of its configuration");
}

static void
test_the_member_stops(void **state)
{
	HaNode node = leader();
	HaEvent event = {.kind = HA_EVENT_TICK, .now = now};
	HaEffects fx;
	bool noted = false;

	(void) state;
	node.hard.voted_for = 1;
	ha_step(&node, &event, &fx);
	assert_int_equal(node.role, HA_ROLE_HELD);
	assert_true(fx.close_lease);
	assert_int_equal(node.lease_until_us, 0);
	assert_false(node.gate.open);
	assert_int_equal(fx.send_count, 0);
	assert_int_equal(fx.acts, HA_ACT_GATE);
	for (uint32_t i = 0; i < fx.note_count; i++)
		noted |= fx.note[i].kind == HA_NOTE_ASSERTION;
	assert_true(noted);

	/* It does not say so again. */
	ha_step(&node, &event, &fx);
	assert_int_equal(fx.note_count, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_lease_and_gate),
		cmocka_unit_test(test_elections),
		cmocka_unit_test(test_configuration),
		cmocka_unit_test(test_the_member_stops),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
