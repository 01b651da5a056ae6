/*
 * restore_subset_own.c: of restore.h, the partial copy from a backup that pg_basebackup has taken.
 *
 * Each backup of the chain is copied without the holes, while pg_verifybackup checks the same files. The copies of a
 * longer chain are then put together by pg_combinebackup. A partial check gives no verdict on the backup.
 */
#include <dirent.h>
#include <fcntl.h>
#include <fts.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/restore.h"
#include "backup/verify.h"
#include "common/clock.h"
#include "common/files.h"

#define INCREMENTAL_PREFIX "INCREMENTAL."
#define BLOCK_BYTES 8192
#define SEND_BYTES ((size_t) 64 << 20)

/* An incremental file begins with this. */
typedef struct IncrementalHead
{
	uint32_t magic;
	uint32_t stored_blocks;
	uint32_t whole_blocks;
} IncrementalHead;

typedef struct Walk
{
	HaSubset *subset;
	const HaRestore *restore;
	HaFault *fault;
	HaPath from;
	HaPath to;
	json_t *ignored; /* The keys are the paths that are neither checked nor copied. */
} Walk;

/* `path` is relative to the backup. */
typedef bool (*Visit)(Walk *walk, const FTSENT *entry, const char *path);

/* ---- The files of a backup ---- */

[[nodiscard]] static bool
walk_through(Walk *walk, Visit visit)
{
	FTS *tree = fts_open((char *[]){walk->from.text, NULL}, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL);
	bool ok = true;

	if (tree == NULL)
		return ha_file_fault(walk->fault, HA_FILE_OPEN_DIRECTORY, walk->from.text);
	for (const FTSENT *entry; ok && (entry = fts_read(tree)) != NULL;)
	{
		if (entry->fts_info != FTS_F && entry->fts_info != FTS_D && entry->fts_info != FTS_DP)
			ok = ha_fault(walk->fault, NULL, "\"%s\" is not a readable file or directory", entry->fts_path);
		else if (entry->fts_info != FTS_DP && entry->fts_level > FTS_ROOTLEVEL)
			ok = visit(walk, entry, entry->fts_path + strlen(walk->from.text) + 1);
	}
	(void) fts_close(tree);
	return ok;
}

static bool
is_incremental(const FTSENT *entry)
{
	return strncmp(entry->fts_name, INCREMENTAL_PREFIX, strlen(INCREMENTAL_PREFIX)) == 0;
}

static HaPath
restored_path(const FTSENT *entry, const char *path)
{
	if (!is_incremental(entry))
		return ha_path("%s", path);
	return ha_path("%.*s%s", (int) (basename(path) - path), path, entry->fts_name + strlen(INCREMENTAL_PREFIX));
}

static uint64_t
restored_bytes(const FTSENT *entry)
{
	IncrementalHead head = {0};
	int file;

	if (!is_incremental(entry))
		return (uint64_t) entry->fts_statp->st_size;
	file = open(entry->fts_path, O_RDONLY | O_CLOEXEC);
	if (read(file, &head, sizeof(head)) != sizeof(head))
		head.whole_blocks = 0;
	close(file);
	return (uint64_t) head.whole_blocks * BLOCK_BYTES;
}

/* ---- Listing ---- */

static bool
offer(Walk *walk, const FTSENT *entry, const char *path)
{
	HaPath restored = restored_path(entry, path);
	HaPath place = ha_path("%s/%s", walk->restore->data.text, restored.text);

	if (entry->fts_info == FTS_F)
		ha_subset_offer(walk->subset, &(HaSubsetFile){restored.text, place.text, restored_bytes(entry)});
	return true;
}

bool
ha_restore_list_own(const HaRestore *restore, HaSubset *subset)
{
	const HaPlan *plan = restore->plan;
	HaFault *ignored = HA_FAULT_IGNORED;
	Walk walk = {subset, restore, ignored, ha_repository_path(plan->catalog->repository, "base/%s", plan->backup->id)};

	return walk_through(&walk, offer);
}

/* ---- Copying ---- */

/* An older backup also has the files of tables that were dropped since. */
static bool
is_needless(const Walk *walk, const FTSENT *entry, const char *path)
{
	const HaPlan *plan = walk->restore->plan;
	HaPath restored = restored_path(entry, path);
	const char *name = basename(restored.text);
	HaPath folder = ha_repository_path(plan->catalog->repository, "base/%s/%.*s", plan->backup->id,
									   (int) (name - restored.text), restored.text);

	if (json_object_get(walk->subset->holes, restored.text) != NULL)
		return true;
	return ha_subset_may_leave_out(restored.text, (uint64_t) entry->fts_statp->st_size) &&
		!ha_files_exists(ha_path("%s%s", folder.text, name).text) &&
		!ha_files_exists(ha_path("%s" INCREMENTAL_PREFIX "%s", folder.text, name).text);
}

