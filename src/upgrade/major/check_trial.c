/*
 * check_trial.c: lets the new version itself say whether it can run this node.
 *
 * An empty data directory starts in single-user mode with the member's configuration, which loads the preloaded
 * libraries. It then looks for all that the databases use, and reads pg_hba.conf.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "upgrade/major/check_parts.h"
#include "common/files.h"
#include "common/pure/text.h"
#include "pgtools/conffile.h"

/* trial.sql names these two files as well. */
#define NEEDS_FILE "haops_needs"
#define PROBLEM_FILE "haops_problem"
#define PROBLEM_BYTES_MAX 65536

static const char trial_needs_sql[] = {
#embed "build/embedded/upgrade/scripts/trial_needs.sql"
	, '\0'};
static const char trial_sql[] = {
#embed "build/embedded/upgrade/scripts/trial.sql"
	, '\0'};

/* ---- What the databases need ---- */

typedef struct Needs
{
	FILE *file;
	bool must_be_complete;
} Needs;

/* This function writes a field in the text format of COPY. */
static void
write_field(FILE *file, const char *text, char end)
{
	for (const char *c = text; *c != '\0'; c++)
	{
		if (strchr("\\\t\r\n", *c) != NULL)
			fprintf(file, "\\%03o", (unsigned) *c);
		else
			fputc(*c, file);
	}
	fputc(end, file);
}

static bool
write_database(void *self, HaPgTarget target, const char *database, HaFault *fault)
{
	const Needs *needs = self;
	HaFault why;
	PGresult *rows = ha_pgconn_query(target, HA_SQL(trial_needs_sql), &why);

	if (rows == NULL)
	{
		ha_fault_prefix(&why, "could not list the extensions of database \"%s\": ", database);
		if (needs->must_be_complete)
			*fault = why;
		else
			ha_command_warn(&why);
		return !needs->must_be_complete;
	}
	for (int row = 0; row < PQntuples(rows); row++)
	{
		write_field(needs->file, ha_pgconn_text(rows, row, 0), '\t');
		write_field(needs->file, ha_pgconn_text(rows, row, 1), '\t');
		write_field(needs->file, database, '\n');
	}
	PQclear(rows);
	return true;
}

static bool
write_needs(const HaNodeCheck *check, HaFault *fault)
{
	HaPath path = ha_work_path(check->local, HA_WORK_TRIAL "/" NEEDS_FILE);
	Needs needs = {fopen(path.text, "we"), .must_be_complete = check->login != NULL};
	bool ok;

	if (needs.file == NULL)
		return ha_file_fault(fault, HA_FILE_WRITE, path.text);
	ok = !check->has_databases || ha_work_visit_databases(check->local, check->login, write_database, &needs, fault);
	if (fclose(needs.file) != 0 && ok)
		return ha_file_fault(fault, HA_FILE_WRITE, path.text);
	return ok;
}

/* ---- The trial ---- */

static bool
create_directory(const HaNodeCheck *check, HaFault *fault)
{
	HaPath program = ha_path("%s/initdb", check->programs);
	HaPath directory = ha_work_path(check->local, HA_WORK_TRIAL);
	HaPath segment_size = ha_path("--wal-segsize=%u", check->segment_bytes >> 20);
	const char *const argv[] = {program.text, "-D",			directory.text,			"--auth=reject",
								"--no-sync",  "--locale=C", "--encoding=SQL_ASCII", segment_size.text,
								NULL};
	char hba_file[HA_PGDATA_VALUE_SIZE];
	char lines[2 * HA_PGDATA_VALUE_SIZE + 16] = "";

	if (!ha_pgdata_setting(check->local->programs, check->local->config, "hba_file", hba_file, fault))
		return false;
	(void) ha_conffile_add(lines, sizeof(lines), "hba_file", hba_file);
	return ha_work_run(&(HaProcessJob){argv, .errors_apart = true, .limit_us = HA_WORK_STEP_LIMIT_US}, fault) &&
		ha_work_configure(check->local, HA_WORK_TRIAL, check->major, lines, fault);
}

/* The output also has prompts and a banner, which are of no interest. */
static void
keep_message(void *self, const char *line)
{
	static const char *const levels[] = {"LOG:  ", "ERROR:  ", "FATAL:  "};
	HaText *messages = self;

	for (size_t i = 0; i < sizeof(levels) / sizeof(levels[0]); i++)
	{
		const char *message = strstr(line, levels[i]);

		if (message == NULL)
			continue;
		message += strlen(levels[i]);
		ha_text_add(messages, messages->length > 0 ? "; " : "");
		ha_text_add_foreign(messages, message, strlen(message));
		return;
	}
}

