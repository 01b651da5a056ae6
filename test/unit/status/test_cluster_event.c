/*
 * test_cluster_event.c: which events become alerts, by what else happened (ops/cluster_event, ops/past).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "status/pure/cluster_event.h"
#include "status/pure/past.h"
#include "test/unit/support/events.h"

#define SECOND_US (INT64_C(1000) * 1000)

/* The log of a test: events are said one second after the other. */
static HaEventRecord record[64];
static HaEventLog log = {.record = record};

static int
start(void **state)
{
	(void) state;
	memset(record, 0, sizeof(record));
	log.count = 0;
	return 0;
}

static HaEventRecord *
say(HaId origin, uint64_t run, uint32_t kind, HaTerm term)
{
	HaEventRecord *r = &record[log.count++];

	r->key = (HaEventKey){origin, run, log.count, (int64_t) log.count * SECOND_US};
	r->kind = kind;
	r->term = term;
	r->severity = kind < HA_NOTE_COUNT ? ha_note_severity((HaNoteKind) kind) : HA_SEVERITY_INFO;
	return r;
}

/* A mark for the record that was said as number `number` (from 1 on). */
static void
mark(uint32_t number)
{
	HaClusterEvent event;
	HaEventRecord *r;

	assert_true(ha_cluster_event_of(log, number - 1, &event));
	r = say(1, 1, HA_EVENT_KIND_ALERT, 0);
	set_stored_text(r, ha_cluster_event_mark(&event, "ops").text);
}

/* Says which alerts the log makes now, as one text. */
static void
expect(const char *expected)
{
	char found[256] = "";

	for (uint32_t i = 0; i < log.count; i++)
	{
		HaClusterEvent event;

		if (!ha_cluster_event_of(log, i, &event) || ha_cluster_event_marked(log, i))
			continue;
		assert_ptr_equal(event.record, &record[i]);
		if (found[0] != '\0')
			strncat(found, " ", sizeof(found) - strlen(found) - 1);
		strncat(found, ha_cluster_event_name(event.kind), sizeof(found) - strlen(found) - 1);
	}
	assert_string_equal(found, expected);
}

static void
test_failover(void **state)
{
	HaClusterEvent event;

	(void) state;
	say(1, 1, HA_NOTE_OPENED, 1);
	expect("leader");
	mark(1);
	expect("");
	say(2, 1, HA_NOTE_LEADER_LOST, 1)->member = 1;
	expect("no-leader");
	say(2, 1, HA_NOTE_OPENED, 2);
	expect("failover");
	assert_true(ha_cluster_event_of(log, 3, &event));
	assert_int_equal(event.previous, 1);
	assert_int_equal(event.severity, HA_SEVERITY_WARNING);
	mark(4);
	say(1, 2, HA_NOTE_JOINED, 2)->member = 2;
	expect("rejoined");
}

static void
test_switchover(void **state)
{
	(void) state;
	say(1, 1, HA_NOTE_OPENED, 4);
	mark(1);
	say(1, 1, HA_NOTE_HANDING_OVER, 4)->member = 2;
	say(2, 1, HA_NOTE_OPENED, 5);
	expect("switchover");
}

static void
test_opening_before_is_forgotten(void **state)
{
	(void) state;
	say(2, 1, HA_NOTE_LEADER_LOST, 7)->member = 1;
	say(2, 1, HA_NOTE_OPENED, 8);
	expect("failover");
	start(NULL);
	say(1, 1, HA_NOTE_HANDING_OVER, 7)->member = 2;
	say(2, 1, HA_NOTE_OPENED, 8);
	expect("switchover");
}

static HaPastChange
last_change(void)
{
	HaPastChange change;

	assert_true(ha_past_change(log, log.count - 1, 1000, &change));
	return change;
}

