/*
 * conffile.h: keeps a block of our own lines in a configuration file of PostgreSQL.
 *
 * The block lies between two marks at the beginning or the end of the file, where its lines take precedence. It is
 * replaced as a whole; nothing outside it changes. Every change is a single rename, so a crash leaves either the old
 * file or the new one.
 */
#ifndef HA_PGTOOLS_CONFFILE_H
#define HA_PGTOOLS_CONFFILE_H

#include "common/fault.h"

#include <stddef.h>

typedef enum HaConfPlace
{
	HA_CONF_TOP, /* of the file: pg_hba.conf, where the first match counts */
	HA_CONF_END	 /* postgresql.conf, where the last one counts */
} HaConfPlace;

/*
 * The file's text with its block taken out and a block of `lines` at that place (empty `lines`: none). NULL when there
 * is no memory, or the marks are not one pair in order (then *marks_bad is set). To be freed. Pure.
 */
extern char *ha_conffile_edit(const char *text, const char *lines, HaConfPlace place, bool *marks_bad);

/* The lines of its block, empty when it has none. NULL when there is no memory. To be freed. Pure. */
extern char *ha_conffile_block(const char *text);

/* Does that to a file. `lines` ends with a line end. */
extern bool ha_conffile_set_block(const char *path, const char *lines, HaConfPlace place, HaFault *fault);

/*
 * Takes the lines that set one of the names out of postgresql.auto.conf (of a server that does not run), and says how
 * many were. A missing file is fine. `names` ends with NULL.
 */
extern bool ha_conffile_unset(const char *path, const char *const *names, int *count, HaFault *fault);

/*
 * E20: what keeps a member from being promoted when it is started without the library. These lines stand in
 * postgresql.auto.conf, which is read last, and stays when postgresql.conf is replaced.
 */
#define HA_CONFFILE_NO_TARGET "recovery_target_action = 'pause'"
#define HA_CONFFILE_NO_TRIGGER "promote_trigger_file = ''" /* PostgreSQL 15 only */

/* Adds such a line to the end of that file, unless it is the last one there for its setting. A missing file is made. */
extern bool ha_conffile_keep_line(const char *path, const char *line, HaFault *fault);

/*
 * Gives the last line that sets `name`, and has `part` in it, this value. It stays where it is, for the order of lines
 * decides which ones count. *found = false: there is no such line, and nothing was done.
 */
extern bool ha_conffile_replace(const char *path, const char *name, const char *part, const char *value, bool *found,
								HaFault *fault);

/* Adds `name = 'value'` to lines[size], with quotes doubled; false when it does not fit or holds a line end. */
extern bool ha_conffile_add(char *lines, size_t size, const char *name, const char *value);

/* True for a name that a setting may have: letters, digits, _ and one dot. */
extern bool ha_conffile_name_valid(const char *name, size_t length);

/* Does a line of that file include one with this in its path, as our block does? */
extern bool ha_conffile_includes(const char *path, const char *name);

#endif
