/*
 * test_notifier.c: what the sender worker and its helper say to each other arrives as it was, or not at all
 * (io/notifier).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "common/helper.h"
#include "notify/notifier.h"
#include "test/unit/support/sample.h"

static uint8_t bytes[HA_HELPER_MESSAGE_MAX];
static HaNotifierRequest request, request_read;
static HaNotifierAnswer answer, answer_read;

/* The longest request that there can be. */
static size_t
put_largest_request(void)
{
	static char json[65536];

	memset(&request, 0, sizeof(request));
	request.number = 7;
	request.work = HA_NOTIFIER_EVENTS;
	memset(request.directory, 'd', sizeof(request.directory) - 1);
	memset(request.channel, 'c', sizeof(request.channel) - 1);
	request.plain = true;
	request.language = HA_LANGUAGE_ZH;
	request.sender = 3;
	request.utc_offset_s = -3600;
	request.has_config = true;
	sample_config_largest(&request.config);
	request.event_count = HA_NOTIFICATIONS_MAX;
	for (uint32_t i = 0; i < request.event_count; i++)
	{
		HaEventRecord *record = &request.record[i];

		record->key = (HaEventKey){2, 12, i + 1, 1700000000000000 + i};
		record->kind = HA_NOTE_OPENED;
		memset(record->text, 't', sizeof(record->text) - 1);
		request.event[i] = (HaClusterEvent){.kind = HA_CLUSTER_EVENT_FAILOVER,
											.severity = HA_SEVERITY_WARNING,
											.record = record,
											.previous = 1};
	}
	memset(json, 'j', sizeof(json));
	request.json = json;
	request.json_bytes = sizeof(json) - 1;
	return ha_notifier_put_request(bytes, sizeof(bytes), &request);
}

static void
test_request(void **state)
{
	size_t size = put_largest_request();

	(void) state;
	assert_true(size > 0);
	assert_true(ha_notifier_get_request(bytes, size, &request_read));
	assert_int_equal(request_read.number, 7);
	assert_int_equal(request_read.work, HA_NOTIFIER_EVENTS);
	assert_string_equal(request_read.directory, request.directory);
	assert_string_equal(request_read.channel, request.channel);
	assert_true(request_read.plain);
	assert_int_equal(request_read.language, HA_LANGUAGE_ZH);
	assert_int_equal(request_read.sender, 3);
	assert_int_equal(request_read.utc_offset_s, -3600);
	assert_string_equal(request_read.config.member[0].name, request.config.member[0].name);
	assert_int_equal(request_read.event_count, HA_NOTIFICATIONS_MAX);
	assert_memory_equal(request_read.record, request.record, sizeof(request.record));
	assert_int_equal(request_read.event[5].kind, HA_CLUSTER_EVENT_FAILOVER);
	assert_int_equal(request_read.event[5].previous, 1);
	assert_ptr_equal(request_read.event[5].record, &request_read.record[5]);
	assert_int_equal(request_read.json_bytes, request.json_bytes);
	assert_memory_equal(request_read.json, request.json, request.json_bytes);
}

static size_t
put_answer(void)
{
	memset(&answer, 0, sizeof(answer));
	answer.number = 8;
	answer.verdict = HA_VERDICT_THROTTLE;
	answer.told = 3;
	answer.retry_after_s = 60;
	memcpy(answer.reason, "busy", 5);
	answer.channel_count = HA_CHANNELS_MAX;
	for (uint32_t i = 0; i < HA_CHANNELS_MAX; i++)
		answer.channel[i] = (HaNotifierChannel){.name = "ops",
												.usable = i != 1,
												.wrong = "no",
												.version = i,
												.type = HA_CHANNEL_MAIL,
												.severity = (HaSeverity) (HA_SEVERITY_CRITICAL + 1),
												.resolved = true,
												.fallback = "spare",
												.fallback_after_s = 60,
												.heartbeat_s = 5};
	return ha_notifier_put_answer(bytes, sizeof(bytes), &answer);
}

static void
test_answer(void **state)
{
	size_t size = put_answer();

	(void) state;
	assert_true(size > 0);
	assert_true(ha_notifier_get_answer(bytes, size, &answer_read));
	assert_int_equal(answer_read.number, 8);
	assert_int_equal(answer_read.verdict, HA_VERDICT_THROTTLE);
	assert_int_equal(answer_read.told, 3);
	assert_int_equal(answer_read.retry_after_s, 60);
	assert_string_equal(answer_read.reason, "busy");
	assert_int_equal(answer_read.channel_count, HA_CHANNELS_MAX);
	assert_memory_equal(answer_read.channel, answer.channel, sizeof(answer.channel));
}

/* A part of a message, a longer one, and one of another layout are none. */
static void
test_others_are_refused(void **state)
{
	size_t size = put_largest_request();

	(void) state;
	for (size_t part = 0; part < size; part += part < 200 ? 1 : 997)
		assert_false(ha_notifier_get_request(bytes, part, &request_read));
	assert_false(ha_notifier_get_request(bytes, size + 1, &request_read));
	bytes[0]++;
	assert_false(ha_notifier_get_request(bytes, size, &request_read));
	size = put_answer();
	for (size_t part = 0; part < size; part++)
		assert_false(ha_notifier_get_answer(bytes, part, &answer_read));
	assert_false(ha_notifier_get_answer(bytes, size + 1, &answer_read));
	bytes[0]++;
	assert_false(ha_notifier_get_answer(bytes, size, &answer_read));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_request),
		cmocka_unit_test(test_answer),
		cmocka_unit_test(test_others_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
