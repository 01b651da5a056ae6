/*
 * table_loader.h: the fixed parts of the psql script that puts a dropped or truncated table back.
 *
 * Between the two parts, the script only fills temporary tables:
 *
 *	haops_table		one row for the table: was it truncated, and who owns the root of its partition tree
 *	haops_relation	the table and its partitions, with their owners
 *	haops_step		statements, which run phase by phase
 *	haops_rows		the rows, in built-in types only
 *
 * The second part does all the work in one statement, so a file that is cut short loads nothing. Whatever can run code
 * of the table's owner runs as that owner, by rows/scripts/run_as.sql.
 *
 * The owner runs the phases "definition", "rows", "constraints" and "attach". The user who loads the file runs "schema"
 * before them, and "ownership" and "publications" afterwards. A step of the phase "loan" names a privilege that the
 * owner gets for the time of the load, because a superuser may have made the table for an owner who could not.
 */
#ifndef HA_BACKUP_TABLE_LOADER_H
#define HA_BACKUP_TABLE_LOADER_H

#include <stdio.h>

/* The database's name is given as its bytes, and the encoding is that of all that follows. */
extern void ha_table_loader_print_head(FILE *out, const char *database, const char *encoding);
extern void ha_table_loader_print_tail(FILE *out);

#endif
