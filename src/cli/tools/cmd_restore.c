/*
 * cmd_restore.c: `pg_haops restore`: a data directory, a new cluster, or one table, as they were at some moment.
 *
 * It says what it will do before it writes anything. It never writes to a directory that is not empty.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/commands.h"
#include "cli/machine.h"
#include "backup/other_history.h"
#include "cli/reach.h"
#include "backup/drop_search.h"
#include "backup/generation_choice.h"
#include "cli/service/server.h"
#include "cli/setup/origin.h"
#include "cli/tools/restore_cluster.h"
#include "cli/tools/restore_remote.h"
#include "backup/restore.h"
#include "cli/tools/restore_volumes.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/moment.h"
#include "common/private.h"
#include "cli/tools/stanza_options.h"
#include "settings/quarantine.h"

/* Bytes a second, until a drill has measured them. */
#define COPY_RATE 150e6
#define REPLAY_RATE 40e6

static struct
{
	const char *directory;
	const char *to;
	const char *data;
	const char *tablespaces;
	const char *wal;
	const char *table;
	const char *database;
	const char *programs;
	const char *aside;
	const char *system_id;
	HaOptionList locations;
	bool as_cluster;
	bool before_drop;
	bool recover_cluster;
	bool dry_run;
	HaStanzaOptions stanza;
} given;

static HaRepository repository;
static HaRestore restore;
static HaTableDrop drop;
static int scratch_lock = -1;
static HaRestoreCluster cluster = {.vacated = {.for_restore = true, .is_of_lost_cluster = true}};
static HaPath temporary_repository;
static HaRestoreLinks links;
static bool needs_create; /* The data is restored, but the command has failed before create. */

static const HaOption options[] =
	{{"dir", HA_OPTION_TEXT, &given.directory, "DIR",
	  "the repository; with --recover-cluster also\n"
	  "HOST:DIR, which is read through ssh",
	  0, 0},
	 {"to", HA_OPTION_TEXT, &given.to, "TARGET",
	  "latest, a time such as '2026-12-24 18:30:00+08', an\n"
	  "LSN, or the name of a restore point or backup",
	  0, 0},
	 {"data", HA_OPTION_TEXT, &given.data, "DIR",
	  "the new data directory; must be empty if it exists;\n"
	  "- writes the backup and its WAL as a tar archive",
	  0, 0},
	 {"tablespaces", HA_OPTION_TEXT, &given.tablespaces, "DIR", "directory for tablespaces (DIR.tablespaces)", 0, 0},
	 {"wal-directory", HA_OPTION_TEXT, &given.wal, "DIR", "directory for pg_wal: new or empty", 0, 0},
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
	 {"recover-cluster", HA_OPTION_FLAG, &given.recover_cluster, NULL,
	  "all members are lost: make this machine's server\n"
	  "the leader, with the cluster's configuration",
	  0, 0},
	 {"replace", HA_OPTION_FLAG, &cluster.replace, NULL,
	  "with --recover-cluster: move an existing data\ndirectory to DIR.before-restore", 0, 0},
	 {"service", HA_OPTION_FLAG, &cluster.service, NULL,
	  "with --recover-cluster: let systemd start the server\nnow, at boot, and after a crash; requires root", 0, 0},
	 {"name", HA_OPTION_TEXT, &cluster.name, "NAME", "the new member's name", 0, 0},
	 {"address", HA_OPTION_TEXT, &cluster.address, "HOST[:PORT]", "the new member's PostgreSQL address", 0, 0},
	 {"peer", HA_OPTION_TEXT, &cluster.peer, "HOST:PORT", "address for messages between members", 0, 0},
	 {"cluster", HA_OPTION_TEXT, &cluster.cluster, "NAME", "the new cluster's name (that of the old one)", 0, 0},
	 {"preload", HA_OPTION_TEXT, &restore.preload, "LIBRARIES", "libraries that the recovery needs (none)", 0, 0},
	 HA_STANZA_OPTIONS(given.stanza),
	 HA_TIMELINE_OPTION(given.stanza),
	 HA_SYSTEM_ID_OPTION(given.system_id),
	 {"programs", HA_OPTION_TEXT, &given.programs, "DIR", "directory of PostgreSQL's programs", 0, 0},
	 {NULL, HA_OPTION_FLAG, NULL, NULL, NULL, 0, 0}};

