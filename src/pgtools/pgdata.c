/*
 * pgdata.c: see pgdata.h.
 */
#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/files.h"
#include "common/pure/foreign_message.h"
#include "pgtools/pgdata.h"
#include "common/process.h"

#define ASK_LIMIT_US (20 * 1000 * HA_US_PER_MS)
#define MAJOR_MIN 15
#define MAJOR_MAX 19

/* ---- Programs ---- */

static bool
has_postgres(const char *directory)
{
	char path[PATH_MAX];

	return ha_files_path(path, directory, "postgres") && access(path, X_OK) == 0;
}

/* The other programs lie beside the file that a link leads to. */
static bool
directory_of(const char *program, char programs[PATH_MAX])
{
	if (realpath(program, programs) == NULL)
		return false;
	*strrchr(programs, '/') = '\0';
	return has_postgres(programs);
}

/* After an upgrade of the package, that link leads to no file, but still names the directory. */
static bool
beside_us(char programs[PATH_MAX])
{
	HaPath self = {""};

	return readlink("/proc/self/exe", self.text, PATH_MAX - 1) > 0 &&
		snprintf(programs, PATH_MAX, "%s", dirname(self.text)) > 0 && has_postgres(programs);
}

static bool
on_path(char programs[PATH_MAX])
{
	const char *from = getenv("PATH");

	while (from != NULL && *from != '\0')
	{
		size_t length = strcspn(from, ":");

		if (from[0] == '/' && directory_of(ha_path("%.*s/postgres", (int) length, from).text, programs))
			return true;
		from += length + (from[length] == ':' ? 1 : 0);
	}
	return false;
}

bool
ha_pgdata_find_programs(const char *wanted, char programs[PATH_MAX], HaFault *fault)
{
	if (wanted != NULL)
	{
		if (realpath(wanted, programs) != NULL && has_postgres(programs))
			return true;
		return ha_fault(fault, "specify the directory that contains postgres, initdb and pg_basebackup",
						"could not find program \"postgres\" in \"%s\"", wanted);
	}
	if (beside_us(programs) || on_path(programs))
		return true;
	programs[0] = '\0';
	return ha_fault(fault,
					"specify the directory of PostgreSQL's programs with --programs; pg_config --bindir "
					"prints it",
					"could not find PostgreSQL's programs in the directory of pg_haops or in PATH");
}

/* Keeps the first line of an answer. */
static void
keep_line(void *self, const char *line)
{
	char *kept = self;

	if (kept[0] == '\0')
		snprintf(kept, HA_PGDATA_VALUE_SIZE, "%.*s", HA_PGDATA_VALUE_SIZE - 1, line);
}

static bool
major_known(int major, const char *what, HaFault *fault)
{
	if (major >= MAJOR_MIN && major <= MAJOR_MAX)
		return true;
	return ha_fault(fault, NULL, "\"%s\" belongs to PostgreSQL %d, but pg_haops supports only versions %d to %d", what,
					major, MAJOR_MIN, MAJOR_MAX);
}

bool
ha_pgdata_programs_major(const char *programs, int *major, HaFault *fault)
{
	char path[PATH_MAX];
	char line[HA_PGDATA_VALUE_SIZE] = "";
	const char *const argv[] = {path, "--version", NULL};
	const HaProcessJob job = {.argv = argv, .limit_us = ASK_LIMIT_US, .line = keep_line, .self = line};
	HaProcessEnd end;

	if (!ha_files_path(path, programs, "postgres") || !ha_process_run(&job, &end) ||
		sscanf(line, "postgres (PostgreSQL) %d", major) != 1)
		return ha_fault(fault, NULL, "could not get the version of program \"%s\"", path);
	return major_known(*major, path, fault);
}

HaPath
ha_pgdata_directory(const char *programs, const char *option)
{
	HaPath program = ha_path("%s/pg_config", programs);
	const char *const argv[] = {program.text, option, NULL};
	char line[HA_PGDATA_VALUE_SIZE] = "";
	const HaProcessJob job = {.argv = argv, .limit_us = ASK_LIMIT_US, .line = keep_line, .self = line};

	return ha_path("%s", ha_process_run(&job, &(HaProcessEnd){0}) ? line : "");
}

/* ---- The control file ---- */

/* Lines that are wanted, and the bit that says that one was there. */
enum
{
	SEEN_SYSTEM = 0x01,
	SEEN_STATE = 0x02,
	SEEN_CHECKPOINT = 0x04,
	SEEN_TLI = 0x08,
	SEEN_MIN = 0x10,
	SEEN_MIN_TLI = 0x20,
	SEEN_HINTS = 0x40,
	SEEN_SEGMENT = 0x80,
	SEEN_CHECKSUMS = 0x100,
	SEEN_ALL = 0x1ff
};

