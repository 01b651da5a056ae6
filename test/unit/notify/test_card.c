/*
 * test_card.c: what people read: words in both languages, colours, times, and nothing foreign that acts (ops/card).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "notify/pure/amount.h"
#include "notify/pure/card.h"
#include "status/pure/readiness.h"
#include "common/pure/text.h"
#include "test/unit/support/sample.h"
#include "test/unit/support/events.h"

static HaConfig config;
static HaEventRecord record;
static HaClusterEvent event;
static HaCardContext context;
static HaCard card;

static int
start(void **state)
{
	(void) state;
	sample_config(&config);
	memset(&record, 0, sizeof(record));
	record.key = (HaEventKey){2, 5, 17, INT64_C(1795343467123000)}; /* 2026-11-22 10:31:07.123 UTC */
	record.term = 8;
	record.kind = HA_NOTE_OPENED;
	event = (HaClusterEvent){.kind = HA_CLUSTER_EVENT_FAILOVER,
							 .severity = HA_SEVERITY_WARNING,
							 .record = &record,
							 .previous = 1};
	context = (HaCardContext){HA_LANGUAGE_EN, "prod", &config, 2, record.key.wall_us + 1000000, 8 * 3600};
	return 0;
}

static void
test_english(void **state)
{
	char text[2048];

	(void) state;
	ha_card_make(&card, &event, &context);
	assert_int_equal(card.colour, HA_CARD_ORANGE);
	ha_card_text(&card, 0, text, sizeof(text));
	assert_string_equal(
		text,
		"\U0001F7E0 warning: n1 is down, n2 took over: repair n1 [prod, pg_haops]\n"
		"n1 failed, was stopped or is unreachable. n2 now accepts writes. Start n1 again; it will rejoin automatically."
		" Until this member is back, another failure would not trigger a failover.\n"
		"Time: 2026-11-22 18:31:07 +08:00\n"
		"Run: pg_haops status\n"
		"event 2/5/17, sent by n2");
}

static void
test_chinese(void **state)
{
	char text[2048];

	(void) state;
	context.language = HA_LANGUAGE_ZH;
	ha_card_make(&card, &event, &context);
	ha_card_text(&card, 0, text, sizeof(text));
	assert_string_equal(text,
						"\U0001F7E0 警告：n1 已宕机，n2 已接管：请修复 n1 [prod, pg_haops]\n"
						"n1 发生故障、被停止或失联。n2 已开始接受写入。"
						"请启动 n1，启动后会自动重新加入集群。"
						"该成员恢复之前，再次发生故障将无法自动切换。\n"
						"时间: 2026-11-22 18:31:07 +08:00\n"
						"执行: pg_haops status --language zh\n"
						"事件 2/5/17，由 n2 发送");
}

/* Every kind has words in both languages, the keyword in its title, and nothing left of a placeholder. */
static void
test_all_kinds(void **state)
{
	(void) state;
	for (int kind = 0; kind < HA_CLUSTER_EVENT_COUNT; kind++)
		for (int language = 0; language < 2; language++)
		{
			char text[2048];

			event.kind = (HaClusterEventKind) kind;
			context.language = (HaLanguage) language;
			ha_card_make(&card, &event, &context);
			assert_non_null(strstr(card.title, " [prod, pg_haops]"));
			assert_true(strlen(card.sentence) > 0);
			ha_card_text(&card, 0, text, sizeof(text));
			assert_null(strchr(text, '%'));
		}
}

static void
test_blocked_failover(void **state)
{
	(void) state;
	event.kind = HA_CLUSTER_EVENT_NO_LEADER;
	record.kind = HA_NOTE_FAILOVER_BLOCKED;
	record.member = 1;
	record.value = 86 << 20;
	for (int language = 0; language < 2; language++)
	{
		context.language = (HaLanguage) language;
		ha_card_make(&card, &event, &context);
		assert_non_null(strstr(card.sentence, language == HA_LANGUAGE_ZH ? "请启动 n1" : "Start n1"));
		assert_non_null(strstr(card.sentence, "pg_haops failover --force"));
		assert_non_null(strstr(card.sentence, "86 MB"));
	}
}

