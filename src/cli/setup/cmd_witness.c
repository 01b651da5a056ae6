/*
 * cmd_witness.c: `pg_haops witness`: a member that votes and keeps the configuration, and has no data.
 */
#include "cli/commands.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "operate/reach.h"
#include "cli/service/program.h"
#include "peer/probe.h"
#include "setup/defaults.h"
#include "member/witness.h"
#include "peer/address.h"
#include "common/clock.h"
#include "common/files.h"
#include "peer/operator.h"
#include "common/private.h"
#include "peer/resolver.h"

#define JOIN_US (60 * 1000 * HA_US_PER_MS)

/* What the command line says; NULL = not given. */
typedef struct Options
{
	const char *state;
	const char *name;
	const char *key;
	const char *listen;
	const char *address;
	const char *join;
	bool service;
	HaKey *read; /* by root, for the user whom it becomes */
} Options;

static Options given;
static char
	own_host[HA_HOST_SIZE]; /* These two are of --peer. Without it they are empty, and a witness keeps its address. */
static uint16_t own_port;
static bool key_is_owners; /* Root does not trust the key file, so the service's account reads it. */

static const HaOption known[] = {{"data", HA_OPTION_TEXT, &given.state, "DIR",
								  "state directory, created if missing; default:\n" HA_WITNESS_STATE, 0, 0},
								 {"service", HA_OPTION_FLAG, &given.service, NULL,
								  "join, then let systemd start the witness now, at\n"
								  "boot, and after a crash; requires root"},
								 {"name", HA_OPTION_TEXT, &given.name, "NAME",
								  "the witness's member name; default: the host name"},
								 {"key", HA_OPTION_TEXT, &given.key, "FILE",
								  "the cluster's key file, or - for standard input;\n"
								  "the witness stores only its own key"},
								 {"through", HA_OPTION_TEXT, &given.join, "HOST[:PORT]",
								  "peer address of any data node; default port: 7432"},
								 {"peer", HA_OPTION_TEXT, &given.listen, "HOST[:PORT]",
								  "address to listen on; default: the local address\n"
								  "that reaches the --through node, with port 7432"},
								 {"address", HA_OPTION_TEXT, &given.address, "HOST[:PORT]",
								  "address that other members connect to; default: --peer"},
								 {0}};

static const HaCommand command =
	{.name = "witness",
	 .synopsis = "[--through HOST[:PORT] --key FILE] [OPTION]...",
	 .help = "Runs a witness: a member that votes and stores the cluster configuration, but\n"
			 "has no data. The first start joins the cluster and requires --through and --key;\n"
			 "later starts do not. Runs until SIGTERM or SIGINT, and logs to standard error.",
	 .options = known,
	 .last_wins = true};

/* One line: time, severity, text. */
static void
log_line(HaSeverity severity, const char *text)
{
	static const char *const word[] = {"LOG", "WARNING", "CRITICAL"};
	int64_t wall_us = ha_clock_wall_us();
	time_t seconds = (time_t) (wall_us / 1000000);
	char when[32] = "";
	struct tm parts;

	if (gmtime_r(&seconds, &parts) != NULL)
		(void) strftime(when, sizeof(when), "%Y-%m-%d %H:%M:%S", &parts);
	fprintf(stderr, "%s.%03d UTC [%d] %s:  %s\n", when, (int) (wall_us / 1000 % 1000), (int) getpid(), word[severity],
			text);
}

/* An address of the command line; `what` names the option in the fault. */
static bool
read_address(const char *text, const char *what, char host[HA_HOST_SIZE], uint16_t *port, HaFault *fault)
{
	*port = HA_DEFAULTS_PEER_PORT;
	if (ha_address_split(text, host, port))
		return true;
	return ha_fault(fault, NULL, "%s: \"%.80s\" %s", what, text, ha_address_error(text));
}

/* A witness that joins with an address that it cannot listen on would have to be removed again. */
static bool
check_port(const char *host, uint16_t port, HaFault *fault)
{
	HaSocketAddress address;
	int listener = ha_address_listener(host, port, &address) ? ha_socket_listen(&address) : -1;

	if (listener < 0)
		return ha_fault(fault, "use --peer to specify a free port on an address of this machine",
						"could not listen on %s port %u: %s", host, port, strerror(errno));
	ha_socket_close(listener);
	return true;
}

