/*
 * lineage.c: see lineage.h.
 */
#include "runtime/server/compat.h"

#include "rows/server/lineage.h"

#include "access/heaptoast.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "common/hashfn.h"
#include "port/pg_bitutils.h"
#include "storage/bufmgr.h"
#include "utils/resowner.h"

/* Returns the slot of the latest change that has made a version at this place, or an empty slot. */
static uint32 *
find_slot(const HaLineage *lineage, uint32 *slots, uint32 size, const HaWalRelation *relation, HaWalTid tid)
{
	uint32 at = murmurhash32(hash_combine(murmurhash32(relation->file), murmurhash32(tid.block) + tid.offset));

	for (; slots[at % size] != 0; at++)
	{
		const HaChange *maker = ha_lineage_change(lineage, slots[at % size]);

		if (maker->new.block == tid.block && maker->new.offset == tid.offset &&
			memcmp(&maker->relation, relation, sizeof(*relation)) == 0)
			break;
	}
	return &slots[at % size];
}

/* A row that moves to another partition is deleted, and is then the next row that its transaction inserts. */
void
ha_lineage_trace(const HaLineage *lineage, const HaChangedTable *table)
{
	uint32 size = pg_nextpower2_32(table->count + table->count / 2 + 1);
	uint32 *slots = palloc0(size * sizeof(uint32));
	HaChange *moving = NULL;

	for (uint32 number = table->head; number != 0; number = ha_lineage_change(lineage, number)->next)
	{
		HaChange *change = ha_lineage_change(lineage, number);
		uint32 maker = change->old.offset != 0 ? *find_slot(lineage, slots, size, &change->relation, change->old) : 0;
		HaChange *earlier = maker != 0 ? ha_lineage_change(lineage, maker) : NULL;

		CHECK_FOR_INTERRUPTS();
		if (change->old.offset == 0 && moving != NULL && moving->xid == change->xid)
			earlier = moving;
		change->first = earlier != NULL && !earlier->is_superseded ? earlier->first : number;
		if (earlier != NULL)
			earlier->is_superseded = true;
		if (change->new.offset != 0)
			*find_slot(lineage, slots, size, &change->relation, change->new) = number;
		moving = change->moves ? change : moving;
	}
	pfree(slots);
}

/* The long values of an old version may have been pruned before the version itself. */
static HeapTuple
fetch_long_values(HeapTuple tuple, TupleDesc descriptor)
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	HeapTuple volatile whole = NULL;

	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(context);
	PG_TRY();
	{
		whole = toast_flatten_tuple(tuple, descriptor);
		ReleaseCurrentSubTransaction();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		if (geterrcode() != ERRCODE_DATA_CORRUPTED)
			PG_RE_THROW();
		FlushErrorState();
		RollbackAndReleaseCurrentSubTransaction();
	}
	PG_END_TRY();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
	return whole;
}

/* The place of a removed version may hold another row by now, which the xid of the change tells. */
static HaRowVersion
fetch(const HaLineage *lineage, const HaChange *change, bool is_old)
{
	HaWalTid tid = is_old ? change->old : change->new;
	HaRowVersion version = {tid.offset != 0, NULL, hash_search(lineage->files, &change->relation, HASH_FIND, NULL)};
	HaChangedFile *file = version.file;
	Buffer buffer;
	Page page;

	if (version.exists && file->relation == NULL)
	{
		file->relation = table_open(file->oid, AccessShareLock);
		file->block_count = RelationGetNumberOfBlocks(file->relation);
	}
	if (!version.exists || tid.block >= file->block_count)
		return version;
	buffer = ReadBuffer(file->relation, tid.block);
	LockBuffer(buffer, BUFFER_LOCK_SHARE);
	page = BufferGetPage(buffer);
	if (tid.offset <= PageGetMaxOffsetNumber(page) && ItemIdIsNormal(PageGetItemId(page, tid.offset)))
	{
		ItemId item = PageGetItemId(page, tid.offset);
		HeapTupleData tuple = {.t_len = ItemIdGetLength(item), .t_data = (HeapTupleHeader) PageGetItem(page, item)};

		if ((is_old ? HeapTupleHeaderGetUpdateXid(tuple.t_data) : HeapTupleHeaderGetRawXmin(tuple.t_data)) ==
			change->xid)
			version.tuple = heap_copytuple(&tuple);
	}
	UnlockReleaseBuffer(buffer);
	if (is_old && lineage->direction == HA_ROWS_REDO && version.tuple != NULL && HeapTupleHasExternal(version.tuple))
		version.tuple = fetch_long_values(version.tuple, RelationGetDescr(file->relation));
	return version;
}

HaRowVersion
ha_lineage_before(const HaLineage *lineage, const HaChange *last)
{
	return fetch(lineage, ha_lineage_change(lineage, last->first), true);
}

HaRowVersion
ha_lineage_after(const HaLineage *lineage, const HaChange *last)
{
	return fetch(lineage, last, false);
}
