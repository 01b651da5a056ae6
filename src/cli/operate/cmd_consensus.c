/*
 * cmd_consensus.c: `pg_haops consensus`: adds etcd as the arbiter of a running cluster, or removes it.
 */
#include "cli/commands.h"
#include "etcd/options.h"
#include "operate/change.h"
#include "common/clock.h"
#include "common/path.h"
#include "common/process.h"
#include "etcd/store.h"
#include "pgtools/member_query.h"

#define AGAIN_US (100 * HA_US_PER_MS)

static HaReach reach = {.timeout_s = HA_REACH_TIMEOUT_S, .needs_sql = true};
static HaEtcdOptions given;
static HaEtcdOptions present; /* the leader's settings */
static bool force;
static HaStatus leader;

static const HaOption options[] = {HA_REACH_OPTIONS(reach),
								   {"force", HA_OPTION_FLAG, &force, NULL,
									"with builtin: even if only two voters remain"},
								   HA_ETCD_OPTIONS_AND_END(given)};

static const HaCommand command = {"consensus",
								  "etcd|builtin [OPTION]...",
								  "Makes an existing etcd the arbiter, or returns to a plain majority. No server\n"
								  "restarts. Files named in options must have the same path on every server.\n"
								  "Without --etcd, the current settings are used; run the command that way to\n"
								  "return the vote to an etcd that was restored from a backup.",
								  options,
								  false,
								  1};

static bool
ask_leader(HaFault *fault)
{
	return ha_contact_leader(&reach.contact, &leader, NULL, reach.limit_us, fault);
}

static bool
request(HaRequestKind kind, const HaMember *member, HaFault *fault)
{
	HaReply reply;

	return ha_contact_request(&reach.contact, 0, &(HaRequest){.kind = kind, .member = *member}, &reply, reach.limit_us,
							  fault) &&
		ask_leader(fault);
}

static bool
read_present(HaFault *fault)
{
	static HaPath value[HA_ETCD_OPTION_COUNT];

	for (int i = 0; i < HA_ETCD_OPTION_COUNT; i++)
	{
		if (!ha_pgconn_value(ha_member_target(&reach.contact.key, ha_config_member(&leader.config, leader.id)),
							 HA_SQL("SELECT current_setting($1)", ha_etcd_option_names[i].setting), value[i].text,
							 sizeof(value[i].text), fault))
			return false;
		present.value[i] = value[i].text[0] != '\0' ? value[i].text : NULL;
	}
	return true;
}

static bool
drop_arbiter(const HaEtcdOptions *where, HaFault *fault)
{
	static HaEtcd etcd;
	const HaMember *member = ha_config_arbiter_member(&leader.config);
	HaUuid incarnation;
	HaFault left;

	if (member == NULL)
		return true;
	incarnation = member->incarnation;
	if (!request(HA_REQUEST_DROP_MEMBER, member, fault))
	{
		snprintf(fault->hint, sizeof(fault->hint),
				 "start the servers that are down, or remove them with pg_haops leave --member");
		return ha_fault_prefix(fault, "could not remove etcd: ");
	}
	/* The old login may no longer work. */
	if (!(ha_etcd_open(&etcd, where, &left) && ha_etcd_store_remove(&etcd, &incarnation, &left)) &&
		!(ha_etcd_open(&etcd, &given, HA_FAULT_IGNORED) && ha_etcd_store_remove(&etcd, &incarnation, &left)))
	{
		ha_fault_prefix(&left, "unused keys may be left in etcd: ");
		ha_command_warn(&left);
	}
	return true;
}

/* ---- To etcd ---- */

/* `arbiter`: each server must be able to use it; 0 = each member only has to answer. */
static bool
check_members(HaSet arbiter, HaFault *fault)
{
	static HaStatus own;

	for (const HaMember *member = leader.config.member; member < leader.config.member + leader.config.member_count;
		 member++)
	{
		if (ha_member_is_arbiter(member))
			continue;
		if (strcmp(member->name, HA_ETCD_MEMBER) == 0)
			return ha_fault(fault, "replace that member with a member of another name",
							"a member has the reserved name " HA_ETCD_MEMBER);
		if (!ha_contact_member(&reach.contact, member, &own, HA_CONTACT_ONE_US, fault))
			return ha_fault(fault, "start that member, or remove it with pg_haops leave --member", "%s does not answer",
							member->name);
		if ((arbiter & ~own.reaches) != 0)
			return ha_fault(fault,
							"check that every server can connect to etcd, and has the files named in the options",
							"%s cannot use etcd: %s", member->name,
							own.etcd_problem[0] != '\0' ? own.etcd_problem : "no answer yet");
	}
	return true;
}

