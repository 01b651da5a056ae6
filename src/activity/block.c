/*
 * block.c: see block.h.
 */
#include "activity/block.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/pure/checksum.h"
#include "peer/pure/codec.h"

#define MAGIC 0x31484148
#define SUMMED_FROM 8
#define NUMBER_BYTES_MAX 10

static void
put_number(HaWriter *writer, uint64_t number)
{
	for (; number >= 0x80; number >>= 7)
		ha_put_u8(writer, (uint8_t) (number | 0x80));
	ha_put_u8(writer, (uint8_t) number);
}

static inline uint64_t
get_number(HaReader *reader, uint64_t max)
{
	uint64_t number = 0;

	/* Most numbers have one or two bytes. A branch between these cases would often be mispredicted. */
	if (reader->used + 1 < reader->size)
	{
		const uint8_t *at = reader->data + reader->used;
		uint64_t is_long = at[0] >> 7;
		uint64_t small = (at[0] & 0x7FU) | ((uint64_t) at[1] << 7 & -is_long);

		if (small <= MIN(max, 0x3FFF))
		{
			reader->used += 1 + is_long;
			return small;
		}
	}
	for (int shift = 0; shift < 64 && reader->used < reader->size; shift += 7)
	{
		uint8_t byte = reader->data[reader->used++];

		number |= (uint64_t) (byte & 0x7F) << shift;
		if (number > max)
			break;
		if (byte < 0x80)
			return number;
	}
	reader->bad = true;
	return 0;
}

static inline void
skip_numbers(HaReader *reader, uint32_t count)
{
	while (count > 0 && reader->used < reader->size)
		count -= reader->data[reader->used++] < 0x80;
	reader->bad |= count > 0;
}

static void
put_header(uint8_t *data, const HaActivityBlock *block)
{
	HaWriter writer = ha_writer(data + SUMMED_FROM, HA_ACTIVITY_HEADER_BYTES - SUMMED_FROM);

	ha_put_u32(&writer, block->size);
	ha_put_u8(&writer, (uint8_t) block->kind);
	ha_put_u8(&writer, block->labels);
	ha_put_u8(&writer, block->values);
	ha_put_u16(&writer, block->step_s);
	ha_put_i64(&writer, block->from_ms);
	ha_put_i64(&writer, block->to_ms);
	writer = ha_writer(data, SUMMED_FROM);
	ha_put_u32(&writer, MAGIC);
	ha_put_u32(&writer, ha_checksum_crc32c(data + SUMMED_FROM, block->size - SUMMED_FROM));
}

void *
ha_activity_block_encode(HaActivityTable *table, HaActivityBlock *block)
{
	uint32_t rows = ha_activity_table_count(table);
	uint32_t strings;
	const char *const *string = ha_activity_table_strings(table, &strings);
	size_t size = HA_ACTIVITY_HEADER_BYTES + HA_ACTIVITY_TRAILER_BYTES;
	uint64_t id = 0;
	HaWriter writer;

	block->kind = ha_activity_table_kind(table);
	block->labels = (uint8_t) ha_activity_layout[block->kind].labels;
	block->values = (uint8_t) strlen(ha_activity_layout[block->kind].combine);
	size += NUMBER_BYTES_MAX * (2 + (size_t) rows * (1 + block->labels + block->values));
	for (uint32_t i = 0; i < strings; i++)
		size += strlen(string[i]) + 1;
	writer = (HaWriter){.data = malloc(size), .size = size, .used = HA_ACTIVITY_HEADER_BYTES};
	if (writer.data == NULL)
		return NULL;
	put_number(&writer, strings);
	for (uint32_t i = 0; i < strings; i++)
		ha_put_bytes(&writer, string[i], strlen(string[i]) + 1);
	put_number(&writer, rows);
	ha_activity_table_sort(table, HA_ACTIVITY_BY_ID);
	for (uint32_t row = 0; row < rows; row++)
	{
		const HaActivityEntry *entry = ha_activity_table_entry(table, row);

		put_number(&writer, (uint64_t) entry->id - id);
		id = (uint64_t) entry->id;
		for (int i = 0; i < block->labels; i++)
			put_number(&writer, entry->label[i]);
		for (int i = 0; i < block->values; i++)
			put_number(&writer, (uint64_t) entry->value[i]);
	}
	block->data = writer.data;
	block->size = (uint32_t) writer.used + HA_ACTIVITY_TRAILER_BYTES;
	ha_put_u32(&writer, block->size);
	put_header(writer.data, block);
	return writer.data;
}

static uint32_t
u32_at(const uint8_t *data)
{
	HaReader reader = ha_reader(data, sizeof(uint32_t));

	return ha_get_u32(&reader);
}

bool
ha_activity_block_header(const void *data, HaActivityBlock *block)
{
	HaReader reader = {.data = data, .size = HA_ACTIVITY_HEADER_BYTES, .used = SUMMED_FROM};

	if (u32_at(data) != MAGIC)
		return false;
	block->data = data;
	block->size = ha_get_u32(&reader);
	block->kind = ha_get_u8(&reader);
	block->labels = ha_get_u8(&reader);
	block->values = ha_get_u8(&reader);
	block->step_s = ha_get_u16(&reader);
	block->from_ms = ha_get_i64(&reader);
	block->to_ms = ha_get_i64(&reader);
	return block->size > HA_ACTIVITY_HEADER_BYTES + HA_ACTIVITY_TRAILER_BYTES && block->kind < HA_ACTIVITY_KINDS &&
		block->from_ms > 0 && block->from_ms < block->to_ms && block->to_ms < HA_ACTIVITY_TIME_MAX;
}

