/*
 * cmd_join.c: `pg_haops join` and `replace`: another data node, by a copy of the leader or an adopted standby.
 *
 * The order: everything that can be looked at is looked at; the leader adds the member as a learner, so that it makes
 * the slot that the copy needs; the copy; the files of the state. What fails after the leader has added the member
 * takes it out again. A member that is replaced goes last, unless its name or address is needed.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/launch.h"
#include "cli/leave.h"
#include "cli/machine.h"
#include "cli/newcomer.h"
#include "cli/vacate.h"
#include "drive/bring.h"
#include "drive/clone_source.h"
#include "drive/places.h"
#include "drive/repository.h"
#include "drive/settings.h"
#include "drive/setup.h"
#include "drive/suitable.h"
#include "io/files.h"
#include "io/mac.h"
#include "io/process.h"

#define CLUSTER_US (30 * 1000 * HA_US_PER_MS)
#define START_US (300 * 1000 * HA_US_PER_MS)
#define SLOT_US (30 * 1000 * HA_US_PER_MS)
#define PRIORITY 100
#define PORT_OF_THE_LEADER 1 /* --address names none; nobody's PostgreSQL listens on port 1 */

static struct
{
	HaLocalPlaces places;
	const char *name;
	const char *dead; /* who is replaced */
	const char *through;
	const char *address;
	const char *peer;
	const char *web;
	const char *network;
	const char *log;
	const char *wal;
	long priority;
	bool adopt;
	bool replace;
	bool start;
	HaOptionList settings;
	HaOptionList mappings;
} given = {.priority = -1};

static const HaOption options[] = {
	{"data", HA_OPTION_TEXT, &given.places.data, "DIR",
	 "data directory: missing or empty, or with --adopt a\nstandby's; default: this machine's server", 0, 0},
	{"name", HA_OPTION_TEXT, &given.name, "NAME", "the member's name: up to 31 letters, digits, - or _", 0, 0},
	{"key", HA_OPTION_TEXT, &given.places.key, "FILE", "the cluster's key file; copied into the state directory", 0, 0},
	{"through", HA_OPTION_TEXT, &given.through, "HOST:PORT", "peer address of any member", 0, 0},
	{"address", HA_OPTION_TEXT, &given.address, "HOST[:PORT]",
	 "numeric address of its PostgreSQL for clients and members;\ndefault port: the leader's", 0, 0},
	{"peer", HA_OPTION_TEXT, &given.peer, "HOST:PORT", "numeric address for messages between members", 0, 0},
	{"web", HA_OPTION_TEXT, &given.web, "HOST:PORT", "numeric address for health checks and metrics", 0, 0},
	{"adopt", HA_OPTION_FLAG, &given.adopt, NULL, "the directory is a stopped standby of this cluster's system", 0, 0},
	{"replace", HA_OPTION_FLAG, &given.replace, NULL,
	 "another server is there: stop it, and keep its\ndirectory as DIR.before-join", 0, 0},
	{"priority", HA_OPTION_NUMBER, &given.priority, "N", "preference as a leader, higher first; 0 = never (100)", 0,
	 1000},
	{"set", HA_OPTION_LIST, &given.settings, "NAME=VALUE", "a setting for postgresql.conf; can be repeated", 0, 0},
	{"tablespace-mapping", HA_OPTION_LIST, &given.mappings, "OLD=NEW", "new place of a tablespace; can be repeated", 0,
	 0},
	{"wal-directory", HA_OPTION_TEXT, &given.wal, "DIR", "place of pg_wal: missing or empty", 0, 0},
	{"network", HA_OPTION_TEXT, &given.network, "CIDR",
	 "network of the members, as in pg_hba.conf;\ndefault: as in the copied file, or all", 0, 0},
	{"start", HA_OPTION_FLAG, &given.start, NULL, "start the server, and wait until it follows and votes", 0, 0},
	{"log", HA_OPTION_TEXT, &given.log, "FILE", "with --start: log file of the server", 0, 0},
	{"config", HA_OPTION_TEXT, &given.places.config, "DIR", "directory of postgresql.conf, if not the data directory",
	 0, 0},
	{"programs", HA_OPTION_TEXT, &given.places.programs, "DIR", "directory of PostgreSQL's programs", 0, 0},
	{NULL, HA_OPTION_FLAG, NULL, NULL, NULL, 0, 0}};

static HaCommand command =
	{"join", "--name NAME --key FILE --through HOST:PORT --address HOST[:PORT] --peer HOST:PORT [OPTION]...",
	 "Adds a data node to a cluster: copies the leader with pg_basebackup, or adopts a stopped standby.\n"
	 "If this fails, the member is removed from the cluster and the copy is deleted.",
	 options, false};

