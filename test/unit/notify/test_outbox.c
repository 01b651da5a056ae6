/*
 * test_outbox.c: who posts what of the cluster's events to a channel, and when (ops/outbox).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "notify/pure/outbox.h"
#include "test/unit/support/sample.h"
#include "test/unit/support/events.h"

#define SECOND_US (INT64_C(1000) * 1000)
#define HAPPENED_US (1000 * SECOND_US)

static HaOutbox outbox;
static HaStatus status;
static HaEventRecord record[16];
static HaEventLog log;

/* n2 of the sample's members; n1 led and has gone. */
static int
start(void **state)
{
	(void) state;
	ha_outbox_start(&outbox);
	memset(&status, 0, sizeof(status));
	memset(record, 0, sizeof(record));
	sample_config(&status.config);
	status.has_config = true;
	status.id = 2;
	status.role = HA_ROLE_FOLLOWER;
	log = (HaEventLog){1, record, "ops"};
	record[0].key = (HaEventKey){2, 1, 1, HAPPENED_US};
	record[0].kind = HA_NOTE_OPENED;
	record[0].term = 8;
	return 0;
}

static void
lead(void)
{
	status.role = HA_ROLE_LEADER;
	status.gate.open = true;
	status.lease_left_us = SECOND_US;
}

/* Seconds after the event at which this member posts it first, -1 = never within a day. */
static int64_t
posts_after_s(void)
{
	int64_t at_us = HAPPENED_US;
	HaClusterEvent event;
	HaUs wait_us;

	while (!ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, at_us, &event, &wait_us))
	{
		if (wait_us == HA_US_NEVER || at_us > HAPPENED_US + 86400 * SECOND_US)
			return -1;
		assert_true(wait_us > 0);
		at_us += wait_us;
	}
	return (at_us - HAPPENED_US) / SECOND_US;
}

/* A silence may have covered it. */
static void
test_old_event_waits_for_the_silences(void **state)
{
	static HaOutboxSilences silences = {.unread_since_us = HAPPENED_US + 100 * SECOND_US};
	HaClusterEvent event;
	HaUs wait_us;

	(void) state;
	outbox.silences = &silences;
	assert_false(
		ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US + 900 * SECOND_US, &event, &wait_us));
	lead();
	assert_false(
		ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US + 101 * SECOND_US, &event, &wait_us));
	assert_true(
		ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US + 161 * SECOND_US, &event, &wait_us));
	silences.unread_since_us = 0;
	assert_int_equal(posts_after_s(), 0);
}

static void
test_silence_only_puts_off_what_stays(void **state)
{
	static HaOutboxSilences silences = {.count = 1,
										.silence = {
											{.ends_us = HAPPENED_US + 60 * SECOND_US, .pattern = {"*", "n2", "*"}}}};
	HaClusterEvent event;
	HaUs wait_us;

	(void) state;
	lead();
	outbox.silences = &silences;
	record[0].kind = HA_EVENT_KIND_SERVER;
	record[0].severity = HA_SEVERITY_CRITICAL;
	set_stored_text(&record[0], "it leads, and may lock clients out: x");
	assert_int_equal(posts_after_s(), 0);
	snprintf(silences.silence[0].pattern[1], sizeof(silences.silence[0].pattern[1]), "*");
	assert_false(ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US + SECOND_US, &event, &wait_us));
	assert_true(
		ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US + 61 * SECOND_US, &event, &wait_us));

	/* Neither a day nor the removal of its member ends it. */
	record[0].key.origin = 9;
	assert_true(
		ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US + 200000 * SECOND_US, &event, &wait_us));

	/* The next leader may be like it, and says nothing. The one before was not. */
	record[0].member = 1;
	record[1] = (HaEventRecord){.key = {3, 1, 1, HAPPENED_US + SECOND_US}, .kind = HA_NOTE_OPENED, .term = 9};
	log.count = 2;
	assert_true(ha_cluster_event_stays(log, &event));
	record[1].key.origin = 1;
	assert_false(ha_cluster_event_stays(log, &event));

	/* A standby leaves the first word to the leader, from the end of the silence on. */
	log.count = 1;
	status.role = HA_ROLE_FOLLOWER;
	status.leader = 1;
	status.timeout_left_us = SECOND_US;
	silences.silence[0].ends_us = HAPPENED_US + 600 * SECOND_US;
	assert_false(
		ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US + 601 * SECOND_US, &event, &wait_us));
	assert_true(wait_us >= HA_OUTBOX_STEP_IN_US - SECOND_US);
}

