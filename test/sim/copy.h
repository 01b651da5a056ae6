/*
 * copy.h: copies of configurations and hard states without the places that nobody has taken.
 *
 * A configuration has room for HA_MEMBERS_MAX members and HA_HISTORY_MAX timelines; most of it is empty, and it is
 * copied at every write to a disk. Whatever stands between the lists is copied, also what is added there later.
 */
#ifndef HA_SIM_COPY_H
#define HA_SIM_COPY_H

#include "consensus/pure/node.h"

/* The bytes from one offset up to another. */
static inline void
sim_copy_span(void *to, const void *from, size_t begin, size_t end)
{
	memcpy((char *) to + begin, (const char *) from + begin, end - begin);
}

static inline void
sim_copy_history(HaHistory *to, const HaHistory *from)
{
	sim_copy_span(to, from, 0, offsetof(HaHistory, entry) + from->count * sizeof(HaHistoryEntry));
}

static inline void
sim_copy_config(HaConfig *to, const HaConfig *from)
{
	sim_copy_span(to, from, 0, offsetof(HaConfig, member) + from->member_count * sizeof(HaMember));
	sim_copy_span(to, from, offsetof(HaConfig, member) + sizeof(from->member), offsetof(HaConfig, history));
	sim_copy_history(&to->history, &from->history);
	sim_copy_span(to, from, offsetof(HaConfig, history) + sizeof(from->history), sizeof(*from));
}

static inline void
sim_copy_hard(HaHard *to, const HaHard *from)
{
	sim_copy_span(to, from, 0, offsetof(HaHard, config));
	sim_copy_config(&to->config, &from->config);
	sim_copy_span(to, from, offsetof(HaHard, config) + sizeof(from->config), offsetof(HaHard, history));
	sim_copy_history(&to->history, &from->history);
	sim_copy_span(to, from, offsetof(HaHard, history) + sizeof(from->history), sizeof(*from));
}

#endif
