/*
 * definitions.c: see definitions.h.
 */
#include "runtime/server/compat.h"

#include "rows/server/definitions.h"

#include "access/htup_details.h"
#include "catalog/catalog.h"
#include "catalog/namespace.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_largeobject.h"
#include "catalog/pg_largeobject_metadata.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_replication_origin.h"
#include "catalog/pg_shdepend.h"
#include "catalog/pg_statistic.h"
#include "catalog/pg_statistic_ext_data.h"
#include "catalog/pg_type.h"
#include "rows/server/dropped_columns.h"
#include "rows/server/lineage.h"
#include "rows/server/summary.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/lsyscache.h"

#define WORDS_SIZE 1100
#define LIST_BYTES_MAX 400
#define NAME_COLUMNS 3 /* The name of an object is among the first columns of its catalog. */

typedef struct Step
{
	Oid catalog;
	uint32 commit;
	TupleDesc descriptor;
	HeapTuple before;
	HeapTuple after;
	HeapTuple either;
} Step;

typedef void (*VisitStep)(HaWork *work, const Step *step);

/* These are the OIDs of the temporary relations and schemas that the commits have created, changed or dropped. */
static HTAB *temporary;

bool
ha_definitions_ignores(Oid catalog)
{
	return catalog == DependRelationId || catalog == SharedDependRelationId || catalog == StatisticRelationId ||
		catalog == StatisticExtDataRelationId || catalog == ReplicationOriginRelationId;
}

static void
visit_step(HaWork *work, Oid catalog, uint32 number, VisitStep visit)
{
	HaRowVersion before = ha_versions_before(work, number);
	HaRowVersion after = ha_versions_after(work, number);
	Step step = {catalog, ha_work_change(work, number)->commit, after.file->descriptor, before.tuple, after.tuple};

	if (!before.exists && !after.exists)
		return;
	if (ha_versions_is_missing(before) || ha_versions_is_missing(after))
	{
		ha_work_hinder(work, step.commit, HA_OBSTACLE_WAL, "it has changed a catalog, and the WAL of that is gone");
		return;
	}
	step.either = step.before;
	if (step.either == NULL)
		step.either = step.after;
	visit(work, &step);
}

/* Visits the steps of one catalog, or those of all for InvalidOid. */
static void
visit_steps(HaWork *work, Oid wanted, VisitStep visit)
{
	MemoryContext of_row = AllocSetContextCreate(work->context, "pg_haops row", ALLOCSET_DEFAULT_SIZES);
	ListCell *cell;

	MemoryContextSwitchTo(of_row);
	foreach (cell, work->catalogs)
	{
		const HaChangedTable *catalog = lfirst(cell);

		if (ha_definitions_ignores(catalog->oid) || (OidIsValid(wanted) && catalog->oid != wanted))
			continue;
		for (uint32 number = 0; (number = ha_lineage_next_step(work, catalog, number)) != 0;)
		{
			visit_step(work, catalog->oid, number, visit);
			MemoryContextReset(of_row);
		}
	}
	MemoryContextSwitchTo(work->context);
	MemoryContextDelete(of_row);
}

/* ---- What does not count ---- */

static void
note_temporary_relation(HaWork *, const Step *step)
{
	Form_pg_class relation = (Form_pg_class) GETSTRUCT(step->either);

	if (relation->relpersistence == RELPERSISTENCE_TEMP)
		(void) hash_search(temporary, &relation->oid, HASH_ENTER, NULL);
}

/* Only PostgreSQL creates schemas with a reserved name, and only for temporary objects. */
static void
note_temporary_schema(HaWork *, const Step *step)
{
	Form_pg_namespace schema = (Form_pg_namespace) GETSTRUCT(step->either);

	if (step->before == NULL && IsReservedName(NameStr(schema->nspname)))
		(void) hash_search(temporary, &schema->oid, HASH_ENTER, NULL);
}

