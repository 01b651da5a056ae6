/*
 * archived.h: what the DBA's archive of WAL has already.
 *
 * An archive that overwrites nothing refuses a name that it has, and PostgreSQL then archives no later file.
 */
#ifndef HA_MEMBER_ARCHIVED_H
#define HA_MEMBER_ARCHIVED_H

#include <glob.h>

#include "member/local.h"

/*
 * Of a data directory whose WAL another server has written: marks the segments that have no status as done, those with
 * a name before `below` (NULL = all). Else this member would archive them again when it leads. pg_basebackup leaves its
 * last one so.
 */
extern bool ha_archived_mark(const char *data, const char *below, HaFault *fault);

/*
 * A rewind replaces the archive status by that of its source, which never archives what it received as a standby. So
 * the segments that wait are listed before it, and those that lie whole in `history` are marked as ready again after it
 * (replication/server/backlog.h). The caller frees the list.
 */
extern void ha_archived_list_ready(const char *data, glob_t *ready);
extern void ha_archived_restore_ready(const glob_t *ready, const HaHistory *history, uint32_t segment_bytes);

/*
 * Of a restored copy: it was promoted with archiving off (settings/server/copy.h), so the history file of its timeline
 * waits for no archive, and no later restore would find its WAL. Marks those without a status as ready.
 */
extern void ha_archived_offer_histories(const char *data);

/*
 * The last of the timelines after `tli` whose history file restore_command finds, or `tli`. A promotion of plain
 * PostgreSQL asks so; that of a member has no restore_command, and goes by the cluster's configuration (R17).
 */
extern HaTli ha_archived_tli_max(const HaLocal *local, HaTli tli);

#endif
