/*
 * query.c: see query.h.
 */
#include "activity/query.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "activity/sums.h"

static bool
may_overlap(const HaActivityQuery *query, const HaActivitySegment *segment)
{
	if (segment->kind != query->kind || ha_activity_segment_end_ms(segment) <= query->from_ms)
		return false;
	/* Its first block may begin before it does, by the longest interval between samples. */
	return segment->start_ms < query->to_ms ||
		(segment->start_ms - HA_DAY_MS < query->to_ms &&
		 ha_activity_segment_first(query->directory, segment).from_ms < query->to_ms);
}

static bool
add_block(const HaActivityQuery *query, const HaActivityBlock *block, int64_t longest_ms, HaActivityResult *result)
{
	uint32_t oid_label = ha_activity_layout[query->kind].oid_label;
	const HaActivityFilter filter = {.member = query->member,
									 .database_oid = query->database_oid,
									 .labels = query->labels,
									 .ids = query->ids,
									 .id_count = query->id_count,
									 .ignore_labels = query->ignore_labels | (oid_label != 0 ? 1U << oid_label : 0),
									 .replace_id = query->ignore_id || query->step_ms > 0,
									 .id = query->step_ms > 0 ? block->from_ms - block->from_ms % query->step_ms : 0};

	if (block->kind != query->kind || block->to_ms <= query->from_ms || block->from_ms >= query->to_ms ||
		!ha_activity_block_is_intact(block))
		return true;
	result->since_ms = result->since_ms != 0 ? MIN(result->since_ms, block->from_ms) : block->from_ms;
	result->until_ms = MAX(result->until_ms, block->to_ms);
	result->longest_ms = MAX(result->longest_ms, longest_ms);
	return ha_activity_block_decode(block, &filter, result->table);
}

/* Labels can keep a table large, so the next fold waits until it has grown by as much again. */
static bool
fold_if_large(HaActivityResult *result)
{
	const HaActivityLayout *layout = &ha_activity_layout[ha_activity_table_kind(result->table)];

	if (!layout->has_texts ||
		ha_activity_table_count(result->table) < 2 * MAX(result->folded_count, HA_ACTIVITY_ROWS_KEPT))
		return true;
	if (!ha_activity_table_fold(result->table, layout->weight, HA_ACTIVITY_ROWS_KEPT))
		return false;
	result->folded_count = ha_activity_table_count(result->table);
	return true;
}

/* A sum stands for its blocks if the query would add up all of them anyway. */
static bool
covers(const HaActivityQuery *query, int64_t from_ms, int64_t to_ms)
{
	return query->from_ms <= from_ms && to_ms <= query->to_ms &&
		(query->step_ms == 0 || from_ms / query->step_ms == (to_ms - 1) / query->step_ms);
}

static bool
read_sum(const HaActivityQuery *query, const HaActivitySegment *segment, HaActivitySum *sum)
{
	if (!covers(query, segment->start_ms, ha_activity_segment_end_ms(segment)) ||
		!ha_activity_sum_read(query->directory, segment, sum))
		return false;
	if (covers(query, sum->block.from_ms, sum->block.to_ms))
		return true;
	free(sum->data);
	return false;
}

static bool
add_rows(const HaActivityQuery *query, const HaActivityBlock *block, int64_t longest_ms, HaActivityResult *result,
		 HaFault *fault)
{
	return (add_block(query, block, longest_ms, result) && (query->step_ms > 0 || fold_if_large(result))) ||
		ha_fault(fault, "Choose a shorter period", "the history of this period has too many distinct rows");
}

static bool
add_blocks(const HaActivityQuery *query, const HaActivitySegment *segment, HaActivityResult *result, HaFault *fault)
{
	HaActivityBlock block;
	size_t size;
	void *data = ha_activity_segment_read(query->directory, segment, &size);
	bool ok = true;

	if (data == NULL && errno != ENOENT) /* it may have expired since it was listed */
		return ha_fault(fault, NULL, "could not read file \"%s\": %m",
						ha_activity_segment_path(query->directory, segment).text);
	for (size_t offset = 0; ok && ha_activity_block_next(data, size, &offset, &block);)
		ok = add_rows(query, &block, block.to_ms - block.from_ms, result, fault);
	free(data);
	return ok;
}

static bool
add_segment(const HaActivityQuery *query, const HaActivitySegment *segment, HaActivityResult *result, HaFault *fault)
{
	HaActivitySum sum;
	bool ok;

	if (read_sum(query, segment, &sum))
	{
		ok = add_rows(query, &sum.block, sum.longest_ms, result, fault);
		free(sum.data);
	}
	else
		ok = add_blocks(query, segment, result, fault);
	return ok &&
		(query->cancelled == NULL || !query->cancelled() || ha_fault(fault, NULL, "reading the history was canceled"));
}

bool
ha_activity_query(const HaActivityQuery *query, HaActivityResult *result, HaFault *fault)
{
	size_t count;
	HaActivitySegment *segment = ha_activity_segment_list(query->directory, &count);
	bool ok = true;

	*result = (HaActivityResult){.table = segment != NULL ? ha_activity_table_new(query->kind) : NULL};
	if (result->table == NULL)
		ok = ha_fault(fault, NULL, "could not read directory \"%s\": %m", query->directory);
	for (size_t i = 0; ok && segment != NULL && i < count; i++)
		ok = !may_overlap(query, &segment[i]) || add_segment(query, &segment[i], result, fault);
	free(segment);
	if (!ok)
	{
		ha_activity_table_free(result->table);
		result->table = NULL;
	}
	return ok;
}

/* A text is recorded once a day. */
HaActivityTable *
ha_activity_texts(const HaActivityQuery *period, HaFault *fault)
{
	const HaActivityQuery query = {.directory = period->directory,
								   .kind = HA_ACTIVITY_TEXTS,
								   .from_ms = period->from_ms - period->from_ms % HA_DAY_MS,
								   .to_ms = period->to_ms - period->to_ms % HA_DAY_MS + HA_DAY_MS,
								   .ids = period->ids,
								   .id_count = period->id_count};
	HaActivityResult texts;

	if (ha_activity_query(&query, &texts, fault))
		ha_activity_table_sort(texts.table, HA_ACTIVITY_BY_ID);
	return texts.table;
}

const char *
ha_activity_text(const HaActivityTable *texts, int64_t id)
{
	uint32_t count = ha_activity_table_count(texts);
	uint32_t low = 0;

	if (id == 0)
		return "(other statements)";
	for (uint32_t high = count; low < high;)
	{
		uint32_t middle = (low + high) / 2;

		if (ha_activity_table_entry(texts, middle)->id < id)
			low = middle + 1;
		else
			high = middle;
	}
	if (low == count || ha_activity_table_entry(texts, low)->id != id)
		return NULL;
	return ha_activity_table_row(texts, low).label[0];
}
