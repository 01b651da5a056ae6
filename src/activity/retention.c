/*
 * retention.c: see retention.h.
 */
#include "activity/retention.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "activity/list.h"
#include "activity/segment.h"
#include "activity/sums.h"
#include "common/clock.h"
#include "common/files.h"

#define QUIET_S 2 /* an old segment can be in use, by replay or by an update of the extension */

static uint16_t
step_s_for(const HaActivitySegment *segment, int64_t now_ms)
{
	int64_t age_ms = now_ms - ha_activity_segment_end_ms(segment);

	if (segment->kind == HA_ACTIVITY_TEXTS || segment->kind == HA_ACTIVITY_LISTS)
		return 0;
	return age_ms < 6 * HA_HOUR_MS ? 0 : age_ms < HA_DAY_MS ? 60 : 600;
}

static bool
can_merge(const HaActivityBlock *merged, const HaActivityBlock *next)
{
	int64_t step_ms = merged->step_s * INT64_C(1000);

	return next->kind == merged->kind && (next->to_ms - 1) / step_ms == (merged->to_ms - 1) / step_ms &&
		(next->from_ms <= merged->to_ms || !ha_activity_layout[next->kind].continuous);
}

static bool
next_intact(const void *data, size_t size, size_t *offset, HaActivityBlock *block)
{
	while (ha_activity_block_next(data, size, offset, block))
	{
		if (ha_activity_block_is_intact(block))
			return true;
	}
	return false;
}

static bool
merge_blocks(const void *data, size_t size, uint16_t step_s, FILE *out)
{
	HaActivityBlock block;
	size_t offset = 0;
	bool more = next_intact(data, size, &offset, &block);
	bool ok = true;

	while (ok && more)
	{
		HaActivityBlock merged = block;
		HaActivityTable *table = ha_activity_table_new(block.kind);
		void *bytes;

		merged.step_s = step_s;
		for (ok = table != NULL; ok && more && can_merge(&merged, &block);
			 more = next_intact(data, size, &offset, &block))
		{
			merged.from_ms = MIN(merged.from_ms, block.from_ms);
			merged.to_ms = MAX(merged.to_ms, block.to_ms);
			ok = ha_activity_block_decode(&block, &(HaActivityFilter){0}, table);
		}
		bytes = ok ? ha_activity_block_encode(table, &merged) : NULL;
		ok = bytes != NULL && fwrite(bytes, merged.size, 1, out) == 1;
		free(bytes);
		ha_activity_table_free(table);
	}
	return ok;
}

/* On failure the segment stays as it is. */
static bool
thin(const char *directory, const HaActivitySegment *segment, uint16_t step_s, struct stat *file)
{
	char *thinned = NULL;
	size_t thinned_size = 0;
	size_t size;
	void *data = ha_activity_segment_read(directory, segment, &size);
	FILE *out = data != NULL ? open_memstream(&thinned, &thinned_size) : NULL;
	bool ok = out != NULL && merge_blocks(data, size, step_s, out);

	ok = out != NULL && fclose(out) == 0 && ok &&
		ha_files_write(ha_activity_segment_path(directory, segment).text, thinned, thinned_size, file->st_mode & 0777,
					   HA_FAULT_IGNORED);
	if (ok)
		file->st_size = (off_t) thinned_size;
	free(thinned);
	free(data);
	return ok;
}

int64_t
ha_activity_keep_ms(const char *directory, int64_t now_ms, int64_t keep_ms)
{
	size_t count;
	HaActivitySegment *list = ha_activity_segment_list(directory, &count);

	for (int64_t later_ms = now_ms; list != NULL && count > 0 && now_ms - later_ms < keep_ms; count--)
	{
		int64_t end_ms = MIN(ha_activity_segment_end_ms(&list[count - 1]), later_ms);

		keep_ms += MAX(later_ms - end_ms - HA_DAY_MS, 0);
		later_ms = end_ms;
	}
	free(list);
	return keep_ms;
}

bool
ha_activity_retain(const char *directory, const HaActivityRetention *retention)
{
	size_t count;
	HaActivitySegment *list = ha_activity_segment_list(directory, &count);
	int64_t keep_ms = ha_activity_keep_ms(directory, retention->now_ms, retention->keep_ms);
	int64_t bytes = 0;
	bool done = true;

	while (done && count > 0) /* the newest first */
	{
		const HaActivitySegment *segment = &list[--count];
		HaPath path = ha_activity_segment_path(directory, segment);
		uint16_t step_s = step_s_for(segment, retention->now_ms);
		bool keep = bytes <= retention->max_bytes &&
			ha_activity_segment_end_ms(segment) >
				retention->now_ms - (segment->kind == HA_ACTIVITY_LISTS ? HA_LIST_LASTS_MS : keep_ms);
		struct stat file;

		if (stat(path.text, &file) != 0)
			continue;
		if (keep && step_s > 0 && file.st_size > 0 && ha_activity_segment_first(directory, segment).step_s < step_s)
		{
			if (llabs(retention->now_ms / 1000 - file.st_mtime) < QUIET_S)
			{
				done = false;
				break;
			}
			done = !thin(directory, segment, step_s, &file) || ha_clock_boot_us() < retention->deadline_us;
		}
		bytes += file.st_size;
		if (!keep || bytes > retention->max_bytes)
			ha_files_discard(path.text);
	}
	free(list);
	return done &&
		ha_activity_sums_renew(directory, retention->max_bytes - bytes, retention->now_ms, retention->deadline_us);
}
