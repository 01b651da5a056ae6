/*
 * attach.c: see attach.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "backup/generation.h"
#include "backup/pgbackrest/attach.h"
#include "backup/pgbackrest/command.h"
#include "backup/pgbackrest/fetch.h"
#include "backup/pgbackrest/listing.h"
#include "common/files.h"
#include "common/pure/checksum.h"
#include "common/task.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."
#define CONTROL_BYTES 8192
#define INITDB_US (600 * HA_SECOND_US)

bool
ha_pgbackrest_configure(HaRepository *repository, const HaStanzaOptions *options, HaFault *fault)
{
	HaStanza *stanza = &repository->stanza;
	const char *name = options->name;

	if (name != NULL &&
		(name[0] == '\0' || strlen(name) >= sizeof(stanza->name) || name[strspn(name, NAME_CHARACTERS)] != '\0'))
		return ha_fault(fault, NULL, "a stanza name must have 1 to 63 characters: letters, digits, dots, - or _");
	if (name != NULL && repository->system_id != 0 && strcmp(name, stanza->name) != 0)
		return ha_fault(fault, "specify a new directory with --dir", "repository \"%s\" is already set up for %s%s",
						repository->directory, stanza->name[0] != '\0' ? "the stanza " : "the built-in engine",
						stanza->name);
	if (name != NULL)
		snprintf(stanza->name, sizeof(stanza->name), "%s", name);
	if (stanza->name[0] == '\0')
		return (options->config == NULL && options->repo == 0) ||
			ha_fault(fault, NULL, "--pgbackrest-config and --pgbackrest-repo need --stanza");
	if (options->repo != 0 || stanza->repo == 0)
		stanza->repo = options->repo != 0 ? (int) options->repo : 1;
	if (options->config != NULL)
	{
		char here[PATH_MAX / 2] = "";
		bool relative = options->config[0] != '/' && getcwd(here, sizeof(here)) != NULL;

		snprintf(stanza->config, sizeof(stanza->config), "%s%s%s", here, relative ? "/" : "", options->config);
	}
	return true;
}

/* The identifier comes first, and the checksum follows all that it covers; where depends on the version. */
static bool
set_system_id(char *control, uint64_t system_id)
{
	for (size_t at = sizeof(system_id); at < CONTROL_BYTES; at += sizeof(uint32_t))
	{
		uint32_t sum = ha_checksum_crc32c(control, at);

		if (memcmp(control + at, &sum, sizeof(sum)) != 0)
			continue;
		memcpy(control, &system_id, sizeof(system_id));
		sum = ha_checksum_crc32c(control, at);
		memcpy(control + at, &sum, sizeof(sum));
		return true;
	}
	return false;
}

bool
ha_pgbackrest_prepare(const HaRepository *repository, HaFault *fault)
{
	HaPath path = ha_repository_path(repository, "notes/global/pg_control");
	HaPath made = ha_repository_path(repository, "wal/initdb/global/pg_control");
	HaPath data = ha_repository_path(repository, "wal/initdb");
	HaPath program = ha_path("%s/initdb", repository->programs);
	const char *const argv[] = {program.text, "--no-sync", "-D", data.text, NULL};
	HaTask task = {.name = "initdb"};
	size_t count = 0;
	char *control;
	bool ok;

	if (!ha_repository_has_stanza(repository) || ha_files_exists(path.text))
		return true;
	(void) ha_files_remove_tree(data.text, HA_FILE_WARN);
	(void) ha_files_make_directory(data.text, 0700, HA_FILE_WARN);
	if (!ha_process_run(&(HaProcessJob){.argv = argv, .limit_us = INITDB_US}, &task.end))
		return ha_task_succeeded(&task, fault);
	control = ha_files_read(made.text, CONTROL_BYTES, &count);
	if (control == NULL)
		ok = ha_file_fault(fault, HA_FILE_READ, made.text);
	else if (count != CONTROL_BYTES || !set_system_id(control, repository->system_id))
		ok = ha_fault(fault, NULL, "\"%s\" is missing or damaged", made.text);
	else
		ok = ha_files_make_directory(ha_repository_path(repository, "notes/global").text, 0700, fault) &&
			ha_files_write(path.text, control, count, 0600, fault);
	free(control);
	(void) ha_files_remove_tree(data.text, HA_FILE_WARN);
	return ok;
}

/* What a backup server learns from the cluster. */
static bool
identify(HaRepository *repository, const json_t *info, const char *programs, HaFault *fault)
{
	const json_t *databases = json_object_get(info, "db");
	const json_t *database = json_array_get(databases, json_array_size(databases) - 1);
	const json_t *archives = json_object_get(info, "archive");
	const char *segment = ha_json_text(json_array_get(archives, json_array_size(archives) - 1), "max");
	size_t count = 0;

	repository->system_id = (uint64_t) json_integer_value(json_object_get(database, "system-id"));
	repository->major = (int) strtol(ha_json_text(database, "version"), NULL, 10);
	memcpy(repository->name, repository->stanza.name, sizeof(repository->name));
	if (segment[0] == '\0')
		return ha_fault(fault, NULL, "the stanza \"%s\" has no WAL", repository->stanza.name);
	if (ha_repository_find_programs(repository, programs, fault) && ha_pgbackrest_prepare(repository, fault))
	{
		free(ha_pgbackrest_fetch(repository, segment, &count, fault));
		if (count == 0) /* one damaged file must not hide the backups */
			free(ha_pgbackrest_fetch(repository, ha_json_text(ha_json_last(info, "archive"), "min"), &count, fault));
	}
	repository->segment_bytes = (uint32_t) count;
	if (count != 0)
	{
		*fault = (HaFault){.text = ""};
		return ha_repository_begin(repository, fault);
	}
	(void) ha_files_remove_tree(ha_repository_path(repository, "notes").text, HA_FILE_WARN);
	(void) ha_files_remove_tree(ha_repository_path(repository, "wal").text, HA_FILE_WARN);
	return false;
}

static bool
refuse_root(HaFault *fault)
{
	return geteuid() != 0 ||
		ha_fault(fault,
				 "run the command as the owner of the backups; if that is root, first run chown -R postgres: on them",
				 "cannot run as root, because the backup server could not read the files that root creates");
}

bool
ha_pgbackrest_open(HaRepository *repository, const char *directory, const HaStanzaOptions *options,
				   const char *programs, HaTeller teller, HaFault *fault)
{
	json_t *info;
	bool ok;

	/* With --stanza the directory may be created, and its owner would then be root. */
	if ((options->name != NULL && !refuse_root(fault)) ||
		!ha_repository_open(repository, directory, options->name != NULL, teller, fault) ||
		!ha_generation_open_current(repository, fault) || !ha_pgbackrest_configure(repository, options, fault) ||
		(ha_repository_has_stanza(repository) && !refuse_root(fault)))
		return false;
	if (options->timeline != 0 && !ha_repository_has_stanza(repository))
		return ha_fault(fault, "use --aside to access WAL that a failover discarded",
						"--timeline needs a pgBackRest stanza: this repository holds only the cluster's history");
	repository->timeline = (HaTli) options->timeline;
	if (repository->system_id != 0)
		return true;
	info = ha_pgbackrest_info(repository, fault);
	ok = info != NULL && identify(repository, info, programs, fault);
	json_decref(info);
	return ok;
}