static bool
note_needless(Walk *walk, const FTSENT *entry, const char *path)
{
	if (entry->fts_info == FTS_F && is_needless(walk, entry, path))
		(void) json_object_set_new(walk->ignored, path, json_true());
	return true;
}

[[nodiscard]] static bool
send_all(const Walk *walk, int source, int target, const char *to)
{
	HaUs began_us = ha_clock_now().mono_us;
	ssize_t sent;

	while ((sent = sendfile(target, source, NULL, SEND_BYTES)) > 0)
	{
		if (ha_restore_is_over(walk->restore, began_us, walk->fault))
			return false;
	}
	return sent == 0 || ha_file_fault(walk->fault, HA_FILE_WRITE, to);
}

static bool
copy(Walk *walk, const FTSENT *entry, const char *path)
{
	HaPath to = ha_path("%s/%s", walk->to.text, path);
	int source;
	int target;
	bool ok;

	if (entry->fts_info == FTS_D)
		return ha_files_make_directory(to.text, 0700, walk->fault);
	if (json_object_get(walk->ignored, path) != NULL)
		return true;
	source = open(entry->fts_path, O_RDONLY | O_CLOEXEC);
	if (source < 0)
		return ha_file_fault(walk->fault, HA_FILE_READ, entry->fts_path);
	target = open(to.text, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	ok = send_all(walk, source, target, to.text);
	close(source);
	return (close(target) == 0 || ha_file_fault(walk->fault, HA_FILE_WRITE, to.text)) && ok;
}

[[nodiscard]] static bool
copy_and_verify(const HaRestore *restore, const HaBackup *backup, HaPath to, HaFault *fault)
{
	const HaRepository *repository = restore->plan->catalog->repository;
	Walk walk = {restore->subset, restore, fault, ha_repository_path(repository, "base/%s", backup->id), to,
				 json_pack("{}")};
	HaTask verify;
	bool ok = walk_through(&walk, note_needless) && ha_files_make_directory(to.text, 0700, fault) &&
		ha_verify_begin_without(repository, backup->id, walk.ignored, &verify, fault);

	if (ok)
	{
		ok = walk_through(&walk, copy) && ha_verify_end(repository, backup->id, &verify, fault);
		ha_task_stop(&verify, SIGKILL, 0);
	}
	json_decref(walk.ignored);
	return ok;
}

/* ---- A chain ---- */

[[nodiscard]] static bool
move_up(const char *folder, const char *data, HaFault *fault)
{
	glob_t found = {0};
	bool ok = true;

	(void) ha_files_glob(folder, "*", 0, &found);
	for (size_t i = 0; ok && i < found.gl_pathc; i++)
		ok = ha_files_rename(found.gl_pathv[i], ha_path("%s/%s", data, basename(found.gl_pathv[i])).text, fault);
	globfree(&found);
	return ok;
}

[[nodiscard]] static bool
copy_chain(const HaRestore *restore, HaFault *fault)
{
	const HaCatalog *catalog = restore->plan->catalog;
	HaPath work = ha_path("%s/" HA_RESTORE_WORK, restore->data.text);
	HaPath whole = ha_path("%s/whole", work.text);
	HaTask task;

	for (int i = (int) (restore->plan->backup - catalog->backup); i >= 0; i = catalog->backup[i].parent)
	{
		if (!copy_and_verify(restore, &catalog->backup[i], ha_path("%s/%s", work.text, catalog->backup[i].id), fault))
			return false;
	}
	ha_restore_begin_combining(restore, work.text, whole.text, &task);
	return ha_restore_await(restore, &task, task.child.began_us, fault) && ha_task_succeeded(&task, fault) &&
		move_up(whole.text, restore->data.text, fault) && ha_files_remove_tree(work.text, fault);
}

bool
ha_restore_copy_own_subset(HaRestore *restore, HaFault *fault)
{
	const HaBackup *backup = restore->plan->backup;

	if (backup->parent >= 0)
		return copy_chain(restore, fault) && ha_subset_make_holes(restore->subset, fault);
	return copy_and_verify(restore, backup, restore->data, fault) && ha_subset_make_holes(restore->subset, fault);
}
