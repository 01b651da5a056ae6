/*
 * cmd_address.c: `pg_haops address`: members have new addresses.
 *
 * The members know each other's addresses by the configuration, which only a leader can change; and nobody finds a
 * leader when all addresses have changed. So a stopped member takes them into its state by itself. That decides
 * nothing: voters, terms and history stay as they are, and the next leader writes its configuration anew (R25).
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "operate/reach.h"
#include "pgtools/member_query.h"
#include "member/moved.h"
#include "member/engine/seal.h"
#include "settings/settings.h"
#include "peer/address.h"
#include "peer/resolver.h"

#define LEADER_US (3 * 1000 * HA_US_PER_MS)

static struct
{
	HaReach reach;
	HaOptionList members;
	HaOptionList addresses;
	HaOptionList peers;
} given = {.reach = {.timeout_s = HA_REACH_TIMEOUT_S}};

static const HaOption options[] =
	{HA_REACH_OPTIONS(given.reach),
	 {"member", HA_OPTION_LIST, &given.members, "NAME=ADDRESS", "the new address of a member; may be repeated"},
	 {"address", HA_OPTION_LIST, &given.addresses, "NAME=ADDRESS", "change only the PostgreSQL address"},
	 {"peer", HA_OPTION_LIST, &given.peers, "NAME=ADDRESS", "change only the peer address"},
	 {0}};

static const HaCommand command = {"address", "--data DIR --member NAME=ADDRESS [--member NAME=ADDRESS]... [OPTION]...",
								  "Changes the addresses of members, but not their ports. If the cluster has a\n"
								  "leader, run this once, on any member. Otherwise stop all members, run it on\n"
								  "each data node with all new addresses, and start them again. Witnesses learn\n"
								  "the addresses from the other members.",
								  options, false};

/* NULL with a fault. */
static HaMember *
read_move(HaConfig *config, const char *word, char host[HA_HOST_SIZE], HaFault *fault)
{
	const char *equals = strchr(word, '=');
	char name[HA_NAME_SIZE];
	uint16_t port = 1;
	const HaMember *named;

	if (equals != NULL && strlen(equals + 1) >= HA_HOST_SIZE)
	{
		ha_fault(fault, NULL, "\"%.100s\" %s", word, ha_address_error(equals + 1));
		return NULL;
	}
	if (equals == NULL || (size_t) (equals - word) >= sizeof(name) || !ha_address_split(equals + 1, host, &port) ||
		port != 1 || ha_address_is_any(host))
	{
		ha_fault(fault, "specify a host name or IP address without a port: --member n1=10.0.0.1",
				 "\"%.100s\" is not of the form NAME=ADDRESS", word);
		return NULL;
	}
	snprintf(name, sizeof(name), "%.*s", (int) (equals - word), word);
	named = ha_reach_named(config, name, fault);
	return named != NULL ? ha_config_member_mut(config, named->id) : NULL;
}

static bool
take(HaConfig *config, const HaOptionList *list, HaSet *moved, HaFault *fault)
{
	for (int i = 0; i < list->count; i++)
	{
		char host[HA_HOST_SIZE] = "";
		HaMember *member = read_move(config, list->item[i], host, fault);
		bool has_data = member != NULL && (member->flags & HA_MEMBER_DATA) != 0;

		if (member == NULL || !ha_resolver_lookup(host, &(HaHost){""}, fault))
			return false;
		if (list == &given.addresses && !has_data)
			return ha_fault(fault, "use --member", "%s is a witness, and has no PostgreSQL address", member->name);
		if (list == &given.members && has_data && strcmp(member->sql_host, member->peer_host) != 0)
			return ha_fault(fault,
							"specify which address changes: --address NAME=ADDRESS, --peer NAME=ADDRESS, or "
							"both",
							"%s has two addresses: %s for PostgreSQL, and %s for messages between members",
							member->name, member->sql_host, member->peer_host);
		*moved |= ha_set_of(member->id);
		if (list != &given.addresses)
			memcpy(member->peer_host, host, sizeof(host));
		if (list != &given.peers && has_data)
			memcpy(member->sql_host, host, sizeof(host));
	}
	return true;
}

/* Takes the given addresses into the configuration, and adds their members to the set. */
static bool
change(HaConfig *config, HaSet *moved, HaFault *fault)
{
	return take(config, &given.members, moved, fault) && take(config, &given.addresses, moved, fault) &&
		take(config, &given.peers, moved, fault) &&
		(ha_config_valid(config) || ha_fault(fault, NULL, "two members would have the same address and port"));
}

static bool
lets_in(const HaReach *reach, const HaMember *member)
{
	return ha_pgconn_value(ha_member_target(&reach->contact.key, member), HA_SQL("SELECT 1"), NULL, 0,
						   HA_FAULT_IGNORED);
}

/*
 * A member that is moved to where it is not goes on by the connections that it has opened. So all would look well,
 * until the others need to find it. One that is stopped can't be asked; the leader must be found in any case.
 */
