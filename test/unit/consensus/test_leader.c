/*
 * test_leader.c: what a leader does with single answers and events: whom it counts, and what it does not believe.
 * Each test changes a copy of a leader that was elected in the usual way.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "consensus/pure/node_parts.h"
#include "test/unit/support/town.h"

static Town *town;
static HaNode leader;
static HaId other; /* a standby that follows it */

static int
setup(void **state)
{
	HaId id;

	(void) state;
	town = town_new(3, 0, 1, NULL);
	id = town_until_leader(town, 6000);
	town_run(town, 1500);
	leader = town->house[id].node;
	other = id == 1 ? 2 : 1;
	return id == 0;
}

static int
teardown(void **state)
{
	(void) state;
	town_free(town);
	return 0;
}

static HaEffects
step(HaEvent event)
{
	HaEffects fx;

	event.now = leader.now;
	event.now.boot_us++;
	event.now.mono_us++;
	ha_step(&leader, &event, &fx);
	return fx;
}

static HaMessage
answer_of_other(void)
{
	return (HaMessage){.type = HA_MESSAGE_HEARTBEAT_R,
					   .from = other,
					   .incarnation = ha_config_member(&leader.hard.config, other)->incarnation,
					   .run = leader.peer[other].run,
					   .term = leader.hard.term,
					   .version = leader.hard.config.version,
					   .round_us = leader.round_us,
					   .joined_term = leader.hard.term,
					   .position = leader.peer[other].position};
}

/* R33: a member that has to join again holds WAL for nobody until it has. */
static void
a_member_counts_while_it_has_joined(void **state)
{
	HaMessage m = answer_of_other();

	(void) state;
	assert_true(ha_set_has(leader.gate.joined, other));
	m.joined_term = 0;
	(void) step((HaEvent){.kind = HA_EVENT_MESSAGE, .message = &m});
	assert_false(ha_set_has(leader.gate.joined, other));
}

/* R31: nor does one that is not consistent. */
static void
a_member_counts_while_its_flushes_do(void **state)
{
	HaMessage m = answer_of_other();

	(void) state;
	m.blocks = HA_BLOCK_INCONSISTENT;
	(void) step((HaEvent){.kind = HA_EVENT_MESSAGE, .message = &m});
	assert_false(ha_set_has(leader.gate.joined, other));
}

/* R30: a new data node votes when it has the leader's WAL. */
static void
a_learner_votes_when_it_has_the_wal(void **state)
{
	HaMessage m = answer_of_other();

	(void) state;
	leader.hard.config.voters &= ~ha_set_of(other);
	leader.hard.config.rule.sync_set &= ~ha_set_of(other);
	m.joined_term = 0;
	(void) step((HaEvent){.kind = HA_EVENT_MESSAGE, .message = &m});
	assert_false(ha_set_has(leader.hard.config.voters, other));
	m.joined_term = leader.hard.term;
	(void) step((HaEvent){.kind = HA_EVENT_MESSAGE, .message = &m});
	assert_true(ha_set_has(leader.hard.config.voters, other));
}

/* R38, E9b: a standby with WAL beyond the leader's beginning is rewound after the leader's first checkpoint. */
static void
a_rewind_waits_for_the_checkpoint(void **state)
{
	HaNode node = town->house[other].node;
	HaLsn fork = node.hard.history.entry[--node.hard.history.count].start;
	HaEvent tick = {.kind = HA_EVENT_TICK, .now = node.now};
	HaEffects fx;

	(void) state;
	node.pg = (HaPg){.state = HA_PG_STANDBY,
					 .settled = true,
					 .replay_lsn = fork + 8,
					 .tli = ha_history_last(&node.hard.history)->tli};
	node.hard.joined_term = node.hard.config.checkpoint_term = 0;
	ha_step(&node, &tick, &fx);
	assert_false(fx.acts & HA_ACT_REJOIN);
	node.hard.config.checkpoint_term = node.hard.term;
	ha_step(&node, &tick, &fx);
	assert_true((fx.acts & HA_ACT_REJOIN) && fx.rejoin.lineage == HA_LINEAGE_REWIND);
}

/*
 * R23: the end of the WAL counts when no commit of the open gate is in flight any more. When the target holds it, this
 * server stops writing WAL, and what it has written by then counts.
 */
