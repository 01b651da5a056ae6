/*
 * test_refusal.c: each reason for which a member refuses its vote (HaRefusal), for a pre-vote and for a vote.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "consensus/pure/loss_bound.h"
#include "consensus/pure/step.h"
#include "test/unit/support/sample.h"

#define SECOND_US (1000 * HA_US_PER_MS)
#define END_LSN 0x6000000

/*
 * The voter is n2, a standby with the WAL of term 7, whose vote lockout is over and which hears no leader. Each test
 * changes one thing of it, or of the question that n3 asks.
 */
static HaHard hard;
static HaPg pg;
static HaNode voter;
static HaMessage question;
static HaNow now;
static HaPosition told; /* by the last answer */
static bool seen[HA_REFUSAL_COUNT][HA_MESSAGE_TYPE_MAX + 1];

static HaEffects
step(HaNode *node, HaEvent event)
{
	HaEffects fx;

	event.now = now;
	ha_step(node, &event, &fx);
	return fx;
}

static void
start_voter(void)
{
	HaEffects fx;

	ha_node_start(&voter, &hard, (HaTimes){3000, 500, true, 5000, 0, false}, now, 1, &fx);
	(void) step(&voter, (HaEvent){.kind = HA_EVENT_PG, .pg = &pg});
}

static int
setup(void **state)
{
	(void) state;
	sample_hard(&hard);
	hard.config.member[2].flags = HA_MEMBER_DATA;
	hard.voted_for = 0;
	pg = (HaPg){.state = HA_PG_STANDBY,
				.settled = true,
				.replay_lsn = END_LSN,
				.tli = 3,
				.tli_start = 0x5000148,
				.blocks = HA_BLOCK_APPLY_DELAY}; /* it does not campaign itself */
	question = (HaMessage){.from = 3,
						   .incarnation = sample_uuid(3),
						   .run = 1,
						   .term = 8,
						   .version = hard.config.version,
						   .position = {7, END_LSN},
						   .priority = 100};
	now = (HaNow){100 * SECOND_US, 100 * SECOND_US};
	start_voter();
	now = (HaNow){110 * SECOND_US, 110 * SECOND_US};
	return 0;
}

static HaRefusal
answer(HaMessageType type)
{
	HaNode node = voter;
	HaMessage message = question;
	HaEffects fx;

	message.type = type;
	fx = step(&node, (HaEvent){.kind = HA_EVENT_MESSAGE, .message = &message});
	if (node.vote_pending) /* it had ordered a receiver, and looks again (R13) */
		fx = step(&node, (HaEvent){.kind = HA_EVENT_PG, .pg = &pg});
	for (uint32_t i = 0; i < fx.send_count; i++)
	{
		if (fx.send[i].message.type != type + 1)
			continue;
		assert_int_equal(fx.send[i].to, ha_set_of(question.from));
		assert_int_equal(node.hard.voted_for == question.from && fx.persist,
						 type == HA_MESSAGE_VOTE && fx.send[i].message.refusal == HA_REFUSAL_NONE);
		told = fx.send[i].message.position;
		seen[fx.send[i].message.refusal][type] = true;
		return fx.send[i].message.refusal;
	}
	fail_msg("no answer");
	return HA_REFUSAL_COUNT;
}

static void
assert_both(HaRefusal why)
{
	assert_int_equal(answer(HA_MESSAGE_PREVOTE), why);
	assert_int_equal(answer(HA_MESSAGE_VOTE), why);
}

static void
it_votes_for_an_equal_candidate(void **state)
{
	(void) state;
	assert_both(HA_REFUSAL_NONE);
}

/* R14: its WAL ends before its data is consistent, so it may have acknowledged more than the candidate holds. */
static void
an_incomplete_member_votes_as_a_witness(void **state)
{
	(void) state;
	voter.pg.state = HA_PG_STARTING;
	voter.pg.blocks = HA_BLOCK_INCONSISTENT;
	assert_both(HA_REFUSAL_NONE);
	assert_int_equal(told.lsn, 0);

	/* All that it has acknowledged lies before the beginning of a later leader. */
	voter.pg = HA_PG_OF_DEPUTY;
	ha_history_append(&voter.hard.config.history, (HaHistoryEntry){8, 4, END_LSN + 8});
	voter.hard.config.tli_max = 4;
	question.version.term = voter.hard.config.version.term = voter.hard.term = 8;
	question.term = 9;
	assert_both(HA_REFUSAL_NONE);
	assert_int_equal(told.lsn, 0);
	question.position.lsn += 8;
	assert_both(HA_REFUSAL_NONE);
	assert_int_equal(told.lsn, END_LSN + 8);
}