/* A torn block may seem to end within the next one, which has the same size. */
static bool
is_complete(const HaActivityBlock *block, size_t room)
{
	if (block->size > room || u32_at(block->data + block->size - HA_ACTIVITY_TRAILER_BYTES) != block->size)
		return false;
	return room - block->size < sizeof(uint32_t) || u32_at(block->data + block->size) == MAGIC ||
		ha_activity_block_is_intact(block);
}

bool
ha_activity_block_next(const void *data, size_t size, size_t *offset, HaActivityBlock *block)
{
	for (; *offset + HA_ACTIVITY_HEADER_BYTES < size; ++*offset)
	{
		if (ha_activity_block_header((const uint8_t *) data + *offset, block) && is_complete(block, size - *offset))
		{
			*offset += block->size;
			return true;
		}
	}
	return false;
}

bool
ha_activity_block_is_intact(const HaActivityBlock *block)
{
	return u32_at(block->data + 4) == ha_checksum_crc32c(block->data + SUMMED_FROM, block->size - SUMMED_FROM);
}

const char *
ha_activity_block_string(const HaActivityBlock *block, uint32_t number)
{
	HaReader reader = {.data = block->data,
					   .size = block->size - HA_ACTIVITY_TRAILER_BYTES,
					   .used = HA_ACTIVITY_HEADER_BYTES};
	uint64_t strings = get_number(&reader, reader.size);

	for (uint32_t i = 0; i < strings; i++)
	{
		const char *string = (const char *) reader.data + reader.used;

		reader.used += strnlen(string, reader.size - reader.used) + 1;
		if (reader.used > reader.size)
			break;
		if (i == number)
			return string;
	}
	return NULL;
}

static int
compare_ids(const void *left, const void *right)
{
	return (*(const int64_t *) left > *(const int64_t *) right) - (*(const int64_t *) left < *(const int64_t *) right);
}

static bool
is_wanted(const HaActivityFilter *filter, int64_t id)
{
	return filter->ids == NULL || bsearch(&id, filter->ids, filter->id_count, sizeof(id), compare_ids) != NULL;
}

/* `number` translates the block's strings into the table's. The reader is a copy, so that it stays in registers. */
static bool
decode_rows(HaReader reader, const HaActivityBlock *block, const uint32_t *number, uint64_t strings,
			const HaActivityFilter *filter, HaActivityTable *table)
{
	uint32_t labels = ha_activity_layout[block->kind].labels;
	size_t values = strlen(ha_activity_layout[block->kind].combine);
	uint32_t oid_label = ha_activity_layout[block->kind].oid_label;
	uint32_t wanted[UINT8_MAX] = {0};
	uint32_t needed = MIN(labels, block->labels); /* The later labels are skipped. */
	HaActivityEntry entry = {0};
	uint64_t id = 0;
	bool ok = true;

	if (filter->member != NULL)
		ok = ha_activity_table_intern(table, filter->member, &wanted[HA_LABEL_MEMBER]);
	if (filter->database_oid != NULL)
		ok = ok && ha_activity_table_intern(table, filter->database_oid, &wanted[oid_label]);
	for (uint32_t i = 0; filter->labels != NULL && i < labels; i++)
		ok = ok && (filter->labels[i] == NULL || ha_activity_table_intern(table, filter->labels[i], &wanted[i]));
	while (needed > 0 && wanted[needed - 1] == 0 && (filter->ignore_labels >> (needed - 1) & 1) != 0)
		needed--;
	for (uint64_t rows = get_number(&reader, reader.size); ok && rows > 0 && !reader.bad; rows--)
	{
		uint32_t read = 0;
		bool matches;

		id += get_number(&reader, UINT64_MAX);
		matches = is_wanted(filter, (int64_t) id);
		entry.id = filter->replace_id ? filter->id : (int64_t) id;
		for (; matches && read < needed; read++)
		{
			uint32_t label = number[get_number(&reader, strings - 1)];

			matches = wanted[read] == 0 || label == wanted[read];
			entry.label[read] = (filter->ignore_labels >> read & 1) == 0 ? label : 0;
		}
		skip_numbers(&reader, block->labels - read + (matches ? 0 : block->values));
		if (!matches)
			continue;
		for (uint32_t i = 0; i < block->values; i++)
		{
			int64_t value = (int64_t) get_number(&reader, INT64_MAX);

			if (i < values)
				entry.value[i] = value;
		}
		ok = reader.bad || ha_activity_table_add_entry(table, &entry);
	}
	return ok;
}

bool
ha_activity_block_decode(const HaActivityBlock *block, const HaActivityFilter *filter, HaActivityTable *table)
{
	HaReader reader = {.data = block->data,
					   .size = block->size - HA_ACTIVITY_TRAILER_BYTES,
					   .used = HA_ACTIVITY_HEADER_BYTES};
	uint64_t strings = get_number(&reader, reader.size);
	uint32_t *number = calloc(strings + 1, sizeof(uint32_t));
	bool ok = number != NULL;

	for (uint64_t i = 0; ok && !reader.bad && i < strings; i++)
	{
		const char *string = (const char *) reader.data + reader.used;

		reader.used += strnlen(string, reader.size - reader.used) + 1;
		reader.bad = reader.used > reader.size;
		ok = reader.bad || ha_activity_table_intern(table, string, &number[i]);
	}
	ok = ok && (reader.bad || strings == 0 || decode_rows(reader, block, number, strings, filter, table));
	free(number);
	return ok;
}
