/*
 * test_hook.c: at which changes of a member the operator's commands run (ops/hook).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/pure/hook.h"

static HaHookState state;
static HaUs now_us;
static HaStatus status;
static HaEventRecord record[8];
static HaEventLog log = {.record = record};

static int
start(void **unused)
{
	(void) unused;
	memset(&state, 0, sizeof(state));
	memset(&status, 0, sizeof(status));
	memset(record, 0, sizeof(record));
	log.count = 0;
	status.id = 2;
	status.run = 5;
	status.role = HA_ROLE_FOLLOWER;
	return 0;
}

static void
say(HaId origin, uint64_t run, uint32_t kind)
{
	HaEventRecord *r = &record[log.count++];

	r->key = (HaEventKey){origin, run, log.count, log.count};
	r->kind = kind;
}

/* Runs the hooks that are due, with success. */
static void
expect(const char *expected)
{
	char found[128] = "";
	HaHook hook;

	while ((hook = ha_hook_next(&state, now_us)) != HA_HOOK_NONE)
	{
		ha_hook_begin(&state, hook);
		ha_hook_end(&state, hook, HA_HOOK_SUCCEEDED, now_us);
		if (found[0] != '\0')
			strncat(found, " ", sizeof(found) - strlen(found) - 1);
		strncat(found, ha_hook_name(hook), sizeof(found) - strlen(found) - 1);
	}
	assert_string_equal(found, expected);
}

static void
look(const char *expected)
{
	ha_hook_observe(&state, &status, log, false);
	expect(expected);
}

static void
attempt(HaHook hook, HaHookResult result)
{
	ha_hook_observe(&state, &status, log, false);
	assert_int_equal(ha_hook_next(&state, now_us), hook);
	ha_hook_begin(&state, hook);
	ha_hook_end(&state, hook, result, now_us);
}

static void
lead(void)
{
	status.role = HA_ROLE_LEADER;
	status.gate.open = true;
	status.lease_left_us = 1;
	status.leader = 0;
}

static void
test_follower(void **unused)
{
	(void) unused;
	look("");
	status.leader = 1;
	look("leader_change");
	look("");
	status.leader = 0;
	look("");
	status.leader = 1;
	look("");
	status.leader = 3;
	look("leader_change");
	assert_int_equal(state.leader_before, 1);
}

static void
test_promote_and_demote(void **unused)
{
	(void) unused;
	status.leader = 1;
	look("leader_change");
	status.role = HA_ROLE_CANDIDATE;
	status.leader = 0;
	look("");
	status.term = 7;
	status.role = HA_ROLE_OPENING;
	look("opening");
	look("");
	lead();
	look("promote leader_change");
	look("");
	status.role = HA_ROLE_TRANSFERRING;
	look("");
	status.role = HA_ROLE_LEADER;
	look("");
	status.role = HA_ROLE_RESIGNED;
	look("demote");
	look("");
	ha_hook_stop(&state);
	expect("");
}

/* A flap that nobody saw leaves nothing behind. */
static void
test_flap(void **unused)
{
	(void) unused;
	lead();
	look("promote leader_change");
	lead();
	look("");
}

static void
test_stop_while_leading(void **unused)
{
	(void) unused;
	lead();
	look("promote leader_change");
	ha_hook_stop(&state);
	expect("demote");
	ha_hook_stop(&state);
	expect("");
}

static void
test_fence_once(void **unused)
{
	(void) unused;
	lead();
	look("promote leader_change");
	status.lease_left_us = 0;
	look("fence");
	look("");
	lead();
	look("unfence");
	ha_hook_observe(&state, &status, log, true);
	expect("fence");
	status.role = HA_ROLE_RESIGNED;
	look("demote");
}

static void
test_failure_is_repeated_or_undone(void **unused)
{
	(void) unused;
	lead();
	attempt(HA_HOOK_PROMOTE, HA_HOOK_FAILED);
	look("leader_change");
	for (int i = 0; i < 100; i++)
	{
		now_us += 32000 * HA_US_PER_MS;
		attempt(HA_HOOK_PROMOTE, HA_HOOK_FAILED);
	}
	assert_int_equal(ha_hook_failing(&state), HA_HOOK_BIT(HA_HOOK_PROMOTE));
	status.role = HA_ROLE_RESIGNED;
	attempt(HA_HOOK_DEMOTE, HA_HOOK_FAILED);
	assert_true(ha_hook_needs_demote(&state));
	lead();
	look("promote");
	assert_int_equal(ha_hook_failing(&state), 0);
}

static void
test_interruptions(void **unused)
{
	(void) unused;
	for (HaHook next = 0; next <= HA_HOOK_NONE; next++)
	{
		assert_false(ha_hook_interrupts(&state, next, HA_HOOK_DEMOTE));
		assert_int_equal(ha_hook_interrupts(&state, next, HA_HOOK_PROMOTE), ha_hook_releases(next));
	}
	lead();
	attempt(HA_HOOK_PROMOTE, HA_HOOK_INTERRUPTED);
	status.lease_left_us = 0;
	look("fence leader_change");
	lead();
	look("unfence promote");
}

/* Only what happened here, in this run. */
static void
test_foreign_and_old_events(void **unused)
{
	(void) unused;
	say(1, 4, HA_NOTE_OPENED);
	say(1, 5, HA_NOTE_JOINED);
	say(2, 3, HA_NOTE_OPENED);
	say(2, 4, HA_NOTE_JOINED);
	look("");
}

static void
test_rejoin(void **unused)
{
	(void) unused;
	say(2, 4, HA_NOTE_OPENED);
	say(2, 5, HA_NOTE_JOINED);
	status.leader = 1;
	look("rejoin leader_change");
	say(2, 5, HA_NOTE_JOINED);
	look("");
}

static void
test_no_demote_after_opening(void **unused)
{
	(void) unused;
	ha_hook_begin(&state, HA_HOOK_DEMOTE);
	ha_hook_end(&state, HA_HOOK_DEMOTE, HA_HOOK_FAILED, now_us);
	status.role = HA_ROLE_OPENING;
	status.term = 2;
	look("opening");
	now_us += 60000000;
	look("");
	status.role = HA_ROLE_FOLLOWER;
	look("demote");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_follower, start),
		cmocka_unit_test_setup(test_promote_and_demote, start),
		cmocka_unit_test_setup(test_flap, start),
		cmocka_unit_test_setup(test_stop_while_leading, start),
		cmocka_unit_test_setup(test_fence_once, start),
		cmocka_unit_test_setup(test_foreign_and_old_events, start),
		cmocka_unit_test_setup(test_rejoin, start),
		cmocka_unit_test_setup(test_no_demote_after_opening, start),
		cmocka_unit_test_setup(test_failure_is_repeated_or_undone, start),
		cmocka_unit_test_setup(test_interruptions, start),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
