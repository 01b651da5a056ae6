/*
 * cmd_failover.c: `pg_haops failover --force`: a survivor leads after the majority was lost for good (R42).
 *
 * The command says what may be lost, and has the user type the cluster's name, before operate/failover.h acts.
 */
#include <inttypes.h>
#include <stdio.h>

#include "cli/commands.h"
#include "cli/status/status_view.h"
#include "operate/confirm.h"
#include "operate/failover.h"
#include "status/pure/members.h"

static struct
{
	HaReach reach;
	const char *accept;
	bool force;
} given = {.reach = {.timeout_s = 60}};

static const HaOption options[] =
	{{"force", HA_OPTION_FLAG, &given.force, NULL, "required: promote without a majority"},
	 {"data", HA_OPTION_TEXT, &given.reach.places.data, "DIR", "data directory of the member to promote"},
	 {"yes-i-accept-loss", HA_OPTION_TEXT, &given.accept, "CLUSTER",
	  "the cluster's name, to skip the confirmation prompt"},
	 {"config", HA_OPTION_TEXT, &given.reach.places.config, "DIR",
	  "where postgresql.conf is, when not in the data\n"
	  "directory"},
	 {"programs", HA_OPTION_TEXT, &given.reach.places.programs, "DIR", "directory of PostgreSQL's programs"},
	 {"timeout", HA_OPTION_NUMBER, &given.reach.timeout_s, "SECONDS", "how long to wait for the promotion (60)", 1,
	  3600},
	 {0}};

static const HaCommand command = {"failover", "--force --data DIR [OPTION]...",
								  "Makes the member on this machine the leader without a majority. Use it when the\n"
								  "other members are permanently lost, or when the leader is lost and status\n"
								  "reports that there is no automatic failover.\n"
								  "Commits that this member did not receive are lost. If the old leader is only\n"
								  "cut off, both accept writes until it learns of the new leader. Until the others\n"
								  "have rejoined, do not start them while this member is down or cut off: anything\n"
								  "they commit then is lost.",
								  options, false};

/* Who else is there, and what each was last known to hold. */
static void
show_loss(const HaStatus *self)
{
	const HaSummary *barred = ha_readiness_least_loss(self, ha_set_of(self->id));
	char amount[32];

	printf("This member, %s, holds WAL up to " HA_LSN_FORMAT " of term %" PRIu64 ".\n", ha_members_name(self, self->id),
		   HA_LSN_ARGS(self->position.lsn), self->position.wal_term);
	for (uint32_t i = 0; i < self->config.member_count; i++)
	{
		const HaMember *member = &self->config.member[i];
		const HaSummary *summary = ha_status_summary(self, member->id);

		if (member->id == self->id)
			continue;
		if ((member->flags & HA_MEMBER_DATA) == 0)
			printf("  %-16s witness, no data\n", member->name);
		else if (summary == NULL || summary->position.lsn == 0)
			printf("  %-16s WAL position unknown\n", member->name);
		else if (ha_position_compare(summary->position, self->position) > 0)
			printf("  %-16s had MORE WAL at the last contact: up to " HA_LSN_FORMAT " of term %" PRIu64 "\n",
				   member->name, HA_LSN_ARGS(summary->position.lsn), summary->position.wal_term);
		else
			printf("  %-16s had no more WAL than this member at the last contact\n", member->name);
	}
	if (self->pg.blocks & HA_BLOCK_OTHER_GENERATION)
		printf("This member has another major version than the last leader: everything written since is lost.\n");
	else if (self->config.rule.sync && self->config.rule.k > 0)
		printf("Commits waited for %u of the standbys: this member may lack commits that were acknowledged.\n",
			   self->config.rule.k);
	else
		printf("Commits did not wait for a standby: this member may lack commits that were acknowledged.\n");
	if (barred != NULL && barred->missing_bytes != 0)
	{
		ha_status_bytes_text((int64_t) barred->missing_bytes, amount);
		printf("At least %s of WAL with acknowledged commits will be lost. To lose none, start the last leader "
			   "instead.\n",
			   amount);
	}
	printf("A publisher does not send lost rows again: if this cluster has subscriptions, copy their tables again.\n");
	if (self->config.k_min > 0)
		printf("This member will accept writes without a standby. To require standbys again, run SELECT "
			   "haops.set_sync(%d, %u) afterwards.\n",
			   ha_config_sync_mode(&self->config), self->config.k_min);
	if (self->config.paused && self->config.leader != self->id)
		printf("Automatic failover is paused: if %s is only cut off, it continues to acknowledge commits.\n"
			   "Make sure that its server is stopped.\n",
			   ha_members_name(self, self->config.leader));
	if (!ha_set_has(ha_config_wanted_voters(&self->config), self->id))
		printf("This member has no vote: if %s is only cut off, it continues to acknowledge commits.\n"
			   "Make sure that the voters are stopped, and do not start automatically.\n",
			   ha_members_name(self, self->config.leader));
	printf("Anything that other members committed after the last contact is also lost.\n"
		   "Afterwards this member is the only voter. The others must be rewound or cloned%s.\n",
		   ha_config_manual(&self->config) ? "" :
											 ",\n"
											 "and vote again when they follow this member");
}

[[nodiscard]] static bool
force(HaFault *fault)
{
	static HaFailover failover;
	HaTerm term;

	if (!ha_failover_prepare(&given.reach, &failover, fault))
		return false;
	show_loss(&failover.status);
	if (!ha_confirm_loss(failover.cluster, given.accept, fault) ||
		!ha_failover_force(&given.reach, &failover, &term, fault))
		return false;
	printf("%s leads, in term %" PRIu64 "\n", failover.self->name, term);
	printf("Until the other members have rejoined, do not start them while this member is down or cut off:\n"
		   "they could elect another leader, whose commits are lost when this member returns.\n");
	return true;
}

int
ha_cmd_failover(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaExit code;

	if (!ha_command_read(&command, argc, argv, NULL, &code))
		return code;
	if (!given.force)
		return ha_command_misuse(
			&command,
			"a manual failover can lose commits, and requires --force; to change the leader safely, use "
			"pg_haops switchover");
	if (!ha_reach_open(&given.reach, &command, &code))
		return code;
	return ha_reach_end(&given.reach, &command, force(&fault), &fault);
}