static void
test_stuck_leader_is_no_good_news(void **state)
{
	HaClusterEvent event;
	HaUs wait_us;

	(void) state;
	lead();
	record[1] = record[0];
	record[1].key.number = 2;
	record[0].key.wall_us -= 2 * HA_CLUSTER_EVENT_AGE_MAX_US; /* so that only the opening is due */
	record[0].kind = HA_EVENT_KIND_SERVER;
	record[0].severity = HA_SEVERITY_CRITICAL;
	set_stored_text(&record[0], "the leader resigns: the postmaster is stopped");
	log.count = 2;
	assert_true(ha_outbox_next(&outbox, log, HA_SEVERITY_CRITICAL, &status, HAPPENED_US, &event, &wait_us));
	assert_int_equal(event.kind, HA_CLUSTER_EVENT_FIRST_LEADER);
	assert_false(event.mended);
	assert_true(ha_cluster_event_concerns_all(&event));
	assert_true(ha_cluster_event_stays(log, &event));
	record[2] = (HaEventRecord){.key = {2, 1, 3, HAPPENED_US}, .kind = HA_EVENT_KIND_SERVER, .code = HA_EV_UNSTUCK};
	log.count = 3;
	assert_false(ha_cluster_event_stays(log, &event));
}

static void
test_leader_posts_at_once(void **state)
{
	(void) state;
	lead();
	assert_int_equal(posts_after_s(), 0);
	record[0].key.origin = 1;
	assert_int_equal(posts_after_s(), 0);
}

static void
test_ranks_without_a_leader(void **state)
{
	(void) state;
	assert_int_equal(posts_after_s(), 0); /* its own */
	record[0].key.origin = 1;
	assert_int_equal(posts_after_s(), 10); /* the origin is silent: n2 is the first of the others */
	record[0].key.origin = 3;
	assert_int_equal(posts_after_s(), 20); /* n1 comes first */
}

static void
test_steps_in_for_a_silent_leader(void **state)
{
	(void) state;
	status.leader = 1;
	status.timeout_left_us = SECOND_US;
	record[0].key.origin = 1;
	assert_int_equal(posts_after_s(), 70);
}

/* A leader that posts to the channel, one message after the other, is not helped; one that stopped is. */
static void
test_leaves_a_leader_that_posts_alone(void **state)
{
	(void) state;
	status.leader = 1;
	status.timeout_left_us = SECOND_US;
	record[0].key.origin = 1;
	record[1].key = (HaEventKey){1, 1, 2, HAPPENED_US + 50 * SECOND_US};
	record[1].kind = HA_EVENT_KIND_ALERT;
	set_stored_text(&record[1], "sent to ops: failover, event 3/1/1");
	log.count = 2;
	assert_int_equal(posts_after_s(), 120);
	log.channel = "another";
	assert_int_equal(posts_after_s(), 70);
}

static void
test_hold(void **state)
{
	(void) state;
	record[0].kind = HA_NOTE_LEADER_LOST;
	assert_int_equal(posts_after_s(), 10);
	record[0].kind = HA_NOTE_FENCED;
	status.role = HA_ROLE_LEADER;
	status.gate.open = true;
	status.lease_left_us = 0;
	assert_int_equal(posts_after_s(), 3);
}

static void
test_copy_stays_silent(void **state)
{
	(void) state;
	status.role = HA_ROLE_HELD;
	assert_int_equal(posts_after_s(), -1);
}

static void
test_old_events_are_left_alone(void **state)
{
	HaClusterEvent event;
	HaUs wait_us;
	int64_t late_us = HAPPENED_US + HA_CLUSTER_EVENT_AGE_MAX_US;

	(void) state;
	lead();
	assert_true(ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, late_us, &event, &wait_us));
	assert_false(ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, late_us + 1, &event, &wait_us));
	assert_int_equal(wait_us, HA_US_NEVER);
	assert_true(
		ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US - 3600 * SECOND_US, &event, &wait_us));
}

static void
test_in_the_order_of_time(void **state)
{
	HaClusterEvent event;
	HaUs wait_us;

	(void) state;
	lead();
	log.count = 4;
	for (uint32_t i = 1; i < 4; i++)
		record[i].key = (HaEventKey){2, 1, i + 1, HAPPENED_US + i};
	record[1].kind = HA_NOTE_PAUSED;
	record[2].kind = HA_NOTE_ROGUE;
	record[3].kind = HA_NOTE_FORCED;
	record[1].severity = HA_SEVERITY_WARNING;
	record[2].severity = record[3].severity = HA_SEVERITY_CRITICAL;
	assert_true(ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US + 9, &event, &wait_us));
	assert_ptr_equal(event.record, &record[0]);
}

static void
test_delivered_once(void **state)
{
	HaClusterEvent event;
	HaUs wait_us;

	(void) state;
	lead();
	log.count = 2;
	record[1] = record[0];
	record[1].key.number = 2;
	record[1].term = 9;
	assert_true(ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US, &event, &wait_us));
	ha_outbox_done(&outbox, &event.record->key);
	assert_true(ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US, &event, &wait_us));
	assert_ptr_equal(event.record, &record[1]);
	ha_outbox_done(&outbox, &event.record->key);
	assert_false(ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US, &event, &wait_us));
	assert_int_equal(wait_us, HA_US_NEVER);
}

