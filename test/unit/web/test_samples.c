/*
 * test_samples.c: sheets and their metrics (ops/sheet, ops/sampling, ops/sheet_metric), and trends (ops/trend).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "web/pure/sheet_metric.h"
#include "web/pure/trend.h"

#define S (1000 * HA_US_PER_MS)

static HaSheet sheet[HA_SAMPLE_COUNT];
static HaSheet *const sizes = &sheet[HA_SAMPLE_SIZE];
static char bytes[256 * 1024];

static int
start(void **state)
{
	(void) state;
	memset(sheet, 0, sizeof(sheet));
	sizes->taken_us = S;
	sizes->next_us = 61 * S;
	ha_sheet_begin(sizes, 2);
	return 0;
}

static void
add(const char *name, const char *value)
{
	ha_sheet_add(sizes, (const char *const[]){name, value});
}

static void
write_at(HaUs now_us, size_t size)
{
	HaText text = ha_text(bytes, size);

	ha_sheet_metric_write(sheet, now_us, &text);
	assert_false(text.cut);
}

static void
labels_are_valid_and_differ(void **state)
{
	(void) state;
	add("a\xFF", "1");
	add("a\\xFF", "2");
	add("\"\n\\", "3");
	add("\xE8\xA1\xA8", "4");
	add("unknown", NULL);
	write_at(2 * S, sizeof(bytes));
	assert_non_null(strstr(bytes,
						   " gauge\npg_database_size_bytes{datname=\"a\\\\xFF\"} 1\n"
						   "pg_database_size_bytes{datname=\"a\\\\\\\\xFF\"} 2\n"
						   "pg_database_size_bytes{datname=\"\\\"\\\\n\\\\\\\\\"} 3\n"
						   "pg_database_size_bytes{datname=\"\xE8\xA1\xA8\"} 4\n#"));
}

static void
what_has_no_room_is_counted(void **state)
{
	(void) state;
	for (int i = 0; i < HA_SHEET_BYTES / 4 + 5; i++)
		add("a", "1");
	assert_int_equal(sizes->dropped, 5);
	write_at(2 * S, 17 * 1024);
	assert_non_null(strstr(bytes, "\"} 1\n# HELP pg_up"));
	assert_non_null(strstr(bytes, "\nhaops_series_dropped 327"));
}

static void
small_samples_get_room_first(void **state)
{
	HaSheet *databases = &sheet[HA_SAMPLE_DATABASE_AGE];

	(void) state;
	*databases = *sizes;
	ha_sheet_begin(databases, 4);
	for (int i = 0; i < 1000; i++)
		ha_sheet_add(databases, (const char *const[]){"a", "1", "1", "1"});
	add("a", "1");
	write_at(2 * S, 20 * 1024);
	assert_non_null(strstr(bytes, "pg_database_size_bytes{"));
}

static void
an_overdue_sample_gives_its_age_only(void **state)
{
	(void) state;
	add("a", "1");
	write_at(101 * S, sizeof(bytes));
	assert_null(strstr(bytes, "pg_database_size_bytes"));
	assert_non_null(strstr(bytes, "{sample=\"size\"} 100.000\n"));
	assert_non_null(strstr(bytes, "\npg_up 0\n"));
}

static void
every_query_fits_and_no_name_comes_twice(void **state)
{
	HaText all = ha_text(bytes, sizeof(bytes));

	(void) state;
	for (int id = 0; id < HA_SAMPLE_COUNT; id++)
	{
		char query[HA_SAMPLING_QUERY_SIZE];
		HaText text = ha_text(query, sizeof(query));
		const HaColumn *column = ha_sampling[id].column;

		if (ha_sampling[id].from != NULL)
			ha_sampling_query(&ha_sampling[id], 17, &text);
		assert_false(text.cut);
		for (; column->name != NULL; column++)
		{
			text = ha_text(query, sizeof(query));
			ha_text_format(&text, " %s ", column->name);
			assert_true(column->help == NULL || strstr(bytes, query) == NULL);
			ha_text_add(&all, query);
		}
		assert_true(column - ha_sampling[id].column <= HA_SHEET_COLUMNS_MAX);
	}
}

static void
a_trend_covers_six_hours_and_keeps_peaks(void **state)
{
	static HaTrend trend;
	double peak = 0;

	(void) state;
	for (int64_t second = 0; second < 86400; second++)
		ha_trend_add(&trend, second, second == 80000 ? 500 : 1);
	assert_in_range(86400 - trend.from_s, 6 * 3600, 7 * 3600);
	for (uint32_t i = 0; i < trend.count; i++)
		peak += trend.peak[i] - 1;
	assert_int_equal(peak, 499);
	ha_trend_add(&trend, 5, 1);
	assert_int_equal(trend.count, 1);
	ha_trend_add(&trend, 7, 1);
	assert_true(trend.peak[1] < 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(labels_are_valid_and_differ, start),
		cmocka_unit_test_setup(what_has_no_room_is_counted, start),
		cmocka_unit_test_setup(small_samples_get_room_first, start),
		cmocka_unit_test_setup(an_overdue_sample_gives_its_age_only, start),
		cmocka_unit_test(every_query_fits_and_no_name_comes_twice),
		cmocka_unit_test(a_trend_covers_six_hours_and_keeps_peaks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