static const HaCommand command = {"restore", "--dir DIR --to TARGET --data DIR [OPTION]...",
								  "Restores a backup, replays WAL up to the target, and verifies that the target\n"
								  "was reached. The original cluster is not changed, and does not need to exist.",
								  options, true};

static bool
sends_archive(void)
{
	return given.data != NULL && strcmp(given.data, "-") == 0;
}

/* Returns what is wrong with the options for a cluster. What create would refuse must not be found out after hours. */
static const char *
cluster_misuse(void)
{
	bool member = cluster.name != NULL || cluster.address != NULL || cluster.peer != NULL || cluster.cluster != NULL ||
		cluster.more_count > 0;
	bool is_remote = given.directory != NULL && ha_remote_is_named(given.directory);

	if (given.as_cluster + given.recover_cluster + (given.table != NULL) + sends_archive() > 1)
		return "only one of --as-cluster, --recover-cluster, --table and --data - can be used";
	if (given.as_cluster && (cluster.name == NULL || cluster.address == NULL || cluster.peer == NULL))
		return "--as-cluster needs --name, --address and --peer";
	if (!given.as_cluster && !given.recover_cluster && member)
		return "--name, --address, --peer, --cluster and options after -- require --as-cluster or --recover-cluster";
	if (!given.recover_cluster && (cluster.replace || cluster.service || is_remote))
		return "--replace, --service and a repository on another machine require --recover-cluster";
	if (is_remote && given.stanza.name != NULL)
		return "--stanza cannot be used with a repository on another machine";
	if (sends_archive() && isatty(STDOUT_FILENO))
		return "--data - writes a tar archive, and cannot be used with a terminal";
	if (given.wal != NULL && (given.wal[0] != '/' || given.table != NULL || sends_archive()))
		return "--wal-directory requires an absolute path, and cannot be used with --table or --data -";
	if ((cluster.name != NULL && !ha_name_valid(cluster.name)) ||
		(cluster.cluster != NULL && !ha_name_valid(cluster.cluster)))
		return "--name and --cluster must have 1 to 31 letters, digits, - or _, and must not begin with -";
	return NULL;
}

static bool
check_given(void)
{
	char host[HA_HOST_SIZE];
	uint16_t port;

	if (given.before_drop && (given.table == NULL || given.directory == NULL))
		ha_command_misuse(&command, "--before-drop needs --dir and --table");
	else if (given.recover_cluster && (given.to == NULL || (given.directory == NULL && given.stanza.name == NULL)))
		ha_command_misuse(&command, "--recover-cluster needs --to, and --dir or --stanza");
	else if (!given.recover_cluster &&
			 (given.directory == NULL || (given.to == NULL && !given.before_drop) ||
			  (given.data == NULL && !given.dry_run && given.table == NULL)))
		ha_command_misuse(&command, "--dir, --to and --data are required");
	else if (given.database != NULL && given.table == NULL)
		ha_command_misuse(&command, "--database requires --table");
	else if (cluster_misuse() != NULL)
		ha_command_misuse(&command, "%s", cluster_misuse());
	else
		return (cluster.peer == NULL ||
				ha_reach_address(&command, "peer", cluster.peer, given.recover_cluster, host, &port)) &&
			(cluster.address == NULL || ha_reach_address(&command, "address", cluster.address, 1, host, &port));
	return false;
}

/* Returns the directory for pg_wal that root has to give to the server's owner, or NULL. */
static const char *
wal_volume(const char *data)
{
	return given.wal != NULL && !given.dry_run && !ha_restore_is_inside(data, given.wal) ? given.wal : NULL;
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
	const HaArchive *archive = &plan->catalog->wal.archive;
	double fetch_rate = ha_fetcher_rate(archive->fetcher); /* The backup comes from the same storage as the WAL. */
	double copy_rate = fetch_rate > 0 && fetch_rate < COPY_RATE ? fetch_rate : COPY_RATE;
	int unfetched = ha_archive_count_unfetched(archive, plan->backup->start_lsn, plan->expected_lsn);
	double seconds = 1 + (double) ha_plan_bytes(plan) / rate_of(plan->catalog, "size_bytes", "copy_s", copy_rate) +
		(double) unfetched * archive->files.segment_bytes / copy_rate +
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

	/* The server that a recovery replaces keeps its tablespaces. */
	for (int i = 2; given.recover_cluster && given.tablespaces == NULL &&
		 !ha_files_is_empty(restore.tablespaces.text) && errno == ENOTEMPTY;
		 i++)
		restore.tablespaces = ha_path("%s.tablespaces.%d", restore.data.text, i);
	return is_free(restore.tablespaces.text, fault) && ha_private_may_claim(restore.tablespaces.text, fault);
}

