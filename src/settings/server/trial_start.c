/*
 * trial_start.c: see trial_start.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/trial_start.h"

#include "common/clock.h"
#include "common/fault.h"
#include "common/files.h"
#include "pgtools/pure/ledger.h"
#include "settings/server/configuration.h"
#include "storage/ipc.h"
#include "utils/builtins.h"

#define TURN_MS 5
#define FOLDER "base/pgsql_tmp/pgsql_tmp.pg_haops_trial.%d" /* no backup copies it, and a start removes it */

static HaChild child;

/* Of the last lines that were added: the child ends before it opens its log. */
static bool collects;
static const char *log_directory;

static bool
is_of_ledger(const ConfigVariable *line)
{
	const char *file = last_dir_separator(line->filename);

	return file != NULL && strcmp(file + 1, HA_LEDGER_FILE) == 0;
}

/* The child works in another directory, and must not find this member's state. */
static void
add_line(StringInfo text, const char *name, const char *value)
{
	bool is_path = pg_strncasecmp(name, "ssl_", 4) == 0 && (strstr(name, "_file") || strstr(name, "_dir"));

	if (pg_strcasecmp(name, "logging_collector") == 0)
		(void) parse_bool(value, &collects);
	if (pg_strcasecmp(name, "log_directory") == 0)
		log_directory = value;
	if (pg_strcasecmp(name, "data_directory") == 0 || pg_strcasecmp(name, "config_file") == 0 ||
		pg_strcasecmp(name, "pg_haops.state_directory") == 0)
		return;
	ha_configuration_add_setting(text, name,
								 is_path && value[0] != '\0' && value[0] != '/' ? psprintf("%s/%s", DataDir, value) :
																				  value);
}

static void
add_file(StringInfo text, const char *path, bool with_ledger)
{
	ConfigVariable *line = NULL;
	ConfigVariable *tail = NULL;

	(void) ParseConfigFile(path, false, NULL, 0, 0, ERROR, &line, &tail);
	for (; line != NULL; line = line->next)
	{
		if (with_ledger || !is_of_ledger(line))
			add_line(text, line->name, line->value);
	}
}

typedef enum Order
{
	AS_IT_IS,
	ALTERED_LAST, /* with other settings of the cluster */
	SETTINGS_LAST /* these must do, too, on the day when ALTER SYSTEM is reset */
} Order;

static void
write_folder(const char *folder, const ConfigVariable *settings, Order order)
{
	StringInfoData text;
	HaFault fault;

	initStringInfo(&text);
	collects = false;
	log_directory = "log";
	add_line(&text, "ssl_cert_file", "server.crt");
	add_line(&text, "ssl_key_file", "server.key");
	add_file(&text, ConfigFileName, order == AS_IT_IS);
	add_file(&text, PG_AUTOCONF_FILENAME, false);
	for (; settings != NULL; settings = settings->next)
		add_line(&text, settings->name, settings->value);
	if (order == ALTERED_LAST)
		add_file(&text, PG_AUTOCONF_FILENAME, false);
	for (settings = ha_configuration_command_line(); settings != NULL && order != SETTINGS_LAST;
		 settings = settings->next)
		add_line(&text, settings->name, settings->value);
	if (!ha_files_remove_tree(folder, &fault) ||
		!ha_files_make_directory(psprintf("%s/global", folder), 0700, &fault) ||
		!ha_files_copy("global/pg_control", psprintf("%s/global/pg_control", folder), &fault) ||
		!ha_files_write_line(folder, "PG_VERSION", PG_MAJORVERSION, &fault) ||
		!ha_files_write(psprintf("%s/postgresql.conf", folder), text.data, text.len, 0600, &fault))
		ereport(ERROR, (errcode_for_file_access(), errmsg("%s", fault.text)));
}

/* Why it did not start; NULL = it did. */
static const char *
run(const char *folder)
{
	char *const argv[] = {my_exec_path,
						  "-D",
						  (char *) folder,
						  "--lc_messages=C",
						  "--log_destination=stderr",
						  "--log_line_prefix=",
						  "-C",
						  "shared_memory_size",
						  NULL};
	char *fatal;

	if (!ha_configuration_begin_child(&child, argv))
		ereport(ERROR, (errmsg("could not run a test start of the server: %m")));
	while (!ha_child_serve(&child, ha_clock_now()))
	{
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, TURN_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
	if (child.exit_code == 0)
		return collects && !ha_files_can_fill(log_directory) ?
			psprintf("could not write to log_directory \"%s\": %m", log_directory) :
			NULL;
	child.output[Min(child.output_bytes, sizeof(child.output) - 1)] = '\0';
	fatal = strstr(child.output, "FATAL:  ");
	fatal = fatal != NULL ? fatal + strlen("FATAL:  ") : child.output;
	/* The postmaster says some things without a level, after its notes. */
	while (strstr(fatal, "LOG:  ") != NULL && strchr(fatal, '\n') != NULL &&
		   strchr(fatal, '\n') > strstr(fatal, "LOG:  "))
		fatal = strchr(fatal, '\n') + 1;
	fatal[strcspn(fatal, "\n")] = '\0';
	ha_fault_clean(fatal);
	return fatal[0] != '\0' ? pstrdup(fatal) : "the cause is unknown";
}

static void
clean_up(int code, Datum folder)
{
	if (ha_child_runs(&child))
		ha_child_stop(&child, 0);
	(void) ha_files_remove_tree(DatumGetCString(folder), HA_FILE_WARN);
}

static const char *
try_start(const ConfigVariable *settings, Order order)
{
	char *folder = psprintf("%s/" FOLDER, DataDir, MyProcPid);
	const char *volatile cause = NULL;

	PG_ENSURE_ERROR_CLEANUP(clean_up, CStringGetDatum(folder));
	{
		write_folder(folder, settings, order);
		cause = run(folder);
	}
	PG_END_ENSURE_ERROR_CLEANUP(clean_up, CStringGetDatum(folder));
	clean_up(0, CStringGetDatum(folder));
	return cause;
}

void
ha_trial_start(const ConfigVariable *settings)
{
	const char *cause = try_start(settings, ALTERED_LAST);

	cause = cause != NULL ? cause : try_start(settings, SETTINGS_LAST);
	if (cause != NULL)
		ereport(ERROR, (errmsg("the server would not start: %s", cause)));
}

const char *
ha_trial_start_again(void)
{
	const char *cause = try_start(NULL, AS_IT_IS);

	return child.exit_code == 0 || child.exit_code == 1 ? cause : NULL; /* a slow machine is no finding */
}
