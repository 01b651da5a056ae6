/*
 * hold.c: see hold.h.
 */
#include "pooler/hold.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/path.h"
#include "pgtools/member_query.h"
#include "pooler/pause.h"
#include "pooler/refusal.h"

/* The holder needs less than this to pause or to resume. */
#define STEP_LIMIT_US (30 * HA_SECOND_US)
#define LEADER_LIMIT_US (2 * HA_SECOND_US)
#define LOOK_MS 20

/* The holder is the same program as the command, so they exchange structs. It answers each message with a HaFault. */
typedef struct Order
{
	HaKey key;
	HaStatus leader;
	HaUs limit_us;
} Order;

static HaPoolerList poolers;
static HaWatch watch;
static HaPause pausing;

bool
ha_hold_read_setting(const HaKey *key, const HaStatus *leader, HaPoolerList *list, HaFault *fault)
{
	char setting[HA_POOLERS_SETTING_SIZE];

	return ha_pgconn_value(ha_member_target(key, ha_config_member(&leader->config, leader->id)),
						   HA_SQL(HA_POOLERS_SETTING_SQL), setting, sizeof(setting), fault) &&
		ha_pooler_list_parse(setting, list, fault);
}

static bool
open_poolers(const HaKey *key, const HaStatus *leader, HaFault *fault)
{
	const HaPausePart *obstacle;

	if (!ha_hold_read_setting(key, leader, &poolers, fault))
		return false;
	ha_watch_begin(&watch, key, leader);
	obstacle = ha_pause_open(&pausing, &poolers, &watch);
	return obstacle == NULL ||
		ha_fault(fault,
				 ha_console_was_refused(&obstacle->console) ? HA_POOLER_LOGIN_HINT : obstacle->console.fault.hint,
				 "cannot use pooler %s: %s", obstacle->console.pooler->name, obstacle->console.fault.text);
}

bool
ha_hold_check(const HaKey *key, const HaStatus *leader, HaTeller warn, HaFault *fault)
{
	bool usable = open_poolers(key, leader, fault);

	for (const HaPausePart *part = pausing.part; usable && part < pausing.part + pausing.count; part++)
	{
		if (part->failed && warn.tell != NULL)
			warn.tell(warn.self,
					  ha_path("warning: pooler %s cannot be paused: %s", part->console.pooler->name,
							  part->console.fault.text)
						  .text);
	}
	ha_pause_close(&pausing);
	ha_key_wipe(&watch.key);
	return usable;
}

/* ---- The holder ---- */

/* This function returns false at the limit. A command that has ended without a word needs a leader to replace it. */
static bool
await_release(int socket, HaUs until_us, bool *has_leader)
{
	bool released = false;

	while (ha_clock_now().mono_us < until_us)
	{
		char word;

		if (poll(&(struct pollfd){socket, POLLIN, 0}, 1, LOOK_MS) > 0)
		{
			released = recv(socket, &word, 1, 0) == 1;
			if (released)
				until_us = ha_clock_now().mono_us + LEADER_LIMIT_US;
			socket = -1;
		}
		*has_leader = socket < 0 && ha_watch_leader(&watch) && ha_watch_is_writable(&watch);
		if (*has_leader)
			return true;
	}
	return released;
}

bool
ha_hold_keep(int socket, HaFault *fault)
{
	static Order order;
	HaFault outcome = {0};
	bool has_leader = false;
	bool in_time;

	if (recv(socket, &order, sizeof(order), 0) != (ssize_t) sizeof(order))
		return ha_fault(fault, NULL, "the command has sent no order");
	if (open_poolers(&order.key, &order.leader, &outcome))
		ha_pause_begin(&pausing, HA_EV_POOLERS_HOLDING, order.limit_us);
	(void) send(socket, &outcome, sizeof(outcome), MSG_NOSIGNAL);
	if (outcome.text[0] != '\0')
		return true;
	in_time = await_release(socket, pausing.began_us + order.limit_us, &has_leader);
	if (!ha_pause_end(&pausing, has_leader))
		ha_fault(&outcome, "run pg_haops events for the reason; the leader keeps trying",
				 "a pooler could not be resumed");
	else if (!in_time)
		ha_fault(&outcome, NULL, "the poolers were resumed early, because their pause had reached its limit of %d s",
				 (int) (order.limit_us / HA_SECOND_US));
	(void) send(socket, &outcome, sizeof(outcome), MSG_NOSIGNAL);
	return true;
}

/* ---- The command ---- */

static bool
await_holder(const HaHold *hold, HaFault *fault)
{
	struct pollfd answer = {hold->socket, POLLIN, 0};
	HaFault outcome;

	if (TEMP_FAILURE_RETRY(poll(&answer, 1, STEP_LIMIT_US / HA_US_PER_MS)) != 1 ||
		recv(hold->socket, &outcome, sizeof(outcome), 0) != (ssize_t) sizeof(outcome))
		return ha_fault(fault, "if the poolers are paused, send them RESUME or wait for the limit",
						"the process that pauses the poolers did not answer");
	if (outcome.text[0] != '\0')
		*fault = outcome;
	return outcome.text[0] == '\0';
}

/* The holder ends by itself, and resumes the poolers first if it still has to. */
static void
leave_holder(HaHold *hold)
{
	close(hold->socket);
	(void) ha_child_serve(&hold->holder, ha_clock_now());
	*hold = (HaHold){0};
}

static bool
start_holder(HaHold *hold, HaUs limit_us)
{
	char *const argv[] = {"/proc/self/exe", "pooler", "--hold", NULL};
	int ends[2];
	bool started;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
		return false;
	started = ha_child_spawn(&hold->holder,
							 &(HaChildOptions){argv, environ, ends[1], HA_CHILD_DEFAULT_FD, HA_CHILD_DEFAULT_FD,
											   .directory = "/", .limit_us = limit_us + 2 * STEP_LIMIT_US},
							 ha_clock_now());
	close(ends[1]);
	if (started)
		hold->socket = ends[0];
	else
		close(ends[0]);
	return started;
}

bool
ha_hold_begin(HaHold *hold, const HaKey *key, const HaStatus *leader, HaUs limit_us, HaFault *fault)
{
	static Order order;

	*hold = (HaHold){0};
	if (!ha_hold_read_setting(key, leader, &poolers, fault))
		return false;
	if (poolers.count == 0)
		return true;
	if (!start_holder(hold, limit_us))
		return ha_fault(fault, NULL, "could not start the process that pauses the poolers: %s", strerror(errno));
	order = (Order){*key, *leader, limit_us};
	(void) send(hold->socket, &order, sizeof(order), MSG_NOSIGNAL);
	ha_key_wipe(&order.key);
	if (await_holder(hold, fault))
		return true;
	leave_holder(hold);
	return false;
}

bool
ha_hold_end(HaHold *hold, HaFault *fault)
{
	bool as_planned;

	if (!ha_child_runs(&hold->holder))
		return true;
	(void) send(hold->socket, "", 1, MSG_NOSIGNAL);
	as_planned = await_holder(hold, fault);
	leave_holder(hold);
	return as_planned;
}
