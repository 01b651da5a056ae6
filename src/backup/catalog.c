/*
 * catalog.c: see catalog.h.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/catalog.h"
#include "common/files.h"
#include "backup/pgbackrest/listing.h"

#define MANIFEST_TAIL_BYTES 65536

static const char *const state_names[] = {"copying", "waiting",		"checking",	 "failed",
										  "damaged", "behind_fork", "unchecked", "good"};

/* ---- One backup ---- */

/* The ranges of WAL stand at the end of a manifest, the newest timeline first (AddWALInfoToBackupManifest()). */
static bool
read_ranges(const char *path, HaBackup *backup)
{
	static char tail[MANIFEST_TAIL_BYTES + 1];
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	struct stat about = {0};
	ssize_t count = fd < 0 || fstat(fd, &about) != 0 ?
		-1 :
		pread(fd, tail, MANIFEST_TAIL_BYTES,
			  about.st_size > MANIFEST_TAIL_BYTES ? about.st_size - MANIFEST_TAIL_BYTES : 0);
	const char *at;
	unsigned tli, part[4];

	if (fd >= 0)
		close(fd);
	tail[count > 0 ? count : 0] = '\0';
	backup->end_lsn = 0;
	for (at = strstr(tail, "\n\"WAL-Ranges\""); at != NULL; at = strchr(at + 1, '\n'))
	{
		if (sscanf(at, " { \"Timeline\": %9u, \"Start-LSN\": \"%8X/%8X\", \"End-LSN\": \"%8X/%8X\"", &tli, &part[0],
				   &part[1], &part[2], &part[3]) != 5)
			continue;
		backup->start_lsn = (HaLsn) part[0] << 32 | part[1];
		backup->start_tli = tli;
		if (backup->end_lsn == 0)
		{
			backup->end_lsn = (HaLsn) part[2] << 32 | part[3];
			backup->tli = tli;
		}
	}
	if (backup->ended_us == 0)
		backup->ended_us = ((int64_t) about.st_mtime + 1) * 1000000;
	return backup->end_lsn != 0 && strstr(tail, "\n\"Manifest-Checksum\"") != NULL;
}

bool
ha_backup_read(const HaRepository *repository, const char *folder, HaBackup *backup, HaFault *fault)
{
	HaPath path = ha_repository_path(repository, "base/%s/backup_label", folder);
	char *label = ha_files_read(path.text, 65536, NULL);
	const char *at = label != NULL ? strstr(label, "\nINCREMENTAL FROM LSN: ") : NULL;
	bool ok = label != NULL;
	unsigned high = 0;
	unsigned low = 0;

	backup->incremental = at != NULL && sscanf(at, " INCREMENTAL FROM LSN: %8X/%8X", &high, &low) == 2;
	backup->parent_lsn = (HaLsn) high << 32 | low;
	free(label);
	if (ok)
		path = ha_repository_path(repository, "base/%s/backup_manifest", folder);
	return (ok && read_ranges(path.text, backup)) ||
		ha_fault_lasting(fault, NULL, "\"%s\" is missing or damaged", path.text);
}

bool
ha_backup_is_on(const HaRepository *repository, const char *folder, const HaBackup *backup, const HaWalFolder *wal)
{
	HaPath path = ha_repository_path(repository, "base/%s", folder);
	size_t count = 0;
	char *first = ha_files_read(ha_path("%s/" HA_BACKUP_FIRST_RECORD, path.text).text, sizeof(HaFirstRecord), &count);
	bool other = first != NULL && ha_wal_folder_begins_otherwise(wal, backup->tli, (const uint8_t *) first, count);
	static HaLine own;

	free(first);
	if (other || backup->end_lsn > ha_windows_end_of(wal->line, backup->tli) ||
		(repository->aside == NULL &&
		 ha_files_exists(ha_repository_path(repository, "notes/%s.discarded", backup->id).text)))
		return false;
	return !ha_wal_folder_read_line(ha_path("%s/pg_wal", path.text).text, backup->tli, &own) ||
		ha_windows_descends(wal->line, &own);
}

