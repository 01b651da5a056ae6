/*
 * restart_member.c: restarts or clones one standby, and tells whether a member is due for a restart.
 *
 * The program takes the turn, checks that the cluster can spare the standby, and sends the request to that standby.
 */
#include <stdio.h>

#include "common/clock.h"
#include "common/moment.h"
#include "operate/restart_parts.h"
#include "operate/turn.h"
#include "pgtools/member_query.h"
#include "rejoin/clone/clone_source.h"
#include "settings/bring.h"
#include "status/pure/members.h"

/* ---- Which members are due ---- */

/* A delayed standby does not count, because it needs the higher value for the WAL that it has yet to replay. */
const char *
ha_restart_raised_setting(HaRestart *restart, const HaMember *member)
{
	static HaStatus own;

	if (ha_members_row(&restart->leader, member).delayed ||
		!ha_contact_member(&restart->reach->contact, member, &own, HA_CONTACT_ONE_US, HA_FAULT_IGNORED) ||
		own.raised[0] == '\0')
		return NULL;
	return own.raised;
}

bool
ha_restart_read_pending(HaRestart *restart, const HaMember *member, char names[HA_RESTART_NAMES_SIZE])
{
	return ha_pgconn_value(ha_member_target(&restart->reach->contact.key, member), HA_SQL(HA_BRING_PENDING_SQL), names,
						   HA_RESTART_NAMES_SIZE, HA_FAULT_IGNORED);
}

bool
ha_restart_is_due(HaRestart *restart, const HaMember *member)
{
	char names[HA_RESTART_NAMES_SIZE];

	if (restart->chosen != 0)
		return ha_set_has(restart->chosen, member->id);
	if (!restart->only_pending || ha_restart_raised_setting(restart, member) != NULL)
		return true;
	if (ha_restart_read_pending(restart, member, names))
		return names[0] != '\0';

	/* An interrupted run can leave a member that refuses logins. A delayed standby may only lack a new password. */
	if (!ha_members_row(&restart->leader, member).delayed)
		return true;
	ha_command_say("skipping delayed standby %s, because its pending settings could not be read; restart it with "
				   "--member",
				   member->name);
	return false;
}

/* ---- The request ---- */

static bool
has_block(const HaStatus *leader, const HaMember *member, uint32_t block)
{
	const HaSummary *summary = ha_status_summary(leader, member->id);

	return summary != NULL && (summary->blocks & block) != 0;
}

bool
ha_restart_take_turn(HaRestart *restart, HaFault *fault)
{
	const HaStatus *leader = &restart->leader;

	return ha_restart_ask_leader(restart, fault) &&
		ha_turn_take(restart->reach, ha_config_member(&leader->config, leader->id), fault) &&
		ha_restart_ask_leader(restart, fault);
}

/* Every reason to refuse the restart or the copy of one standby belongs here. */
[[nodiscard]] static bool
check_can_stop(HaRestart *restart, const HaMember *member, HaRequestKind kind, HaFault *fault)
{
	if (!ha_reach_would_start(restart->reach, member, fault) || !ha_restart_take_turn(restart, fault) ||
		!ha_turn_can_spare(&restart->leader, member, fault))
		return false;
	if (kind == HA_REQUEST_RESTART && has_block(&restart->leader, member, HA_BLOCK_PAUSED_REPLAY))
		return ha_fault(fault, "if the pause is no longer needed, run SELECT pg_wal_replay_resume() on that member",
						"replay is paused on %s, and a restart would resume it", member->name);
	return true;
}

static const char *
refusal_reason(HaAnswer answer)
{
	if (answer == HA_ANSWER_MISCONFIGURED)
		return "its server would not start again with its current configuration";
	if (answer == HA_ANSWER_BUSY)
		return "it is already restarting";
	if (answer == HA_ANSWER_DENIED)
		return "a witness key allows only read-only requests";
	return "it is not a standby, or has no leader";
}

