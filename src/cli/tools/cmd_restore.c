/*
 * cmd_restore.c: `pg_haops restore`: a data directory, a new cluster, or one table, as they were at some moment.
 *
 * It says what it will do before it writes anything. It never writes to a directory that is not empty.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/commands.h"
#include "cli/setup/cmd_create.h"
#include "cli/reach.h"
#include "backup/drop_search.h"
#include "backup/restore.h"
#include "peer/address.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/moment.h"
#include "common/private.h"
#include "common/socket.h"
#include "cli/tools/stanza_options.h"

/* Bytes a second, until a drill has measured them. */
#define COPY_RATE 150e6
#define REPLAY_RATE 40e6
#define CREATE_ARGUMENTS_MAX 96

static struct
{
	const char *directory;
	const char *to;
	const char *data;
	const char *tablespaces;
	const char *table;
	const char *database;
	const char *name;
	const char *cluster;
	const char *address;
	const char *peer;
	const char *programs;
	const char *aside;
	HaOptionList locations;
	bool as_cluster;
	bool before_drop;
	bool dry_run;
	HaStanzaOptions stanza;
} given;

static HaRepository repository;
static HaRestore restore;
static HaTableDrop drop;
static int scratch_lock = -1;

static const HaOption options[] =
	{{"dir", HA_OPTION_TEXT, &given.directory, "DIR", "the repository", 0, 0},
	 {"to", HA_OPTION_TEXT, &given.to, "TARGET",
	  "latest, a time such as '2026-12-24 18:30:00+08', an\n"
	  "LSN, or the name of a restore point or backup",
	  0, 0},
	 {"data", HA_OPTION_TEXT, &given.data, "DIR", "the new data directory; must be empty if it exists", 0, 0},
	 {"tablespaces", HA_OPTION_TEXT, &given.tablespaces, "DIR", "directory for tablespaces (DIR.tablespaces)", 0, 0},
	 {"location", HA_OPTION_LIST, &given.locations, "DIR", "allow WAL replay to create a tablespace in DIR", 0, 0},
	 {"aside", HA_OPTION_TEXT, &given.aside, "NAME", "use the WAL that was set aside in aside/NAME", 0, 0},
	 {"dry-run", HA_OPTION_FLAG, &given.dry_run, NULL, "check the WAL and show the plan only", 0, 0},
	 {"table", HA_OPTION_TEXT, &given.table, "SCHEMA.TABLE",
	  "print SQL that creates and fills TABLE_restored;\n--data is optional, and is removed afterwards", 0, 0},
	 {"before-drop", HA_OPTION_FLAG, &given.before_drop, NULL,
	  "find the table's DROP or TRUNCATE, and print SQL\nthat puts the table back; --to is optional", 0, 0},
	 {"database", HA_OPTION_TEXT, &given.database, "NAME", "the table's database, if the name is ambiguous", 0, 0},
	 {"as-cluster", HA_OPTION_FLAG, &given.as_cluster, NULL,
	  "start the server as the first member of a new cluster;\nmore options of create may follow --", 0, 0},
	 {"name", HA_OPTION_TEXT, &given.name, "NAME", "the new member's name", 0, 0},
	 {"address", HA_OPTION_TEXT, &given.address, "HOST[:PORT]", "the new member's PostgreSQL address", 0, 0},
	 {"peer", HA_OPTION_TEXT, &given.peer, "HOST:PORT", "address for messages between members", 0, 0},
	 {"cluster", HA_OPTION_TEXT, &given.cluster, "NAME", "the new cluster's name (that of the old one)", 0, 0},
	 {"preload", HA_OPTION_TEXT, &restore.preload, "LIBRARIES", "libraries that the recovery needs (none)", 0, 0},
	 HA_STANZA_OPTIONS(given.stanza),
	 HA_TIMELINE_OPTION(given.stanza),
	 {"programs", HA_OPTION_TEXT, &given.programs, "DIR", "directory of PostgreSQL's programs", 0, 0},
	 {NULL, HA_OPTION_FLAG, NULL, NULL, NULL, 0, 0}};

