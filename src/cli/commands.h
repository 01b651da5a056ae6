/*
 * commands.h: the commands of the program, one file each. argv[0] is the command's name.
 *
 * They return the program's exit code (cli/command.h).
 */
#ifndef HA_CLI_COMMANDS_H
#define HA_CLI_COMMANDS_H

#include "cli/reach_options.h"

/* A row has the name, the function, the line of the help or NULL, an example, and the heading of a new group. */
/* clang-format off */
#define HA_COMMANDS(X) \
	X("create", create, "create a cluster with its first member", "create --restart --service", .group = "Set up") \
	X("join", join, "add a node: copy the leader, or adopt a standby", \
	  "join --through 10.0.0.1 --key - --restart --service") \
	X("witness", witness, "run a member that votes and has no data", "witness --through 10.0.0.1 --key - --service") \
	X("service", service, "let systemd start a member at boot and after a crash", "service -D /srv/pg/data") \
	X("install-extension", install_extension, "create or update the extension in every database", "install-extension") \
	X("status", status, "show the cluster as its members see it", "status --watch", .group = "Inspect") \
	X("doctor", doctor, "find what would prevent a failover, and suggest fixes", "doctor") \
	X("events", events, "show the cluster's events", "events --since 2h") \
	X("report", report, "write an inspection report for all members", "report --output report.html") \
	X("clusters", clusters, "list the clusters that use an etcd", "clusters --etcd http://10.0.0.9:2379") \
	X("bench", bench, "measure throughput and latency under load", "bench --clients 8") \
	X("alerts", alerts, "list the alerts that fire, with their numbers", "alerts", .group = "Respond") \
	X("fix", fix, "show and run the repair of an alert", "fix 7") \
	X("silence", silence, "stop the notifications of an alert for a time", "silence 7 --for 2h") \
	X("config", config, "show and change settings and pg_hba.conf, on all members", \
	  "config set work_mem=16MB", .group = "Configure") \
	X("channel", channel, "add, list, test and remove channels for alerts", "channel add ops language=zh") \
	X("page", page, "turn the web page on, and set its logins", "page admin") \
	X("sync", sync, "set the number of synchronous standbys", "sync auto") \
	X("priority", priority, "set a member's election priority", "priority n2 200") \
	X("tag", tag, "tag a member as never-synchronous or clone-from", "tag n3 clone-from") \
	X("vote", vote, "grant or revoke a member's vote", "vote n3 off") \
	X("consensus", consensus, "use an existing etcd as the arbiter, or stop using it", \
	  "consensus etcd --etcd http://10.0.0.9:2379") \
	X("rotate-key", rotate_key, "replace the cluster's key and the replication password", "rotate-key") \
	X("switchover", switchover, "make another member the leader", "switchover --to n2", .group = "Maintain") \
	X("restart", restart, "restart one standby, or all members one at a time", "restart --rolling") \
	X("stop", stop, "stop all nodes, for planned work", "stop --all") \
	X("pause", pause, "turn automatic failover off", "pause") \
	X("resume", resume, "turn automatic failover on again", "resume") \
	X("upgrade", upgrade, "put a newly installed version of pg_haops into use", "upgrade --dry-run") \
	X("address", address, "change the addresses of members", "address --member n2=10.0.0.12") \
	X("relocate", relocate, "record that a stopped member's directory was moved", "relocate -D /new/place") \
	X("reinit", reinit, "replace a standby's data with a new copy", "reinit n2", .group = "Repair and remove") \
	X("rejoin", rejoin, "rewind or clone a stopped member, so that it can follow", "rejoin --clone") \
	X("failover", failover, "with --force: make this member lead without a majority", "failover --force") \
	X("replace", replace, "replace a lost member with this machine", \
	  "replace n2 --through 10.0.0.1 --key - --service") \
	X("leave", leave, "remove a member from the cluster", "leave --member n3") \
	X("uninstall", uninstall, "make a stopped member plain PostgreSQL again", "uninstall") \
	X("backup-key", backup_key, "print the key for a backup server", "backup-key >backup.key", .group = "Back up") \
	X("backup-server", backup_server, "store backups and WAL, and run restore drills", \
	  "backup-server --dir /backup --key backup.key --through 10.0.0.1 --service") \
	X("backups", backups, "show the backups, and what can be restored", "backups --dir /backup") \
	X("restore", restore, "restore a server, a cluster or a table", \
	  "restore --dir /backup --to latest -D /srv/restored") \
	X("drill", drill, "test a restore or a failover", "drill --fault switchover") \
	X("act", act, NULL) \
	X("check-major", check_major, NULL) \
	X("move", address, NULL) \
	X("pooler", pooler, NULL) \
	X("relay", relay, NULL) \
	X("send", send, NULL) \
	X("serve", serve, NULL)
/* clang-format on */

#define HA_COMMAND_FUNCTION(name, function, ...) extern int ha_cmd_##function(int argc, char **argv);
HA_COMMANDS(HA_COMMAND_FUNCTION)

extern int ha_cmd_failover_drill(int argc, char **argv); /* drill, with --fault */

/* This function makes the witness in `state`, which has joined, a service. */
extern int ha_cmd_witness_service(const HaCommand *asked_by, const char *state);

/* Runs the command for a caller that has already called ha_server_prepare(), and has become the server's owner. */
extern int ha_cmd_create_as_owner(int argc, char **argv);

#endif
