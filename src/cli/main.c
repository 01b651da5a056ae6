/*
 * main.c: the table of the program's commands.
 */
#include <stdio.h>
#include <string.h>

#include "cli/setup/cmd_witness.h"
#include "cli/command.h"
#include "cli/commands.h"
#include "peer/pure/status.h"
#include "common/pure/text.h"

static const struct
{
	const char *name;
	int (*run)(int argc, char **argv);
	const char *help; /* NULL: not listed */
} commands[] = {
	{"create", ha_cmd_create, "create a cluster with its first member"},
	{"join", ha_cmd_join, "add a node: copy the leader, or adopt a standby"},
	{"witness", ha_cmd_witness, "run a member that votes and has no data"},
	{"install-extension", ha_cmd_install_extension, "create or update the extension in every database"},
	{"status", ha_cmd_status, "show the cluster as its members see it"},
	{"doctor", ha_cmd_doctor, "find what would prevent a failover, and say what to do"},
	{"events", ha_cmd_events, "show the cluster's events"},
	{"config", ha_cmd_config, "show and change settings, on all members"},
	{"channel", ha_cmd_channel, "add, list, test and remove channels for alerts"},
	{"restart", ha_cmd_restart, "restart one standby, or all members one at a time"},
	{"upgrade", ha_cmd_upgrade, "put a newly installed version of pg_haops into use"},
	{"reinit", ha_cmd_reinit, "replace a standby's data by a new copy"},
	{"sync", ha_cmd_sync, "set the number of synchronous standbys"},
	{"priority", ha_cmd_priority, "set a member's election priority"},
	{"tag", ha_cmd_tag, "tag a member as never-synchronous or clone-from"},
	{"vote", ha_cmd_vote, "give a member a vote, or take it away"},
	{"consensus", ha_cmd_consensus, "use an existing etcd as the arbiter, or stop using it"},
	{"clusters", ha_cmd_clusters, "list the clusters that use an etcd"},
	{"switchover", ha_cmd_switchover, "make another member the leader"},
	{"pause", ha_cmd_pause, "turn automatic failover off"},
	{"resume", ha_cmd_resume, "turn automatic failover on again"},
	{"address", ha_cmd_address, "change the addresses of members"},
	{"move", ha_cmd_address, NULL},
	{"relocate", ha_cmd_relocate, "record that a stopped member's directory was moved"},
	{"replace", ha_cmd_replace, "replace a lost member with this machine"},
	{"leave", ha_cmd_leave, "remove a member from the cluster"},
	{"uninstall", ha_cmd_uninstall, "make a stopped member plain PostgreSQL again"},
	{"rotate-key", ha_cmd_rotate_key, "give the cluster a new key, and its role a new password"},
	{"failover", ha_cmd_failover, "with --force: make this member lead without a majority"},
	{"rejoin", ha_cmd_rejoin, "rewind or clone a stopped member, so that it can follow"},
	{"backup-server", ha_cmd_backup_server, "store backups and WAL, and run restore drills"},
	{"backup-key", ha_cmd_backup_key, "print the key for a backup server"},
	{"backups", ha_cmd_backups, "show the backups, and what can be restored"},
	{"restore", ha_cmd_restore, "restore a server, a cluster or a table"},
	{"drill", ha_cmd_drill, "test a restore or a failover"},
	{"report", ha_cmd_report, "write an inspection report for all members"},
	{"bench", ha_cmd_bench, "measure throughput and latency under load"},
	{"relay", ha_cmd_relay, NULL},
	{"send", ha_cmd_send, NULL},
	{"serve", ha_cmd_serve, NULL},
};

/* What users of repmgr and patronictl will type: one word, or two. */
static const struct
{
	const char *theirs;
	const char *ours;
} foreign[] = {
	{"cluster show", "status"},
	{"cluster event", "events"},
	{"cluster crosscheck", "doctor"},
	{"cluster matrix", "doctor"},
	{"primary register", "create"},
	{"primary unregister", "leave --member NAME"},
	{"standby clone", "join"},
	{"standby register", "join --adopt"},
	{"standby unregister", "leave"},
	{"standby switchover", "switchover"},
	{"standby promote", "failover --force"},
	{"standby follow", "rejoin"},
	{"node rejoin", "rejoin"},
	{"node check", "doctor"},
	{"node status", "status"},
	{"service status", "status"},
	{"service pause", "pause"},
	{"service unpause", "resume"},
	{"readiness", "status"},
	{"check", "doctor"},
	{"list", "status"},
	{"topology", "status"},
	{"history", "events"},
	{"edit-config", "config edit"},
	{"show-config", "config show"},
	{"remove", "uninstall"},
	{"reload", "config set"},
	{"version", "--version"},
};

#define COUNT(table) (sizeof(table) / sizeof((table)[0]))

static void
show_help(void)
{
	printf("pg_haops makes PostgreSQL's streaming replication highly available from inside\nthe server.\n\n"
		   "Usage: pg_haops COMMAND [OPTION]...\n\nCommands:\n");
	for (size_t i = 0; i < COUNT(commands); i++)
	{
		if (commands[i].help != NULL)
			printf("  %-19s%s\n", commands[i].name, commands[i].help);
	}
	printf("\npg_haops help COMMAND shows a command's options, pg_haops --version the version.\n");
}

/* NULL when nothing is near. */
static const char *
suggest(const char *word, const char *next)
{
	const char *best = NULL;
	int nearest = strlen(word) > 4 ? 3 : 2;
	char both[64];

	snprintf(both, sizeof(both), "%.30s %.30s", word, next != NULL ? next : "");
	for (size_t i = 0; i < COUNT(foreign); i++)
	{
		if (strcmp(foreign[i].theirs, word) == 0 || strcmp(foreign[i].theirs, both) == 0)
			return foreign[i].ours;
	}
	for (size_t i = 0; i < COUNT(commands); i++)
	{
		int distance = ha_command_distance(word, commands[i].name);

		if (commands[i].help == NULL || distance >= nearest)
			continue;
		nearest = distance;
		best = commands[i].name;
	}
	return best;
}

static int
run(int argc, char **argv)
{
	const char *meant;
	char word[41];

	for (size_t i = 0; i < COUNT(commands); i++)
	{
		if (strcmp(argv[0], commands[i].name) == 0)
			return commands[i].run(argc, argv);
	}
	meant = suggest(argv[0], argv[1]);
	snprintf(word, sizeof(word), "%s", argv[0]);
	ha_text_clean(word);
	fprintf(stderr, "pg_haops: error: there is no command \"%s\"\n", word);
	if (meant != NULL)
		fprintf(stderr, "pg_haops: hint: did you mean pg_haops %s?\n", meant);
	else
		fprintf(stderr, "pg_haops: hint: pg_haops --help shows them\n");
	return HA_EXIT_USAGE;
}

int
main(int argc, char **argv)
{
	static char help[] = "--help";

	if (argc < 2)
	{
		fprintf(stderr, "pg_haops: error: no command was given\npg_haops: hint: pg_haops --help shows them\n");
		return HA_EXIT_USAGE;
	}
	if (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "-V") == 0)
	{
		printf("pg_haops %s\n", HA_VERSION);
		return HA_EXIT_OK;
	}
	if (strcmp(argv[1], "help") == 0 && argc > 2)
		return run(2, (char *[]){argv[2], help, NULL});
	if (strcmp(argv[1], help) == 0 || strcmp(argv[1], "-?") == 0 || strcmp(argv[1], "-h") == 0 ||
		strcmp(argv[1], "help") == 0)
	{
		show_help();
		return HA_EXIT_OK;
	}
	return run(argc - 1, argv + 1);
}
