/*
 * running.c: see running.h.
 */
#include "cli/setup/running.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "cli/command.h"
#include "cli/service/server.h"
#include "common/clock.h"
#include "common/process.h"

#define PG_CTL_TIMEOUT "--timeout=3600"
#define PG_CTL_US (3601 * HA_SECOND_US)

void
ha_running_look(HaRunning *running, const HaLocal *local, const char *log)
{
	HaPostmaster postmaster;
	struct stat about;

	*running = (HaRunning){local, .log = log};
	ha_pgdata_postmaster(local->data, &postmaster);
	if (!postmaster.alive)
		return;
	running->port = postmaster.port;
	if (log == NULL && !ha_server_is_managed() &&
		realpath(ha_path("/proc/%d/fd/2", (int) postmaster.pid).text, running->own_log.text) != NULL &&
		stat(running->own_log.text, &about) == 0 && S_ISREG(about.st_mode))
		running->log = running->own_log.text;
}

static bool
pg_ctl(const HaRunning *running, const char *verb, const char *option, HaFault *fault)
{
	HaPath program = ha_path("%s/pg_ctl", running->local->programs);
	const char *const argv[] = {program.text, "-D", running->local->data, PG_CTL_TIMEOUT, option, verb, NULL};
	char why[HA_PROCESS_TAIL_SIZE + 64];
	HaProcessEnd end;

	if (ha_process_run(&(HaProcessJob){.argv = argv, .keep_environment = true, .limit_us = PG_CTL_US}, &end))
		return true;
	ha_process_end_text(&end, why, sizeof(why));
	return ha_fault(fault, "check whether the server is running", "could not %s the server: pg_ctl %s", verb, why);
}

/* A unit cannot stop a server that somebody else has started, so pg_ctl comes second. */
bool
ha_running_stop(HaRunning *running, HaFault *fault)
{
	const char *data = running->local->data;
	HaPostmaster postmaster;

	if (running->port == 0)
		return true;
	if (!ha_server_check_control(data, fault))
		return false;
	ha_command_say("stopping the server");
	if (ha_server_is_managed())
		(void) ha_server_stop(&(HaFault){0});
	ha_pgdata_postmaster(data, &postmaster);
	running->stopped = true;
	return !postmaster.alive || pg_ctl(running, "stop", "--mode=fast", fault);
}

/* pg_ctl restart repeats the command line of the last start, also when the server is stopped. */
void
ha_running_restore(const HaRunning *running)
{
	HaFault fault = {.text = ""};
	HaPath log;

	if (!running->stopped)
		return;
	log = running->log != NULL ? ha_path("--log=%s", running->log) :
								 ha_path("--log=%s/server.log", running->local->data);
	ha_process_clear_interrupt();
	if (ha_server_is_managed() ? ha_server_start(&fault) : pg_ctl(running, "restart", log.text, &fault))
		ha_command_say("restarted the server with its previous configuration, without pg_haops");
	else
		ha_command_warn(&fault);
}
