/*
 * emptied.c: see emptied.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/emptied.h"

#include "access/heapam.h"
#include "access/relation.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/pg_am.h"
#include "catalog/pg_inherits.h"
#include "runtime/server/sql_function.h"
#include "storage/bufmgr.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

HA_SQL_FUNCTION(ha_api_seems_emptied);

#define SAMPLE_PAGES 100
#define FEW_ROWS 50 /* autovacuum leaves a new table with so many alone, too */

static int
rows_on(Relation rel, BlockNumber block)
{
	Buffer buffer = ReadBuffer(rel, block);
	Page page = BufferGetPage(buffer);
	int rows = 0;

	LockBuffer(buffer, BUFFER_LOCK_SHARE);
	for (OffsetNumber at = FirstOffsetNumber; at <= PageGetMaxOffsetNumber(page); at++)
	{
		ItemId item = PageGetItemId(page, at);
		HeapTupleData tuple = {.t_len = ItemIdGetLength(item), .t_tableOid = RelationGetRelid(rel)};

		if (!ItemIdIsNormal(item))
			continue;
		tuple.t_data = (HeapTupleHeader) PageGetItem(page, item);
		ItemPointerSet(&tuple.t_self, block, at);
		rows += HeapTupleSatisfiesVisibility(&tuple, GetActiveSnapshot(), buffer);
	}
	UnlockReleaseBuffer(buffer);
	return rows;
}

/* A few rows may be left over, or have come early. Those of a queue are near an end. */
static bool
has_few_rows(Relation rel, uint64 pages)
{
	uint64 count = Min(pages, SAMPLE_PAGES);
	double few = rel->rd_rel->reltuples < 0 ? FEW_ROWS : Min(rel->rd_rel->reltuples / 10, FEW_ROWS);
	int rows = pages > 4 * SAMPLE_PAGES ? rows_on(rel, 1) + rows_on(rel, pages - 2) : 0;

	for (uint64 i = 0; i < count && rows <= few; i++)
	{
		CHECK_FOR_INTERRUPTS();
		rows += rows_on(rel, (2 * i + 1) * pages / (2 * count));
	}
	return rows <= few;
}

/* Most tables with partitions have some without pages, of which the build of an index stores nothing. */
static bool
is_emptied(Oid table, bool alone)
{
	bool emptied = false;
	Relation rel;

	if (!ConditionalLockRelationOid(table, AccessShareLock))
		return true;
	rel = try_relation_open(table, NoLock);
	if (rel != NULL && RELKIND_HAS_STORAGE(rel->rd_rel->relkind) && rel->rd_rel->relam == HEAP_TABLE_AM_OID &&
		!RELATION_IS_OTHER_TEMP(rel) && (RelationIsPermanent(rel) || !RecoveryInProgress()))
	{
		BlockNumber pages = RelationGetNumberOfBlocks(rel);

		emptied = pages == 0 ? alone : has_few_rows(rel, pages);
	}
	if (rel != NULL)
		relation_close(rel, NoLock);
	UnlockRelationOid(table, AccessShareLock);
	return emptied;
}

static Oid
table_of(Oid relid)
{
	char kind = get_rel_relkind(relid);
	int32 column;

	if (kind == RELKIND_INDEX || kind == RELKIND_PARTITIONED_INDEX)
		return IndexGetRelation(relid, true);
	if (kind == RELKIND_TOASTVALUE) /* that function asks pg_depend, for any relation */
		(void) sequenceIsOwned(relid, DEPENDENCY_INTERNAL, &relid, &column);
	return relid;
}

bool
ha_seems_emptied(Oid relid)
{
	Oid table = table_of(relid);
	List *all = table >= FirstNormalObjectId ? list_make1_oid(table) : NIL;

	/* Not by find_all_inheritors(): without locks it fails for a child that is dropped meanwhile. */
	for (int i = 0; i < list_length(all); i++)
	{
		CHECK_FOR_INTERRUPTS();
		if (get_rel_relkind(list_nth_oid(all, i)) != '\0')
			all = list_concat_unique_oid(all, find_inheritance_children(list_nth_oid(all, i), NoLock));
		if (is_emptied(list_nth_oid(all, i), list_length(all) == 1))
			return true;
	}
	return false;
}

/* haops_internal.seems_emptied(oid) */
Datum
ha_api_seems_emptied(PG_FUNCTION_ARGS)
{
	PG_RETURN_BOOL(ha_seems_emptied(PG_GETARG_OID(0)));
}