bool
ha_pgdata_lsn(const char *text, HaLsn *lsn)
{
	unsigned high;
	unsigned low;
	int used = 0;

	if (sscanf(text, "%8X/%8X%n", &high, &low, &used) != 2 || text[used] != '\0' || strchr(text, '-') != NULL)
		return false;
	*lsn = (HaLsn) high << 32 | low;
	return true;
}

static bool
read_number(const char *text, uint64_t max, uint64_t *number)
{
	char *end;

	errno = 0;
	*number = strtoull(text, &end, 10);
	return text[0] >= '0' && text[0] <= '9' && *end == '\0' && errno == 0 && *number <= max;
}

static bool
read_u32(const char *text, uint32_t *number)
{
	uint64_t wide;

	if (!read_number(text, UINT32_MAX, &wide))
		return false;
	*number = (uint32_t) wide;
	return true;
}

static bool
read_state(HaControl *control, const char *text)
{
	snprintf(control->state_text, sizeof(control->state_text), "%s", text);
	ha_fault_clean(control->state_text);
	control->state = strcmp(text, "shut down") == 0 ? HA_CONTROL_SHUT_DOWN :
		strcmp(text, "shut down in recovery") == 0	? HA_CONTROL_SHUT_DOWN_STANDBY :
		strcmp(text, "in archive recovery") == 0	? HA_CONTROL_FOLLOWING :
													  HA_CONTROL_OTHER;
	return true;
}

void
ha_pgdata_control_line(HaControl *control, const char *line)
{
	const char *colon = strchr(line, ':');
	size_t label = colon != NULL ? (size_t) (colon - line) : 0;
	const char *value = colon != NULL ? colon + 1 + strspn(colon + 1, " ") : "";
	uint32_t version;
#define IS(text) (label == sizeof(text) - 1 && memcmp(line, text, label) == 0)
	uint32_t *limit = IS("max_prepared_xacts setting") ? &control->max_prepared :
		IS("max_locks_per_xact setting")			   ? &control->max_locks :
		IS("max_connections setting")				   ? &control->max_connections :
		IS("max_worker_processes setting")			   ? &control->max_workers :
		IS("max_wal_senders setting")				   ? &control->max_senders :
														 NULL;

	if (IS("Database system identifier") && read_number(value, UINT64_MAX, &control->system_id))
		control->seen |= SEEN_SYSTEM;
	else if (IS("Database cluster state") && read_state(control, value))
		control->seen |= SEEN_STATE;
	else if (IS("Latest checkpoint location") && ha_pgdata_lsn(value, &control->checkpoint))
		control->seen |= SEEN_CHECKPOINT;
	else if (IS("Latest checkpoint's TimeLineID") && read_u32(value, &control->tli))
		control->seen |= SEEN_TLI;
	else if (IS("Minimum recovery ending location") && ha_pgdata_lsn(value, &control->min_recovery))
		control->seen |= SEEN_MIN;
	else if (IS("Min recovery ending loc's timeline") && read_u32(value, &control->min_recovery_tli))
		control->seen |= SEEN_MIN_TLI;
	else if (IS("wal_log_hints setting"))
	{
		control->wal_log_hints = strcmp(value, "on") == 0;
		control->seen |= SEEN_HINTS;
	}
	else if (IS("Bytes per WAL segment") && read_u32(value, &control->segment_bytes))
		control->seen |= SEEN_SEGMENT;
	else if (IS("track_commit_timestamp setting"))
		control->commit_timestamps = strcmp(value, "on") == 0;
	else if (limit != NULL)
		(void) read_u32(value, limit);
	else if (IS("wal_level setting"))
		control->logical = strcmp(value, "logical") == 0;
	else if (IS("Data page checksum version") && read_u32(value, &version))
	{
		control->checksums = version != 0;
		control->seen |= SEEN_CHECKSUMS;
	}
#undef IS
}

bool
ha_pgdata_control_whole(const HaControl *control)
{
	uint32_t bytes = control->segment_bytes;

	return control->seen == SEEN_ALL && control->system_id != 0 && control->tli != 0 && bytes >= 1024 * 1024 &&
		bytes <= 1024 * 1024 * 1024 && (bytes & (bytes - 1)) == 0;
}

static void
control_line(void *self, const char *line)
{
	ha_pgdata_control_line(self, line);
}