static void
test_member_that_is_cut_off_claims_no_outage(void **state)
{
	(void) state;
	event.kind = HA_CLUSTER_EVENT_NO_LEADER;
	record.kind = HA_NOTE_LEADER_LOST;
	context.language = HA_LANGUAGE_EN;
	event.unheard = ha_set_of(1);
	ha_card_make(&card, &event, &context);
	assert_non_null(strstr(card.title, "the cluster does not accept writes"));
	event.unheard = ha_set_of(1) | ha_set_of(3);
	ha_card_make(&card, &event, &context);
	assert_non_null(strstr(card.title, "writes may have stopped"));
}

static void
test_discarded_commits(void **state)
{
	HaNotification notification;

	(void) state;
	record.kind = HA_EVENT_KIND_SERVER;
	set_stored_text(&record,
					"WAL from 0/1 to 0/2 on timeline 1 was discarded, with 19124 commits; it is kept in /a/lost/1");
	assert_true(ha_cluster_event_of((HaEventLog){1, &record, NULL}, 0, &event));
	for (int language = 0; language < 2; language++)
	{
		context.language = (HaLanguage) language;
		ha_card_make(&card, &event, &context);
		assert_int_equal(card.colour, HA_CARD_RED);
		assert_non_null(
			strstr(card.title, language == HA_LANGUAGE_ZH ? "n2 上的 19124 个提交" : "19124 commits on n2"));
		assert_non_null(strstr(card.detail, language == HA_LANGUAGE_ZH ? "已保留在 /a/lost/1" : "saved in /a/lost/1"));
		assert_int_equal(strcmp(card.field[card.field_count - 1].value, "docs/zh-CN/troubleshooting.md") == 0,
						 language == HA_LANGUAGE_ZH);
		ha_notification_of_event(&notification, &event, &context);
		assert_non_null(strstr(notification.description, "/a/lost/1"));
	}
}

static void
test_colours(void **state)
{
	(void) state;
	event.severity = HA_SEVERITY_CRITICAL;
	ha_card_make(&card, &event, &context);
	assert_int_equal(card.colour, HA_CARD_RED);
	event.severity = HA_SEVERITY_INFO;
	ha_card_make(&card, &event, &context);
	assert_int_equal(card.colour, HA_CARD_BLUE);
	event.mended = true;
	ha_card_make(&card, &event, &context);
	assert_int_equal(card.colour, HA_CARD_GREEN);
}

static void
test_reason_in_chinese(void **state)
{
	(void) state;
	event.kind = HA_CLUSTER_EVENT_UNREADY;
	record = HA_EVENT_WITH(HA_READINESS_NO_MAJORITY, HA_EV_NOT_READY);
	ha_card_make(&card, &event, &context);
	assert_string_equal(card.detail, ha_readiness_text(HA_READINESS_NO_MAJORITY, HA_LANGUAGE_EN));
	context.language = HA_LANGUAGE_ZH;
	ha_card_make(&card, &event, &context);
	assert_string_equal(card.detail, ha_readiness_text(HA_READINESS_NO_MAJORITY, HA_LANGUAGE_ZH));
}

static void
test_late(void **state)
{
	char text[2048];

	(void) state;
	context.wall_us = record.key.wall_us + INT64_C(600) * 1000 * 1000;
	ha_card_make(&card, &event, &context);
	ha_card_text(&card, 0, text, sizeof(text));
	assert_non_null(strstr(text, "18:31:07 +08:00 (delivered late, at 2026-11-22 18:41:07 +08:00)"));
}

static void
test_unknown_members(void **state)
{
	(void) state;
	context.config = NULL;
	context.cluster = "";
	ha_card_make(&card, &event, &context);
	assert_string_equal(card.title,
						"\U0001F7E0 warning: member 1 is down, member 2 took over: repair member 1 [pg_haops]");
}

/* What comes from events makes no mention, no link and no second line. */
static void
test_foreign(void **state)
{
	char text[2048];

	(void) state;
	event.kind = HA_CLUSTER_EVENT_TROUBLE;
	snprintf(record.text, sizeof(record.text), "<at user_id=\"all\">all</at>\n](javascript:x) \x1b[31m");
	ha_card_make(&card, &event, &context);
	assert_null(strchr(card.detail, '\n'));
	assert_null(strchr(card.detail, '\x1b'));
	ha_card_text(&card, 0, text, sizeof(text));
	assert_null(strchr(text, '<'));
	assert_non_null(strstr(text,
						   "\xEF\xBC\x9C"
						   "at user_id"));
}

