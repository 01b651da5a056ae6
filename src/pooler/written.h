/*
 * written.h: keeps the address that each pooler's file was last pointed at, from one agent to the next.
 *
 * When the leader's address changes while the servers are stopped, the files name no member any more. This memory is
 * how the next agent knows which entries have followed the leader.
 */
#ifndef HA_POOLER_WRITTEN_H
#define HA_POOLER_WRITTEN_H

#include "pooler/steer.h"

/* This function sets `written` of the poolers that the last agent had at the same position with the same file. */
extern void ha_written_load(const char *state_directory, const HaPoolerList *list, HaSteering *steering);

/* This function writes only after a change. It tries again at the next call if that fails. */
extern void ha_written_save(const char *state_directory, const HaPoolerList *list, const HaSteering *steering);

/* This function is for an agent whose setting is gone, because the addresses may belong to other servers one day. */
extern void ha_written_forget(const char *state_directory);

#endif
