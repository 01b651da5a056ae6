/*
 * renamed_lines.c: see renamed_lines.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/renamed_lines.h"

#include <signal.h>
#include <unistd.h>

#include "common/files.h"
#include "common/signals.h"
#include "pgtools/pure/ledger.h"
#include "pgtools/pure/renamed.h"
#include "settings/server/shown.h"
#include "storage/lwlock.h"

#define FILE_BYTES_MAX ((size_t) 4 * 1024 * 1024)

static const HaRenamed *
renamed_in(const ConfigVariable *line)
{
	return ha_renamed_find((HaSpan){line->name, (int) strlen(line->name)});
}

static void
report(int level, const HaRenamed *renamed, const char *place)
{
	ereport(level, errcode(ERRCODE_CONFIG_FILE_ERROR),
			errmsg("pg_haops: %s was renamed to %s, but is set %s", renamed->old_name, renamed->new_name, place),
			errhint("Replace the old name there. The value has no effect until then."));
}

static void
report_lines(int level)
{
	for (const ConfigVariable *line = ha_shown_read_files(); line != NULL; line = line->next)
	{
		if (renamed_in(line) != NULL)
			report(level, renamed_in(line), psprintf("in line %d of \"%s\"", line->sourceline, line->filename));
	}
}

/* The forms are "-c NAME=VALUE", "-cNAME=VALUE" and "--NAME=VALUE", and a dash may stand for an underscore. */
static void
report_arguments(int level, char *const *arguments)
{
	for (; *arguments != NULL; arguments++)
	{
		const char *option = *arguments;
		const HaRenamed *renamed;
		char *name;
		char *value;

		if (strncmp(option, "--", 2) == 0 || strncmp(option, "-c", 2) == 0)
			option += 2;
		ParseLongOption(option, &name, &value);
		renamed = ha_renamed_find((HaSpan){name, (int) strlen(name)});
		if (renamed != NULL && value != NULL)
			report(level, renamed, "on the server's command line");
	}
}

static bool
lies_in(const char *real_path, const char *directory)
{
	char real_directory[PATH_MAX];

	return realpath(directory, real_directory) != NULL && path_is_prefix_of_path(real_directory, real_path);
}

static bool
is_own_file(const char *path)
{
	char *config_directory = pstrdup(ConfigFileName);
	char real_path[PATH_MAX];

	get_parent_directory(config_directory);
	return realpath(path, real_path) != NULL && access(real_path, W_OK) == 0 &&
		(lies_in(real_path, DataDir) || lies_in(real_path, config_directory));
}

/* This function returns true if it has changed the file of that line. */
static bool
rewrite_file(const ConfigVariable *line)
{
	size_t bytes;
	char *text = ha_files_read(line->filename, FILE_BYTES_MAX, &bytes);
	char *result;
	bool differs;

	if (text == NULL)
		return false;
	result = palloc(ha_renamed_size(text));
	if (ha_shown_is_in(line, HA_LEDGER_FILE))
		ha_renamed_in_ledger(text, result);
	else
		ha_renamed_in_file(text, result);

	/* What follows a zero byte would be lost. */
	differs = strcmp(text, result) != 0 && strlen(text) == bytes;
	free(text);
	if (!differs)
		return false;
	if (ha_files_edit(line->filename, result, strlen(result), HA_FAULT_IGNORED))
		return true;
	ereport(WARNING, errcode_for_file_access(), errmsg("pg_haops: could not write \"%s\": %m", line->filename));
	return false;
}

/* This function returns true if it has changed any. */
static bool
rewrite_own_files(void)
{
	List *changed = NIL;

	for (const ConfigVariable *line = ha_shown_read_files(); line != NULL; line = line->next)
	{
		const HaRenamed *renamed = renamed_in(line);

		if (renamed == NULL || !is_own_file(line->filename))
			continue;
		if (rewrite_file(line))
			changed = lappend(changed, makeString(line->filename));
		if (list_member(changed, makeString(line->filename)))
			ereport(LOG,
					errmsg("pg_haops: replaced %s by its new name %s in line %d of \"%s\"", renamed->old_name,
						   renamed->new_name, line->sourceline, line->filename),
					errhint("If a program generates this file, change the name there too."));
	}
	return changed != NIL;
}

void
ha_renamed_lines_at_start(char *const *arguments, bool is_member)
{
	int level = WARNING;

	if (rewrite_own_files())
	{
		ha_process_before_exec(true);
		execv(my_exec_path, arguments);
		ereport(FATAL, errmsg("pg_haops: could not execute \"%s\": %m", my_exec_path));
	}
	if (is_member)
		level = FATAL;
	report_lines(level);
	report_arguments(level, arguments);
}

void
ha_renamed_lines_after_reload(void)
{
	bool changed;

	LWLockAcquire(AutoFileLock, LW_EXCLUSIVE);
	changed = rewrite_own_files();
	LWLockRelease(AutoFileLock);
	if (changed)
		kill(PostmasterPid, SIGHUP);
	else
		report_lines(WARNING);
}

char *
ha_renamed_lines_in_ledger(const char *ledger)
{
	char *result = palloc(ha_renamed_size(ledger));

	ha_renamed_in_ledger(ledger, result);
	return result;
}

void
ha_renamed_lines_refuse_change(const char *ledger)
{
	int newest = ha_ledger_version(ledger);

	for (HaLedgerEntry entry; ha_ledger_next_entry(&ledger, &entry) && entry.version == newest;)
	{
		HaSpan name = ha_conf_name(entry.after);
		const HaRenamed *renamed = ha_renamed_find(name);

		if (renamed != NULL && name.length < entry.after.length)
			ereport(ERROR, errcode(ERRCODE_UNDEFINED_OBJECT),
					errmsg("%s was renamed to %s", renamed->old_name, renamed->new_name));
	}
}