static void
a_switchover_waits_for_its_own_drain(void **state)
{
	HaRequest request = {.kind = HA_REQUEST_TRANSFER, .number = 1, .member.id = other};
	HaLsn held = leader.peer[other].position.lsn;

	(void) state;
	(void) step((HaEvent){.kind = HA_EVENT_REQUEST, .request = &request});
	assert_int_equal(leader.role, HA_ROLE_TRANSFERRING);
	(void) step((HaEvent){.kind = HA_EVENT_DRAINED, .generation = leader.gate.generation - 1, .lsn = 1});
	assert_int_equal(leader.transfer_lsn, 0);
	(void) step((HaEvent){.kind = HA_EVENT_DRAINED, .generation = leader.gate.generation, .lsn = held + 1});
	assert_int_equal(leader.transfer_lsn, held + 1);
	assert_false(leader.gate.silent);
	(void) step((HaEvent){.kind = HA_EVENT_DRAINED, .generation = leader.gate.generation, .lsn = held});
	assert_true(leader.gate.silent);
	assert_false(leader.transfer_sent);
	(void) step((HaEvent){.kind = HA_EVENT_DRAINED, .generation = leader.gate.generation, .lsn = held});
	assert_true(leader.transfer_sent);
}

/* What a copy of the leader answers when the other member asks for its vote. */
static HaRefusal
vote_at(HaLsn lsn)
{
	HaNode node = leader;
	HaMessage m = answer_of_other();
	HaEffects fx;

	m.type = HA_MESSAGE_VOTE;
	m.token = (HaToken){m.term, m.round_us};
	m.term++;
	m.position.lsn = lsn;
	ha_step(&node, &(HaEvent){.kind = HA_EVENT_MESSAGE, .now = node.now, .message = &m}, &fx);
	assert_true(fx.send_count > 0 && fx.send[0].message.type == HA_MESSAGE_VOTE_R);
	return fx.send[0].message.refusal;
}

/* R23: WAL written after the transfer counts again only when that is taken back. */
static void
late_wal_costs_the_target_no_vote(void **state)
{
	HaPg pg = leader.pg;
	HaLsn handed = leader.peer[other].position.lsn;

	a_switchover_waits_for_its_own_drain(state);
	pg.flush_lsn = handed + 56;
	(void) step((HaEvent){.kind = HA_EVENT_PG, .pg = &pg});
	assert_int_equal(leader.gate.successor, other);
	assert_int_equal(vote_at(handed), HA_REFUSAL_NONE);
	assert_int_equal(vote_at(handed - 1), HA_REFUSAL_BEHIND);

	leader.now.boot_us = leader.role_until_us + ha_node_timeout_us(&leader);
	(void) step((HaEvent){.kind = HA_EVENT_TICK});
	assert_int_equal(leader.role, HA_ROLE_LEADER);
	assert_int_equal(leader.gate.successor, 0);
	assert_int_equal(vote_at(handed), HA_REFUSAL_BEHIND);
}

/* R17: a server that lacks WAL which it claimed in its election does not lead. */
static void
a_promotion_with_a_gap_does_not_lead(void **state)
{
	HaPg pg = leader.pg;

	(void) state;
	leader.role = HA_ROLE_PROMOTING;
	leader.hard.config.history.count--;
	leader.hard.history.count--;
	leader.hard.config.tli_max = pg.tli - 1;
	leader.claimed.lsn = pg.replay_lsn + 1;
	(void) step((HaEvent){.kind = HA_EVENT_PG, .pg = &pg});
	assert_int_equal(leader.role, HA_ROLE_REJOINING);
}

/* R17: a promotion that can't even begin does not keep the others waiting for as long as one may take. */
static void
a_promotion_that_does_not_begin_fails_soon(void **state)
{
	HaPg pg = leader.pg;

	(void) state;
	leader.role = HA_ROLE_PROMOTING;
	leader.role_until_us = leader.now.boot_us + 60 * 1000 * HA_US_PER_MS;
	leader.gate.open = false;
	leader.lease_until_us = 0;
	pg.state = HA_PG_STANDBY;
	pg.settled = true;
	(void) step((HaEvent){.kind = HA_EVENT_PG, .pg = &pg});
	assert_int_equal(leader.role, HA_ROLE_PROMOTING);
	leader.now.boot_us += 2 * leader.hard.election_timeout_ms * HA_US_PER_MS;
	(void) step((HaEvent){.kind = HA_EVENT_TICK});
	assert_int_equal(leader.role, HA_ROLE_REJOINING);
}

/* R9: as long as it has a lease it votes for nobody, who may only be deaf. */
static void
a_leader_with_a_lease_votes_for_nobody(void **state)
{
	HaMessage m = answer_of_other();
	HaEffects fx;

	(void) state;
	m.type = HA_MESSAGE_PREVOTE;
	m.term++;
	m.position = (HaPosition){leader.hard.term, leader.pg.flush_lsn};
	m.priority = 100;
	fx = step((HaEvent){.kind = HA_EVENT_MESSAGE, .message = &m});
	assert_int_equal(fx.send[0].message.type, HA_MESSAGE_PREVOTE_R);
	assert_int_equal(fx.send[0].message.refusal, HA_REFUSAL_LEADER_HEARD);
}

