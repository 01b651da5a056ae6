/*
 * repository.c: see repository.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "backup/programs.h"
#include "backup/repository.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/format.h"
#include "common/moment.h"
#include "common/private.h"
#include "common/process.h"
#include "backup/pure/windows.h"
#include "common/pure/text.h"

#define RESERVE_MAX (UINT64_C(2) << 30)
#define LOCK_AGAIN_US (50 * HA_US_PER_MS)

/* pg_receivewal may give the partial file its name between the tries. */
static const char restore_wal[] = "#!/bin/sh\n"
								  "# For a manual restore: restore_command = 'sh THIS_FILE %f %p'\n"
								  "wal=$(dirname \"$0\")/wal\n"
								  "cp \"$wal/$1\" \"$2\" 2>/dev/null || cp \"$wal/$1.partial\" \"$2\" 2>/dev/null ||\n"
								  "\tcp \"$wal/$1\" \"$2\" 2>/dev/null\n";

HaPath
ha_repository_path(const HaRepository *repository, const char *format, ...)
{
	char below[PATH_MAX / 2];
	va_list args;

	va_start(args, format);
	vsnprintf(below, sizeof(below), format, args);
	va_end(args);
	return ha_path("%s/%s", repository->directory, below);
}

void
ha_repository_say(const HaRepository *repository, const char *format, ...)
{
	char text[2048];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	/* A name that a user has chosen must not begin a line of its own, or steer the terminal. */
	for (char *c = text; *c != '\0'; c++)
		*c = (char) ((unsigned char) *c < ' ' ? '?' : *c);
	repository->teller.tell(repository->teller.self, text);
}

static bool
read_cluster(HaRepository *repository, HaFault *fault)
{
	HaPath path = ha_repository_path(repository, "cluster");
	json_t *file = json_load_file(path.text, 0, NULL);
	const json_t *marker = json_object_get(file, "format");
	json_int_t format = marker != NULL ? json_integer_value(marker) : 1;
	json_int_t bytes = json_integer_value(json_object_get(file, "segment_bytes"));

	repository->system_id = strtoull(ha_json_text(file, "system_identifier"), NULL, 10);
	repository->major = (int) json_integer_value(json_object_get(file, "major_version"));
	repository->segment_bytes = (uint32_t) bytes;
	snprintf(repository->name, sizeof(repository->name), "%s", ha_json_text(file, "name"));
	snprintf(repository->cluster_id, sizeof(repository->cluster_id), "%s", ha_json_text(file, "cluster_id"));
	snprintf(repository->stanza.name, sizeof(repository->stanza.name), "%s", ha_json_text(file, "stanza"));
	snprintf(repository->stanza.config, sizeof(repository->stanza.config), "%s",
			 ha_json_text(file, "pgbackrest_config"));
	repository->stanza.repo = (int) json_integer_value(json_object_get(file, "pgbackrest_repo"));
	repository->stanza.own_repo = repository->stanza.repo;
	json_decref(file);
	if (access(path.text, R_OK) != 0)
		return ha_fault(fault,
						"specify a backup server's directory, and run the command as its owner; a new "
						"repository must be an empty directory",
						"\"%s\" is not a backup repository: could not read its file \"cluster\": %s",
						repository->directory, strerror(errno));
	if (!ha_format_check("backup repository", repository->directory, format, HA_FORMAT_REPOSITORY, fault))
		return false;
	if (repository->system_id == 0 || bytes < 1 << 20 || bytes > 1 << 30 || (bytes & (bytes - 1)) != 0)
		return ha_fault(fault, "see docs/reference/backup.md for the repository's layout", "\"%s\" is damaged",
						path.text);
	return true;
}

/* But for what a new file system has, and what an earlier try has left. */
static bool
is_new(const HaRepository *repository)
{
	static const char *const signs[] = {"cluster", "wal", "base", "notes", "drill", "aside", "PG_VERSION"};

	for (size_t i = 0; i < sizeof(signs) / sizeof(signs[0]); i++)
	{
		if (ha_files_exists(ha_repository_path(repository, "%s", signs[i]).text))
			return false;
	}
	return true;
}

