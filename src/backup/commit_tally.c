/*
 * commit_tally.c: see commit_tally.h.
 */
#include <inttypes.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>

#include "backup/commit_tally.h"
#include "backup/drop_search.h"

typedef struct Name
{
	HaWalRelation relation;
	bool is_toast;
	char database[HA_IDENTIFIER_SIZE];
	HaTableName own;
	HaTableName root;
	char *ancestry; /* This has the schemas and names as the record has them, and ends with an empty one. */
} Name;

/* The entry whose relation is all zeros stands for the transaction itself, and heads the list of its files. */
struct HaFileTally
{
	HaWalRelation relation;
	uint32_t xid;
	HaFileTally *next;
	HaRowTally rows;
	bool is_created;
	const Name *name;

	HaAuthor author;
	HaLsn first_lsn;
	uint64_t change_count;
	uint64_t bytes;
	HaLsn database_mark;
	bool drops_database;
};

static int
compare_names(const void *one, const void *other)
{
	return memcmp(one, other, sizeof(HaWalRelation));
}

static int
compare_entries(const void *one, const void *other)
{
	return memcmp(one, other, offsetof(HaFileTally, xid) + sizeof(uint32_t));
}

/* Returns the element of a tree that equals the key, and adds a copy of the key if there is none. */
static void *
enter(HaCommitTally *tally, void **tree, const void *key, size_t size, int (*compare)(const void *, const void *))
{
	void **found = tfind(key, tree, compare);
	void *copy = found == NULL ? malloc(size) : NULL;

	if (copy != NULL && (found = tsearch(memcpy(copy, key, size), tree, compare)) == NULL)
		free(copy);
	tally->out_of_memory |= found == NULL;
	return found != NULL ? *found : NULL;
}

/* Copies a name of a record, and returns the next one. */
static const char *
read_name(const char *at, char *name, size_t size)
{
	snprintf(name, size, "%s", at);
	return at + strlen(at) + 1;
}

static const char *
read_table_name(const char *at, HaTableName *name)
{
	return read_name(read_name(at, name->schema, sizeof(name->schema)), name->table, sizeof(name->table));
}

static char *
copy_ancestry(HaCommitTally *tally, const char *ancestry)
{
	const char *end = ancestry;
	char *copy;

	while (*end != '\0')
		end += strlen(end) + 1;
	copy = calloc((size_t) (end - ancestry) + 2, 1);
	if (copy == NULL)
	{
		tally->out_of_memory = true;
		return NULL;
	}
	return memcpy(copy, ancestry, (size_t) (end - ancestry));
}

static void
learn_name(HaCommitTally *tally, const HaWalRecord *record)
{
	Name name = {record->table.relation, record->table.is_toast != 0};
	const char *rest = read_name(record->name, name.database, sizeof(name.database));
	Name *known;

	rest = read_table_name(read_table_name(rest, &name.own), &name.root);
	tally->lacks_ancestry |= *rest == '\0';
	known = enter(tally, &tally->names, &name, sizeof(name), compare_names);
	if (known == NULL)
		return;
	free(known->ancestry);
	*known = name;
	known->ancestry = copy_ancestry(tally, rest);
}

static void
free_name(void *name)
{
	free(((Name *) name)->ancestry);
	free(name);
}

/* A row that moves to another partition is deleted and inserted, which counts as one update of their table. */
static void
count_rows(HaCommitTally *tally, HaFileTally *transaction, const HaWalRecord *record)
{
	HaFileTally key = {record->relation, record->xid, transaction};
	HaFileTally *file = enter(tally, &tally->open, &key, sizeof(key), compare_entries);
	const HaWalRows *rows = &record->rows;

	if (file == NULL || file == transaction)
		return;
	if (file->next == transaction)
	{
		file->next = transaction->next;
		transaction->next = file;
	}
	transaction->change_count += rows->count;
	if (record->kind == HA_WAL_FILE_CREATE)
		file->is_created = true;
	else if (rows->moves || rows->takes_back)
	{
		file->rows.inserted--;
		file->rows.updated += rows->moves;
	}
	else if (rows->old.offset == 0)
		file->rows.inserted += rows->count;
	else if (rows->new.offset != 0)
		file->rows.updated++;
	else
		file->rows.deleted++;
}

static void
add_record(HaCommitTally *tally, const HaWalRecord *record)
{
	HaFileTally key = {.xid = record->xid, .first_lsn = record->start, .database_mark = tally->database_mark};
	HaFileTally *transaction = tally->last;

	if (transaction == NULL || transaction->xid != record->xid)
		transaction = tally->last = enter(tally, &tally->open, &key, sizeof(key), compare_entries);
	if (transaction == NULL)
		return;
	transaction->bytes += record->end - record->start;
	if (record->kind == HA_WAL_AUTHOR)
	{
		HaAuthor *author = &transaction->author;

		*author = (HaAuthor){0};
		(void) read_name(read_name(record->name, author->role, sizeof(author->role)), author->application,
						 sizeof(author->application));
	}
	if (record->kind == HA_WAL_DATABASE_MARK && !transaction->drops_database)
		transaction->database_mark = record->start;
	transaction->drops_database |= record->kind == HA_WAL_DATABASE_DROP;
	if (record->kind == HA_WAL_ROWS || record->kind == HA_WAL_FILE_CREATE)
		count_rows(tally, transaction, record);
}