/* Case 37: what one channel has taken is still to be told to another one. */
static void
test_each_channel_has_its_own_marks(void **state)
{
	HaClusterEvent event;
	HaUs wait_us;

	(void) state;
	lead();
	assert_true(ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US, &event, &wait_us));
	record[1].key = (HaEventKey){2, 1, 2, HAPPENED_US};
	record[1].kind = HA_EVENT_KIND_ALERT;
	set_stored_text(&record[1], ha_cluster_event_mark(&event, "ops").text);
	log.count = 2;
	assert_false(ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US, &event, &wait_us));
	log.channel = "dba";
	assert_true(ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US, &event, &wait_us));
}

static void
test_down_is_critical_while_it_is_missed(void **state)
{
	HaClusterEvent event;
	HaUs wait_us;

	(void) state;
	lead();
	record[0].kind = HA_EVENT_KIND_MEMBER;
	record[0].severity = HA_SEVERITY_WARNING;
	record[0].member = 1;
	status.config.k_min = 1;
	status.election_timeout_ms = 3000;
	status.summary_count = 1;
	status.summary[0] = (HaSummary){.id = 1, .seen_ms = 9000};
	assert_true(ha_outbox_next(&outbox, log, HA_SEVERITY_CRITICAL, &status, HAPPENED_US, &event, &wait_us));
	status.summary[0].seen_ms = 10; /* it has just voted, and has not joined yet */
	assert_false(ha_outbox_next(&outbox, log, HA_SEVERITY_CRITICAL, &status, HAPPENED_US, &event, &wait_us));
	assert_false(ha_outbox_next(&outbox, log, HA_SEVERITY_INFO, &status, HAPPENED_US, &event, &wait_us));
}

static void
test_least_severity(void **state)
{
	HaClusterEvent event;
	HaUs wait_us;

	(void) state;
	lead();
	record[0].kind = HA_NOTE_PAUSED;
	record[0].severity = HA_SEVERITY_WARNING;
	assert_true(ha_outbox_next(&outbox, log, HA_SEVERITY_WARNING, &status, HAPPENED_US, &event, &wait_us));
	assert_false(ha_outbox_next(&outbox, log, HA_SEVERITY_CRITICAL, &status, HAPPENED_US, &event, &wait_us));
	record[0].kind = HA_NOTE_RESUMED;
	record[0].severity = HA_SEVERITY_INFO;
	assert_true(ha_outbox_next(&outbox, log, HA_SEVERITY_WARNING, &status, HAPPENED_US, &event, &wait_us));
	assert_false(ha_outbox_next(&outbox, log, HA_SEVERITY_CRITICAL, &status, HAPPENED_US, &event, &wait_us));
}

static void
test_who_heard_of_no_leader_hears_of_the_next(void **state)
{
	HaClusterEvent lost = {.kind = HA_CLUSTER_EVENT_NO_LEADER, .record = &record[1]};
	HaClusterEvent event;
	HaUs wait_us;

	(void) state;
	lead();
	record[0].term = 9;
	record[1] = (HaEventRecord){.key = {2, 1, 7, HAPPENED_US}, .kind = HA_NOTE_LEADER_LOST, .term = 8, .member = 3};
	record[2] = (HaEventRecord){.key = {2, 1, 8, HAPPENED_US}, .kind = HA_EVENT_KIND_ALERT};
	set_stored_text(&record[2], ha_cluster_event_mark(&lost, log.channel).text);
	log.count = 2;
	assert_false(ha_outbox_next(&outbox, log, HA_SEVERITY_CRITICAL, &status, HAPPENED_US, &event, &wait_us));
	log.count = 3;
	assert_true(ha_outbox_next(&outbox, log, HA_SEVERITY_CRITICAL, &status, HAPPENED_US, &event, &wait_us));
	assert_int_equal(event.kind, HA_CLUSTER_EVENT_FAILOVER);
}

static HaEventRecord *
append(HaId origin, uint32_t kind, HaTerm term)
{
	record[log.count] = (HaEventRecord){.key = {origin, 1, log.count + 1, HAPPENED_US + log.count},
										.kind = kind,
										.term = term,
										.member = 1,
										.severity = kind < HA_NOTE_COUNT ? ha_note_severity(kind) : HA_SEVERITY_INFO};
	return &record[log.count++];
}

