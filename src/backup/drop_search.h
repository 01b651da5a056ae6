/*
 * drop_search.h: finds the commit that dropped or truncated a table.
 *
 * The WAL between two backups is read at a time, the newest first. After a match only a little older WAL is read.
 */
#ifndef HA_BACKUP_DROP_SEARCH_H
#define HA_BACKUP_DROP_SEARCH_H

#include "backup/drop_tracker.h"
#include "backup/plan.h"

#define HA_DROP_SEARCH_UNNAMED \
	"WAL written before pg_haops 1.2 names no tables: find the commit marked \"removed files\" with pg_haops backups " \
	"--commits TIME, and specify its position with --to"

/* Reads the value of the option --table. After a failure the name matches no table. */
extern bool ha_drop_search_parse_name(const char *text, HaTableName *name, HaFault *fault);

/* Adds the tables of the last commit that nearly have this name to a list, as the options that would select them. */
extern void ha_drop_search_note_similar(const HaDropTracker *tracker, const char *text, HaPath *list);
extern void ha_drop_search_add_candidate(HaPath *list, const char *database, const HaTableName *name);

/* Returns false with a fault that names the tables of that list. */
extern bool ha_drop_search_refuse_similar(const char *list, HaFault *fault);

/*
 * Fails unless exactly one commit is found; several are listed through the repository's teller. `database` may be NULL.
 *
 * If `chosen` is not NULL, only the commit at that target counts. If there is none, the search succeeds with a drop
 * whose table_oid is 0.
 */
extern bool ha_drop_search(const HaCatalog *catalog, const char *table, const char *database, const HaTarget *chosen,
						   HaTableDrop *drop, HaFault *fault);

#endif
