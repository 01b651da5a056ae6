/*
 * needs.c: see needs.h.
 */
#include "rows/server/needs.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/relation.h"
#include "access/table.h"
#include "catalog/catalog.h"
#include "catalog/pg_class.h"

static FILE *
open_needs(const HaWork *work)
{
	FILE *out = fopen(psprintf("%s/%u.needs", work->directory, MyDatabaseId), "ae");

	if (out == NULL)
		ereport(ERROR, errcode_for_file_access(), errmsg("could not open a file in \"%s\": %m", work->directory));
	return out;
}

static void
close_needs(const HaWork *work, FILE *out)
{
	if (ferror(out) || fclose(out) != 0)
		ereport(ERROR, errcode_for_file_access(), errmsg("could not write a file in \"%s\": %m", work->directory));
}

void
ha_needs_note_catalogs(const HaWork *work)
{
	Relation classes = table_open(RelationRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(classes, InvalidOid, false, NULL, 0, NULL);
	FILE *out = open_needs(work);
	HeapTuple row;

	while (HeapTupleIsValid(row = systable_getnext(scan)))
	{
		Form_pg_class relation = (Form_pg_class) GETSTRUCT(row);

		if (IsCatalogRelationOid(relation->oid))
			fprintf(out, "%u\n", relation->relfilenode);
	}
	systable_endscan(scan);
	table_close(classes, AccessShareLock);
	close_needs(work, out);
}

static void
note_relation(Oid oid, FILE *out)
{
	Relation relation = relation_open(oid, AccessShareLock);
	ListCell *cell;

	fprintf(out, "%u\n", relation->rd_rel->relfilenode);
	if (OidIsValid(relation->rd_rel->reltoastrelid))
		note_relation(relation->rd_rel->reltoastrelid, out);
	if (relation->rd_rel->relkind == RELKIND_TOASTVALUE)
	{
		foreach (cell, RelationGetIndexList(relation))
			note_relation(lfirst_oid(cell), out);
	}
	relation_close(relation, AccessShareLock);
}

void
ha_needs_note_tables(const HaWork *work, const List *tables)
{
	FILE *out = open_needs(work);
	const ListCell *cell;

	foreach (cell, tables)
		note_relation(lfirst_oid(cell), out);
	close_needs(work, out);
}

void
ha_needs_note_changed_files(const HaWork *work)
{
	List *roots = NIL;
	List *tables = NIL;
	HASH_SEQ_STATUS files;
	ListCell *cell;

	foreach (cell, work->tables)
		roots = lappend_oid(roots, ((const HaChangedTable *) lfirst(cell))->oid);
	hash_seq_init(&files, work->files);
	for (const HaChangedFile *file; (file = hash_seq_search(&files)) != NULL;)
	{
		if (file->use == HA_USE_TABLE && list_member_oid(roots, file->root))
			tables = lappend_oid(tables, file->oid);
	}
	ha_needs_note_tables(work, tables);
}
