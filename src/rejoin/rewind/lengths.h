/*
 * lengths.h: how long the files of relations were before a rewind (S43).
 *
 * pg_rewind copies three kinds of things: files that hold no relation, whole; blocks that the target's WAL names; and
 * what a relation's file has beyond its end in the target. The next run copies the first two again. It would not
 * copy the third kind again, because it takes those blocks for the target's own, although they may come from a source
 * that does not lead any more. So each file is first cut back to the length that it had: then a rewind that was cut off
 * can begin again against any leader.
 */
#ifndef HA_REJOIN_REWIND_LENGTHS_H
#define HA_REJOIN_REWIND_LENGTHS_H

#include "common/fault.h"

#define HA_LENGTHS_FILE "lengths"

/* Writes down, in the state directory, the length of each relation's file below `data`. */
extern bool ha_lengths_keep(const char *state, const char *data, HaFault *fault);

/* Cuts the files below `directory` that are longer than they were. One that was not there becomes empty. */
extern bool ha_lengths_restore(const char *state, const char *directory, HaFault *fault);

/* Empties all segments of a main fork such as base/5/16384, durably; passes over other names. False with errno. */
extern bool ha_lengths_empty(const char *directory, const char *name);

#endif
