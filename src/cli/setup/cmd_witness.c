/*
 * cmd_witness.c: see cmd_witness.h.
 */
#include "cli/setup/cmd_witness.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "cli/command.h"
#include "cli/reach.h"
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

static const HaOption known[] =
	{{"state", HA_OPTION_TEXT, &given.state, "DIR", "state directory, created if missing; default:\n" HA_WITNESS_STATE,
	  0, 0},
	 {"service", HA_OPTION_FLAG, &given.service, NULL, "as root: join, then let systemd run pg_haops-witness", 0, 0},
	 {"name", HA_OPTION_TEXT, &given.name, "NAME", "the witness's member name", 0, 0},
	 {"key", HA_OPTION_TEXT, &given.key, "FILE",
	  "the cluster's key file; the witness gets a key of its own\nand does not keep this one", 0, 0},
	 {"listen", HA_OPTION_TEXT, &given.listen, "HOST:PORT", "address to listen on", 0, 0},
	 {"address", HA_OPTION_TEXT, &given.address, "HOST:PORT",
	  "address that other members connect to; default: --listen", 0, 0},
	 {"join", HA_OPTION_TEXT, &given.join, "HOST:PORT", "peer address of any member with data", 0, 0},
	 {0}};

static const HaCommand command =
	{.name = "witness",
	 .synopsis = "[--name NAME --key FILE --listen HOST:PORT --join HOST:PORT]",
	 .help = "Runs a member that votes and keeps the configuration, and has no data.\n"
			 "The first start joins the cluster and needs those four options; later starts need none.\n"
			 "It runs until SIGTERM or SIGINT and logs to standard error.",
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
	*port = 0;
	if (ha_address_split(text, host, port))
		return true;
	return ha_fault(fault, NULL, "%s: \"%.80s\" %s", what, text, ha_address_error(text));
}

/* The first start: everything must be said. A later one may say it again, as a container's command does. */
static bool
join(const Options *options, const char *listen_host, uint16_t listen_port, HaFault *fault)
{
	HaWitnessPlan plan = {.state = options->state,
						  .key = options->key,
						  .read = options->read,
						  .peer_port = listen_port};

	if (ha_witness_has_joined(options->state))
		return options->key == NULL || options->join == NULL ||
			(read_address(options->join, "--join", plan.through.host, &plan.through.port, fault) &&
			 ha_witness_is_known(&plan, fault));
	if (options->name == NULL || options->key == NULL || options->listen == NULL || options->join == NULL)
		return ha_fault(fault, "the first start needs --name, --key, --listen and --join",
						"\"%s\" holds no state of a witness", options->state);
	if (strlen(options->name) >= sizeof(plan.name))
		return ha_fault(fault, "1 to 31 letters, digits, - or _", "the name is too long");
	snprintf(plan.name, sizeof(plan.name), "%s", options->name);
	snprintf(plan.peer_host, sizeof(plan.peer_host), "%s", listen_host);
	if (options->address != NULL &&
		!read_address(options->address, "--address", plan.peer_host, &plan.peer_port, fault))
		return false;
	if (ha_address_is_any(plan.peer_host))
		return ha_fault(fault, "specify --address HOST:PORT", "the others can not reach a witness at \"%s\"",
						plan.peer_host);
	if (!read_address(options->join, "--join", plan.through.host, &plan.through.port, fault))
		return false;
	if (!ha_resolver_lookup(plan.peer_host, &(HaHost){""}, fault) || !ha_witness_join(&plan, JOIN_US, fault))
		return false;
	log_line(HA_SEVERITY_INFO, "the witness was added to the cluster");
	return true;
}

/* In the place that the package has made, root works as its owner: the unit does. */
static bool
become_owner(Options *options, HaFault *fault)
{
	static HaKey key;
	bool spent = options->key != NULL && ha_witness_has_joined(options->state) && !ha_files_exists(options->key);
	HaLocalPlaces places = {.data = options->state, .key = spent ? NULL : options->key};

	if (strcmp(options->state, HA_WITNESS_STATE) != 0)
		return true;
	options->read = places.key != NULL ? &key : NULL;
	return ha_reach_become_with_key(&places, &key, fault);
}

/* Returns in a child, which is to join. The parent stays root, and hands over to systemd when that is done. */
static void
become_service(void)
{
	HaFault fault = {.text = ""};
	pid_t child = fork();
	int status = 0;

	if (child == 0)
		return;
	if (child < 0 || waitpid(child, &status, 0) != child || status != 0)
		exit(HA_EXIT_FAILED);
	execlp("systemctl", "systemctl", "enable", "--now", "pg_haops-witness", (char *) NULL);
	ha_fault(&fault, "the witness has joined; pg_haops witness runs it", "systemctl can't be started: %s",
			 strerror(errno));
	exit(ha_command_fail(&command, &fault));
}

int
ha_cmd_witness(int argc, char **argv)
{
	HaFault fault = {0};
	char listen_host[HA_HOST_SIZE] = "";
	uint16_t listen_port = 0;
	HaExit code;
	int operand;

	if (!ha_command_read(&command, argc, argv, &operand, &code))
		return code;
	if (given.service && (given.state != NULL || given.address != NULL || geteuid() != 0))
		return ha_command_misuse(&command, "--service is for root, and takes neither --state nor --address");
	if (given.state == NULL && !ha_files_is_directory(HA_WITNESS_HOME))
		return ha_command_misuse(&command, "--state is missing");
	given.state = given.state != NULL ? given.state : HA_WITNESS_STATE;
	if (given.listen != NULL && !read_address(given.listen, "--listen", listen_host, &listen_port, &fault))
		return ha_command_fail(&command, &fault);
	if (ha_witness_has_joined(given.state) && ha_private_revoke_group(given.state))
		log_line(HA_SEVERITY_INFO, HA_PRIVATE_REVOKED);
	if (given.service)
		become_service();
	if (!become_owner(&given, &fault) || !join(&given, listen_host, listen_port, &fault))
		return ha_command_fail(&command, &fault);
	if (given.read != NULL)
		ha_key_wipe(given.read);
	if (given.service)
		return HA_EXIT_OK;
	if (!ha_witness_run(given.state, listen_host, listen_port, log_line, &fault))
		return ha_command_fail(&command, &fault);
	return HA_EXIT_OK;
}
