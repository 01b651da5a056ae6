/*
 * restore.c: see restore.h. What happens to the files until they are recovered; restore_server.c runs the server.
 */
#include <dirent.h>
#include <errno.h>
#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "member/local.h"
#include "backup/restore.h"
#include "backup/verify.h"
#include "backup/pgbackrest/readahead.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/moment.h"

#define TURN_US (200 * HA_US_PER_MS)
#define TELL_EVERY_US (5000 * HA_US_PER_MS)

/* ---- Copying ---- */

static void
begin_copy(const HaRestore *restore, HaTask *task)
{
	const HaRepository *repository = restore->plan->catalog->repository;
	HaPath folder = ha_repository_path(repository, "base/%s/", restore->plan->backup->id);
	const char *how = restore->takes_files ? "--link" : "--reflink=auto";
	const char *const argv[] = {"/bin/cp", "-RT", "--preserve=mode", how, folder.text, restore->data.text, NULL};

	if (restore->plan->backup->parent >= 0)
		ha_restore_begin_combining(restore, ha_repository_path(repository, "base").text, restore->data.text, task);
	else
		ha_task_begin(task, repository->programs, &(HaProcessJob){.argv = argv}, -1);
}

/* Until the copy has ended. How far it is shows in the space that it takes. */
static void
attend_copy(const HaRestore *restore, HaTask *copy, uint64_t space_before)
{
	HaTask flush = {.child.began_us = copy->child.began_us};
	HaUs told_us = copy->child.began_us;

	while (!restore->quiet && ha_task_runs(copy, TURN_US) && !ha_process_interrupted())
	{
		ha_task_flush(&flush, restore->data.text);
		if (ha_clock_now().mono_us - told_us < TELL_EVERY_US)
			continue;
		told_us = ha_clock_now().mono_us;
		ha_restore_tell_copy(restore, space_before);
	}
	ha_task_stop(&flush, SIGKILL, 0);
}

/* Both read the same files at about the same time, so the disk delivers them once. */
static bool
copy_and_verify(HaRestore *restore, HaFault *fault)
{
	const HaCatalog *catalog = restore->plan->catalog;
	uint64_t space = ha_files_space(restore->data.text);
	HaUs began_us = ha_clock_now().mono_us;
	HaFault why = {.text = ""};
	bool copied = true;
	bool ok = true;
	HaTask copy;

	begin_copy(restore, &copy);
	for (int i = (int) (restore->plan->backup - catalog->backup); ok && i >= 0; i = catalog->backup[i].parent)
	{
		HaTask verify;

		ha_verify_begin(catalog->repository, catalog->backup[i].id, &verify);
		attend_copy(restore, &copy, space);
		ok = ha_restore_await(restore, &verify, began_us, fault) &&
			ha_verify_end_noted(catalog->repository, &catalog->backup[i], &verify, fault);
		restore->verify_us += verify.child.took_us;
		restore->plan->damaged = !ok && fault->lasting ? &catalog->backup[i] : NULL;
	}
	if (ok)
		copied = ha_restore_await(restore, &copy, began_us, &why) && ha_task_succeeded(&copy, &why);
	ha_task_stop(&copy, SIGTERM, TURN_US);
	restore->copy_us = ha_clock_now().mono_us - began_us;
	return ok && (copied || ha_fault(fault, NULL, "could not copy the backup: %s", why.text));
}

/* ---- Making it ready for recovery ---- */

/* In the repository they lie in pg_tblspc itself, which PostgreSQL refuses in recovery. */
static bool
move_tablespaces(const HaRestore *restore, HaFault *fault)
{
	HaPath links = ha_path("%s/pg_tblspc", restore->data.text);
	struct dirent **names;
	int count = scandir(links.text, &names, NULL, alphasort);
	bool ok = count >= 0 || ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, links.text);

	for (int i = 0; i < count; i++)
	{
		HaPath from = ha_path("%s/%s", links.text, names[i]->d_name);
		HaPath to = ha_path("%s/%s", restore->tablespaces.text, names[i]->d_name);
		const char *const argv[] = {"/bin/mv", "-T", from.text, to.text, NULL};
		struct stat about;
		HaTask task;

		/* The restored server would write into the backup. */
		if (ok && lstat(from.text, &about) == 0 && S_ISLNK(about.st_mode))
			ok = ha_fault(fault, "replace the link with the directory itself, or mount the directory in its place",
						  "the tablespace %s of the backup is a symbolic link", names[i]->d_name);
		if (ok && names[i]->d_name[0] != '.')
		{
			ok = ha_files_make_directory(restore->tablespaces.text, 0700, fault);
			if (ok)
				ha_task_begin(&task, NULL, &(HaProcessJob){.argv = argv}, -1);
			ok = ok && ha_task_await(&task, fault) &&
				(symlink(to.text, from.text) == 0 || ha_file_fault(fault, HA_FILE_LINK, from.text));
		}
		free(names[i]);
	}
	if (count >= 0)
		free(names);
	return ok;
}

