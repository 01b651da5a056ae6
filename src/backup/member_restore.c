/*
 * member_restore.c: see member_restore.h.
 *
 * The work is done in a directory inside the target, so that each file comes to its place by a rename. The built-in
 * engine restores tablespaces into that directory too, so it may lie in the place of a large tablespace instead.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/generation_choice.h"
#include "backup/member_restore.h"
#include "backup/pgbackrest/attach.h"
#include "backup/restore.h"
#include "backup/restore_remote.h"
#include "common/files.h"
#include "common/moment.h"
#include "member/local.h"

#define STANZA_PREFIX "pgbackrest:"
#define TIMELINES_TRIED 3

typedef struct Job
{
	const HaClone *clone;
	const HaStatus *leader;
	HaPath work;
	HaRepository repository;
	HaRestore restore;
	HaPath mapping[HA_CLONE_TABLESPACES_MAX];
	const char *options[HA_CLONE_TABLESPACES_MAX + 2];
} Job;

/* The shell expands the pattern; the paths are only its arguments. */
static bool
run_script(const char *script, const char *from, const char *to, HaFault *fault)
{
	const char *const argv[] = {"/bin/sh", "-ec", script, "sh", from, to, NULL};
	HaTask task;

	ha_task_begin(&task, NULL, &(HaProcessJob){.argv = argv}, -1);
	return ha_task_await(&task, fault);
}

static bool
move_entries(const char *from, const char *to, HaFault *fault)
{
	return run_script("mkdir -p -m 700 \"$2\"; find \"$1\" -mindepth 1 -maxdepth 1 -exec mv -t \"$2\" {} +", from, to,
					  fault);
}

static bool
names_stanza(const char *from)
{
	return strncmp(from, STANZA_PREFIX, strlen(STANZA_PREFIX)) == 0 && from[strlen(STANZA_PREFIX)] != '/';
}

/* Returns the bytes of the leader's tablespaces that have places of their own. */
static uint64_t
bytes_apart(const HaClone *clone)
{
	uint64_t bytes = 0;

	for (int i = 0; i < clone->tablespace_count; i++)
	{
		if (ha_clone_place(clone, i) != NULL)
			bytes += clone->tablespace[i].bytes;
	}
	return bytes;
}

/* A tablespace that has most of the data is not moved again if the work is done on its volume. */
static const char *
choose_volume(const HaClone *clone)
{
	uint64_t all = 0;

	for (int i = 0; i < clone->tablespace_count; i++)
		all += clone->tablespace[i].bytes;
	for (int i = 0; !names_stanza(clone->from) && i < clone->tablespace_count; i++)
	{
		const char *place = ha_clone_place(clone, i);

		if (place != NULL && clone->tablespace[i].bytes > all / 2 &&
			ha_files_make_directory(place, 0700, HA_FAULT_IGNORED) &&
			ha_files_space(place) > ha_files_space(clone->target))
			return place;
	}
	return clone->target;
}

static bool
open_repository(Job *job, const HaTarget *target, HaFault *fault)
{
	static HaPath name;
	static HaPath directory;
	const HaClone *clone = job->clone;
	HaPath system_id = ha_path("%" PRIu64, job->leader->system_id);
	HaRemote remote = {.system_id = system_id.text};
	HaStanzaOptions stanza = {0};
	char *rest = name.text;

	directory = ha_path("%s/repository", job->work.text);
	if (!ha_files_make_directory(directory.text, 0700, fault))
		return false;
	if (names_stanza(clone->from))
	{
		name = ha_path("%s", clone->from + strlen(STANZA_PREFIX));
		stanza.name = strsep(&rest, ":");
		stanza.config = rest;
	}
	else if (!ha_remote_is_named(clone->from))
		directory = ha_path("%s", clone->from);
	else if (!ha_remote_begin(&remote, clone->from, target, false, fault) ||
			 !ha_remote_receive(&remote, directory.text, fault))
		return false;
	if (!ha_pgbackrest_open(&job->repository, directory.text, &stanza, clone->programs, clone->teller, fault))
		return false;
	if (job->repository.system_id != job->leader->system_id)
		return ha_fault(fault, NULL, "these are the backups of another cluster, with system identifier %" PRIu64,
						job->repository.system_id);
	job->restore.takes_files = remote.ssh != 0;
	return ha_repository_find_programs(&job->repository, clone->programs, fault);
}