/* R13: it was held up after it had read its position, and commits were acknowledged until its lease ended. */
static void
a_leader_looks_again_before_it_votes(void **state)
{
	HaMessage m = answer_of_other();
	HaPg pg = leader.pg;
	HaEvent late = {.kind = HA_EVENT_MESSAGE, .now = leader.now, .message = &m};
	HaEffects fx;

	(void) state;
	m.type = HA_MESSAGE_VOTE;
	m.term++;
	m.position = (HaPosition){leader.hard.term, pg.flush_lsn};
	late.now.boot_us += leader.times.election_timeout_ms * HA_US_PER_MS;
	late.now.mono_us += leader.times.election_timeout_ms * HA_US_PER_MS;
	ha_step(&leader, &late, &fx);
	assert_int_not_equal(leader.hard.voted_for, other);
	pg.flush_lsn += 100;
	fx = step((HaEvent){.kind = HA_EVENT_PG, .pg = &pg});
	assert_int_equal(fx.send[0].message.type, HA_MESSAGE_VOTE_R);
	assert_int_equal(fx.send[0].message.refusal, HA_REFUSAL_BEHIND);
}

/* R9: a member that has just joined has heard of no term; its configuration has. */
static void
a_new_member_supports_no_earlier_leader(void **state)
{
	HaHard hard = leader.hard;
	HaNode node;
	HaEffects fx;
	HaMessage m = {.type = HA_MESSAGE_HEARTBEAT,
				   .from = leader.hard.id,
				   .incarnation = leader.hard.incarnation,
				   .run = leader.hard.run,
				   .term = leader.hard.term - 1,
				   .election_timeout_ms = 1000};

	(void) state;
	hard.id = other;
	hard.incarnation = ha_config_member(&hard.config, other)->incarnation;
	hard.term = hard.joined_term = hard.led_term = 0;
	hard.voted_for = 0;
	ha_node_start(&node, &hard, leader.times, leader.now, 1, &fx);
	ha_step(&node, &(HaEvent){.kind = HA_EVENT_MESSAGE, .now = leader.now, .message = &m}, &fx);
	assert_int_equal(node.leader, 0);
	for (uint32_t i = 0; i < fx.send_count; i++)
		assert_int_not_equal(fx.send[i].message.type, HA_MESSAGE_HEARTBEAT_R);
}

static uint32_t
told_of_other(void)
{
	leader.now.boot_us = leader.next_heartbeat_us;
	(void) step((HaEvent){.kind = HA_EVENT_TICK});
	for (uint32_t i = 0; i < leader.summary_count; i++)
	{
		if (leader.summary[i].id == other)
			return leader.summary[i].blocks;
	}
	return 0;
}

/* R38: a member that leaves to be rewound says so, and the leader tells the others: for a minute. */
static void
a_member_that_leaves_to_be_rewound_is_expected(void **state)
{
	HaMessage m = answer_of_other();

	(void) state;
	m.round_us = 0;
	m.blocks = HA_BLOCK_BEING_COPIED;
	(void) step((HaEvent){.kind = HA_EVENT_MESSAGE, .message = &m});
	assert_true(told_of_other() & HA_BLOCK_BEING_COPIED);
	leader.heard_us[other] -= 61 * 1000 * HA_US_PER_MS;
	assert_false(told_of_other() & HA_BLOCK_BEING_COPIED);
}

/* The other standby, whose receiver stops: the pre-vote for its own campaign is won. */
static void
while_it_measures(HaNode *node, HaMessage *m)
{
	HaEffects fx;
	HaPg pg;

	*node = town->house[other].node;
	pg = node->pg;
	pg.receiving = true;
	pg.receiver_running = true;
	node->now.boot_us += 10 * 1000 * HA_US_PER_MS;
	node->now.mono_us = node->now.boot_us;
	node->leader = 0;
	node->role = HA_ROLE_CANDIDATE;
	node->phase = HA_PHASE_MEASURE;
	node->phase_until_us = node->now.boot_us + 1000 * HA_US_PER_MS;
	node->proposed = node->hard.term + 1;
	node->upstream = 0;
	ha_step(node, &(HaEvent){.kind = HA_EVENT_PG, .now = node->now, .pg = &pg}, &fx);
	assert_int_equal(node->role, HA_ROLE_CANDIDATE);
	ha_step(node, &(HaEvent){.kind = HA_EVENT_MESSAGE, .now = node->now, .message = m}, &fx);
	pg.receiving = pg.receiver_running = false;
	pg.settled = true;
	ha_step(node, &(HaEvent){.kind = HA_EVENT_PG, .now = node->now, .pg = &pg}, &fx);
}

