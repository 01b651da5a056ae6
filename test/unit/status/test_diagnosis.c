/*
 * test_diagnosis.c: which problems follow from which states of the members.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "status/pure/diagnosis.h"

static HaStatus status;
static HaDiagnosisInput input;
static HaDiagnosis english;
static HaDiagnosis chinese;

/* n1 leads and answers; n2 and n3 follow. */
static int
set_up(void **state)
{
	(void) state;
	status = (HaStatus){.id = 1,
						.leader = 1,
						.term = 5,
						.role = HA_ROLE_LEADER,
						.election_timeout_ms = 3000,
						.lease_left_us = 1,
						.gate.joined = 0xe,
						.summary_count = 3,
						.has_config = true,
						.config = {.leader = 1, .member_count = 3, .voters = 0xe}};
	for (HaId id = 1; id <= 3; id++)
	{
		status.config.member[id - 1] =
			(HaMember){.id = id, .flags = HA_MEMBER_DATA, .priority = 100, .name = {'n', (char) ('0' + id)}};
		status.summary[id - 1] = (HaSummary){.id = id, .joined_term = 5, .position = {5, 100}, .primary = id == 1};
	}
	input = (HaDiagnosisInput){.status = &status};
	return 0;
}

/* The codes of the summary and of the problems of the whole cluster. */
static const char *
diagnose(void)
{
	static char codes[256];
	HaText text = ha_text(codes, sizeof(codes));

	ha_diagnose(&input, HA_LANGUAGE_EN, &english);
	ha_diagnose(&input, HA_LANGUAGE_ZH, &chinese);
	assert_int_equal(english.count, chinese.count);
	ha_text_add(&text, english.summary.name);
	for (uint32_t i = 0; i < english.count; i++)
	{
		assert_string_not_equal(english.problem[i].reason, chinese.problem[i].reason);
		assert_int_equal(english.problem[i].remedy[0] == '\0', chinese.problem[i].remedy[0] == '\0');
		if (english.problem[i].member == 0)
			ha_text_format(&text, " %s", english.problem[i].name);
	}
	return codes;
}

static void
ask_follower(HaId leader)
{
	status.id = 2;
	status.role = HA_ROLE_FOLLOWER;
	status.leader = leader;
	status.lease_left_us = 0;
	status.timeout_left_us = leader != 0;
}

/* The bits of a block; or the member is well, or silent. True if it is not well. */
static bool
set_state(HaSummary *member, uint32_t number)
{
	member->blocks = ha_block_code(number) != NULL ? UINT32_C(1) << number : 0;
	member->seen_ms = number == HA_BLOCK_BITS ? 9000 : 0;
	return member->blocks != 0 || member->seen_ms != 0;
}

static void
test_all_pairs_of_standbys(void **state)
{
	for (uint32_t i = 0; i < (HA_BLOCK_BITS + 1) * (HA_BLOCK_BITS + 1) * 2; i++)
	{
		int unwell = 0;
		int blocked = 0;

		set_up(state);
		if (i % 2 == 1)
			ask_follower(1);
		unwell += set_state(&status.summary[1], i / 2 % (HA_BLOCK_BITS + 1));
		unwell += set_state(&status.summary[2], i / 2 / (HA_BLOCK_BITS + 1));
		if (status.summary[1].seen_ms != 0 && status.id == 2)
			continue;
		diagnose();
		for (HaId id = 2; id <= 3; id++)
		{
			blocked += status.summary[id - 1].blocks != 0;
			assert_int_equal(ha_diagnosis_cause(&english, id) != NULL, status.summary[id - 1].blocks != 0);
		}
		assert_int_equal(english.count, unwell + blocked);
		assert_int_equal(english.ready, unwell == blocked && blocked < 2);
		assert_int_equal(english.summary.severity == HA_SEVERITY_INFO, unwell == 0);
	}
}

static void
test_causes(void **state)
{
	HaEventRecord event = HA_EVENT(HA_EV_NEEDS_CLONE, "x");

	(void) state;
	event.key.origin = 2;
	input.log = (HaEventLog){1, &event, NULL};
	status.summary[1].blocks = HA_BLOCK_NEEDS_CLONE;
	assert_string_equal(diagnose(), "unwell");
	assert_int_equal(english.problem[0].severity, HA_SEVERITY_CRITICAL);
	assert_string_equal(chinese.problem[0].cause.text, "需要重新克隆：x");
	assert_string_equal(
		english.problem[1].reason,
		"n2 cannot become the leader: its data directory cannot be rewound; this member needs a clone: x");
	assert_false(english.problem[0].redundant);
	status.summary[1].blocks = HA_BLOCK_DISK_FULL;
	diagnose();
	assert_true(english.problem[0].redundant);
	assert_int_equal(english.problem[0].severity, HA_SEVERITY_WARNING);
	status.summary[1].blocks |= HA_BLOCK_NEEDS_CLONE;
	diagnose();
	assert_string_equal(english.problem[0].cause.text, "its disk is full");
	status.summary[1].blocks = HA_BLOCK_APPLY_DELAY;
	status.config.member[1].priority = 0;
	assert_string_equal(diagnose(), "ready");
	assert_int_equal(english.count, 0);
	status.summary[1] = (HaSummary){.id = 2, .blocks = HA_BLOCK_BEING_COPIED, .seen_ms = 9000};
	diagnose();
	assert_null(ha_diagnosis_cause(&english, 2));
}

