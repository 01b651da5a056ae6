/*
 * sums.c: see sums.h. A sum is a Head and one block. A Head alone says that adding up this segment gains nothing.
 */
#include "activity/sums.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "common/clock.h"
#include "common/files.h"

#define SEGMENT_BYTES_MIN 16384 /* A smaller segment is read as quickly as a sum. */
#define GAIN_MIN 2				/* A sum is so many times smaller than its segment. */
#define LATE_MS 120000			/* The blocks of other members arrive within this time. */

typedef struct Head
{
	int64_t segment_bytes;
	int64_t modified_s;
	int64_t modified_ns;
	int64_t longest_ms;
} Head;

static HaPath
folder_of(const char *directory)
{
	return ha_path("%s/sums", directory);
}

static Head
head_of(const struct stat *segment)
{
	return (Head){segment->st_size, segment->st_mtim.tv_sec, segment->st_mtim.tv_nsec};
}

/* This function returns the bytes of the file, to be freed, if it is of the segment as that is now. */
static uint8_t *
read_current(const char *directory, const HaActivitySegment *segment, size_t *size)
{
	struct stat about;
	uint8_t *data;
	Head head;

	if (stat(ha_activity_segment_path(directory, segment).text, &about) != 0 || about.st_size < SEGMENT_BYTES_MIN)
		return NULL;
	head = head_of(&about);
	data = ha_activity_segment_read(folder_of(directory).text, segment, size);
	if (*size >= sizeof(Head) && memcmp(data, &head, offsetof(Head, longest_ms)) == 0)
		return data;
	free(data);
	return NULL;
}

bool
ha_activity_sum_read(const char *directory, const HaActivitySegment *segment, HaActivitySum *sum)
{
	size_t offset = sizeof(Head);
	size_t size;

	sum->data = read_current(directory, segment, &size);
	if (sum->data == NULL)
		return false;
	if (ha_activity_block_next(sum->data, size, &offset, &sum->block) && ha_activity_block_is_intact(&sum->block))
	{
		sum->longest_ms = ((const Head *) sum->data)->longest_ms;
		return true;
	}
	free(sum->data);
	return false;
}

/* This function returns the block of all rows, to be freed, or NULL. */
static void *
add_up(const char *directory, const HaActivitySegment *segment, HaActivityBlock *whole, Head *head)
{
	HaActivityTable *table = ha_activity_table_new(segment->kind);
	size_t size;
	void *data = ha_activity_segment_read(directory, segment, &size);
	bool ok = table != NULL && data != NULL;
	HaActivityBlock block;
	void *bytes = NULL;

	*whole = (HaActivityBlock){.from_ms = HA_ACTIVITY_TIME_MAX};
	for (size_t offset = 0; ok && ha_activity_block_next(data, size, &offset, &block);)
	{
		if (block.kind != segment->kind || !ha_activity_block_is_intact(&block))
			continue;
		whole->from_ms = MIN(whole->from_ms, block.from_ms);
		whole->to_ms = MAX(whole->to_ms, block.to_ms);
		head->longest_ms = MAX(head->longest_ms, block.to_ms - block.from_ms);
		ok = ha_activity_block_decode(&block, &(HaActivityFilter){0}, table);
	}
	if (ok && whole->to_ms != 0)
		bytes = ha_activity_block_encode(table, whole);
	free(data);
	ha_activity_table_free(table);
	return bytes;
}

/* If the segment grows meanwhile, the sum is stale from the start. */
static void
write_sum(const char *directory, const HaActivitySegment *segment, const struct stat *about)
{
	Head head = head_of(about);
	HaActivityBlock whole;
	void *block = add_up(directory, segment, &whole, &head);
	size_t block_bytes = 0;
	uint8_t *file;

	if (block != NULL && (off_t) whole.size * GAIN_MIN <= about->st_size)
		block_bytes = whole.size;
	file = malloc(sizeof(head) + block_bytes);
	if (file != NULL)
	{
		memcpy(file, &head, sizeof(head));
		if (block_bytes > 0)
			memcpy(file + sizeof(head), block, block_bytes);
		(void) mkdir(folder_of(directory).text, 0750);
		(void) ha_files_write(ha_activity_segment_path(folder_of(directory).text, segment).text, file,
							  sizeof(head) + block_bytes, about->st_mode & 0777, HA_FAULT_IGNORED);
	}
	free(file);
	free(block);
}

static void
remove_orphans(const char *directory)
{
	size_t count;
	HaActivitySegment *list = ha_activity_segment_list(folder_of(directory).text, &count);

	for (size_t i = 0; i < count; i++)
	{
		if (!ha_files_exists(ha_activity_segment_path(directory, &list[i]).text))
			ha_files_discard(ha_activity_segment_path(folder_of(directory).text, &list[i]).text);
	}
	free(list);
}

static bool
needs_sum(const HaActivitySegment *segment, const struct stat *about, int64_t now_ms)
{
	return segment->kind != HA_ACTIVITY_LISTS && segment->kind != HA_ACTIVITY_TEXTS &&
		about->st_size >= SEGMENT_BYTES_MIN && ha_activity_segment_end_ms(segment) + LATE_MS < now_ms;
}

/* The newest segments come first, because they are the largest, and are read most often. */
bool
ha_activity_sums_renew(const char *directory, int64_t room_bytes, int64_t now_ms, HaUs deadline_us)
{
	size_t count;
	HaActivitySegment *list = ha_activity_segment_list(directory, &count);
	bool has_time = true;

	remove_orphans(directory);
	while (has_time && count > 0)
	{
		const HaActivitySegment *segment = &list[--count];
		struct stat about;
		uint8_t *current;
		size_t bytes = 0;

		if (stat(ha_activity_segment_path(directory, segment).text, &about) != 0 || !needs_sum(segment, &about, now_ms))
			continue;
		current = read_current(directory, segment, &bytes);
		if (current == NULL && room_bytes >= about.st_size / GAIN_MIN)
		{
			write_sum(directory, segment, &about);
			current = read_current(directory, segment, &bytes);
			has_time = current == NULL || ha_clock_boot_us() < deadline_us;
		}
		if (current == NULL || (int64_t) bytes > room_bytes)
			ha_files_discard(ha_activity_segment_path(folder_of(directory).text, segment).text);
		else
			room_bytes -= (int64_t) bytes;
		free(current);
	}
	free(list);
	return has_time;
}
