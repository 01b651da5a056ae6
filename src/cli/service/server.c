/*
 * server.c: see server.h.
 */
#include "cli/service/server.h"

#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/command.h"
#include "cli/machine.h"
#include "cli/service/unit.h"
#include "common/files.h"
#include "pgtools/systemd_unit.h"

typedef enum Step
{
	START,
	STOP,
	INSTALL,
	REMOVE
} Step;

typedef struct Order
{
	Step step;
	HaPath programs;
	HaPath config;
	HaPath log;
} Order;

typedef struct Outcome
{
	HaFault fault;
	char unit[HA_UNIT_NAME_SIZE];
} Outcome;

static HaUnit unit;
static int root_socket = -1;

/* ---- As root ---- */

static Outcome
carry_out(Order *order)
{
	static HaUnit before;
	Outcome outcome = {.fault.text = ""};

	before = unit;
	order->programs.text[PATH_MAX - 1] = order->config.text[PATH_MAX - 1] = order->log.text[PATH_MAX - 1] = '\0';
	if (order->step == INSTALL)
		(void) (ha_unit_describe_server(&unit, order->programs.text, order->config.text, order->log.text,
										&outcome.fault) &&
				ha_unit_install(&unit, &outcome.fault));
	else if (order->step == REMOVE)
		(void) (!ha_unit_find_own(&unit) || ha_unit_remove(&unit, &outcome.fault));
	else if (ha_machine_log() != NULL)
		(void) ha_machine_control(order->step == START, &outcome.fault);
	else
		(void) ha_unit_control(&unit, order->step == START ? "start" : "stop", &outcome.fault);
	if (order->step == INSTALL && outcome.fault.text[0] != '\0')
		unit = before;
	memcpy(outcome.unit, unit.name, sizeof(outcome.unit));
	return outcome;
}

/* The child ends when its parent closes the socket. Ctrl-C is for the parent, which may need the child yet. */
static bool
start_root_child(bool may_install, HaFault *fault)
{
	static Order order;
	int pair[2];
	pid_t pid = socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) == 0 ? fork() : -1;

	if (pid < 0)
		return ha_fault(fault, NULL, "could not start a process: %s", strerror(errno));
	close(pair[pid == 0 ? 0 : 1]);
	root_socket = pair[0];
	if (pid > 0)
		return true;
	setsid();
	while (recv(pair[1], &order, sizeof(order), 0) == sizeof(order) && (order.step != INSTALL || may_install))
	{
		Outcome outcome = carry_out(&order);

		send(pair[1], &outcome, sizeof(outcome), MSG_NOSIGNAL);
	}
	_exit(0);
}

bool
ha_server_prepare(const HaLocalPlaces *places, bool wants_service, HaFault *fault)
{
	static HaUnit trial;
	const struct passwd *owner;

	unit.directory = ha_machine_absolute(places->data);
	if (ha_machine_log() != NULL)
		snprintf(unit.name, sizeof(unit.name), "%.200s", ha_machine_unit().text);
	else
		ha_unit_find_server(&unit, places->config != NULL ? ha_machine_absolute(places->config).text : NULL);
	if (wants_service && !(ha_unit_check_manager(fault) && ha_machine_check_startable(fault)))
		return false;
	owner = geteuid() == 0 ? ha_machine_owner(places->data) : NULL;
	if (owner == NULL || owner->pw_uid == 0)
		return true;
	snprintf(unit.user, sizeof(unit.user), "%s", owner->pw_name);
	trial = unit;
	if (wants_service && !ha_unit_describe_server(&trial, "/", "/", "", fault))
		return false;
	return (unit.name[0] == '\0' && !wants_service) || start_root_child(wants_service, fault);
}

/* ---- As the owner ---- */

