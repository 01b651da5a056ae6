/*
 * restore_job.c: see restore_job.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/restore_job.h"
#include "manager/machine.h"
#include "backup/other_history.h"
#include "backup/drop_search.h"
#include "backup/generation_choice.h"
#include "manager/server.h"
#include "setup/origin.h"
#include "backup/restore_remote.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/moment.h"
#include "common/private.h"
#include "status/command_output.h"

/* Bytes a second, until a drill has measured them. */
#define COPY_RATE 150e6
#define REPLAY_RATE 40e6

/* A rewritten catalog, the catalogs that it describes, and the table can each cost one. */
#define SUBSET_ATTEMPTS_MAX 4

/* Returns the directory for pg_wal that root has to give to the server's owner, or NULL. */
static const char *
wal_volume(HaRestoreJob *job, const char *data)
{
	return job->wal != NULL && !job->dry_run && !ha_restore_is_inside(data, job->wal) ? job->wal : NULL;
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
tell_plan(HaRestoreJob *job, const HaPlan *plan)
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
		ha_command_say("the repository has no commit after %s, so the result is the same as with --to latest", job->to);
	ha_command_say("plan: backup %s (%s), then %s of WAL; about %s", plan->backup->id,
				   ha_moment_size(ha_plan_bytes(plan)).text, ha_moment_size(wal_bytes).text,
				   ha_moment_length((HaUs) (seconds * HA_SECOND_US)).text);
	if (plan->backup->doubt != NULL)
		ha_command_say("warning: the last drill of this backup failed: %s", plan->backup->doubt);
	if (plan->backup->bad_pages[0] != '\0')
		ha_command_say("warning: this backup has damaged pages: %s", plan->backup->bad_pages);
	if (ha_repository_has_stanza(&job->repository) && (plan->past_end || strcmp(job->to, "latest") == 0))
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
claim_places(HaRestoreJob *job, HaFault *fault)
{
	char here[PATH_MAX] = "";

	if (!ha_private_claim(job->data, fault))
		return false;
	if (realpath(job->data, job->restore.data.text) == NULL || getcwd(here, sizeof(here)) == NULL)
		return ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, job->data);
	job->restore.tablespaces = job->tablespaces == NULL ? ha_path("%s.tablespaces", job->restore.data.text) :
		job->tablespaces[0] == '/'						? ha_path("%s", job->tablespaces) :
														  ha_path("%s/%s", here, job->tablespaces);

	/* The server that a recovery replaces keeps its tablespaces. */
	for (int i = 2; job->recover_cluster && job->tablespaces == NULL &&
		 !ha_files_is_empty(job->restore.tablespaces.text) && errno == ENOTEMPTY;
		 i++)
		job->restore.tablespaces = ha_path("%s.tablespaces.%d", job->restore.data.text, i);
	return is_free(job->restore.tablespaces.text, fault) && ha_private_may_claim(job->restore.tablespaces.text, fault);
}

/* ---- The machine of a lost cluster ---- */

