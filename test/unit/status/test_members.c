/*
 * test_members.c: what is shown of a member (ops/members).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "status/pure/members.h"
#include "test/unit/support/events.h"

static HaStatus status;

/* n1 leads and tells; n2 follows; n3 is a witness. */
static int
set_up(void **state)
{
	HaConfig *config = &status.config;

	(void) state;
	memset(&status, 0, sizeof(status));
	status.has_config = true;
	status.id = status.leader = 1;
	status.term = 5;
	status.role = HA_ROLE_LEADER;
	status.election_timeout_ms = 3000;
	status.lease_left_us = 2000 * HA_US_PER_MS;
	config->member_count = 3;
	config->voters = 0xe;
	ha_history_append(&config->history, (HaHistoryEntry){0, 1, 0});
	ha_history_append(&config->history, (HaHistoryEntry){5, 2, 1000});
	status.summary_count = 3;
	for (uint32_t i = 0; i < 3; i++)
	{
		config->member[i].id = status.summary[i].id = i + 1;
		config->member[i].flags = i < 2 ? HA_MEMBER_DATA : 0;
		config->member[i].name[0] = 'n';
		config->member[i].name[1] = (char) ('1' + i);
		status.summary[i].joined_term = 5;
	}
	status.summary[0].position = (HaPosition){5, 3000};
	status.summary[1].position = (HaPosition){5, 2500};
	return 0;
}

static HaMemberRow
row(HaId id)
{
	return ha_members_row(&status, ha_config_member(&status.config, id));
}

static void
is(HaId id, const char *role, const char *state, bool well)
{
	HaMemberRow r = row(id);

	assert_string_equal(r.role, role);
	assert_string_equal(ha_state_name(r.state, HA_LANGUAGE_EN), state);
	assert_int_equal(r.well, well);
}

static void
test_all_well(void **state)
{
	HaMemberRow r;

	(void) state;
	is(1, "leader", "leader", true);
	is(2, "standby", "following", true);
	is(3, "witness", "voting", true);
	r = row(1);
	assert_true(r.lsn == 3000 && r.tli == 2 && r.lag_bytes == 0 && r.lease_ms == 2000 && r.sync == NULL);
	r = row(2);
	assert_true(r.lsn == 2500 && r.tli == 2 && r.lag_bytes == 500 && r.seen_ms == 0 && r.lease_ms == -1);
	assert_string_equal(r.sync, "async");
	assert_string_equal(r.kind, "data");
	r = row(3);
	assert_true(r.lsn == 0 && r.lag_bytes == -1 && r.sync == NULL);
	assert_string_equal(r.kind, "witness");
}

static void
test_states(void **state)
{
	(void) state;
	status.lease_left_us = 0;
	is(1, "leader", "fenced", false);
	status.config.paused = true;
	is(1, "leader", "fenced", false);
	status.lease_left_us = 1; /* which a pause gives when it is committed */
	is(1, "leader", "leader", true);

	status.summary[1].blocks = 1;
	is(2, "standby", "blocked", false);
	status.summary[1].joined_term = 4;
	is(2, "standby", "joining", false);
	status.summary[1].primary = true;
	is(2, "standby", "deposed primary", false);
	status.summary[1].seen_ms = 3001;
	is(2, "standby", "silent", false);
	status.summary[1].blocks |= HA_BLOCK_BEING_COPIED;
	is(2, "standby", "silent", false); /* its deputy would answer */
	status.summary[1].blocks = 0;
	status.summary[1].seen_ms = UINT32_MAX;
	assert_true(row(2).seen_ms == UINT32_MAX);
	status.config.voters = 2;
	is(2, "learner", "silent", false);
	status.summary_count = 0;
	is(2, "learner", "unknown", false);
}

