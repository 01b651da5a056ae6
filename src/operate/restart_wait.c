/*
 * restart_wait.c: waits until the cluster can spare the next member, and until a member is back.
 *
 * Both waits poll the leader and the member itself, because the leader's view lags by up to an election timeout.
 */
#include "common/clock.h"
#include "common/moment.h"
#include "common/process.h"
#include "operate/restart_parts.h"
#include "status/pure/members.h"
#include "status/pure/verdict.h"

#define POLL_US (100 * HA_US_PER_MS)
#define TELL_EVERY_US (15 * HA_SECOND_US)

/* A copy may take a day, but its member answers meanwhile. */
#define CLONE_SILENCE_US (60 * HA_SECOND_US)

bool
ha_restart_ask_leader(HaRestart *restart, HaFault *fault)
{
	static HaStatus own;
	HaReach *reach = restart->reach;
	HaStatus *leader = &restart->leader;

	if (!ha_contact_leader(&reach->contact, leader, NULL, reach->limit_us, fault))
		return false;
	for (HaSummary *summary = leader->summary; summary < leader->summary + leader->summary_count; summary++)
	{
		const HaMember *member = ha_config_member(&leader->config, summary->id);

		if (member != NULL && !ha_member_is_arbiter(member) && member->id != leader->id &&
			summary->seen_ms <= leader->election_timeout_ms &&
			!ha_contact_member(&reach->contact, member, &own, HA_CONTACT_ONE_US, HA_FAULT_IGNORED))
			summary->seen_ms = UINT32_MAX;
	}
	return true;
}

/* ---- The cluster ---- */

/* The leader must also have made the first checkpoint of its term, and `member` must have replayed that checkpoint. */
static bool
is_ready(HaRestart *restart, const HaMember *member, HaLsn *checkpointed)
{
	static HaStatus own;
	const HaStatus *leader = &restart->leader;
	HaClusterVerdict verdict = ha_verdict(leader, (HaVerdictFacts){0});
	bool only_lacks_successor = member != NULL && verdict.code == HA_VERDICT_NOT_READY &&
		verdict.readiness == HA_READINESS_NO_STANDBY;

	if (!ha_verdict_is_well(verdict.code) && !only_lacks_successor)
		return false;
	if (leader->config.checkpoint_term != leader->term || !ha_reach_all_proven(restart->reach, leader))
		return false;
	if (*checkpointed == 0)
		*checkpointed = leader->pg.flush_lsn;
	if (member == NULL || ha_members_row(leader, member).delayed)
		return true;
	return ha_contact_member(&restart->reach->contact, member, &own, HA_CONTACT_ONE_US, HA_FAULT_IGNORED) &&
		own.lockout_left_us <= 0 && own.joined_term == leader->term && own.pg.replay_lsn >= *checkpointed;
}

/* A command that chooses the members itself has no option --member. */
static const char *
not_ready_hint(const HaRestart *restart)
{
	if (restart->chosen != 0)
		return "fix what pg_haops status reports, or restart the servers yourself; then run this command again";
	return "fix what pg_haops status reports; or use --member; or pause, restart the servers yourself, and resume";
}

bool
ha_restart_await_ready(HaRestart *restart, const HaMember *member, HaUs limit_us, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + limit_us;
	HaLsn checkpointed = 0;
	const char *further = "";

	if (member != NULL)
		further = "further ";
	while (ha_restart_ask_leader(restart, fault))
	{
		if (is_ready(restart, member, &checkpointed))
			return true;
		if (!ha_process_pause(POLL_US))
			return ha_fault(fault, "run pg_haops status to see the progress", "interrupted");
		if (restart->leader.config.paused)
			return ha_fault(fault, "run pg_haops resume first; or restart the servers yourself, standbys first",
							"automatic failover is paused, so no %smember will be stopped", further);
		if (ha_clock_now().mono_us >= until_us)
			return ha_fault(fault, not_ready_hint(restart), "the cluster is not ready, so no %smember will be stopped",
							further);
	}
	return false;
}

/* ---- One member ---- */

/* A drawback does not count, because a restart or a copy may not end it. */
static bool
follows(HaMemberRow row)
{
	return row.well || (row.state == HA_STATE_BLOCKED && (row.summary->blocks & ~HA_BLOCKS_DRAWBACK) == 0);
}

/* A node on the other side of a major upgrade is back when its server runs, because it follows nobody. */
static bool
is_back(const HaStatus *leader, const HaMember *member, const HaStatus *own)
{
	HaMemberRow row = ha_members_row(leader, member);
	bool streams = own->joined_term == leader->term && !(own->pg.blocks & HA_BLOCK_UNPROVEN);

	if (own->pg.state != HA_PG_STANDBY || own->role != HA_ROLE_FOLLOWER)
		return false;
	if (own->pg.blocks & HA_BLOCK_OTHER_GENERATION)
		return true;
	return follows(row) && (streams || row.delayed);
}

/* A member that was elected or removed meanwhile will never be back as a standby. */
[[nodiscard]] static bool
check_still_standby(const HaStatus *leader, const HaMember *member, bool is_cloned, HaFault *fault)
{
	if (leader->role != HA_ROLE_LEADER)
		return true;
	if (leader->id == member->id && is_cloned)
		return ha_fault(fault, "run pg_haops events for the reason",
						"%s was elected leader during this operation, and still has its old data", member->name);
	if (leader->id == member->id)
		return ha_fault(fault, "run pg_haops events for the reason", "%s was elected leader during this operation",
						member->name);
	if (ha_config_member(&leader->config, member->id) == NULL)
		return ha_fault(fault, NULL, "%s was removed from the cluster during this operation", member->name);
	return true;
}

bool
ha_restart_await_back(HaRestart *restart, const HaMember *member, uint64_t old_run, bool is_cloned, HaFault *fault)
{
	static HaStatus own;
	HaReach *reach = restart->reach;
	HaStatus *leader = &restart->leader;
	HaUs began_us = ha_clock_now().mono_us;
	HaUs heard_us = began_us;
	HaUs told_us = began_us;

	while (!ha_contact_leader(&reach->contact, leader, NULL, reach->limit_us, fault) ||
		   !ha_contact_member(&reach->contact, member, &own, HA_CONTACT_ONE_US, fault) || own.run == old_run ||
		   !is_back(leader, member, &own))
	{
		HaUs now_us = ha_clock_now().mono_us;
		HaMemberState state;

		if (!check_still_standby(leader, member, is_cloned, fault))
			return false;
		state = ha_members_row(leader, member).state;
		if (now_us - told_us >= TELL_EVERY_US)
		{
			told_us = now_us;
			ha_command_say("%s is not back after %s (state: %s); check its log, and pg_haops status", member->name,
						   ha_moment_length(now_us - began_us).text, ha_state_name(state, HA_LANGUAGE_EN));
		}
		if (state != HA_STATE_SILENT)
			heard_us = now_us;
		if (!ha_process_pause(POLL_US))
			return ha_fault(fault, NULL, "interrupted; %s continues to restart or clone without this command",
							member->name);
		if (now_us - began_us >= restart->wait_us || (is_cloned && now_us - heard_us >= CLONE_SILENCE_US))
			return ha_fault(fault,
							"check that member's log; if a setting of the cluster is the cause, see "
							"docs/reference/settings.md",
							"%s is not back yet; no further member will be stopped", member->name);
	}
	return true;
}
