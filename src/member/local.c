/*
 * local.c: see local.h.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "member/local.h"
#include "common/clock.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "common/path.h"
#include "common/format.h"
#include "peer/operator.h"
#include "common/private.h"
#include "pgtools/postmaster_opts.h"
#include "pgtools/pure/ledger.h"

/* ---- Who runs us ---- */

static bool
owned_by_us(const char *path, HaFault *fault)
{
	const struct passwd *owner;
	char hint[256];
	struct stat about;

	if (stat(path, &about) != 0)
		return ha_file_fault(fault, HA_FILE_ACCESS, path);
	if (about.st_uid == geteuid() && about.st_uid != 0)
		return true;
	owner = getpwuid(about.st_uid);
	snprintf(hint, sizeof(hint), "run this command as the user %s",
			 owner != NULL && about.st_uid != 0 ? owner->pw_name : "who runs PostgreSQL");
	return ha_fault(fault, hint, "\"%s\" does not belong to the user who runs pg_haops", path);
}

static bool
not_root(HaFault *fault)
{
	if (geteuid() != 0)
		return true;
	return ha_fault(fault, "run this command as the user who runs PostgreSQL, for example postgres",
					"PostgreSQL programs cannot be run as root");
}

/* ---- Places ---- */

static bool
absolute(const char *from, char path[PATH_MAX], HaFault *fault)
{
	char here[PATH_MAX];

	if (from[0] == '/')
	{
		if (snprintf(path, PATH_MAX, "%s", from) < PATH_MAX)
			return true;
	}
	else if (getcwd(here, sizeof(here)) != NULL && ha_files_path(path, here, from))
		return true;
	return ha_fault(fault, NULL, "the path \"%.200s\" is too long", from);
}

static bool
find_programs(HaLocal *local, const HaLocalPlaces *places, HaFault *fault)
{
	return ha_pgdata_find_programs(places->programs, local->programs, fault) &&
		ha_pgdata_programs_major(local->programs, &local->major, fault);
}

bool
ha_local_setting_if_known(const HaLocal *local, const char *name, char value[HA_PGDATA_VALUE_SIZE], HaFault *fault)
{
	if (ha_pgdata_setting(local->programs, local->config, name, value, fault))
		return true;
	value[0] = '\0';
	if (fault->code != HA_FAULT_UNKNOWN_SETTING)
		return false;
	memset(fault, 0, sizeof(*fault));
	return true;
}

static bool
place_state(HaLocal *local, const HaLocalPlaces *places, HaFault *fault)
{
	char value[HA_PGDATA_VALUE_SIZE] = "";
	char file[PATH_MAX];
	size_t length;

	if (places->state != NULL)
	{
		if (!absolute(places->state, local->state, fault))
			return false;
	}
	else if (!ha_files_path(local->state, local->data, HA_LOCAL_STATE) ||
			 !ha_files_path(file, local->state, HA_STORE_FILE) || !ha_files_exists(file))
	{
		if (!ha_local_setting_if_known(local, "pg_haops.state_directory", value, fault))
			return false;
		if (value[0] == '/')
			snprintf(local->state, sizeof(local->state), "%s", value);
		else if (!ha_files_path(local->state, local->data, HA_LOCAL_STATE))
			return ha_fault(fault, NULL, "the path of the state directory is too long");
	}
	length = strlen(local->data);
	local->state_inside = strncmp(local->state, local->data, length) == 0 && local->state[length] == '/';
	return true;
}

static bool
place_key(HaLocal *local, const HaLocalPlaces *places, HaFault *fault)
{
	char value[HA_PGDATA_VALUE_SIZE] = "";

	if (places->key != NULL)
		return absolute(places->key, local->key_file, fault);
	if (ha_files_path(local->key_file, local->state, HA_LOCAL_KEY) && ha_files_exists(local->key_file))
		return true;
	if (!ha_local_setting_if_known(local, "pg_haops.key_file", value, fault))
		return false;
	if (value[0] == '/')
		snprintf(local->key_file, sizeof(local->key_file), "%s", value);
	else if (!ha_files_path(local->key_file, local->state, HA_LOCAL_KEY))
		return ha_fault(fault, NULL, "the path of the key file is too long");
	return true;
}

