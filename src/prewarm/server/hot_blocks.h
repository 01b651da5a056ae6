/*
 * hot_blocks.h: lists the blocks in a server's buffers, and tells which ones a standby lacks.
 *
 * The list comes in parts of a bounded size. The first ones have the blocks that were used again, and the others those
 * that were used once. All of it is only a hint, so buffers are looked at without their locks.
 */
#ifndef HA_PREWARM_SERVER_HOT_BLOCKS_H
#define HA_PREWARM_SERVER_HOT_BLOCKS_H

#include "runtime/server/compat.h"

#include "storage/block.h"

#define HA_HOT_BLOCKS_REQUEST "pg_haops.shown_blocks"
#define HA_HOT_BLOCKS_PART "haops_prewarm.part"

/* A leader of an earlier release answers with NULL, and logs no error. */
#define HA_HOT_BLOCKS_SQL "SET " HA_HOT_BLOCKS_PART " = $1; SELECT current_setting('" HA_HOT_BLOCKS_REQUEST "', true)"

typedef struct HaBlock
{
	Oid database;
	Oid tablespace;
	Oid file;
	uint32 fork;
	BlockNumber number;
} HaBlock;

typedef struct HaBlocks
{
	HaBlock *block; /* They are sorted by the fields of HaBlock. */
	int count;
} HaBlocks;

/* The leader answers with the part whose number is in HA_HOT_BLOCKS_PART. After the last one the answer is empty. */
extern const char *ha_hot_blocks_answer(void);

/* This function raises an error if the text is no such answer. */
extern HaBlocks ha_hot_blocks_read(const char *answer);

extern bool ha_block_is_in_same_fork(const HaBlock *one, const HaBlock *other);

/* This function looks at the buffers of this server. */
extern bool ha_block_is_cached(const HaBlock *block);

#endif