static void
held_when_it_has_resigned(void **state)
{
	(void) state;
	(void) step(&voter, (HaEvent){.kind = HA_EVENT_RESIGN, .reason = HA_RESIGN_STOPPING});
	assert_both(HA_REFUSAL_HELD);
}

static void
stranger_when_the_candidate_is_no_voter(void **state)
{
	(void) state;
	voter.hard.config.voters &= ~ha_set_of(3);
	assert_both(HA_REFUSAL_STRANGER);

	/* By a newer configuration it may be one. */
	question.version.number++;
	assert_both(HA_REFUSAL_NONE);
}

static void
term_when_it_is_not_new(void **state)
{
	(void) state;
	question.term = 6;
	assert_both(HA_REFUSAL_TERM);
	question.term = 7;
	assert_int_equal(answer(HA_MESSAGE_PREVOTE), HA_REFUSAL_TERM);
}

static void
term_when_the_vote_is_given(void **state)
{
	(void) state;
	question.term = 7;
	voter.hard.voted_for = 1;
	assert_int_equal(answer(HA_MESSAGE_VOTE), HA_REFUSAL_TERM);

	/* The same candidate may ask again. */
	voter.hard.voted_for = 3;
	assert_int_equal(answer(HA_MESSAGE_VOTE), HA_REFUSAL_NONE);
}

static void
paused_unless_the_candidate_leads_the_pause(void **state)
{
	(void) state;
	voter.hard.config.paused = true;
	assert_both(HA_REFUSAL_PAUSED);
	voter.hard.config.leader = 3;
	assert_both(HA_REFUSAL_NONE);
}

static void
lockout_after_a_start(void **state)
{
	(void) state;
	start_voter();
	now.boot_us += 3 * SECOND_US;
	now.mono_us += 3 * SECOND_US - 1;
	assert_both(HA_REFUSAL_LOCKOUT);
	now.mono_us++;
	assert_both(HA_REFUSAL_NONE);

	/* It lasts for the longest election timeout that it ever confirmed to a leader. */
	hard.election_timeout_ms = 6000;
	start_voter();
	now.boot_us += 5 * SECOND_US;
	now.mono_us += 5 * SECOND_US;
	assert_both(HA_REFUSAL_LOCKOUT);
}

static void
leader_heard_until_the_election_timeout(void **state)
{
	HaMessage heartbeat = {.type = HA_MESSAGE_HEARTBEAT,
						   .from = 1,
						   .incarnation = sample_uuid(1),
						   .run = 1,
						   .term = 7,
						   .version = hard.config.version,
						   .round_us = 5,
						   .election_timeout_ms = 3000};
	HaMessage resignation;

	(void) state;
	(void) step(&voter, (HaEvent){.kind = HA_EVENT_MESSAGE, .message = &heartbeat});
	now.boot_us += 3 * SECOND_US;
	now.mono_us += 3 * SECOND_US - 1;
	assert_both(HA_REFUSAL_LEADER_HEARD);

	/* The leader resigned before that round, and took it back. */
	resignation = heartbeat;
	resignation.type = HA_MESSAGE_RESIGN;
	resignation.round_us = 4;
	(void) step(&voter, (HaEvent){.kind = HA_EVENT_MESSAGE, .message = &resignation});
	assert_both(HA_REFUSAL_LEADER_HEARD);

	/* The leader of a switchover frees the voters for the rounds so far. */
	question.token = (HaToken){7, 4};
	assert_both(HA_REFUSAL_LEADER_HEARD);
	question.token = (HaToken){7, 5};
	assert_both(HA_REFUSAL_NONE);
	question.token = (HaToken){0, 0};
	now.mono_us++;
	assert_both(HA_REFUSAL_NONE);
}

static void
config_when_the_candidate_has_an_older_one(void **state)
{
	(void) state;
	question.version.number--;
	assert_both(HA_REFUSAL_CONFIG);
}

