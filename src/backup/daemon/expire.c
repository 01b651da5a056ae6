/*
 * expire.c: of parts.h, the only place that removes backups and WAL. backup/pure/retention.h chooses.
 */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/daemon/parts.h"
#include "backup/generation.h"
#include "common/clock.h"
#include "common/files.h"

#define FAILED_KEPT 20
#define DRILLS_KEPT 100

static void
remove_entries(const HaRepository *repository, const char *folder,
			   bool (*goes)(const char *name, const char *path, const void *by), const void *by)
{
	HaPath path = ha_repository_path(repository, "%s", folder);
	DIR *dir = opendir(path.text);
	const struct dirent *entry;

	while (dir != NULL && (entry = readdir(dir)) != NULL)
	{
		HaPath below = ha_path("%s/%s", path.text, entry->d_name);

		if (entry->d_name[0] != '.' && goes(entry->d_name, below.text, by))
			(void) ha_files_remove_tree(below.text, HA_FILE_WARN);
	}
	if (dir != NULL)
		closedir(dir);
}

static bool
is_left_over(const char *name, const char *path, const void *by)
{
	(void) path;
	(void) by;
	return strlen(name) == 20 && (strcmp(name + 15, "Z.new") == 0 || strcmp(name + 15, "Z.old") == 0);
}

typedef struct Oldest
{
	HaLsn start;
	uint32_t segment_bytes;
} Oldest;

static bool
is_old_wal(const char *name, const char *path, const void *by)
{
	const Oldest *first = by;
	HaWalFile file;

	(void) path;
	if (strncmp(name, "lost-", 5) == 0 || strncmp(name, "damaged-", 8) == 0)
		return strtoull(strchr(name, '-') + 1, NULL, 16) < first->start;
	return ha_windows_parse_file(name, first->segment_bytes, &file) && file.start < first->start;
}

static bool
is_older(const char *name, const char *path, const void *by)
{
	struct stat about;

	(void) name;
	return lstat(path, &about) == 0 && about.st_mtime * HA_SECOND_US < *(const int64_t *) by;
}

static int
root_of(const HaCatalog *catalog, int index)
{
	while (catalog->backup[index].parent >= 0)
		index = catalog->backup[index].parent;
	return index;
}

static void
remove_note(const HaCatalog *catalog, const char *kind, const char *id)
{
	ha_files_discard(ha_repository_path(catalog->repository, "notes/%s%s.json", kind, id).text);
}

/* The newest of its backups first, and each one by a rename: what is left at any moment is whole. */
static void
remove_chain(HaCatalog *catalog, int root)
{
	for (int i = catalog->count - 1; i >= root; i--)
	{
		HaBackup *backup = &catalog->backup[i];
		HaPath old = ha_repository_path(catalog->repository, "base/%s.old", backup->id);

		if (root_of(catalog, i) != root)
			continue;
		if (rename(ha_repository_path(catalog->repository, "base/%s", backup->id).text, old.text) != 0)
			return;
		remove_note(catalog, "", backup->id);
		ha_files_discard(ha_repository_path(catalog->repository, "notes/%s.discarded", backup->id).text);
		ha_repository_say(catalog->repository,
						  ha_files_remove_tree(old.text, HA_FAULT_IGNORED) ?
							  "backup %s expired, and was removed" :
							  "backup %s expired, but its directory could not be removed",
						  backup->id);
		backup->state = HA_BACKUP_FAILED;
	}
}

typedef struct Chains
{
	HaBackupChain *chain;
	int *root; /* the index of each chain's full backup in its catalog */
	int count;
	int sound;
	bool has_proven;
} Chains;

