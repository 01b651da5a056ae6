/*
 * cmd_restore.c: `pg_haops restore`.
 */
#include <string.h>
#include <unistd.h>

#include "backup/restore_job.h"
#include "cli/commands.h"
#include "cli/tools/restore_create.h"
#include "cli/tools/stanza_options.h"
#include "backup/restore_remote.h"
#include "settings/quarantine.h"

static HaRestoreJob given = {.cluster.vacated = {.for_restore = true, .is_of_lost_cluster = true}};

static const HaOption options[] =
	{{"dir", HA_OPTION_TEXT, &given.directory, "DIR",
	  "the repository; with --recover-cluster also\n"
	  "HOST:DIR, which is read through ssh"},
	 {"to", HA_OPTION_TEXT, &given.to, "TARGET",
	  "latest, a time such as '2026-12-24 18:30:00+08', an\n"
	  "LSN, or the name of a restore point or backup"},
	 {"data", HA_OPTION_TEXT, &given.data, "DIR",
	  "the new data directory; must be empty if it exists;\n"
	  "- writes the backup and its WAL as a tar archive"},
	 {"tablespaces", HA_OPTION_TEXT, &given.tablespaces, "DIR", "directory for tablespaces (DIR.tablespaces)"},
	 {"wal-directory", HA_OPTION_TEXT, &given.wal, "DIR", "directory for pg_wal: new or empty"},
	 {"location", HA_OPTION_LIST, &given.locations, "DIR", "allow WAL replay to create a tablespace in DIR"},
	 {"aside", HA_OPTION_TEXT, &given.aside, "NAME",
	  "use the WAL that was set aside in aside/NAME, or in\nthe directory NAME, where a member has kept it"},
	 {"dry-run", HA_OPTION_FLAG, &given.dry_run, NULL, "check the WAL and show the plan only"},
	 {"table", HA_OPTION_TEXT, &given.table, "SCHEMA.TABLE",
	  "print SQL that creates and fills TABLE_restored;\n--data is optional, and is removed afterwards"},
	 {"before-drop", HA_OPTION_FLAG, &given.before_drop, NULL,
	  "find the table's DROP or TRUNCATE, and print SQL\nthat puts the table back; --to is optional"},
	 {"undo", HA_OPTION_TEXT, &given.undo_position, "POSITION",
	  "print SQL that reverses the transaction at this\n"
	  "position of backups --commits, or those in the range\n"
	  "FIRST..LAST; with --table, those that changed it"},
	 {"role", HA_OPTION_TEXT, &given.undo.filter.role, "NAME", "with --undo: only the commits of this role"},
	 {"application", HA_OPTION_TEXT, &given.undo.filter.application, "NAME",
	  "with --undo: only those with this application_name"},
	 {"database", HA_OPTION_TEXT, &given.database, "NAME", "the table's database, if the name is ambiguous"},
	 {"as-cluster", HA_OPTION_FLAG, &given.as_cluster, NULL,
	  "start the server as the first member of a new cluster;\nmore options of create may follow --"},
	 {"recover-cluster", HA_OPTION_FLAG, &given.recover_cluster, NULL,
	  "all members are lost: make this machine's server\n"
	  "the leader, with the cluster's configuration"},
	 {"replace", HA_OPTION_FLAG, &given.cluster.replace, NULL,
	  "with --recover-cluster: move an existing data\ndirectory to DIR.before-restore"},
	 {"service", HA_OPTION_FLAG, &given.cluster.service, NULL,
	  "with --recover-cluster: let systemd start the server\nnow, at boot, and after a crash; requires root"},
	 {"name", HA_OPTION_TEXT, &given.cluster.name, "NAME", "the new member's name"},
	 {"address", HA_OPTION_TEXT, &given.cluster.address, "HOST[:PORT]", "the new member's PostgreSQL address"},
	 {"peer", HA_OPTION_TEXT, &given.cluster.peer, "HOST:PORT", "address for messages between members"},
	 {"cluster", HA_OPTION_TEXT, &given.cluster.cluster, "NAME", "the new cluster's name (that of the old one)"},
	 {"preload", HA_OPTION_TEXT, &given.restore.preload, "LIBRARIES", "libraries that the recovery needs (none)"},
	 HA_STANZA_OPTIONS(given.stanza),
	 HA_TIMELINE_OPTION(given.stanza),
	 HA_SYSTEM_ID_OPTION(given.system_id),
	 {"programs", HA_OPTION_TEXT, &given.programs, "DIR", "directory of PostgreSQL's programs"},
	 {0}};

static const HaCommand command = {"restore", "--dir DIR --to TARGET --data DIR [OPTION]...",
								  "Restores a backup, replays WAL up to the target, and verifies that the target\n"
								  "was reached. The original cluster is not changed, and does not need to exist.",
								  options, true};

