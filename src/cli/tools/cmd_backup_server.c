/*
 * cmd_backup_server.c: `pg_haops backup-server`, and `pg_haops backup-key`, which prints its key on a member.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/commands.h"
#include "manager/machine.h"
#include "operate/reach.h"
#include "cli/service/program.h"
#include "backup/daemon/backup.h"
#include "common/clock.h"
#include "common/files.h"
#include "pgtools/login.h"
#include "common/mac.h"
#include "common/moment.h"
#include "common/process.h"
#include "cli/tools/stanza_options.h"
#include "common/pure/text.h"

#define POSTGRES_PORT 5432
#define SERVICE_USER "haops-backup"
#define SERVICE_HOME "/var/lib/pg_haops-backup"
#define SERVICE_KEY SERVICE_HOME "/backup.key"
#define LENGTH_MIN_US (100 * HA_US_PER_MS)

static HaBackupOrder order;

static struct
{
	const char *join;
	const char *full_every;
	const char *incremental_every;
	const char *drill_every;
	const char *keep;
	const char *report_every;
	bool remove;
	bool service;
	HaLocalPlaces places;
} given;

static const HaOption options[] =
	{{"dir", HA_OPTION_TEXT, &order.directory, "DIR", "the repository; created if missing"},
	 {"key", HA_OPTION_TEXT, &order.key_file, "FILE",
	  "file with the output of pg_haops backup-key;\nwith --service also - for standard input"},
	 {"through", HA_OPTION_TEXT, &given.join, "HOST[:PORT]", "a node's PostgreSQL address; needed at the first start"},
	 {"at", HA_OPTION_TEXT, &order.at, "'DAY HH:MM'", "when the schedule begins (Sun 01:00)"},
	 {"full-every", HA_OPTION_TEXT, &given.full_every, "TIME", "time between full backups, in s, min, h or d (7d)"},
	 {"incremental-every", HA_OPTION_TEXT, &given.incremental_every, "TIME",
	  "time between incremental backups, which need\n--stanza, or summarize_wal of PostgreSQL 17 (1d)"},
	 {"drill-every", HA_OPTION_TEXT, &given.drill_every, "TIME", "time between restore drills, or never (7d)"},
	 {"keep", HA_OPTION_TEXT, &given.keep, "TIME", "retention period for point-in-time recovery (14d)"},
	 {"report-every", HA_OPTION_TEXT, &given.report_every, "TIME", "time between reports to the leader (10s)"},
	 {"max-rate", HA_OPTION_NUMBER, &order.max_rate_mb, "MB",
	  "transfer limit per second (none from a standby,\n32 from the leader)", 1, 1024},
	 {"drill-dir", HA_OPTION_TEXT, &order.drill_directory, "DIR", "where drills restore (the repository)"},
	 {"preload", HA_OPTION_TEXT, &order.preload, "LIBRARIES", "shared_preload_libraries of drills (none)"},
	 {"restore-command", HA_OPTION_TEXT, &order.restore_command, "COMMAND",
	  "command that copies file %f from your own archive\nto %p; enables checks of that archive"},
	 {"compress", HA_OPTION_FLAG, &order.compress, NULL, "compress backups in transit, for a slow network"},
	 HA_STANZA_OPTIONS(order.stanza),
	 {"service", HA_OPTION_FLAG, &given.service, NULL,
	  "as root: run it as a systemd service with these\n"
	  "options, as the owner of DIR or as " SERVICE_USER,
	  0, 0},
	 {"remove", HA_OPTION_FLAG, &given.remove, NULL, "remove this backup server from the cluster, and exit"},
	 {"programs", HA_OPTION_TEXT, &order.programs, "DIR", "directory of PostgreSQL's programs"},
	 {0}};

static const HaCommand command = {"backup-server", "--dir DIR --key FILE [OPTION]...",
								  "Receives the cluster's WAL, takes backups, and tests them with restore drills.\n"
								  "It runs until SIGTERM or SIGINT, and logs to standard error.",
								  options, false};

static void
log_line(void *self, const char *text)
{
	char stamp[HA_COMMAND_STAMP_SIZE];
	char clean[2048];

	(void) self;
	ha_command_stamp(stamp);
	snprintf(clean, sizeof(clean), "%s", text);
	ha_text_clean(clean);
	fprintf(stderr, "%s %s\n", stamp, clean);
}

static bool
read_length(const char *option, const char *text, const char *otherwise, HaUs *us)
{
	/* Taken for minutes, "3m" of three months would expire the backups. */
	if (text != NULL && text[0] != '\0' && (text[strlen(text) - 1] | 0x20) == 'm')
	{
		ha_command_misuse(&command, "--%s: \"%.40s\" is ambiguous: write min for minutes, or 30d for a month", option,
						  text);
		return false;
	}
	if (ha_moment_parse_length(text != NULL ? text : otherwise, us) && *us >= LENGTH_MIN_US)
		return true;
	ha_command_misuse(&command, "--%s: \"%.40s\" is not a valid duration; specify for example 30s, 10min, 12h or 7d",
					  option, text);
	return false;
}

