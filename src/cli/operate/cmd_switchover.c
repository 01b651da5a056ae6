/*
 * cmd_switchover.c: `pg_haops switchover`, `pause` and `resume`: what an operator asks of the leader.
 */
#include <stdio.h>

#include "cli/commands.h"
#include "operate/schedule.h"
#include "operate/switchover.h"
#include "operate/unlogged.h"

static struct
{
	HaReach reach;
	HaSwitchover switchover;
	const char *at;
} given = {.reach = {.timeout_s = HA_REACH_TIMEOUT_S}};

static const HaOption switchover_options[] =
	{HA_REACH_OPTIONS(given.reach),
	 {"to", HA_OPTION_TEXT, &given.switchover.to, "NAME", "the new leader; default: the best standby"},
	 {"at", HA_OPTION_TEXT, &given.at, "TIME", "start at this time: '2026-12-24 02:00'"},
	 {"resume-replay", HA_OPTION_FLAG, &given.switchover.resumes_replay, NULL,
	  "proceed even if this resumes the paused replay\n"
	  "of a standby other than the target"},
	 {"skip-archive", HA_OPTION_FLAG, &given.reach.skips_archive, NULL, "proceed even if the archive lacks WAL files"},
	 HA_UNLOGGED_OPTION(given.reach),
	 {"dry-run", HA_OPTION_FLAG, &given.switchover.dry_run, NULL, "only check, and show which member would take over"},
	 {0}};

static const HaOption pause_options[] = {HA_REACH_OPTIONS(given.reach), {0}};

static const HaCommand switchover_command =
	{"switchover", "[--to NAME] [--data DIR | --through HOST:PORT --key FILE] [OPTION]...",
	 "Makes another member the leader. Writes wait meanwhile, and no acknowledged\n"
	 "commit is lost. If the other member does not take over in time, the old leader\n"
	 "continues.",
	 switchover_options, false};

static const HaCommand pause_command =
	{"pause", "[--data DIR | --through HOST:PORT --key FILE] [OPTION]...",
	 "Turns automatic failover off: no other member becomes the leader until you run\n"
	 "pg_haops resume, or pg_haops.pause_limit (8 hours) expires. The leader continues\n"
	 "even if all other members fail, and leads again after a restart.",
	 pause_options, false};

static const HaCommand resume_command =
	{"resume", "[--data DIR | --through HOST:PORT --key FILE] [OPTION]...",
	 "Turns automatic failover on again. If the leader is being restarted, the command\n"
	 "waits for it.",
	 pause_options, false};

static HaExit
begin(const HaCommand *command, int argc, char **argv, bool *go)
{
	HaExit code;

	*go = ha_command_read(command, argc, argv, NULL, &code) && ha_reach_open(&given.reach, command, &code);
	return code;
}

/* ---- switchover ---- */

[[nodiscard]] static bool
switch_over(HaFault *fault)
{
	int64_t at_us;

	if (given.at == NULL)
		return ha_switchover(&given.reach, given.switchover, fault);
	return ha_schedule_read(given.at, &at_us, fault) && ha_switchover_at(&given.reach, given.switchover, at_us, fault);
}

int
ha_cmd_switchover(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	bool go;
	HaExit code = begin(&switchover_command, argc, argv, &go);

	if (!go)
		return code;
	return ha_reach_end(&given.reach, &switchover_command, switch_over(&fault), &fault);
}

/* ---- pause, resume ---- */

static HaExit
put_request(const HaCommand *command, HaRequestKind kind, const char *done)
{
	const HaRequest request = {.kind = kind};
	HaFault fault = {.text = ""};
	HaReply reply;
	bool ok = ha_contact_request(&given.reach.contact, 0, &request, &reply, given.reach.limit_us, &fault);

	ha_reach_close(&given.reach);
	if (!ok)
		return ha_command_fail(command, &fault);
	printf("%s\n", done);
	return HA_EXIT_OK;
}

int
ha_cmd_pause(int argc, char **argv)
{
	bool go;
	HaExit code = begin(&pause_command, argc, argv, &go);

	return go ? put_request(&pause_command, HA_REQUEST_PAUSE, "automatic failover is paused") : code;
}

int
ha_cmd_resume(int argc, char **argv)
{
	bool go;
	HaExit code = begin(&resume_command, argc, argv, &go);

	return go ? put_request(&resume_command, HA_REQUEST_RESUME, "automatic failover is on again") : code;
}
