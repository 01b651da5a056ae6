/*
 * failover_force.c: asks the member on this machine to lead without a majority, and waits until it does.
 *
 * The member checks once more that it hears no leader. Its answer has no reason, so a refusal is explained from its
 * status.
 */
#include <inttypes.h>
#include <stdio.h>

#include "common/clock.h"
#include "common/process.h"
#include "operate/failover.h"
#include "status/pure/members.h"

#define POLL_US (100 * HA_US_PER_MS)

[[nodiscard]] static bool
request_force(const HaReach *reach, const HaMember *self, HaAnswer *answer, HaFault *fault)
{
	return ha_reach_ask_member(reach, self, &(HaRequest){.kind = HA_REQUEST_FORCE}, answer, fault);
}

/* A survivor that led without a majority restarts as a standby first, and has to wait for the election timeout. */
[[nodiscard]] static bool
repeat_after_restart(HaReach *reach, const HaMember *self, HaAnswer *answer, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + reach->limit_us;
	HaStatus now;

	printf("Restarting this member's server as a standby first ...\n");
	while (*answer == HA_ANSWER_NOT_READY && ha_clock_now().mono_us < until_us && ha_process_pause(POLL_US))
	{
		bool is_ready = ha_contact_member(&reach->contact, self, &now, HA_CONTACT_ONE_US, HA_FAULT_IGNORED) &&
			!ha_role_leads(now.role) && now.pg.state == HA_PG_STANDBY && now.lockout_left_us <= 0 &&
			now.timeout_left_us <= 0;

		if (is_ready && !request_force(reach, self, answer, fault))
			return false;
	}
	return true;
}

/* This function always returns false. */
[[nodiscard]] static bool
explain_refusal(HaReach *reach, const HaMember *self, HaAnswer answer, HaFault *fault)
{
	HaStatus now;
	HaUs left_us;
	char hint[128];

	if (answer != HA_ANSWER_NOT_READY || !ha_contact_member(&reach->contact, self, &now, HA_CONTACT_ONE_US, fault))
		return ha_fault(fault, "check the server log, and run pg_haops status", "the member refused the failover: %s",
						ha_answer_text(answer));
	if (now.leader != 0)
		return ha_fault(fault, "run pg_haops status to see the members",
						"the member refused the failover: it receives heartbeats from the leader %s",
						ha_members_name(&now, now.leader));
	if (now.pg.state != HA_PG_STANDBY)
		return ha_fault(fault, "check the server log, and try again when the server is a standby",
						"the member refused the failover: its PostgreSQL is not running as a readable standby");

	/* Only the timeout remains as a reason, even if it has run out by now. */
	left_us = now.timeout_left_us;
	if (now.lockout_left_us > left_us)
		left_us = now.lockout_left_us;
	snprintf(hint, sizeof(hint), "wait for the election timeout (%" PRId64 " s) and try again",
			 left_us / HA_SECOND_US + 1);
	return ha_fault(fault, hint,
					"the member refused the failover: it received a heartbeat or was started less than an election "
					"timeout ago");
}

[[nodiscard]] static bool
await_lead(HaReach *reach, const HaMember *self, HaTerm *term, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + reach->limit_us;
	HaStatus status;

	while (ha_clock_now().mono_us < until_us)
	{
		if (ha_contact_member(&reach->contact, self, &status, HA_CONTACT_ONE_US, HA_FAULT_IGNORED) &&
			status.role == HA_ROLE_LEADER)
		{
			*term = status.term;
			return true;
		}
		if (!ha_process_pause(POLL_US))
			break;
	}
	return ha_fault(fault, "check the server log, and run pg_haops status",
					"this member has not become the leader yet");
}

bool
ha_failover_force(HaReach *reach, const HaFailover *failover, HaTerm *term, HaFault *fault)
{
	HaAnswer answer;

	if (!request_force(reach, failover->self, &answer, fault))
		return false;
	if (ha_role_leads(failover->status.role) && !repeat_after_restart(reach, failover->self, &answer, fault))
		return false;
	if (answer != HA_ANSWER_DONE)
		return explain_refusal(reach, failover->self, answer, fault);
	return await_lead(reach, failover->self, term, fault);
}