/* The entries of the transaction leave the tree for the list of the last commit. */
static void
end_transaction(HaCommitTally *tally, uint32_t xid)
{
	HaFileTally **found = tfind(&(HaFileTally){.xid = xid}, &tally->open, compare_entries);

	for (HaFileTally *entry = found != NULL ? *found : NULL, *next; entry != NULL; entry = next)
	{
		const Name *const *name = tfind(&entry->relation, &tally->names, compare_names);

		next = entry->next;
		(void) tdelete(entry, &tally->open, compare_entries);
		entry->name = name != NULL ? *name : NULL;
		entry->next = tally->files;
		tally->files = entry;
		tally->bytes += entry->bytes;
		tally->change_count += entry->change_count;
		if (entry->author.role[0] != '\0')
			tally->author = entry->author;
		if (entry->first_lsn != 0 && (tally->first_lsn == 0 || entry->first_lsn < tally->first_lsn))
			tally->first_lsn = entry->first_lsn;
		tally->database_drop = entry->drops_database ? entry->database_mark : tally->database_drop;
	}
	tally->last = NULL;
}

static void
forget_commit(HaCommitTally *tally)
{
	for (HaFileTally *next; tally->files != NULL; tally->files = next)
	{
		next = tally->files->next;
		free(tally->files);
	}
	tally->author.role[0] = tally->author.application[0] = '\0';
	tally->bytes = tally->change_count = tally->first_lsn = tally->database_drop = 0;
}

bool
ha_commit_tally_read(HaCommitTally *tally, const HaWalRecord *record)
{
	forget_commit(tally);
	if (record->kind == HA_WAL_TABLE_NAME)
		learn_name(tally, record);
	if (record->kind == HA_WAL_DATABASE_MARK)
		tally->database_mark = record->start;
	if (record->xid != 0)
		add_record(tally, record);
	if (record->kind == HA_WAL_COMMIT || record->kind == HA_WAL_ABORT)
	{
		end_transaction(tally, record->ended_xid);
		for (uint32_t i = 0; record->subxids != NULL && i < record->subxid_count; i++)
			end_transaction(tally, ha_wal_subxid(record, i));
	}
	return !tally->out_of_memory;
}

static int64_t
size_of(const HaFileTally *file)
{
	return llabs(file->rows.inserted) + file->rows.updated + file->rows.deleted;
}

/* A file without a name that the transaction has created is the new copy of a table that it has rewritten. */
static bool
has_rows(const HaFileTally *file)
{
	if (file->relation.file < HA_WAL_FIRST_USER_FILE || file->relation.database == 0 || size_of(file) == 0)
		return false;
	if (file->name != NULL)
		return !file->name->is_toast;
	return !file->is_created;
}

static bool
find_table(const HaFileTally *file, const HaTableName *wanted, HaTableName *found)
{
	if (wanted == NULL || file->name == NULL || !has_rows(file))
		return false;
	*found = file->name->root;
	if (ha_table_name_matches(wanted, found))
		return true;
	*found = file->name->own;
	for (const char *rest = file->name->ancestry; !ha_table_name_matches(wanted, found);)
	{
		if (rest == NULL || *rest == '\0')
			return false;
		rest = read_table_name(rest, found);
	}
	return true;
}

bool
ha_commit_tally_find(const HaCommitTally *tally, const HaTableName *wanted, const char **database, HaTableName *found)
{
	for (const HaFileTally *file = tally->files; file != NULL; file = file->next)
	{
		if (!find_table(file, wanted, found))
			continue;
		*database = file->name->database;
		return true;
	}
	return false;
}

void
ha_commit_tally_list_files(const HaCommitTally *tally, void (*take)(void *self, uint32_t number), void *self)
{
	for (const HaFileTally *file = tally->files; file != NULL; file = file->next)
		take(self, file->relation.file);
}

const char *
ha_commit_tally_database(const HaCommitTally *tally)
{
	for (const HaFileTally *file = tally->files; file != NULL; file = file->next)
	{
		if (file->name != NULL)
			return file->name->database;
	}
	return NULL;
}

bool
ha_commit_tally_has_rows(const HaCommitTally *tally)
{
	const HaFileTally *file = tally->files;

	while (file != NULL && !has_rows(file))
		file = file->next;
	return file != NULL;
}

bool
ha_commit_tally_has_updates(const HaCommitTally *tally)
{
	const HaFileTally *file = tally->files;

	while (file != NULL && file->rows.updated == 0)
		file = file->next;
	return file != NULL;
}

bool
ha_commit_tally_is_unnamed(const HaCommitTally *tally)
{
	return ha_commit_tally_has_rows(tally) && ha_commit_tally_database(tally) == NULL;
}

