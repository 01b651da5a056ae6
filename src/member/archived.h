/*
 * archived.h: what the DBA's archive of WAL has already.
 *
 * An archive that overwrites nothing refuses a name that it has, and PostgreSQL then archives no later file.
 */
#ifndef HA_MEMBER_ARCHIVED_H
#define HA_MEMBER_ARCHIVED_H

#include "member/local.h"

/*
 * Of a data directory whose WAL another server has written: marks the segments that have no status as done, those with
 * a name before `below` (NULL = all). Else this member would archive them again when it leads. pg_basebackup leaves its
 * last one so.
 */
extern bool ha_archived_mark(const char *data, const char *below, HaFault *fault);

/*
 * Before a rewind or clone, which would remove them: links the segments that wait for the archive and end by `fork`
 * into HA_LOCAL_PENDING_WAL, or copies those that fit. The server keeps the ones that the new leader lacked.
 */
extern void ha_archived_keep_pending(const HaLocal *local, HaLsn fork, uint32_t segment_bytes);

/* The shell's line by which a restore_command fetches the file `name` to `path`. */
#define HA_ARCHIVED_LINE_SIZE (4 * HA_PGDATA_VALUE_SIZE)
extern void
ha_archived_expand(const char *command, const char *name, const char *path, char line[HA_ARCHIVED_LINE_SIZE]);

/* Runs a restore_command in the data directory. True if `path`, absolute or from there, exists afterwards. */
extern bool
ha_archived_fetch(const HaLocal *local, const char *command, const char *name, const char *path, HaUs limit_us);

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