/* ---- The machine of a lost cluster ---- */

/* A repository that is only needed for this restore lies beside the data directory, so that files can be linked. */
static bool
make_temporary_repository(HaFault *fault)
{
	HaPath beside = ha_path("%s.repository.XXXXXX", ha_machine_absolute(given.data).text);
	HaPath parent = beside;

	*strrchr(parent.text, '/') = '\0';
	if ((parent.text[0] != '\0' && !ha_files_make_directory(parent.text, 0755)) || mkdtemp(beside.text) == NULL)
		return ha_fault(fault, "let the server's user write to that directory",
						"could not create a temporary directory in \"%s\": %s", parent.text, strerror(errno));
	temporary_repository = beside;
	given.directory = temporary_repository.text;
	return true;
}

/* The data directory is a file system of its own on many servers, and links cannot lead into that. */
static bool
is_on_same_volume(const char *one, const char *other)
{
	struct stat first;
	struct stat second;

	return !ha_files_is_apart(one) && stat(one, &first) == 0 && stat(other, &second) == 0 &&
		first.st_dev == second.st_dev;
}

/* `saved_config` is NULL if the file in the backup's directory counts. A table needs no server that users can start. */
static bool
check_machine(const char *saved_config, const char *backup, const char *programs, HaFault *fault)
{
	static bool has_passed = false;
	HaPath words = {""};
	HaSaved saved;

	if (has_passed || sends_archive() || given.table != NULL || !ha_saved_read(&saved, saved_config, backup))
		return true;
	for (int i = 0; i < cluster.more_count; i++)
		words = ha_path("%s %s", words.text, cluster.more[i]);
	has_passed = ha_restore_check_machine(&saved, programs, restore.use != HA_RESTORE_COPY, words.text,
										  ha_command_teller(), fault);
	ha_saved_free(&saved);
	return has_passed;
}

static bool
check_remote_backup(const char *backup, HaFault *fault)
{
	char programs[PATH_MAX];

	return !ha_pgdata_find_programs(given.programs, programs, &(HaFault){0}) ||
		check_machine(NULL, backup, programs, fault);
}

/* Root becomes the server's owner here. A dry run of another machine's repository leaves given.directory NULL. */
static bool
prepare_machine(const HaTarget *target, HaFault *fault)
{
	static HaPath directory;
	bool is_remote = given.directory != NULL && ha_remote_is_named(given.directory);
	HaRemote remote = {.system_id = given.system_id, .aside = given.aside, .check = check_remote_backup};
	const struct passwd *owner = geteuid() == 0 ? ha_machine_owner(cluster.places.data) : NULL;

	if (given.directory != NULL && !is_remote)
	{
		directory = ha_machine_absolute(given.directory);
		given.directory = directory.text;
	}
	if ((owner != NULL && wal_volume(cluster.places.data) != NULL && !ha_machine_hand_over(given.wal, owner, fault)) ||
		!ha_server_prepare(&cluster.places, cluster.service, fault) ||
		(is_remote && !ha_remote_begin(&remote, given.directory, target, given.dry_run, fault)) ||
		!ha_machine_become_owner(&cluster.places, fault) || !ha_restore_cluster_check(&cluster, restore.use, fault) ||
		(!given.dry_run && !ha_restore_links_plan(&links, cluster.places.data, given.wal, NULL, fault)))
		return false;
	given.data = cluster.places.data;
	given.programs = cluster.places.programs;
	restore.config = cluster.places.config;
	if (is_remote && given.dry_run)
	{
		given.directory = NULL;
		return ha_remote_receive(&remote, NULL, fault);
	}
	return (given.directory != NULL && !is_remote) ||
		(make_temporary_repository(fault) && (!is_remote || ha_remote_receive(&remote, given.directory, fault)));
}

