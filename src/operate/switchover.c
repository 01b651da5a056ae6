/*
 * switchover.c: see switchover.h.
 */
#include "operate/switchover.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/clock.h"
#include "common/moment.h"
#include "common/process.h"
#include "operate/schedule.h"
#include "operate/switchover_check.h"
#include "pooler/refusal.h"
#include "status/pure/members.h"
#include "status/pure/readiness.h"
#include "operate/unlogged.h"

#define POLL_US (20 * HA_US_PER_MS)
#define RETRY_US (80 * HA_US_PER_MS)

/* The leader's status shows a switchover within this time, if one is under way. */
#define BEGUN_US (500 * HA_US_PER_MS)

/* ---- The target ---- */

/* This function finds the member that the user named, or the one that would be chosen now; 0 if there is none. */
[[nodiscard]] static bool
find_target(const HaStatus *leader, const char *name, HaId *target, HaFault *fault)
{
	const HaMember *named;

	*target = ha_readiness_successor(leader);
	if (name == NULL)
		return true;
	named = ha_reach_named(&leader->config, name, fault);
	if (named == NULL)
		return false;
	*target = named->id;
	if (named->id == leader->id)
		return ha_fault(fault, NULL, "%s is already the leader", named->name);
	return true;
}

/* This function judges by the leader's status alone. A dry run ignores the replay, for which a switchover waits. */
[[nodiscard]] static bool
check_can_take_over(const HaStatus *leader, HaId target, bool dry_run, HaFault *fault)
{
	const HaMember *member = ha_config_member(&leader->config, target);
	const char *block = NULL;
	HaMemberRow row;
	int bit = 0;

	if (member == NULL)
		return ha_fault(fault, "run pg_haops status for details",
						"cannot switch over: no standby is running and ready to take over");
	row = ha_members_row(leader, member);
	if (!(member->flags & HA_MEMBER_DATA))
		return ha_fault(fault, NULL, "%s cannot become the leader: it is a witness", member->name);
	if (row.no_vote && !ha_config_manual(&leader->config))
		return ha_fault(fault, "grant a vote with pg_haops vote NAME on", "%s cannot become the leader: it has no vote",
						member->name);
	if (!ha_config_may_succeed(&leader->config, target))
		return ha_fault(fault, NULL, "%s cannot become the leader: it has no vote yet, or has priority 0",
						member->name);
	if (row.summary != NULL)
		block = ha_members_next_block(row.summary->blocks, &bit);
	if (block != NULL)
		return ha_fault(fault, "run pg_haops status for details", "%s could not take over: %s", member->name, block);
	if (!row.well || row.summary == NULL)
		return ha_fault(fault, "run pg_haops status for details", "%s could not take over: its state is \"%s\"",
						member->name, ha_state_name(row.state, HA_LANGUAGE_EN));
	if (!dry_run && row.lsn > row.summary->replay_lsn + HA_TRANSFER_BACKLOG_BYTES)
		return ha_fault(fault, "try again when the write load is lower",
						"%s could not take over: it has %s of WAL to replay, and is not catching up", member->name,
						ha_moment_size(row.lsn - row.summary->replay_lsn).text);
	return true;
}

/* ---- Before the request ---- */

/* A second switchover must not queue behind the first, because its user did not know who would lead by then. */
[[nodiscard]] static bool
check_none_under_way(HaReach *reach, HaFault *fault)
{
	const HaMember *leader;
	HaStatus status;

	if (!ha_contact_any(&reach->contact, &status, reach->limit_us, HA_FAULT_IGNORED) || !status.has_config)
		return true;
	leader = ha_config_member(&status.config, status.leader);
	if (leader != NULL && leader->id != status.id &&
		!ha_contact_member(&reach->contact, leader, &status, HA_CONTACT_ONE_US, HA_FAULT_IGNORED))
		return true;
	if (status.role != HA_ROLE_TRANSFERRING)
		return true;
	return ha_fault(fault, "run pg_haops status to see the result; try again if needed",
					"a switchover from %s to %s is in progress", ha_members_name(&status, status.id),
					ha_members_name(&status, status.target));
}

