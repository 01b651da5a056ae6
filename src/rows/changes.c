/*
 * changes.c: see changes.h.
 */
#include <stdlib.h>

#include "common/files.h"
#include "common/path.h"
#include "rows/changes.h"

/* The changes of other transactions count here too. */
#define RECORDS_MAX (4 * (uint64_t) HA_CHANGES_MAX)

/* The capacity of an array is the power of two that its count needs. Returns NULL if there is no memory. */
static void *
make_room(void *array, size_t count, size_t element_bytes)
{
	if (count == 0)
		return reallocarray(array, 1, element_bytes);
	if ((count & (count - 1)) == 0)
		return reallocarray(array, 2 * count, element_bytes);
	return array;
}

static void
add_id(HaChanges *changes, HaIdList *list, uint32_t id)
{
	HaIdEntry *more = make_room(list->entry, list->count, sizeof(HaIdEntry));

	if (more == NULL)
	{
		changes->is_too_large = true;
		return;
	}
	list->entry = more;
	list->entry[list->count++] = (HaIdEntry){id, changes->commit_count};
}

static int
compare_ids(const void *one, const void *other)
{
	uint32_t first = ((const HaIdEntry *) one)->id;
	uint32_t second = ((const HaIdEntry *) other)->id;

	return (first > second) - (first < second);
}

static const HaIdEntry *
find_id(const HaIdList *list, uint32_t id)
{
	if (list->count == 0)
		return NULL;
	return bsearch(&(HaIdEntry){.id = id}, list->entry, list->count, sizeof(HaIdEntry), compare_ids);
}

static void
sort_ids(HaIdList *list)
{
	if (list->count > 1)
		qsort(list->entry, list->count, sizeof(HaIdEntry), compare_ids);
}

static void
enter_id(HaChanges *changes, HaIdList *list, uint32_t id)
{
	if (find_id(list, id) != NULL)
		return;
	add_id(changes, list, id);
	sort_ids(list);
}

void
ha_changes_add_commit(HaChanges *changes, const HaWalRecord *commit)
{
	HaCommit *more = NULL;

	changes->until = commit->end;
	if (commit->ended_xid != 0 && (commit->subxid_count == 0 || commit->subxids != NULL))
		more = make_room(changes->commit, changes->commit_count, sizeof(HaCommit));
	if (more == NULL)
	{
		changes->is_too_large = true;
		return;
	}
	changes->commit = more;
	changes->commit[changes->commit_count++] = (HaCommit){commit->start, commit->wall_us, commit->ended_xid, true};
	add_id(changes, &changes->xids, commit->ended_xid);
	for (uint32_t i = 0; i < commit->subxid_count; i++)
		add_id(changes, &changes->xids, ha_wal_subxid(commit, i));
}

bool
ha_changes_began_after(uint32_t xid, uint32_t next_xid)
{
	return (int32_t) (xid - next_xid) >= 0;
}

void
ha_changes_begin_probe(HaChanges *changes)
{
	changes->is_whole = false;
	for (uint32_t i = 0; i < changes->commit_count; i++)
		changes->commit[i].is_whole = false;
}

/* A transaction writes nothing before it has an xid, so one that has got its xid after the start is whole. */
static void
judge_beginnings(HaChanges *changes, uint32_t next_xid)
{
	changes->is_whole = true;
	for (uint32_t i = 0; i < changes->commit_count; i++)
	{
		changes->commit[i].is_whole = ha_changes_began_after(changes->commit[i].xid, next_xid);
		changes->is_whole &= changes->commit[i].is_whole;
	}
}

static void
write_change(HaChanges *changes, const HaChange *change)
{
	if (change->commit != 0)
	{
		changes->count++;
		enter_id(changes, &changes->files, change->relation.file);
		if (change->relation.database != 0)
			enter_id(changes, &changes->databases, change->relation.database);
	}
	(void) fwrite(change, sizeof(*change), 1, changes->file); /* The file remembers an error. */
	changes->is_too_large |= changes->count > HA_CHANGES_MAX || ++changes->record_count > RECORDS_MAX;
}