bool
ha_backup_note_discarded(const HaRepository *repository, const HaBackup *backup, HaFault *fault)
{
	HaPath path = ha_repository_path(repository, "notes/%s.discarded", backup->id);

	return ha_files_write(path.text, "", 0, 0600, fault);
}

static json_t *
note_of(const HaBackup *backup)
{
	json_t *note = json_pack("{ss ss ss}", "backup", backup->id, "kind", backup->incremental ? "incremental" : "full",
							 "state", state_names[backup->state]);

	ha_json_set_text(note, "reason", backup->reason);
	ha_json_set_text(note, "source", backup->source);
	ha_json_set_time(note, "started", backup->started_us);
	ha_json_set_time(note, "ended", backup->ended_us);
	ha_json_set_time(note, "checked", backup->checked_us);
	ha_json_set_seconds(note, "duration_s", backup->took_us);
	ha_json_set_seconds(note, "copy_s", backup->copy_us);
	ha_json_set_seconds(note, "verify_s", backup->verify_us);
	ha_json_set_text(note, "bad_pages", backup->bad_pages);
	if (backup->size_bytes != 0)
		json_object_set_new(note, "size_bytes", json_integer((json_int_t) backup->size_bytes));
	return note;
}

bool
ha_backup_write_note(const HaRepository *repository, const HaBackup *backup, HaFault *fault)
{
	json_t *note = note_of(backup);
	bool ok;

	ha_json_set_text(note, "tablespaces", backup->tablespaces);
	ok = ha_repository_write_note(repository, backup->id, note, fault);
	json_decref(note);
	return ok;
}

bool
ha_backup_write_verdict(const HaRepository *repository, const HaBackup *backup, HaFault *fault)
{
	if (ha_backup_write_note(repository, backup, fault))
		return true;
	return ha_fault_prefix(fault, "backup %s is %s, but that could not be recorded: ", backup->id,
						   state_names[backup->state]);
}

static void
read_note(const HaRepository *repository, HaBackup *backup)
{
	json_t *note = ha_repository_note(repository, backup->id);

	backup->state = HA_BACKUP_UNCHECKED;
	for (int state = 0; state <= HA_BACKUP_GOOD; state++)
		backup->state = strcmp(ha_json_text(note, "state"), state_names[state]) == 0 ? (HaBackupState) state :
																					   backup->state;
	snprintf(backup->reason, sizeof(backup->reason), "%s", ha_json_text(note, "reason"));
	snprintf(backup->source, sizeof(backup->source), "%s", ha_json_text(note, "source"));
	snprintf(backup->tablespaces, sizeof(backup->tablespaces), "%s", ha_json_text(note, "tablespaces"));
	backup->incremental = strcmp(ha_json_text(note, "kind"), "incremental") == 0;
	backup->started_us = ha_json_time(note, "started");
	backup->ended_us = ha_json_time(note, "ended");
	backup->checked_us = ha_json_time(note, "checked");
	backup->took_us = (HaUs) (json_number_value(json_object_get(note, "duration_s")) * 1e6);
	backup->copy_us = (HaUs) (json_number_value(json_object_get(note, "copy_s")) * 1e6);
	backup->verify_us = (HaUs) (json_number_value(json_object_get(note, "verify_s")) * 1e6);
	snprintf(backup->bad_pages, sizeof(backup->bad_pages), "%s", ha_json_text(note, "bad_pages"));
	backup->size_bytes = (uint64_t) json_integer_value(json_object_get(note, "size_bytes"));
	json_decref(note);
}

static void
judge(HaBackup *backup, HaBackupState state, const char *reason)
{
	backup->state = state;
	snprintf(backup->reason, sizeof(backup->reason), "%s", reason);
}

