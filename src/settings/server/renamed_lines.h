/*
 * renamed_lines.h: carries over the values that stand under the old name of a setting (pgtools/pure/renamed.h).
 *
 * PostgreSQL would only warn of such a line, and the member would run with the default. So at its start the server
 * writes the new names into its own files, and starts again. Its own files are those that it may write, in its data
 * directory or in the directory of postgresql.conf: a restored copy may include the files of its origin. An old name
 * anywhere else keeps a member from starting. Other servers only warn, because these settings do nothing for them.
 */
#ifndef HA_SETTINGS_SERVER_RENAMED_LINES_H
#define HA_SETTINGS_SERVER_RENAMED_LINES_H

/* The postmaster calls this function before anything starts. It does not return if it has changed a file. */
extern void ha_renamed_lines_at_start(char *const *arguments, bool is_member);

/* A member's maintenance worker does the same with one more reload, and warns of the lines that remain. */
extern void ha_renamed_lines_after_reload(void);

/* A leader of release 1.3 may still have the old names in the cluster's settings. The result is palloc'd. */
extern char *ha_renamed_lines_in_ledger(const char *ledger);

/* This function raises an error if the newest change in that text gives a value to an old name. */
extern void ha_renamed_lines_refuse_change(const char *ledger);

#endif
