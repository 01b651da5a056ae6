/*
 * generation.h: a repository keeps the backups of each system identifier that its cluster has had.
 *
 * pg_upgrade begins a new generation, and the way back continues an earlier one. Each is a complete repository: the
 * first is the directory itself, and a later one is generations/SYSTEM_IDENTIFIER. Nothing is ever moved. The file
 * generations/periods says which generation was the cluster's until when, and its last entry is the current one.
 */
#ifndef HA_BACKUP_GENERATION_H
#define HA_BACKUP_GENERATION_H

#include "backup/repository.h"

/* The first two functions turn an open repository into one of its generations, and leave it unchanged after a fault. */
extern bool ha_generation_open(HaRepository *repository, uint64_t system_id, HaFault *fault);
extern bool ha_generation_open_current(HaRepository *repository, HaFault *fault);

extern bool ha_generation_has_several(const HaRepository *repository);

/* This function returns the system identifier of the generation that was the cluster's at that time, or 0. */
extern uint64_t ha_generation_at(const HaRepository *repository, int64_t wall_us);

/* This function returns the other generations one by one, in ascending order: 0 begins, and 0 ends. */
extern uint64_t ha_generation_next_other(const HaRepository *repository, uint64_t after);

/*
 * This function ends the period of the open generation at until_us, and opens that of `identity` as the current one.
 * A new generation is made from the fields of `identity` that the file `cluster` holds.
 */
extern bool
ha_generation_change(HaRepository *repository, const HaRepository *identity, int64_t until_us, HaFault *fault);

#endif