/* A pgBackRest backup can be read only after it is copied, so the check is repeated then. */
static bool
check_members_lost(const HaPlan *plan, bool is_copied, HaFault *fault)
{
	return !given.recover_cluster ||
		ha_restore_cluster_check_lost(plan,
									  is_copied ? restore.data.text :
												  ha_repository_path(&repository, "base/%s", plan->backup->id).text,
									  fault);
}

/* The server that was here stays away while an older backup is tried. */
static bool
make_room(HaFault *fault)
{
	return !cluster.replace || cluster.vacated.kept.text[0] != '\0' ||
		ha_vacate(&cluster.vacated, &cluster.places, true, fault);
}

/* The configuration files change now, so the server that was here cannot come back, and the data stays in any case. */
static bool
finish_recovery(HaFault *fault)
{
	bool finished = ha_restore_finish(&restore, fault);

	cluster.vacated = (HaVacated){0};
	needs_create = !(ha_origin_write(restore.data.text, true, !ha_repository_has_stanza(&repository),
									 finished ? fault : &(HaFault){0}) &&
					 finished && ha_restore_links_make(&links, restore.data.text, fault));
	return !needs_create ||
		ha_fault_prefix(fault, "the data is restored, but its configuration needs repair before pg_haops create: ");
}

/* ---- All of it ---- */