static bool
read_order(void)
{
	int64_t ignored;

	order.builtin_option = given.keep != NULL ? "--keep" :
		order.max_rate_mb != 0				  ? "--max-rate" :
		order.compress						  ? "--compress" :
		order.restore_command != NULL		  ? "--restore-command" :
												NULL;
	order.at = order.at != NULL ? order.at : "Sun 01:00";
	if (order.directory == NULL || order.key_file == NULL)
		ha_command_misuse(&command, "--dir and --key are required");
	else if (!given.service && strcmp(order.key_file, HA_KEY_STANDARD_INPUT) == 0)
		ha_command_misuse(&command, "--key - requires --service; otherwise save the key in a file with mode 0600");
	else if (!ha_moment_parse_weekly(order.at, ha_clock_wall_us(), &ignored))
		ha_command_misuse(&command, "--at: \"%.40s\" is not a valid time; specify for example 'Sun 01:00' or 01:00",
						  order.at);
	else if (order.drill_directory != NULL &&
			 (order.drill_directory[0] != '/' || !ha_files_is_directory(order.drill_directory)))
		ha_command_misuse(&command, "--drill-dir: \"%.200s\" is not the absolute path of a directory",
						  order.drill_directory);
	else
		return (given.join == NULL ||
				ha_reach_address(&command, "through", given.join, POSTGRES_PORT, order.join_host, &order.join_port)) &&
			read_length("full-every", given.full_every, "7d", &order.full_every_us) &&
			read_length("incremental-every", given.incremental_every, "1d", &order.incremental_every_us) &&
			((given.drill_every != NULL && strcmp(given.drill_every, "never") == 0) ||
			 read_length("drill-every", given.drill_every, "7d", &order.drill_every_us)) &&
			read_length("keep", given.keep, "14d", &order.keep_us) &&
			read_length("report-every", given.report_every, "10s", &order.report_every_us);
	return false;
}

/* ---- As a service ---- */

static char *key_text;
static size_t key_bytes;

static char *
read_key(const char *path)
{
	char *text;

	if (strcmp(path, HA_KEY_STANDARD_INPUT) != 0)
		return ha_files_read(path, HA_LOGIN_BACKUP_KEY_SIZE, &key_bytes);
	text = calloc(HA_LOGIN_BACKUP_KEY_SIZE + 1, 1);
	key_bytes = text != NULL ? fread(text, 1, HA_LOGIN_BACKUP_KEY_SIZE, stdin) : 0;
	return text;
}

/* A key that the cluster refuses must not replace the one with which the service runs. */
static bool
prepare_service(HaFault *fault)
{
	bool ok;

	order.key_file = SERVICE_KEY ".given";
	ok = ha_files_write(order.key_file, key_text, key_bytes, 0600, fault) &&
		ha_backup_check(&order, ha_command_teller(), fault) && ha_files_rename(order.key_file, SERVICE_KEY, fault);
	ha_files_discard(order.key_file);
	return ok;
}

