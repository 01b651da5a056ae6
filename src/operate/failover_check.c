/*
 * failover_check.c: refuses a forced failover while the cluster has a leader, or can still elect one.
 *
 * This member's word is not enough, because it may have been started a moment ago. So every member that answers is
 * asked whom it hears, and how much WAL it holds.
 */
#include <stdio.h>

#include "common/clock.h"
#include "common/process.h"
#include "operate/failover.h"
#include "status/pure/members.h"
#include "status/pure/readiness.h"

#define POLL_US (100 * HA_US_PER_MS)

/* A majority that has elected no leader after so many election timeouts is taken to be unable to. */
#define FUTILE_TIMEOUTS 10

/* This is what the members have said. */
typedef struct Survey
{
	HaSet answered;
	HaId furthest; /* Of this member and the standbys that answered, this one holds the most WAL. */
	HaPosition position;
} Survey;

/* ---- This member ---- */

[[nodiscard]] static bool
check_own_state(const HaStatus *self, HaFault *fault)
{
	if (ha_role_leads(self->role) && self->lease_left_us > 0)
		return ha_fault(fault, "if writes are blocked, run pg_haops status for the reason",
						"%s is already the leader: a forced failover is not needed", ha_members_name(self, self->id));
	if (ha_status_opens(self))
		return ha_contact_tell_opening(self, fault);
	if (self->pg.blocks & HA_BLOCK_BEING_COPIED)
		return ha_fault(fault, "run this command on a member whose server is running",
						"this member is being rewound or cloned, and cannot become the leader");
	if (self->pg.blocks & HA_BLOCK_BLANK_TABLESPACE)
		return ha_fault(fault, "mount the correct volume, or run this command on another member",
						"a tablespace volume of this member is empty or outdated");
	if (self->role == HA_ROLE_REJOINING && self->leader == 0)
		return ha_fault(fault, "to make this member the leader with its old data, restart its server first",
						"this member is waiting to be rewound or cloned");
	return true;
}

/* ---- The other members ---- */

[[nodiscard]] static bool
check_not_removed(const HaMember *other, const HaStatus *said, const HaStatus *self, HaFault *fault)
{
	const HaMember *listed = ha_config_member(&said->config, self->id);
	const char *hint = "add this member again with pg_haops join";

	if (!said->has_config || ha_version_compare(said->config.version, self->config.version) < 0)
		return true;
	if (listed != NULL && ha_uuid_equal(&listed->incarnation, &self->incarnation))
		return true;
	if ((other->flags & HA_MEMBER_DATA) == 0)
		hint = "if this member was removed, join it again; otherwise stop that witness or close its port, and "
			   "try again";
	return ha_fault(fault, hint, "%s reports that this member was removed from the cluster", other->name);
}

/* A leader that this machine cannot reach may still have a majority, and then nothing has to be forced. */
[[nodiscard]] static bool
survey_members(HaReach *reach, const HaStatus *self, Survey *survey, HaFault *fault)
{
	HaStatus status;

	*survey = (Survey){.answered = ha_set_of(self->id), .furthest = self->id, .position = self->position};
	for (uint32_t i = 0; i < self->config.member_count; i++)
	{
		const HaMember *member = &self->config.member[i];
		HaFault why = {.text = ""};
		bool answers = ha_contact_member(&reach->contact, member, &status, HA_CONTACT_ONE_US, &why);

		/* The remedy is to finish the upgrade, not to stop that member and force a failover. */
		if (!answers && why.code == HA_FAULT_PEER_PROTOCOL)
			return ha_fault(fault, HA_OPERATOR_PROTOCOL_HINT, "%s is running, and may have a leader: %.800s",
							member->name, why.text);
		if (!answers && why.lasting)
			return ha_fault(fault, "if this member was removed, join it again; otherwise stop the other member first",
							"%s is running, and may have a leader: %.800s", member->name, why.text);
		if (!answers)
			continue;
		if (!check_not_removed(member, &status, self, fault))
			return false;
		survey->answered |= ha_status_answerers(&status);
		if (status.leader != 0 && status.leader != self->id && status.timeout_left_us > 0)
			return ha_fault(fault,
							"fix the connection from this machine to the leader, or stop the leader if it "
							"must be replaced",
							"%s receives heartbeats from the leader %s, which this machine cannot reach",
							ha_members_name(&status, status.id), ha_members_name(&status, status.leader));
		if (status.pg.state == HA_PG_STANDBY && ha_position_compare(status.position, survey->position) > 0)
		{
			survey->furthest = status.id;
			survey->position = status.position;
		}
	}
	return true;
}

/* ---- A majority that answers ---- */

