/*
 * emptied.c: see emptied.h.
 */
#include "server/compat.h"

#include "api/emptied.h"

#include "access/heapam.h"
#include "access/relation.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/pg_am.h"
#include "catalog/pg_inherits.h"
#include "storage/bufmgr.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

PG_FUNCTION_INFO_V1(ha_api_seems_emptied);

#define SAMPLE_PAGES 100

static bool
page_has_row(Relation rel, BlockNumber block)
{
	Buffer buffer = ReadBuffer(rel, block);
	Page page = BufferGetPage(buffer);
	bool found = false;

	LockBuffer(buffer, BUFFER_LOCK_SHARE);
	for (OffsetNumber at = FirstOffsetNumber; !found && at <= PageGetMaxOffsetNumber(page); at++)
	{
		ItemId item = PageGetItemId(page, at);
		HeapTupleData tuple = {.t_len = ItemIdGetLength(item), .t_tableOid = RelationGetRelid(rel)};

		if (!ItemIdIsNormal(item))
			continue;
		tuple.t_data = (HeapTupleHeader) PageGetItem(page, item);
		ItemPointerSet(&tuple.t_self, block, at);
		found = HeapTupleSatisfiesVisibility(&tuple, GetActiveSnapshot(), buffer);
	}
	UnlockReleaseBuffer(buffer);
	return found;
}

/* The first row ends the search. The pages at either end are the last to be chosen: a row or two may be left there. */
static bool
has_pages_only(Relation rel)
{
	uint64 pages, count;

	if (!RELKIND_HAS_STORAGE(rel->rd_rel->relkind) || rel->rd_rel->relam != HEAP_TABLE_AM_OID ||
		RELATION_IS_OTHER_TEMP(rel) || (!RelationIsPermanent(rel) && RecoveryInProgress()))
		return false;
	pages = RelationGetNumberOfBlocks(rel);
	count = Min(pages, SAMPLE_PAGES);
	for (uint64 i = 0; i < count; i++)
	{
		CHECK_FOR_INTERRUPTS();
		if (page_has_row(rel, (2 * i + 1) * pages / (2 * count)))
			return false;
	}
	return pages > 0;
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
	List *children = NIL;
	bool emptied = false;
	Relation rel;

	check_stack_depth();
	CHECK_FOR_INTERRUPTS();
	if (table < FirstNormalObjectId || !ConditionalLockRelationOid(table, AccessShareLock))
		return false;
	rel = try_relation_open(table, NoLock);
	if (rel != NULL)
	{
		emptied = has_pages_only(rel);
		children = find_inheritance_children(table, NoLock);
		relation_close(rel, NoLock);
	}
	UnlockRelationOid(table, AccessShareLock);
	for (int i = 0; !emptied && i < list_length(children); i++)
		emptied = ha_seems_emptied(list_nth_oid(children, i));
	return emptied;
}

/* haops_internal.seems_emptied(oid) */
Datum
ha_api_seems_emptied(PG_FUNCTION_ARGS)
{
	PG_RETURN_BOOL(ha_seems_emptied(PG_GETARG_OID(0)));
}
