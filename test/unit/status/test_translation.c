/*
 * test_translation.c: messages that exist only as English text are translated by their formats.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "status/pure/event_catalog.h"
#include "status/pure/translation.h"

#define assert_chinese(english, chinese) assert_string_equal(ha_translated(english, HA_LANGUAGE_ZH).text, chinese)

static void
test_arguments(void **state)
{
	(void) state;
	assert_chinese("allow n1 to connect to port 7000 of db2", "请允许 n1 访问 db2 的 7000 端口");
	assert_chinese("allow n1 to connect to port x of db2", "allow n1 to connect to port x of db2");
	assert_chinese("12 MB are free for the data directory", "剩余空间 12 MB（数据目录）");
	assert_string_equal(ha_translated("hot_standby is off", HA_LANGUAGE_EN).text, "hot_standby is off");
}

static void
test_names_stay(void **state)
{
	(void) state;
	assert_chinese("n2 needs a restart to apply recovery_min_apply_delay",
				   "n2 需要重启才能使 recovery_min_apply_delay 生效");
	assert_chinese("n2: its disk is full", "n2: 磁盘已满");
	assert_chinese("\"the data directory\" is not readable, so pg_rewind would fail with this member as its source",
				   "无法读取 \"the data directory\"，以本节点为源的 pg_rewind 会失败");
}

static void
test_parts(void **state)
{
	(void) state;
	assert_chinese("replication login to n2 failed: Connection refused", "复制角色无法登录 n2：连接被拒绝");
	assert_chinese("hot_standby is off; wal_level is minimal", "hot_standby 已关闭；wal_level 为 minimal");
	assert_chinese("hot_standby is off; there are more differences", "hot_standby 已关闭；还有其他差异");
	assert_chinese("n1: start the server; if it stopped unexpectedly or does not start, see its log",
				   "n1: 启动服务器；如果是意外停止或无法启动，请查看日志");
	assert_chinese("could not replace the contents of \"a\": could not remove \"a/b\": Permission denied",
				   "无法替换 \"a\" 的内容：无法删除 \"a/b\"：权限不足");
	assert_chinese("FATAL: unknown; 100%s %1 unknown", "FATAL: unknown; 100%s %1 unknown");
	assert_chinese("", "");
}

/* The stored form of an event cuts a long reason, which is still recognized by its beginning. */
static void
test_reason_of_an_event(void **state)
{
	char reason[512];
	HaEventRecord record = HA_EVENT(HA_EV_NEEDS_CLONE, "hot_standby is off");

	(void) state;
	assert_string_equal(ha_event_message(&record, HA_LANGUAGE_ZH).text, "需要重新克隆：hot_standby 已关闭");
	snprintf(reason, sizeof(reason), "the collation version on %0180d differs from the one that built the indexes", 0);
	record = HA_EVENT(HA_EV_NEEDS_CLONE, reason);
	assert_non_null(strstr(ha_event_message(&record, HA_LANGUAGE_ZH).text, "的排序规则版本与数据库 ... 建索引时"));
	record = HA_EVENT(HA_EV_HOOK_NOT_STARTED, "promote", "hot_standby is off");
	assert_non_null(strstr(ha_event_message(&record, HA_LANGUAGE_ZH).text, "hot_standby is off"));
}

/* Prints a format with 7 for each of its arguments. */
static void
print_sample(const char *format, char *sample)
{
	for (; *format != '\0'; format++)
	{
		bool is_conversion = format[0] == '%' && format[1] != '%';

		if (*format == '%')
			format += 1 + strspn(format + 1, "0123456789.*-+ hlzj");
		*sample++ = (char) (is_conversion ? '7' : *format);
	}
	*sample = '\0';
}

/* This fails for a row that another one hides, and for a format that the matching does not understand. */
static void
test_every_row_is_found(void **state)
{
	int rows = 0;

	(void) state;
	for (const HaTranslation *const *list = ha_translations; *list != NULL; list++)
	{
		for (const HaTranslation *row = *list; row->english != NULL; row++, rows++)
		{
			char sample[HA_TRANSLATION_SIZE];
			char expected[HA_TRANSLATION_SIZE];
			char found[HA_TRANSLATION_SIZE];
			HaText text = ha_text(expected, sizeof(expected));
			char *to = found;
			HaTranslated translated;

			/* Adjacent arguments cannot be told apart, so they are left out of the comparison. */
			print_sample(row->english, sample);
			ha_pattern_expand(&text, row->chinese, (HaArgs){NULL});
			translated = ha_translated(sample, HA_LANGUAGE_ZH);
			for (const char *from = translated.text; *from != '\0'; from++)
			{
				if (*from != '7')
					*to++ = *from;
			}
			*to = '\0';
			if (strchr(row->chinese, '7') == NULL)
				assert_string_equal(found, expected);
			assert_string_not_equal(translated.text, sample);
		}
	}
	assert_true(rows > 500);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_arguments),
		cmocka_unit_test(test_names_stay),
		cmocka_unit_test(test_parts),
		cmocka_unit_test(test_reason_of_an_event),
		cmocka_unit_test(test_every_row_is_found),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