static void
test_not_ready(void **state)
{
	(void) state;
	status.summary[1].unreachable = ha_set_of(3);
	status.summary[2].unreachable = ha_set_of(2);
	assert_string_equal(diagnose(), "not_ready disconnected");
	status.config.member_count = status.summary_count = 2;
	status.config.voters = 0x6;
	assert_string_equal(diagnose(), "not_ready two_members");
	status.config.member_count = status.summary_count = 1;
	status.config.voters = 0x2;
	status.two_keys = true;
	assert_string_equal(diagnose(), "not_ready two_keys");
	assert_int_equal(english.summary.severity, HA_SEVERITY_WARNING);
}

static void
test_leader_takes_no_writes(void **state)
{
	(void) state;
	status.lag_limited = true;
	assert_string_equal(diagnose(), "unwell lag_limit");
	status.lag_limited = false;
	status.config.k_min = 2;
	status.summary[2].blocks = HA_BLOCK_NO_WAL;
	assert_string_equal(diagnose(), "unwell standby_without_wal");
	status.summary[2].seen_ms = 9000;
	assert_string_equal(diagnose(), "not_ready lacks_standbys");
	status.lease_left_us = 0;
	assert_string_equal(diagnose(), "not_ready fenced");
	status.role = HA_ROLE_OPENING;
	status.config.member[0].priority = 0;
	assert_string_equal(diagnose(), "not_ready priority_zero");
}

static void
test_unreachable_leader(void **state)
{
	(void) state;
	ask_follower(1);
	input.answered = 0xc;
	status.summary[1].blocks = status.summary[2].blocks = HA_BLOCK_NO_WAL;
	assert_string_equal(diagnose(), "no_leader leader_unreachable");
	assert_null(strstr(english.problem[0].remedy, "or stop"));
	status.config.rule = (HaSyncRule){.sync = true, .k = 1, .sync_set = 0xe};
	diagnose();
	assert_non_null(strstr(ha_problem_remedy_line(&english.problem[0], HA_LANGUAGE_EN).text, "; or stop that server"));
}

static void
test_no_leader(void **state)
{
	(void) state;
	ask_follower(0);
	input.answered = 0xe;
	assert_string_equal(diagnose(), "no_leader not_elected");
	input.answered = 0xc;
	assert_string_equal(diagnose(), "no_leader leader_down");
	status.config.paused = true;
	assert_string_equal(diagnose(), "no_leader paused_without_leader");
	status.config.paused = false;
	status.summary[2].position.lsn++;
	status.summary[2].blocks = HA_BLOCK_LEFT_EARLY;
	assert_non_null(strstr(diagnose(), "failover_blocked"));
	assert_int_equal(english.force_member, 3);
	status.summary[2].position.lsn--;
	status.summary[2].blocks = 0;
	status.summary[1].missing_bytes = status.summary[2].missing_bytes = 50;
	assert_string_equal(diagnose(), "no_leader failover_blocked");
	assert_true(english.force_member == 2 && english.force_loss_bytes == 50);
	status.summary[2] = (HaSummary){.id = 3, .position = {5, 150}, .blocks = HA_BLOCK_APPLY_DELAY};
	assert_string_equal(diagnose(), "no_leader delayed_holder leader_down");
	input.answered = 0x4;
	input.other_key = 0xa;
	assert_string_equal(diagnose(), "no_leader other_key");
	input.incompatible = 0x2;
	assert_string_equal(diagnose(), "leader_unknown incompatible");

	/* The views and the page know it from their member, and advise no forced failover either. */
	input.incompatible = input.other_key = input.answered = 0;
	status.incompatible = 0x2;
	assert_string_equal(diagnose(), "leader_unknown incompatible");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_all_pairs_of_standbys, set_up),
		cmocka_unit_test_setup(test_causes, set_up),
		cmocka_unit_test_setup(test_not_ready, set_up),
		cmocka_unit_test_setup(test_leader_takes_no_writes, set_up),
		cmocka_unit_test_setup(test_unreachable_leader, set_up),
		cmocka_unit_test_setup(test_no_leader, set_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