/*
 * PostgreSQL reads ahead, and ends the recovery too early when it meets a page of a timeline that its target does not
 * have. So the segment in which a later timeline begins is cut at the target.
 */
[[nodiscard]] static bool
write_up_to_target(const HaPlan *plan, HaLsn start, uint8_t *bytes, const char *path, HaFault *fault)
{
	uint32_t size = plan->catalog->wal.files.segment_bytes;
	HaScan scan = ha_plan_scan(plan);
	uint64_t needed = plan->expected_lsn - start;
	HaWalFile file;

	if (!ha_scan_load(&scan, start, bytes, &file, fault))
		return false;
	if (needed < size)
		memset(bytes + needed, 0, size - needed);
	return ha_files_write(path, bytes, size, 0600, fault);
}

/* Exactly the files that the plan has read, under the names by which a recovery to its last timeline asks for them. */
static bool
lay_out_wal(const HaRestore *restore, const char *work, HaFault *fault)
{
	const HaPlan *plan = restore->plan;
	const HaWalFolder *wal = &plan->catalog->wal;
	uint32_t size = wal->files.segment_bytes;
	HaScan scan = ha_plan_scan(plan);
	HaLsn first = scan.own != NULL && !restore->keeps_wal ? scan.own_end : plan->backup->start_lsn;
	uint8_t *bytes = malloc(size);
	bool ok = true;
	HaReadahead ahead;

	if (bytes == NULL)
		return ha_fault(fault, NULL, "out of memory");
	ha_readahead_begin(&ahead, &wal->archive, first, plan->expected_lsn, 0);
	for (HaLsn start = first - first % size; ok && start < plan->expected_lsn; start += size)
	{
		HaLsn last = start + size - 1;
		HaWalFile file = {start, ha_windows_tli_at(wal->line, last < plan->last_lsn ? last : plan->last_lsn), false, 0};
		char name[HA_WAL_FILE_NAME_SIZE];
		HaPath local = {""};
		HaPath to;

		ha_readahead_advance(&ahead, start);
		ha_windows_file_name(file, size, name);
		to = ha_path("%s/%s", work, name);
		if (file.tli != ha_windows_tli_at(wal->line, last))
		{
			ok = write_up_to_target(plan, start, bytes, to.text, fault);
			continue;
		}
		if (scan.own == NULL)
			local = ha_archive_kept_path(&wal->archive, start);
		else if (!plan->own_only && ha_windows_is_whole(&wal->files, wal->line, start))
			local = ha_wal_folder_path(wal, file);
		if (local.text[0] != '\0')
			ok = symlink(local.text, to.text) == 0 || ha_file_fault(fault, HA_FILE_LINK, to.text);
		else
			ok = ha_scan_load(&scan, start, bytes, &file, fault) && ha_files_write(to.text, bytes, size, 0600, fault);
	}
	free(bytes);
	return ok;
}

/* The line is cut from the newest history file: the repository need not have the others. */
static bool
lay_out_histories(const HaRestore *restore, const char *work, HaFault *fault)
{
	const HaLine *line = restore->plan->catalog->wal.line;
	HaTli target = ha_windows_tli_at(line, restore->plan->last_lsn);
	HaPath path = ha_path("%s/%08X.history", work, (unsigned) target);
	FILE *file = target > 1 ? fopen(path.text, "we") : NULL;
	HaTli highest = (HaTli) json_integer_value(json_object_get(restore->plan->catalog->listing, "highest_timeline"));
	bool ok = target == 1 || file != NULL;

	for (uint32_t i = 0; file != NULL && line->tli[i] != target; i++)
		fprintf(file, "%u\t" HA_LSN_FORMAT "\tno recovery target specified\n", (unsigned) line->tli[i],
				HA_LSN_ARGS(line->begin[i + 1]));
	ok = ok && (file == NULL || fclose(file) == 0);

	/* The new timeline gets the first number for which there is no file. A stanza can have those of restored copies. */
	highest = line->tli[line->count - 1] > highest ? line->tli[line->count - 1] : highest;
	for (HaTli tli = target + 1; ok && tli <= highest && tli - target < HA_LINE_TIMELINES_MAX; tli++)
	{
		path = ha_path("%s/%08X.history", work, (unsigned) tli);
		ok = mknod(path.text, S_IFREG | 0600, 0) == 0;
	}
	return ok || ha_file_fault(fault, HA_FILE_WRITE, path.text);
}