/* Nothing that lasts can refer to a temporary relation or schema. */
static bool
is_temporary(const Step *step)
{
	for (int i = 0; i < step->descriptor->natts; i++)
	{
		bool is_null;
		Oid oid;

		if (TupleDescAttr(step->descriptor, i)->atttypid != OIDOID)
			continue;
		oid = DatumGetObjectId(heap_getattr(step->either, i + 1, step->descriptor, &is_null));
		if (oid >= FirstNormalObjectId &&
			(hash_search(temporary, &oid, HASH_FIND, NULL) != NULL || isAnyTempNamespace(oid) ||
			 isAnyTempNamespace(get_rel_namespace(oid))))
			return true;
	}
	return false;
}

/* A table counts its checks, so it loses one with a dropped column. */
static bool
is_unchanged(const HaWork *work, const Step *step)
{
	if (step->before == NULL || step->after == NULL)
		return false;
	for (int number = 1; number <= step->descriptor->natts; number++)
	{
		Form_pg_attribute column = TupleDescAttr(step->descriptor, number - 1);
		bool was_null;
		bool is_null;
		Datum was = heap_getattr(step->before, number, step->descriptor, &was_null);
		Datum is = heap_getattr(step->after, number, step->descriptor, &is_null);

		if (was_null == is_null && (is_null || datumIsEqual(was, is, column->attbyval, column->attlen)))
			continue;
		if (step->catalog != RelationRelationId || number != Anum_pg_class_relchecks ||
			!ha_dropped_columns_has_table(work, ((Form_pg_class) GETSTRUCT(step->before))->oid))
			return false;
	}
	return true;
}

static void
note_dropped_column(HaWork *work, const Step *step)
{
	if (!ha_dropped_columns_is_drop(step->before, step->after) || is_temporary(step))
		return;
	if (work->commit_count == 1)
		ha_dropped_columns_add(work, step->before);
	else
		ha_work_hinder(work, step->commit, HA_OBSTACLE_COLUMN,
					   psprintf("it has dropped a column of %s, which does not come back within a range",
								ha_summary_name_of(((Form_pg_attribute) GETSTRUCT(step->before))->attrelid)));
}

/* ---- Names that lost commits have given up ---- */

static void
add_lost_name(HaWork *work, HaLostName name)
{
	MemoryContext caller = MemoryContextSwitchTo(work->context);
	HaLostName *copy = palloc(sizeof(name));

	*copy = name;
	work->lost_names = lappend(work->lost_names, copy);
	MemoryContextSwitchTo(caller);
}

static void
note_table_name(HaWork *work, const Step *step)
{
	Form_pg_class table = (Form_pg_class) GETSTRUCT(step->either);

	if (step->before == NULL || is_temporary(step))
		return;
	if (step->after == NULL || ((Form_pg_class) GETSTRUCT(step->after))->relnamespace != table->relnamespace ||
		namestrcmp(&((Form_pg_class) GETSTRUCT(step->after))->relname, NameStr(table->relname)) != 0)
		add_lost_name(work, (HaLostName){step->commit, table->oid, 0, table->relname});
}

/* The rows are read as the table is at the end, so what was written to a dropped column is not seen. */
static void
hinder_writers(const HaWork *work, Oid table, uint32 before_commit)
{
	const char *reason = psprintf("it has changed %s, which then lost a column", ha_summary_name_of(table));

	for (uint32 number = 1; number <= work->change_count; number++)
	{
		const HaChange *change = ha_work_change(work, number);
		const HaChangedFile *file = ha_work_file(work, change);

		if (file != NULL && file->oid == table && change->commit != 0 && change->commit < before_commit)
			ha_work_hinder(work, change->commit, HA_OBSTACLE_FILE, reason);
	}
}

static void
note_column_name(HaWork *work, const Step *step)
{
	Form_pg_attribute column = (Form_pg_attribute) GETSTRUCT(step->either);

	if (step->before == NULL || step->after == NULL || is_temporary(step))
		return;
	if (namestrcmp(&((Form_pg_attribute) GETSTRUCT(step->after))->attname, NameStr(column->attname)) != 0)
		add_lost_name(work, (HaLostName){step->commit, column->attrelid, column->attnum, column->attname});
	if (ha_dropped_columns_is_drop(step->before, step->after))
		hinder_writers(work, column->attrelid, step->commit);
}

