/*
 * restart_rolling.c: restarts the standbys one at a time, and then the leader by a switchover.
 *
 * That is the order for a higher max_connections and its relatives. For a lower value the successor starts once
 * without clients, because PostgreSQL then lets it have less than its WAL demands (replication/server/demands.h). The
 * other standbys can have the lower value when they have replayed the successor's first checkpoint.
 */
#include "operate/restart_parts.h"
#include "operate/switchover.h"
#include "operate/switchover_check.h"
#include "operate/unlogged.h"
#include "pgtools/member_query.h"
#include "settings/bring.h"
#include "status/pure/members.h"
#include "status/pure/readiness.h"

/* After a switchover, neither the old nor the new leader serves as a synchronous standby. */
#define MEMBERS_IN_SWITCHOVER 2

/* A successor that admits no clients has so many of the command's timeouts to catch up. */
#define CLOSED_TIMEOUTS 3

/* This is the cluster as it was before the first member stopped. */
typedef struct Plan
{
	HaConfig config;
	const HaMember *leader;
	bool leader_is_due;
} Plan;

/* ---- Before the first member stops ---- */

/* Every reason to refuse the change of leader belongs here, so that no standby restarts in vain. */
[[nodiscard]] static bool
check_leader_change(HaRestart *restart, const HaMember *leader, HaFault *fault)
{
	HaReach *reach = restart->reach;

	return ha_reach_would_start(reach, leader, fault) && ha_unlogged_check(reach, &restart->leader, fault) &&
		ha_switchover_check_archive(reach, &restart->leader, fault) &&
		ha_switchover_check_poolers(reach, &restart->leader, fault);
}

[[nodiscard]] static bool
make_plan(HaRestart *restart, Plan *plan, HaFault *fault)
{
	if (!ha_restart_await_ready(restart, NULL, restart->reach->limit_us, fault))
		return false;
	plan->config = restart->leader.config;
	plan->leader = ha_config_member(&plan->config, restart->leader.id);
	plan->leader_is_due = ha_restart_is_due(restart, plan->leader);
	if (plan->leader_is_due && !check_leader_change(restart, plan->leader, fault))
		return ha_fault_prefix(fault, "no member was stopped: ");
	return true;
}

/* ---- The standbys ---- */

static bool
has_raised_setting(HaRestart *restart, const HaMember *member)
{
	return ha_restart_raised_setting(restart, member) != NULL;
}

[[nodiscard]] static bool
restart_standbys(HaRestart *restart, const Plan *plan, bool (*is_due)(HaRestart *, const HaMember *), HaFault *fault)
{
	for (uint32_t i = 0; i < plan->config.member_count; i++)
	{
		const HaMember *member = &plan->config.member[i];

		if (member->id == restart->leader.id || (member->flags & HA_MEMBER_DATA) == 0 || !is_due(restart, member))
			continue;
		if (!ha_restart_await_ready(restart, member, restart->wait_us, fault) ||
			!ha_restart_cycle(restart, member, HA_REQUEST_RESTART, fault) ||
			!ha_restart_await_ready(restart, member, restart->wait_us, fault))
			return false;
		restart->count++;
	}
	return true;
}

/* ---- The leader ---- */

[[nodiscard]] static bool
check_same_leader(const HaRestart *restart, const Plan *plan, HaFault *fault)
{
	if (restart->leader.id != plan->leader->id)
		return ha_fault(fault, "run this command again", "the leader changed during the rolling restart");
	return true;
}

[[nodiscard]] static bool
check_enough_standbys(const HaStatus *leader, const Plan *plan, HaFault *fault)
{
	HaSet serving = ha_config_sync_candidates(&plan->config);

	for (const HaSummary *other = leader->summary; other < leader->summary + leader->summary_count; other++)
	{
		if (other->blocks & HA_BLOCKS_SYNC)
			serving &= ~ha_set_of(other->id);
	}
	if (ha_set_count(serving) - MEMBERS_IN_SWITCHOVER < (int) plan->config.k_min)
		return ha_fault(fault, "lower --at-least of pg_haops sync temporarily",
						"writes would stop without %s: too few synchronous standbys would remain", plan->leader->name);
	return true;
}