static const HaCommand command = {"restore", "--dir DIR --to TARGET --data DIR [OPTION]...",
								  "Restores a backup, replays WAL up to the target, and verifies that the target\n"
								  "was reached. The original cluster is not changed, and does not need to exist.",
								  options, true};

/* What create would refuse must not be found out after hours. */
static bool
check_given(bool operands)
{
	bool member = given.name != NULL || given.address != NULL || given.peer != NULL || given.cluster != NULL ||
		operands;
	char host[HA_HOST_SIZE];
	uint16_t port;

	if (given.before_drop && (given.table == NULL || given.directory == NULL))
		ha_command_misuse(&command, "--before-drop needs --dir and --table");
	else if (given.directory == NULL || (given.to == NULL && !given.before_drop) ||
			 (given.data == NULL && !given.dry_run && given.table == NULL))
		ha_command_misuse(&command, "--dir, --to and --data are required");
	else if (given.as_cluster && (given.name == NULL || given.address == NULL || given.peer == NULL))
		ha_command_misuse(&command, "--as-cluster needs --name, --address and --peer");
	else if (!given.as_cluster && member)
		ha_command_misuse(&command, "--name, --address, --peer, --cluster and options after -- require --as-cluster");
	else if ((given.as_cluster && given.table != NULL) || (given.database != NULL && given.table == NULL))
		ha_command_misuse(&command, "--database requires --table, and --table cannot be used with --as-cluster");
	else if (given.as_cluster &&
			 (!ha_name_valid(given.name) || (given.cluster != NULL && !ha_name_valid(given.cluster))))
		ha_command_misuse(&command,
						  "--name and --cluster must have 1 to 31 letters, digits, - or _, and must not "
						  "begin with -");
	else
		return !given.as_cluster ||
			(ha_reach_address(&command, "peer", given.peer, 0, host, &port) &&
			 ha_reach_address(&command, "address", given.address, 1, host, &port));
	return false;
}

/* ---- The plan ---- */

static double
rate_of(const HaCatalog *catalog, const char *bytes, const char *seconds, double otherwise)
{
	for (size_t i = json_array_size(catalog->drills); i-- > 0;)
	{
		const json_t *drill = json_array_get(catalog->drills, i);
		double took_s = json_number_value(json_object_get(drill, seconds));
		double amount = json_number_value(json_object_get(drill, bytes));

		if (strcmp(ha_json_text(drill, "verdict"), "passed") == 0 && took_s > 0 && amount > 256e6)
			return amount / took_s;
	}
	return otherwise;
}

static void
tell_plan(const HaPlan *plan)
{
	uint64_t wal_bytes = plan->expected_lsn - plan->backup->start_lsn;
	double seconds = 1 + (double) ha_plan_bytes(plan) / rate_of(plan->catalog, "size_bytes", "copy_s", COPY_RATE) +
		(double) wal_bytes / rate_of(plan->catalog, "wal_bytes", "recover_s", REPLAY_RATE);

	if (plan->past_end)
		ha_command_say("the repository has no commit after %s, so the result is the same as with --to latest",
					   given.to);
	ha_command_say("plan: backup %s (%s), then %s of WAL; about %s", plan->backup->id,
				   ha_moment_size(ha_plan_bytes(plan)).text, ha_moment_size(wal_bytes).text,
				   ha_moment_length((HaUs) (seconds * HA_SECOND_US)).text);
	if (plan->backup->doubt != NULL)
		ha_command_say("warning: the last drill of this backup failed: %s", plan->backup->doubt);
	if (plan->backup->bad_pages[0] != '\0')
		ha_command_say("warning: this backup has damaged pages: %s", plan->backup->bad_pages);
	if (ha_repository_has_stanza(&repository) && (plan->past_end || strcmp(given.to, "latest") == 0))
		ha_command_say(
			"commits that were not archived yet are not restored; on a running cluster, pg_switch_wal() archives them");
	if (plan->commit_us != 0)
		ha_command_say("up to " HA_LSN_FORMAT "; last commit: %s", HA_LSN_ARGS(plan->expected_lsn),
					   ha_moment_exact(plan->commit_us).text);
	else
		ha_command_say("up to " HA_LSN_FORMAT "; no commit since the backup", HA_LSN_ARGS(plan->expected_lsn));
	for (int i = 0; i < plan->tablespace_count && i < HA_PLAN_TABLESPACES_MAX; i++)
		ha_command_say("WAL replay will create a tablespace in \"%s\"", plan->tablespace[i]);
}