static bool
has_configuration(const HaLocal *local, HaFault *fault)
{
	char path[PATH_MAX];

	return (ha_files_path(path, local->config, "postgresql.conf") && ha_files_exists(path)) ||
		ha_fault(fault,
				 "use --config to specify the directory that contains this server's postgresql.conf and "
				 "pg_hba.conf",
				 "there is no postgresql.conf in \"%s\"", local->config);
}

/*
 * Files that initdb has left in the data directory may not be those that count. PostgreSQL notes its arguments in
 * postmaster.opts, each in double quotes; a copy may have that of another server.
 */
static void
place_config(HaLocal *local)
{
	char path[PATH_MAX];
	HaPostmasterOpts options = ha_postmaster_opts_open(local->data);
	char named[PATH_MAX] = "";
	char value[HA_PGDATA_VALUE_SIZE];

	memcpy(local->config, local->data, sizeof(local->data));
	while (ha_postmaster_opts_next(&options))
	{
		if (strcmp(options.name, "config_file") == 0 && options.value[0] == '/')
			snprintf(named, sizeof(named), "%.*s", (int) (strrchr(options.value, '/') - options.value), options.value);
	}
	if (named[0] == '\0' && options.directory != NULL)
		snprintf(named, sizeof(named), "%s", options.directory);
	if (named[0] == '/' && realpath(named, path) != NULL && strcmp(path, local->data) != 0 &&
		ha_pgdata_setting(local->programs, named, "data_directory", value, HA_FAULT_IGNORED) &&
		realpath(value, path) != NULL && strcmp(path, local->data) == 0)
		snprintf(local->config, sizeof(local->config), "%s", named);
	ha_postmaster_opts_close(&options);
}

bool
ha_local_settle(HaLocal *local, const HaLocalPlaces *places, HaFault *fault)
{
	char real[PATH_MAX];
	int major;

	if (realpath(local->data, real) == NULL)
		return ha_file_fault(fault, HA_FILE_ACCESS, local->data);
	memcpy(local->data, real, sizeof(real));
	if (!owned_by_us(local->data, fault) || !ha_pgdata_major(local->data, &major, fault))
		return false;
	if (major != local->major)
		return ha_fault(fault, "specify the directory of the matching PostgreSQL programs with --programs",
						"data directory \"%s\" is for PostgreSQL %d, but the programs in \"%s\" are version %d",
						local->data, major, local->programs, local->major);
	if (places->config == NULL)
		place_config(local);
	else if (!absolute(places->config, local->config, fault))
		return false;
	return has_configuration(local, fault) && place_state(local, places, fault) &&
		ha_format_check_member(local->state, fault) && place_key(local, places, fault);
}

/* A copy has no configuration of its own where that lies outside, and the one at hand is its origin's. */
static bool
owns_config(const HaLocal *local, HaFault *fault)
{
	char named[HA_PGDATA_VALUE_SIZE];
	char version[PATH_MAX];
	struct stat theirs;
	struct stat ours;

	return strcmp(local->config, local->data) == 0 ||
		!ha_pgdata_setting(local->programs, local->config, "data_directory", named, HA_FAULT_IGNORED) ||
		!ha_files_path(version, named, "PG_VERSION") || !ha_files_exists(version) || stat(named, &theirs) != 0 ||
		stat(local->data, &ours) != 0 || (theirs.st_dev == ours.st_dev && theirs.st_ino == ours.st_ino) ||
		ha_fault(fault,
				 "copy the configuration, set data_directory, hba_file and ident_file for this server in "
				 "the copy, and specify the copy with --config",
				 "the configuration in \"%s\" belongs to another server, whose data directory is \"%s\"", local->config,
				 named);
}