/* Returns what is wrong with the options for a cluster. What create would refuse must not be found out after hours. */
static const char *
cluster_misuse(void)
{
	bool member = given.cluster.name != NULL || given.cluster.address != NULL || given.cluster.peer != NULL ||
		given.cluster.cluster != NULL || given.cluster.more_count > 0;
	bool is_remote = given.directory != NULL && ha_remote_is_named(given.directory);

	if (given.as_cluster + given.recover_cluster + (given.table != NULL) + given.sends_archive > 1)
		return "only one of --as-cluster, --recover-cluster, --table and --data - can be used";
	if (given.as_cluster && (given.cluster.name == NULL || given.cluster.address == NULL || given.cluster.peer == NULL))
		return "--as-cluster needs --name, --address and --peer";
	if (!given.as_cluster && !given.recover_cluster && member)
		return "--name, --address, --peer, --cluster and options after -- require --as-cluster or --recover-cluster";
	if (!given.recover_cluster && (given.cluster.replace || given.cluster.service || is_remote))
		return "--replace, --service and a repository on another machine require --recover-cluster";
	if (is_remote && given.stanza.name != NULL)
		return "--stanza cannot be used with a repository on another machine";
	if ((is_remote || given.sends_archive) && ha_repository_is_kept_wal(given.aside))
		return "--aside with a path cannot be used with a repository on another machine, or with --data -";
	if (given.sends_archive && isatty(STDOUT_FILENO))
		return "--data - writes a tar archive, and cannot be used with a terminal";
	if (given.wal != NULL && (given.wal[0] != '/' || given.table != NULL || given.sends_archive))
		return "--wal-directory requires an absolute path, and cannot be used with --table or --data -";
	if ((given.cluster.name != NULL && !ha_name_valid(given.cluster.name)) ||
		(given.cluster.cluster != NULL && !ha_name_valid(given.cluster.cluster)))
		return "--name and --cluster must have 1 to 31 letters, digits, - or _, and must not begin with -";
	return NULL;
}

static const char *
undo_misuse(void)
{
	if (given.directory == NULL)
		return "--undo needs --dir";
	if (given.to != NULL || given.before_drop || given.restore.use != HA_RESTORE_COPY || given.sends_archive ||
		given.wal != NULL)
		return "--undo cannot be used with --to, --before-drop or the options for a server";
	if (!ha_undo_parse_range(&given.undo, given.undo_position))
		return "--undo takes a position such as 0/5A3C9E8, or a range such as 0/5A3C9E8..0/5F01D20, from the last "
			   "column of pg_haops backups --commits TIME";
	if (given.undo.first > given.undo.last)
		return "the range of --undo must begin with the earlier position";
	return NULL;
}

static bool
check_given(void)
{
	char host[HA_HOST_SIZE];
	uint16_t port;

	if (given.undo_position != NULL && undo_misuse() != NULL)
		ha_command_misuse(&command, "%s", undo_misuse());
	else if (given.before_drop && (given.table == NULL || given.directory == NULL))
		ha_command_misuse(&command, "--before-drop needs --dir and --table");
	else if (given.recover_cluster && (given.to == NULL || (given.directory == NULL && given.stanza.name == NULL)))
		ha_command_misuse(&command, "--recover-cluster needs --to, and --dir or --stanza");
	else if (!given.recover_cluster && given.undo_position == NULL &&
			 (given.directory == NULL || (given.to == NULL && !given.before_drop) ||
			  (given.data == NULL && !given.dry_run && given.table == NULL)))
		ha_command_misuse(&command, "--dir, --to and --data are required");
	else if (given.database != NULL && given.table == NULL && given.undo_position == NULL)
		ha_command_misuse(&command, "--database requires --table or --undo");
	else if ((given.undo.filter.role != NULL || given.undo.filter.application != NULL) && given.undo_position == NULL)
		ha_command_misuse(&command, "--role and --application require --undo");
	else if (cluster_misuse() != NULL)
		ha_command_misuse(&command, "%s", cluster_misuse());
	else
		return (given.cluster.peer == NULL ||
				ha_reach_address(&command, "peer", given.cluster.peer, given.recover_cluster, host, &port)) &&
			(given.cluster.address == NULL ||
			 ha_reach_address(&command, "address", given.cluster.address, 1, host, &port));
	return false;
}

int
ha_cmd_restore(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaTarget target = {0};
	HaExit code;
	int operand;

	if (!ha_command_read(&command, argc, argv, &operand, &code))
		return code;
	given.sends_archive = given.data != NULL && strcmp(given.data, "-") == 0;
	given.prints_sql = given.table != NULL || given.undo_position != NULL;
	given.aside = ha_repository_locate_aside(given.aside);
	given.cluster.more_count = argc - operand;
	given.cluster.more = argv + operand;
	given.cluster.places = (HaLocalPlaces){.data = given.data, .programs = given.programs};
	given.restore.use = given.recover_cluster ? HA_RESTORE_LOST_CLUSTER :
		given.as_cluster					  ? HA_RESTORE_NEW_CLUSTER :
												HA_RESTORE_COPY;
	if (!check_given())
		return HA_EXIT_USAGE;
	if (given.to != NULL && !ha_target_parse(given.to, &target, &fault))
		return ha_command_misuse(&command, "--to: %s; %s", fault.text, fault.hint);
	if (given.recover_cluster && !ha_reach_locate(&given.cluster.places, &command, &code))
		return code;
	if ((given.prints_sql || given.sends_archive) && !given.dry_run)
		ha_command_protect_output();
	ha_process_catch_signals();
	if (!ha_restore_job_run(&given, &target, &fault))
	{
		code = ha_command_fail(&command, &fault);
		ha_process_clear_interrupt();
		ha_vacate_undo(&given.cluster.vacated);
		if (given.needs_create)
			ha_restore_cluster_tell_create(&given.cluster, &given.restore, &given.repository);
		return code;
	}
	if (given.dry_run || given.prints_sql || given.sends_archive)
		return HA_EXIT_OK;
	if (given.restore.use == HA_RESTORE_COPY)
		ha_command_say("\"%s\" is restored as a standalone server; it is stopped", given.data);
	if (given.restore.use == HA_RESTORE_COPY)
		ha_command_say("to protect the original cluster, these are off: %s; " HA_QUARANTINE_ADVICE,
					   ha_quarantine_describe(given.restore.data.text).text);
	return given.restore.use != HA_RESTORE_COPY ?
		ha_restore_cluster_create(&given.cluster, &given.restore, &given.repository) :
		HA_EXIT_OK;
}