static bool
is_free(const char *path, HaFault *fault)
{
	return ha_files_is_empty(path) ||
		ha_fault(fault, "specify a new or empty directory; a restore never overwrites files",
				 "cannot use directory \"%s\": %s", path, strerror(errno));
}

static bool
claim_places(HaFault *fault)
{
	char here[PATH_MAX] = "";

	if (!ha_private_claim(given.data, fault))
		return false;
	if (realpath(given.data, restore.data.text) == NULL || getcwd(here, sizeof(here)) == NULL)
		return ha_fault(fault, NULL, "could not open directory \"%s\": %s", given.data, strerror(errno));
	restore.tablespaces = given.tablespaces == NULL ? ha_path("%s.tablespaces", restore.data.text) :
		given.tablespaces[0] == '/'					? ha_path("%s", given.tablespaces) :
													  ha_path("%s/%s", here, given.tablespaces);
	return is_free(restore.tablespaces.text, fault) && ha_private_may_claim(restore.tablespaces.text, fault);
}

/* ---- A new cluster ---- */

static bool
is_here(const char *address, HaFault *fault)
{
	char host[HA_HOST_SIZE];
	uint16_t port = 1;

	return !ha_address_split(address, host, &port) || !ha_address_is_foreign(host, 0) ||
		ha_fault(fault, "specify addresses of this machine, because the new member will run on it",
				 "%s is not an address of this machine", host);
}

static int
create_cluster(int count, char **more)
{
	const char *argv[CREATE_ARGUMENTS_MAX] = {"create",
											  "--data",
											  restore.data.text,
											  "--name",
											  given.name,
											  "--address",
											  given.address,
											  "--peer",
											  given.peer,
											  "--programs",
											  repository.programs,
											  "--cluster",
											  given.cluster != NULL ? given.cluster : repository.name,
											  "--start"};
	int used = 14;
	int code;

	for (int i = 0; i < count && used < CREATE_ARGUMENTS_MAX - 1; i++)
		argv[used++] = more[i];
	code = ha_cmd_create_restored(used, (char **) argv);
	if (code != HA_EXIT_OK)
		ha_command_say(ha_files_exists(ha_path("%s/" HA_LOCAL_FOLDER, restore.data.text).text) ?
						   "the restore is complete and the cluster was created; check it with pg_haops status "
						   "--data DIR" :
						   "the restore is complete, but the cluster was not created; continue with pg_haops "
						   "create --data DIR");
	else
		ha_command_say("the new cluster has a new key, and needs a backup server with a new directory");
	return code;
}

/* ---- All of it ---- */

static bool
carry_out(HaPlan *plan, HaFault *fault)
{
	bool existed = ha_files_exists(given.data);
	HaUs began_us = ha_clock_now().mono_us;
	bool ok;

	restore.plan = plan;
	restore.locations = given.locations.count < HA_OPTION_LIST_MAX ? given.locations.item : NULL;
	if (!claim_places(fault))
		return false;
	ok = ha_restore_run(&restore, fault);
	if (ok)
		ha_command_say("recovery ended at " HA_LSN_FORMAT ", as expected, after %s", HA_LSN_ARGS(restore.reached_lsn),
					   ha_moment_length(ha_clock_now().mono_us - began_us).text);
	ok = ok &&
		(given.table != NULL ?
			 ha_restore_print_table(&restore, given.table, given.database, given.before_drop ? &drop : NULL, fault) :
			 ha_restore_finish(&restore, fault));
	if (!ok && fault->lasting && restore.recover_us != 0 && scratch_lock < 0)
		ha_command_say("\"%s\" was kept for inspection, but it does not contain the requested data", restore.data.text);
	else if (!ok || given.table != NULL)
	{
		ha_files_empty(restore.tablespaces.text);
		ha_files_empty(restore.data.text);
		if (given.tablespaces == NULL)
			rmdir(restore.tablespaces.text);
		if (!existed)
			rmdir(restore.data.text);
	}
	return ok;
}