static bool
await_members(HaFault *fault)
{
	HaUs until_us = ha_clock_boot_us() + reach.limit_us;

	while (!check_members(ha_config_arbiter(&leader.config), fault))
		if (ha_clock_boot_us() >= until_us || !ha_process_pause(AGAIN_US))
			return false;
	return true;
}

/* Without a vote at first: with one, a server that cannot use etcd could no longer be elected. */
static bool
add_arbiter(HaEtcd *etcd, HaFault *fault)
{
	HaMember member;

	if (!ha_etcd_new_member(&member, fault))
		return false;
	member.flags |= HA_MEMBER_NO_VOTE;
	if (!request(HA_REQUEST_ADD_MEMBER, &member, fault))
		return false;
	member.id = ha_set_first(ha_config_arbiter(&leader.config));
	member.flags = 0;
	if (member.id == 0)
		return ha_fault(fault, "try again", "the cluster's membership changed while etcd was being added");
	if (ha_etcd_store_create(etcd, &leader, fault) && await_members(fault))
		return request(HA_REQUEST_SET_VOTE, &member, fault) &&
			ha_reach_await_vote(&reach, member.id, true, &leader, fault);
	ha_process_clear_interrupt();
	(void) drop_arbiter(&given, HA_FAULT_IGNORED);
	return ha_fault_prefix(fault, "could not make etcd a voter: ");
}

static void
tell_next_steps(void)
{
	puts("etcd is the arbiter: writes need etcd and one server, or all servers");
	for (const HaMember *member = leader.config.member; member < leader.config.member + leader.config.member_count;
		 member++)
	{
		if ((member->flags & (HA_MEMBER_DATA | HA_MEMBER_ARBITER)) == 0)
			printf("the witness is no longer needed: pg_haops leave --member %s\n", member->name);
		else if (!ha_set_has(ha_config_wanted_voters(&leader.config), member->id))
			printf("%s cannot be elected without a vote: pg_haops vote %s on\n", member->name, member->name);
	}
}

/* Always a new incarnation: this may be another etcd, a copy, or a restore that nobody has noticed yet. */
static bool
use_etcd(HaFault *fault)
{
	static HaChange change = {&reach, &leader};
	static char wanted[HA_LEDGER_SIZE];
	static char before[HA_LEDGER_SIZE];
	static HaEtcd etcd;
	bool keeps = given.value[HA_ETCD_ENDPOINTS] == NULL;

	if (!check_members(0, fault) || !read_present(fault))
		return false;
	for (int i = 0; i < HA_ETCD_OPTION_COUNT; i++)
		given.value[i] = given.value[i] == NULL && keeps ? present.value[i] : given.value[i];
	(void) ha_etcd_options_settle(&given);
	if (!ha_etcd_options_open(&etcd, &given, leader.cluster_name, fault) ||
		!ha_etcd_options_changes(&given, wanted, fault) || !ha_etcd_options_changes(&present, before, fault) ||
		!ha_etcd_store_check(&etcd, &leader.cluster, fault))
		return false;
	if (!(ha_change_read(&change, fault) && drop_arbiter(&present, fault) &&
		  (strcmp(wanted, before) == 0 || ha_change_apply(&change, wanted, fault)) && add_arbiter(&etcd, fault)))
		return false;
	tell_next_steps();
	return true;
}

/* ---- Back ---- */

static bool
use_builtin(HaFault *fault)
{
	HaSet arbiter = ha_config_arbiter(&leader.config);

	if ((arbiter & leader.config.voters) != 0 && ha_set_count(leader.config.voters & ~arbiter) == 2 && !force)
		return ha_fault(fault, "add a witness or a third node first, or specify --force",
						"only two voters would remain: if either fails, writes stop");
	if (arbiter != 0 && !(read_present(fault) && drop_arbiter(&present, fault)))
		return false;
	puts("writes need a majority of the voters; etcd is not used");
	return true;
}

int
ha_cmd_consensus(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaExit code;
	int operand;
	bool to_etcd;

	if (!ha_command_read(&command, argc, argv, &operand, &code))
		return code;
	to_etcd = strcmp(argv[operand], "etcd") == 0;
	if (!to_etcd && strcmp(argv[operand], "builtin") != 0)
		return ha_command_misuse(&command, "expected etcd or builtin, not \"%.40s\"", argv[operand]);
	if (ha_etcd_options_settle(&given) && !to_etcd)
		return ha_command_misuse(&command, "etcd options cannot be used with builtin");
	if (!ha_reach_open(&reach, &command, &code))
		return code;
	ha_process_catch_signals();
	return ha_reach_end(&reach, &command, ask_leader(&fault) && (to_etcd ? use_etcd : use_builtin)(&fault), &fault);
}
