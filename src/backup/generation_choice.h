/*
 * generation_choice.h: which generation of a repository a command means.
 */
#ifndef HA_BACKUP_GENERATION_CHOICE_H
#define HA_BACKUP_GENERATION_CHOICE_H

#include "backup/plan.h"

/*
 * This function turns the current generation into the one that `system_id` names. If that is NULL, a time or the name
 * of a backup chooses, and every other target, or NULL, means the current generation.
 */
extern bool
ha_generation_choose(HaRepository *repository, const char *system_id, const HaTarget *target, HaFault *fault);

#endif