bool
ha_local_open(HaLocal *local, const HaLocalPlaces *places, HaFault *fault)
{
	memset(local, 0, sizeof(*local));
	if (!ha_files_is_directory(places->data))
		return ha_fault(fault, NULL, "directory \"%s\" does not exist or is not accessible", places->data);
	return absolute(places->data, local->data, fault) && not_root(fault) && find_programs(local, places, fault) &&
		ha_local_settle(local, places, fault) && owns_config(local, fault);
}

bool
ha_local_look(HaLocal *local, const HaLocalPlaces *places, HaFault *fault)
{
	char state[PATH_MAX];
	char key[PATH_MAX];
	char file[PATH_MAX];

	if (places->state == NULL && ha_files_path(state, places->data, HA_LOCAL_STATE) &&
		ha_files_path(key, state, HA_LOCAL_KEY) && ha_files_path(file, state, HA_STORE_FILE) && ha_files_exists(file) &&
		(places->key != NULL || ha_files_exists(key)))
	{
		memset(local, 0, sizeof(*local));
		if (!absolute(places->data, local->data, fault) || !absolute(state, local->state, fault) ||
			!absolute(places->key != NULL ? places->key : key, local->key_file, fault))
			return false;
		local->state_inside = true;
		return not_root(fault) && owned_by_us(local->data, fault) && ha_format_check_member(local->state, fault);
	}
	return ha_local_open(local, places, fault);
}

bool
ha_local_open_new(HaLocal *local, const HaLocalPlaces *places, HaFault *fault)
{
	memset(local, 0, sizeof(*local));
	if (!absolute(places->data, local->data, fault) || !not_root(fault) || !find_programs(local, places, fault))
		return false;
	if (!ha_private_may_claim(local->data, fault))
		return false;
	if (!ha_files_is_empty(local->data))
		return ha_fault_coded(fault, errno == ENOTEMPTY ? HA_FAULT_DIRECTORY_NOT_EMPTY : HA_FAULT_OTHER,
							  "specify a directory that is empty or does not exist",
							  errno == ENOTEMPTY ? "\"%s\" is not empty" : "cannot use \"%s\" as a data directory",
							  local->data);
	return places->config == NULL ||
		(absolute(places->config, local->config, fault) && has_configuration(local, fault) &&
		 ha_private_is_ours(local->config, fault));
}

bool
ha_local_open_plain(HaLocal *local, const HaLocalPlaces *places, HaFault *fault)
{
	return ha_local_open(local, places, fault) && ha_private_is_ours(local->data, fault) &&
		ha_private_is_ours(local->config, fault);
}

static bool
holds_only(const char *directory, const char *name)
{
	DIR *dir = opendir(directory);
	bool only = dir != NULL || errno == ENOENT;

	for (struct dirent *entry; dir != NULL && only && (entry = readdir(dir)) != NULL;)
		only = strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0 || strcmp(entry->d_name, name) == 0;
	if (dir != NULL)
		closedir(dir);
	return only;
}

bool
ha_local_is_of_member(const char *data, const char *config_file)
{
	char folder[PATH_MAX];
	char state[PATH_MAX];
	char ledger[PATH_MAX];

	if (!ha_files_path(folder, data, HA_LOCAL_FOLDER) || !ha_files_exists(folder))
		return false;
	return !ha_files_path(state, data, HA_LOCAL_STATE) || !ha_files_path(ledger, data, HA_LEDGER_FILE) ||
		!holds_only(folder, "pgsql_tmp") || !holds_only(state, "channels") || ha_files_exists(ledger) ||
		ha_conffile_includes(config_file, HA_LEDGER_FILE);
}

bool
ha_local_is_member(const HaLocal *local)
{
	char file[PATH_MAX];

	return ha_local_is_of_member(local->data, ha_files_path(file, local->config, "postgresql.conf") ? file : "");
}

/* ---- State and key ---- */