/* Only the first start joins. A later one may repeat its options, as a container's command does. */
static bool
join(const Options *options, const char *listen_host, uint16_t listen_port, HaFault *fault)
{
	HaWitnessPlan plan = {.state = options->state,
						  .key = options->key,
						  .read = options->read,
						  .peer_port = listen_port};

	if (ha_witness_has_joined(options->state))
		return options->key == NULL || options->join == NULL ||
			(read_address(options->join, "--through", plan.through.host, &plan.through.port, fault) &&
			 ha_witness_is_known(&plan, fault));
	if (options->key == NULL || options->join == NULL)
		return ha_fault(fault, "specify --through and --key for the first start",
						"\"%s\" does not contain the state of a witness", options->state);
	if (options->name != NULL && strlen(options->name) >= sizeof(plan.name))
		return ha_fault(fault, "use 1 to 31 letters, digits, - or _", "the member name is too long");
	snprintf(plan.name, sizeof(plan.name), "%s", options->name != NULL ? options->name : ha_defaults_name());
	snprintf(plan.peer_host, sizeof(plan.peer_host), "%s", listen_host);
	if (!read_address(options->join, "--through", plan.through.host, &plan.through.port, fault) ||
		(options->listen == NULL && !ha_defaults_host_toward(plan.through.host, plan.peer_host, fault)))
		return false;
	if (options->address != NULL &&
		!read_address(options->address, "--address", plan.peer_host, &plan.peer_port, fault))
		return false;
	if (ha_address_is_any(plan.peer_host))
		return ha_fault(fault, "specify --address HOST:PORT", "other members cannot connect to a witness at \"%s\"",
						plan.peer_host);
	if (!ha_resolver_lookup(plan.peer_host, &(HaHost){""}, fault) ||
		!(options->listen != NULL ? check_port(listen_host, listen_port, fault) :
									check_port(plan.peer_host, plan.peer_port, fault)) ||
		!ha_probe_port(plan.through.host, &plan.through.port, true, true, fault) ||
		!ha_witness_join(&plan, JOIN_US, fault))
		return false;
	log_line(HA_SEVERITY_INFO, "the witness was added to the cluster");
	return true;
}

/* In the place that the package has made, root works as its owner: the unit does. */
static bool
become_owner(Options *options, HaFault *fault)
{
	static HaKey key;
	static HaUnit unit;
	bool spent = options->key != NULL && ha_witness_has_joined(options->state) && !ha_files_exists(options->key);
	HaLocalPlaces places = {.data = options->state, .key = spent ? NULL : options->key};

	if (strcmp(options->state, HA_WITNESS_STATE) != 0)
		return true;
	if (options->join == NULL && !ha_files_exists(HA_WITNESS_HOME))
		return ha_fault(fault, NULL, "--through and --key are required");
	ha_program_choose_user(&unit, HA_WITNESS_HOME, "postgres");
	if (geteuid() == 0 && !ha_program_make_directory(&unit, HA_WITNESS_HOME, fault))
		return false;
	if (!ha_files_is_directory(HA_WITNESS_HOME) && !ha_files_make_directory(HA_WITNESS_HOME, 0700, fault))
		return ha_fault_hint(fault, "run the command as root, or specify a state directory with --data");
	options->read = places.key != NULL ? &key : NULL;
	return ha_reach_become_with_key(&places, &key, fault);
}

static bool
join_as_given(HaFault *fault)
{
	bool ok = (!key_is_owners || ha_local_read_key(given.key, given.read, fault)) &&
		join(&given, own_host, own_port != 0 ? own_port : HA_DEFAULTS_PEER_PORT, fault);

	if (given.read != NULL)
		ha_key_wipe(given.read);
	return ok;
}

/* Root reads the key, which the service's account may not be able to. */
static HaExit
install_service(const HaCommand *asked_by)
{
	static HaUnit unit;
	static HaKey key;
	const char *arguments[] = {"witness", "--data", unit.directory.text, NULL, NULL, NULL};
	bool is_new = !ha_witness_has_joined(given.state);
	bool is_usual = strcmp(given.state, HA_WITNESS_STATE) == 0;
	HaFault fault = {.text = ""};

	ha_program_choose_user(&unit, given.state, "postgres");
	given.state = unit.directory.text;
	if (given.listen != NULL && given.address != NULL)
	{
		arguments[3] = "--peer";
		arguments[4] = given.listen;
	}
	if (is_new && (given.key == NULL || given.join == NULL))
		return ha_command_misuse(asked_by, "--through and --key are required");
	given.key = is_new ? given.key : NULL;
	given.read = is_new ? &key : NULL;
	key_is_owners = is_new && strcmp(given.key, HA_KEY_STANDARD_INPUT) != 0 &&
		ha_key_read(given.key, &key) == HA_KEY_OWNER;
	if (!ha_unit_check_manager(&fault) || !ha_unit_describe_witness(&unit, arguments, &fault) ||
		(is_new && !key_is_owners && !ha_local_read_key(given.key, &key, &fault)) ||
		!ha_program_make_directory(&unit, is_usual ? HA_WITNESS_HOME : given.state, &fault))
		return ha_command_fail(asked_by, &fault);
	return ha_program_install(asked_by, &unit, join_as_given);
}

int
ha_cmd_witness_service(const HaCommand *asked_by, const char *state)
{
	given.state = state;
	return install_service(asked_by);
}

int
ha_cmd_witness(int argc, char **argv)
{
	HaFault fault = {0};
	HaExit code;

	if (!ha_command_read(&command, argc, argv, NULL, &code))
		return code;
	given.state = given.state != NULL ? given.state : HA_WITNESS_STATE;
	if (given.listen != NULL && !read_address(given.listen, "--peer", own_host, &own_port, &fault))
		return ha_command_fail(&command, &fault);
	if (ha_witness_has_joined(given.state) && ha_private_revoke_group(given.state))
		log_line(HA_SEVERITY_INFO, HA_PRIVATE_REVOKED);
	if (given.service)
		return install_service(&command);
	if (!become_owner(&given, &fault) || !join_as_given(&fault) ||
		!ha_witness_run(given.state, own_host, own_port, log_line, &fault))
		return ha_command_fail(&command, &fault);
	return HA_EXIT_OK;
}