/* No member can follow a new leader while its replay is paused. */
[[nodiscard]] static bool
check_no_paused_replay(const HaStatus *leader, HaId target, HaFault *fault)
{
	for (const HaSummary *other = leader->summary; other < leader->summary + leader->summary_count; other++)
	{
		if (other->id != target && (other->blocks & HA_BLOCK_PAUSED_REPLAY) &&
			other->seen_ms <= leader->election_timeout_ms)
			return ha_fault(fault, "if the pause is no longer needed, use --resume-replay",
							"replay is paused on %s, and a change of leader would resume it",
							ha_members_name(leader, other->id));
	}
	return true;
}

/* Every reason to refuse a switchover, and its dry run, belongs here. Nothing has changed when one of them fails. */
[[nodiscard]] static bool
check_cluster(HaReach *reach, HaSwitchover wanted, const HaStatus *leader, HaId target, HaFault *fault)
{
	if (leader->config.paused)
		return ha_fault(fault, "run pg_haops resume first",
						"automatic failover is paused, so only %s can be the leader",
						ha_members_name(leader, leader->id));
	if (!wanted.resumes_replay && !check_no_paused_replay(leader, target, fault))
		return false;
	return ha_switchover_check_majority(reach, leader, fault) &&
		ha_reach_would_start(reach, ha_config_member(&leader->config, leader->id), fault) &&
		ha_unlogged_check(reach, leader, fault) && ha_switchover_check_archive(reach, leader, fault) &&
		ha_switchover_check_replay(reach, leader, target, wanted.dry_run, fault);
}

/* A dry run also makes the checks that the leader would make on the request. */
[[nodiscard]] static bool
finish_dry_run(HaReach *reach, const HaStatus *leader, HaId target, HaFault *fault)
{
	const HaMember *member = ha_config_member(&leader->config, target);
	int64_t lag_bytes;

	if (!ha_switchover_check_poolers(reach, leader, fault) || !check_can_take_over(leader, target, true, fault) ||
		!ha_switchover_check_target(reach, leader, member, fault))
		return false;
	lag_bytes = ha_members_row(leader, member).lag_bytes;
	if (lag_bytes < 0)
		lag_bytes = 0;
	printf("%s would take over from %s; it is %s behind\n", member->name, ha_members_name(leader, leader->id),
		   ha_moment_size((uint64_t) lag_bytes).text);
	return true;
}

/* ---- The request ---- */

void
ha_switchover_await_voters(HaReach *reach, const HaConfig *config)
{
	HaUs until_us = ha_clock_now().mono_us + reach->limit_us;

	for (uint32_t i = 0; i < config->member_count; i++)
	{
		HaStatus status;

		while (ha_contact_member(&reach->contact, &config->member[i], &status, HA_CONTACT_ONE_US, HA_FAULT_IGNORED) &&
			   status.lockout_left_us > 0 && ha_clock_now().mono_us < until_us)
		{
			if (!ha_process_pause(status.lockout_left_us))
				return;
		}
	}
}

/* The leader refuses for a moment while members have yet to join its term, or the synchronous rule is changing. */
static bool
refusal_is_transient(const HaStatus *leader, HaSwitchover wanted, HaId target)
{
	if (leader->shift != HA_SHIFT_NONE)
		return true;
	for (uint32_t i = 0; i < leader->config.member_count; i++)
	{
		const HaMember *member = &leader->config.member[i];
		HaMemberState state = ha_members_row(leader, member).state;

		if ((wanted.to == NULL || member->id == target) && ha_config_may_succeed(&leader->config, member->id) &&
			(state == HA_STATE_JOINING || state == HA_STATE_FOLLOWING))
			return true;
	}
	return false;
}

/* This function asks the leader of `term` until it has begun, and keeps its last status in `leader`. */
[[nodiscard]] static bool
request_transfer(HaReach *reach, HaSwitchover wanted, HaTerm term, HaStatus *leader, HaUs *began_us, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + reach->limit_us;
	HaRequest request = {.kind = HA_REQUEST_TRANSFER};
	HaReply reply;

	do
	{
		ha_switchover_await_voters(reach, &leader->config);
		if (!ha_contact_leader(&reach->contact, leader, NULL, reach->limit_us, fault) ||
			!find_target(leader, wanted.to, &request.member.id, fault) ||
			!ha_switchover_check_target(reach, leader, ha_config_member(&leader->config, request.member.id), fault))
			return false;
		*began_us = ha_clock_now().mono_us;
		if (ha_contact_request(&reach->contact, term, &request, &reply, reach->limit_us, fault))
			return true;
	} while (reply.answer == HA_ANSWER_NOT_READY && refusal_is_transient(leader, wanted, request.member.id) &&
			 *began_us < until_us && ha_process_pause(RETRY_US));
	if (reply.answer == HA_ANSWER_POOLER_REFUSED)
		return ha_switchover_explain_pooler(reach, leader, fault);

	/* The leader's answer has no reason, but its status may show one. */
	if (reply.answer == HA_ANSWER_NOT_READY)
		(void) check_can_take_over(leader, request.member.id, false, fault);
	return false;
}

