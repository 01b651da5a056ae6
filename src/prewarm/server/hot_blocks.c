/*
 * hot_blocks.c: see hot_blocks.h.
 *
 * A part is a message in hex: the number of its blocks, and then for each fork its name, a count and block numbers.
 */
#include "prewarm/server/hot_blocks.h"

#include "libpq/pqformat.h"
#include "storage/buf_internals.h"
#include "utils/builtins.h"
#include "utils/guc.h"

#define BUFFERS_IN_PART 262144
#define BUSY_USAGE 2

/* A busy block has been used more than once since the clock sweep has passed it. */
static bool
is_busy(BufferDesc *about)
{
	return BUF_STATE_GET_USAGECOUNT(ha_buffer_state(about)) >= BUSY_USAGE;
}

bool
ha_block_is_in_same_fork(const HaBlock *one, const HaBlock *other)
{
	return memcmp(one, other, offsetof(HaBlock, number)) == 0;
}

/* ---- The leader ---- */

static int
compare_blocks(const void *first, const void *second)
{
	const HaBlock *one = first;
	const HaBlock *other = second;

	if (!ha_block_is_in_same_fork(one, other))
		return memcmp(one, other, offsetof(HaBlock, number));
	return (one->number > other->number) - (one->number < other->number);
}

/* A standby cannot read unlogged relations. */
static HaBlocks
list_blocks(int first_buffer, bool busy)
{
	const uint64 flags = BM_VALID | BM_PERMANENT;
	int end = Min(NBuffers, first_buffer + BUFFERS_IN_PART);
	HaBlocks blocks = {palloc((end - first_buffer) * sizeof(HaBlock))};

	for (int buffer = first_buffer; buffer < end; buffer++)
	{
		BufferDesc *about = GetBufferDescriptor(buffer);
		BufferTag tag = about->tag;

		if ((ha_buffer_state(about) & flags) == flags && is_busy(about) == busy && OidIsValid(HA_TAG_DATABASE(tag)))
			blocks.block[blocks.count++] = (HaBlock){HA_TAG_DATABASE(tag), HA_TAG_TABLESPACE(tag), HA_TAG_FILE(tag),
													 tag.forkNum, tag.blockNum};
	}
	qsort(blocks.block, blocks.count, sizeof(HaBlock), compare_blocks);
	return blocks;
}

static char *
encode(HaBlocks blocks)
{
	const HaBlock *end = blocks.block + blocks.count;
	StringInfo message = makeStringInfo();
	char *text;

	pq_sendint32(message, blocks.count);
	for (const HaBlock *block = blocks.block; block < end;)
	{
		const HaBlock *next = block;

		while (next < end && ha_block_is_in_same_fork(block, next))
			next++;
		pq_sendint32(message, block->database);
		pq_sendint32(message, block->tablespace);
		pq_sendint32(message, block->file);
		pq_sendint32(message, block->fork);
		pq_sendint32(message, (uint32) (next - block));
		for (; block < next; block++)
			pq_sendint32(message, block->number);
	}
	text = palloc0(2 * (size_t) message->len + 1);
	(void) hex_encode(message->data, message->len, text);
	return text;
}

const char *
ha_hot_blocks_answer(void)
{
	const char *given = GetConfigOption(HA_HOT_BLOCKS_PART, true, false);
	int parts = (NBuffers - 1) / BUFFERS_IN_PART + 1;
	int part;

	if (given == NULL || given[0] == '\0')
		return "";
	part = pg_strtoint32(given);
	if (part < 0 || part >= 2 * parts)
		return "";
	if (part < parts)
		return encode(list_blocks(part * BUFFERS_IN_PART, true));
	return encode(list_blocks((part - parts) * BUFFERS_IN_PART, false));
}

/* ---- The standby ---- */

static uint32
next_word(StringInfo message)
{
	return pq_getmsgint(message, sizeof(uint32));
}

HaBlocks
ha_hot_blocks_read(const char *answer)
{
	StringInfoData message = {.data = palloc(strlen(answer) / 2 + 1)};
	HaBlocks blocks = {0};
	uint32 total;

	message.len = (int) hex_decode(answer, strlen(answer), message.data);
	total = next_word(&message);
	blocks.block = palloc(Min(total, BUFFERS_IN_PART) * sizeof(HaBlock));
	while (message.cursor < message.len)
	{
		HaBlock block;

		block.database = next_word(&message);
		block.tablespace = next_word(&message);
		block.file = next_word(&message);
		block.fork = next_word(&message);
		for (uint32 left = next_word(&message); left > 0; left--)
		{
			block.number = next_word(&message);
			if ((uint32) blocks.count >= Min(total, BUFFERS_IN_PART) || block.fork > MAX_FORKNUM)
				elog(ERROR, "the leader's list of cached blocks is invalid");
			blocks.block[blocks.count++] = block;
		}
	}
	pfree(message.data);
	return blocks;
}

bool
ha_block_is_cached(const HaBlock *block)
{
	BufferTag tag = {.forkNum = block->fork, .blockNum = block->number};
	uint32 hash;
	int buffer;

	HA_TAG_DATABASE(tag) = block->database;
	HA_TAG_TABLESPACE(tag) = block->tablespace;
	HA_TAG_FILE(tag) = block->file;
	hash = BufTableHashCode(&tag);
	LWLockAcquire(BufMappingPartitionLock(hash), LW_SHARED);
	buffer = BufTableLookup(&tag, hash);
	LWLockRelease(BufMappingPartitionLock(hash));
	return buffer >= 0;
}
