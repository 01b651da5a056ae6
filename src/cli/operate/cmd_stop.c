/*
 * cmd_stop.c: `pg_haops stop --all` stops every node, so that the same one leads afterwards.
 *
 * The leader stops first, while its standbys can still confirm commits and receive its last WAL.
 */
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/commands.h"
#include "operate/turn.h"
#include "common/clock.h"
#include "common/process.h"
#include "peer/resolver.h"
#include "pgtools/member_query.h"
#include "status/pure/members.h"

#define STOP_SQL "DO LANGUAGE pg_haops_stop $1"
#define POLL_US (100 * HA_US_PER_MS)

static HaReach reach = {.timeout_s = HA_REACH_TIMEOUT_S, .needs_sql = true};
static bool all;
static long wait_s = 600;
static HaStatus leader;

static const HaOption options[] = {HA_REACH_OPTIONS(reach),
								   {"all", HA_OPTION_FLAG, &all, NULL, "stop every node"},
								   {"wait", HA_OPTION_NUMBER, &wait_s, "SECONDS",
									"how long a node may take to stop (600)", 1, 864000},
								   {0}};

static const HaCommand command = {"stop", "--all [OPTION]...",
								  "Stops all nodes without a failover. Start them again in any order, and the\n"
								  "same node leads. Witnesses and the backup server keep running.",
								  options};

/* This function returns 0 or the error of connect(). The postmaster closes its port last, and logs no bare connection.
 */
static int
try_port(const HaMember *member)
{
	const struct timeval limit = {.tv_sec = 2};
	HaHost host = {""};
	struct addrinfo *address;
	int error;
	int fd;

	if (!ha_resolver_lookup(member->sql_host, &host, HA_FAULT_IGNORED) ||
		getaddrinfo(host.text, ha_pgconn_number(member->sql_port).text, &(struct addrinfo){.ai_socktype = SOCK_STREAM},
					&address) != 0)
		return EHOSTUNREACH;
	fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	(void) setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
	error = connect(fd, address->ai_addr, address->ai_addrlen) == 0 ? 0 : errno;
	close(fd);
	freeaddrinfo(address);
	return error;
}

static bool
send_order(const HaMember *member, const char *order, HaFault *fault)
{
	HaPgTarget target = ha_member_target(&reach.contact.key, member);

	return ha_pgconn_value(target, HA_SQL_LITERALS(STOP_SQL, order), NULL, 0, fault);
}

/* A node that is down already is left out. One that runs and cannot be stopped ends the command. */
static bool
find_running(HaSet *running, HaFault *fault)
{
	for (const HaMember *member = leader.config.member; member < leader.config.member + leader.config.member_count;
		 member++)
	{
		if ((member->flags & HA_MEMBER_DATA) == 0)
			continue;
		if (member->id != leader.id && try_port(member) != 0)
			ha_command_say("skipping %s, because it does not answer", member->name);
		else if (send_order(member, "check", fault))
			*running |= ha_set_of(member->id);
		else
			return ha_fault_prefix(fault, "no node was stopped: ");
	}
	return true;
}

static bool
await_stop(const HaMember *member, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + wait_s * HA_SECOND_US;

	while (try_port(member) != ECONNREFUSED)
	{
		if (ha_clock_now().mono_us >= until_us || !ha_process_pause(POLL_US))
			return ha_fault(fault, "check that node's log, then stop the remaining nodes with systemctl or pg_ctl",
							"%s has not stopped yet", member->name);
	}
	printf("%s has stopped\n", member->name);
	return true;
}

static bool
request(HaRequestKind kind, HaFault *fault)
{
	return ha_contact_request(&reach.contact, leader.term, &(HaRequest){.kind = kind}, &(HaReply){0}, reach.limit_us,
							  fault);
}

static bool
stop_leader(const HaMember *member, HaFault *fault)
{
	bool pauses = !leader.config.paused;

	if (pauses && !request(HA_REQUEST_PAUSE, fault))
		return ha_fault_prefix(fault, "no node was stopped: ");
	if (send_order(member, pauses ? "stop and resume" : "stop", fault))
		return await_stop(member, fault);
	ha_process_clear_interrupt();
	if (pauses && !request(HA_REQUEST_RESUME, HA_FAULT_IGNORED))
		ha_command_say("automatic failover is still paused; run pg_haops resume to turn it on");
	return false;
}

static bool
stop_all(HaFault *fault)
{
	const HaMember *first;
	HaSet running = 0;

	if (!ha_contact_leader(&reach.contact, &leader, NULL, reach.limit_us, fault))
		return false;
	first = ha_config_member(&leader.config, leader.id);
	if (first == NULL)
		return ha_fault(fault, "try again in a moment", "the leader is leaving the cluster");
	if (!find_running(&running, fault) || !ha_turn_take(&reach, first, fault) || !stop_leader(first, fault))
		return false;
	for (const HaMember *member = leader.config.member; member < leader.config.member + leader.config.member_count;
		 member++)
	{
		if (member != first && ha_set_has(running, member->id) &&
			!(send_order(member, "stop", fault) && await_stop(member, fault)))
			return false;
	}
	printf("Start the nodes in any order. %s will lead again, and %s.\n", first->name,
		   leader.config.paused ? "automatic failover stays paused" : "automatic failover will then resume");
	return true;
}

int
ha_cmd_stop(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaExit code;

	if (!ha_command_read(&command, argc, argv, NULL, &code))
		return code;
	if (!all)
		return ha_command_misuse(&command, "--all is required; to stop one node, use systemctl or pg_ctl on that node");
	if (!ha_reach_open(&reach, &command, &code))
		return code;
	setvbuf(stdout, NULL, _IOLBF, 0);
	return ha_reach_end(&reach, &command, stop_all(&fault), &fault);
}