/* A member that lost a leader which went on does not date its end. */
static void
test_outage_begins_with_the_last_loss(void **state)
{
	(void) state;
	say(1, 1, HA_NOTE_OPENED, 1);
	say(2, 1, HA_NOTE_LEADER_LOST, 1)->member = 1;
	say(2, 1, HA_NOTE_LEADER_FOUND, 1)->member = 1;
	say(1, 2, HA_NOTE_OPENED, 2);
	assert_string_equal(last_change().code, "again");
	assert_int_equal(last_change().stopped_us, 0);

	say(3, 1, HA_NOTE_LEADER_LOST, 2)->member = 1;
	say(1, 2, HA_EVENT_KIND_MEMBER, 2)->member = 3;
	say(1, 3, HA_NOTE_OPENED, 3);
	assert_string_equal(last_change().cause, "unknown");

	say(2, 1, HA_NOTE_LEADER_LOST, 3)->member = 1;
	say(2, 1, HA_NOTE_LEADER_FOUND, 4)->member = 1;
	say(1, 4, HA_NOTE_OPENED, 4);
	assert_string_equal(last_change().cause, "silent");
	assert_int_equal(last_change().stopped_us, 7 * SECOND_US);
}

/* A switchover that was taken back explains no later failover. */
static void
test_switchover_aborted(void **state)
{
	(void) state;
	say(1, 1, HA_NOTE_OPENED, 4);
	mark(1);
	say(1, 1, HA_NOTE_HANDING_OVER, 4)->member = 2;
	say(1, 1, HA_NOTE_TRANSFER_ABORTED, 4)->member = 2;
	say(2, 1, HA_NOTE_OPENED, 5);
	expect("failover");
}

/* The leader dies in one; and one that is given up later says nothing of it. */
static void
test_switchover_is_judged_by_its_own_term(void **state)
{
	(void) state;
	say(1, 1, HA_NOTE_HANDING_OVER, 4)->member = 2;
	say(2, 1, HA_NOTE_RESIGNED, 4)->member = 1;
	say(2, 1, HA_NOTE_OPENED, 5);
	expect("failover");
	start(NULL);
	say(1, 1, HA_NOTE_HANDING_OVER, 4)->member = 2;
	say(2, 1, HA_NOTE_OPENED, 5);
	say(1, 2, HA_NOTE_TRANSFER_ABORTED, 6)->member = 3;
	expect("switchover");
}

static void
test_leads_again(void **state)
{
	(void) state;
	say(1, 1, HA_NOTE_OPENED, 4);
	mark(1);
	say(1, 2, HA_NOTE_OPENED, 5);
	expect("leader");
}

/* A leader that gave its term back and took it up again, after another one had led before. */
static void
test_opens_twice_in_a_term(void **state)
{
	(void) state;
	say(2, 1, HA_NOTE_OPENED, 4);
	mark(1);
	say(1, 1, HA_NOTE_OPENED, 5);
	mark(3);
	say(1, 1, HA_NOTE_FENCED, 5);
	expect("majority-lost");
	say(1, 1, HA_NOTE_OPENED, 5);
	expect("leader");
}

/* The log is in the order of clocks that differ: the term decides who led before. */
static void
test_clock_of_the_new_leader_is_behind(void **state)
{
	(void) state;
	say(2, 1, HA_NOTE_OPENED, 8);
	say(1, 1, HA_NOTE_OPENED, 7);
	expect("failover leader");
	say(2, 1, HA_NOTE_OPENED, 9);
	expect("failover leader leader");
}

static void
test_fence(void **state)
{
	(void) state;
	say(1, 1, HA_NOTE_OPENED, 4);
	mark(1);
	say(1, 1, HA_NOTE_FENCED, 4);
	expect("majority-lost");
	say(1, 1, HA_NOTE_UNFENCED, 4);
	expect("");
}

static void
test_fence_that_was_sent_is_followed_up(void **state)
{
	(void) state;
	say(1, 1, HA_NOTE_FENCED, 4);
	mark(1);
	expect("");
	say(1, 1, HA_NOTE_UNFENCED, 4);
	expect("majority-back");
}

/* The fence of a deposed leader becomes known when it is back: by then another one leads. */
static void
test_fence_of_a_deposed_leader(void **state)
{
	(void) state;
	say(1, 1, HA_NOTE_OPENED, 4);
	mark(1);
	say(1, 1, HA_NOTE_FENCED, 4);
	say(2, 1, HA_NOTE_OPENED, 5);
	mark(4);
	expect("");
}