static bool
is_found(HaReach *reach, const HaStatus *leader, const HaMember *next, HaFault *fault)
{
	const HaMember *present = ha_config_member(&leader->config, next->id);
	HaStatus there;

	if (ha_contact_member(&reach->contact, next, &there, HA_CONTACT_ONE_US, HA_FAULT_IGNORED))
		return strcmp(next->sql_host, present->sql_host) == 0 || lets_in(reach, next) || !lets_in(reach, present) ||
			ha_fault(fault,
					 "check the new address; if the server listens only on the old address, stop the server "
					 "first",
					 "PostgreSQL on %s accepts connections at the old address %s, but not at the new address %s",
					 next->name, present->sql_host, next->sql_host);
	if (next->id == leader->id)
		return ha_fault(fault, "to change the leader's address, run pg_haops switchover first",
						"%s is the leader, and does not answer at the new address %s", next->name, next->peer_host);
	return !ha_contact_member(&reach->contact, present, &there, HA_CONTACT_ONE_US, HA_FAULT_IGNORED) ||
		ha_fault(fault,
				 "check the new address; if the member listens only on the old address, stop the member "
				 "first",
				 "%s answers at the old address %s, but not at the new address %s", next->name, present->peer_host,
				 next->peer_host);
}

static bool
moves(const HaStatus *leader, const HaConfig *next, uint32_t i)
{
	return memcmp(&next->member[i], &leader->config.member[i], sizeof(HaMember)) != 0;
}

/* One request for each member. */
static bool
tell_leader(HaReach *reach, const HaStatus *leader, HaFault *fault)
{
	HaConfig next = leader->config;

	if (!change(&next, &(HaSet){0}, fault))
		return false;
	for (uint32_t i = 0; i < next.member_count; i++)
	{
		if (moves(leader, &next, i) && !is_found(reach, leader, &next.member[i], fault))
			return false;
	}
	for (uint32_t i = 0; i < next.member_count; i++)
	{
		const HaRequest request = {.kind = HA_REQUEST_SET_ADDRESS, .member = next.member[i]};
		HaReply reply;

		if (moves(leader, &next, i) &&
			!ha_contact_request(&reach->contact, 0, &request, &reply, reach->limit_us, fault))
			return false;
	}
	return true;
}

static bool
note_moves(const HaLocal *local, const HaConfig *config, HaSet moved, HaFault *fault)
{
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		const HaMember *member = &config->member[i];
		const char *host = given.addresses.count > 0 && member->sql_host[0] != '\0' ? member->sql_host :
																					  member->peer_host;

		if (ha_set_has(moved, member->id) &&
			!ha_local_note_request(local, HA_EV_OFFLINE_ADDRESS, host, member->name, fault))
			return false;
	}
	return true;
}

/* Of a stopped member. `led`: a leader has them already. */
static bool
change_state(HaReach *reach, bool led, HaFault *fault)
{
	const HaMember *self = ha_config_member(&reach->hard.config, reach->hard.id);
	HaLocal local;
	HaStore store;
	HaStoreError error;
	HaHard hard;
	HaSet moved = 0;
	bool ok;

	if (self == NULL || (self->flags & HA_MEMBER_DATA) == 0)
		return ha_fault(fault, "run this command on a data node; a witness learns new addresses from the data nodes",
						"this member is not a data node of the cluster");
	if (!ha_local_open(&local, &reach->places, fault))
		return false;
	error = ha_store_open(&store, local.state, NULL);
	if (error != HA_STORE_OK)
		return ha_local_store_fault(&local, error, fault);
	hard = store.hard;
	ok = change(&hard.config, &moved, fault) && (led || note_moves(&local, &hard.config, moved, fault)) &&
		(led || ha_moved_add(local.state, &hard, moved, fault)) &&
		(ha_seal_make(&reach->contact.key, &hard.config) ||
		 ha_fault(fault, NULL, "could not sign the cluster configuration: OpenSSL failed")) &&
		ha_settings_move_address(&local, self, ha_config_member(&hard.config, hard.id), ha_command_teller(), fault);
	if (ok)
		error = ha_store_save(&store, &hard);
	ha_store_close(&store);
	return ok && (error == HA_STORE_OK || ha_local_store_fault(&local, error, fault));
}

int
ha_cmd_address(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaStatus leader;
	HaExit code;
	bool stopped;
	bool led;
	bool ok;

	if (!ha_command_read(&command, argc, argv, NULL, &code))
		return code;
	if (given.members.count + given.addresses.count + given.peers.count == 0)
		return ha_command_misuse(&command, "specify --member, --address or --peer");
	if (!ha_reach_open(&given.reach, &command, &code))
		return code;
	led = ha_contact_leader(&given.reach.contact, &leader, NULL, LEADER_US, &fault);
	ok = !led || tell_leader(&given.reach, &leader, &fault);
	if (ok && led)
		printf("the new addresses are saved in the cluster configuration\n");
	stopped = ok && given.reach.is_local && !ha_pgdata_in_use(given.reach.local.data, &(pid_t){0});
	if (stopped)
		ok = change_state(&given.reach, led, &fault);
	if (ok && stopped)
		printf("the new addresses are saved on this member, which can now be started\n");
	if (ok && stopped && !led)
		printf("the cluster has no leader: run the same command on every other data node while its server is "
			   "stopped\n");
	else if (ok && !stopped && led)
		printf("to update listen_addresses, also run this command on each member whose address changes, while that "
			   "member is stopped\n");
	else if (ok && !led)
		ok = ha_fault(&fault, "stop all members, and run this command on each data node",
					  "cannot change addresses on a running member while the cluster has no leader");
	ha_reach_close(&given.reach);
	return ok ? HA_EXIT_OK : ha_command_fail(&command, &fault);
}
