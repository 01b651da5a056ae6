/*
 * leader.c: see leader.h.
 */
#include "upgrade/major/leader.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "manager/launch.h"
#include "upgrade/major/check.h"
#include "upgrade/major/convert.h"
#include "manager/layout.h"
#include "operate/turn.h"
#include "operate/versions.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/process.h"
#include "consensus/pure/generation.h"
#include "member/archived.h"
#include "member/stamps.h"
#include "member/watermark.h"
#include "pgtools/member_query.h"
#include "pooler/hold.h"
#include "status/pure/members.h"

#define POLL_US (20 * HA_US_PER_MS)
#define OWN_ELECTION_US (3 * HA_SECOND_US)

/* ---- Before any write stops ---- */

static bool
check_member(const HaStatus *leader, const HaMember *member, const char *version, HaFault *fault)
{
	const HaSummary *summary = ha_status_summary(leader, member->id);

	if (ha_member_is_arbiter(member))
		return leader->etcd_problem[0] == '\0' ||
			ha_fault(fault, "run pg_haops doctor", "etcd cannot be used: %s", leader->etcd_problem);
	if (version[0] == '\0' || summary == NULL || summary->seen_ms > leader->election_timeout_ms)
		return ha_fault(fault, "start that member, or remove it with pg_haops leave --member", "%s does not answer",
						member->name);
	if (strcmp(version, HA_VERSION) != 0)
		return ha_fault(fault, "run pg_haops upgrade without --major first, and restart the witness",
						"%s runs pg_haops %s, but this program is " HA_VERSION, member->name, version);
	if (summary->blocks & HA_BLOCK_OTHER_GENERATION)
		return ha_fault(fault, "run pg_haops upgrade --major on that node with the programs of the leader's version",
						"%s has another major version of PostgreSQL than the leader", member->name);
	return (member->flags & HA_MEMBER_DATA) == 0 || summary->joined_term == leader->term ||
		ha_fault(fault, "run pg_haops status for the reason", "%s does not follow the leader", member->name);
}

static bool
check_members(HaMajor *major, HaFault *fault)
{
	static HaVersions versions;
	const HaStatus *leader = &major->leader;
	const HaConfig *config = &leader->config;

	ha_versions_ask(major->reach, leader, ha_config_members(config), HA_CONTACT_ONE_US, &versions);
	for (const HaMember *member = config->member; member < config->member + config->member_count; member++)
	{
		if (!check_member(leader, member, versions.of[member->id], fault))
			return false;
	}
	return config->k_min == 0 ||
		ha_fault(
			   fault,
			   ha_path("run \"pg_haops sync %s --at-least 0\", and restore the minimum when the standbys are upgraded",
					   ha_members_sync_word(config).text)
				   .text,
			   "commits require a synchronous standby, but the upgraded leader has none until one is copied");
}

/* These standbys could lead, so one of them can be the way back. */
static HaSet
successors(const HaStatus *leader)
{
	HaSet set = 0;

	for (const HaSummary *other = leader->summary; other < leader->summary + leader->summary_count; other++)
	{
		if (other->id != leader->id && ha_config_may_succeed(&leader->config, other->id) &&
			(other->blocks & ~(uint32_t) HA_BLOCKS_DRAWBACK) == 0)
			set |= ha_set_of(other->id);
	}
	return set;
}

static bool
check(HaMajor *major, HaFault *fault)
{
	const HaLocal *local = &major->local;
	const HaStatus *leader = &major->leader;

	major->reach->local = *local;
	if (!check_members(major, fault) || !ha_layout_check(local, major->programs.text, fault) ||
		!ha_check_cluster(major->reach, leader, major->programs.text, major->discards, fault) ||
		!ha_hold_check(&major->reach->contact.key, leader, ha_command_teller(), fault))
		return false;
	if (successors(leader) != 0 || major->finishes)
		return true;
	return ha_fault(fault, "if your backups are enough, add --finish",
					"no standby could take over, so there would be no way back to PostgreSQL %d", local->major);
}

/* ---- While the server is stopped ---- */

/* The server ends a pause that it finds this file for when it leads again, with either version (planned_stop.h). */
static bool
pause_failover(HaMajor *major, HaFault *fault)
{
	HaReach *reach = major->reach;

	if (major->leader.config.paused)
		return true;
	if (!ha_files_write(ha_path("%s/" HA_LOCAL_RESUME, major->local.state).text, "", 0, 0600, fault))
		return false;
	return ha_contact_request(&reach->contact, major->leader.term, &(HaRequest){.kind = HA_REQUEST_PAUSE},
							  &(HaReply){0}, reach->limit_us, fault);
}