bool
ha_repository_open(HaRepository *repository, const char *directory, bool may_be_new, HaTeller teller, HaFault *fault)
{
	char real[PATH_MAX];

	*repository = (HaRepository){.teller = teller};
	if (may_be_new && !ha_files_exists(directory) && !ha_private_claim(directory, fault))
		return false;
	if (realpath(directory, real) == NULL)
		return ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, directory);
	if (snprintf(repository->directory, sizeof(repository->directory), "%s", real) >= (int) sizeof(real) / 2)
		return ha_fault(fault, NULL, "the path \"%.100s...\" is too long", real);
	memcpy(repository->root, repository->directory, sizeof(repository->root));
	return may_be_new && is_new(repository) ? ha_private_claim(real, fault) : read_cluster(repository, fault);
}

const char *
ha_repository_locate_aside(const char *given)
{
	static char path[PATH_MAX];

	return given != NULL && (strchr(given, '/') != NULL || strlen(given) != 16) && realpath(given, path) != NULL ?
		path :
		given;
}

bool
ha_repository_look_aside(HaRepository *repository, const char *name, HaFault *fault)
{
	repository->aside = name;
	if (ha_repository_is_kept_wal(name))
	{
		if (access(ha_path("%s/.", name).text, R_OK) == 0)
			return true;
		ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, name);
		return ha_fault_hint(fault, "copy the directory to this machine, and let the owner of the repository read it");
	}
	return name == NULL ||
		(strlen(name) == 16 && ha_files_is_directory(ha_repository_path(repository, "aside/%s", name).text)) ||
		ha_fault(fault, NULL, "there is no \"%.40s\" in \"%s/aside\"", name, repository->directory);
}

[[nodiscard]] static bool
write_cluster(const HaRepository *repository, const char *path, HaFault *fault)
{
	const HaStanza *stanza = &repository->stanza;
	json_t *file = json_pack("{ss so si si ss si}", "name", repository->name, "system_identifier",
							 json_sprintf("%" PRIu64, repository->system_id), "major_version", repository->major,
							 "segment_bytes", (int) repository->segment_bytes, "cluster_id", repository->cluster_id,
							 "format", 1);
	json_t *more = json_pack("{si ss ss si}", "format", HA_FORMAT_REPOSITORY, "stanza", stanza->name,
							 "pgbackrest_config", stanza->config, "pgbackrest_repo", stanza->repo);
	bool ok = !ha_repository_has_stanza(repository) || json_object_update(file, more) == 0;
	char *text = json_dumps(file, JSON_INDENT(2));

	ok = ((ok && text != NULL) || ha_fault(fault, NULL, "out of memory")) &&
		ha_files_write(path, text, strlen(text), 0600, fault);
	free(text);
	json_decref(file);
	json_decref(more);
	return ok;
}

bool
ha_repository_begin(const HaRepository *repository, HaFault *fault)
{
	static const char *const folders[] = {"wal", "base", "notes", "notes/seals", "aside"};
	HaPath path = ha_repository_path(repository, "cluster");
	bool ok = (ha_files_exists(path.text) && !ha_repository_has_stanza(repository)) ||
		write_cluster(repository, path.text, fault);

	for (size_t i = 0; ok && i < sizeof(folders) / sizeof(folders[0]); i++)
		ok = ha_files_make_directory(ha_repository_path(repository, "%s", folders[i]).text, 0700, fault);
	path = ha_repository_path(repository, "restore-wal");
	return ok && ha_files_make_directory(ha_path("%s/questions", repository->root).text, 0700, fault) &&
		(ha_files_exists(path.text) || ha_repository_has_stanza(repository) ||
		 ha_files_write(path.text, restore_wal, strlen(restore_wal), 0700, fault));
}

bool
ha_repository_find_programs(HaRepository *repository, const char *wanted, HaFault *fault)
{
	int major;

	if (geteuid() == 0)
		return ha_fault(
			fault, "run the command as the owner of the backups; if that is root, first run chown -R postgres: on them",
			"cannot run PostgreSQL programs as root");
	if (wanted == NULL && ha_programs_search(NULL, repository->major, repository->programs))
		return true;
	if (!ha_pgdata_find_programs(wanted, repository->programs, fault) ||
		!ha_pgdata_programs_major(repository->programs, &major, fault))
		return false;
	return major == repository->major ||
		ha_fault(fault, "specify the matching PostgreSQL programs with --programs",
				 "the programs in \"%s\" are from PostgreSQL %d, but the backups are from PostgreSQL %d",
				 repository->programs, major, repository->major);
}

