/*
 * standby.c: see standby.h.
 */
#include "upgrade/major/standby.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "manager/launch.h"
#include "upgrade/major/check.h"
#include "upgrade/major/convert.h"
#include "manager/layout.h"
#include "operate/turn.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/process.h"
#include "pgtools/member_query.h"
#include "rejoin/marker.h"
#include "rejoin/rejoin.h"

#define POLL_US (100 * HA_US_PER_MS)
#define VERSION_SQL "SELECT current_setting('server_version_num')::int / 10000"

static bool
check_version(const HaMajor *major, const HaMember *leader, HaFault *fault)
{
	char version[8];

	if (!ha_pgconn_value(ha_member_target(&major->reach->contact.key, leader), HA_SQL(VERSION_SQL), version,
						 sizeof(version), fault))
		return false;
	return strtol(version, NULL, 10) == major->version ||
		ha_fault(fault,
				 "specify the programs of the leader's version; to go back to this node's version, use --go-back",
				 "the leader %s has PostgreSQL %s, but \"%s\" has version %d", leader->name, version,
				 major->programs.text, major->version);
}

/* A node that is stopped at the moment may be a way back, too, but only one that answers is known to be. */
static bool
keeps_way_back(HaMajor *major, HaFault *fault)
{
	static HaStatus other;
	const HaConfig *config = &major->leader.config;
	const HaHard *hard = &major->reach->hard;
	bool another_is_left = false;

	if (major->finishes || ha_history_generation(&hard->history) > ha_history_generation(&config->history))
		return true;
	for (const HaMember *member = config->member; member < config->member + config->member_count; member++)
	{
		another_is_left |= member->id != hard->id && (member->flags & HA_MEMBER_DATA) != 0 &&
			ha_contact_member(&major->reach->contact, member, &other, HA_CONTACT_ONE_US, HA_FAULT_IGNORED) &&
			ha_major_is_way_back(config, &other);
	}
	return another_is_left ||
		ha_fault(fault, "add --finish when you have tested the new version, or use --go-back",
				 "after this node, no way back to PostgreSQL %d would be left", major->local.major);
}

static bool
check(HaMajor *major, HaFault *fault)
{
	const HaConfig *config = &major->leader.config;
	const HaMember *leader = ha_config_member(config, major->leader.id);
	const HaMember *self = ha_config_member(config, major->reach->hard.id);

	if (self == NULL || !ha_uuid_equal(&self->incarnation, &major->reach->hard.incarnation))
		return ha_fault(fault, "add it again with pg_haops join --replace", "this node was removed from the cluster");
	if (!check_version(major, leader, fault) || (!major->dry_run && !ha_turn_take(major->reach, leader, fault)))
		return false;

	/* Two voters cannot spare one, but the deputy answers for it well within the lease. */
	return keeps_way_back(major, fault) &&
		(ha_set_count(config->voters) < 3 || ha_turn_can_spare(&major->leader, self, fault)) &&
		ha_layout_check(&major->local, major->programs.text, fault) &&
		(ha_check_node(&major->local, major->programs.text, false, fault) ||
		 ha_check_waive_room(major->discards, fault));
}

/* The state file gets the leader's history, and the marker goes, when the copy has taken the old data's place. */
static bool
has_old_data(const HaMajor *major)
{
	static HaHard hard;
	HaMarker marker;
	HaControl control;
	bool marked;

	return ha_marker_read(major->local.state, &marker, &marked, HA_FAULT_IGNORED) && !marked &&
		ha_local_peek(&major->local, &hard, HA_FAULT_IGNORED) &&
		ha_pgdata_control(major->local.programs, major->local.data, &control, HA_FAULT_IGNORED) &&
		control.system_id == hard.system_id && hard.system_id == major->progress.system_id;
}

static bool
is_copied(const HaMajor *major)
{
	static HaHard hard;
	HaMarker marker;
	bool marked;

	return ha_marker_read(major->local.state, &marker, &marked, HA_FAULT_IGNORED) && !marked &&
		ha_local_peek(&major->local, &hard, HA_FAULT_IGNORED) && hard.system_id != major->progress.system_id;
}

/* Once there is a marker, the data directory may hold parts of the new copy. */
static bool
may_discard(const HaMajor *major)
{
	HaMarker marker;
	bool marked;

	return !is_copied(major) && ha_marker_read(major->local.state, &marker, &marked, HA_FAULT_IGNORED) && !marked;
}