/* This function restarts the successor without clients, so that it takes the lower value of a limit. */
[[nodiscard]] static bool
lower_limits(HaRestart *restart, const Plan *plan, const HaMember *successor, HaFault *fault)
{
	HaReach *reach = restart->reach;
	char gid[64];

	if (ha_pgconn_value(ha_member_target(&reach->contact.key, plan->leader),
						HA_SQL("SELECT min(gid) FROM pg_prepared_xacts"), gid, sizeof(gid), HA_FAULT_IGNORED) &&
		gid[0] != '\0')
		return ha_fault(fault, "commit or roll back that transaction, then run this command again",
						"the lowered limit may be too small for prepared transaction \"%s\"", gid);

	/* A start replays the WAL since the last checkpoint, which may have needed the higher limit. */
	return ha_bring_checkpoint(&reach->contact.key, plan->leader, restart->wait_us, fault) &&
		ha_restart_await_ready(restart, successor, reach->limit_us, fault) &&
		ha_restart_cycle(restart, successor, HA_REQUEST_RESTART_CLOSED, fault) &&
		ha_restart_await_ready(restart, successor, CLOSED_TIMEOUTS * reach->limit_us, fault);
}

[[nodiscard]] static bool
restart_leader(HaRestart *restart, const Plan *plan, HaFault *fault)
{
	const HaMember *successor;
	const char *raised;
	bool is_closed;

	if (!ha_reach_would_start(restart->reach, plan->leader, fault) || !ha_restart_take_turn(restart, fault))
		return false;
	successor = ha_config_member(&plan->config, ha_readiness_successor(&restart->leader));
	if (successor == NULL)
		return ha_fault(fault, "restart the leader's server yourself", "no member can take over from %s",
						plan->leader->name);
	if (!check_enough_standbys(&restart->leader, plan, fault))
		return false;
	is_closed = has_raised_setting(restart, successor);
	if (is_closed && !lower_limits(restart, plan, successor, fault))
		return false;
	if (!check_same_leader(restart, plan, fault))
		return false;
	raised = ha_restart_raised_setting(restart, successor);
	if (raised != NULL)
		return ha_fault(fault,
						"keep the higher value if that member has a logical slot; otherwise check its log, "
						"run CHECKPOINT, and try again",
						"%s did not start with a lower %s", successor->name, raised);

	if (!ha_switchover(restart->reach, (HaSwitchover){.to = successor->name}, fault))
	{
		/* The successor stays a standby, and has to admit clients again. */
		if (is_closed)
			(void) ha_restart_cycle(restart, successor, HA_REQUEST_RESTART, HA_FAULT_IGNORED);
		return false;
	}
	restart->count++;
	return ha_restart_await_ready(restart, plan->leader, restart->wait_us, fault);
}

/* ---- All members ---- */

[[nodiscard]] static bool
check_settings_applied(HaRestart *restart, const Plan *plan, HaFault *fault)
{
	for (uint32_t i = 0; i < plan->config.member_count; i++)
	{
		const HaMember *member = &plan->config.member[i];
		const char *raised = ha_restart_raised_setting(restart, member);
		char names[HA_RESTART_NAMES_SIZE];

		if (raised != NULL)
			return ha_fault(fault,
							"run pg_haops config diff to check that the leader also has the lower value; a value "
							"on a server's command line overrides any file",
							"%s still runs with a higher %s than is configured", member->name, raised);
		if ((member->flags & HA_MEMBER_DATA) != 0 && ha_restart_read_pending(restart, member, names) &&
			names[0] != '\0')
			return ha_fault(fault, "run pg_haops config diff to see what overrides the setting",
							"%s has restarted, but still needs a restart for %s", member->name, names);
	}
	return true;
}

bool
ha_restart_check_rolling(HaRestart *restart, HaFault *fault)
{
	Plan plan;

	return make_plan(restart, &plan, fault);
}

bool
ha_restart_rolling(HaRestart *restart, HaFault *fault)
{
	Plan plan;

	if (!make_plan(restart, &plan, fault) || !restart_standbys(restart, &plan, ha_restart_is_due, fault) ||
		!check_same_leader(restart, &plan, fault))
		return false;
	if (plan.leader_is_due &&
		(!restart_leader(restart, &plan, fault) || !restart_standbys(restart, &plan, has_raised_setting, fault)))
		return false;
	if (restart->chosen != 0)
		return true;
	return check_settings_applied(restart, &plan, fault);
}