static void
ineligible_when_the_candidate_may_not_lead(void **state)
{
	(void) state;
	/* With priority 0 it campaigns only when nobody else can be elected. */
	voter.hard.config.member[2].priority = 0;
	assert_both(HA_REFUSAL_NONE);
	voter.hard.config.member[2].priority = 100;
	voter.hard.config.member[2].flags = 0;
	voter.hard.config.rule.sync_set &= ~ha_set_of(3);
	assert_both(HA_REFUSAL_INELIGIBLE);
}

/* Its key may have been stolen. */
static void
a_witness_leads_nobody(void **state)
{
	HaNode node;

	(void) state;
	question.type = HA_MESSAGE_HEARTBEAT;
	question.election_timeout_ms = 3000;
	for (int data = 0; data < 2; data++)
	{
		node = voter;
		node.pg.receiving = false;
		node.hard.config.member[2].flags = data ? HA_MEMBER_DATA : 0;
		if (!data)
			node.hard.config.rule.sync_set &= ~ha_set_of(3);
		(void) step(&node, (HaEvent){.kind = HA_EVENT_MESSAGE, .message = &question});
		assert_int_equal(node.leader, data ? 3 : 0);
	}
}

static void
behind_when_the_candidate_has_less_wal(void **state)
{
	(void) state;
	question.position.lsn--;
	assert_both(HA_REFUSAL_BEHIND);

	/* More WAL of an older term is less. */
	question.position = (HaPosition){6, END_LSN * 2};
	assert_both(HA_REFUSAL_BEHIND);
}

static void
behind_when_the_candidate_is_below_the_bound(void **state)
{
	(void) state;
	voter.bound = (HaLossBound){7, {7, END_LSN + 100}, {7, END_LSN + 900}};
	assert_both(HA_REFUSAL_BEHIND);
	question.position.lsn += 100;
	assert_both(HA_REFUSAL_NONE);
}

static void
behind_until_the_wait_for_a_resigned_leader_ends(void **state)
{
	HaMessage resignation = {.type = HA_MESSAGE_RESIGN,
							 .from = 1,
							 .incarnation = sample_uuid(1),
							 .run = 1,
							 .term = 7,
							 .awaited = {7, END_LSN + 100}};

	(void) state;
	(void) step(&voter, (HaEvent){.kind = HA_EVENT_MESSAGE, .message = &resignation});
	now = (HaNow){124 * SECOND_US, 124 * SECOND_US};
	assert_both(HA_REFUSAL_BEHIND);
	now = (HaNow){125 * SECOND_US, 125 * SECOND_US};
	assert_both(HA_REFUSAL_NONE);
}

static void
behind_while_a_killed_leader_may_restart(void **state)
{
	(void) state;
	voter.bound = (HaLossBound){7, {7, END_LSN}, {7, END_LSN + 900}};
	assert_both(HA_REFUSAL_NONE);
	(void) step(&voter, (HaEvent){.kind = HA_EVENT_TICK, .stopped = ha_set_of(1)});
	assert_both(HA_REFUSAL_BEHIND);
}

static void
a_clean_stop_names_unflushed_commits(void **state)
{
	(void) state;
	voter.hard.config.rule.sync = false;
	voter.pg.state = HA_PG_PRIMARY;
	voter.pg.flush_lsn = END_LSN + 100;
	voter.pg.commit_lsn = END_LSN + 900;
	assert_int_equal(ha_loss_resignation(&voter).lsn, END_LSN + 100);
	voter.stopping = true;
	assert_int_equal(ha_loss_resignation(&voter).lsn, END_LSN + 900);
}

static void
a_large_commit_is_announced_at_once(void **state)
{
	(void) state;
	voter.hard.config.rule.sync = false;
	voter.pg.flush_lsn = END_LSN;
	ha_loss_advance(&voter);
	voter.next_heartbeat_us = HA_US_NEVER;
	voter.pg.commit_lsn = voter.pg.flush_lsn += 100;
	ha_loss_advance(&voter);
	assert_int_equal(voter.next_heartbeat_us, HA_US_NEVER);
	voter.pg.commit_lsn = voter.pg.flush_lsn += 2 * HA_BACKLOG_BYTES;
	ha_loss_advance(&voter);
	assert_int_equal(voter.next_heartbeat_us, voter.now.boot_us);
}

