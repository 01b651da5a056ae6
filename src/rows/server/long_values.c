/*
 * long_values.c: see long_values.h.
 */
#include "runtime/server/compat.h"

#include "rows/server/long_values.h"

#include "access/detoast.h"
#include "access/heaptoast.h"
#include "access/htup_details.h"

/* These are the columns of every TOAST table. */
#define COLUMN_VALUE_ID 1
#define COLUMN_SEQUENCE 2
#define COLUMN_DATA 3

typedef struct ValueKey
{
	Oid relation;
	Oid id;
} ValueKey;

typedef struct DeletedValue
{
	ValueKey key;
	uint32 last_delete; /* The others follow by `next`. */
} DeletedValue;

static HTAB *deleted_values;
static Bitmapset *deletes;		   /* These changes have deleted a piece of a value of one of the changed tables. */
static List *incomplete_relations; /* These TOAST tables have lost a piece. */

static Datum
column_of(HaRowVersion piece, AttrNumber column)
{
	bool is_null;

	return heap_getattr(piece.tuple, column, piece.file->descriptor, &is_null);
}

static HTAB *
list_toast_tables(const HaWork *work)
{
	HASHCTL about = {.keysize = sizeof(Oid), .entrysize = sizeof(Oid)};
	HTAB *tables = hash_create("pg_haops TOAST tables", 64, &about, HASH_ELEM | HASH_BLOBS);

	for (uint32 number = 1; number <= work->change_count; number++)
	{
		const HaChange *change = ha_work_change(work, number);
		const HaChangedFile *file = ha_work_file(work, change);

		if (change->commit != 0 && file != NULL && OidIsValid(file->toast))
			(void) hash_search(tables, &file->toast, HASH_ENTER, NULL);
	}
	return tables;
}

void
ha_long_values_want(const HaWork *work)
{
	HTAB *tables = list_toast_tables(work);

	/* The set gets its full size at once if the highest number comes first. */
	for (uint32 number = work->change_count; number > 0; number--)
	{
		const HaChange *change = ha_work_change(work, number);
		const HaChangedFile *file = ha_work_file(work, change);

		CHECK_FOR_INTERRUPTS();
		if (file == NULL || file->use != HA_USE_LONG_VALUES || change->old.offset == 0 ||
			hash_search(tables, &file->oid, HASH_FIND, NULL) == NULL)
			continue;
		deletes = bms_add_member(deletes, (int) number);
		ha_versions_want(work, number, HA_SIDE_OLD);
	}
}

void
ha_long_values_list(const HaWork *work)
{
	HASHCTL about = {.keysize = sizeof(ValueKey), .entrysize = sizeof(DeletedValue)};

	deleted_values = hash_create("pg_haops deleted values", 64, &about, HASH_ELEM | HASH_BLOBS);
	for (int number = -1; (number = bms_next_member(deletes, number)) >= 0;)
	{
		HaRowVersion piece = ha_versions_fetch(work, number, HA_SIDE_OLD);
		DeletedValue *value;
		ValueKey key;
		bool found;

		CHECK_FOR_INTERRUPTS();
		if (piece.tuple == NULL)
		{
			incomplete_relations = list_append_unique_oid(incomplete_relations, piece.file->oid);
			continue;
		}
		key = (ValueKey){piece.file->oid, DatumGetObjectId(column_of(piece, COLUMN_VALUE_ID))};
		value = hash_search(deleted_values, &key, HASH_ENTER, &found);
		if (found)
			ha_work_change(work, number)->next = value->last_delete;
		value->last_delete = number;
		heap_freetuple(piece.tuple);
	}
}

bool
ha_long_values_may_lack(HaRowVersion version)
{
	return version.tuple != NULL && HeapTupleHasExternal(version.tuple) &&
		list_member_oid(incomplete_relations, version.file->toast);
}

/* A transaction that has aborted may have deleted some pieces, or all of them once more. */
static bool
copy_pieces(const HaWork *work, const DeletedValue *value, char *to, size_t bytes)
{
	Bitmapset *copied = NULL;
	size_t copied_bytes = 0;

	for (uint32 number = value->last_delete; number != 0; number = ha_work_change(work, number)->next)
	{
		HaRowVersion piece = ha_versions_fetch(work, number, HA_SIDE_OLD);
		int sequence = DatumGetInt32(column_of(piece, COLUMN_SEQUENCE));
		const bytea *data = DatumGetByteaPP(column_of(piece, COLUMN_DATA));
		size_t at = (size_t) sequence * TOAST_MAX_CHUNK_SIZE;

		if (sequence >= 0 && at + VARSIZE_ANY_EXHDR(data) <= bytes && !bms_is_member(sequence, copied))
		{
			memcpy(to + at, VARDATA_ANY(data), VARSIZE_ANY_EXHDR(data));
			copied = bms_add_member(copied, sequence);
			copied_bytes += VARSIZE_ANY_EXHDR(data);
		}
		heap_freetuple(piece.tuple);
	}
	return copied_bytes == bytes;
}

Datum
ha_long_values_resolve(const HaWork *work, Datum value)
{
	struct varatt_external pointer;
	const DeletedValue *deleted;
	size_t bytes;
	bytea *whole;

	if (deleted_values == NULL || !VARATT_IS_EXTERNAL_ONDISK(DatumGetPointer(value)))
		return value;
	VARATT_EXTERNAL_GET_POINTER(pointer, DatumGetPointer(value));
	deleted = hash_search(deleted_values, &(ValueKey){pointer.va_toastrelid, pointer.va_valueid}, HASH_FIND, NULL);
	if (deleted == NULL)
		return value;
	bytes = VARATT_EXTERNAL_GET_EXTSIZE(pointer);
	whole = palloc(VARHDRSZ + bytes);
	if (VARATT_EXTERNAL_IS_COMPRESSED(pointer))
		SET_VARSIZE_COMPRESSED(whole, VARHDRSZ + bytes);
	else
		SET_VARSIZE(whole, VARHDRSZ + bytes);
	if (!copy_pieces(work, deleted, (char *) whole + VARHDRSZ, bytes))
		return value;
	return PointerGetDatum(whole);
}
