/*
 * standbys.c: see standbys.h.
 */
#include "setup/standbys.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "operate/databases.h"
#include "manager/manager.h"
#include "setup/defaults.h"

#define ASK_US (10 * HA_SECOND_US)

/* A logical consumer has a database, and pg_receivewal replays nothing. */
#define STANDBYS_SQL \
	"SELECT coalesce(host(r.client_addr), '127.0.0.1') FROM pg_stat_replication r JOIN pg_stat_activity a USING (pid)" \
	" WHERE a.datid IS NULL AND r.replay_lsn IS NOT NULL ORDER BY r.client_addr"

void
ha_standbys_find(HaStandbys *standbys, const HaLocal *local)
{
	static HaReach reach;
	HaFault fault = {.text = ""};
	PGresult *result;

	reach = (HaReach){.places.data = local->data, .is_standalone = true, .limit_us = ASK_US};
	result = ha_pgconn_query(ha_databases_target(&reach, NULL, NULL, "pg_haops create"), HA_SQL(STANDBYS_SQL), &fault);
	if (result == NULL)
		ha_command_say("could not list the server's standbys, but they will continue to replicate: %s", fault.text);
	for (int row = 0; row < PQntuples(result) && standbys->count < HA_MEMBERS_MAX; row++)
		snprintf(standbys->host[standbys->count++], HA_HOST_SIZE, "%s", ha_pgconn_text(result, row, 0));
	PQclear(result);
}

/* Root's PATH lacks PostgreSQL's own directory of programs. */
static HaPath
program(void)
{
	HaPath path;

	return realpath("/proc/self/exe", path.text) == NULL || strcmp(path.text, "/usr/bin/pg_haops") == 0 ?
		ha_path("pg_haops") :
		ha_path_quoted(path.text);
}

void
ha_standbys_tell_commands(const HaStandbys *standbys, const HaLocal *local, const HaMember *first, bool needs_witness,
						  bool as_service)
{
	HaPath host = ha_path(strchr(first->peer_host, ':') != NULL ? "[%s]" : "%s", first->peer_host);
	HaPath through = ha_path_quoted(
		first->peer_port == HA_DEFAULTS_PEER_PORT ? host.text : ha_path("%s:%u", host.text, first->peer_port).text);
	HaPath data = ha_manager()->finds_data ? (HaPath){""} : ha_path(" -D %s", ha_path_quoted(local->data).text);
	const char *sudo = as_service ? "sudo " : "";
	const char *service = as_service ? " --service" : "";

	printf("\n" HA_STANDBYS_KEY_ADVICE, sudo, ha_path_quoted(local->key_file).text);
	for (int i = 0; i < standbys->count; i++)
	{
		if (strcmp(standbys->host[i], first->sql_host) == 0)
			printf("For the standby on this machine (replace DIR with its data directory):\n"
				   "  %s%s join -D DIR --name standby%d --through %s --key - --restart%s\n",
				   sudo, program().text, i + 1, through.text, service);
		else
			printf("On the standby %s%s:\n  %s%s join%s --through %s --key - --restart%s\n", standbys->host[i],
				   data.text[0] != '\0' ? " (change -D if its data directory differs)" : "", sudo, program().text,
				   data.text, through.text, service);
	}
	if (standbys->count == 0)
		printf("On each additional node:\n"
			   "  %s%s join%s --through %s --key -%s\n",
			   sudo, program().text, data.text[0] != '\0' ? data.text : " --replace", through.text,
			   as_service ? service : " --start");
	if (needs_witness && standbys->count < 2)
		printf("If the cluster has only two nodes, add a witness on a third machine:\n"
			   "  %s%s witness --through %s --key -%s\n",
			   sudo, program().text, through.text, as_service ? service : " -D witness");
}
