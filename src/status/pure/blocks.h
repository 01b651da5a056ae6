/*
 * blocks.h: the reason and the remedy for each HA_BLOCK_ bit, which keeps a member from leading (R18).
 *
 * Functions for a single block take the number of its bit.
 */
#ifndef HA_STATUS_PURE_BLOCKS_H
#define HA_STATUS_PURE_BLOCKS_H

#include "common/pure/text.h"
#include "consensus/pure/node.h"

#define HA_BLOCK_BITS 32

/* Leaves out those that have no text, and those that a more exact one stands for. */
extern uint32_t ha_blocks_shown(uint32_t blocks);

/* The number of the lowest bit that is set; HA_BLOCK_BITS = none. */
extern uint32_t ha_blocks_first(uint32_t blocks);

/* NULL for a bit that is never shown. The English is a value of haops.cluster.blocks. */
extern const char *ha_block_text(uint32_t bit, HaLanguage language);
extern const char *ha_block_code(uint32_t bit);

/* What to do first; NULL = it depends. */
extern const char *ha_blocks_remedy(uint32_t blocks, HaLanguage language);

#endif
