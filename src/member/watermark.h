/*
 * watermark.h: how far a member's WAL went, noted beside its state (R14, S78).
 *
 * The state says that a member has led, or has confirmed commits. Its data directory can be replaced by an older one
 * while the state stays: a backup that is restored, a snapshot of one volume. Then the WAL ends below the watermark,
 * and the member must not vouch for what it no longer has.
 *
 * The watermark is a lower bound, so it is not flushed, and one that is missing or can't be read is 0.
 */
#ifndef HA_MEMBER_WATERMARK_H
#define HA_MEMBER_WATERMARK_H

#include "common/fault.h"
#include "consensus/pure/history.h"

/* The end of a record that is flushed. Timelines count first: their numbers only grow (R17). */
typedef struct HaWatermark
{
	HaTli tli;
	HaLsn lsn;
} HaWatermark;

static inline bool
ha_watermark_below(HaWatermark a, HaWatermark b)
{
	return a.tli != b.tli ? a.tli < b.tli : a.lsn < b.lsn;
}

/* `state` is the state directory. */
extern HaWatermark ha_watermark_read(const char *state);

/*
 * Does it lie on a later timeline than the member's history has? That history was cut to fit older data then, and no
 * longer tells in which term the member has confirmed commits.
 */
extern bool ha_watermark_beyond(const char *state, const HaHistory *history);

/* A failure leaves the one before. May wait for the disk. */
extern void ha_watermark_write(const char *state, HaWatermark watermark);

/* Before the WAL is shortened or replaced on purpose. Durable with the next flush of the directory. */
[[nodiscard]] extern bool ha_watermark_remove(const char *state, HaFault *fault);

#endif