/* An older backup and its WAL give sound pages where a newer one has damaged ones. */
static bool
make_plan(HaPlan *plan, HaCatalog *catalog, const HaTarget *target, HaFault *fault)
{
	bool ok = ha_plan_make(plan, catalog, target, fault);

	if (!ok || plan->backup->bad_pages[0] == '\0')
		return ok;
	ha_plan_close(plan);
	catalog->sound_only = true;
	ok = ha_plan_make(plan, catalog, target, &(HaFault){0});
	catalog->sound_only = false;
	if (!ok)
		ha_plan_close(plan);
	return ok || ha_plan_make(plan, catalog, target, fault);
}

/* A backup that turns out to be damaged gives way to an older one. */
static bool
plan_and_restore(HaCatalog *catalog, const HaTarget *target, HaFault *fault)
{
	static HaPlan plan;

	for (;;)
	{
		bool ok = make_plan(&plan, catalog, target, fault);

		if (ok)
			tell_plan(&plan);
		ok = ok && (given.dry_run || carry_out(&plan, fault));
		ha_plan_close(&plan);
		if (ok || plan.damaged == NULL)
			return ok || (ha_process_interrupted() && ha_fault(fault, NULL, "interrupted"));
		ha_command_warn(fault);
		ha_catalog_distrust(catalog, plan.damaged);
	}
}

/* Fills in what --table lets the user omit. The limit makes a restore stop before it fills the repository's disk. */
static bool
prepare_table(const HaCatalog *catalog, HaTarget *target, HaFault *fault)
{
	static HaPath position;
	static HaPath data;

	if (given.before_drop &&
		!ha_drop_search(catalog, given.table, given.database, given.to != NULL ? target : NULL, &drop, fault))
		return false;
	if (given.to == NULL)
	{
		position = ha_path(HA_LSN_FORMAT, HA_LSN_ARGS(drop.commit_lsn));
		given.to = position.text;
		*target = (HaTarget){.kind = HA_TARGET_LSN, .text = given.to, .lsn = drop.commit_lsn};
	}
	if (given.data != NULL || given.dry_run)
		return true;
	scratch_lock = ha_restore_scratch_open(&repository, &data, fault);
	given.data = data.text;
	restore.limit_us = 7 * HA_DAY_US;
	return scratch_lock >= 0;
}

int
ha_cmd_restore(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaCatalog catalog = {0};
	HaTarget target = {0};
	HaExit code;
	int operand;
	int lock = -1;
	bool ok;

	if (!ha_command_read(&command, argc, argv, &operand, &code))
		return code;
	if (!check_given(operand < argc))
		return HA_EXIT_USAGE;
	if (given.to != NULL && !ha_target_parse(given.to, &target, &fault))
		return ha_command_misuse(&command, "--to: %s; %s", fault.text, fault.hint);
	ha_process_catch_signals();
	ok = (given.data == NULL || is_free(given.data, &fault)) &&
		(!given.as_cluster || operand < argc /* they may set others to listen on */ ||
		 (is_here(given.address, &fault) && is_here(given.peer, &fault))) &&
		ha_pgbackrest_open(&repository, given.directory, &given.stanza, given.programs, ha_command_teller(), &fault) &&
		ha_repository_look_aside(&repository, given.aside, &fault) &&
		ha_repository_find_programs(&repository, given.programs, &fault);
	if (ok)
		lock = ha_repository_lock(&repository, HA_LOCK_READ, HA_DAY_US);
	ok = ok && ha_catalog_open(&catalog, &repository, &fault) &&
		(given.table == NULL || prepare_table(&catalog, &target, &fault)) &&
		plan_and_restore(&catalog, &target, &fault);
	ha_restore_scratch_close(&repository, scratch_lock);
	ha_catalog_close(&catalog);
	close(lock);
	if (!ok)
		return ha_command_fail(&command, &fault);
	if (given.dry_run || given.table != NULL)
		return HA_EXIT_OK;
	ha_command_say("\"%s\" is restored as a standalone server; it is stopped, and archive_mode is off", given.data);
	return given.as_cluster ? create_cluster(argc - operand, argv + operand) : HA_EXIT_OK;
}
