/*
 * test_event_catalog.c: the catalog of events, and the decoder of their stored form.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "status/pure/cluster_event.h"
#include "status/pure/event_decode.h"
#include "status/pure/glossary.h"
#include "status/pure/readiness.h"
#include "status/pure/verdict.h"

static bool
has_chinese(const char *text)
{
	while (*text != '\0' && (unsigned char) *text < 0x80)
		text++;
	return *text != '\0';
}

static void
check_row(HaEventCode code, uint32_t detail)
{
	bool hook = ha_event_type(code)->kind == HA_EVENT_KIND_HOOK;
	HaEventRecord made = HA_EVENT_WITH(detail, code, "11", "22", "33", hook ? ": output" : "44", "55", "66", "77",
									   "88");
	HaEventRecord read = ha_event_from_text(made.kind, made.severity, made.text);
	HaEventText chinese = ha_event_message(&made, HA_LANGUAGE_ZH);

	assert_string_equal(ha_event_type(read.code)->name, ha_event_type(code)->name);
	assert_memory_equal(read.arg, made.arg, sizeof(made.arg));
	assert_string_equal(ha_event_message(&read, HA_LANGUAGE_ZH).text, chinese.text);
	assert_true(has_chinese(chinese.text));
	assert_null(strpbrk(chinese.text, "%#$|"));
	assert_true(has_chinese(ha_glossary_translate(ha_event_name(made.kind), HA_LANGUAGE_ZH)));
	for (const char *at = ha_event_type(code)->chinese; *at != '\0'; at++)
		assert_true(ha_pattern_arg(at) == 0 || made.arg[ha_pattern_arg(at) - 1].length > 0);
}

/* Fails for a row that an earlier one shadows, or whose Chinese has an argument that is not stored. */
static void
test_every_row(void **state)
{
	HaEventText pattern;

	(void) state;
	for (HaEventCode code = 1; code < HA_EV_COUNT; code++)
		for (uint32_t detail = 0; detail < (ha_event_type(code)->detail != NULL ? HA_EVENT_DETAILS_MAX : 1); detail++)
			if (ha_event_stored_pattern(code, detail, &pattern))
				check_row(code, detail);
	for (HaVerdictCode code = 0; code < HA_VERDICT_COUNT; code++)
		assert_true(has_chinese(ha_glossary_translate(ha_verdict_word(code), HA_LANGUAGE_ZH)));
}

/* Other releases depend on numbers and stored forms. If this fails, append the new row, or give the row `.stored`. */
static void
test_released_rows_stay(void **state)
{
	uint32_t hash = 0;

	(void) state;
	for (HaEventCode code = 1; code <= HA_EV_DRILL_PASSED; code++)
	{
		const HaEventType *type = ha_event_type(code);

		for (const char *at = type->stored != NULL ? type->stored : type->english; *at != '\0'; at++)
			hash = hash * 31 + (uint32_t) *at;
	}
	assert_int_equal(hash, 0xF8CC0508);
}

static uint32_t
hash_details(uint32_t hash, HaEventCode code, uint32_t first, uint32_t last)
{
	HaEventText pattern;

	for (uint32_t detail = first; detail <= last; detail++)
	{
		if (!ha_event_stored_pattern(code, detail, &pattern))
			continue;
		for (const char *at = pattern.text; *at != '\0'; at++)
			hash = hash * 31 + (uint32_t) *at;
	}
	return hash;
}

/* The hash is that of release 1.1. If this fails, add the old text of the reworded detail to event_stored.c. */
static void
test_released_details_stay(void **state)
{
	uint32_t hash = hash_details(0, HA_EV_ROLE, 0, HA_EVENT_DETAILS_MAX - 1);

	(void) state;
	hash = hash_details(hash, HA_EV_NOT_READY, 0, HA_READINESS_NO_ETCD);
	hash = hash_details(hash, HA_EV_STUCK, 0, 21); /* That release has stored no block with the number 22. */
	hash = hash_details(hash, HA_EV_STUCK, 23, 24);
	hash = hash_details(hash, HA_EV_STUCK, HA_STALL_WAL, HA_STALL_LOG);
	hash = hash_details(hash, HA_EV_DISCARDED, 0, HA_WAL_KEPT_AT_PATH);
	assert_int_equal(hash, 0xEFB7E10B);
}

static void
test_reworded(void **state)
{
	HaEventRecord record = HA_EVENT(HA_EV_HEALTH_BACK);

	(void) state;
	assert_string_equal(record.text, "its health checks fail no more");
	assert_string_equal(ha_event_message(&record, HA_LANGUAGE_EN).text, "health checks are answered again");
}