static void
test_does_not_come_back(void **state)
{
	HaEventRecord events[] = {HA_EVENT(HA_EV_CANT_REJOIN, "no room", "5"),
							  HA_EVENT(HA_EV_NEEDS_CLONE, "no common history"), HA_EVENT(HA_EV_CRASHED),
							  HA_EVENT(HA_EV_CANT_REJOIN, "another one", "5")};

	(void) state;
	for (int i = 0; i < 4; i++)
		events[i].key.origin = i < 3 ? 2 : 1;
	status.summary[1].joined_term = 4;
	status.summary[1].blocks = HA_BLOCK_REJOIN_FAILED;
	is(2, "standby", "can't rejoin", false);
	assert_null(ha_blocks_remedy(status.summary[1].blocks, HA_LANGUAGE_EN));
	status.summary[1].blocks = HA_BLOCK_NEEDS_CLONE;
	is(2, "standby", "needs a clone", false);
	assert_non_null(strstr(ha_blocks_remedy(status.summary[1].blocks, HA_LANGUAGE_EN), "rejoin --clone"));
	status.summary[1].blocks = HA_BLOCK_WAL_REMOVED;
	is(2, "standby", "needs a clone", false);
	assert_string_equal(ha_members_reason(&status.summary[1], (HaEventLog){4, events, NULL}, HA_LANGUAGE_EN).text,
						"the leader no longer has the WAL that it needs");
	status.summary[1].blocks = HA_BLOCK_REJOIN_FAILED;
	assert_string_equal(ha_members_reason(&status.summary[1], (HaEventLog){4, events, NULL}, HA_LANGUAGE_EN).text,
						"this member needs a clone: no common history");
	assert_string_equal(ha_members_reason(&status.summary[1], (HaEventLog){1, events, NULL}, HA_LANGUAGE_EN).text,
						"could not rejoin: no room; retrying in 5 s");
	assert_string_equal(ha_members_reason(&status.summary[1], (HaEventLog){.count = 0}, HA_LANGUAGE_EN).text,
						"its last rejoin failed");
	events[0] = HA_EVENT(HA_EV_MISCONFIGURED, "an old typo");
	events[0].key.origin = 2;
	assert_string_equal(ha_members_reason(&status.summary[1], (HaEventLog){1, events, NULL}, HA_LANGUAGE_EN).text,
						"its last rejoin failed");
	status.summary[1].blocks = 0;
	assert_string_equal("", ha_members_reason(&status.summary[1], (HaEventLog){4, events, NULL}, HA_LANGUAGE_EN).text);
}

static void
test_learner_is_not_well(void **state)
{
	(void) state;
	status.config.voters = 2;
	is(2, "learner", "following", false);
	is(3, "witness", "voting", false);
}

/* What the last leader said of the others is no news. */
static void
test_no_leader(void **state)
{
	(void) state;
	status.leader = 0;
	status.id = 2;
	status.role = HA_ROLE_CANDIDATE;
	is(1, "standby", "unknown", false);
	is(2, "standby", "candidate", false);
	is(3, "witness", "unknown", false);
	assert_true(row(1).seen_ms == -1 && row(1).lag_bytes == -1 && row(1).lsn == 3000);
	status.reaches = status.reached_by = ha_set_of(3);
	is(3, "witness", "running", false);
}

/* Told by a standby: the leader's lease is the leader's to know. */
static void
test_told_by_another(void **state)
{
	(void) state;
	status.id = 2;
	status.role = HA_ROLE_FOLLOWER;
	status.lease_left_us = 0;
	is(1, "leader", "leader", true);
	assert_true(row(1).lease_ms == -1);
}

static void
test_sync(void **state)
{
	(void) state;
	status.config.rule = (HaSyncRule){.sync = true, .k = 1, .sync_set = 0x6};
	assert_string_equal(row(2).sync, "quorum");
	status.config.rule.sync_set = 0x2;
	assert_string_equal(row(2).sync, "async");
	status.config.rule = (HaSyncRule){.sync = true, .k = 0, .sync_set = 0x6};
	assert_string_equal(row(2).sync, "async");
	assert_null(row(1).sync);
}

/* WAL of a term that the leader has not: its timeline is not known, although its position lies in the history. */
static void
test_foreign_term(void **state)
{
	(void) state;
	status.summary[1].position = (HaPosition){4, 2500};
	assert_true(row(2).lsn == 2500 && row(2).tli == 0);
}

