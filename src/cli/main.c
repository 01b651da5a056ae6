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
	const char *example;
	const char *group; /* The first command of a group has its heading. */
} commands[] = {
	{"create", ha_cmd_create, "create a cluster with its first member", "create --restart --service",
	 .group = "Set up"},
	{"join", ha_cmd_join, "add a node: copy the leader, or adopt a standby",
	 "join --through 10.0.0.1 --key key --restart --service"},
	{"witness", ha_cmd_witness, "run a member that votes and has no data",
	 "witness --through 10.0.0.1 --key key --service"},
	{"service", ha_cmd_service, "let systemd start a member at boot and after a crash", "service -D /srv/pg/data"},
	{"install-extension", ha_cmd_install_extension, "create or update the extension in every database",
	 "install-extension"},
	{"status", ha_cmd_status, "show the cluster as its members see it", "status --watch", .group = "Inspect"},
	{"doctor", ha_cmd_doctor, "find what would prevent a failover, and suggest fixes", "doctor"},
	{"events", ha_cmd_events, "show the cluster's events", "events --since 2h"},
	{"report", ha_cmd_report, "write an inspection report for all members", "report --output report.html"},
	{"clusters", ha_cmd_clusters, "list the clusters that use an etcd", "clusters --etcd http://10.0.0.9:2379"},
	{"bench", ha_cmd_bench, "measure throughput and latency under load", "bench --clients 8"},
	{"config", ha_cmd_config, "show and change settings and pg_hba.conf, on all members", "config set work_mem=16MB",
	 .group = "Configure"},
	{"channel", ha_cmd_channel, "add, list, test and remove channels for alerts", "channel add ops language=zh"},
	{"sync", ha_cmd_sync, "set the number of synchronous standbys", "sync 1"},
	{"priority", ha_cmd_priority, "set a member's election priority", "priority n2 200"},
	{"tag", ha_cmd_tag, "tag a member as never-synchronous or clone-from", "tag n3 clone-from"},
	{"vote", ha_cmd_vote, "grant or revoke a member's vote", "vote n3 off"},
	{"consensus", ha_cmd_consensus, "use an existing etcd as the arbiter, or stop using it",
	 "consensus etcd --etcd http://10.0.0.9:2379"},
	{"rotate-key", ha_cmd_rotate_key, "replace the cluster's key and the replication password", "rotate-key"},
	{"switchover", ha_cmd_switchover, "make another member the leader", "switchover --to n2", .group = "Maintain"},
	{"restart", ha_cmd_restart, "restart one standby, or all members one at a time", "restart --rolling"},
	{"stop", ha_cmd_stop, "stop all nodes, for planned work", "stop --all"},
	{"pause", ha_cmd_pause, "turn automatic failover off", "pause"},
	{"resume", ha_cmd_resume, "turn automatic failover on again", "resume"},
	{"upgrade", ha_cmd_upgrade, "put a newly installed version of pg_haops into use", "upgrade --dry-run"},
	{"address", ha_cmd_address, "change the addresses of members", "address --member n2=10.0.0.12"},
	{"relocate", ha_cmd_relocate, "record that a stopped member's directory was moved", "relocate -D /new/place"},
	{"reinit", ha_cmd_reinit, "replace a standby's data with a new copy", "reinit n2", .group = "Repair and remove"},
	{"rejoin", ha_cmd_rejoin, "rewind or clone a stopped member, so that it can follow", "rejoin --clone"},
	{"failover", ha_cmd_failover, "with --force: make this member lead without a majority", "failover --force"},
	{"replace", ha_cmd_replace, "replace a lost member with this machine",
	 "replace n2 --through 10.0.0.1 --key key --service"},
	{"leave", ha_cmd_leave, "remove a member from the cluster", "leave --member n3"},
	{"uninstall", ha_cmd_uninstall, "make a stopped member plain PostgreSQL again", "uninstall"},
	{"backup-key", ha_cmd_backup_key, "print the key for a backup server", "backup-key >backup.key",
	 .group = "Back up"},
	{"backup-server", ha_cmd_backup_server, "store backups and WAL, and run restore drills",
	 "backup-server --dir /backup --key backup.key --through 10.0.0.1 --service"},
	{"backups", ha_cmd_backups, "show the backups, and what can be restored", "backups --dir /backup"},
	{"restore", ha_cmd_restore, "restore a server, a cluster or a table",
	 "restore --dir /backup --to latest -D /srv/restored"},
	{"drill", ha_cmd_drill, "test a restore or a failover", "drill --fault switchover"},
	{"check-major", ha_cmd_check_major, NULL},
	{"move", ha_cmd_address, NULL},
	{"pooler", ha_cmd_pooler, NULL},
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
	{"standby register", "join"},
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
		   "Usage: pg_haops COMMAND [OPTION]...\n");
	for (size_t i = 0; i < COUNT(commands); i++)
	{
		if (commands[i].group != NULL)
			printf("\n%s:\n", commands[i].group);
		if (commands[i].help != NULL)
			printf("  %-19s%s\n", commands[i].name, commands[i].help);
	}
	printf("\npg_haops help COMMAND shows its options and an example.\npg_haops --version shows the version.\n");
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
		/* Words after "service" are those of repmgr's command of that name. */
		if (strcmp(argv[0], commands[i].name) != 0 ||
			(commands[i].run == ha_cmd_service && argc > 1 && strcmp(suggest(argv[0], argv[1]), argv[0]) != 0))
			continue;
		ha_command_example = commands[i].example;
		return commands[i].run(argc, argv);
	}
	meant = suggest(argv[0], argv[1]);
	snprintf(word, sizeof(word), strcmp(argv[0], "service") == 0 ? "%s %s" : "%s", argv[0], argv[1]);
	ha_text_clean(word);
	fprintf(stderr, "pg_haops: error: there is no command \"%s\"\n", word);
	if (meant != NULL)
		fprintf(stderr, "pg_haops: hint: did you mean pg_haops %s?\n", meant);
	else
		fprintf(stderr, "pg_haops: hint: run pg_haops --help to list the commands\n");
	return HA_EXIT_USAGE;
}

int
main(int argc, char **argv)
{
	static char help[] = "--help";

	if (argc < 2)
	{
		fprintf(stderr,
				"pg_haops: error: no command specified\n"
				"pg_haops: hint: run pg_haops --help to list the commands\n");
		return HA_EXIT_USAGE;
	}
	if (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "-V") == 0)
	{
		printf("pg_haops %s\n", HA_VERSION);
		return HA_EXIT_OK;
	}
	if (strcmp(argv[1], "help") == 0 && argc > 2)
		return run(2, (char *[]){argv[2], help, NULL});
	if (strcmp(argv[1], help) == 0 || strcmp(argv[1], "-?") == 0 || (strcmp(argv[1], "-h") == 0 && argc == 2) ||
		strcmp(argv[1], "help") == 0)
	{
		show_help();
		return HA_EXIT_OK;
	}
	return run(argc - 1, argv + 1);
}