static void
test_discarded_commits_of_old_members(void **state)
{
	static const char *const ends[] = {"an unknown number of commits; it is kept in lost/1-0",
									   "0 commits; there was no room to keep it", "1 commit; it is kept in lost/1-0"};

	(void) state;
	for (int i = 0; i < 3; i++)
	{
		HaEventRecord record = {.kind = HA_EVENT_KIND_SERVER};

		snprintf(record.text, sizeof(record.text), "WAL from 0/A0 to 0/B0 on timeline 1 was discarded, with %s",
				 ends[i]);
		ha_event_decode(&record);
		assert_int_not_equal(record.code, HA_EV_UNKNOWN);
		assert_int_equal(ha_cluster_event_discarded_commits(&record), i - 1);
	}
}

/* When the cut falls into the literal after the reason, the decoder takes what is left of it for part of the reason. */
static void
test_cut_anywhere(void **state)
{
	static const char literal[] = "; tried again in ";
	char why[300] = "";

	(void) state;
	for (size_t length = 0; length < sizeof(why) - 1; why[length++] = 'x')
	{
		HaEventRecord made = HA_EVENT(HA_EV_CANT_REJOIN, why, "60");
		HaEventRecord read = ha_event_from_text(made.kind, made.severity, made.text);
		const char *reason = made.text + made.arg[0].start;
		bool literal_cut = strlen(reason + made.arg[0].length) < strlen(literal);

		assert_int_equal(read.code, HA_EV_CANT_REJOIN);
		assert_int_equal(strspn(reason, "x"), made.arg[0].length);
		assert_string_equal(ha_event_arg(&read, 1).text, literal_cut ? reason : ha_event_arg(&made, 1).text);
		assert_non_null(strstr(ha_event_message(&read, HA_LANGUAGE_EN).text, ha_event_arg(&made, 1).text));
	}
}

static void
test_hook_output_stays_out(void **state)
{
	HaEventRecord record =
		ha_event_from_text(HA_EVENT_KIND_HOOK, HA_SEVERITY_WARNING,
						   "hook promote was ended by signal 9: secret ended with status 1 after 2 ms");

	(void) state;
	assert_string_equal(ha_event_brief(&record, HA_LANGUAGE_ZH).text, "钩子 promote 被信号 9 终止");
	record = ha_event_from_text(HA_EVENT_KIND_HOOK, HA_SEVERITY_WARNING, "of a newer release: secret");
	assert_null(strstr(ha_event_brief(&record, HA_LANGUAGE_EN).text, "secret"));
}

/* False if the receiver refuses it. */
static bool
transmit(HaEventRecord *record)
{
	static HaEventBatch batch;
	uint8_t bytes[1024];
	HaWriter writer = ha_writer(bytes, sizeof(bytes));
	HaReader reader = ha_reader(bytes, 0);

	record->key = (HaEventKey){1, 1, 1, 1};
	batch.count = 1;
	batch.record[0] = *record;
	ha_put_event_batch(&writer, &batch);
	reader.size = writer.used;
	ha_get_event_batch(&reader, &batch);
	*record = batch.record[0];
	return ha_reader_done(&reader);
}

static void
test_transmission(void **state)
{
	HaEventRecord record = HA_EVENT(HA_EV_MEMBER_SILENT, "n3", "7");

	(void) state;
	assert_true(transmit(&record));
	assert_true(record.code == HA_EV_MEMBER_SILENT && ha_event_number(&record, 2) == 7);
	record.code = HA_EV_UNKNOWN; /* as from a witness */
	assert_true(transmit(&record));
	assert_int_equal(record.code, HA_EV_UNKNOWN);
	ha_event_decode(&record);
	assert_true(record.code == HA_EV_MEMBER_SILENT && ha_event_arg_is(&record, 1, "n3"));
	record.arg[0].length = 200;
	assert_false(transmit(&record));
}

static void
test_newer_release(void **state)
{
	HaEventRecord records[] = {{.kind = HA_EVENT_KIND_SERVER, .code = 9999, .text = "new"},
							   {.kind = HA_EVENT_KIND_READINESS, .code = HA_EV_NOT_READY, .detail = 99, .text = "new"}};

	(void) state;
	for (int i = 0; i < 2; i++)
	{
		ha_event_decode(&records[i]);
		assert_int_equal(records[i].code, HA_EV_UNKNOWN);
		assert_string_equal(ha_event_message(&records[i], HA_LANGUAGE_EN).text, "new");
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_row),
		cmocka_unit_test(test_released_rows_stay),
		cmocka_unit_test(test_released_details_stay),
		cmocka_unit_test(test_reworded),
		cmocka_unit_test(test_discarded_commits_of_old_members),
		cmocka_unit_test(test_cut_anywhere),
		cmocka_unit_test(test_hook_output_stays_out),
		cmocka_unit_test(test_transmission),
		cmocka_unit_test(test_newer_release),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