bool
ha_pgdata_control(const char *programs, const char *data, HaControl *control, HaFault *fault)
{
	char path[PATH_MAX];
	const char *const argv[] = {path, "-D", data, NULL};
	const HaProcessJob job = {.argv = argv, .limit_us = ASK_LIMIT_US, .line = control_line, .self = control};
	HaProcessEnd end;

	memset(control, 0, sizeof(*control));
	if (!ha_files_path(path, programs, "pg_controldata"))
		return ha_fault(fault, NULL, "the path of a PostgreSQL program is too long");
	if (!ha_process_run(&job, &end))
	{
		return ha_fault(fault, NULL, "could not read the control file of \"%s\": pg_controldata %s", data,
						ha_process_end_text(&end).text);
	}
	if (ha_pgdata_control_whole(control))
		return true;
	return ha_fault(fault, "check that pg_haops uses the programs of the data directory's PostgreSQL version",
					"the control file of \"%s\" is damaged or belongs to another PostgreSQL version", data);
}

HaTli
ha_pgdata_control_tli(const HaControl *control)
{
	return control->min_recovery_tli > control->tli ? control->min_recovery_tli : control->tli;
}

/* ---- The directory ---- */

bool
ha_pgdata_major(const char *data, int *major, HaFault *fault)
{
	char path[PATH_MAX];
	char *text = ha_files_path(path, data, "PG_VERSION") ? ha_files_read(path, 64, NULL) : NULL;
	bool ok = text != NULL && sscanf(text, "%d", major) == 1;

	if (text == NULL && errno != ENOENT && errno != ENOTDIR)
		return ha_file_fault(fault, HA_FILE_READ, path);
	free(text);
	if (!ok)
		return ha_fault(fault, NULL, "\"%s\" is not a PostgreSQL data directory: PG_VERSION is missing or invalid",
						data);
	return major_known(*major, data, fault);
}

bool
ha_pgdata_setting_in(const char *programs, const char *config, const char *file, const char *name,
					 char value[HA_PGDATA_VALUE_SIZE], HaFault *fault)
{
	char path[PATH_MAX];
	HaPath option = ha_path("-cconfig_file=%s/%s", config, file != NULL ? file : "");
	/* We look at its last words: these are neither drowned by a log for debugging, nor translated. */
	const char *const argv[] = {path,
								"-D",
								config,
								"-C",
								name,
								"-clog_min_messages=warning",
								"-clc_messages=C",
								file != NULL ? option.text : NULL,
								NULL};
	const HaProcessJob job = {.argv = argv,
							  .errors_apart = true,
							  .limit_us = ASK_LIMIT_US,
							  .line = keep_line,
							  .self = value};
	HaProcessEnd end;

	value[0] = '\0';
	if (!ha_files_path(path, programs, "postgres"))
		return ha_fault(fault, NULL, "the path of a PostgreSQL program is too long");
	if (ha_process_run(&job, &end))
		return true;
	return ha_fault_coded(fault,
						  ha_foreign_says(ha_process_end_text(&end).text, HA_FOREIGN_UNKNOWN_SETTING) ?
							  HA_FAULT_UNKNOWN_SETTING :
							  HA_FAULT_OTHER,
						  ha_process_interrupted() ? NULL :
													 "fix the configuration: the server would fail with the same error",
						  "could not read setting %s from \"%s\": postgres %s", name, config,
						  ha_process_end_text(&end).text);
}

bool
ha_pgdata_setting(const char *programs, const char *config, const char *name, char value[HA_PGDATA_VALUE_SIZE],
				  HaFault *fault)
{
	return ha_pgdata_setting_in(programs, config, NULL, name, value, fault);
}

bool
ha_pgdata_setting_number(const char *programs, const char *config, const char *name, long *value, HaFault *fault)
{
	char text[HA_PGDATA_VALUE_SIZE];
	char *end;

	if (!ha_pgdata_setting(programs, config, name, text, fault))
		return false;
	*value = strtol(text, &end, 10);
	if (end != text && *end == '\0')
		return true;
	ha_fault_clean(text);
	return ha_fault(fault, NULL, "the setting %s is not a number: \"%.64s\"", name, text);
}

/* Does the process work in this directory? All of PostgreSQL's do; so it is not just another one with that number. */
static bool
works_in(pid_t pid, const struct stat *directory)
{
	char path[64];
	struct stat there;

	snprintf(path, sizeof(path), "/proc/%d/cwd", (int) pid);
	return stat(path, &there) == 0 && there.st_dev == directory->st_dev && there.st_ino == directory->st_ino;
}