static void
test_blocks(void **state)
{
	int bit = 0;

	(void) state;
	assert_string_equal(ha_members_next_block(0x09, &bit), "replay paused");
	assert_string_equal(ha_members_next_block(0x09, &bit), "settings overridden");
	assert_null(ha_members_next_block(0x09, &bit));
	bit = 0;
	assert_null(ha_members_next_block(0, &bit));
	assert_string_equal(ha_members_name(&status, 2), "n2");
	assert_null(ha_members_name(&status, 9));
}

/* Silence is told once, whoever leads, and so is its end. */
static void
test_untold(void **state)
{
	HaEventRecord told[2] = {{.kind = HA_EVENT_KIND_MEMBER, .member = 2, .severity = HA_SEVERITY_WARNING},
							 {.kind = HA_EVENT_KIND_MEMBER, .member = 2, .severity = HA_SEVERITY_INFO}};
	HaEventLog log = {0, told, NULL};
	bool silent;

	(void) state;
	assert_null(ha_members_untold(&status, log, &silent));
	status.summary[1].seen_ms = HA_MEMBERS_SILENT_MS; /* a restart may take that long */
	assert_null(ha_members_untold(&status, log, &silent));
	status.summary[1].seen_ms = UINT32_MAX;
	assert_int_equal(ha_members_untold(&status, log, &silent)->id, 2);
	assert_true(silent);
	log.count = 1;
	assert_null(ha_members_untold(&status, log, &silent));
	status.summary[1].seen_ms = status.election_timeout_ms + 1;
	assert_null(ha_members_untold(&status, log, &silent));
	status.summary[1].seen_ms = 0;
	assert_int_equal(ha_members_untold(&status, log, &silent)->id, 2);
	assert_false(silent);
	log.count = 2;
	assert_null(ha_members_untold(&status, log, &silent));
	status.summary[1].seen_ms = UINT32_MAX;
	status.config.voters = 0xa; /* of a learner, too */
	assert_int_equal(ha_members_untold(&status, log, &silent)->id, 2);
	assert_true(silent);
}

/* A member begins a clone when no other one is being copied; its deputy keeps the majority. */
static void
test_may_clone(void **state)
{
	const HaUs turn_us = 3000 * HA_US_PER_MS;
	HaUs since_us = 0;

	(void) state;
	status.election_timeout_ms = 3000;
	status.id = 2;
	assert_false(ha_members_may_clone(&status, 1, &since_us)); /* the others can't know of its need yet */
	status.summary[1].blocks = HA_BLOCK_WAL_REMOVED;
	assert_true(ha_members_may_clone(&status, 1, &since_us));
	status.summary[2].blocks = HA_BLOCK_BEING_COPIED;
	assert_false(ha_members_may_clone(&status, 1, &since_us));
	status.summary[2].blocks |= HA_BLOCK_NEEDS_CLONE; /* its rewind has come to nothing */
	assert_false(ha_members_may_clone(&status, 1, &since_us));
	assert_true(ha_members_may_clone(&status, 1 + turn_us, &since_us));
	status.id = 3;
	assert_false(ha_members_may_clone(&status, 1 + turn_us, &since_us));
	assert_true(ha_members_may_clone(&status, 1 + 2 * turn_us, &since_us));
	status.leader = 0;
	assert_false(ha_members_may_clone(&status, 1 + 2 * turn_us, &since_us));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_all_well, set_up),
		cmocka_unit_test_setup(test_states, set_up),
		cmocka_unit_test_setup(test_does_not_come_back, set_up),
		cmocka_unit_test_setup(test_learner_is_not_well, set_up),
		cmocka_unit_test_setup(test_no_leader, set_up),
		cmocka_unit_test_setup(test_told_by_another, set_up),
		cmocka_unit_test_setup(test_sync, set_up),
		cmocka_unit_test_setup(test_foreign_term, set_up),
		cmocka_unit_test_setup(test_blocks, set_up),
		cmocka_unit_test_setup(test_untold, set_up),
		cmocka_unit_test_setup(test_may_clone, set_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