static void
read_backup(const HaCatalog *catalog, HaBackup *backup)
{
	const HaRepository *repository = catalog->repository;
	HaFault fault;

	read_note(repository, backup);
	if (!ha_files_exists(ha_repository_path(repository, "base/%s", backup->id).text))
	{
		backup->away = backup->state > HA_BACKUP_FAILED;
		if (backup->away)
			judge(backup, HA_BACKUP_FAILED, "its folder is gone");
		return;
	}
	if (backup->state <= HA_BACKUP_FAILED)
		judge(backup, HA_BACKUP_UNCHECKED, "");
	if (!ha_backup_read(repository, backup->id, backup, &fault))
		judge(backup, HA_BACKUP_DAMAGED, fault.text);
	else if (!ha_backup_is_on(repository, backup->id, backup, &catalog->wal))
		judge(backup, HA_BACKUP_BEHIND_FORK, "the backup ends in WAL that a failover or a recovery discarded");
}

/* ---- All of them ---- */

static bool
is_id(const char *name, const char *rest)
{
	return strspn(name, "0123456789") == 8 && name[8] == 'T' && strspn(name + 9, "0123456789") == 6 &&
		name[15] == 'Z' && strcmp(name + 16, rest) == 0;
}

static HaBackup *
append(HaCatalog *catalog, const char *id)
{
	HaBackup *more = realloc(catalog->backup, (size_t) (catalog->count + 1) * sizeof(HaBackup));

	if (more == NULL)
		return NULL;
	catalog->backup = more;
	more += catalog->count++;
	*more = (HaBackup){.parent = -1};
	snprintf(more->id, sizeof(more->id), "%.*s", (int) strcspn(id, "."), id);
	return more;
}

static bool
add_backup(HaCatalog *catalog, const char *name)
{
	HaBackup *backup;

	for (int i = 0; i < catalog->count; i++)
	{
		if (strncmp(catalog->backup[i].id, name, 16) == 0)
			return true;
	}
	backup = append(catalog, name);
	if (backup != NULL)
		read_backup(catalog, backup);
	return backup != NULL;
}

static bool
add_stanza(HaCatalog *catalog, HaFault *fault)
{
	const json_t *entry;
	size_t i;

	catalog->listing = ha_pgbackrest_list(catalog->repository, fault);
	if (catalog->listing == NULL ||
		!ha_wal_folder_open_archive(&catalog->wal, catalog->repository, catalog->listing, fault))
		return false;
	json_array_foreach(json_object_get(catalog->listing, "backups"), i, entry)
	{
		HaBackup *backup = append(catalog, ha_json_text(entry, "label"));

		if (backup == NULL)
			return ha_fault(fault, NULL, "out of memory");
		read_note(catalog->repository, backup);
		backup->has_damaged_files = backup->state == HA_BACKUP_DAMAGED;
		ha_pgbackrest_read_backup(entry, backup);
		snprintf(backup->prior, sizeof(backup->prior), "%s", ha_json_text(entry, "prior"));
		if (backup->end_lsn == 0)
			catalog->count--; /* taken offline, or by a release that notes no positions */
		else if (backup->end_lsn > ha_windows_end_of(catalog->wal.line, backup->tli))
			judge(backup, HA_BACKUP_BEHIND_FORK, "the backup ends in WAL that a failover or a recovery discarded");
		else if (backup->end_lsn <= catalog->wal.received &&
				 ha_windows_reach(&catalog->wal.files, catalog->wal.line, backup->start_lsn) < backup->end_lsn)
			judge(backup, HA_BACKUP_DAMAGED, "WAL written during the backup is missing from the archive");
		else if (backup->state != HA_BACKUP_DAMAGED)
			judge(backup, HA_BACKUP_GOOD, "");
	}
	return true;
}

int
ha_catalog_find(const HaCatalog *catalog, const char *id)
{
	for (int i = 0; i < catalog->count; i++)
	{
		if (catalog->backup[i].state > HA_BACKUP_FAILED && strcmp(catalog->backup[i].id, id) == 0)
			return i;
	}
	return -1;
}

