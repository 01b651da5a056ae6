/*
 * own_lines.c: see own_lines.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/own_lines.h"

#include <signal.h>
#include <unistd.h>

#include "common/files.h"
#include "common/signals.h"
#include "member/local.h"
#include "pgtools/conffile.h"
#include "pgtools/pure/ledger.h"
#include "runtime/server/guc.h"
#include "settings/server/renamed_lines.h"
#include "settings/server/shown.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/varlena.h"

#define LIBRARIES "shared_preload_libraries"
#define FILE_BYTES_MAX ((size_t) 4 * 1024 * 1024)

typedef struct Files
{
	const ConfigVariable *lines;
	int block_begin; /* These are the numbers of the marks' lines in postgresql.conf. */
	int block_end;
} Files;

static Files
read_files(void)
{
	Files files = {ha_shown_read_files()};
	char *text = ha_files_read(ConfigFileName, FILE_BYTES_MAX, NULL);
	const char *rest = text != NULL ? text : "";
	HaSpan line;

	for (int number = 1; ha_conf_next(&rest, &line); number++)
	{
		if (strncmp(line.at, HA_CONF_MARK_BEGIN, strlen(HA_CONF_MARK_BEGIN)) == 0)
			files.block_begin = number;
		else if (strncmp(line.at, HA_CONF_MARK_END, strlen(HA_CONF_MARK_END)) == 0)
			files.block_end = number;
	}
	free(text);
	return files;
}

static bool
is_in_block(const Files *files, const ConfigVariable *line)
{
	return strcmp(line->filename, ConfigFileName) == 0 && line->sourceline > files->block_begin &&
		line->sourceline < files->block_end;
}

bool
ha_own_lines_is_in_block(const ConfigVariable *line)
{
	Files files = read_files();

	return is_in_block(&files, line);
}

static bool
is_ours(const Files *files, const ConfigVariable *line)
{
	return is_in_block(files, line) || ha_shown_is_in(line, HA_LEDGER_FILE) || ha_shown_is_generated(line);
}

/* This function returns the line that counts, and sets *own to the last one of the DBA's. Either may be NULL. */
static const ConfigVariable *
find_lines(const Files *files, const char *name, const ConfigVariable **own)
{
	const ConfigVariable *last = NULL;

	*own = NULL;
	for (const ConfigVariable *line = files->lines; line != NULL; line = line->next)
	{
		if (pg_strcasecmp(line->name, name) != 0)
			continue;
		last = line;
		*own = is_ours(files, line) ? *own : line;
	}
	return last;
}

static List *
items_of(const char *value)
{
	List *items = NIL;

	return SplitDirectoriesString(pstrdup(value), ',', &items) ? items : NIL;
}

static bool
has_item(const List *items, const char *item)
{
	for (int i = 0; i < list_length(items); i++)
	{
		if (strcmp(list_nth(items, i), item) == 0)
			return true;
	}
	return false;
}

/* ---- Libraries ---- */

static bool
is_installed(const char *library)
{
	const char *name = strncmp(library, "$libdir/", strlen("$libdir/")) == 0 ? library + strlen("$libdir/") : library;
	const char *path = is_absolute_path(name) ? name : psprintf("%s/%s", pkglib_path, name);

	return access(path, R_OK) == 0 || access(psprintf("%s" DLSUFFIX, path), R_OK) == 0;
}

static const char *
value_of(const List *items)
{
	StringInfo value = makeStringInfo();

	for (int i = 0; i < list_length(items); i++)
	{
		const char *item = list_nth(items, i);

		appendStringInfo(value, strchr(item, ',') != NULL ? "%s\"%s\"" : "%s%s", i > 0 ? ", " : "", item);
	}
	return value->data;
}

/*
 * An added or moved library goes after pg_haops, so that this code still runs to take it out again if it keeps the
 * server from starting. The result is NULL if the DBA's line cannot be followed.
 */
static const char *
carry_over(const List *block, const List *seen, const char *value)
{
	List *wanted = NIL;
	List *own;

	if (!SplitDirectoriesString(pstrdup(value), ',', &own))
	{
		ereport(WARNING, errmsg("pg_haops: your line for " LIBRARIES " is not a valid list"));
		return NULL;
	}
	for (int i = 0, next = 0; i < list_length(block); i++)
	{
		char *item = list_nth(block, i);
		bool is_in_order = next < list_length(own) && strcmp(list_nth(own, next), item) == 0;

		next += is_in_order;
		if (is_in_order || strstr(item, "pg_haops") != NULL || !(has_item(seen, item) || has_item(own, item)))
			wanted = lappend(wanted, item);
	}
	for (int i = 0; i < list_length(own); i++)
	{
		char *item = list_nth(own, i);

		if (has_item(wanted, item) || (has_item(seen, item) && !has_item(block, item)))
			continue;
		if (!has_item(block, item) && !is_installed(item))
		{
			ereport(WARNING, errmsg("pg_haops: library \"%s\" of your line for " LIBRARIES " is not installed", item));
			return NULL;
		}
		wanted = lappend(wanted, item);
	}
	return value_of(wanted);
}