static bool
request(Order *order, HaFault *fault)
{
	Outcome outcome;
	ssize_t count = -1;

	if (root_socket < 0)
		outcome = carry_out(order);
	else if (send(root_socket, order, sizeof(*order), MSG_NOSIGNAL) == sizeof(*order))
	{
		while ((count = recv(root_socket, &outcome, sizeof(outcome), 0)) < 0 && errno == EINTR)
			continue;
	}
	if (root_socket >= 0 && count != sizeof(outcome))
		return ha_fault(fault, NULL, "the helper process that controls the service exited unexpectedly");
	memcpy(unit.name, outcome.unit, sizeof(unit.name));
	if (outcome.fault.text[0] != '\0')
		*fault = outcome.fault;
	return outcome.fault.text[0] == '\0';
}

const char *
ha_server_unit(void)
{
	return unit.name[0] != '\0' ? unit.name : NULL;
}

bool
ha_server_is_managed(void)
{
	return ha_machine_log() != NULL || (root_socket >= 0 && unit.name[0] != '\0');
}

bool
ha_server_keeps_command_line(void)
{
	return ha_machine_log() == NULL && ha_server_is_managed();
}

static bool
runs_under_unit(const char *data)
{
	HaPostmaster postmaster;
	HaSystemdUnit running;

	ha_pgdata_postmaster(data, &postmaster);
	return postmaster.alive && ha_systemd_unit_find(postmaster.pid, &running) && strcmp(running.name, unit.name) == 0;
}

bool
ha_server_check_control(const char *data, HaFault *fault)
{
	return root_socket >= 0 || !runs_under_unit(data) ||
		ha_fault(fault, "run the command with sudo", "the server runs under %s, which only root can restart",
				 unit.name);
}

bool
ha_server_start(HaFault *fault)
{
	return request(&(Order){START}, fault);
}

bool
ha_server_stop(HaFault *fault)
{
	return request(&(Order){STOP}, fault);
}

bool
ha_server_install(const HaLocal *local, const char *log, HaFault *fault)
{
	bool is_new = unit.name[0] == '\0';

	if (!request(&(Order){INSTALL, ha_machine_absolute(local->programs), ha_machine_absolute(local->config),
						  log != NULL ? ha_machine_absolute(log) : (HaPath){""}},
				 fault))
		return false;
	ha_command_say("%s will start the server at boot, and restart it after a crash", unit.name);
	if (is_new)
		ha_command_say("for the server log, see %s; if a script also starts this server at boot, remove that script",
					   log != NULL ? log : ha_path("journalctl -u %s", unit.name).text);
	return true;
}

bool
ha_server_remove(HaFault *fault)
{
	static HaUnit own;

	own = (HaUnit){.directory = unit.directory};
	if (!ha_unit_find_own(&own))
		return true;
	if (root_socket < 0)
	{
		printf("to remove \"%s\", run as root: pg_haops service --remove -D %s\n", own.file.text,
			   ha_command_quoted(own.directory.text).text);
		return true;
	}
	if (!request(&(Order){REMOVE}, fault))
		return false;
	printf("removed \"%s\"%s\n", own.file.text,
		   strstr(own.file.text, ".service.d/") != NULL ? "" : "; this server no longer starts at boot");
	return true;
}

void
ha_server_tell_unmanaged(const HaLocal *local)
{
	HaPostmaster postmaster;
	HaSystemdUnit running;

	ha_pgdata_postmaster(local->data, &postmaster);
	if (postmaster.alive && ha_systemd_unit_find(postmaster.pid, &running) && strcmp(running.name, unit.name) == 0 &&
		strcmp(running.restart, "no") != 0)
		return;
	if (ha_files_is_directory("/run/systemd/system"))
		ha_command_say(
			"no service manager will restart the running server after a crash%s; as root, run: pg_haops service -D "
			"%s --restart",
			unit.name[0] != '\0' ? "" : " or a reboot", ha_command_quoted(local->data).text);
	else
		ha_command_say("systemd is not running on this machine; make sure that another service manager restarts "
					   "this server after a crash or a reboot");
}