/* The shutdown then has little to write. A failure only costs time. */
static void
checkpoint(const HaMajor *major)
{
	const HaMemberLogin login = {.key = &major->reach->contact.key,
								 .member = ha_config_member(&major->leader.config, major->leader.id),
								 .application = "pg_haops",
								 .limit_us = major->wait_us};

	(void) ha_pgconn_value(ha_member_login(&login), HA_SQL("CHECKPOINT"), NULL, 0, HA_FAULT_IGNORED);
}

static bool
await_way_back(HaMajor *major, HaLsn last_lsn, HaFault *fault)
{
	static HaStatus own;
	HaUs until_us = ha_clock_now().mono_us + major->reach->limit_us;
	HaSet candidates = successors(&major->leader);

	while (candidates != 0)
	{
		for (HaSet rest = candidates; rest != 0; rest &= rest - 1)
		{
			const HaMember *member = ha_config_member(&major->leader.config, ha_set_first(rest));

			if (ha_contact_member(&major->reach->contact, member, &own, HA_CONTACT_ONE_US, HA_FAULT_IGNORED) &&
				own.position.wal_term == major->leader.term && own.position.lsn > last_lsn)
				return true;
		}
		if (ha_clock_now().mono_us >= until_us || !ha_process_pause(POLL_US))
			return ha_fault(fault, "run pg_haops status, and try again when the standbys have no lag",
							"no standby has received the leader's last WAL");
	}
	return true;
}

static bool
convert(HaMajor *major, HaTli tli_max, HaFault *fault)
{
	const HaLocal *local = &major->local;
	HaMajorProgress *progress = &major->progress;
	HaControl control;
	HaHard hard;

	if (!ha_major_stop(major, fault) || !ha_pgdata_control(local->programs, local->data, &control, fault) ||
		!ha_local_peek(local, &hard, fault))
		return false;
	progress->tli = tli_max + 1;
	progress->last_lsn = control.checkpoint;
	if (control.state != HA_CONTROL_SHUT_DOWN || hard.term != major->leader.term ||
		!ha_generation_begin(&hard, progress->tli, progress->last_lsn, 0))
		return ha_fault(fault, "try again", "this node was not shut down cleanly as the leader");
	if (!await_way_back(major, progress->last_lsn, fault))
		return false;
	ha_command_say("running pg_upgrade");
	if (!ha_convert_run(local, major->programs.text, major->promised_slots.text, progress->tli, &control, fault))
		return false;
	progress->system_id = control.system_id;
	return ha_progress_write(local->data, progress, HA_MAJOR_CONVERTED, fault);
}

static bool
begin_generation(const HaMajor *major, HaFault *fault)
{
	static HaStore store;
	static HaHard hard;
	const HaMajorProgress *progress = &major->progress;
	HaStoreError error = ha_store_open(&store, major->local.state, NULL);
	bool begun = true;

	hard = store.hard;
	if (error == HA_STORE_OK && ha_history_generation(&hard.history) != progress->tli)
	{
		begun = ha_generation_begin(&hard, progress->tli, progress->last_lsn, progress->system_id);
		(void) ha_watermark_remove(major->local.state, HA_FAULT_IGNORED);
		error = begun ? ha_store_save(&store, &hard) : HA_STORE_OK;
	}
	ha_store_close(&store);
	if (error != HA_STORE_OK)
		return ha_local_store_fault(&major->local, error, fault);
	return begun || ha_fault(fault, NULL, "this node's state has changed since its server was stopped");
}

static bool
switch_version(HaMajor *major, HaFault *fault)
{
	static HaStore store;
	HaLocal *local = &major->local;

	if (!ha_major_stop(major, fault))
		return false;

	/* A switch that was interrupted may have moved the state file, which is then already of the new generation. */
	if (ha_store_peek(local->state, &store.hard) != HA_STORE_FOREIGN && !begin_generation(major, fault))
		return false;
	return ha_convert_swap(local, major->programs.text, fault) &&
		ha_stamps_keep(local->data, major->version, HA_STAMPS_TAKE, fault) &&
		ha_layout_switch(local, major->programs.text, fault) &&
		ha_local_note_request(local, HA_EV_OFFLINE_MAJOR, ha_path("%d", major->version).text, NULL, fault) &&
		ha_progress_write(local->data, &major->progress, HA_MAJOR_SWITCHED, fault);
}

/* ---- With the new version ---- */

/* When the command goes on much later, another node may lead. */
static bool
await_leader(HaMajor *major, HaFault *fault)
{
	HaReach *reach = major->reach;
	HaUs until_us = ha_clock_now().mono_us + major->wait_us;

	while (!ha_launch_await(&major->local, &reach->contact, reach->hard.id, true, OWN_ELECTION_US, fault))
	{
		if (ha_contact_leader(&reach->contact, &major->leader, NULL, HA_CONTACT_ONE_US, HA_FAULT_IGNORED) &&
			ha_status_leads(&major->leader))
			return true;
		if (!ha_pgdata_in_use(major->local.data, &(pid_t){0}) || ha_process_interrupted() ||
			ha_clock_now().mono_us >= until_us)
			return false;
	}
	return ha_major_find_leader(major, fault);
}