static const HaCommand replace_command =
	{"replace",
	 "MEMBER --key FILE --through HOST:PORT --address HOST[:PORT] --peer HOST:PORT [OPTION]...",
	 "Run on a new machine: joins and starts it in the place of a member that is lost for good, removes that\n"
	 "one, and changes the cluster's key. Name and priority are the lost member's unless you give others.",
	 options,
	 false,
	 1};

typedef struct Join
{
	HaLocal local;
	HaLocalPlaces places;
	HaSettingsWishes wishes;
	HaMember member;
	HaMember dead; /* id 0 = none */
	bool dead_dropped;
	HaContact contact;
	HaStatus leader; /* before; then after the member was added */
	HaControl control;
	HaShown shown; /* the leader's configuration */
	HaVacated vacated;
	bool added;
	char cluster[HA_NAME_SIZE]; /* its name */
	char does[8];				/* the answer to HA_SETTINGS_DOES_SQL */
	HaClone copy;				/* the one that was made */
	bool existed;				/* the directory, empty, before it */
	bool copied;
} Join;

/* ---- What was given ---- */

static const char *
misuse(void)
{
	if (given.name == NULL || given.places.key == NULL || given.through == NULL || given.address == NULL ||
		given.peer == NULL)
		return given.dead != NULL ? "--key, --through, --address and --peer are needed" :
									"--name, --key, --through, --address and --peer are needed";
	if (given.adopt && (given.replace || given.wal != NULL))
		return "--adopt keeps the data as it lies: it goes without --replace and --wal-directory";
	return given.wal != NULL && given.wal[0] != '/' ? "--wal-directory takes an absolute path" : NULL;
}

static bool
read_given(Join *join, HaExit *code)
{
	HaFault fault = {.text = ""};
	HaMember *member = &join->member;
	char host[HA_HOST_SIZE];
	uint16_t port;

	*code = HA_EXIT_USAGE;
	if (misuse() != NULL)
	{
		ha_command_misuse(&command, "%s", misuse());
		return false;
	}
	if (!ha_name_valid(given.name))
	{
		ha_command_misuse(&command,
						  "\"%.40s\" is not a valid name: use 1 to 31 letters, digits, - or _, and do not begin with -",
						  given.name);
		return false;
	}
	if (!ha_reach_address(&command, "through", given.through, 0, host, &port) ||
		!ha_reach_address(&command, "peer", given.peer, 0, member->peer_host, &member->peer_port) ||
		!ha_reach_address(&command, "address", given.address, PORT_OF_THE_LEADER, member->sql_host, &member->sql_port))
		return false;
	ha_contact_add(&join->contact, host, port);
	if (given.web != NULL && !ha_reach_address(&command, "web", given.web, 0, host, &port))
		return false;
	join->wishes.web = given.web != NULL ? given.web : "";
	for (int i = 0; i < given.settings.count; i++)
	{
		if (!ha_settings_valid(given.settings.item[i], &fault))
		{
			ha_command_misuse(&command, "--set: %s; %s", fault.text, fault.hint);
			return false;
		}
		join->wishes.setting[join->wishes.setting_count++] = given.settings.item[i];
	}
	member->flags = HA_MEMBER_DATA;
	snprintf(member->name, sizeof(member->name), "%s", given.name);
	join->wishes.network = given.network;
	return ha_reach_locate(&given.places, &command, code);
}

/* ---- Before anything is changed ---- */

static bool
check_config(Join *join, HaFault *fault)
{
	const HaMember *leader = ha_config_member(&join->leader.config, join->leader.id);
	HaMember *member = &join->member;

	if (leader == NULL)
		return ha_fault(fault, NULL, "the leader is not in its own configuration");
	if (member->sql_port == PORT_OF_THE_LEADER)
		member->sql_port = leader->sql_port;
	memcpy(join->wishes.sql_host, member->sql_host, sizeof(join->wishes.sql_host));
	join->wishes.sql_port = member->sql_port;
	if (given.dead != NULL && !ha_newcomer_replaces(&join->contact, &join->leader, given.dead, &join->dead, fault))
		return false;
	member->priority = given.priority >= 0 ? (uint32_t) given.priority :
		given.dead != NULL				   ? join->dead.priority :
											 PRIORITY;
	member->flags |= join->dead.flags;
	return ha_newcomer_is_unique(&join->leader.config, member, join->dead.id, fault);
}

static HaClone
clone_job(Join *join)
{
	HaClone clone = {
		.programs = join->local.programs,
		.major = join->local.major,
		.target = join->local.data,
		.member = join->member.name,
		.receiver = {join->leader.term, join->member.incarnation, true},
		.leader = ha_config_member(&join->leader.config, join->leader.id),
		.key = &join->contact.key,
		.contact = &join->contact,
		.mapping_count = given.mappings.count,
		.wal = given.wal != NULL && strcmp(given.wal, ha_path("%s/pg_wal", join->local.data).text) != 0 ? given.wal :
																										  NULL,
		.teller = ha_command_teller(),
	};

	memcpy(clone.mapping, given.mappings.item, sizeof(given.mappings.item));
	return clone;
}