/* A majority cannot elect a leader if the member that holds the acknowledged commits answers, but is unable to lead. */
[[nodiscard]] static bool
check_election_is_futile(HaReach *reach, const HaStatus *self, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + FUTILE_TIMEOUTS * (HaUs) self->election_timeout_ms * HA_US_PER_MS;
	HaStatus status;
	Survey survey;

	printf("A majority of the voters answers. Waiting for them to elect a leader ...\n");
	while (ha_clock_now().mono_us < until_us)
	{
		if (ha_contact_leader(&reach->contact, &status, NULL, until_us - ha_clock_now().mono_us, HA_FAULT_IGNORED))
			return ha_fault(fault, NULL, "%s was elected: a forced failover is not needed",
							ha_members_name(&status, status.id));
		if (!survey_members(reach, self, &survey, fault))
			return false;
		if (!ha_process_pause(POLL_US))
			return ha_fault(fault, NULL, "interrupted");
	}
	printf("No leader was elected. Commits that exist only on other members will be lost.\n");
	return true;
}

/* The member that led may lead again if it answers, unless its data is older than it was. */
static bool
may_lead_again(HaReach *reach, const HaStatus *self, HaSet answered)
{
	const HaMember *leader = ha_config_member(&self->config, self->config.leader);
	HaStatus status;

	if (leader == NULL || leader->id == self->id || !ha_set_has(answered, leader->id))
		return false;
	return !ha_contact_member(&reach->contact, leader, &status, HA_CONTACT_ONE_US, HA_FAULT_IGNORED) ||
		(status.pg.blocks & HA_BLOCK_DATA_OLDER) == 0;
}

/*
 * Without a pause a majority elects a leader by itself. Under a pause only the member that led can be elected (R29), so
 * while that member answers, it has to lead again or to be stopped.
 */
[[nodiscard]] static bool
check_majority(HaReach *reach, const HaStatus *self, HaSet answered, HaFault *fault)
{
	/* No election can succeed while the only voter with data is barred by pg_haops.max_failover_loss. */
	if ((answered & ha_config_data_voters(&self->config)) == ha_set_of(self->id) &&
		ha_readiness_least_loss(self, answered) != NULL)
		return true;
	if (!self->config.paused)
		return check_election_is_futile(reach, self, fault);
	if (may_lead_again(reach, self, answered))
		return ha_fault(fault, "check that member's log for what it is waiting for; if it can no longer lead, stop it",
						"%s was the leader when automatic failover was paused, and is running: it is expected to "
						"become the leader again",
						ha_members_name(self, self->config.leader));
	return true;
}

/* ---- The cluster ---- */

[[nodiscard]] static bool
refuse_behind(const HaStatus *self, HaId furthest, HaFault *fault)
{
	const char *cause = "";

	if (self->pg.blocks & HA_BLOCK_DATA_OLDER)
		cause = "this member's data was reverted to an older state, and ";
	return ha_fault(fault, "run this command on that member; or, to discard its additional commits, stop that member",
					"%s%s holds more WAL than this member", cause, ha_members_name(self, furthest));
}

[[nodiscard]] static bool
check_cluster(HaReach *reach, const HaStatus *self, HaFault *fault)
{
	HaUs silence_us = (HaUs) self->election_timeout_ms * HA_US_PER_MS;
	HaStatus status;
	Survey survey;

	printf("Looking for a leader ...\n");
	if (!ha_role_leads(self->role) && ha_contact_leader(&reach->contact, &status, NULL, silence_us, HA_FAULT_IGNORED))
		return ha_fault(fault, "to change the leader, use pg_haops switchover",
						"%s is the leader: a forced failover is not needed", ha_members_name(&status, status.id));
	if (ha_process_interrupted())
		return ha_fault(fault, NULL, "interrupted");
	if (!survey_members(reach, self, &survey, fault))
		return false;
	if (ha_readiness_waiting_member(self, HA_BLOCK_WAL_ARRIVES) != 0)
		return ha_fault(fault, "wait; to give up the commits that have not arrived, kill the old leader's server",
						"this member is still receiving the last leader's WAL");

	/* Reverted data is the more useful reason, so it comes before anything that a majority may do. */
	if ((self->pg.blocks & HA_BLOCK_DATA_OLDER) && survey.furthest != self->id)
		return refuse_behind(self, survey.furthest, fault);
	if (ha_quorum(&self->config, survey.answered & self->config.voters, self->config.voters) &&
		!check_majority(reach, self, survey.answered, fault))
		return false;
	if (survey.furthest != self->id)
		return refuse_behind(self, survey.furthest, fault);
	return true;
}

bool
ha_failover_prepare(HaReach *reach, HaFailover *failover, HaFault *fault)
{
	const HaMember *self = ha_config_member(&reach->hard.config, reach->hard.id);

	/* Reading the cluster's name needs PostgreSQL's programs, which ha_local_open() finds. */
	if (!ha_local_open(&reach->local, &reach->places, fault) ||
		!ha_pgdata_setting(reach->local.programs, reach->local.config, "cluster_name", failover->cluster, fault))
		return false;
	if (self == NULL)
		return ha_fault(fault, "add this member again with pg_haops join",
						"this member is not in its own configuration");
	failover->self = self;
	if (failover->cluster[0] == '\0')
		snprintf(failover->cluster, sizeof(failover->cluster), "%s", self->name);
	if (!ha_contact_member(&reach->contact, self, &failover->status, HA_CONTACT_ONE_US, fault))
		return ha_fault_prefix(fault, "the server on this machine must be running: ");
	return check_own_state(&failover->status, fault) && check_cluster(reach, &failover->status, fault);
}