static void
a_slow_replay_does_not_count_an_incomplete_record(void **state)
{
	(void) state;
	pg.blocks = 0;
	pg.settled = false;
	pg.replay_lsn = pg.whole_lsn = END_LSN - 0x800000;
	pg.flush_lsn = END_LSN + 500;
	(void) step(&voter, (HaEvent){.kind = HA_EVENT_PG, .pg = &pg});
	question.received_lsn = pg.flush_lsn - 1;
	assert_int_equal(answer(HA_MESSAGE_PREVOTE), HA_REFUSAL_BEHIND);
	question.received_lsn = pg.flush_lsn;
	assert_int_equal(answer(HA_MESSAGE_PREVOTE), HA_REFUSAL_NONE);
}

static void
an_unfit_member_does_not_elect_itself_with_a_loss(void **state)
{
	HaMessage heartbeat = {.bound = {7, {7, END_LSN}, {7, END_LSN + 900}}};

	(void) state;
	ha_loss_heartbeat(&voter, &heartbeat);
	assert_true(ha_loss_accepts_self(&voter));
	voter.pg.told_blocks = HA_BLOCK_MISCONFIGURED;
	ha_loss_heartbeat(&voter, &heartbeat);
	assert_false(ha_loss_accepts_self(&voter));
	assert_int_equal(ha_loss_own_missing_bytes(&voter), 900);
}

static void
better_when_it_would_rather_campaign_itself(void **state)
{
	(void) state;
	voter.pg.blocks = 0;
	assert_int_equal(answer(HA_MESSAGE_PREVOTE), HA_REFUSAL_BETTER);
	assert_int_equal(answer(HA_MESSAGE_VOTE), HA_REFUSAL_NONE); /* a vote is not refused for it */
	question.priority = 101;
	assert_both(HA_REFUSAL_NONE);
}

static void
no_reason_is_missing(void **state)
{
	(void) state;
	for (int why = 0; why < HA_REFUSAL_COUNT; why++)
	{
		assert_true(seen[why][HA_MESSAGE_PREVOTE]);
		assert_int_equal(seen[why][HA_MESSAGE_VOTE], why != HA_REFUSAL_BETTER);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(it_votes_for_an_equal_candidate, setup),
		cmocka_unit_test_setup(an_incomplete_member_votes_as_a_witness, setup),
		cmocka_unit_test_setup(held_when_it_has_resigned, setup),
		cmocka_unit_test_setup(stranger_when_the_candidate_is_no_voter, setup),
		cmocka_unit_test_setup(term_when_it_is_not_new, setup),
		cmocka_unit_test_setup(term_when_the_vote_is_given, setup),
		cmocka_unit_test_setup(paused_unless_the_candidate_leads_the_pause, setup),
		cmocka_unit_test_setup(lockout_after_a_start, setup),
		cmocka_unit_test_setup(leader_heard_until_the_election_timeout, setup),
		cmocka_unit_test_setup(config_when_the_candidate_has_an_older_one, setup),
		cmocka_unit_test_setup(ineligible_when_the_candidate_may_not_lead, setup),
		cmocka_unit_test_setup(a_witness_leads_nobody, setup),
		cmocka_unit_test_setup(behind_when_the_candidate_has_less_wal, setup),
		cmocka_unit_test_setup(behind_when_the_candidate_is_below_the_bound, setup),
		cmocka_unit_test_setup(behind_until_the_wait_for_a_resigned_leader_ends, setup),
		cmocka_unit_test_setup(behind_while_a_killed_leader_may_restart, setup),
		cmocka_unit_test_setup(a_clean_stop_names_unflushed_commits, setup),
		cmocka_unit_test_setup(a_large_commit_is_announced_at_once, setup),
		cmocka_unit_test_setup(a_slow_replay_does_not_count_an_incomplete_record, setup),
		cmocka_unit_test_setup(an_unfit_member_does_not_elect_itself_with_a_loss, setup),
		cmocka_unit_test_setup(better_when_it_would_rather_campaign_itself, setup),
		cmocka_unit_test(no_reason_is_missing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