/* The longest of everything is cut on a boundary and fits. */
static void
test_longest(void **state)
{
	char text[100];
	char cluster[600];

	(void) state;
	memset(cluster, 0, sizeof(cluster));
	for (size_t i = 0; i + 4 < sizeof(cluster); i += 3)
		memcpy(cluster + i, "中", 3);
	memset(record.text, 'x', sizeof(record.text) - 1);
	event.kind = HA_CLUSTER_EVENT_TROUBLE;
	context.cluster = cluster;
	ha_card_make(&card, &event, &context);
	ha_card_text(&card, 0, text, sizeof(text));
	for (size_t at = 0; text[at] != '\0'; at += ha_text_char_bytes(text + at, strlen(text + at)))
		assert_int_not_equal(ha_text_char_bytes(text + at, strlen(text + at)), 0);
	assert_true(strlen(card.title) < sizeof(card.title));
}

static void
test_times(void **state)
{
	static const struct
	{
		int64_t wall_us;
		int offset_s;
		const char *text;
	} cases[] = {
		{0, 0, "1970-01-01 00:00:00.000 +00:00"},
		{-1000, 0, "1969-12-31 23:59:59.999 +00:00"},
		{INT64_C(951782400) * 1000000, 0, "2000-02-29 00:00:00.000 +00:00"},
		{INT64_C(4107542400) * 1000000, 0, "2100-03-01 00:00:00.000 +00:00"},
		{INT64_C(1798761599999000), -12600, "2026-12-31 20:29:59.999 -03:30"},
		{INT64_C(1798761600000000), 19800, "2027-01-01 05:30:00.000 +05:30"},
	};

	(void) state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
	{
		char text[48];

		ha_card_time(cases[i].wall_us, cases[i].offset_s, text, sizeof(text));
		assert_string_equal(text, cases[i].text);
	}
}

static void
test_amounts(void **state)
{
	static const struct
	{
		double value;
		const char *unit;
		const char *text[2];
	} cases[] = {
		{94371840, "bytes", {"90 MB", "90 MB"}},
		{1610612736, "bytes", {"1.5 GB", "1.5 GB"}},
		{7500, "seconds", {"2 h 5 min", "2 小时 5 分钟"}},
		{-60.9, "seconds", {"-1 min", "-1 分钟"}},
		{93.04, "percent", {"93 %", "93 %"}},
		{1234567890, "count", {"1.2 billion", "12 亿"}},
		{1e300, "seconds", {"1e+300", "1e+300"}},
	};

	(void) state;
	for (size_t i = 0; i < 2 * sizeof(cases) / sizeof(cases[0]); i++)
	{
		char bytes[32];
		HaText text = ha_text(bytes, sizeof(bytes));

		ha_amount_add(&text, cases[i / 2].value, ha_amount_unit(cases[i / 2].unit), (HaLanguage) (i % 2));
		assert_string_equal(bytes, cases[i / 2].text[i % 2]);
	}
}

static void
test_words_of_others(void **state)
{
	(void) state;
	event.kind = HA_CLUSTER_EVENT_HOOK_FAILED;
	record.kind = HA_EVENT_KIND_HOOK;
	set_stored_text(&record, "hook promote ended with status 1 after 2 ms: token=secret");
	ha_card_make(&card, &event, &context);
	assert_string_equal(card.detail, "hook promote exited with code 1 after 2 ms");

	event.kind = HA_CLUSTER_EVENT_TROUBLE;
	record.kind = HA_EVENT_KIND_SERVER;
	set_stored_text(&record, "it leads, and may lock clients out: alerts can't be kept. Run: x");
	ha_card_make(&card, &event, &context);
	assert_non_null(strstr(card.title, "may be refused"));
	assert_null(strstr(card.detail, "Run:"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_words_of_others, start),
		cmocka_unit_test_setup(test_english, start),
		cmocka_unit_test_setup(test_chinese, start),
		cmocka_unit_test_setup(test_all_kinds, start),
		cmocka_unit_test_setup(test_blocked_failover, start),
		cmocka_unit_test_setup(test_member_that_is_cut_off_claims_no_outage, start),
		cmocka_unit_test_setup(test_discarded_commits, start),
		cmocka_unit_test_setup(test_colours, start),
		cmocka_unit_test_setup(test_reason_in_chinese, start),
		cmocka_unit_test_setup(test_late, start),
		cmocka_unit_test_setup(test_unknown_members, start),
		cmocka_unit_test_setup(test_foreign, start),
		cmocka_unit_test_setup(test_longest, start),
		cmocka_unit_test(test_times),
		cmocka_unit_test(test_amounts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
