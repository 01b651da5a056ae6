/*
 * versions.c: see versions.h.
 */
#include "runtime/server/compat.h"

#include "rows/server/versions.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "rows/server/lineage.h"
#include "storage/bufmgr.h"

/* The locks of many tables and partitions would not fit into the lock table together. */
#define OPEN_FILES_MAX 64

static void
open_file(const HaWork *work, HaChangedFile *file)
{
	static HaChangedFile *opened[OPEN_FILES_MAX];
	static uint64 open_count;
	HaChangedFile **turn = &opened[open_count++ % OPEN_FILES_MAX];
	MemoryContext caller = MemoryContextSwitchTo(work->context);

	if (*turn != NULL)
	{
		table_close((*turn)->relation, AccessShareLock);
		(*turn)->relation = NULL;
	}
	*turn = file;
	file->relation = table_open(file->oid, AccessShareLock);
	if (file->descriptor == NULL)
	{
		file->descriptor = CreateTupleDescCopyConstr(RelationGetDescr(file->relation));
		file->block_count = RelationGetNumberOfBlocks(file->relation);
	}
	MemoryContextSwitchTo(caller);
}

static bool
is_of_change(HeapTupleHeader version, const HaChange *change, HaSide side)
{
	if (side == HA_SIDE_OLD)
		return HeapTupleHeaderGetUpdateXid(version) == change->xid;
	return HeapTupleHeaderGetRawXmin(version) == change->xid;
}

static HeapTuple
read_from_page(const HaWork *work, HaChangedFile *file, const HaChange *change, HaSide side)
{
	HaWalTid tid = ha_rescue_place(change, side);
	HeapTuple copy = NULL;
	Buffer buffer;
	Page page;

	if (file->relation == NULL)
		open_file(work, file);
	if (tid.block >= file->block_count)
		return NULL;
	buffer = ReadBuffer(file->relation, tid.block);
	LockBuffer(buffer, BUFFER_LOCK_SHARE);
	page = BufferGetPage(buffer);
	if (tid.offset <= PageGetMaxOffsetNumber(page) && ItemIdIsNormal(PageGetItemId(page, tid.offset)))
	{
		ItemId item = PageGetItemId(page, tid.offset);
		HeapTupleData tuple = {.t_len = ItemIdGetLength(item), .t_data = (HeapTupleHeader) PageGetItem(page, item)};

		if (is_of_change(tuple.t_data, change, side))
			copy = heap_copytuple(&tuple);
	}
	UnlockReleaseBuffer(buffer);
	return copy;
}

void
ha_versions_want(const HaWork *work, uint32 change, HaSide side)
{
	HaRowVersion version = ha_versions_fetch(work, change, side);

	if (ha_versions_is_missing(version))
		ha_rescue_want(work, change, side);
	else if (version.tuple != NULL)
		heap_freetuple(version.tuple);
}

void
ha_versions_want_steps(const HaWork *work, const HaChangedTable *table)
{
	for (uint32 step = 0; (step = ha_lineage_next_step(work, table, step)) != 0;)
	{
		ha_versions_want(work, ha_work_change(work, step)->first, HA_SIDE_OLD);
		ha_versions_want(work, step, HA_SIDE_NEW);
	}
}

HaRowVersion
ha_versions_fetch(const HaWork *work, uint32 change, HaSide side)
{
	const HaChange *record = ha_work_change(work, change);
	HaRowVersion version = {ha_rescue_place(record, side).offset != 0, NULL, ha_work_file(work, record)};

	if (!version.exists)
		return version;
	version.tuple = read_from_page(work, version.file, record, side);
	if (version.tuple == NULL)
		version.tuple = ha_rescue_get(change, side);
	return version;
}

HaRowVersion
ha_versions_before(const HaWork *work, uint32 step)
{
	return ha_versions_fetch(work, ha_work_change(work, step)->first, HA_SIDE_OLD);
}

HaRowVersion
ha_versions_after(const HaWork *work, uint32 step)
{
	return ha_versions_fetch(work, step, HA_SIDE_NEW);
}