/* A drill proves nothing about the backups in another pgBackRest repository. */
static void
add_drill(HaCatalog *catalog, const char *name)
{
	json_t *note = ha_repository_note(catalog->repository, name);

	if (ha_repository_note_applies(catalog->repository, note))
		json_array_append(catalog->drills, note);
	json_decref(note);
}

static bool
add_folder(HaCatalog *catalog, const char *folder, const char *ending, HaFault *fault)
{
	HaPath path = ha_repository_path(catalog->repository, "%s", folder);
	struct dirent **names;
	int count = scandir(path.text, &names, NULL, alphasort);
	bool ok = count >= 0 || (errno == ENOENT && ending[0] != '\0');

	for (int i = 0; i < count; i++)
	{
		char *name = names[i]->d_name;

		if (is_id(name, ending))
			ok = ok && add_backup(catalog, name);
		else if (strncmp(name, "drill-", 6) == 0 && is_id(name + 6, ".json"))
			add_drill(catalog, strsep(&name, "."));
		free(names[i]);
	}
	if (count >= 0)
		free(names);
	return ok || ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, path.text);
}

static int
compare_backups(const void *a, const void *b)
{
	const HaBackup *one = a;
	const HaBackup *other = b;

	return one->end_lsn != other->end_lsn ? (one->end_lsn < other->end_lsn ? -1 : 1) : strcmp(one->id, other->id);
}

/* Of two that began at the same position either will do. */
static void
find_parent(HaCatalog *catalog, int index)
{
	HaBackup *backup = &catalog->backup[index];

	for (int i = 0; i < index; i++)
	{
		if (catalog->backup[i].start_lsn == backup->parent_lsn &&
			(backup->parent < 0 || ha_backup_is_usable(&catalog->backup[i])))
			backup->parent = i;
	}
	if (!ha_backup_is_usable(backup))
		return;
	if (backup->parent < 0)
		judge(backup, HA_BACKUP_DAMAGED, "the parent backup is missing");
	else if (!ha_backup_is_usable(&catalog->backup[backup->parent]))
		judge(backup, HA_BACKUP_DAMAGED, "the backup on which it builds is damaged");
}

/* pgBackRest's own check can overlook that an incremental backup refers to damaged files. */
static void
find_prior(HaCatalog *catalog, int index)
{
	HaBackup *backup = &catalog->backup[index];
	int prior = ha_catalog_find(catalog, backup->prior);

	if (prior < 0 || prior >= index)
		return;
	backup->parent = prior;
	if (ha_backup_is_usable(backup) && catalog->backup[prior].has_damaged_files)
	{
		judge(backup, HA_BACKUP_DAMAGED, "the backup on which it builds is damaged");
		backup->has_damaged_files = true;
	}
}

/* An incremental backup that was restored proves those on which it builds. */
static void
find_proof(HaCatalog *catalog, int index)
{
	size_t number;
	json_t *drill;

	json_array_foreach(catalog->drills, number, drill)
	{
		if (strcmp(ha_json_text(drill, "backup"), catalog->backup[index].id) != 0)
			continue;
		if (strcmp(ha_json_text(drill, "verdict"), "failed") == 0)
			catalog->backup[index].doubt = ha_json_text(drill, "reason");
		if (strcmp(ha_json_text(drill, "verdict"), "passed") != 0)
			continue;
		catalog->backup[index].doubt = NULL;
		for (int i = index; i >= 0; i = catalog->backup[i].parent)
			catalog->backup[i].proven_us = ha_json_time(drill, "started");
	}
}

/* A backup on a timeline that goes on from the newest one in wal/: that folder is behind, as in a copy that was cut
 * off. */