/* No manifest lists them, and many ways to copy a repository lose the empty ones. */
[[nodiscard]] static bool
make_folders(const char *data, HaFault *fault)
{
	static const char *const names[] =
		{"pg_commit_ts", "pg_dynshmem",			 "pg_logical/mappings", "pg_logical/snapshots",
		 "pg_notify",	 "pg_replslot",			 "pg_serial",			"pg_snapshots",
		 "pg_stat",		 "pg_stat_tmp",			 "pg_subtrans",			"pg_tblspc",
		 "pg_twophase",	 "pg_wal/archive_status"};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
	{
		if (!ha_files_make_directory(ha_path("%s/%s", data, names[i]).text, 0700, fault))
			return false;
	}
	return true;
}

/* The repository may be write-protected. */
static int
make_writable(const char *path, const struct stat *about, int kind, struct FTW *place)
{
	(void) place;
	return kind == FTW_SL || (about->st_mode & S_IWUSR) ? 0 : chmod(path, (about->st_mode & 0777) | S_IWUSR);
}

/* The member's own settings are put away for the time of the recovery: PostgreSQL reads that file in any case. */
static bool
prepare(const HaRestore *restore, HaFault *fault)
{
	const char *data = restore->data.text;
	HaPath work = ha_path("%s/" HA_RESTORE_WORK, data);
	HaPath conf = ha_path("%s/" HA_RESTORE_AUTO_CONF, data);
	HaPath aside = ha_path("%s/" HA_RESTORE_AUTO_CONF, work.text);

	if (!ha_files_remove_tree(ha_path("%s/" HA_LOCAL_FOLDER, data).text, fault) ||
		!ha_files_remove_tree(work.text, fault) || !ha_files_make_directory(work.text, 0700, fault))
		return false;
	if (rename(conf.text, aside.text) != 0 && errno != ENOENT)
		return ha_file_fault_rename(fault, conf.text, aside.text);
	if (!ha_files_write_line(data, HA_PGDATA_SIGNAL_RECOVERY, "", fault))
		return false;
	return (ha_repository_has_stanza(restore->plan->catalog->repository) || move_tablespaces(restore, fault)) &&
		lay_out_wal(restore, work.text, fault) && lay_out_histories(restore, work.text, fault);
}

/* Replay links a new tablespace to the place that the WAL names, and writes there. The operator must have named it. */
static bool
check_new_tablespaces(const HaRestore *restore, HaFault *fault)
{
	const HaPlan *plan = restore->plan;

	if (plan->tablespace_count > HA_PLAN_TABLESPACES_MAX)
		return ha_fault(fault, "choose an earlier target, or a target after the next backup",
						"more than %d tablespaces were created between the backup and the target",
						HA_PLAN_TABLESPACES_MAX);
	for (int i = 0; i < plan->tablespace_count; i++)
	{
		const char *location = plan->tablespace[i];
		bool named = false;

		for (const char *const *given = restore->locations; given != NULL && *given != NULL; given++)
			named = named || strcmp(*given, location) == 0;
		if (!named || !ha_files_is_directory(location) || !ha_files_is_empty(location) || access(location, W_OK) != 0)
			return ha_fault(fault,
							"create that directory, empty and owned by you, and specify it with --location; or "
							"choose a target after the next backup",
							"WAL replay must create a tablespace in \"%.300s\", which requires --location and an "
							"empty, writable directory",
							location);
	}
	return true;
}

static size_t data_length;

static int
is_planted_link(const char *path, const struct stat *about, int kind, struct FTW *where)
{
	const char *below = path + data_length;

	(void) about;
	return kind == FTW_DNR ||
		(kind == FTW_SL &&
		 (where->level != 2 ||
		  (strncmp(below, "/pg_tblspc/", 11) != 0 &&
		   (strncmp(below, "/" HA_RESTORE_WORK "/", sizeof(HA_RESTORE_WORK) + 1) != 0 || path[where->base] != '0'))));
}

/* No process of the cell lives any more. From here on we work in the directory, and must not be led out of it. */
static bool
check_links(const HaRestore *restore, HaFault *fault)
{
	data_length = strlen(restore->data.text);
	return nftw(restore->data.text, is_planted_link, 16, FTW_PHYS) == 0 ||
		ha_fault_lasting(fault, NULL,
						 "recovery left an unexpected symbolic link or an unreadable directory in the data "
						 "directory");
}