static void
add_chains(Chains *chains, const HaCatalog *catalog, int64_t after_us)
{
	chains->has_proven = false;
	for (int i = 0; chains->chain != NULL && chains->root != NULL && i < catalog->count; i++)
	{
		const HaBackup *backup = &catalog->backup[i];
		int64_t started_us = backup->started_us != 0 ? backup->started_us : backup->checked_us;
		bool good = backup->state == HA_BACKUP_GOOD;

		if (backup->state <= HA_BACKUP_FAILED || backup->state == HA_BACKUP_UNCHECKED || backup->parent >= 0 ||
			started_us < after_us)
			continue;
		chains->root[chains->count] = i;
		chains->sound = good && backup->bad_pages[0] == '\0' ? chains->count : chains->sound;
		chains->has_proven = chains->has_proven || (good && backup->proven_us != 0);
		chains->chain[chains->count++] = (HaBackupChain){started_us, backup->ended_us, good,
														 backup->state == HA_BACKUP_BEHIND_FORK,
														 backup->proven_us != 0};
	}
}

/* `current` is NULL, or the current generation. Its later chains count too, and one of them must be proven. */
static void
remove_one_chain(HaCatalog *catalog, const HaCatalog *current, HaUs keep_us)
{
	size_t room = (size_t) catalog->count + (size_t) (current != NULL ? current->count : 0) + 1;
	Chains chains = {.chain = calloc(room, sizeof(HaBackupChain)), .root = calloc(room, sizeof(int)), .sound = -1};
	int own_count;
	int chosen;

	add_chains(&chains, catalog, INT64_MIN);
	own_count = chains.count;
	if (current != NULL && own_count > 0)
		add_chains(&chains, current, chains.chain[own_count - 1].started_us);
	if (chains.sound >= 0)
		chains.chain[chains.sound].last_sound = true;
	chosen = ha_retention_choose(chains.chain, chains.count, keep_us, ha_clock_wall_us());
	if (chosen >= 0 && chosen < own_count && (current == NULL || chains.has_proven))
		remove_chain(catalog, chains.root[chosen]);
	free(chains.chain);
	free(chains.root);
}

/* A backup whose manifest is damaged does not say what it needs: all WAL stays as long as it does. */
static void
remove_wal(const HaCatalog *catalog)
{
	const HaBackup *newest = ha_catalog_newest(catalog, true);
	Oldest first = {newest != NULL ? newest->start_lsn : 0, catalog->repository->segment_bytes};
	int64_t now_us = ha_clock_wall_us();
	int64_t until_us = (newest == NULL				  ? 0 :
							newest->ended_us < now_us ? newest->ended_us :
														now_us) -
		HA_RETENTION_ASIDE_US;

	for (int i = 0; i < catalog->count; i++)
	{
		if (catalog->backup[i].state > HA_BACKUP_FAILED && catalog->backup[i].start_lsn < first.start)
			first.start = catalog->backup[i].start_lsn;
	}
	first.start -= first.start % catalog->repository->segment_bytes;
	remove_entries(catalog->repository, "wal", is_old_wal, &first);
	remove_entries(catalog->repository, "notes", is_old_wal, &first);
	remove_entries(catalog->repository, "notes/seals", is_old_wal, &first);
	remove_entries(catalog->repository, "aside", is_older, &until_us);
}

/*
 * A drill that passed is the proof of its backup, and stays as long as that does. Without a backup, the first failure
 * says since when there is none.
 */
void
ha_backup_expire_notes(const HaCatalog *catalog)
{
	int first = ha_catalog_newest(catalog, true) == NULL ? 1 : 0;
	int failed = 0;

	for (int i = catalog->count - 1; i >= first; i--)
	{
		if (catalog->backup[i].state == HA_BACKUP_FAILED && ++failed > FAILED_KEPT)
			remove_note(catalog, "", catalog->backup[i].id);
	}
	for (size_t i = 0; i + DRILLS_KEPT < json_array_size(catalog->drills); i++)
	{
		const json_t *drill = json_array_get(catalog->drills, i);

		if (strcmp(ha_json_text(drill, "verdict"), "passed") != 0 ||
			ha_catalog_find(catalog, ha_json_text(drill, "backup")) < 0)
			remove_note(catalog, "drill-", ha_json_text(drill, "drill"));
	}
}