/* The unit gets a copy of the key that its account can read. A running service holds the repository's lock. */
static HaExit
install_service(void)
{
	static HaUnit unit;
	static HaUnit present;
	static HaPath paths[2];
	const char *arguments[HA_COMMAND_WORDS_MAX];
	const char *key_file = order.key_file;
	HaFault fault = {.text = ""};
	bool was_stopped;
	HaExit code;

	ha_program_choose_user(&unit, order.directory, SERVICE_USER);
	order.directory = unit.directory.text;
	order.key_file = SERVICE_KEY;
	if (order.programs != NULL)
	{
		paths[0] = ha_machine_absolute(order.programs);
		order.programs = paths[0].text;
	}
	if (order.stanza.config != NULL)
	{
		paths[1] = ha_machine_absolute(order.stanza.config);
		order.stanza.config = paths[1].text;
	}
	given.service = false;
	ha_command_words(&command, arguments);
	if (!ha_unit_check_manager(&fault) || !ha_unit_describe_backup_server(&unit, arguments, &fault))
		return ha_command_fail(&command, &fault);
	key_text = read_key(key_file);
	if (key_text == NULL)
		ha_fault(&fault, "run pg_haops backup-key on a member, and save its output in that file",
				 "could not read the key file \"%s\": %s", key_file, strerror(errno));
	if (key_text == NULL || !ha_program_make_directory(&unit, SERVICE_HOME, &fault) ||
		!ha_program_make_directory(&unit, order.directory, &fault))
		return ha_command_fail(&command, &fault);
	present.directory = unit.directory;
	was_stopped = ha_unit_find_own(&present) && ha_unit_control(&present, "stop", &fault);
	code = ha_program_install(&command, &unit, prepare_service);
	if (code != HA_EXIT_OK && was_stopped)
		(void) ha_unit_control(&present, "start", &fault);
	return code;
}

int
ha_cmd_backup_server(int argc, char **argv)
{
	const char **paths[] = {&order.directory, &order.key_file, &order.programs, &order.stanza.config, NULL};
	HaTeller teller = {log_line, NULL};
	HaFault fault = {.text = ""};
	HaExit code;

	if (!ha_command_read(&command, argc, argv, NULL, &code))
		return code;
	if (!read_order())
		return HA_EXIT_USAGE;
	unsetenv("PGPASSWORD"); /* libpq would prefer it to the file of passwords */
	if (given.service)
		return given.remove ?
			(int) ha_command_misuse(&command,
									"--service and --remove cannot be used together; to remove the service, run "
									"pg_haops service --remove") :
			(int) install_service();
	ha_process_catch_signals();
	if (!ha_machine_become_owner_of(paths, false, &fault) ||
		!(given.remove ? ha_backup_remove : ha_backup_run)(&order, teller, &fault))
		return ha_command_fail(&command, &fault);
	if (given.remove)
		ha_command_say("the cluster no longer keeps WAL for this backup server; the backups were not removed");
	return HA_EXIT_OK;
}

/* ---- backup-key ---- */

static const HaOption key_options[] =
	{{"data", HA_OPTION_TEXT, &given.places.data, "DIR", "data directory of a member on this machine"},
	 {"key", HA_OPTION_TEXT, &given.places.key, "FILE", "the cluster's key file, instead of --data"},
	 {"config", HA_OPTION_TEXT, &given.places.config, "DIR", "directory of postgresql.conf, if not the data directory"},
	 {"programs", HA_OPTION_TEXT, &given.places.programs, "DIR", "directory of PostgreSQL's programs"},
	 {0}};

static const HaCommand key_command = {"backup-key", "--data DIR >FILE",
									  "Prints the key for a backup server. The key can read all data, but cannot\n"
									  "control the cluster. It is valid until the next pg_haops rotate-key.",
									  key_options, false};

static bool
is_member(const HaLocal *local, HaFault *fault)
{
	return ha_files_exists(local->key_file) || ha_local_is_member(local) ||
		ha_fault(fault,
				 "a single server can be a cluster: run pg_haops create --restart, which restarts it once; see \"A "
				 "server without a cluster\" in docs/backup.md",
				 "backups need a cluster, and \"%s\" is not a member of one", local->data);
}

int
ha_cmd_backup_key(int argc, char **argv)
{
	static HaLocal local;
	char text[HA_LOGIN_BACKUP_KEY_SIZE];
	HaFault fault = {.text = ""};
	HaExit code;
	HaKey key;
	bool ok;

	if (!ha_command_read(&key_command, argc, argv, NULL, &code))
		return code;
	if ((given.places.data != NULL || given.places.key == NULL) && !ha_reach_locate(&given.places, &key_command, &code))
		return code;
	ha_command_protect_output();
	ok = (given.places.data == NULL ||
		  (ha_machine_become_owner(&given.places, &fault) && ha_local_look(&local, &given.places, &fault) &&
		   is_member(&local, &fault))) &&
		ha_local_read_key(given.places.data == NULL ? given.places.key : local.key_file, &key, &fault) &&
		((ha_login_backup_key(&key, text) && fputs(text, stdout) >= 0 && fflush(stdout) == 0) ||
		 ha_fault(&fault, NULL, "could not write the key to standard output"));
	ha_key_wipe(&key);
	ha_mac_wipe(text, sizeof(text));
	return ok ? HA_EXIT_OK : (int) ha_command_fail(&key_command, &fault);
}
