/*
 * cmd_rejoin.c: `pg_haops rejoin`: a stopped member that has other WAL than the leader is rewound or cloned.
 *
 * --in-place is the library's way: the postmaster has become this program, in the same process, and becomes postgres
 * again when the work is done. Its standard error is the server's log; descriptor, process number and lock file are
 * kept, so that neither a service manager nor a second postmaster sees a server that is gone.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/commands.h"
#include "manager/machine.h"
#include "operate/reach.h"
#include "common/path.h"
#include "rejoin/rejoin.h"
#include "member/stamps.h"
#include "common/files.h"
#include "common/process.h"

static struct
{
	HaLocalPlaces places;
	const char *lineage;
	const char *leader; /* a hint; the cluster is asked anyway */
	bool in_place;
	bool resume;
	bool clone;
	bool allow_clone;
	bool auto_clone;
	bool asked;
	long patience_s;
} given = {.patience_s = 30};

static const HaOption options[] = {
	{"data", HA_OPTION_TEXT, &given.places.data, "DIR", "data directory of the stopped member"},
	{"clone", HA_OPTION_FLAG, &given.clone, NULL, "replace the member's data with a copy of the leader"},
	{"allow-clone", HA_OPTION_FLAG, &given.allow_clone, NULL, "clone only if a rewind is not possible"},
	{"patience", HA_OPTION_NUMBER, &given.patience_s, "SECONDS", "how long to wait for a leader (30)", 1, 86400},
	{"config", HA_OPTION_TEXT, &given.places.config, "DIR", "where postgresql.conf is, when not in the data directory"},
	{"state", HA_OPTION_TEXT, &given.places.state, "DIR", "state directory, if not the default"},
	{"key", HA_OPTION_TEXT, &given.places.key, "FILE", "key file, if not the default"},
	{"programs", HA_OPTION_TEXT, &given.places.programs, "DIR", "directory of PostgreSQL's programs"},
	{"in-place", HA_OPTION_FLAG, &given.in_place, NULL, "internal: execute the server command given after --"},
	{"resume", HA_OPTION_FLAG, &given.resume, NULL, "internal: continue an interrupted rejoin"},
	{"auto-clone", HA_OPTION_FLAG, &given.auto_clone, NULL, "internal: pg_haops.auto_clone is on"},
	{"lineage", HA_OPTION_TEXT, &given.lineage, "HOW", "internal: stream, rewind, clone, clone-now or clone-asked"},
	{"leader", HA_OPTION_TEXT, &given.leader, "ID", "internal: the current leader"},
	{0}};

static const HaCommand command = {"rejoin", "--data DIR [--clone] [OPTION]...",
								  "Rewinds a stopped member whose WAL has diverged from the leader's, finishes an\n"
								  "interrupted rewind or clone, or clones the member. Except for the clone, a\n"
								  "member does this automatically when it starts.",
								  options, true};

/* ---- In the place of the postmaster ---- */

/* A line of the server's log. */
static void
log_line(void *self, const char *text)
{
	char stamp[HA_COMMAND_STAMP_SIZE];

	(void) self;
	ha_command_stamp(stamp);
	fprintf(stderr, "%s LOG:  pg_haops rejoin: %s\n", stamp, text);
}

static void
log_fault(const char *severity, const HaFault *fault)
{
	char stamp[HA_COMMAND_STAMP_SIZE];

	ha_command_stamp(stamp);
	fprintf(stderr, "%s %s:  pg_haops rejoin: %s\n", stamp, severity, fault->text);
	if (fault->hint[0] != '\0')
		fprintf(stderr, "%s HINT:  %s\n", stamp, fault->hint);
}

/* The lock file that names this very process goes at the last moment; one that names another is not ours. */
static void
drop_lock_file(const char *data)
{
	HaPostmaster postmaster;

	ha_pgdata_postmaster(data, &postmaster);
	if (postmaster.pid == getpid())
		(void) ha_files_remove(data, "postmaster.pid", HA_FILE_WARN);
}

static HaExit
become_server(const char *data, char **argv)
{
	HaFault fault = {.text = ""};

	drop_lock_file(data);
	if (ha_process_interrupted())
	{
		ha_fault(&fault, NULL, "received a shutdown request; not restarting the server");
		log_fault("LOG", &fault);
		return HA_EXIT_OK;
	}
	fflush(NULL);
	ha_process_before_exec(true);
	execv(argv[0], argv);
	ha_file_fault(&fault, HA_FILE_EXECUTE, argv[0]);
	log_fault("FATAL", &fault);
	return HA_EXIT_FAILED;
}