/*
 * A stanza gets the WAL of a new timeline only some time after a failover, so earlier ones are tried. It may have WAL
 * of those that the failover has discarded.
 */
static bool
make_plan(Job *job, HaCatalog *catalog, HaPlan *plan, const HaTarget *latest, HaFault *fault)
{
	const HaHistory *history = &job->leader->config.history;
	bool has_stanza = ha_repository_has_stanza(&job->repository);
	HaTarget fork = {.kind = HA_TARGET_LSN, .text = "the end of the timeline", .lsn = UINT64_MAX};

	for (int i = (int) history->count - 1;; i--)
	{
		job->repository.timeline = !has_stanza ? 0 : i >= 0 ? history->entry[i].tli : history->entry[0].tli - 1;
		if (ha_catalog_open(catalog, &job->repository, fault))
			break;
		if (!has_stanza || i < 0 || i + TIMELINES_TRIED <= (int) history->count)
			return false;
		ha_catalog_close(catalog);
		fork.lsn = history->entry[i].start;
	}
	if (!ha_plan_make(plan, catalog, latest, fault))
		return false;
	if (plan->expected_lsn <= fork.lsn)
		return true;
	ha_plan_close(plan);
	return ha_plan_make(plan, catalog, &fork, fault);
}

/* Replay would create a tablespace at the leader's path, where this member may have its old data. */
static bool
check_plan(const Job *job, const HaPlan *plan, HaFault *fault)
{
	const HaHistoryEntry *entry = ha_history_at(&job->leader->config.history, plan->expected_lsn);
	uint64_t elsewhere = ha_repository_has_stanza(&job->repository) ? bytes_apart(job->clone) : 0;

	if (entry != NULL && entry->tli != ha_windows_tli_at(plan->catalog->wal.line, plan->last_lsn))
		return ha_fault(fault, NULL,
						"the repository's WAL ends at " HA_LSN_FORMAT
						" on timeline %u, which is not in the leader's history",
						HA_LSN_ARGS(plan->expected_lsn),
						(unsigned) ha_windows_tli_at(plan->catalog->wal.line, plan->last_lsn));
	if (plan->tablespace_count > 0)
		return ha_fault(fault, "take a new backup", "a tablespace was created after backup %s", plan->backup->id);
	if (ha_files_space(job->work.text) + elsewhere < ha_plan_bytes(plan) + plan->expected_lsn - plan->backup->start_lsn)
		return ha_fault(fault, NULL, "not enough disk space for backup %s and its WAL", plan->backup->id);
	ha_repository_say(&job->repository, "restoring backup %s (%s) and %s of WAL", plan->backup->id,
					  ha_moment_size(ha_plan_bytes(plan)).text,
					  ha_moment_size(plan->expected_lsn - plan->backup->start_lsn).text);
	return true;
}

/* pgBackRest overwrites the files that differ, so it gets a local copy of the old data, which must stay as it is. */
static void
prepare_pgbackrest(Job *job)
{
	const HaClone *clone = job->clone;
	bool has_old = clone->old_data != NULL &&
		run_script("mkdir -m 700 \"$2\"; cp -R --reflink=auto -t \"$2\" \"$1/PG_VERSION\" \"$1/base\"", clone->old_data,
				   job->restore.data.text, HA_FAULT_IGNORED);
	int count = 0;

	if (!has_old)
		(void) ha_files_empty(job->restore.data.text, HA_FILE_WARN);
	job->options[count++] = has_old ? "--delta" : "--no-delta";
	for (int i = 0; i < clone->tablespace_count; i++)
	{
		const char *place = ha_clone_place(clone, i);
		unsigned oid = clone->tablespace[i].oid;

		if (place == NULL)
			continue;
		if (has_old)
			(void) run_script("mkdir -p -m 700 \"$2\"; cp -R --reflink=auto -t \"$2\" \"$1\"/PG_*",
							  ha_path("%s/pg_tblspc/%u", clone->old_data, oid).text, place, HA_FAULT_IGNORED);
		job->mapping[i] = ha_path("--tablespace-map=%u=%s", oid, place);
		job->options[count++] = job->mapping[i].text;
	}
	job->options[count] = NULL;
	job->restore.pgbackrest_options = job->options;
}

