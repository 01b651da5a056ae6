/*
 * cmd_vote.c: `pg_haops vote`: gives a member a vote, or takes it away (R47).
 */
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "operate/reach.h"
#include "common/pure/quantity.h"
#include "setup/price.h"

static HaReach reach = {.timeout_s = HA_REACH_TIMEOUT_S};

static const HaOption options[] = {HA_REACH_OPTIONS(reach), {0}};

static const HaCommand command = {"vote",
								  "MEMBER on|off [OPTION]...",
								  "Grants or revokes a member's vote. A standby without a vote receives WAL,\n"
								  "but does not count for a majority and is never elected. If only the leader\n"
								  "votes, failover is manual, and the vote moves with the leadership.",
								  options,
								  false,
								  2};

static void
show_voters(const HaConfig *config)
{
	printf("voters:");
	for (HaSet rest = config->voters; rest != 0; rest &= rest - 1)
		printf(" %s", ha_config_member(config, ha_set_first(rest))->name);
	putchar('\n');
	if (ha_config_manual(config))
		puts("failover is manual: stop the leader before you run pg_haops failover --force");
	else if (ha_set_count(config->voters) == 2 && ha_config_arbiter(config) == 0)
		puts("there are only two voters: if either fails, writes stop");
	fflush(stdout);
	ha_price_tell_no_voter(config);
}

static bool
set_vote(const char *name, bool votes, HaFault *fault)
{
	static HaStatus status;
	HaRequest request = {.kind = HA_REQUEST_SET_VOTE, .member.flags = votes ? 0 : HA_MEMBER_NO_VOTE};
	const HaMember *member;
	HaReply reply;

	if (!ha_contact_leader(&reach.contact, &status, NULL, reach.limit_us, fault))
		return false;
	member = ha_reach_named(&status.config, name, fault);
	if (member == NULL)
		return false;
	request.member.id = member->id;
	if (!ha_contact_request(&reach.contact, 0, &request, &reply, reach.limit_us, fault) ||
		!ha_reach_await_vote(&reach, request.member.id, votes, &status, fault))
		return false;
	show_voters(&status.config);
	return true;
}

int
ha_cmd_vote(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaExit code;
	int operand;
	bool votes;

	if (!ha_command_read(&command, argc, argv, &operand, &code))
		return code;
	if (ha_quantity_bool(argv[operand + 1], &votes) != NULL)
		return ha_command_misuse(&command, "expected on or off, not \"%.40s\"", argv[operand + 1]);
	if (!ha_reach_open(&reach, &command, &code))
		return code;
	return ha_reach_end(&reach, &command, set_vote(argv[operand], votes, &fault), &fault);
}
