/*
 * changed_files.c: see changed_files.h.
 */
#include "runtime/server/compat.h"

#include "rows/server/changed_files.h"

#include "access/htup_details.h"
#include "catalog/catalog.h"
#include "catalog/dependency.h"
#include "catalog/partition.h"
#include "catalog/pg_class.h"
#include "commands/extension.h"
#include "rows/server/summary.h"
#include "utils/syscache.h"
#include HA_FILE_MAP_HEADER

static HaFileUse
use_of(Form_pg_class relation)
{
	if (IsCatalogRelationOid(relation->oid) && relation->relkind == RELKIND_RELATION)
		return HA_USE_CATALOG;
	switch (relation->relkind)
	{
		case RELKIND_RELATION:
			return HA_USE_TABLE;
		case RELKIND_MATVIEW:
			return HA_USE_VIEW;
		case RELKIND_TOASTVALUE:
			return HA_USE_LONG_VALUES;
		case RELKIND_SEQUENCE:
			return HA_USE_SEQUENCE;
		default:
			return HA_USE_NONE;
	}
}

static void
classify(HaChangedFile *file)
{
	HeapTuple row;
	Form_pg_class relation;

	file->oid = file->root = ha_relation_of_file(file->key.tablespace, file->key.file);
	file->use = HA_USE_GONE;
	row = SearchSysCache1(RELOID, ObjectIdGetDatum(file->oid));
	if (!HeapTupleIsValid(row))
		return;
	relation = (Form_pg_class) GETSTRUCT(row);
	file->use = use_of(relation);
	if (file->use == HA_USE_TABLE)
	{
		if (relation->relispartition)
			file->root = llast_oid(get_partition_ancestors(file->oid));
		file->extension = getExtensionOfObject(RelationRelationId, file->root);
		file->toast = relation->reltoastrelid;
	}
	ReleaseSysCache(row);
}

static void
list_files(HaWork *work)
{
	HASHCTL about = {.keysize = sizeof(HaWalRelation), .entrysize = sizeof(HaChangedFile)};

	work->files = hash_create("pg_haops changed files", 64, &about, HASH_ELEM | HASH_BLOBS);
	for (uint32 number = 1; number <= work->change_count; number++)
	{
		const HaChange *change = ha_work_change(work, number);
		HaChangedFile *file;
		bool found;

		CHECK_FOR_INTERRUPTS();
		if (change->relation.database != MyDatabaseId && change->relation.database != InvalidOid)
			continue;
		file = hash_search(work->files, &change->relation, HASH_ENTER, &found);
		if (!found)
		{
			*file = (HaChangedFile){change->relation};
			classify(file);
		}
		if (change->kind == HA_CHANGE_FILE)
			file->creator = change->commit;
		else if (change->commit != 0 && file->use == HA_USE_TABLE && !OidIsValid(file->extension))
			ha_work_state(work, change->commit)->has_users_rows = true;
	}
}

/* A table's first file has the number of the table. */
static bool
is_rewritten(const HaChangedFile *file)
{
	return file->creator != 0 && file->oid != file->key.file;
}

/* Extensions commit all the time for their own bookkeeping. Such a commit within a range stays as a whole. */
static bool
stays(const HaWork *work, const HaChange *change, const HaChangedFile *file)
{
	return work->direction == HA_ROWS_UNDO && work->commit_count > 1 && OidIsValid(file->extension) &&
		!ha_work_state(work, change->commit)->has_users_rows;
}

static void
append(HaWork *work, HTAB *by_oid, const HaChangedFile *file, uint32 number)
{
	HaChangedTable *table = hash_search(by_oid, &file->root, HASH_FIND, NULL);

	if (table == NULL && ha_work_change(work, number)->commit == 0)
		return;
	if (table == NULL)
	{
		table = hash_search(by_oid, &file->root, HASH_ENTER, NULL);
		*table = (HaChangedTable){file->root, number};
		if (file->use == HA_USE_CATALOG)
			work->catalogs = lappend(work->catalogs, table);
		else
			work->tables = lappend(work->tables, table);
	}
	else
		ha_work_change(work, table->tail)->next = number;
	table->tail = number;
	table->count++;
}