static bool
check_line(const HaCatalog *catalog, const HaBackup *backup, HaFault *fault)
{
	const HaRepository *repository = catalog->repository;
	HaPath folder = ha_repository_path(repository, "base/%s/pg_wal", backup->id);
	static HaLine own;

	return backup->state != HA_BACKUP_BEHIND_FORK || repository->aside != NULL ||
		ha_files_exists(ha_repository_path(repository, "notes/%s.discarded", backup->id).text) ||
		!ha_wal_folder_read_line(folder.text, backup->tli, &own) || own.count <= catalog->wal.line->count ||
		!ha_windows_descends(&own, catalog->wal.line) ||
		ha_fault_lasting(fault,
						 "if the WAL of that timeline is lost, copy the history file from the backup's "
						 "pg_wal into this directory",
						 "directory \"%s\" lacks timeline %u and file %08X.history, which backup %s requires",
						 catalog->wal.path.text, (unsigned) backup->tli, (unsigned) backup->tli, backup->id);
}

bool
ha_catalog_open(HaCatalog *catalog, const HaRepository *repository, HaFault *fault)
{
	*catalog = (HaCatalog){.repository = repository, .drills = json_array()};
	if (!(ha_repository_has_stanza(repository) ? add_stanza(catalog, fault) :
												 ha_wal_folder_open(&catalog->wal, repository, "wal", fault)) ||
		!add_folder(catalog, "base", "", fault) || !add_folder(catalog, "notes", ".json", fault))
		return false;
	if (catalog->count > 0)
		qsort(catalog->backup, (size_t) catalog->count, sizeof(HaBackup), compare_backups);
	for (int i = 0; i < catalog->count; i++)
	{
		if (catalog->backup[i].parent_lsn != 0)
			find_parent(catalog, i);
		else
			find_prior(catalog, i);
		find_proof(catalog, i);
		if (!check_line(catalog, &catalog->backup[i], fault))
			return false;
	}
	return true;
}

void
ha_catalog_close(HaCatalog *catalog)
{
	ha_wal_folder_close(&catalog->wal);
	free(catalog->backup);
	json_decref(catalog->drills);
	json_decref(catalog->listing);
	*catalog = (HaCatalog){0};
}

void
ha_catalog_distrust(HaCatalog *catalog, const HaBackup *backup)
{
	for (HaBackup *other = catalog->backup; other < catalog->backup + catalog->count; other++)
	{
		if (other == backup || (other->parent >= 0 && catalog->backup[other->parent].state == HA_BACKUP_DAMAGED))
			other->state = HA_BACKUP_DAMAGED;
	}
}

const HaBackup *
ha_catalog_newest(const HaCatalog *catalog, bool full)
{
	for (int i = catalog->count - 1; i >= 0; i--)
	{
		if (ha_backup_is_usable(&catalog->backup[i]) && !(full && catalog->backup[i].incremental))
			return &catalog->backup[i];
	}
	return NULL;
}

json_t *
ha_backup_row(const HaBackup *backup, const char *parent)
{
	json_t *row = note_of(backup);

	if (backup->state == HA_BACKUP_GOOD && backup->proven_us != 0)
		ha_json_set_text(row, "state", "proven");
	if (backup->state == HA_BACKUP_GOOD && backup->bad_pages[0] != '\0')
		ha_json_set_text(row, "reason", ha_path("the backup has damaged pages: %s", backup->bad_pages).text);
	ha_json_set_text(row, "parent", parent);
	json_object_set_new(row, "timeline", backup->tli != 0 ? json_integer(backup->tli) : json_null());
	ha_json_set_lsn(row, "start_lsn", backup->start_lsn);
	ha_json_set_lsn(row, "end_lsn", backup->end_lsn);
	ha_json_set_time(row, "proven", backup->proven_us);
	return row;
}

void
ha_catalog_add_own_rows(const HaCatalog *catalog, json_t *rows)
{
	for (int i = 0; i < catalog->count; i++)
	{
		int parent = catalog->backup[i].parent;

		json_array_append_new(rows, ha_backup_row(&catalog->backup[i], parent >= 0 ? catalog->backup[parent].id : ""));
	}
}