/* `old_run` identifies the run of the member's server that has accepted the request. */
[[nodiscard]] static bool
send_request(HaReach *reach, const HaMember *member, HaRequestKind kind, uint64_t *old_run, HaFault *fault)
{
	static HaStatus own;
	HaRequest request = {.kind = kind, .member.id = member->id};
	HaPlace place = ha_operator_place(member);
	HaOperator *op = ha_contact_open(&reach->contact, &place, reach->limit_us, fault);
	HaReply reply;
	bool ok = op != NULL && ha_operator_status(op, &own, reach->limit_us, fault) &&
		ha_operator_request(op, &request, &reply, reach->limit_us, fault);

	ha_operator_close(op);
	*old_run = own.run;
	if (!ok && kind == HA_REQUEST_CLONE)
		snprintf(fault->hint, sizeof(fault->hint),
				 "if its server does not start, run pg_haops rejoin --clone on that member");
	if (!ok)
		return ha_fault_prefix(fault, "the request to %s failed; its server must be running: ", member->name);
	if (reply.answer != HA_ANSWER_DONE)
		return ha_fault(fault, "run pg_haops status for details", "%s refused the request: %s", member->name,
						refusal_reason(reply.answer));
	return true;
}

bool
ha_restart_cycle(HaRestart *restart, const HaMember *member, HaRequestKind kind, HaFault *fault)
{
	HaUs began_us = ha_clock_now().mono_us;
	HaLsn began_lsn;
	uint64_t old_run;

	if (!check_can_stop(restart, member, kind, fault))
		return false;
	began_lsn = restart->leader.pg.flush_lsn;
	if (!send_request(restart->reach, member, kind, &old_run, fault))
		return false;
	if (kind == HA_REQUEST_CLONE)
		ha_command_say("cloning %s", member->name);
	else if (kind == HA_REQUEST_RESTART)
		ha_command_say("restarting %s", member->name);
	else
		ha_command_say("restarting %s with client connections disabled, to apply a lower limit", member->name);

	if (!ha_restart_await_back(restart, member, old_run, kind == HA_REQUEST_CLONE, fault))
	{
		if (kind == HA_REQUEST_RESTART_CLOSED && restart->leader.id != member->id)
			ha_fault_prefix(fault, "if %s is running, it refuses client connections for a minute: ", member->name);
		return false;
	}
	if (kind == HA_REQUEST_CLONE && !ha_clone_source_came(&restart->reach->contact, member, began_lsn, fault))
		return false;
	printf("%s is back after %s\n", member->name, ha_moment_length(ha_clock_now().mono_us - began_us).text);
	return true;
}

/* ---- A member by its name ---- */

[[nodiscard]] static bool
find_member(HaRestart *restart, const char *name, HaMember *member, HaFault *fault)
{
	HaReach *reach = restart->reach;
	const HaMember *named;

	if (!ha_contact_leader(&reach->contact, &restart->leader, NULL, reach->limit_us, fault))
		return false;
	named = ha_reach_named(&restart->leader.config, name, fault);
	if (named == NULL)
		return false;
	*member = *named;
	return true;
}

bool
ha_restart_standby(HaRestart *restart, const char *name, HaFault *fault)
{
	HaMember member;

	if (!find_member(restart, name, &member, fault))
		return false;
	if (!ha_restart_is_due(restart, &member))
		return true;
	if (!ha_restart_cycle(restart, &member, HA_REQUEST_RESTART, fault))
		return false;
	restart->count++;
	return true;
}

bool
ha_restart_clone(HaRestart *restart, const char *name, HaFault *fault)
{
	HaMember member;

	if (!find_member(restart, name, &member, fault))
		return false;
	if (has_block(&restart->leader, &member, HA_BLOCK_OTHER_GENERATION))
		return ha_fault(fault, "run pg_haops upgrade --major on that node with the programs of the leader's version",
						"%s has another major version of PostgreSQL than the leader", member.name);
	return ha_restart_cycle(restart, &member, HA_REQUEST_CLONE, fault);
}