/* "clone-now" is "clone", and permission to do it; "clone-asked" is the same by a person's command. */
static bool
read_lineage(HaLineage *lineage)
{
	const char *text = given.lineage != NULL ? given.lineage : "stream";

	given.asked = strcmp(text, "clone-asked") == 0;
	if (strcmp(text, "clone-now") == 0 || given.asked)
	{
		given.allow_clone = true;
		text = "clone";
	}

	*lineage = strcmp(text, "rewind") == 0 ? HA_LINEAGE_REWIND :
		strcmp(text, "clone") == 0		   ? HA_LINEAGE_CLONE :
											 HA_LINEAGE_STREAM;
	return *lineage != HA_LINEAGE_STREAM || strcmp(text, "stream") == 0;
}

static HaExit
in_place(const HaLocal *local, const HaRejoinOrder *order, char **argv)
{
	HaFault fault;
	HaRejoinResult result = ha_rejoin_run(local, order, (HaTeller){log_line, NULL}, &fault);

	if (fault.text[0] != '\0' && result == HA_REJOIN_START)
		ha_fault_prefix(&fault, "rejoin was abandoned without changes; starting the server as a standby: ");
	if (fault.text[0] != '\0')
		log_fault(result == HA_REJOIN_FAILED ? "FATAL" : "WARNING", &fault);
	if (result != HA_REJOIN_FAILED)
		return become_server(local->data, argv);
	drop_lock_file(local->data);
	return HA_EXIT_FAILED;
}

/* ---- By hand ---- */

static HaExit
by_hand(const HaLocal *local, HaRejoinOrder *order)
{
	HaFault fault;
	HaRejoinResult result;

	if (given.clone)
	{
		order->lineage = HA_LINEAGE_CLONE;
		order->allow_clone = true;
	}
	else
	{
		/* Whatever was found before is looked at again. */
		order->lineage = HA_LINEAGE_REWIND;
		order->anew = true;
	}
	result = ha_rejoin_run(local, order, ha_command_teller(), &fault);
	if (result == HA_REJOIN_START && fault.text[0] == '\0' &&
		!ha_local_note_request(local, given.clone ? HA_EV_OFFLINE_CLONE : HA_EV_OFFLINE_REJOIN, NULL, NULL, &fault))
		ha_fault_prefix(&fault, "the rejoin succeeded, but could not be recorded in the audit trail: ");
	if (result != HA_REJOIN_START || fault.text[0] != '\0' ||
		!ha_stamps_keep(local->data, local->major, HA_STAMPS_CHECK, &fault))
		return ha_command_fail(&command, &fault);
	ha_command_say("the server can be started");
	return HA_EXIT_OK;
}

int
ha_cmd_rejoin(int argc, char **argv)
{
	HaLocal local;
	HaRejoinOrder order = {.lineage = HA_LINEAGE_STREAM};
	HaFault fault = {.text = ""};
	HaExit code;
	int operand;

	if (!ha_command_read(&command, argc, argv, &operand, &code))
		return code;
	if (!given.in_place && !ha_reach_locate(&given.places, &command, &code))
		return code;
	if (given.places.data == NULL || !read_lineage(&order.lineage))
		return ha_command_misuse(&command,
								 given.places.data == NULL ? "--data is missing" :
															 "--lineage must be stream, rewind, clone, clone-now or "
															 "clone-asked");
	if (given.in_place != (operand < argc) || (given.in_place && argv[operand][0] != '/'))
		return ha_command_misuse(&command,
								 "--in-place must be used together with a server command (an absolute path) after --");
	ha_process_catch_signals();
	/* Nothing to be done, and nothing to be waited for. */
	if (given.in_place && order.lineage == HA_LINEAGE_STREAM && !given.resume)
		return become_server(given.places.data, argv + operand);
	order.patience_us = (HaUs) given.patience_s * 1000 * HA_US_PER_MS;
	order.allow_clone = given.allow_clone;
	order.auto_clone = given.auto_clone;
	order.commanded = !given.in_place || given.asked;
	order.stays = given.in_place;
	if (!ha_machine_become_owner(&given.places, &fault) || !ha_local_open(&local, &given.places, &fault))
	{
		if (fault.hint[0] == '\0' && !ha_files_exists(ha_path("%s/PG_VERSION", given.places.data).text))
			snprintf(fault.hint, sizeof(fault.hint),
					 "mount the data directory's volume; if the volume is lost, use pg_haops replace");
		if (!given.in_place)
			return ha_command_fail(&command, &fault);
		log_fault("FATAL", &fault);
		return HA_EXIT_FAILED;
	}
	return given.in_place ? in_place(&local, &order, argv + operand) : by_hand(&local, &order);
}