static void
test_two_members_miss_one_leader(void **state)
{
	(void) state;
	say(2, 1, HA_NOTE_LEADER_LOST, 4)->member = 1;
	say(3, 1, HA_NOTE_LEADER_LOST, 4)->member = 1;
	expect("no-leader no-leader");
	mark(1);
	expect("");
	say(3, 1, HA_NOTE_LEADER_FOUND, 4)->member = 1;
	expect("leader-back");
	mark(log.count);
	say(2, 1, HA_NOTE_LEADER_FOUND, 4)->member = 1;
	expect("");
	say(3, 1, HA_NOTE_RESIGNED, 4)->member = 2;
	expect("no-leader");
}

static void
test_joining_is_not_coming_back(void **state)
{
	(void) state;
	say(3, 1, HA_NOTE_JOINED, 1)->member = 1;
	say(3, 1, HA_NOTE_JOINED, 2)->member = 2;
	say(3, 1, HA_NOTE_JOINED, 3)->member = 1;
	expect("");
	say(3, 2, HA_NOTE_JOINED, 4)->member = 1;
	assert_true(ha_cluster_event_came_back(log, 3));
	expect("");
	say(3, 2, HA_NOTE_MUST_CLONE, 5);
	say(3, 3, HA_NOTE_JOINED, 5)->member = 2;
	say(3, 3, HA_NOTE_JOINED, 6)->member = 1;
	expect("must-clone rejoined");
}

static void
hear(HaId leader, HaTerm term, HaId member, bool silent)
{
	HaEventRecord *r = say(leader, 1, HA_EVENT_KIND_MEMBER, term);

	r->member = member;
	r->severity = silent ? HA_SEVERITY_WARNING : HA_SEVERITY_INFO;
}

static void
test_readiness(void **state)
{
	(void) state;
	say(1, 1, HA_EVENT_KIND_READINESS, 4)->severity = HA_SEVERITY_WARNING;
	expect("not-ready");
	mark(1);
	say(1, 1, HA_EVENT_KIND_READINESS, 4)->severity = HA_SEVERITY_INFO;
	expect("ready");
}

/* One message for its beginning and one for its end; and as many for the next time. */
static void
test_dead_leader_is_one_cause(void **state)
{
	HaEventRecord *unready;

	(void) state;
	say(1, 1, HA_NOTE_OPENED, 1);
	mark(1);
	say(2, 1, HA_NOTE_OPENED, 2);
	mark(3);
	hear(2, 2, 1, true);
	unready = say(2, 1, HA_EVENT_KIND_READINESS, 2);
	unready->severity = HA_SEVERITY_WARNING;
	unready->member = 1;
	expect("");
	hear(2, 2, 1, false);
	say(1, 2, HA_NOTE_JOINED, 2)->member = 2;
	say(2, 1, HA_EVENT_KIND_READINESS, 2);
	expect("up");
	mark(7);
	hear(2, 2, 1, true);
	expect("down");
	hear(2, 2, 1, false);
	expect("");
}

static void
test_others(void **state)
{
	(void) state;
	say(1, 1, HA_NOTE_ROLE, 1);
	say(1, 1, HA_NOTE_LEADER_FOUND, 1);
	say(1, 1, HA_NOTE_NOT_ADOPTED, 1);
	say(1, 1, HA_EVENT_KIND_HOOK, 1);
	say(1, 1, HA_EVENT_KIND_ALERT, 1);
	say(1, 1, 999, 1)->severity = HA_SEVERITY_INFO;
	say(1, 1, HA_EVENT_KIND_MAX, 1)->severity = HA_SEVERITY_CRITICAL;
	expect("");
	say(1, 1, HA_NOTE_ASSERTION, 1);
	say(1, 1, HA_NOTE_MUST_CLONE, 1);
	say(1, 1, HA_NOTE_PAUSED, 1);
	say(1, 1, HA_EVENT_KIND_HOOK, 1)->severity = HA_SEVERITY_WARNING;
	expect("trouble must-clone paused hook-failed");
}