int
ha_repository_lock(const HaRepository *repository, HaRepositoryLock lock, HaUs limit_us)
{
	const char *folder = lock == HA_LOCK_SERVER ? "." :
		lock == HA_LOCK_DRILL					? "notes" :
		lock == HA_LOCK_LIST					? "wal" :
												  "base";
	bool is_shared = lock == HA_LOCK_SERVER || lock == HA_LOCK_DRILL; /* by all generations */
	HaPath path = ha_path("%s/%s", is_shared ? repository->root : repository->directory, folder);
	HaUs until_us = ha_clock_now().mono_us + limit_us;
	int fd;

	if (lock == HA_LOCK_DRILL)
		(void) mkdir(path.text, 0700); /* a copy may lack it */
	fd = open(path.text, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	/* Where a file system has no locks, one does without. */
	while (fd >= 0 && flock(fd, (lock == HA_LOCK_READ ? LOCK_SH : LOCK_EX) | LOCK_NB) != 0 && errno == EWOULDBLOCK)
	{
		if (ha_clock_now().mono_us >= until_us || !ha_process_pause(LOCK_AGAIN_US))
		{
			close(fd);
			return -1;
		}
	}
	return fd;
}

uint64_t
ha_repository_reserve(const char *path)
{
	struct statvfs about;
	uint64_t part = statvfs(path, &about) == 0 ? (uint64_t) about.f_blocks * about.f_frsize / 20 : 0;

	return part < RESERVE_MAX ? part : RESERVE_MAX;
}

/* ---- Notes ---- */

json_t *
ha_repository_note(const HaRepository *repository, const char *name)
{
	json_t *note = json_load_file(ha_repository_path(repository, "notes/%s.json", name).text, 0, NULL);

	if (json_is_object(note))
		return note;
	json_decref(note);
	return json_pack("{}");
}

bool
ha_repository_write_note(const HaRepository *repository, const char *name, json_t *note, HaFault *fault)
{
	HaPath path = ha_repository_path(repository, "notes/%s.json", name);
	char *text;
	bool ok;

	if (ha_repository_uses_other_repo(repository))
		json_object_set_new(note, "pgbackrest_repo", json_integer(repository->stanza.repo));
	text = json_dumps(note, JSON_INDENT(2) | JSON_REAL_PRECISION(12));
	ok = (text != NULL || ha_fault(fault, NULL, "out of memory")) &&
		ha_files_write(path.text, text, strlen(text), 0600, fault);
	free(text);
	return ok;
}

bool
ha_repository_note_applies(const HaRepository *repository, const json_t *note)
{
	json_int_t repo = json_integer_value(json_object_get(note, "pgbackrest_repo"));

	return repo != 0 ? repo == repository->stanza.repo : !ha_repository_uses_other_repo(repository);
}

const char *
ha_json_text(const json_t *note, const char *name)
{
	const char *text = json_string_value(json_object_get(note, name));

	return text != NULL ? text : "";
}

int64_t
ha_json_time(const json_t *note, const char *name)
{
	int64_t wall_us = 0;

	ha_moment_parse(ha_json_text(note, name), &wall_us, HA_FAULT_IGNORED);
	return wall_us;
}

void
ha_json_set_text(json_t *note, const char *name, const char *text)
{
	char clean[1024];

	snprintf(clean, sizeof(clean), "%s", text);
	ha_text_clean(clean);
	json_object_set_new(note, name, clean[0] != '\0' ? json_string(clean) : json_null());
}

void
ha_json_set_time(json_t *note, const char *name, int64_t wall_us)
{
	json_object_set_new(note, name, wall_us != 0 ? json_string(ha_moment_exact(wall_us).text) : json_null());
}

void
ha_json_set_lsn(json_t *note, const char *name, HaLsn lsn)
{
	json_object_set_new(note, name, lsn != 0 ? json_sprintf(HA_LSN_FORMAT, HA_LSN_ARGS(lsn)) : json_null());
}

void
ha_json_set_seconds(json_t *note, const char *name, HaUs us)
{
	json_object_set_new(note, name, us != 0 ? json_real((double) (us / 1000) / 1000) : json_null());
}

json_t *
ha_json_last(const json_t *object, const char *name)
{
	const json_t *array = json_object_get(object, name);

	return json_array_get(array, json_array_size(array) - 1);
}

json_int_t
ha_json_inner_number(const json_t *object, const char *part, const char *name)
{
	return json_integer_value(json_object_get(json_object_get(object, part), name));
}