/* The directory becomes a link to the place, which gets its contents. */
static bool
relocate(const char *directory, const char *place, HaFault *fault)
{
	struct stat about;

	if (lstat(directory, &about) == 0 && S_ISLNK(about.st_mode))
		return true;
	return move_entries(directory, place, fault) &&
		(rmdir(directory) == 0 || ha_file_fault(fault, HA_FILE_REMOVE, directory)) &&
		(symlink(place, directory) == 0 || ha_file_fault(fault, HA_FILE_LINK, directory));
}

static bool
arrange_places(const Job *job, HaFault *fault)
{
	const HaClone *clone = job->clone;
	const char *data = job->restore.data.text;
	glob_t found = {0};
	size_t count = 0;
	bool ok = clone->wal == NULL || relocate(ha_path("%s/pg_wal", data).text, clone->wal, fault);

	for (int i = 0; ok && i < clone->tablespace_count; i++)
	{
		if (ha_clone_place(clone, i) != NULL)
			ok = relocate(ha_path("%s/pg_tblspc/%u", data, (unsigned) clone->tablespace[i].oid).text,
						  ha_clone_place(clone, i), fault);
		count += ha_clone_place(clone, i) != NULL;
	}
	(void) ha_files_glob(data, "pg_tblspc/*", 0, &found);
	ok = ok &&
		(found.gl_pathc == count ||
		 ha_fault(fault, "take a new backup", "a tablespace was dropped after backup %s",
				  job->restore.plan->backup->id));
	globfree(&found);
	return ok;
}

static bool
copy_wal(const HaPlan *plan, const char *data, HaFault *fault)
{
	const HaWalFolder *wal = &plan->catalog->wal;
	uint32_t size = wal->files.segment_bytes;
	HaScan scan = ha_plan_scan(plan);
	uint8_t *bytes = malloc(size);
	bool ok = bytes != NULL || ha_fault(fault, NULL, "out of memory");

	for (HaLsn start = plan->backup->start_lsn - plan->backup->start_lsn % size; ok && start < plan->expected_lsn;
		 start += size)
	{
		HaWalFile file = {start, ha_windows_tli_at(wal->line, start + size - 1), false, 0};
		char name[HA_WAL_FILE_NAME_SIZE];
		HaPath path;

		ha_windows_file_name(file, size, name);
		path = ha_path("%s/pg_wal/%s", data, name);
		ha_files_discard(path.text);
		ok = ha_scan_load(&scan, start, bytes, &file, fault) && ha_files_write(path.text, bytes, size, 0600, fault);
	}
	free(bytes);
	return ok;
}

static bool
restore_newest(Job *job, const HaTarget *target, HaLsn *last_lsn, HaFault *fault)
{
	static HaPlan plan;
	HaCatalog catalog = {0};
	int lock = ha_repository_lock(&job->repository, HA_LOCK_READ, HA_DAY_US);
	bool ok = make_plan(job, &catalog, &plan, target, fault) && check_plan(job, &plan, fault);

	job->restore.plan = &plan;
	if (ok && ha_repository_has_stanza(&job->repository))
		prepare_pgbackrest(job);
	ok = ok && ha_restore_copy(&job->restore, fault) && arrange_places(job, fault) &&
		copy_wal(&plan, job->restore.data.text, fault);
	*last_lsn = plan.last_lsn;
	ha_plan_close(&plan);
	ha_catalog_close(&catalog);
	close(lock);
	return ok;
}

bool
ha_member_restore(const HaClone *clone, const HaStatus *leader, HaLsn *last_lsn, HaFault *fault)
{
	static Job job;
	const HaTarget target = {.kind = HA_TARGET_LATEST, .text = "latest"};
	bool ok;

	memset(&job, 0, sizeof(job));
	job.clone = clone;
	job.leader = leader;
	job.work = ha_path("%s/" HA_LOCAL_CLONE_WORK, choose_volume(clone));
	job.restore.data = ha_path("%s/data", job.work.text);
	job.restore.tablespaces = ha_path("%s/tablespaces", job.work.text);
	ok = open_repository(&job, &target, fault) && restore_newest(&job, &target, last_lsn, fault) &&
		move_entries(job.restore.data.text, clone->target, fault);
	(void) ha_files_remove_tree(job.work.text, HA_FILE_WARN);
	return ok && (chmod(clone->target, 0700) == 0 || ha_file_fault(fault, HA_FILE_SET_PERMISSIONS, clone->target));
}
