/*
 * moved.h: addresses that the operator has told a stopped member outlast the older news of witnesses (S95).
 *
 * They go into the member's configuration under the version that it had. A witness may hold a newer version with the
 * old addresses, and can't be told, because it can't seal (seal.h). So the member remembers whose addresses it was
 * told, and keeps them in what it learns from a witness, until it has joined a later leader, or has led.
 */
#ifndef HA_MEMBER_MOVED_H
#define HA_MEMBER_MOVED_H

#include "common/fault.h"
#include "consensus/pure/node.h"

typedef struct HaMoved
{
	HaTerm term; /* the member's, when it was told */
	HaSet members;
} HaMoved;

/* Of the state directory; no members when there is no such file. */
extern HaMoved ha_moved_read(const char *state);

/* Adds to those that it remembers, durably. */
[[nodiscard]] extern bool ha_moved_add(const char *state, const HaHard *hard, HaSet members, HaFault *fault);

/* Puts the addresses into a configuration that was received. True when that has changed it: it needs a new seal. */
extern bool ha_moved_keep(HaMoved moved, const HaHard *hard, HaConfig *received);

#endif
