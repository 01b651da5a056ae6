/*
 * sequences.c: reads the last value of a sequence, and finds the key that an application fills from it by itself, as
 * Hibernate does.
 *
 * The catalog does not connect the two. But such a key has a value near the last one of the sequence, and one look
 * into its index shows that. No row is returned to the caller, and no lock is waited for.
 */
#include "runtime/server/compat.h"

#include "access/genam.h"
#include "access/relation.h"
#include "access/stratnum.h"
#include "catalog/index.h"
#include "catalog/pg_am.h"
#include "catalog/pg_type.h"
#include "commands/sequence.h"
#include "funcapi.h"
#include "runtime/server/sql_function.h"
#include "storage/lmgr.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "storage/bufmgr.h"
#include "utils/builtins.h"
#include "utils/syscache.h"

/* Pools of the application, and inserts that failed, leave the last key behind the sequence by up to this part. */
#define NEAR_SHARE 100

HA_SQL_FUNCTION(ha_api_sequence_value);
HA_SQL_FUNCTION(ha_api_key_follows_sequence);

/* NULL: the value is in *value. */
static const char *
read_sequence(Relation rel, int64 *value)
{
	const char *reason = NULL;
	Buffer buffer;
	Page page;

	if (rel->rd_rel->relkind != RELKIND_SEQUENCE)
		return "sequence.wrong_kind";
	if (RELATION_IS_OTHER_TEMP(rel))
		return "sequence.other_session";
	if (rel->rd_rel->relpersistence == RELPERSISTENCE_UNLOGGED && RecoveryInProgress())
		return "sequence.unlogged";
	if (RelationGetNumberOfBlocks(rel) == 0)
		return "sequence.damaged";
	buffer = ReadBuffer(rel, 0);
	LockBuffer(buffer, BUFFER_LOCK_SHARE);
	page = BufferGetPage(buffer);
	if (PageIsNew(page) || PageGetMaxOffsetNumber(page) < FirstOffsetNumber ||
		!ItemIdIsNormal(PageGetItemId(page, FirstOffsetNumber)))
		reason = "sequence.damaged";
	else
	{
		HeapTupleHeader tuple = (HeapTupleHeader) PageGetItem(page, PageGetItemId(page, FirstOffsetNumber));
		Form_pg_sequence_data data = (Form_pg_sequence_data) ((char *) tuple + tuple->t_hoff);

		*value = data->last_value;
		/* After RESTART WITH it is as far as that says. */
		reason = data->is_called || *value > 1 || *value < -1 ? NULL : "sequence.never_called";
	}
	UnlockReleaseBuffer(buffer);
	return reason;
}

/* haops_internal.sequence_value(oid) */
Datum
ha_api_sequence_value(PG_FUNCTION_ARGS)
{
	Oid relid = PG_GETARG_OID(0);
	const char *reason;
	int64 value = 0;
	TupleDesc desc;
	Datum values[2];
	bool nulls[2] = {true, false};

	if (get_call_result_type(fcinfo, NULL, &desc) != TYPEFUNC_COMPOSITE)
		elog(ERROR, "return type must be a row type");
	if (!ConditionalLockRelationOid(relid, AccessShareLock))
		reason = "sequence.locked";
	else
	{
		Relation rel = SearchSysCacheExists1(RELOID, ObjectIdGetDatum(relid)) ? try_relation_open(relid, NoLock) : NULL;

		reason = rel != NULL ? read_sequence(rel, &value) : "sequence.gone";
		if (rel != NULL)
			relation_close(rel, NoLock);
		UnlockRelationOid(relid, AccessShareLock);
	}
	values[0] = Int64GetDatum(value);
	nulls[0] = reason != NULL;
	values[1] = CStringGetTextDatum(reason != NULL ? reason : "");
	nulls[1] = reason == NULL;
	PG_RETURN_DATUM(HeapTupleGetDatum(heap_form_tuple(BlessTupleDesc(desc), values, nulls)));
}

static bool
has_key_between(Relation table, Relation index, int64 least, int64 most)
{
	AttrNumber column = index->rd_index->indkey.values[0];
	ScanKeyData bounds[2];
	SysScanDesc scan;
	bool found;

	if (index->rd_opcintype[0] == INT4OID)
	{
		ScanKeyInit(&bounds[0], column, BTGreaterEqualStrategyNumber, F_INT4GE,
					Int32GetDatum((int32) Min(least, PG_INT32_MAX - PG_INT32_MAX / NEAR_SHARE)));
		ScanKeyInit(&bounds[1], column, BTLessEqualStrategyNumber, F_INT4LE,
					Int32GetDatum((int32) Min(most, PG_INT32_MAX)));
	}
	else if (index->rd_opcintype[0] == INT8OID)
	{
		ScanKeyInit(&bounds[0], column, BTGreaterEqualStrategyNumber, F_INT8GE, Int64GetDatum(least));
		ScanKeyInit(&bounds[1], column, BTLessEqualStrategyNumber, F_INT8LE, Int64GetDatum(most));
	}
	else
		return false;
	scan = systable_beginscan_ordered(table, index, GetActiveSnapshot(), lengthof(bounds), bounds);
	found = systable_getnext_ordered(scan, ForwardScanDirection) != NULL;
	systable_endscan_ordered(scan);
	return found;
}

static Relation
open_if_free(Oid relation)
{
	if (!OidIsValid(relation) || !ConditionalLockRelationOid(relation, AccessShareLock))
		return NULL;
	return try_relation_open(relation, NoLock);
}

/* haops_internal.key_follows_sequence(index oid, sequence oid) */
Datum
ha_api_key_follows_sequence(PG_FUNCTION_ARGS)
{
	Relation table = open_if_free(IndexGetRelation(PG_GETARG_OID(0), true));
	Relation index = open_if_free(PG_GETARG_OID(0));
	Relation sequence = open_if_free(PG_GETARG_OID(1));
	const Relation opened[] = {table, index, sequence};
	bool follows = false;
	int64 last = 0;

	if (table != NULL && index != NULL && sequence != NULL && table->rd_rel->relkind == RELKIND_RELATION &&
		RelationIsPermanent(table) && index->rd_index->indisprimary && index->rd_rel->relam == BTREE_AM_OID &&
		read_sequence(sequence, &last) == NULL && last > 0 && last < PG_INT64_MAX / 2)
		follows = has_key_between(table, index, last - last / NEAR_SHARE, last + last / NEAR_SHARE);
	for (size_t i = 0; i < lengthof(opened); i++)
	{
		if (opened[i] != NULL)
			relation_close(opened[i], AccessShareLock);
	}
	PG_RETURN_BOOL(follows);
}
