/*
 * node.c: see node.h.
 */
#include "upgrade/major/node.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/major_upgrade.h"
#include "common/file_fault.h"
#include "manager/launch.h"
#include "manager/running.h"
#include "common/clock.h"
#include "common/process.h"
#include "consensus/pure/generation.h"
#include "pooler/watch.h"

#define EXIT_US (10 * HA_SECOND_US)
#define EXIT_TURN_US (5 * HA_US_PER_MS)

/* Until the layout is switched, the data directory and the old programs need not be of one version. */
static bool
open_between_versions(HaMajor *major, HaFault *fault)
{
	const HaLocalPlaces *places = &major->reach->places;
	const HaMajorProgress *progress = &major->progress;
	HaLocal *local = &major->local;

	*local = major->reach->local;
	if (realpath(major->reach->local.data, local->data) == NULL)
		return ha_file_fault(fault, HA_FILE_ACCESS, major->reach->local.data);
	snprintf(local->config, sizeof(local->config), "%s",
			 places->config != NULL ? places->config : progress->config.text);
	snprintf(local->programs, sizeof(local->programs), "%s", progress->old_programs.text);
	return ha_pgdata_programs_major(local->programs, &local->major, fault);
}

bool
ha_major_open(HaMajor *major, HaFault *fault)
{
	HaLocalPlaces places = major->reach->places;

	if (!ha_progress_read(places.data, &major->progress, fault))
		return false;
	if (major->progress.step == HA_MAJOR_SWITCHED)
		places.programs = major->progress.new_programs.text;
	else if (major->progress.step != HA_MAJOR_NONE)
		return open_between_versions(major, fault);
	else if (ha_pgdata_major(places.data, &major->local.major, fault) && major->local.major == major->version)
		places.programs = major->programs.text;
	return ha_local_open(&major->local, &places, fault);
}

bool
ha_major_lock(const HaMajor *major, HaFault *fault)
{
	HaPath path = ha_path("%s/major_upgrade.lock", major->reach->local.state);
	int fd = open(path.text, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	struct flock whole = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

	/* Unlike flock(), this kind of lock does not pass to children that outlive the command. */
	if (fd >= 0 && fcntl(fd, F_SETLK, &whole) == 0)
		return true;
	if (fd >= 0)
		return ha_fault(fault, "wait for that command to finish", "another major upgrade is running on this node");
	return ha_file_fault(fault, HA_FILE_OPEN, path.text);
}

bool
ha_major_begin(HaMajor *major, HaMajorStep step, HaFault *fault)
{
	static HaRunning running;

	ha_running_look(&running, &major->local, NULL);
	major->progress = (HaMajorProgress){.old_programs = ha_path("%s", major->local.programs),
										.new_programs = major->programs,
										.data = ha_path("%s", major->local.data),
										.config = ha_path("%s", major->local.config),
										.system_id = major->reach->hard.system_id,
										.log = ha_path("%s", running.log != NULL ? running.log : "")};
	return ha_progress_write(major->local.data, &major->progress, step, fault);
}

bool
ha_major_stop(const HaMajor *major, HaFault *fault)
{
	static HaRunning running;
	HaUs until_us;

	ha_running_look(&running, &major->local, NULL);
	running.stays_stopped = true; /* After a reboot, its unit keeps trying the old programs. */
	if (!ha_running_stop(&running, fault))
		return false;

	/* pg_ctl returns when postmaster.pid is gone, which is a moment before the process has ended. */
	until_us = ha_clock_now().mono_us + EXIT_US;
	while (ha_pgdata_in_use(major->local.data, &(pid_t){0}) && ha_clock_now().mono_us < until_us &&
		   ha_process_pause(EXIT_TURN_US))
		continue;
	return true;
}

bool
ha_major_start(const HaMajor *major, HaFault *fault)
{
	const char *log = major->progress.log.text;
	HaPostmaster postmaster;

	ha_pgdata_postmaster(major->local.data, &postmaster);
	return postmaster.alive || ha_launch_server(&major->local, log[0] != '\0' ? log : NULL, fault);
}

void
ha_major_resume_archiving(const HaMajor *major, bool leads)
{
	const char *former = major->progress.step != HA_MAJOR_NONE ? major->progress.data.text : major->local.data;
	HaFault fault = {.text = ""};

	if (!ha_major_upgrade_resume_archiving(&major->local, former, leads, ha_command_teller(), &fault))
		ha_command_warn(&fault);
}

void
ha_major_announce(const HaMajor *major, HaEventCode code)
{
	static HaWatch watch;

	ha_watch_begin(&watch, &major->reach->contact.key, &major->leader);
	(void) ha_watch_report(&watch, HA_EVENT(code, HA_ARG_INT(major->version)));
	ha_watch_end_reports(&watch);
}

bool
ha_major_find_leader(HaMajor *major, HaFault *fault)
{
	return ha_contact_leader(&major->reach->contact, &major->leader, NULL, major->reach->limit_us, fault);
}

bool
ha_major_is_way_back(const HaConfig *config, const HaStatus *member)
{
	return member->pg.state == HA_PG_STANDBY && ha_config_may_succeed(config, member->id) &&
		(member->pg.blocks & ~(uint32_t) (HA_BLOCKS_GOING_BACK | HA_BLOCK_UNPROVEN)) == 0 &&
		ha_generation_is_way_back(config, &member->history, member->position.lsn);
}

/* A leader that has handed over restarts at this moment. */
static bool
ask_patiently(HaMajor *major, const HaMember *member, HaStatus *status)
{
	HaUs until_us = ha_clock_now().mono_us + major->reach->limit_us;

	while (!ha_contact_member(&major->reach->contact, member, status, HA_CONTACT_ONE_US, HA_FAULT_IGNORED))
	{
		if (ha_clock_now().mono_us >= until_us || !ha_process_pause(HA_SECOND_US / 10))
			return false;
	}
	return true;
}

void
ha_major_tell_rest(HaMajor *major)
{
	static HaStatus own;
	const HaConfig *config = &major->leader.config;
	int left = 0;
	int ways_back = 0;
	int following = 0;

	if (!ha_major_find_leader(major, HA_FAULT_IGNORED))
		return;
	for (const HaMember *member = config->member; member < config->member + config->member_count; member++)
	{
		if ((member->flags & HA_MEMBER_DATA) == 0 || member->id == major->leader.id)
			continue;
		if (!ask_patiently(major, member, &own))
			printf("%s does not answer\n", member->name);
		else if (ha_history_generation(&own.history) == ha_history_generation(&config->history))
			following++;
		else
		{
			left++;
			ways_back += ha_major_is_way_back(config, &own) ? 1 : 0;
			printf("%s still has the other version, and receives no WAL\n", member->name);
		}
	}
	if (left == 0)
		return;
	if (following == 0)
		printf("there is no failover%s until a standby has PostgreSQL %d\n",
			   config->k_wanted > 0 ? ", and commits are not synchronous," : "", major->version);
	else if ((uint32_t) following < config->k_wanted && !config->is_auto)
		printf("commits wait for only %d of the %u standbys that you asked for\n", following, config->k_wanted);
	if (left > 1 || ways_back == 0)
		printf("next, on %s: pg_haops upgrade --major %s\n", left > 1 ? "one of these nodes at a time" : "that node",
			   ha_path_quoted(major->programs.text).text);
	else
		printf("that node is your way back; when you have tested the new version, run one of these commands there:\n"
			   "    pg_haops upgrade --major %s --finish\n    pg_haops upgrade --go-back\n",
			   ha_path_quoted(major->programs.text).text);
}
