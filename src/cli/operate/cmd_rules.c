/*
 * cmd_rules.c: `pg_haops sync`, `tag` and `priority`: for whom commits wait, and who is preferred as the leader.
 */
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "operate/reach.h"
#include "common/clock.h"
#include "common/process.h"
#include "setup/price.h"
#include "status/pure/members.h"

#define AGAIN_US (50 * HA_US_PER_MS)
#define PRIORITY_MAX 1000

static HaReach reach = {.timeout_s = HA_REACH_TIMEOUT_S};
static long least;

static const HaOption sync_options[] = {HA_REACH_OPTIONS(reach),
										{"at-least", HA_OPTION_NUMBER, &least, "N",
										 "stop writes with fewer standbys than this (0)", 0, HA_MEMBERS_MAX - 1},
										{0}};

static const HaOption priority_options[] = {HA_REACH_OPTIONS(reach), {0}};

static const HaCommand sync_command = {"sync",
									   "auto|K [--at-least N] [OPTION]...",
									   "Makes commits wait for K standbys, or for all available ones if there are\n"
									   "fewer. 0 means asynchronous replication. auto, the default, waits for as\n"
									   "many voting standbys as the cluster tolerates failures, except where\n"
									   "synchronous_commit is off or local.",
									   sync_options,
									   false,
									   1};

static const HaCommand priority_command =
	{"priority",
	 "MEMBER N [OPTION]...",
	 "Among standbys with equally complete WAL, the highest priority is elected.\n"
	 "The default is 100. A member with priority 0 never leads.",
	 priority_options,
	 false,
	 2};

static const HaCommand tag_command = {"tag",
									  "MEMBER never-synchronous|clone-from|none [OPTION]...",
									  "never-synchronous: commits do not wait for this standby, unless pg_haops sync\n"
									  "--at-least would otherwise stop writes.\n"
									  "clone-from: join and reinit copy this standby instead of the leader.\n"
									  "none: removes both tags.",
									  priority_options,
									  false,
									  2};

/* The rule that follows from the numbers is a change of its own. Until then a failover goes by the old one. */
static bool
await_rule(const HaRequest *request, HaStatus *status, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + reach.limit_us;

	while (ha_contact_leader(&reach.contact, status, NULL, reach.limit_us, fault))
	{
		if (ha_status_has_rule(status, request))
			return true;
		if (ha_clock_now().mono_us >= until_us || !ha_process_pause(AGAIN_US))
			return ha_fault(fault,
							"wait for the standbys to catch up, or lower the numbers; until then, writes may wait "
							"and a failover uses the old rule",
							"the new synchronous rule is stored, but not in effect yet: too few members have the "
							"current WAL");
	}
	return false;
}

static bool
has_enough(long wanted, HaStatus *status, HaFault *fault)
{
	HaSet tagged;
	int standbys = 0;

	if (wanted == 0)
		return true;
	if (!ha_contact_leader(&reach.contact, status, NULL, reach.limit_us, fault))
		return false;
	for (const HaMember *member = status->config.member; member < status->config.member + status->config.member_count;
		 member++)
		standbys += member->id != status->id && (member->flags & HA_MEMBER_DATA) &&
			(!(member->flags & HA_MEMBER_NO_VOTE) || (ha_config_manual(&status->config) && wanted != HA_SYNC_AUTO)) &&
			!ha_members_row(status, member).delayed;
	if (least > standbys)
		return ha_fault(fault,
						"lower --at-least, or add a standby; delayed standbys do not count, nor do standbys "
						"without a vote, except with sync K and manual failover",
						"there are fewer than %ld standbys: all writes would stop", least);
	tagged = ha_config_never_sync(&status->config);
	return tagged == 0 || least > 0 ||
		ha_set_count(ha_config_data(&status->config) & ~tagged & ~ha_set_of(status->id)) > 0 ||
		ha_fault(fault, "remove the tag from a standby with pg_haops tag NAME none",
				 "all standbys have the tag never-synchronous: no standby could take over");
}

static void
tell_mode(const HaConfig *config)
{
	if (config->k_wanted == 0 && config->is_auto)
		printf("commits do not wait, because no standby has a vote; they will as soon as one has\n");
	else if (config->k_wanted == 0)
		printf("commits do not wait for a standby\n");
	else if (config->k_min == 0)
		printf("commits wait for %u of the standbys, or for all available standbys if there are fewer\n",
			   config->k_wanted);
	else
		printf("commits wait for %u of the standbys; writes stop if fewer than %u are available\n", config->k_wanted,
			   config->k_min);
	if (config->k_wanted > config->k_min && ha_config_never_sync(config) != 0)
		printf("standbys with the tag never-synchronous are not counted\n");
	if (config->is_auto && config->k_wanted > 0)
		puts(HA_PRICE_EXCEPTION);
}