/* Nothing is stopped or moved for a cluster that can't be reached, or that refuses the name. */
static bool
look(Join *join, HaFault *fault)
{
	HaClone clone;

	if (!ha_reach_become_with_key(&given.places, &join->contact.key, fault))
		return false;
	join->places = given.places;
	join->places.key = NULL; /* where the server will look for it */
	if (given.adopt ? !ha_local_open_plain(&join->local, &join->places, fault) :
					  !given.replace && !ha_vacate_open(&join->local, &join->places, fault))
		return false;
	if (!ha_contact_leader(&join->contact, &join->leader, NULL, CLUSTER_US, fault) || !check_config(join, fault) ||
		!ha_reach_can_listen(&join->member, &join->wishes, given.start, fault) ||
		!ha_settings_try_wishes(given.places.programs, &join->wishes, fault))
		return false;
	clone = clone_job(join);
	if (!ha_clone_cluster_name(&clone, join->cluster, fault) || !ha_suitable_locales(&clone, fault))
		return false;
	if (join->cluster[0] != '\0')
		join->wishes.cluster = join->cluster;
	if (given.adopt)
		return ha_newcomer_can_be_adopted(&join->local, &join->leader, clone.key, join->member.priority > 0,
										  &join->control, fault) &&
			ha_bring_ask(clone.key, clone.leader, HA_SETTINGS_DOES_SQL, join->does, sizeof(join->does), fault);
	if (!ha_bring_check(&join->places, fault) || !ha_bring_read(clone.key, clone.leader, false, &join->shown, fault) ||
		(given.replace &&
		 !(ha_vacate(&join->vacated, &join->places, given.wal != NULL, fault) &&
		   ha_local_open_new(&join->local, &join->places, fault))))
		return false;
	if (join->shown.issuer[0] != '\0')
		ha_command_say("the leader has a certificate of an authority: give this member one, by ALTER SYSTEM");
	clone = clone_job(join);
	return ha_clone_list_tablespaces(&clone, fault) && ha_clone_check(&clone, fault) &&
		ha_suitable_settings(&clone, &join->wishes, fault);
}

/* ---- The cluster ---- */

static bool
ask_to_add(Join *join, HaFault *fault)
{
	HaRequest request = {.kind = HA_REQUEST_ADD_MEMBER};
	HaReply reply;
	HaTerm term = join->leader.term;

	if (given.dead != NULL && ha_newcomer_clashes(&join->member, &join->dead, &(HaFault){0}))
	{
		join->dead_dropped = ha_leave_drop(&join->contact, &join->dead, CLUSTER_US, fault);
		if (!join->dead_dropped)
		{
			snprintf(fault->hint, sizeof(fault->hint), "with another --name and other addresses it is removed last");
			return false;
		}
	}
	if (!ha_mac_random(&join->member.incarnation, sizeof(join->member.incarnation)))
		return ha_fault(fault, NULL, "the operating system gave no random numbers");
	request.member = join->member;
	if (!ha_contact_request(&join->contact, 0, &request, &reply, CLUSTER_US, fault))
		return false;
	join->member.id = reply.id;
	join->added = true;
	return ha_contact_leader(&join->contact, &join->leader, NULL, CLUSTER_US, fault) &&
		(join->leader.term == term || ha_fault(fault, "try again", "the leader changed meanwhile"));
}

/* ---- The data directory ---- */

static bool
bring_configuration(Join *join, HaFault *fault)
{
	if (!ha_bring_into_copy(&join->shown, &join->local, join->places.config, ha_command_teller(), fault))
		return false;
	if (given.network == NULL && join->shown.text[HA_SHOWN_HBA] != NULL && join->shown.network[0] != '\0')
		join->wishes.network = join->shown.network;
	return join->places.config != NULL || ha_settings_drop_paths(&join->local, fault);
}

static bool
copy_leader(Join *join, HaFault *fault)
{
	HaClone clone = clone_job(join);
	HaStatus after;

	ha_command_say("copying %s, which leads", clone.leader->name);
	join->existed = ha_files_exists(join->local.data);
	if (!ha_clone_await_slot(&clone, SLOT_US, fault) || !ha_clone_list_tablespaces(&clone, fault) ||
		!ha_clone_check(&clone, fault))
		return false;
	join->copy = clone;
	join->copied = ha_clone_source_run(&clone, fault);
	if (!join->copied || !ha_places_settle_copy(&clone, fault) ||
		!ha_contact_leader(&join->contact, &after, NULL, CLUSTER_US, fault))
		return false;
	if (after.id != join->leader.id || after.term != join->leader.term)
		return ha_fault(fault, "try again", "the leader changed during the copy");
	join->leader = after;
	return bring_configuration(join, fault) && ha_local_settle(&join->local, &join->places, fault) &&
		ha_pgdata_control(join->local.programs, join->local.data, &join->control, fault);
}