static bool
carry_out(HaPlan *plan, HaFault *fault)
{
	static const char *locations[HA_OPTION_LIST_MAX + 1];
	bool has_link_map = given.recover_cluster && ha_repository_has_stanza(&repository);
	bool existed = ha_files_exists(given.data);
	HaUs began_us = ha_clock_now().mono_us;
	bool ok;

	restore.plan = plan;
	restore.locations = memcpy(locations, given.locations.item, sizeof(given.locations.item));
	if (!ha_restore_links_plan(&links, given.data, given.wal, has_link_map ? &repository : NULL, fault) ||
		!make_room(fault) || !claim_places(fault))
		return false;
	restore.takes_files = temporary_repository.text[0] != '\0' && !ha_repository_has_stanza(&repository) &&
		is_on_same_volume(restore.data.text, temporary_repository.text);
	ok = ha_restore_run(&restore, fault) && check_members_lost(plan, true, fault);
	if (ok)
		ha_command_say("recovery ended at " HA_LSN_FORMAT ", as expected, after %s", HA_LSN_ARGS(restore.reached_lsn),
					   ha_moment_length(ha_clock_now().mono_us - began_us).text);
	if (ok && given.recover_cluster)
		return finish_recovery(fault);
	ok = ok &&
		(given.table != NULL ?
			 ha_restore_print_table(&restore, given.table, given.database, given.before_drop ? &drop : NULL, fault) :
			 ha_restore_finish(&restore, fault) && ha_restore_links_make(&links, restore.data.text, fault));
	ok = ok && (!given.as_cluster || ha_origin_write(restore.data.text, false, false, fault));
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

		ok = (plan.damaged != NULL || ha_other_history_check(&plan, ok, target, fault)) && ok;
		if (ok)
			tell_plan(&plan);
		ok = ok && check_members_lost(&plan, false, fault) &&
			check_machine(plan.saved_config, ha_repository_path(&repository, "base/%s", plan.backup->id).text,
						  repository.programs, fault) &&
			(given.dry_run || (sends_archive() ? ha_remote_send : carry_out)(&plan, fault));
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

static bool
open_and_restore(HaTarget *target, HaFault *fault)
{
	HaCatalog catalog = {0};
	int lock;
	bool ok;

	if (!ha_pgbackrest_open(&repository, given.directory, &given.stanza, given.programs, ha_command_teller(), fault) ||
		!ha_generation_choose(&repository, given.system_id, target, fault) ||
		!ha_repository_look_aside(&repository, given.aside, fault) ||
		!ha_repository_find_programs(&repository, given.programs, fault))
		return false;
	if (sends_archive() && ha_repository_has_stanza(&repository))
		return ha_fault(fault, "on the machine to be restored, specify --stanza instead of --dir",
						"the backups of \"%s\" are in pgBackRest's stanza %s", given.directory, repository.stanza.name);
	lock = ha_repository_lock(&repository, HA_LOCK_READ, HA_DAY_US);
	ok = ha_catalog_open(&catalog, &repository, fault) &&
		(given.table == NULL || prepare_table(&catalog, target, fault)) && plan_and_restore(&catalog, target, fault);
	ha_restore_scratch_close(&repository, scratch_lock);
	ha_catalog_close(&catalog);
	close(lock);
	return ok;
}

/* Root becomes the owner of the repository, and gives that account the directories that the result needs. */
static bool
become_owner(HaFault *fault)
{
	const char **paths[] = {&given.directory, &given.data,			&given.tablespaces,
							&given.programs,  &given.stanza.config, NULL};
	bool may_be_new = given.stanza.name != NULL;
	bool writes = given.data != NULL && !sends_archive() && !given.dry_run;
	const struct passwd *owner = geteuid() == 0 && (may_be_new || ha_files_exists(given.directory)) ?
		ha_machine_owner(given.directory) :
		NULL;

	if (owner != NULL && writes)
	{
		HaPath data = ha_machine_absolute(given.data);
		HaPath tablespaces = given.tablespaces != NULL ? ha_machine_absolute(given.tablespaces) :
														 ha_path("%s.tablespaces", data.text);

		if (!ha_machine_lend((const char *const[]){data.text, tablespaces.text, wal_volume(data.text)}, owner, fault))
			return false;
		if (given.table == NULL)
			ha_command_say("the restored server will belong to %s, who owns the repository", owner->pw_name);
	}
	return ha_machine_become_owner_of(paths, may_be_new, fault);
}

static bool
prepare(const HaTarget *target, HaFault *fault)
{
	if (given.recover_cluster)
		return prepare_machine(target, fault);
	if (!become_owner(fault))
		return false;
	return (given.data == NULL || sends_archive() || is_free(given.data, fault)) &&
		ha_restore_cluster_check(&cluster, restore.use, fault);
}

int
ha_cmd_restore(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaTarget target = {0};
	HaExit code;
	int operand;
	bool ok;

	if (!ha_command_read(&command, argc, argv, &operand, &code))
		return code;
	cluster.more_count = argc - operand;
	cluster.more = argv + operand;
	cluster.places = (HaLocalPlaces){.data = given.data, .programs = given.programs};
	restore.use = given.recover_cluster ? HA_RESTORE_LOST_CLUSTER :
		given.as_cluster				? HA_RESTORE_NEW_CLUSTER :
										  HA_RESTORE_COPY;
	if (!check_given())
		return HA_EXIT_USAGE;
	if (given.to != NULL && !ha_target_parse(given.to, &target, &fault))
		return ha_command_misuse(&command, "--to: %s; %s", fault.text, fault.hint);
	if (given.recover_cluster && !ha_reach_locate(&cluster.places, &command, &code))
		return code;
	ha_process_catch_signals();
	ok = prepare(&target, &fault) && (given.directory == NULL || open_and_restore(&target, &fault));
	if (temporary_repository.text[0] != '\0')
		(void) ha_files_remove_tree(temporary_repository.text);
	if (!ok)
	{
		code = ha_command_fail(&command, &fault);
		ha_process_clear_interrupt();
		ha_vacate_undo(&cluster.vacated);
		if (needs_create)
			ha_restore_cluster_tell_create(&cluster, &restore, &repository);
		return code;
	}
	if (given.dry_run || given.table != NULL || sends_archive())
		return HA_EXIT_OK;
	if (restore.use == HA_RESTORE_COPY)
		ha_command_say("\"%s\" is restored as a standalone server; it is stopped", given.data);
	if (restore.use == HA_RESTORE_COPY)
		ha_command_say("to protect the original cluster, these are off: %s; " HA_QUARANTINE_ADVICE,
					   ha_quarantine_describe(restore.data.text).text);
	return restore.use != HA_RESTORE_COPY ? ha_restore_cluster_create(&cluster, &restore, &repository) : HA_EXIT_OK;
}
