/*
 * timeline.h: which timeline in a stanza's archive is the cluster's.
 *
 * It need not be the highest one: a restored copy that archives leaves its own timeline there. So the backup server
 * notes the leader's timeline. A higher one that it has never seen counts only if the noted one, or that of the newest
 * backup, ends where the higher one begins.
 */
#ifndef HA_BACKUP_PGBACKREST_TIMELINE_H
#define HA_BACKUP_PGBACKREST_TIMELINE_H

#include "backup/pure/windows.h"
#include "backup/repository.h"

/*
 * Adds "timeline" to a listing, and puts the history file of that timeline into wal/. False when the archive fits more
 * than one history and repository->timeline does not choose.
 */
extern bool ha_pgbackrest_choose_timeline(const HaRepository *repository, json_t *listing, HaFault *fault);

/*
 * Returns the next timeline after repository->timeline in which a history ends that `line` does not hold, or 0. A
 * recovery to an earlier time leaves such a history, and so does a restored copy that archives.
 */
extern HaTli ha_pgbackrest_next_abandoned(const HaRepository *repository, const json_t *listing, const HaLine *line);

/* The leader's timeline, as it was last noted; 0 = it never was. */
extern HaTli ha_pgbackrest_noted_timeline(const HaRepository *repository);

/* Notes the leader's timeline and history, and that higher timelines up to `archived` are those of other servers. */
extern bool ha_pgbackrest_note_timeline(const HaRepository *repository, HaTli tli, const char *history, HaTli archived,
										HaFault *fault);

#endif
