/*
 * main.c: the table of the program's commands.
 */
#include <stdio.h>
#include <string.h>

#include "cli/cmd_witness.h"
#include "cli/command.h"
#include "cli/commands.h"
#include "wire/status.h"

static const struct
{
	const char *name;
	int (*run)(int argc, char **argv);
	const char *help; /* NULL: internal, not listed */
} commands[] = {
	{"create", ha_cmd_create, "create a cluster with its first member"},
	{"join", ha_cmd_join, "add a node: copy the leader, or adopt a standby"},
	{"witness", ha_cmd_witness, "run a member that votes and has no data"},
	{"status", ha_cmd_status, "show the cluster as its members see it"},
	{"doctor", ha_cmd_doctor, "find what would prevent a failover, and say what to do"},
	{"switchover", ha_cmd_switchover, "make another member the leader"},
	{"pause", ha_cmd_pause, "turn automatic failover off"},
	{"resume", ha_cmd_resume, "turn automatic failover on again"},
	{"address", ha_cmd_address, "tell the cluster new addresses of its members"},
	{"relocate", ha_cmd_relocate, "tell a stopped member that its directory was moved"},
	{"leave", ha_cmd_leave, "remove a member from the cluster"},
	{"rotate-key", ha_cmd_rotate_key, "give the cluster a new key, and its replication role a new password"},
	{"failover", ha_cmd_failover, "with --force: make this member the leader without a majority"},
	{"rejoin", ha_cmd_rejoin, "rewind or clone a stopped member, so that it can follow the leader"},
	{"backup-server", ha_cmd_backup_server, "keep backups and WAL, and prove them by drills"},
	{"backup-key", ha_cmd_backup_key, "print the key for a backup server"},
	{"backups", ha_cmd_backups, "show the backups, and what can be restored"},
	{"restore", ha_cmd_restore, "bring a server, a cluster or a table back as it was"},
	{"drill", ha_cmd_drill, "try now whether a backup can be restored"},
	{"send", ha_cmd_send, NULL},
	{"serve", ha_cmd_serve, NULL},
};

static void
show_help(void)
{
	printf("pg_haops makes PostgreSQL's streaming replication highly available from inside the server.\n\n"
		   "Usage: pg_haops COMMAND [OPTION]...\n\nCommands:\n");
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
	{
		if (commands[i].help != NULL)
			printf("  %-15s%s\n", commands[i].name, commands[i].help);
	}
	printf("\npg_haops COMMAND --help shows what a command takes. pg_haops --version shows the version.\n");
}

int
main(int argc, char **argv)
{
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
	if (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-?") == 0 || strcmp(argv[1], "help") == 0)
	{
		show_help();
		return HA_EXIT_OK;
	}
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
	{
		if (strcmp(argv[1], commands[i].name) == 0)
			return commands[i].run(argc - 1, argv + 1);
	}
	fprintf(stderr, "pg_haops: error: there is no command \"%.40s\"\npg_haops: hint: pg_haops --help shows them\n",
			argv[1]);
	return HA_EXIT_USAGE;
}