/* R12: two that campaign at the same time don't depose each other. */
static void
a_candidate_votes_for_who_was_faster(void **state)
{
	HaId third = 6 - leader.hard.id - other;
	HaNode node;
	HaMessage m = {.type = HA_MESSAGE_VOTE,
				   .from = third,
				   .incarnation = ha_config_member(&leader.hard.config, third)->incarnation,
				   .run = town->house[third].node.hard.run,
				   .term = leader.hard.term + 1,
				   .version = leader.hard.config.version,
				   .position = {leader.hard.term, leader.pg.flush_lsn}};

	(void) state;
	while_it_measures(&node, &m);
	assert_int_equal(node.role, HA_ROLE_FOLLOWER);
	assert_int_equal(node.hard.term, leader.hard.term + 1);
	assert_int_equal(node.hard.voted_for, third);
}

static void
a_candidate_gives_up_for_a_new_leader(void **state)
{
	HaId third = 6 - leader.hard.id - other;
	HaNode node;
	HaMessage m = {.type = HA_MESSAGE_HEARTBEAT,
				   .from = third,
				   .incarnation = ha_config_member(&leader.hard.config, third)->incarnation,
				   .run = town->house[third].node.hard.run,
				   .term = leader.hard.term + 1,
				   .round_us = 1,
				   .election_timeout_ms = leader.hard.election_timeout_ms};

	(void) state;
	while_it_measures(&node, &m);
	assert_int_equal(node.role, HA_ROLE_FOLLOWER);
	assert_int_equal(node.hard.term, leader.hard.term);
}

/* R16: both standbys have voted for themselves, and the leader is gone. */
static void
a_split_vote_is_repeated_soon(void **state)
{
	HaId third = 6 - leader.hard.id - other;
	HaNode node;
	HaEffects fx;
	HaMessage m = {.type = HA_MESSAGE_VOTE_R,
				   .from = third,
				   .incarnation = ha_config_member(&leader.hard.config, third)->incarnation,
				   .run = town->house[third].node.hard.run,
				   .term = leader.hard.term,
				   .refusal = HA_REFUSAL_TERM};

	(void) state;
	while_it_measures(&node, &m);
	ha_step(&node, &(HaEvent){.kind = HA_EVENT_MESSAGE, .now = node.now, .message = &m}, &fx);
	assert_int_equal(node.phase, HA_PHASE_VOTE); /* a refusal in an older term says nothing */
	m.term = node.hard.term;
	ha_step(&node, &(HaEvent){.kind = HA_EVENT_MESSAGE, .now = node.now, .message = &m}, &fx);
	assert_int_equal(node.role, HA_ROLE_FOLLOWER);
	assert_in_range(node.campaign_us - node.now.boot_us, 1, ha_node_heartbeat_us(&node));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_leader_with_a_lease_votes_for_nobody, setup, teardown),
		cmocka_unit_test_setup_teardown(a_leader_looks_again_before_it_votes, setup, teardown),
		cmocka_unit_test_setup_teardown(a_member_counts_while_it_has_joined, setup, teardown),
		cmocka_unit_test_setup_teardown(a_member_counts_while_its_flushes_do, setup, teardown),
		cmocka_unit_test_setup_teardown(a_learner_votes_when_it_has_the_wal, setup, teardown),
		cmocka_unit_test_setup_teardown(a_rewind_waits_for_the_checkpoint, setup, teardown),
		cmocka_unit_test_setup_teardown(a_switchover_waits_for_its_own_drain, setup, teardown),
		cmocka_unit_test_setup_teardown(late_wal_costs_the_target_no_vote, setup, teardown),
		cmocka_unit_test_setup_teardown(a_promotion_with_a_gap_does_not_lead, setup, teardown),
		cmocka_unit_test_setup_teardown(a_promotion_that_does_not_begin_fails_soon, setup, teardown),
		cmocka_unit_test_setup_teardown(a_new_member_supports_no_earlier_leader, setup, teardown),
		cmocka_unit_test_setup_teardown(a_member_that_leaves_to_be_rewound_is_expected, setup, teardown),
		cmocka_unit_test_setup_teardown(a_candidate_votes_for_who_was_faster, setup, teardown),
		cmocka_unit_test_setup_teardown(a_candidate_gives_up_for_a_new_leader, setup, teardown),
		cmocka_unit_test_setup_teardown(a_split_vote_is_repeated_soon, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