static bool
add_way_on(HaFault *fault)
{
	size_t used = strlen(fault->hint);

	snprintf(fault->hint + used, sizeof(fault->hint) - used,
			 "%sto continue, run this command again; to give up, run pg_haops upgrade --go-back on a standby",
			 used > 0 ? "; " : "");
	return false;
}

static bool
open_for_writes(HaMajor *major, HaFault *fault)
{
	HaTli generation = major->progress.tli;

	if ((major->progress.step == HA_MAJOR_CONVERTED && !switch_version(major, fault)) ||
		!ha_major_start(major, fault) || !await_leader(major, fault))
		return add_way_on(fault);
	return ha_history_generation(&major->leader.config.history) == generation ||
		ha_fault(fault,
				 ha_path("run pg_haops upgrade --major %.400s on this node", major->progress.old_programs.text).text,
				 "the cluster has gone back to the previous version");
}

static bool
finish(HaMajor *major, HaFault *fault)
{
	bool leads = major->leader.id == major->reach->hard.id;

	if (leads)
		printf("this node leads with PostgreSQL %d, and accepts writes\n", major->version);
	ha_major_resume_archiving(major, leads);
	if (leads)
		ha_convert_analyze(&major->local);
	if (ha_process_interrupted())
		return ha_fault(fault, "run this command again to rebuild the statistics", "interrupted");
	if (!ha_convert_clear(&major->local, fault))
		ha_command_warn(fault);
	ha_progress_remove(major->local.data, &major->progress);
	ha_major_tell_rest(major);
	return true;
}

bool
ha_major_complete_leader(HaMajor *major, HaFault *fault)
{
	return open_for_writes(major, fault) && finish(major, fault);
}

bool
ha_major_undo_leader(HaMajor *major, HaFault *fault)
{
	HaReach *reach = major->reach;
	bool resumes;

	ha_process_clear_interrupt();
	if (!ha_convert_undo(&major->local, fault) || !ha_major_start(major, fault) ||
		!ha_contact_leader(&reach->contact, &major->leader, NULL, major->wait_us, fault))
		return false;

	/* A server that was never stopped does not look for the file. */
	resumes = ha_files_exists(ha_path("%s/" HA_LOCAL_RESUME, major->local.state).text);
	if (resumes &&
		!ha_contact_request(&reach->contact, 0, &(HaRequest){.kind = HA_REQUEST_RESUME}, &(HaReply){0}, reach->limit_us,
							fault))
		return false;
	(void) ha_files_remove(major->local.state, HA_LOCAL_RESUME, HA_FILE_WARN);
	ha_progress_remove(major->local.data, &major->progress);
	ha_command_say("the cluster runs PostgreSQL %d as before", major->local.major);
	return true;
}

bool
ha_major_upgrade_leader(HaMajor *major, HaFault *fault)
{
	HaReach *reach = major->reach;
	const HaLocal *local = &major->local;
	HaHold hold = {0};
	HaFault other = {.text = ""};
	HaTli tli_max;
	bool converted;
	bool opened;

	if (!check(major, fault))
		return false;
	if (!ha_convert_prepare(local, major->programs.text, fault) ||
		!ha_convert_await_consumers(local, major->dry_run ? reach->limit_us : major->wait_us, &major->promised_slots,
									fault) ||
		major->dry_run)
		return ha_convert_undo(local, &other) && fault->text[0] == '\0' &&
			puts("no problems found; nothing was changed") >= 0;
	tli_max = ha_archived_tli_max(local, ha_pgdata_tli_max(local->data, major->leader.config.tli_max));
	if (!ha_turn_take(reach, ha_config_member(&major->leader.config, major->leader.id), fault) ||
		!ha_major_begin(major, HA_MAJOR_CONVERTING, fault))
		return false;
	ha_major_announce(major, HA_EV_MAJOR_BEGINS);
	checkpoint(major);
	converted = pause_failover(major, fault) &&
		ha_hold_begin(&hold, &reach->contact.key, &major->leader, major->wait_us, fault) &&
		convert(major, tli_max, fault);
	opened = converted && open_for_writes(major, fault);
	if (!converted && !ha_major_undo_leader(major, &other))
		ha_command_warn(&other);
	if (!ha_hold_end(&hold, &other))
		ha_command_warn(&other);
	return opened && finish(major, fault);
}
