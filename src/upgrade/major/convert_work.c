/*
 * convert_work.c: the work folders of a major upgrade, and the configuration of the servers in them.
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "upgrade/major/convert_parts.h"
#include "common/files.h"
#include "pgtools/conffile.h"
#include "settings/settings.h"

#define JOBS_MAX 8
#define MEMBER_LINES "copy_of_postgresql.auto.conf" /* An error in a setting shows this name. */

/*
 * Without background workers, no subscription and no job scheduler writes. The library of pg_haops stays among the
 * preloaded ones, because it does nothing in binary upgrade mode and in single-user mode.
 */
static const char isolation[] = "listen_addresses = ''\n"
								"unix_socket_group = ''\n"
								"external_pid_file = 'external.pid'\n"
								"shared_buffers = 128MB\n"
								"huge_pages = off\n"
								"logging_collector = off\n"
								"log_destination = stderr\n"
								"log_line_prefix = ''\n"
								"log_min_messages = warning\n"
								"log_statement = none\n"
								"log_min_duration_statement = -1\n"
								"lc_messages = 'C'\n"
								"archive_mode = off\n"
								"synchronous_standby_names = ''\n"
								"max_worker_processes = 0\n"
								"max_logical_replication_workers = 0\n"
								"max_slot_wal_keep_size = -1\n"
								"default_transaction_read_only = off\n"
								"default_tablespace = ''\n"
								"temp_tablespaces = ''\n"
								"statement_timeout = 0\n"
								"lock_timeout = 0\n"
								"idle_session_timeout = 0\n"
								"idle_in_transaction_session_timeout = 0\n";

static const char isolation_since_17[] = "summarize_wal = off\n"
										 "synchronized_standby_slots = ''\n"
										 "transaction_timeout = 0\n";

HaPath
ha_work_path(const HaLocal *local, const char *name)
{
	return ha_path("%s/" HA_CONVERT_FOLDER "/%s", local->data, name);
}

bool
ha_work_has(const HaLocal *local, const char *name)
{
	return ha_files_exists(ha_work_path(local, name).text);
}

bool
ha_work_remove(const HaLocal *local, const char *name, HaFault *fault)
{
	return ha_files_remove_tree(ha_work_path(local, name).text, fault);
}

bool
ha_work_write(const char *path, const char *text, HaFault *fault)
{
	return ha_files_write(path, text, strlen(text), 0600, fault);
}

bool
ha_work_run(const HaProcessJob *job, HaFault *fault)
{
	HaProcessEnd end;

	if (ha_process_run(job, &end))
		return true;
	return ha_fault(fault, NULL, "%s %s", strrchr(job->argv[0], '/') + 1, ha_process_end_text(&end).text);
}

HaSqlNumber
ha_work_jobs(void)
{
	long processors = sysconf(_SC_NPROCESSORS_ONLN);

	return ha_pgconn_number(processors < 1 ? 1 : processors > JOBS_MAX ? JOBS_MAX : processors);
}

bool
ha_work_adapt_auto_conf(const char *path, int major, HaFault *fault)
{
	int count;

	if (major == 15)
		return ha_conffile_keep_line(path, HA_CONFFILE_NO_TRIGGER, fault);
	return ha_conffile_unset(path, (const char *const[]){"promote_trigger_file", NULL}, &count, fault);
}

/* This function copies what overrides postgresql.conf: ALTER SYSTEM, and the command line of the last start. */
static bool
copy_member_lines(const HaLocal *local, const char *path, int major, HaFault *fault)
{
	char command_line[HA_SETTINGS_BLOCK_SIZE];
	char *altered = ha_settings_read(local->data, "postgresql.auto.conf");
	char *text = NULL;
	bool ok;

	ha_settings_of_last_start(local, command_line, sizeof(command_line));
	ok = asprintf(&text, "%s\n%s", altered != NULL ? altered : "", command_line) >= 0;
	free(altered);
	if (!ok)
		return ha_fault(fault, NULL, "out of memory");
	ok = ha_work_write(path, text, fault) && ha_work_adapt_auto_conf(path, major, fault);
	free(text);
	return ok;
}

bool
ha_work_configure(const HaLocal *local, const char *name, int major, const char *more, HaFault *fault)
{
	HaPath directory = ha_work_path(local, name);
	char text[8 * PATH_MAX] = "";
	size_t length;

	if (!ha_conffile_add(text, sizeof(text), "include", ha_path("%s/postgresql.conf", local->config).text) ||
		!ha_conffile_add(text, sizeof(text), "include", MEMBER_LINES) ||
		!ha_conffile_add(text, sizeof(text), "data_directory", directory.text))
		return ha_fault(fault, NULL, "cannot use the path \"%s\" in a configuration file", directory.text);
	length = strlen(text);
	snprintf(text + length, sizeof(text) - length, "%s%s%s", isolation, major >= 17 ? isolation_since_17 : "", more);
	return copy_member_lines(local, ha_path("%s/" MEMBER_LINES, directory.text).text, major, fault) &&
		ha_work_write(ha_path("%s/postgresql.conf", directory.text).text, text, fault);
}

static bool
visit_tablespace(const char *location, int major, HaTablespaceVisitor visit, HaFault *fault)
{
	HaPath prefix = ha_path("PG_%d_", major);
	DIR *directory = opendir(location);
	bool ok = true;

	if (directory == NULL)
		return true;
	for (const struct dirent *entry; ok && (entry = readdir(directory)) != NULL;)
	{
		if (strncmp(entry->d_name, prefix.text, strlen(prefix.text)) == 0)
			ok = visit(ha_path("%s/%s", location, entry->d_name).text, fault);
	}
	closedir(directory);
	return ok;
}

bool
ha_work_visit_tablespaces(const char *data, int major, HaTablespaceVisitor visit, HaFault *fault)
{
	DIR *links = opendir(ha_path("%s/pg_tblspc", data).text);
	bool ok = true;

	if (links == NULL)
		return true;
	for (const struct dirent *entry; ok && (entry = readdir(links)) != NULL;)
	{
		char location[PATH_MAX];

		if (entry->d_name[0] != '.' && realpath(ha_path("%s/pg_tblspc/%s", data, entry->d_name).text, location) != NULL)
			ok = visit_tablespace(location, major, visit, fault);
	}
	closedir(links);
	return ok;
}