/* A repository that is only needed for this restore lies beside the data directory, so that files can be linked. */
static bool
make_temporary_repository(HaRestoreJob *job, HaFault *fault)
{
	HaPath beside = ha_path("%s.repository.XXXXXX", ha_machine_absolute(job->data).text);
	HaPath parent = beside;

	*strrchr(parent.text, '/') = '\0';
	if ((parent.text[0] != '\0' && !ha_files_make_directory(parent.text, 0755, fault)) ||
		(mkdtemp(beside.text) == NULL && !ha_file_fault(fault, HA_FILE_CREATE_DIRECTORY, beside.text)))
	{
		ha_fault_prefix(fault, "could not create a temporary directory in \"%s\": ", parent.text);
		return ha_fault_hint(fault, "let the server's user write to that directory");
	}
	job->temporary_repository = beside;
	job->directory = job->temporary_repository.text;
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
check_machine(HaRestoreJob *job, const char *saved_config, const char *backup, const char *programs, HaFault *fault)
{
	static bool has_passed = false;
	HaPath words = {""};
	HaSaved saved;

	if (has_passed || job->sends_archive || job->prints_sql || !ha_saved_read(&saved, saved_config, backup))
		return true;
	for (int i = 0; i < job->cluster.more_count; i++)
		words = ha_path("%s %s", words.text, job->cluster.more[i]);
	has_passed = ha_restore_check_machine(&saved, programs, job->restore.use != HA_RESTORE_COPY, words.text,
										  ha_command_teller(), fault);
	ha_saved_free(&saved);
	return has_passed;
}

static bool
check_remote_backup(void *self, const char *backup, HaFault *fault)
{
	HaRestoreJob *job = self;
	char programs[PATH_MAX];

	return !ha_pgdata_find_programs(job->programs, programs, HA_FAULT_IGNORED) ||
		check_machine(job, NULL, backup, programs, fault);
}

/* Root becomes the server's owner here. A dry run of another machine's repository leaves given.directory NULL. */
static bool
prepare_machine(HaRestoreJob *job, const HaTarget *target, HaFault *fault)
{
	static HaPath directory;
	bool is_remote = job->directory != NULL && ha_remote_is_named(job->directory);
	HaRemote remote = {.system_id = job->system_id, .aside = job->aside, .check = check_remote_backup, .self = job};
	const struct passwd *owner = geteuid() == 0 ? ha_machine_owner(job->cluster.places.data) : NULL;

	if (job->directory != NULL && !is_remote)
	{
		directory = ha_machine_absolute(job->directory);
		job->directory = directory.text;
	}
	if ((owner != NULL && wal_volume(job, job->cluster.places.data) != NULL &&
		 !ha_machine_hand_over(job->wal, owner, fault)) ||
		!ha_server_prepare(&job->cluster.places, job->cluster.service, fault) ||
		(is_remote && !ha_remote_begin(&remote, job->directory, target, job->dry_run, fault)) ||
		!ha_machine_become_owner(&job->cluster.places, fault) ||
		!ha_restore_cluster_check(&job->cluster, job->restore.use, fault) ||
		(!job->dry_run && !ha_restore_links_plan(&job->links, job->cluster.places.data, job->wal, NULL, fault)))
		return false;
	job->data = job->cluster.places.data;
	job->programs = job->cluster.places.programs;
	job->restore.config = job->cluster.places.config;
	if (is_remote && job->dry_run)
	{
		job->directory = NULL;
		return ha_remote_receive(&remote, NULL, fault);
	}
	return (job->directory != NULL && !is_remote) ||
		(make_temporary_repository(job, fault) && (!is_remote || ha_remote_receive(&remote, job->directory, fault)));
}

/* A pgBackRest backup can be read only after it is copied, so the check is repeated then. */
static bool
check_members_lost(HaRestoreJob *job, const HaPlan *plan, bool is_copied, HaFault *fault)
{
	return !job->recover_cluster ||
		ha_restore_cluster_check_lost(plan,
									  is_copied ?
										  job->restore.data.text :
										  ha_repository_path(&job->repository, "base/%s", plan->backup->id).text,
									  fault);
}

/* The server that was here stays away while an older backup is tried. */
static bool
make_room(HaRestoreJob *job, HaFault *fault)
{
	return !job->cluster.replace || job->cluster.vacated.kept.text[0] != '\0' ||
		ha_vacate(&job->cluster.vacated, &job->cluster.places, true, fault);
}

/* The configuration files change now, so the server that was here cannot come back, and the data stays in any case. */
static bool
finish_recovery(HaRestoreJob *job, HaFault *fault)
{
	bool finished = ha_restore_finish(&job->restore, fault);

	job->cluster.vacated = (HaVacated){0};
	job->needs_create = !(ha_origin_write(job->restore.data.text, true, !ha_repository_has_stanza(&job->repository),
										  finished ? fault : HA_FAULT_IGNORED) &&
						  finished && ha_restore_links_make(&job->links, job->restore.data.text, fault));
	return !job->needs_create ||
		ha_fault_prefix(fault, "the data is restored, but its configuration needs repair before pg_haops create: ");
}

/* ---- All of it ---- */

static bool
use_copy(HaRestoreJob *job, HaFault *fault)
{
	if (job->undo_position != NULL)
		return ha_undo_print(&job->undo, &job->restore, fault);
	if (job->table != NULL)
		return ha_restore_print_table(&job->restore, job->table, job->database, job->before_drop ? &job->drop : NULL,
									  fault);
	return ha_restore_finish(&job->restore, fault) && ha_restore_links_make(&job->links, job->restore.data.text, fault);
}

static bool
recover(HaRestoreJob *job, HaFault *fault)
{
	HaUs began_us = ha_clock_now().mono_us;

	if (!ha_restore_run(&job->restore, fault) || !check_members_lost(job, job->restore.plan, true, fault))
		return false;
	ha_command_say("recovery ended at " HA_LSN_FORMAT ", as expected, after %s", HA_LSN_ARGS(job->restore.reached_lsn),
				   ha_moment_length(ha_clock_now().mono_us - began_us).text);
	return true;
}

/* Returns false if it takes the whole server to get an outcome. Otherwise the outcome is in *ok. */
static bool
print_from_subset(HaRestoreJob *job, bool *ok, HaFault *fault)
{
	HaRestore *restore = &job->restore;
	HaSubset *subset = &job->subset;
	int attempts = 0;

	while (attempts < SUBSET_ATTEMPTS_MAX && ha_restore_plan_subset(restore, subset))
	{
		if (attempts++ > 0)
			ha_command_say("some of these files are needed after all");
		ha_command_say("restoring %s, and leaving out %s of tables and indexes",
					   ha_moment_size(subset->kept_bytes).text, ha_moment_size(subset->hole_bytes).text);
		restore->subset = subset;
		*ok = recover(job, fault) && use_copy(job, fault);
		restore->subset = NULL;
		restore->recover_us = 0;
		if (*ok || subset->is_enough || ha_process_interrupted() || !ha_files_empty(restore->data.text, fault) ||
			(ha_files_exists(restore->tablespaces.text) && !ha_files_empty(restore->tablespaces.text, fault)))
			return true;
		if (!subset->is_short)
			break;
	}

	/* The fault is not told: it would read like damage, and the whole restore reports any real one. */
	if (attempts > 0)
		ha_command_say("a part of the server was not enough, so the whole server is restored");
	return false;
}

static bool
carry_out(HaRestoreJob *job, HaPlan *plan, HaFault *fault)
{
	static const char *locations[HA_OPTION_LIST_MAX + 1];
	bool has_link_map = job->recover_cluster && ha_repository_has_stanza(&job->repository);
	bool existed = ha_files_exists(job->data);
	bool ok;

	job->restore.plan = plan;
	job->restore.locations = memcpy(locations, job->locations.item, sizeof(job->locations.item));
	if (!ha_restore_links_plan(&job->links, job->data, job->wal, has_link_map ? &job->repository : NULL, fault) ||
		!make_room(job, fault) || !claim_places(job, fault))
		return false;
	job->restore.takes_files = job->temporary_repository.text[0] != '\0' &&
		!ha_repository_has_stanza(&job->repository) &&
		is_on_same_volume(job->restore.data.text, job->temporary_repository.text);
	job->restore.is_thrown_away = job->prints_sql;
	if (!job->prints_sql || !print_from_subset(job, &ok, fault))
	{
		ok = recover(job, fault);
		if (ok && job->recover_cluster)
			return finish_recovery(job, fault);
		ok = ok && use_copy(job, fault);
	}
	ok = ok && (!job->as_cluster || ha_origin_write(job->restore.data.text, false, false, fault));
	if (!ok && fault->lasting && job->restore.recover_us != 0 && job->scratch_lock < 0)
		ha_command_say("\"%s\" was kept for inspection, but it does not contain the requested data",
					   job->restore.data.text);
	else if (!ok || job->prints_sql)
	{
		(void) ha_files_empty(job->restore.tablespaces.text, HA_FILE_WARN);
		(void) ha_files_empty(job->restore.data.text, HA_FILE_WARN);
		if (job->tablespaces == NULL)
			(void) rmdir(job->restore.tablespaces.text);
		if (!existed)
			(void) rmdir(job->restore.data.text);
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
	ok = ha_plan_make(plan, catalog, target, HA_FAULT_IGNORED);
	catalog->sound_only = false;
	if (!ok)
		ha_plan_close(plan);
	return ok || ha_plan_make(plan, catalog, target, fault);
}

/* A backup that turns out to be damaged gives way to an older one. */
static bool
plan_and_restore(HaRestoreJob *job, HaCatalog *catalog, const HaTarget *target, HaFault *fault)
{
	static HaPlan plan;

	for (;;)
	{
		bool ok = make_plan(&plan, catalog, target, fault);

		ok = (plan.damaged != NULL || ha_other_history_check(&plan, ok, target, fault)) && ok;
		if (ok)
			tell_plan(job, &plan);
		ok = ok && check_members_lost(job, &plan, false, fault) &&
			check_machine(job, plan.saved_config, ha_repository_path(&job->repository, "base/%s", plan.backup->id).text,
						  job->repository.programs, fault) &&
			(job->dry_run || (job->sends_archive ? ha_remote_send(&plan, fault) : carry_out(job, &plan, fault)));
		ha_plan_close(&plan);
		if (ok || plan.damaged == NULL)
			return ok || (ha_process_interrupted() && ha_fault(fault, NULL, "interrupted"));
		ha_command_warn(fault);
		ha_catalog_distrust(catalog, plan.damaged);
	}
}

/* Fills in the target and the directory. The limit makes a restore stop before it fills the repository's disk. */
static bool
prepare_sql(HaRestoreJob *job, const HaCatalog *catalog, HaTarget *target, HaFault *fault)
{
	static HaPath position;
	static HaPath data;

	if (job->before_drop &&
		!ha_drop_search(catalog, job->table, job->database, job->to != NULL ? target : NULL, &job->drop, fault))
		return false;
	/* A table's first file has the number of the table. */
	ha_subset_want(&job->subset, job->drop.record.table_oid);
	job->undo.subset = &job->subset;
	job->undo.filter.table = job->table;
	job->undo.filter.database = job->database;
	if (job->undo_position != NULL && !ha_undo_find(&job->undo, catalog, fault))
		return false;
	if (job->to == NULL)
	{
		HaLsn lsn = job->before_drop ? job->drop.commit_lsn : job->undo.target_lsn;

		position = ha_path(HA_LSN_FORMAT, HA_LSN_ARGS(lsn));
		job->to = position.text;
		*target =
			(HaTarget){.kind = HA_TARGET_LSN, .text = job->to, .lsn = lsn, .replays_from = job->undo.replays_from};
		job->restore.keeps_wal = job->undo.replays_from != 0;
	}
	if (job->data != NULL || job->dry_run)
		return true;
	job->scratch_lock = ha_restore_scratch_open(&job->repository, &data, fault);
	job->data = data.text;
	job->restore.limit_us = 7 * HA_DAY_US;
	return job->scratch_lock >= 0;
}

static bool
open_and_restore(HaRestoreJob *job, HaTarget *target, HaFault *fault)
{
	HaCatalog catalog = {0};
	int lock;
	bool ok;

	if (!ha_pgbackrest_open(&job->repository, job->directory, &job->stanza, job->programs, ha_command_teller(),
							fault) ||
		!ha_generation_choose(&job->repository, job->system_id, target, fault) ||
		!ha_repository_look_aside(&job->repository, job->aside, fault) ||
		!ha_repository_find_programs(&job->repository, job->programs, fault))
		return false;
	if (job->sends_archive && ha_repository_has_stanza(&job->repository))
		return ha_fault(fault, "on the machine to be restored, specify --stanza instead of --dir",
						"the backups of \"%s\" are in pgBackRest's stanza %s", job->directory,
						job->repository.stanza.name);
	lock = ha_repository_lock(&job->repository, HA_LOCK_READ, HA_DAY_US);
	ok = ha_catalog_open(&catalog, &job->repository, fault) &&
		(!job->prints_sql || prepare_sql(job, &catalog, target, fault)) &&
		plan_and_restore(job, &catalog, target, fault);
	ha_restore_scratch_close(&job->repository, job->scratch_lock);
	ha_subset_free(&job->subset);
	ha_catalog_close(&catalog);
	close(lock);
	return ok;
}

/* Root becomes the owner of the repository, and gives that account the directories that the result needs. */
static bool
become_owner(HaRestoreJob *job, HaFault *fault)
{
	const char **paths[] = {&job->directory, &job->data, &job->tablespaces, &job->programs, &job->stanza.config, NULL};
	bool may_be_new = job->stanza.name != NULL;
	bool writes = job->data != NULL && !job->sends_archive && !job->dry_run;
	const struct passwd *owner = geteuid() == 0 && (may_be_new || ha_files_exists(job->directory)) ?
		ha_machine_owner(job->directory) :
		NULL;

	if (owner != NULL && writes)
	{
		HaPath data = ha_machine_absolute(job->data);
		HaPath tablespaces = job->tablespaces != NULL ? ha_machine_absolute(job->tablespaces) :
														ha_path("%s.tablespaces", data.text);

		if (!ha_machine_lend((const char *const[]){data.text, tablespaces.text, wal_volume(job, data.text)}, owner,
							 fault))
			return false;
		if (!job->prints_sql)
			ha_command_say("the restored server will belong to %s, who owns the repository", owner->pw_name);
	}
	return ha_machine_become_owner_of(paths, may_be_new, fault);
}

static bool
prepare(HaRestoreJob *job, const HaTarget *target, HaFault *fault)
{
	if (job->recover_cluster)
		return prepare_machine(job, target, fault);
	if (!become_owner(job, fault))
		return false;
	return (job->data == NULL || job->sends_archive || is_free(job->data, fault)) &&
		ha_restore_cluster_check(&job->cluster, job->restore.use, fault);
}

bool
ha_restore_job_run(HaRestoreJob *job, HaTarget *target, HaFault *fault)
{
	bool ok;

	job->scratch_lock = -1;
	ok = prepare(job, target, fault) && (job->directory == NULL || open_and_restore(job, target, fault));
	if (job->temporary_repository.text[0] != '\0')
		(void) ha_files_remove_tree(job->temporary_repository.text, HA_FILE_WARN);
	return ok;
}
