/*
 * stanza_upgrade.c: see stanza_upgrade.h.
 */
#include "backup/pgbackrest/stanza_upgrade.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "backup/pgbackrest/command.h"
#include "common/files.h"
#include "common/task.h"

#define COMMAND_US (300 * HA_SECOND_US)
#define CONFIG_BYTES_MAX ((size_t) 1 << 20)
#define DEFAULT_CONFIG "/etc/pgbackrest/pgbackrest.conf"
#define OLD_DEFAULT_CONFIG "/etc/pgbackrest.conf"
#define DEFAULT_INCLUDES "/etc/pgbackrest/conf.d/*.conf"

typedef struct Move
{
	const char *stanza;
	const char *from;
	const char *to;
	bool dry_run;
	HaTeller teller;
} Move;

static HaRepository
repository_of(const HaArchivePush *push)
{
	HaRepository repository = {.stanza.program = push->program};

	snprintf(repository.stanza.name, sizeof(repository.stanza.name), "%s", push->stanza);
	snprintf(repository.stanza.config, sizeof(repository.stanza.config), "%s", push->config);
	return repository;
}

/* ---- The version ---- */

static bool
make_scratch_server(const char *programs, const char *data, HaFault *fault)
{
	HaPath program = ha_path("%s/initdb", programs);
	const char *const argv[] = {program.text, "--no-sync", "-D", data, NULL};
	HaTask task = {.name = "initdb"};

	return ha_process_run(&(HaProcessJob){.argv = argv, .limit_us = COMMAND_US}, &task.end) ||
		ha_task_succeeded(&task, fault);
}

/* A table of versions would be out of date with the next release, so pgBackRest itself is asked. */
static bool
create_scratch_stanza(const HaArchivePush *push, const char *scratch, int major, HaFault *fault)
{
	HaRepository repository = {.stanza = {.name = "check", .program = push->program}};
	HaPath data = ha_path("--pg1-path=%s/data", scratch);
	HaPath store = ha_path("--repo1-path=%s/repository", scratch);
	HaPath lock = ha_path("--lock-path=%s/lock", scratch);
	const char *const arguments[] = {"stanza-create", "--no-config", "--no-online",			 data.text,
									 store.text,	  lock.text,	 "--log-level-file=off", NULL};
	HaFault why = {.text = ""};

	if (!ha_pgbackrest_succeeds(&repository, (const char *const[]){"help", NULL}, COMMAND_US, fault))
	{
		fault->lasting = false;
		return false;
	}
	return ha_pgbackrest_succeeds(&repository, arguments, COMMAND_US, &why) ||
		ha_fault_lasting(fault, "install a newer pgBackRest on all nodes and on its repository host",
						 "pgBackRest cannot archive the WAL of PostgreSQL %d: %.800s", major, why.text);
}

bool
ha_pgbackrest_check_version(const HaArchivePush *push, const char *programs, int major, HaFault *fault)
{
	const char *temporary = getenv("TMPDIR");
	HaPath scratch = ha_path("%s/pg_haops.XXXXXX", temporary != NULL && temporary[0] == '/' ? temporary : "/tmp");
	bool ok;

	if (mkdtemp(scratch.text) == NULL)
	{
		ha_file_fault(fault, HA_FILE_CREATE_DIRECTORY, scratch.text);
		return ha_fault_hint(fault, "set TMPDIR to a directory that this user can write to");
	}
	ok = make_scratch_server(programs, ha_path("%s/data", scratch.text).text, fault) &&
		create_scratch_stanza(push, scratch.text, major, fault);
	(void) ha_files_remove_tree(scratch.text, HA_FILE_WARN);
	return ok;
}

/* ---- The configuration ---- */

/* A directory that was removed can be compared only by its name. */
static bool
is_same_directory(HaPath path, const char *directory)
{
	char real[PATH_MAX];
	char other[PATH_MAX];

	for (size_t length = strlen(path.text); length > 1 && path.text[length - 1] == '/'; length--)
		path.text[length - 1] = '\0';
	return strcmp(path.text, directory) == 0 ||
		(realpath(path.text, real) != NULL && realpath(directory, other) != NULL && strcmp(real, other) == 0);
}