void
ha_commit_tally_note_similar(const HaCommitTally *tally, const char *text, HaPath *list)
{
	for (const HaFileTally *file = tally->files; file != NULL; file = file->next)
	{
		if (file->name != NULL && has_rows(file) && ha_table_name_resembles(text, file->name->root.table))
			ha_drop_search_add_candidate(list, "", &file->name->root);
	}
}

static bool
is_same_table(const HaFileTally *one, const HaFileTally *other)
{
	return one->name == NULL || other->name == NULL ? compare_names(one, other) == 0 :
													  ha_table_name_matches(&one->name->root, &other->name->root);
}

static int64_t
rank_of(const HaFileTally *file, const HaTableName *first)
{
	HaTableName found;

	if (find_table(file, first, &found))
		return INT64_MAX;
	return size_of(file);
}

/* Returns NULL if no file has rows. */
static const HaFileTally *
find_largest(const HaCommitTally *tally, const HaTableName *first)
{
	const HaFileTally *largest = NULL;
	int64_t highest = 0;

	for (const HaFileTally *file = tally->files; file != NULL; file = file->next)
	{
		if (!has_rows(file) || rank_of(file, first) <= highest)
			continue;
		largest = file;
		highest = rank_of(file, first);
	}
	return largest;
}

/* Returns the sums of the table that has this file, and sets the counts of its files to zero. */
static HaTableTally
take_table(HaCommitTally *tally, const HaFileTally *one)
{
	HaTableTally table = {one->relation};

	if (one->name != NULL)
		table = (HaTableTally){one->relation, one->name->database, &one->name->root};
	for (HaFileTally *file = tally->files; file != NULL; file = file->next)
	{
		if (!is_same_table(file, one))
			continue;
		table.rows.inserted += file->rows.inserted;
		table.rows.updated += file->rows.updated;
		table.rows.deleted += file->rows.deleted;
		file->rows = (HaRowTally){0};
	}
	return table;
}

HaCommitTables
ha_commit_tally_take_tables(HaCommitTally *tally, const HaTableName *first)
{
	HaCommitTables tables = {0};
	const HaFileTally *largest;

	while ((largest = find_largest(tally, first)) != NULL && tables.count < HA_TALLY_TABLES_MAX)
		tables.table[tables.count++] = take_table(tally, largest);
	tables.has_more = largest != NULL;
	return tables;
}

void
ha_commit_tally_add_table(HaText *text, const HaTableTally *table)
{
	static const char *const words[] = {"inserted", "updated", "deleted"};
	const int64_t count[] = {table->rows.inserted, table->rows.updated, table->rows.deleted};
	const char *separator = ":";

	if (table->name != NULL)
		ha_table_name_add(text, table->name);
	else
		ha_text_format(text, "file %u", (unsigned) table->relation.file);
	for (size_t i = 0; i < sizeof(count) / sizeof(count[0]); i++)
	{
		if (count[i] <= 0)
			continue;
		ha_text_format(text, "%s %" PRId64 " %s", separator, count[i], words[i]);
		separator = ",";
	}
}

void
ha_commit_tally_add_author(HaText *text, const HaAuthor *author)
{
	if (author->role[0] == '\0')
		ha_text_add(text, "-");
	ha_text_add_foreign(text, author->role, strlen(author->role));
	if (author->application[0] != '\0')
		ha_text_add(text, "/");
	ha_text_add_foreign(text, author->application, strlen(author->application));
}

/* These are the files of pg_statistic and pg_statistic_ext_data with their TOAST tables, and those of large objects. */
static const char *
catalog_change(const HaFileTally *file)
{
	uint32_t number = file->relation.file;

	if (number == 0 || number >= HA_WAL_FIRST_USER_FILE || number == 2619 || number == 2840 || number == 3429 ||
		number == 3430)
		return NULL;
	return number == 2613 || number == 2995 ? "large objects" : "DDL";
}

HaPath
ha_commit_tally_describe(const HaCommitTally *tally, const HaCommitTables *tables, bool names_catalogs)
{
	HaPath result;
	HaText text = ha_text(result.text, sizeof(result.text));
	const char *database = NULL;

	for (const HaFileTally *file = tally->files; names_catalogs && file != NULL; file = file->next)
	{
		if (catalog_change(file) != NULL && strstr(result.text, catalog_change(file)) == NULL)
			ha_text_format(&text, "%s%s", text.length > 0 ? "; " : "", catalog_change(file));
	}
	for (int i = 0; i < tables->count; i++)
	{
		if (text.length > 0)
			ha_text_add(&text, "; ");
		ha_commit_tally_add_table(&text, &tables->table[i]);
		if (tables->table[i].database != NULL)
			database = tables->table[i].database;
	}
	if (tables->has_more)
		ha_text_add(&text, "; more tables");
	if (database != NULL)
	{
		ha_text_add(&text, " in database ");
		ha_text_add_foreign(&text, database, strlen(database));
	}
	return result;
}

bool
ha_commit_tally_close(HaCommitTally *tally, HaFault *fault)
{
	bool ok = !tally->out_of_memory || ha_fault(fault, NULL, "out of memory");

	forget_commit(tally);
	tdestroy(tally->open, free);
	tdestroy(tally->names, free_name);
	*tally = (HaCommitTally){0};
	return ok;
}