void
ha_pgdata_postmaster(const char *data, HaPostmaster *postmaster)
{
	char path[PATH_MAX];
	char *text = ha_files_path(path, data, "postmaster.pid") ? ha_files_read(path, 16384, NULL) : NULL;
	char *rest = text;
	char *line;
	struct stat directory;

	memset(postmaster, 0, sizeof(*postmaster));
	for (int number = 1; (line = strsep(&rest, "\n")) != NULL; number++)
	{
		if (number == 1)
			postmaster->pid = (pid_t) labs(strtol(line, NULL, 10));
		else if (number == 4)
			postmaster->port = atoi(line);
		else if (number == 5)
			snprintf(postmaster->socket_directory, sizeof(postmaster->socket_directory), "%s", line);
		else if (number == 8)
			snprintf(postmaster->status, sizeof(postmaster->status), "%.*s", (int) strcspn(line, " "), line);
	}
	free(text);
	postmaster->alive = postmaster->pid > 0 && postmaster->pid != getpid() && ha_process_alive(postmaster->pid) &&
		stat(data, &directory) == 0 && works_in(postmaster->pid, &directory);
}

static bool
is_postgres(pid_t pid)
{
	char path[64];
	char program[PATH_MAX];
	ssize_t length;
	const char *name;

	snprintf(path, sizeof(path), "/proc/%d/exe", (int) pid);
	length = readlink(path, program, sizeof(program) - 1);
	if (length <= 0)
		return false;
	program[length] = '\0';
	name = strrchr(program, '/');
	return name != NULL && strncmp(name, "/postgres", 9) == 0;
}

bool
ha_pgdata_in_use(const char *data, pid_t *pid)
{
	DIR *dir = opendir("/proc");
	struct dirent *entry;
	struct stat directory;
	siginfo_t child;
	bool found = false;

	if (dir == NULL)
		return false;
	if (stat(data, &directory) == 0)
	{
		while (!found && (entry = readdir(dir)) != NULL)
		{
			/* A child of ours is the log collector of the server that this process was. */
			*pid = (pid_t) strtol(entry->d_name, NULL, 10);
			found = *pid > 0 && *pid != getpid() && works_in(*pid, &directory) && is_postgres(*pid) &&
				waitid(P_PID, (id_t) *pid, &child, WEXITED | WNOHANG | WNOWAIT) != 0 && ha_process_alive(*pid);
		}
	}
	closedir(dir);
	return found;
}

HaTli
ha_pgdata_tli_max(const char *data, HaTli least)
{
	char path[PATH_MAX];
	DIR *dir = ha_files_path(path, data, "pg_wal") ? opendir(path) : NULL;
	struct dirent *entry;

	while (dir != NULL && (entry = readdir(dir)) != NULL)
	{
		const char *name = entry->d_name;

		if (strspn(name, "0123456789ABCDEF") == 8 && strcmp(name + 8, ".history") == 0)
		{
			HaTli tli = (HaTli) strtoul(name, NULL, 16);

			least = tli > least ? tli : least;
		}
	}
	if (dir != NULL)
		closedir(dir);
	return least;
}

/* ---- WAL file names ---- */

bool
ha_pgdata_segment(const char *name, uint32_t segment_bytes, HaTli *tli, HaLsn *start)
{
	unsigned timeline;
	unsigned high;
	unsigned low;

	if (strlen(name) != 24 || strspn(name, "0123456789ABCDEF") != 24 ||
		sscanf(name, "%8X%8X%8X", &timeline, &high, &low) != 3)
		return false;
	if (segment_bytes == 0 || low >= (UINT64_C(1) << 32) / segment_bytes)
		return false;
	*tli = timeline;
	*start = ((HaLsn) high << 32) + (HaLsn) low * segment_bytes;
	return true;
}

/* A table's init fork is empty; that of an index or a sequence is not. */
int
ha_pgdata_count_unlogged(const char *data, bool with_rows)
{
	glob_t found = {0};
	int count = 0;

	(void) ha_files_glob(data, "base/*/*_init", GLOB_NOSORT, &found);
	(void) ha_files_glob(data, "pg_tblspc/*/*/*/*_init", GLOB_NOSORT | GLOB_APPEND, &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
	{
		const char *init = found.gl_pathv[i];
		struct stat about;

		count += !with_rows ||
			(stat(init, &about) == 0 && about.st_size == 0 &&
			 stat(ha_path("%.*s", (int) (strlen(init) - strlen("_init")), init).text, &about) == 0 &&
			 about.st_size > 0);
	}
	globfree(&found);
	return count;
}