/* Only what this code wrote is a mark. */
static void
test_marks(void **state)
{
	static const char *const bad[] = {
		"",
		"sent to ops: failover",
		"sent to ops: failover, event ",
		"sent to ops: failover, event 1/2",
		"sent to ops: x, event 1/2/",
		"sent to ops: x, event 1/2/3 ",
		"sent to ops: x, event 0/2/3",
		"sent to ops: x, event 32/2/3",
		"sent to ops: x, event -1/2/3",
		"sent to ops: x, event 1/2/99999999999999999999",
		"can't post: x, event 1/2/3",
	};
	HaEventRecord *r = say(1, 1, HA_EVENT_KIND_ALERT, 1);
	HaEventKey key;

	(void) state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
	{
		set_stored_text(r, bad[i]);
		assert_false(ha_cluster_event_mark_key(r, NULL, &key));
	}
	set_stored_text(r, "sent to ops: failover, event 31/18446744073709/7");
	assert_false(ha_cluster_event_mark_key(r, "op", &key));
	assert_false(ha_cluster_event_mark_key(r, "ops2", &key));
	assert_true(ha_cluster_event_mark_key(r, NULL, &key));
	assert_true(ha_cluster_event_mark_key(r, "ops", &key));
	assert_int_equal(key.origin, 31);
	assert_int_equal(key.run, 18446744073709);
	assert_int_equal(key.number, 7);
	r->severity = HA_SEVERITY_WARNING;
	assert_false(ha_cluster_event_mark_key(r, NULL, &key));
	r->severity = HA_SEVERITY_INFO;
	r->kind = HA_EVENT_KIND_HOOK;
	assert_false(ha_cluster_event_mark_key(r, NULL, &key));
}

static void
test_what_no_rule_tells(void **state)
{
	static const struct
	{
		HaSeverity severity;
		const char *text;
		bool sent;
	} all[] = {
		{HA_SEVERITY_CRITICAL, "it leads, and may lock clients out: x", true},
		{HA_SEVERITY_CRITICAL, "whatever is critical", true},
		{HA_SEVERITY_WARNING, "the archive may have a gap: it does not take x (exit code 1); see the log", true},
		{HA_SEVERITY_WARNING,
		 "a failover can break logical slots: the slot x can't be made; raise max_replication_slots", true},
		{HA_SEVERITY_WARNING, "it answers no health checks: x", false},
		{HA_SEVERITY_WARNING, "WAL from 0/1 to 0/2 on timeline 1 was discarded, with 3 commits; it is kept in lost/1",
		 true},
		{HA_SEVERITY_WARNING, "a database named x was discarded, with 3 commits; it is kept in lost/1", false},
	};

	(void) state;
	for (uint32_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
	{
		HaEventRecord *r = say(1, 1, HA_EVENT_KIND_SERVER, 1);
		HaClusterEvent event;

		r->severity = all[i].severity;
		set_stored_text(r, all[i].text);
		assert_int_equal(ha_cluster_event_of(log, i, &event), all[i].sent);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_what_no_rule_tells, start),
		cmocka_unit_test_setup(test_failover, start),
		cmocka_unit_test_setup(test_switchover, start),
		cmocka_unit_test_setup(test_opening_before_is_forgotten, start),
		cmocka_unit_test_setup(test_outage_begins_with_the_last_loss, start),
		cmocka_unit_test_setup(test_switchover_aborted, start),
		cmocka_unit_test_setup(test_switchover_is_judged_by_its_own_term, start),
		cmocka_unit_test_setup(test_leads_again, start),
		cmocka_unit_test_setup(test_opens_twice_in_a_term, start),
		cmocka_unit_test_setup(test_clock_of_the_new_leader_is_behind, start),
		cmocka_unit_test_setup(test_fence, start),
		cmocka_unit_test_setup(test_fence_that_was_sent_is_followed_up, start),
		cmocka_unit_test_setup(test_fence_of_a_deposed_leader, start),
		cmocka_unit_test_setup(test_two_members_miss_one_leader, start),
		cmocka_unit_test_setup(test_joining_is_not_coming_back, start),
		cmocka_unit_test_setup(test_readiness, start),
		cmocka_unit_test_setup(test_dead_leader_is_one_cause, start),
		cmocka_unit_test_setup(test_others, start),
		cmocka_unit_test_setup(test_marks, start),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