/* ---- After the request ---- */

/* This function waits until another member leads, and fails if the old leader has given the switchover up. */
[[nodiscard]] static bool
await_new_leader(HaReach *reach, const HaStatus *before, HaStatus *now, HaFault *fault)
{
	HaUs began_us = ha_clock_now().mono_us;

	for (;;)
	{
		HaUs passed_us = ha_clock_now().mono_us - began_us;

		if (passed_us >= reach->limit_us)
			return ha_fault(fault, "run pg_haops status to see the current leader", "no member took over in time");
		if (!ha_contact_leader(&reach->contact, now, NULL, reach->limit_us - passed_us, fault))
			return false;
		if (now->term > before->term && now->id != before->id)
			return true;
		if (now->id == before->id && now->target == 0 && passed_us > BEGUN_US)
			return ha_fault(fault, "check the leader's log and haops_brief.events for the reason",
							"%s is still the leader, because no member took over in time",
							ha_members_name(now, before->id));
		if (!ha_process_pause(POLL_US))
			return ha_fault(fault, NULL, "interrupted");
	}
}

static bool
was_failover(HaReach *reach, const HaStatus *after, HaTerm term)
{
	static HaEventList events;
	HaPlace place = ha_operator_place(ha_config_member(&after->config, after->id));

	if (!ha_contact_events(&reach->contact, &place, events.record, &events.count, HA_CONTACT_ONE_US, HA_FAULT_IGNORED))
		return false;
	return ha_cluster_event_lost_leader((HaEventLog){events.count, events.record, NULL}, term, after->id);
}

bool
ha_switchover(HaReach *reach, HaSwitchover wanted, HaFault *fault)
{
	HaStatus before;
	HaStatus after = {0};
	HaId target;
	HaTerm term;
	HaUs began_us = 0;

	reach->contact.writable = true;
	if (!check_none_under_way(reach, fault) ||
		!ha_contact_leader(&reach->contact, &before, NULL, reach->limit_us, fault) ||
		!find_target(&before, wanted.to, &target, fault) || !check_cluster(reach, wanted, &before, target, fault))
		return false;
	if (wanted.dry_run)
		return finish_dry_run(reach, &before, target, fault);

	term = before.term;
	if (!request_transfer(reach, wanted, term, &before, &began_us, fault) ||
		!await_new_leader(reach, &before, &after, fault))
		return false;
	printf("%s leads now, in term %" PRIu64 ", after %" PRId64 " ms\n", ha_members_name(&after, after.id), after.term,
		   (ha_clock_now().mono_us - began_us) / HA_US_PER_MS);
	if (was_failover(reach, &after, term))
		return ha_fault(fault,
						"run pg_haops events to see when the old leader is back; in asynchronous mode, its last "
						"commits may be lost",
						"%s failed before the switchover was complete, so a failover took place",
						ha_members_name(&before, before.id));
	if (wanted.to != NULL && after.id != target)
		return ha_fault(fault, "check the server log", "%s did not take over: another member was elected", wanted.to);
	return true;
}

bool
ha_switchover_at(HaReach *reach, HaSwitchover wanted, int64_t at_us, HaFault *fault)
{
	static HaStatus then;
	static HaStatus now;
	HaSwitchover trial = wanted;

	trial.dry_run = true;
	if (!ha_switchover(reach, trial, fault))
		return false;
	if (wanted.dry_run)
		return true;
	if (!ha_contact_leader(&reach->contact, &then, NULL, reach->limit_us, fault) ||
		!ha_schedule_await(reach, at_us, fault))
		return false;

	/* A switchover without a target was meant to free that leader, and could now bring it back. */
	if (wanted.to == NULL && ha_contact_leader(&reach->contact, &now, NULL, reach->limit_us, HA_FAULT_IGNORED) &&
		now.id != then.id)
		return ha_fault(fault, NULL, "the leader is now %s instead of %s: nothing was changed",
						ha_members_name(&now, now.id), ha_members_name(&then, then.id));
	return ha_switchover(reach, wanted, fault);
}