/* The state of a member that has not voted and confirmed no heartbeat, and whose WAL is the leader's. */
static bool
write_state(Join *join, HaFault *fault)
{
	HaHard hard;

	memset(&hard, 0, sizeof(hard));
	hard.cluster = join->leader.cluster;
	hard.system_id = join->leader.system_id;
	hard.id = join->member.id;
	hard.incarnation = join->member.incarnation;
	hard.term = join->leader.term;
	hard.election_timeout_ms = join->leader.election_timeout_ms;
	hard.config = join->leader.config;
	hard.history = join->leader.config.history;
	/* A copy is not consistent before it has streamed, so nothing can be compared before; the copying was the joining.
	 */
	hard.joined_term = given.adopt ? 0 : join->leader.term;
	if (ha_files_exists(join->local.state) && ha_store_set_aside(join->local.state) == HA_STORE_FAILED)
		return ha_fault(fault, NULL, "an old state in \"%s\" can't be moved aside: %s", join->local.state,
						strerror(errno));
	ha_files_remove(join->local.state, HA_LOCAL_NEEDS_CLONE);
	return ha_setup_state(&join->local, &hard, fault);
}

static bool
write_all(Join *join, HaFault *fault)
{
	HaSetup setup;
	bool ok;

	if (!ha_setup_begin(&setup, &join->local, fault))
		return false;
	ok = (given.adopt || ha_settings_drop_copied(&join->local, ha_command_teller(), fault)) &&
		ha_setup_secrets(&join->local, &join->contact.key, fault) && write_state(join, fault) &&
		ha_settings_hba(&join->local, &join->wishes, fault) &&
		ha_settings_write(&join->local, &join->control, &join->wishes, fault) &&
		(!given.adopt || ha_settings_end_silence(&join->local, join->does[0] == 't', join->does[2] == 't', fault));
	ha_settings_tell_overridden(&join->local, &join->wishes, ha_command_teller());
	if (ok)
		ha_setup_keep(&setup);
	else
		ha_setup_undo(&setup);
	return ok;
}

static bool
make_member(Join *join, HaFault *fault)
{
	if (look(join, fault) && ask_to_add(join, fault) && (given.adopt || copy_leader(join, fault)) &&
		write_all(join, fault))
		return true;
	if (join->copied)
		ha_clone_remove(&join->copy, join->existed);
	if (join->places.config != NULL)
		ha_bring_undo(join->places.config);
	ha_process_clear_interrupt();
	if (join->added)
		ha_leave_take_back(&join->contact, &join->member, CLUSTER_US);
	ha_vacate_undo(&join->vacated);
	return false;
}

static int
run(void)
{
	static Join join;
	HaFault fault = {.text = ""};
	HaExit code;

	if (!read_given(&join, &code))
		return code;
	ha_process_catch_signals();
	if (!make_member(&join, &fault))
		code = ha_command_fail(&command, &fault);
	else if (!given.start)
	{
		ha_command_say("\"%s\" is a member; start its server as usual: it follows, and votes once it has caught up",
					   join.member.name);
		code = HA_EXIT_OK;
	}
	else if (!ha_launch_server(&join.local, given.log, &fault) ||
			 !ha_launch_await(&join.local, &join.contact, join.member.id, false, START_US, &fault))
		code = ha_command_fail(&command, &fault);
	else
	{
		ha_command_say("\"%s\" follows the leader and votes", join.member.name);
		code = HA_EXIT_OK;
	}
	ha_contact_end(&join.contact);
	if (given.dead != NULL && code == HA_EXIT_OK)
		return ha_leave_replaced(&command, &join.places, &join.dead, !join.dead_dropped);
	if (join.dead_dropped)
		ha_command_say("%s stays removed: go on with pg_haops join, if that is still due, and rotate-key", given.dead);
	return code;
}

int
ha_cmd_join(int argc, char **argv)
{
	HaExit code;
	int operand;

	return ha_command_read(&command, argc, argv, &operand, &code) ? run() : (int) code;
}

int
ha_cmd_replace(int argc, char **argv)
{
	HaExit code;
	int operand;

	command = replace_command;
	if (!ha_command_read(&command, argc, argv, &operand, &code))
		return code;
	given.dead = argv[operand];
	given.name = given.name != NULL ? given.name : given.dead;
	given.start = true;
	return run();
}