static bool
copy(HaMajor *major, HaFault *fault)
{
	static HaLocal next;
	const HaRejoinOrder order = {.lineage = HA_LINEAGE_CLONE,
								 .allow_clone = true,
								 .commanded = true,
								 .changes_major = true,
								 .patience_us = major->wait_us};

	next = major->local;
	next.major = major->version;
	snprintf(next.programs, sizeof(next.programs), "%s", major->programs.text);
	if (!ha_major_stop(major, fault))
		return false;
	if (major->discards && may_discard(major) && !ha_convert_discard(&major->local, fault))
		return false;
	if (!is_copied(major) &&
		(ha_rejoin_run(&next, &order, ha_command_teller(), fault) != HA_REJOIN_START || fault->text[0] != '\0'))
		return false;
	return ha_progress_write(major->local.data, &major->progress, HA_MAJOR_COPIED, fault);
}

static bool
start_as_before(HaMajor *major)
{
	HaFault fault = {.text = ""};

	if (!has_old_data(major))
		return false;
	ha_process_clear_interrupt();
	if (ha_major_start(major, &fault))
		ha_command_say("this node runs PostgreSQL %d as before", major->local.major);
	else
		ha_command_warn(&fault);
	ha_progress_remove(major->local.data, &major->progress);
	return false;
}

static bool
switch_version(HaMajor *major, HaFault *fault)
{
	HaLocal *local = &major->local;
	HaPath line = ha_path("%d\n", major->version);

	if (!ha_major_stop(major, fault))
		return false;
	if (!ha_files_edit(ha_path("%s/PG_VERSION", local->data).text, line.text, strlen(line.text), fault))
		return false;
	return ha_convert_settings(local, major->programs.text, fault) &&
		ha_layout_switch(local, major->programs.text, fault) &&
		ha_local_note_request(local, HA_EV_OFFLINE_MAJOR, ha_path("%d", major->version).text, NULL, fault);
}

/* Since the command was interrupted, the cluster may have gone back, or lost its other ways back. */
static bool
begin(HaMajor *major, HaFault *fault)
{
	if (major->progress.step == HA_MAJOR_COPYING && !has_old_data(major))
		return true;
	if (major->progress.step == HA_MAJOR_COPYING)
		return (ha_major_find_leader(major, fault) && check(major, fault)) || start_as_before(major);
	if (!check(major, fault))
		return false;
	return major->dry_run || ha_major_begin(major, HA_MAJOR_COPYING, fault);
}

static bool
is_copy_over_for_leader(HaMajor *major)
{
	const HaSummary *summary = NULL;

	if (ha_major_find_leader(major, HA_FAULT_IGNORED))
		summary = ha_status_summary(&major->leader, major->reach->hard.id);
	return summary != NULL && (summary->blocks & (HA_BLOCK_BEING_COPIED | HA_BLOCK_INCONSISTENT)) == 0;
}

/* The leader still has the deputy's last answer, by which this node has joined already. */
static bool
await_server(HaMajor *major, HaFault *fault)
{
	static HaStatus own;
	HaReach *reach = major->reach;
	const HaMember *self = ha_config_member(&reach->hard.config, reach->hard.id);
	HaUs until_us = ha_clock_now().mono_us + major->wait_us;

	do
	{
		if (!ha_launch_await(&major->local, &reach->contact, self->id, false, major->wait_us, fault))
			return false;
		if (ha_contact_member(&reach->contact, self, &own, HA_CONTACT_ONE_US, HA_FAULT_IGNORED) &&
			own.pg.state == HA_PG_STANDBY && own.pg.receiver_running && is_copy_over_for_leader(major))
			return true;
	} while (ha_clock_now().mono_us < until_us && ha_process_pause(POLL_US));
	return ha_fault(fault, "check the server log, and run pg_haops status",
					"the server was started, but does not follow the leader yet");
}

bool
ha_major_upgrade_standby(HaMajor *major, HaFault *fault)
{
	if (major->progress.step != HA_MAJOR_COPIED && !begin(major, fault))
		return false;
	if (major->dry_run)
		return puts("no problems found; nothing was changed") >= 0;
	if (major->progress.step == HA_MAJOR_COPYING && !copy(major, fault))
		return start_as_before(major);
	if (!switch_version(major, fault) || !ha_major_start(major, fault))
		return false;
	ha_major_resume_archiving(major, false);
	ha_progress_remove(major->local.data, &major->progress);
	if (!await_server(major, fault))
		return false;
	printf("this node follows the leader with PostgreSQL %d\n", major->version);
	ha_major_tell_rest(major);
	return true;
}