/* A rewrite inserts each row into a new file, which says nothing about what was changed. */
void
ha_changed_files_sort(HaWork *work)
{
	HASHCTL about = {.keysize = sizeof(Oid), .entrysize = sizeof(HaChangedTable)};
	HTAB *by_oid = hash_create("pg_haops changed tables", 64, &about, HASH_ELEM | HASH_BLOBS);
	Oid own_extension = get_extension_oid("pg_haops", true);

	list_files(work);
	for (uint32 number = 1; number <= work->change_count; number++)
	{
		HaChange *change = ha_work_change(work, number);
		const HaChangedFile *file = ha_work_file(work, change);

		CHECK_FOR_INTERRUPTS();
		if (file == NULL || change->kind != HA_CHANGE_ROW)
			continue;

		/* The changes of shared catalogs still have what the worker of another database has filled in. */
		change->next = 0;
		if ((file->use != HA_USE_TABLE && file->use != HA_USE_CATALOG) ||
			(is_rewritten(file) && change->commit == file->creator))
			continue;
		if (change->commit != 0 && stays(work, change, file))
		{
			if (file->extension != own_extension)
				ha_summary_note(ha_summary_name_of(file->root), " belongs to an extension, so its commits stay");
			change->commit = 0;
		}
		append(work, by_oid, file, number);
	}
}

/* A file that the commits have created and removed again leaves nothing to undo. */
static bool
is_missed(const HaWork *work, const HaChange *change, const HaChangedFile *file)
{
	if (file->creator == 0)
		return true;
	return work->direction == HA_ROWS_REDO && file->creator != change->commit;
}

static void
judge_change(const HaWork *work, const HaChange *change, const HaChangedFile *file)
{
	if (file->use == HA_USE_GONE && is_missed(work, change, file))
		ha_work_hinder(work, change->commit, HA_OBSTACLE_FILE,
					   "it has changed rows of a table that was then dropped, truncated or rewritten");
	else if (file->use == HA_USE_TABLE && OidIsValid(file->extension))
		ha_work_hinder(work, change->commit, HA_OBSTACLE_EXTENSION,
					   psprintf("it has changed %s, which belongs to an extension", ha_summary_name_of(file->root)));
	else if (file->use == HA_USE_TABLE && is_rewritten(file))
		ha_work_hinder(work, change->commit, HA_OBSTACLE_DEFINITIONS,
					   psprintf("it has changed %s, which was truncated or rewritten", ha_summary_name_of(file->root)));
	else if (!work->commit[change->commit - 1].is_whole)
		ha_work_hinder(work, change->commit, HA_OBSTACLE_WAL, "it may have begun before the oldest WAL file");
}

void
ha_changed_files_judge(const HaWork *work)
{
	const HaChangedFile *noted = NULL;

	for (uint32 number = 1; number <= work->change_count; number++)
	{
		const HaChange *change = ha_work_change(work, number);
		const HaChangedFile *file = ha_work_file(work, change);
		HaObstacle obstacle;

		CHECK_FOR_INTERRUPTS();
		if (file == NULL || change->kind != HA_CHANGE_ROW || change->commit == 0)
			continue;
		obstacle = ha_work_state(work, change->commit)->obstacle;
		if (obstacle == HA_OBSTACLE_NONE || (obstacle == HA_OBSTACLE_DEFINITIONS && OidIsValid(file->extension)))
			judge_change(work, change, file);
		if (file->use == HA_USE_VIEW && file != noted)
		{
			ha_summary_note(ha_summary_name_of(file->oid), " is a materialized view, and is left out; refresh it");
			noted = file;
		}
	}
}