/* This function returns true if it has changed the block. */
static bool
follow_libraries(void)
{
	Files files = read_files();
	const ConfigVariable *own;
	const ConfigVariable *last = find_lines(&files, LIBRARIES, &own);
	const char *value = own != NULL ? own->value : "";
	const char *wanted;
	char path[MAXPGPATH];
	char *seen;
	bool changed = false;

	if (last == NULL || !is_in_block(&files, last))
		return false;
	ha_guc_state_path(HA_LOCAL_OWN_LIBRARIES, path);
	seen = ha_files_read(path, FILE_BYTES_MAX, NULL);
	if (seen == NULL || strcmp(seen, value) != 0)
	{
		wanted = seen != NULL ? carry_over(items_of(last->value), items_of(seen), value) : last->value;
		changed = wanted != NULL && strcmp(wanted, last->value) != 0 &&
			ha_conffile_replace(ConfigFileName, LIBRARIES, "pg_haops", wanted, &changed, HA_FAULT_IGNORED) && changed;
		if (changed || (wanted != NULL && strcmp(wanted, last->value) == 0))
			(void) ha_files_write(path, value, strlen(value), 0600, HA_FILE_WARN);
		if (changed)
			ereport(LOG,
					errmsg("pg_haops: your line for " LIBRARIES " has changed, so the value is now \"%s\"", wanted));
	}
	free(seen);
	return changed;
}

void
ha_own_lines_follow_at_start(char *const *arguments)
{
	if (ha_setting(LIBRARIES)->source != PGC_S_FILE || !follow_libraries())
		return;
	ha_process_before_exec(true);
	execv(my_exec_path, arguments);
	ereport(FATAL, errmsg("pg_haops: could not execute \"%s\": %m", my_exec_path));
}

/* ---- Overridden lines ---- */

/* initdb writes some of PostgreSQL's defaults into the file. */
static bool
is_default(const char *name, int value)
{
	static const char *const written[] = {"max_connections", "max_wal_size", "min_wal_size", "shared_buffers", NULL};

	return ha_conf_is_one_of((HaSpan){name, (int) strlen(name)}, written) && ha_int_default(name) == value;
}

/* The block only raises limits and adds to lists, so a larger value of the DBA's is a change that had no effect. */
static bool
asks_for_more(const ConfigVariable *own, const ConfigVariable *last)
{
	int flags = GetConfigOptionFlags(own->name, true);
	List *items = items_of(own->value);
	int wanted;
	int actual;

	if (parse_int(own->value, &wanted, flags, NULL) && parse_int(last->value, &actual, flags, NULL))
		return wanted > actual && pg_strcasecmp(own->name, "port") != 0 && !is_default(own->name, wanted);
	if (pg_strcasecmp(own->name, "wal_level") == 0)
		return pg_strcasecmp(own->value, "logical") == 0;
	if (pg_strcasecmp(own->name, LIBRARIES) != 0 &&
		(pg_strcasecmp(own->name, "listen_addresses") != 0 || strcmp(last->value, "*") == 0))
		return false;
	for (int i = 0; i < list_length(items); i++)
	{
		if (!has_item(items_of(last->value), list_nth(items, i)))
			return true;
	}
	return items == NIL && own->value[0] != '\0';
}

const char *
ha_own_lines_show(void)
{
	Files files = read_files();
	StringInfo text = makeStringInfo();

	for (const ConfigVariable *line = files.lines; line != NULL; line = line->next)
	{
		const ConfigVariable *own;
		bool is_wish;

		if (!is_ours(&files, line) || find_lines(&files, line->name, &own) != line || own == NULL ||
			strcmp(own->value, line->value) == 0)
			continue;
		is_wish = (is_in_block(&files, line) || pg_strcasecmp(line->name, LIBRARIES) == 0) && asks_for_more(own, line);
		if (is_wish || pg_strcasecmp(line->name, LIBRARIES) != 0)
			appendStringInfo(text, "%c%s in line %d of \"%s\"\n", is_wish ? '!' : ' ', own->name, own->sourceline,
							 own->filename);
	}
	return text->data;
}

void
ha_own_lines_look(bool reloaded)
{
	static char *told = NULL;
	const char *all;
	const char *rest;

	if (told != NULL && !reloaded)
		return;
	ha_renamed_lines_after_reload();
	if (follow_libraries())
		kill(PostmasterPid, SIGHUP);
	rest = all = ha_own_lines_show();
	for (HaSpan line; ha_conf_next(&rest, &line);)
	{
		if (told == NULL || strstr(told, pnstrdup(line.at, line.length)) == NULL)
			ereport(line.at[0] == '!' ? WARNING : LOG,
					errmsg("pg_haops: %.*s has no effect, because pg_haops overrides it", line.length - 1, line.at + 1),
					errhint("Change such a setting with pg_haops config set."));
	}
	if (told != NULL)
		pfree(told);
	told = MemoryContextStrdup(TopMemoryContext, all);
}