int
ha_cmd_sync(int argc, char **argv)
{
	static HaStatus status;
	HaRequest request = {.kind = HA_REQUEST_SET_SYNC};
	HaFault fault = {.text = ""};
	HaReply reply;
	HaExit code;
	long wanted;
	int operand;
	bool ok;

	if (!ha_command_read(&sync_command, argc, argv, &operand, &code))
		return code;
	if (!ha_command_sync_mode(&sync_command, "number of standbys", argv[operand], &wanted))
		return HA_EXIT_USAGE;
	request.is_auto = wanted == HA_SYNC_AUTO;
	if (least > wanted && !request.is_auto)
		return ha_command_misuse(&sync_command, "--at-least cannot be greater than K");
	if (!ha_reach_open(&reach, &sync_command, &code))
		return code;
	if (!request.is_auto)
		request.k_wanted = (uint32_t) wanted;
	request.k_min = (uint32_t) least;
	ok = has_enough(wanted, &status, &fault) &&
		ha_contact_request(&reach.contact, 0, &request, &reply, reach.limit_us, &fault) &&
		await_rule(&request, &status, &fault);
	ha_reach_close(&reach);
	if (!ok)
		return ha_command_fail(&sync_command, &fault);
	tell_mode(&status.config);
	return HA_EXIT_OK;
}

static bool
set_priority(const char *name, long priority, HaFault *fault)
{
	static HaStatus status;
	HaRequest request = {.kind = HA_REQUEST_SET_PRIORITY, .member.priority = (uint32_t) priority};
	const HaMember *member;
	HaReply reply;

	if (!ha_contact_leader(&reach.contact, &status, NULL, reach.limit_us, fault) ||
		(member = ha_reach_named(&status.config, name, fault)) == NULL)
		return false;
	if ((member->flags & HA_MEMBER_DATA) == 0)
		return ha_fault(fault, NULL, "%s is a witness, and never leads", name);
	request.member.id = member->id;
	if (!ha_contact_request(&reach.contact, 0, &request, &reply, reach.limit_us, fault))
		return false;
	printf("%s has priority %ld%s\n", name, priority,
		   priority > 0				   ? "" :
			   member->id == status.id ? ", and leads until the next switchover" :
										 ", and never leads");
	return true;
}

int
ha_cmd_priority(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaExit code;
	long priority;
	int operand;

	if (!ha_command_read(&priority_command, argc, argv, &operand, &code))
		return code;
	if (!ha_command_number(&priority_command, "priority", argv[operand + 1], 0, PRIORITY_MAX, &priority))
		return HA_EXIT_USAGE;
	if (!ha_reach_open(&reach, &priority_command, &code))
		return code;
	return ha_reach_end(&reach, &priority_command, set_priority(argv[operand], priority, &fault), &fault);
}

/* The automatic mode waits for fewer standbys when fewer are willing, but a failover needs one. */
[[nodiscard]] static bool
can_spare(const HaConfig *config, const HaMember *member, HaFault *fault)
{
	HaSet willing = ha_config_sync_candidates(config) & ~ha_config_never_sync(config) & ~ha_set_of(member->id);
	uint32_t needed = config->k_wanted;

	if (config->is_auto && needed > 0)
		needed = 1;
	if (needed == 0 || ha_set_count(willing) > (int) needed)
		return true;
	return ha_fault(fault, "lower the number with pg_haops sync first",
					"commits must wait for %u of the standbys, and too few would remain", needed);
}

static bool
set_tag(const char *name, uint32_t tags, HaFault *fault)
{
	static HaStatus status;
	HaRequest request = {.kind = HA_REQUEST_SET_TAGS};
	const HaConfig *config = &status.config;
	const HaMember *member;
	HaReply reply;

	if (!ha_contact_leader(&reach.contact, &status, NULL, reach.limit_us, fault) ||
		(member = ha_reach_named(config, name, fault)) == NULL)
		return false;
	if ((member->flags & HA_MEMBER_DATA) == 0)
		return ha_fault(fault, NULL, "%s is a witness, and tags apply only to nodes", name);
	if (tags == HA_MEMBER_NEVER_SYNC && !can_spare(config, member, fault))
		return false;
	request.member.id = member->id;
	request.member.flags = tags != 0 ? tags | (member->flags & HA_MEMBER_TAGS) : 0;
	if (!ha_contact_request(&reach.contact, 0, &request, &reply, reach.limit_us, fault))
		return false;
	printf(tags == HA_MEMBER_NEVER_SYNC ? "commits do not wait for %s\n" :
			   tags != 0				? "new copies are taken from %s while it is a standby\n" :
										  "%s has no tag\n",
		   name);
	return true;
}

int
ha_cmd_tag(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaExit code;
	int operand;
	uint32_t tag;

	if (!ha_command_read(&tag_command, argc, argv, &operand, &code))
		return code;
	tag = strcmp(argv[operand + 1], "never-synchronous") == 0 ? HA_MEMBER_NEVER_SYNC :
		strcmp(argv[operand + 1], "clone-from") == 0		  ? HA_MEMBER_CLONE_FROM :
																0;
	if (tag == 0 && strcmp(argv[operand + 1], "none") != 0)
		return ha_command_misuse(&tag_command,
								 "the tag must be never-synchronous, clone-from or none; to keep a member from "
								 "becoming the leader, set its priority to 0");
	if (!ha_reach_open(&reach, &tag_command, &code))
		return code;
	return ha_reach_end(&reach, &tag_command, set_tag(argv[operand], tag, &fault), &fault);
}