bool
ha_local_store_fault(const HaLocal *local, HaStoreError error, HaFault *fault)
{
	const char *more = error == HA_STORE_FAILED || error == HA_STORE_NO_DIRECTORY ? strerror(errno) : NULL;

	return ha_fault(fault, ha_store_hint(error), "\"%s\": %s%s%s", local->state, ha_store_text(error),
					more != NULL ? ": " : "", more != NULL ? more : "");
}

bool
ha_local_peek(const HaLocal *local, HaHard *hard, HaFault *fault)
{
	HaStoreError error;

	if (!ha_local_is_member(local) && local->state_inside)
		return ha_fault(fault, "specify a member with --data, or set one up with pg_haops create or join",
						"\"%s\" is not a member of a cluster", local->data);
	error = ha_store_peek(local->state, hard);
	return error == HA_STORE_OK || ha_local_store_fault(local, error, fault);
}

bool
ha_local_read_key(const char *path, HaKey *key, HaFault *fault)
{
	HaKeyError error = ha_key_read(path, key);
	int number = errno;

	if (error == HA_KEY_OK)
		return true;
	return ha_fault(fault, ha_key_hint(error), "could not use the key file \"%s\": %s%s%s", path, ha_key_text(error),
					error == HA_KEY_FAILED ? ": " : "", error == HA_KEY_FAILED ? strerror(number) : "");
}

bool
ha_local_make_state(const HaLocal *local, HaFault *fault)
{
	HaPath folder = ha_path("%s/" HA_LOCAL_FOLDER, local->data);
	bool ok = ha_files_make_directory(folder.text, 0700, fault);

	if (ok && !ha_private_claim(local->state, fault))
		return false;
	ok = ok && (chmod(local->state, 0700) == 0 || ha_file_fault(fault, HA_FILE_SET_PERMISSIONS, local->state)) &&
		ha_files_sync_directory(folder.text, fault) && ha_files_sync_directory(local->data, fault);
	return ok || ha_fault_prefix(fault, "could not create the state directory \"%s\": ", local->state);
}

bool
ha_local_note_request(const HaLocal *local, HaEventCode what, const char *host, const char *member, HaFault *fault)
{
	char path[PATH_MAX];
	char asker[HA_ASKER_SIZE];
	char when[32];
	time_t now = ha_clock_wall_us() / (1000 * HA_US_PER_MS);
	int fd = ha_files_path(path, local->state, HA_LOCAL_REQUESTS) ?
		open(path, O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600) :
		-1;
	bool ok;

	ha_operator_account(asker);
	asker[strcspn(asker, "\n")] = '\0';
	strftime(when, sizeof(when), "%Y-%m-%d %H:%M:%S UTC", gmtime(&now));
	ok = fd >= 0 && dprintf(fd, "%s\n", HA_EVENT(what, asker, when, host, member).text) > 0 && fsync(fd) == 0;
	if (!ok)
		ha_file_fault(fault, HA_FILE_WRITE, path);
	if (fd >= 0)
		close(fd);
	return ok && ha_files_sync_directory(local->state, fault);
}

bool
ha_local_owns_state(const char *data, const char *state, HaFault *fault)
{
	char path[PATH_MAX];
	char *owner = ha_files_path(path, state, HA_LOCAL_OWNER) ? ha_files_read(path, PATH_MAX, NULL) : NULL;
	struct stat there;
	struct stat here;
	bool ok = true;

	if (owner != NULL)
		owner[strcspn(owner, "\n")] = '\0';
	if (owner != NULL && stat(owner, &there) == 0 && stat(data, &here) == 0 &&
		(there.st_dev != here.st_dev || there.st_ino != here.st_ino))
		ok = ha_fault(fault,
					  "if this server is a copy, remove pg_haops.state_directory and the include of server.conf "
					  "from its configuration; if the member was moved here, remove the file "
					  "\"" HA_LOCAL_OWNER "\" from the state directory",
					  "state directory \"%s\" belongs to the data directory \"%s\"", state, owner);
	free(owner);
	return ok;
}
