/*
 * go_back.c: `pg_haops upgrade --go-back` has a standby that was not upgraded elected (R59).
 */
#include <stdio.h>
#include <string.h>

#include "common/moment.h"
#include "upgrade/major/major.h"
#include "operate/confirm.h"
#include "common/clock.h"
#include "common/process.h"
#include "pgtools/member_query.h"
#include "status/pure/members.h"

#define POLL_US (50 * HA_US_PER_MS)
#define ELECTION_TIMEOUTS 4
#define FORCE_HINT "stop the upgraded servers, then run pg_haops failover --force on this node"
#define LAST_COMMIT_SQL "SELECT date_trunc('second', pg_last_xact_replay_timestamp())"

static HaStatus own;

static bool
check_node(const HaConfig *config, bool has_leader, HaFault *fault)
{
	const HaMember *self = ha_config_member(config, own.id);

	if (self == NULL || !ha_uuid_equal(&self->incarnation, &own.incarnation))
		return ha_fault(fault, "go back on another standby", "this node was removed from the cluster");
	if (!has_leader && config->paused)
		return ha_fault(fault, "to continue, run pg_haops upgrade --major on that node again; to give up, " FORCE_HINT,
						"%s was the leader when automatic failover was paused, and does not lead",
						ha_members_name(&own, config->leader));
	if (ha_history_generation(&own.history) >= ha_history_generation(&config->history))
		return ha_fault(fault, "run this command on a standby that the upgrade has left untouched",
						"this node does not have an earlier version of PostgreSQL than the cluster");
	if (!ha_major_is_way_back(config, &own))
		return ha_fault(fault, "run pg_haops status for the reason, or go back on another standby",
						own.position.lsn <= config->history.entry[0].start ?
							"this node lacks WAL from before the upgrade" :
							"this node cannot be the leader");
	return !config->paused || ha_fault(fault, "run pg_haops resume first", "automatic failover is paused");
}

static void
show_loss(const HaMajor *major, const HaMember *self, bool has_leader)
{
	char last_commit[64];

	printf("Going back loses everything that was written since the upgrade");
	if (has_leader && major->leader.position.lsn >= own.position.lsn)
		printf(": up to %s of WAL", ha_moment_size(major->leader.position.lsn - own.position.lsn).text);
	puts(".");
	if (ha_pgconn_value(ha_member_target(&major->reach->contact.key, self), HA_SQL(LAST_COMMIT_SQL), last_commit,
						sizeof(last_commit), HA_FAULT_IGNORED) &&
		last_commit[0] != '\0')
		printf("The last commit that %s has is from %s.\n", self->name, last_commit);
	printf("The upgraded nodes stay readable until you run pg_haops upgrade --major there with the old programs.\n");
}

static bool
ask_own_member(HaReach *reach, const HaMember *self, const HaRequest *request, HaFault *fault)
{
	HaAnswer answer;

	return ha_reach_ask_member(reach, self, request, &answer, fault) &&
		(answer == HA_ANSWER_DONE ||
		 ha_fault(fault, "run pg_haops status; if there is no leader, " FORCE_HINT,
				  "this node cannot campaign: it hears a leader, or has no vote"));
}

static bool
await_lead(HaMajor *major, const HaMember *self, HaFault *fault)
{
	HaUs began_us = ha_clock_now().mono_us;
	HaUs election_us = ELECTION_TIMEOUTS * (HaUs) own.election_timeout_ms * HA_US_PER_MS;

	while (ha_clock_now().mono_us - began_us < (ha_role_leads(own.role) ? major->wait_us : election_us) &&
		   ha_process_pause(POLL_US))
	{
		if (ha_contact_member(&major->reach->contact, self, &own, HA_CONTACT_ONE_US, fault) && ha_status_leads(&own))
			return true;
	}
	if (ha_status_opens(&own))
		return ha_contact_tell_opening(&own, fault);
	return ha_fault(fault, "run pg_haops status; if no majority of the members is left, " FORCE_HINT,
					"this node has not become the leader");
}

bool
ha_major_go_back(HaMajor *major, const char *accepted, HaFault *fault)
{
	HaReach *reach = major->reach;
	const HaMember *self = ha_config_member(&reach->hard.config, reach->hard.id);
	const HaRequest request = {.kind = HA_REQUEST_GO_BACK, .member.id = reach->hard.id};
	bool has_leader;

	if (!ha_major_lock(major, fault) || !ha_major_open(major, fault))
		return false;
	if (self == NULL)
		return ha_fault(fault, "go back on another standby", "this node was removed from the cluster");
	has_leader = ha_major_find_leader(major, HA_FAULT_IGNORED);
	if (!ha_contact_member(&reach->contact, self, &own, HA_CONTACT_ONE_US, fault))
		return ha_fault_prefix(fault, "the server on this machine must be running: ");
	if (!check_node(has_leader ? &major->leader.config : &own.config, has_leader, fault))
		return false;
	show_loss(major, self, has_leader);
	if (major->dry_run)
		return puts("nothing was changed") >= 0;
	if (!ha_confirm_loss(own.cluster_name[0] != '\0' ? own.cluster_name : self->name, accepted, fault))
		return false;
	if (!(has_leader ?
			  ha_contact_request(&reach->contact, major->leader.term, &request, &(HaReply){0}, reach->limit_us, fault) :
			  ask_own_member(reach, self, &request, fault)) ||
		!await_lead(major, self, fault))
		return false;
	major->programs = ha_path("%s", major->local.programs);
	major->version = major->local.major;
	printf("this node leads with PostgreSQL %d, and accepts writes\n", major->version);
	major->leader = own;
	ha_major_announce(major, HA_EV_MAJOR_WENT_BACK);
	ha_major_resume_archiving(major, true);
	ha_major_tell_rest(major);
	return true;
}