static bool
run_trial(const HaNodeCheck *check, HaFault *fault)
{
	HaPath program = ha_path("%s/postgres", check->programs);
	HaPath directory = ha_work_path(check->local, HA_WORK_TRIAL);
	/* clang-format off */
	const char *const argv[] = {program.text, "--single", "-j", "-F", "-D", directory.text, "-clog_line_prefix=",
		"-clog_checkpoints=off", "-clog_min_error_statement=panic", "-csearch_path=pg_catalog",
		"-cmax_worker_processes=100", "template1", NULL};
	/* clang-format on */
	char why[800];
	HaText messages = ha_text(why, sizeof(why));
	const HaProcessJob job = {argv, .input = trial_sql, .limit_us = HA_WORK_STEP_LIMIT_US, .line = keep_message,
							  .self = &messages};
	HaProcessEnd end;

	if (ha_process_run(&job, &end) && ha_work_has(check->local, HA_WORK_TRIAL "/" PROBLEM_FILE))
		return true;
	return ha_fault(fault,
					"install pg_haops and each library of shared_preload_libraries for the new version, and remove "
					"the settings that it does not have",
					"PostgreSQL %d would not start with this node's configuration: %s", check->major,
					messages.length > 0 ? why : ha_process_end_text(&end).text);
}

static bool
refuse(const HaNodeCheck *check, const char *kind, const char *name, const char *place, const char *detail,
	   HaFault *fault)
{
	if (strcmp(kind, "version") == 0)
		return ha_fault(fault, "install the same version of pg_haops for both versions of PostgreSQL",
						"PostgreSQL %d in \"%s\" has %s%s, but this is pg_haops " HA_VERSION, check->major,
						check->programs, name[0] != '\0' ? "pg_haops " : "no pg_haops", name);
	if (strcmp(kind, "extension") == 0)
		return ha_fault(fault, "install it for the new version on every node, or drop it",
						"extension \"%s\" of database \"%s\" is not installed for PostgreSQL %d", name, place,
						check->major);
	if (strcmp(kind, "library") == 0)
		return ha_fault(fault, "install it for the new version on every node, or drop what uses it",
						"PostgreSQL %d cannot load library \"%s\", which database \"%s\" uses: %s", check->major, name,
						place, detail);
	if (strcmp(kind, "option") == 0)
		return ha_fault(fault,
						strncmp(name, "pg_attver=", strlen("pg_attver=")) == 0 ?
							"install a newer minor release of the new version: PostgreSQL itself sets this option" :
							"use a build of the new version that has this option, or reset it with ALTER TABLE",
						"PostgreSQL %d refuses the column option %s of database \"%s\": %s", check->major, name, place,
						detail);
	if (strcmp(kind, "setting") == 0)
		return ha_fault(fault, "reset it with ALTER DATABASE, ALTER ROLE or ALTER FUNCTION",
						"PostgreSQL %d refuses the setting \"%s\", which is set in database \"%s\": %s", check->major,
						name, place, detail);
	return ha_fault(fault, "correct that line", "PostgreSQL %d refuses line %s of \"%s\": %s", check->major, name,
					place, detail);
}

static bool
read_problem(const HaNodeCheck *check, HaFault *fault)
{
	HaPath path = ha_work_path(check->local, HA_WORK_TRIAL "/" PROBLEM_FILE);
	char *text = ha_files_read(path.text, PROBLEM_BYTES_MAX, NULL);
	const char *fields[4] = {"", "", "", ""};
	char *rest = text;
	bool ok;

	if (text == NULL)
		return ha_file_fault(fault, HA_FILE_READ, path.text);
	for (int i = 0; i < 4 && rest != NULL; i++)
	{
		char *field = strsep(&rest, "\t\n");

		ha_text_clean(field);
		fields[i] = field;
	}
	ok = fields[0][0] == '\0' || refuse(check, fields[0], fields[1], fields[2], fields[3], fault);
	free(text);
	return ok;
}

bool
ha_check_by_trial(const HaNodeCheck *check, HaFault *fault)
{
	const HaLocal *local = check->local;
	HaPath folder = ha_path("%s/" HA_CONVERT_FOLDER, local->data);
	bool had_folder = ha_files_exists(folder.text);
	bool ok;

	if (!ha_files_make_directory(folder.text, 0700, fault))
		return false;
	ok = ha_work_remove(local, HA_WORK_TRIAL, fault) && create_directory(check, fault) && write_needs(check, fault) &&
		run_trial(check, fault) && read_problem(check, fault);
	(void) ha_work_remove(local, HA_WORK_TRIAL, HA_FAULT_IGNORED);
	if (!had_folder)
		(void) rmdir(folder.text);
	return ok;
}