/*
 * Others can change a row only after its transaction has committed, so a single commit needs none of their changes.
 * A delete in a file that none of the commits has written can still be that of a long value of one of their rows.
 */
static bool
is_relevant(const HaChanges *changes, const HaWalRecord *record)
{
	if (changes->commit_count == 1 || changes->count == 0)
		return false;
	return record->rows.new.offset == 0 || find_id(&changes->files, record->relation.file) != NULL;
}

static void
write_record(HaChanges *changes, const HaWalRecord *record)
{
	HaChange change = {.position = record->start, .relation = record->relation, .xid = record->xid};
	const HaIdEntry *own = find_id(&changes->xids, record->xid);

	if (record->kind == HA_WAL_SEQUENCE)
	{
		change.kind = HA_CHANGE_SEQUENCE;
		change.sequence = record->sequence;
		if (record->start < changes->sequences_from)
			change.kind = HA_CHANGE_SEQUENCE_BEFORE;
		if (changes->sequences_from != 0)
			write_change(changes, &change);
		return;
	}
	if (own != NULL)
		change.commit = own->commit;
	if (record->kind == HA_WAL_FILE_CREATE && own != NULL)
	{
		change.kind = HA_CHANGE_FILE;
		write_change(changes, &change);
	}
	if (record->kind != HA_WAL_ROWS || (own == NULL && !is_relevant(changes, record)))
		return;
	change.old = record->rows.old;
	change.moves = record->rows.moves;
	for (uint32_t i = 0; i < record->rows.count; i++)
	{
		change.new = ha_wal_rows_new(&record->rows, i);
		write_change(changes, &change);
	}
}

bool
ha_changes_visit(void *self, const HaWalRecord *record)
{
	HaChanges *changes = self;

	changes->reached_lsn = record->end;
	if (changes->file == NULL && record->kind == HA_WAL_RUNNING)
	{
		judge_beginnings(changes, record->next_xid);
		return false;
	}
	if (changes->file != NULL &&
		(record->kind == HA_WAL_ROWS || record->kind == HA_WAL_FILE_CREATE || record->kind == HA_WAL_SEQUENCE))
		write_record(changes, record);
	return record->end < changes->until && !changes->is_too_large;
}

bool
ha_changes_check_size(const HaChanges *changes, uint64_t count, HaFault *fault)
{
	if (changes->is_too_large || count > HA_CHANGES_MAX)
		return ha_fault(fault, NULL, "more than %d million rows or 16 million subtransactions were written",
						HA_CHANGES_MAX / 1000000);
	return true;
}

bool
ha_changes_write(HaChanges *changes, const char *directory, HaChangesReader read, void *self, HaFault *fault)
{
	HaPath path = ha_path("%s/changes", directory);
	bool is_read;
	bool is_written;

	sort_ids(&changes->xids);
	changes->reached_lsn = changes->count = changes->record_count = 0;
	changes->databases.count = changes->files.count = 0;
	changes->file = fopen(path.text, "we");
	if (changes->file == NULL)
		return ha_file_fault(fault, HA_FILE_WRITE, path.text);
	is_read = read(self, fault);
	is_written = !ferror(changes->file);
	if (fclose(changes->file) != 0)
		is_written = false;
	changes->file = NULL;
	if (!is_written)
		return ha_file_fault(fault, HA_FILE_WRITE, path.text);
	if (!is_read || !ha_changes_check_size(changes, changes->count, fault))
		return false;
	if (changes->reached_lsn < changes->until)
		return ha_fault(fault, NULL, "the WAL could not be read beyond " HA_LSN_FORMAT,
						HA_LSN_ARGS(changes->reached_lsn));
	return ha_files_write(ha_path("%s/commits", directory).text, changes->commit,
						  changes->commit_count * sizeof(HaCommit), 0600, fault);
}

void
ha_changes_free(HaChanges *changes)
{
	free(changes->commit);
	free(changes->xids.entry);
	free(changes->databases.entry);
	free(changes->files.entry);
	*changes = (HaChanges){0};
}