/* This function prints the text with the new path, and returns whether that differs from the old text. */
static bool
print_moved(const Move *move, const char *text, FILE *output)
{
	const char *printed = text;
	const char *value = text;
	size_t length;

	while ((value = ha_pgbackrest_find_data_path(text, move->stanza, value, &length)) != NULL)
	{
		HaPath path = ha_path("%.*s", (int) length, value);

		if (!is_same_directory(path, move->from) || is_same_directory(path, move->to))
			continue;
		(void) fprintf(output, "%.*s%s", (int) (value - printed), printed, move->to);
		printed = value + length;
	}
	(void) fputs(printed, output);
	return printed != text;
}

/* Debian gives the file to postgres, but not its directory, so the file cannot be replaced by a rename there. */
static bool
write_config(const char *path, const char *text, size_t length)
{
	FILE *file;
	bool ok;

	if (ha_files_edit(path, text, length, HA_FAULT_IGNORED))
		return true;
	file = errno == EACCES || errno == EPERM ? fopen(path, "r+e") : NULL;
	if (file == NULL)
		return false;
	ok = fwrite(text, 1, length, file) == length && fflush(file) == 0 && ftruncate(fileno(file), (off_t) length) == 0 &&
		fsync(fileno(file)) == 0;
	return fclose(file) == 0 && ok;
}

static bool
move_in_file(const Move *move, const char *path, HaFault *fault)
{
	char *text = ha_files_read(path, CONFIG_BYTES_MAX, NULL);
	char *moved = NULL;
	size_t length = 0;
	FILE *output = text != NULL ? open_memstream(&moved, &length) : NULL;
	bool differs = output != NULL && print_moved(move, text, output);
	bool ok = output != NULL ? fclose(output) == 0 : errno == ENOENT;

	if (ok && differs)
		ok = move->dry_run ? access(path, W_OK) == 0 : write_config(path, moved, length);
	if (!ok)
		ha_fault(fault,
				 move->dry_run ? "let the owner of the data directory write to that file during the upgrade" :
								 "change the file, then run pgbackrest stanza-upgrade on the leader",
				 "cannot set pgBackRest's pg1-path to \"%s\" in \"%s\": %s", move->to, path, strerror(errno));
	else if (differs && !move->dry_run)
	{
		HaPath said = ha_path("set pg1-path to \"%s\" in \"%s\"; if another machine runs pgbackrest backup, "
							  "change the path there too",
							  move->to, path);

		move->teller.tell(move->teller.self, said.text);
	}
	free(text);
	free(moved);
	return ok;
}

bool
ha_pgbackrest_move_data_path(const HaArchivePush *push, const char *from, const char *to, bool dry_run, HaTeller teller,
							 HaFault *fault)
{
	Move move = {push->stanza, from, to, dry_run, teller};
	glob_t includes = {0};
	bool ok;

	if (push->config[0] != '\0')
		return move_in_file(&move, push->config, fault);
	ok = move_in_file(&move, ha_files_exists(DEFAULT_CONFIG) ? DEFAULT_CONFIG : OLD_DEFAULT_CONFIG, fault);
	(void) ha_files_glob("", DEFAULT_INCLUDES, 0, &includes);
	for (size_t i = 0; ok && i < includes.gl_pathc; i++)
		ok = move_in_file(&move, includes.gl_pathv[i], fault);
	globfree(&includes);
	return ok;
}

/* ---- The stanza ---- */

/* Offline, pgBackRest reads only this control file, and cannot mistake a standby of the other version for the cluster.
 */
bool
ha_pgbackrest_upgrade_stanza(const HaArchivePush *push, const char *data, HaFault *fault)
{
	HaRepository repository = repository_of(push);
	HaPath path = ha_path("--pg1-path=%s", data);
	const char *const arguments[] = {"stanza-upgrade", "--no-online", path.text, "--reset-pg1-host", NULL};

	if (ha_pgbackrest_succeeds(&repository, arguments, COMMAND_US, fault))
		return true;
	snprintf(fault->hint, sizeof(fault->hint),
			 "WAL stays in pg_wal until pgbackrest --stanza=%s stanza-upgrade has succeeded on the leader",
			 push->stanza);
	return false;
}