/* ---- Comparing ---- */

/* Where the recovery has ended, the new timeline begins. */
static bool
compare(HaRestore *restore, HaFault *fault)
{
	const HaPlan *plan = restore->plan;
	const HaWalFolder *wal = &plan->catalog->wal;
	static HaLine line;
	HaControl control;
	HaWalFile file;

	if (!ha_pgdata_control(plan->catalog->repository->programs, restore->data.text, &control, fault))
		return false;
	if (control.state != HA_CONTROL_SHUT_DOWN ||
		!ha_wal_folder_read_line(ha_path("%s/pg_wal", restore->data.text).text, control.tli, &line))
		return ha_fault(fault, NULL, "the restored server did not shut down cleanly");
	restore->reached_lsn = line.begin[line.count - 1];
	if (restore->reached_lsn == plan->expected_lsn)
		return true;
	file = (HaWalFile){restore->reached_lsn, ha_windows_tli_at(wal->line, restore->reached_lsn), false, 0};
	return ha_fault_lasting(fault, NULL, "recovery ended at %X/%X, expected %X/%X: \"%s\" is damaged or missing",
							HA_LSN_ARGS(restore->reached_lsn), HA_LSN_ARGS(plan->expected_lsn),
							ha_wal_folder_path(wal, file).text);
}

/* The subset of a chain is copied, and then put together. */
static uint64_t
copy_bytes(const HaRestore *restore)
{
	if (restore->subset == NULL)
		return ha_plan_bytes(restore->plan);
	if (restore->plan->backup->incremental)
		return 2 * restore->subset->kept_bytes;
	return restore->subset->kept_bytes;
}

/* A search for the target can have fetched more WAL than the plan needs, and to the same disk. */
static bool
check_space(const HaRestore *restore, HaFault *fault)
{
	const HaPlan *plan = restore->plan;
	const HaArchive *archive = &plan->catalog->wal.archive;
	uint64_t unfetched = (uint64_t) ha_archive_count_unfetched(archive, plan->backup->start_lsn, plan->expected_lsn);
	uint64_t copied = restore->takes_files && !plan->backup->incremental ? 0 : copy_bytes(restore);
	uint64_t needed = copied + copy_bytes(restore) / 10 + unfetched * archive->files.segment_bytes;
	uint64_t space;

	if (ha_files_space(restore->data.text) < needed + ha_repository_reserve(restore->data.text))
		ha_archive_discard_outside(archive, plan->backup->start_lsn, plan->expected_lsn);
	space = ha_files_space(restore->data.text);
	return space >= needed || errno == ENOTSUP ||
		ha_fault(fault, NULL, "not enough disk space in \"%s\": %s required, %s free", restore->data.text,
				 ha_moment_size(needed).text, ha_moment_size(space).text);
}

static bool
copy_files(HaRestore *restore, HaFault *fault)
{
	if (restore->subset != NULL)
		return ha_restore_copy_subset(restore, fault);
	if (ha_repository_has_stanza(restore->plan->catalog->repository))
		return ha_pgbackrest_restore(restore, fault);
	return copy_and_verify(restore, fault);
}

bool
ha_restore_copy(HaRestore *restore, HaFault *fault)
{
	const char *data = restore->data.text;

	if (!copy_files(restore, fault))
		return false;
	if (chmod(data, 0700) != 0 || nftw(data, make_writable, 16, FTW_PHYS) != 0)
		return ha_file_fault(fault, HA_FILE_SET_PERMISSIONS, data);
	return make_folders(data, fault) && ha_files_remove(data, HA_PGDATA_SIGNAL_STANDBY, fault) &&
		ha_files_remove(data, HA_PGDATA_SIGNAL_RECOVERY, fault) && ha_files_remove(data, "backup_manifest", fault) &&
		ha_files_remove(data, "tablespace_map", fault) && ha_files_remove(data, HA_BACKUP_FIRST_RECORD, fault) &&
		ha_files_remove(data, "postmaster.pid", fault) &&
		ha_files_remove_tree(ha_path("%s/" HA_LOCAL_STATE, data).text, fault);
}

bool
ha_restore_run(HaRestore *restore, HaFault *fault)
{
	restore->confined = ha_cell_possible();
	return check_space(restore, fault) && check_new_tablespaces(restore, fault) && ha_restore_copy(restore, fault) &&
		prepare(restore, fault) && ha_restore_recover(restore, fault) && check_links(restore, fault) &&
		compare(restore, fault);
}
