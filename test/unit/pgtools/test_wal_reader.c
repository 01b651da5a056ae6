/*
 * test_wal_reader.c: the end of what was received is told from damage, at every byte (ops/wal_reader).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "pgtools/pure/wal_reader.h"
#include "common/pure/checksum.h"

#define SEGMENT (1u << 20)
#define PAGE 1024u
#define SYSTEM 77

static uint8_t wal[2 * SEGMENT];
static bool counts[2 * SEGMENT]; /* the byte is a record's */
static uint64_t at, previous;	 /* WAL begins at position SEGMENT */
static HaWalReader reader;

static void
put_page(uint32_t remaining)
{
	const uint64_t head[] = {0xD110 | (uint64_t) ((remaining > 0) | (at % SEGMENT == 0) << 1) << 16 | UINT64_C(1) << 32,
							 SEGMENT + at, remaining, SYSTEM, SEGMENT | (uint64_t) PAGE << 32};
	size_t bytes = at % SEGMENT == 0 ? 40 : 24;

	memcpy(wal + at, head, bytes);
	at += bytes;
}

/* A commit at this many microseconds after the year 2000. */
static void
put_commit(uint32_t total, int64_t time_us)
{
	uint8_t *record = calloc(1, total + 20);
	uint32_t crc;

	if (at % PAGE == 0)
		put_page(0);
	memcpy(record, &total, 4);
	memcpy(record + 8, &previous, 8);
	record[17] = 1;
	record[24] = 255;
	memcpy(record + 26, &time_us, 8);
	memcpy(record + total, record, 20);
	crc = ha_checksum_crc32c(record + 24, total - 4);
	memcpy(record + 20, &crc, 4);
	previous = SEGMENT + at;
	for (uint32_t i = 0; i < total; i++)
	{
		if (at % PAGE == 0)
			put_page(total - i);
		counts[at] = true;
		wal[at++] = record[i];
	}
	at = (at + 7) & ~7u;
	free(record);
}

static bool
keep(void *self, const HaWalRecord *record)
{
	*(HaWalRecord *) self = *record;
	return true;
}

static HaWalEnd
read_first(bool partial, HaWalRecord *last)
{
	ha_wal_reader_begin(&reader, SEGMENT, SYSTEM, SEGMENT);
	return ha_wal_reader_read(&reader, wal, partial, keep, last);
}

static void
test_every_changed_byte_of_a_record_is_damage(void **state)
{
	HaWalRecord last;

	(void) state;
	for (int i = 1; i <= 5; i++)
		put_commit(i == 3 ? 1100 : 45, i);
	assert_int_equal(read_first(true, &last), HA_WAL_END);
	assert_true(last.kind == HA_WAL_COMMIT && last.wall_us == INT64_C(946684800000005) && last.end == SEGMENT + at);
	assert_int_equal(read_first(false, &last), HA_WAL_DAMAGED);

	ha_wal_reader_begin(&reader, SEGMENT, SYSTEM, SEGMENT + 40 + 48); /* in the midst of a page */
	assert_int_equal(ha_wal_reader_read(&reader, wal, true, NULL, NULL), HA_WAL_END);

	/* A longer last record can't be told from one of which the rest has not come. */
	for (uint64_t i = 0; i<at; i += i> 400 && i < 1000 ? 50 : 1)
	{
		wal[i] ^= 0x10;
		if (counts[i] && (SEGMENT + i < previous || SEGMENT + i >= previous + 4))
			assert_int_equal(read_first(true, &last), HA_WAL_DAMAGED);
		wal[i] ^= 0x10;
	}
}

static void
test_a_record_goes_on_in_the_next_segment(void **state)
{
	HaWalRecord last;
	uint64_t begun = at;

	(void) state;
	put_commit(SEGMENT, 6);
	put_commit(45, 7);
	assert_int_equal(read_first(false, &last), HA_WAL_MORE);
	assert_int_equal(ha_wal_reader_read(&reader, wal + SEGMENT, true, keep, &last), HA_WAL_END);
	assert_int_equal(last.end, SEGMENT + at);

	last.end = 0;
	ha_wal_reader_begin(&reader, SEGMENT, SYSTEM, 2 * SEGMENT);
	assert_int_equal(ha_wal_reader_read(&reader, wal + SEGMENT, true, keep, &last), HA_WAL_END);
	assert_int_equal(last.end, SEGMENT + at);

	ha_wal_reader_begin(&reader, SEGMENT, SYSTEM + 1, SEGMENT);
	assert_int_equal(ha_wal_reader_read(&reader, wal, false, NULL, NULL), HA_WAL_DAMAGED);

	memset(wal + 9 * PAGE, 0, SEGMENT - 9 * PAGE);
	assert_int_equal(read_first(true, &last), HA_WAL_END);
	assert_int_equal(last.end, SEGMENT + begun);
}

/* After a crash, PostgreSQL starts the next page with a flag instead of the rest of the record. */
static void
test_a_record_that_a_crash_has_cut_off_is_no_damage(void **)
{
	static const uint16_t magic_and_flag[][2] = {{0xD110, 0x8}, {0xD118, 0x8}, {0xD122, 0x4}};
	HaWalRecord last;

	for (size_t i = 0; i < sizeof(magic_and_flag) / sizeof(magic_and_flag[0]); i++)
	{
		memset(wal, 0, sizeof(wal));
		at = previous = 0;
		put_commit(45, 1);
		put_commit(PAGE, 2);
		memset(wal + PAGE, 0, PAGE);
		at = PAGE;
		previous = SEGMENT + 40;
		put_commit(45, 3);
		memcpy(wal, magic_and_flag[i], sizeof(uint16_t));
		memcpy(wal + PAGE, magic_and_flag[i], sizeof(magic_and_flag[i]));
		assert_int_equal(read_first(true, &last), HA_WAL_END);
		assert_int_equal(last.end, SEGMENT + at);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_changed_byte_of_a_record_is_damage),
		cmocka_unit_test(test_a_record_goes_on_in_the_next_segment),
		cmocka_unit_test(test_a_record_that_a_crash_has_cut_off_is_no_damage),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