/* Sends and marks the member's next event for a critical channel. Its record is NULL when there is none. */
static HaClusterEvent
send_next(HaId member)
{
	HaClusterEvent event;
	HaUs wait_us;

	status.id = member;
	if (!ha_outbox_next(&outbox, log, HA_SEVERITY_CRITICAL, &status, HAPPENED_US + 50 * SECOND_US, &event, &wait_us))
		return (HaClusterEvent){0};
	set_stored_text(append(member, HA_EVENT_KIND_ALERT, 8), ha_cluster_event_mark(&event, log.channel).text);
	return event;
}

static void
test_blocked_failover_is_sent_once_and_ends(void **state)
{
	const HaEventRecord *blocked;

	(void) state;
	record[0].key.origin = 1;
	append(2, HA_NOTE_LEADER_LOST, 8);
	append(3, HA_NOTE_LEADER_LOST, 8);
	blocked = append(2, HA_NOTE_FAILOVER_BLOCKED, 7); /* a stale term */
	assert_ptr_equal(send_next(2).record, blocked);
	assert_null(send_next(2).record);
	assert_null(send_next(3).record);
	append(3, HA_NOTE_FAILOVER_BLOCKED, 8);
	assert_null(send_next(3).record);
	append(1, HA_NOTE_OPENED, 9);
	assert_int_equal(send_next(1).ended_count, 1);
	assert_null(send_next(2).record);

	/* In the next outage the reason is found late, and the leader returns in its term. */
	append(2, HA_NOTE_LEADER_LOST, 9);
	assert_non_null(send_next(2).record);
	blocked = append(2, HA_NOTE_FAILOVER_BLOCKED, 9);
	assert_ptr_equal(send_next(2).record, blocked);
	append(2, HA_NOTE_LEADER_FOUND, 9);
	assert_int_equal(send_next(2).ended_count, 1);
}

static void
test_blocked_standby_is_no_alarm_when_another_is_elected(void **state)
{
	(void) state;
	log.count = 0;
	append(2, HA_NOTE_FAILOVER_BLOCKED, 8);
	assert_true(posts_after_s() >= 10);
	append(3, HA_NOTE_OPENED, 9);
	assert_null(send_next(2).record);
}

/* Its receiver failed while nobody led. It makes no difference whether the old leader or another one leads then. */
static void
test_critical_channel_hears_of_a_missed_outage(void **state)
{
	HaClusterEvent event;
	HaUs wait_us;

	(void) state;
	lead();
	log.count = 2;
	record[1] = record[0];
	record[1].term = 9;
	for (HaId old = 2; old <= 3; old++)
	{
		record[0] = (HaEventRecord){.key = {1, 1, 7, HAPPENED_US - SECOND_US}, .term = 8, .member = old};
		record[0].kind = HA_NOTE_LEADER_LOST;
		assert_false(ha_outbox_next(&outbox, log, HA_SEVERITY_CRITICAL, &status, HAPPENED_US, &event, &wait_us));
		record[0].key.wall_us = HAPPENED_US - 22 * SECOND_US;
		assert_true(ha_outbox_next(&outbox, log, HA_SEVERITY_CRITICAL, &status, HAPPENED_US, &event, &wait_us));
		assert_int_equal(event.kind, old == 2 ? HA_CLUSTER_EVENT_FIRST_LEADER : HA_CLUSTER_EVENT_FAILOVER);
		assert_false(ha_outbox_next(&outbox, log, HA_SEVERITY_CRITICAL + 1, &status, HAPPENED_US, &event, &wait_us));
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_silence_only_puts_off_what_stays, start),
		cmocka_unit_test_setup(test_stuck_leader_is_no_good_news, start),
		cmocka_unit_test_setup(test_leader_posts_at_once, start),
		cmocka_unit_test_setup(test_old_event_waits_for_the_silences, start),
		cmocka_unit_test_setup(test_ranks_without_a_leader, start),
		cmocka_unit_test_setup(test_steps_in_for_a_silent_leader, start),
		cmocka_unit_test_setup(test_leaves_a_leader_that_posts_alone, start),
		cmocka_unit_test_setup(test_hold, start),
		cmocka_unit_test_setup(test_copy_stays_silent, start),
		cmocka_unit_test_setup(test_old_events_are_left_alone, start),
		cmocka_unit_test_setup(test_in_the_order_of_time, start),
		cmocka_unit_test_setup(test_delivered_once, start),
		cmocka_unit_test_setup(test_each_channel_has_its_own_marks, start),
		cmocka_unit_test_setup(test_down_is_critical_while_it_is_missed, start),
		cmocka_unit_test_setup(test_blocked_failover_is_sent_once_and_ends, start),
		cmocka_unit_test_setup(test_blocked_standby_is_no_alarm_when_another_is_elected, start),
		cmocka_unit_test_setup(test_least_severity, start),
		cmocka_unit_test_setup(test_critical_channel_hears_of_a_missed_outage, start),
		cmocka_unit_test_setup(test_who_heard_of_no_leader_hears_of_the_next, start),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