/* Can a later backup restore all of --keep? */
static bool
is_superseded(const HaCatalog *catalog, const HaBackup *backup, HaUs keep_us)
{
	for (const HaBackup *later = backup + 1; later < catalog->backup + catalog->count; later++)
	{
		if (later->state == HA_BACKUP_GOOD && ha_clock_wall_us() - later->ended_us >= keep_us)
			return true;
	}
	return false;
}

/* It may come back, as when disks are changed, and need its WAL. */
static bool
is_one_away(const HaCatalog *catalog, HaUs keep_us)
{
	for (const HaBackup *backup = catalog->backup; backup < catalog->backup + catalog->count; backup++)
	{
		if (!backup->away || is_superseded(catalog, backup, keep_us))
			continue;
		ha_repository_say(catalog->repository,
						  "expiry of backups and WAL is suspended, because the directory of backup %s is missing; "
						  "if it is permanently lost, remove notes/%s.json",
						  backup->id, backup->id);
		return true;
	}
	return false;
}

/* pgBackRest expires its backups itself. Their labels are like 20261220-010000F. */
static bool
is_of_expired_label(const char *name, const char *path, const void *catalog)
{
	(void) path;
	return strspn(name, "0123456789-") == 15 && name[15] == 'F' &&
		ha_catalog_find(catalog, ha_path("%.*s", (int) strcspn(name, "."), name).text) < 0;
}

void
ha_backup_expire(HaCatalog *catalog, HaUs keep_us)
{
	if (is_one_away(catalog, keep_us))
		return;
	if (ha_repository_has_stanza(catalog->repository))
		remove_entries(catalog->repository, "notes", is_of_expired_label, catalog);
	else
		remove_one_chain(catalog, NULL, keep_us);
	remove_wal(catalog);
}

static bool
has_proven_backup(const HaCatalog *catalog)
{
	for (int i = 0; i < catalog->count; i++)
	{
		if (catalog->backup[i].state == HA_BACKUP_GOOD && catalog->backup[i].proven_us != 0)
			return true;
	}
	return false;
}

/* When the last backup of a generation has gone, its WAL is of no use any more. */
static void
expire_generation(HaCatalog *catalog, const HaCatalog *current, HaUs keep_us)
{
	int64_t kept_us = ha_clock_wall_us() - keep_us;
	int64_t kept_aside_us = ha_clock_wall_us() - HA_RETENTION_ASIDE_US;

	remove_one_chain(catalog, current, keep_us);
	remove_wal(catalog);
	for (int i = 0; i < catalog->count; i++)
	{
		if (catalog->backup[i].state > HA_BACKUP_FAILED)
			return;
	}
	remove_entries(catalog->repository, "wal", is_older, &kept_us);
	remove_entries(catalog->repository, "notes/seals", is_older, &kept_us);
	remove_entries(catalog->repository, "aside", is_older, &kept_aside_us);
}

void
ha_backup_expire_generations(const HaCatalog *current, HaUs keep_us)
{
	if (ha_repository_has_stanza(current->repository) || !has_proven_backup(current))
		return;
	for (uint64_t id = 0; (id = ha_generation_next_other(current->repository, id)) != 0;)
	{
		HaRepository other = *current->repository;
		HaCatalog catalog = {0};
		int lock = ha_generation_open(&other, id, HA_FAULT_IGNORED) ? ha_repository_lock(&other, HA_LOCK_REMOVE, 0) :
																	  -1;

		if (lock < 0)
			continue;
		ha_backup_remove_leftovers(&other);
		if (ha_catalog_open(&catalog, &other, HA_FAULT_IGNORED) && !is_one_away(&catalog, keep_us))
			expire_generation(&catalog, current, keep_us);
		ha_catalog_close(&catalog);
		close(lock);
	}
}

void
ha_backup_remove_leftovers(const HaRepository *repository)
{
	remove_entries(repository, "base", is_left_over, NULL);
}
