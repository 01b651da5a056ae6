/*
 * failover_drill_check.c: refuses a failover drill that the cluster might not survive, or that could not be measured.
 *
 * A drill ends with a switchover, so it makes a switchover's checks too. None of the checks changes anything.
 */
#include "operate/failover_drill_parts.h"
#include "operate/switchover_check.h"
#include "pgtools/login.h"
#include "pgtools/member_query.h"
#include "status/pure/readiness.h"
#include "status/pure/verdict.h"
#include "operate/unlogged.h"

#define MAY_CONNECT_SQL \
	"SELECT has_database_privilege('" HA_LOGIN_BACKUP "', current_setting('pg_haops.database'), 'CONNECT')"

[[nodiscard]] static bool
refuse_loss(const HaStatus *leader, HaFault *fault)
{
	const char *hint = "run pg_haops sync auto first, or use --accept-loss";

	if (ha_status_is_relaxed(leader))
		hint = "set synchronous_commit to on, or use --accept-loss";
	return ha_fault(fault, hint, "commits are asynchronous: this fault can lose your applications' latest commits");
}

bool
ha_failover_drill_check_ready(HaFailoverDrillRun *run, HaStatus *leader, HaFault *fault)
{
	static HaStatus own;
	HaReach *reach = run->reach;
	HaClusterVerdict verdict;

	if (!ha_contact_leader(&reach->contact, leader, NULL, reach->limit_us, fault))
		return false;
	verdict = ha_verdict(leader, (HaVerdictFacts){0});
	if (ha_config_manual(&leader->config))
		return ha_fault(fault, "use pg_haops switchover instead",
						"failover is manual in this cluster: no member would take over");
	if (verdict.code != HA_VERDICT_WELL)
		return ha_fault(fault, "run pg_haops status for the reason", "the cluster is not ready for a failover (%s)",
						ha_verdict_word(verdict.code));

	/* The leader counts a member for an election timeout after its end, so each member is asked too. */
	for (uint32_t i = 0; i < leader->config.member_count; i++)
	{
		const HaMember *member = &leader->config.member[i];

		if (!ha_member_is_arbiter(member) &&
			!ha_contact_member(&reach->contact, member, &own, HA_CONTACT_ONE_US, fault))
			return ha_fault_prefix(fault, "%s does not answer: ", member->name);
	}
	if (!ha_config_may_lead(&leader->config, leader->id))
		return ha_fault(fault, "run pg_haops switchover first",
						"the leader has priority 0, so it could not become the leader again after the drill");
	if (run->kind != HA_REQUEST_TRANSFER && !verdict.lossless && !run->wanted->accepts_loss)
		return refuse_loss(leader, fault);
	return true;
}

[[nodiscard]] static bool
check_leader_change(HaReach *reach, const HaStatus *leader, HaFault *fault)
{
	HaId successor = ha_readiness_successor(leader);

	if (!ha_switchover_check_target(reach, leader, ha_config_member(&leader->config, successor), fault) ||
		!ha_unlogged_check(reach, leader, fault) || !ha_switchover_check_archive(reach, leader, fault) ||
		!ha_switchover_check_replay(reach, leader, successor, false, fault) ||
		!ha_switchover_check_majority(reach, leader, fault))
		return false;
	for (uint32_t i = 0; i < leader->config.member_count; i++)
	{
		if (!ha_reach_would_start(reach, &leader->config.member[i], fault))
			return false;
	}
	return true;
}

[[nodiscard]] static bool
find_database(HaFailoverDrillRun *run, HaFault *fault)
{
	const HaMember *leader = ha_config_member(&run->before.config, run->before.id);
	HaPgTarget target = ha_member_target(&run->reach->contact.key, leader);
	char answer[16];

	if (!ha_pgconn_value(target, HA_SQL("SHOW pg_haops.database"), run->database, sizeof(run->database), fault) ||
		!ha_pgconn_value(target, HA_SQL(MAY_CONNECT_SQL), answer, sizeof(answer), fault))
		return false;
	if (answer[0] != 't')
		return ha_fault(fault, "run GRANT CONNECT ON DATABASE ... TO " HA_LOGIN_BACKUP,
						"the drill's clients are not allowed to connect to database %s", run->database);
	if (!ha_pgconn_value(ha_failover_drill_clients_leader(run),
						 HA_SQL("SELECT 1 FROM pg_extension WHERE extname = 'pg_haops'"), answer, sizeof(answer),
						 fault))
		return false;
	if (answer[0] == '\0')
		return ha_fault(fault, "run CREATE EXTENSION pg_haops in that database",
						"database %s lacks the extension, which a drill requires", run->database);
	return true;
}

bool
ha_failover_drill_check_all(HaFailoverDrillRun *run, HaFault *fault)
{
	return ha_failover_drill_check_ready(run, &run->before, fault) &&
		check_leader_change(run->reach, &run->before, fault) && find_database(run, fault);
}