/* ---- What counts ---- */

/* Adds words such as "constraint orders_pkey". Returns false if another row names the object better. */
static bool
describe(const Step *step, HaText *words)
{
	const void *row = GETSTRUCT(step->either);

	if (step->catalog == LargeObjectRelationId || step->catalog == LargeObjectMetadataRelationId)
	{
		ha_text_format(words, "large object %u", *(const Oid *) row);
		return true;
	}
	if (step->catalog == AttributeRelationId)
	{
		const FormData_pg_attribute *column = row;

		if (column->attnum < 0 || get_rel_relkind(column->attrelid) != RELKIND_RELATION)
			return false;
		ha_text_add(words, psprintf("%s column", ha_summary_name_of(column->attrelid)));
	}
	else if (step->catalog == RelationRelationId)
	{
		if (IsToastNamespace(((const FormData_pg_class *) row)->relnamespace))
			return false;
		ha_text_add(words, "relation");
	}
	else
		ha_text_add(words, get_rel_name(step->catalog) + strlen("pg_"));
	for (int i = 0; i < Min(NAME_COLUMNS, step->descriptor->natts); i++)
	{
		bool is_null;

		if (TupleDescAttr(step->descriptor, i)->atttypid != NAMEOID)
			continue;
		ha_text_add(words, " ");
		ha_summary_add_name(words,
							NameStr(*DatumGetName(heap_getattr(step->either, i + 1, step->descriptor, &is_null))));
		return true;
	}
	return step->catalog != IndexRelationId;
}

static void
judge_step(HaWork *work, const Step *step)
{
	HaCommitState *state = ha_work_state(work, step->commit);
	HaText words = ha_text(palloc(WORDS_SIZE), WORDS_SIZE);
	char *list;

	if (state->definitions != NULL && strlen(state->definitions) > LIST_BYTES_MAX)
		return;
	if (is_unchanged(work, step) || is_temporary(step) ||
		(step->before != NULL && ha_dropped_columns_explain(work, step->catalog, step->before, step->after)))
		return;
	if (state->definitions == NULL)
		state->definitions = MemoryContextStrdup(work->context, "");
	if (!describe(step, &words) || strstr(psprintf(" %s,", state->definitions), psprintf(" %s,", words.bytes)) != NULL)
		return;
	list = words.bytes;
	if (state->definitions[0] != '\0')
		list = psprintf("%s, %s", state->definitions, words.bytes);
	if (strlen(list) > LIST_BYTES_MAX)
		list = psprintf("%s ...", list);
	pfree(state->definitions);
	state->definitions = MemoryContextStrdup(work->context, list);
}

void
ha_definitions_judge(HaWork *work)
{
	HASHCTL about = {.keysize = sizeof(Oid), .entrysize = sizeof(Oid)};

	temporary = hash_create("pg_haops temporary objects", 64, &about, HASH_ELEM | HASH_BLOBS);
	visit_steps(work, RelationRelationId, note_temporary_relation);
	visit_steps(work, NamespaceRelationId, note_temporary_schema);
	if (work->direction == HA_ROWS_UNDO)
	{
		visit_steps(work, AttributeRelationId, note_dropped_column);
		ha_dropped_columns_plan(work);
	}
	else
	{
		visit_steps(work, RelationRelationId, note_table_name);
		visit_steps(work, AttributeRelationId, note_column_name);
	}
	visit_steps(work, InvalidOid, judge_step);
	for (uint32 commit = 1; commit <= work->commit_count; commit++)
	{
		const char *list = ha_work_state(work, commit)->definitions;

		if (list != NULL)
			ha_work_hinder(work, commit, HA_OBSTACLE_DEFINITIONS,
						   psprintf("it has changed definitions or large objects (%s)", list));
	}
}
