/*
 * name_record.c: see name_record.h.
 */
#include "runtime/server/compat.h"

#include "backup/server/name_record.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "commands/dbcommands.h"
#include "common/hashfn.h"
#include "pgtools/pure/wal_reader.h"
#include "runtime/server/encoding.h"
#include "runtime/server/wal_format.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/pgstat_internal.h"
#include "utils/relmapper.h"
#include "utils/syscache.h"

#define BUCKETS 4096
#define WAYS 4
#define ANCESTORS_MAX 32

/* These are hashes of what has been logged. One that is pushed out only causes another record. */
typedef pg_atomic_uint32 Logged[BUCKETS][WAYS];

static Logged *logged;

static void
init(void *memory)
{
	logged = memory;
	for (int i = 0; i < BUCKETS * WAYS; i++)
		pg_atomic_init_u32(&(*logged)[i / WAYS][i % WAYS], 0);
}

const HaShmemPart ha_name_record_shmem_part = {"pg_haops table names", init, sizeof(Logged)};

static void
add_name(StringInfo names, const char *name)
{
	char utf8[HA_CONVERTED_NAME_SIZE] = "";
	int bytes = 1;

	if (name != NULL)
		bytes = ha_encoding_copy_name(name, utf8);
	appendBinaryStringInfo(names, utf8, bytes);
}

static void
add_table(StringInfo names, Oid table)
{
	add_name(names, get_namespace_name(get_rel_namespace(table)));
	add_name(names, get_rel_name(table));
}

/* Returns the table and then its ancestors, the nearest first. A partition inherits from its table in the same way. */
static List *
list_ancestry(Oid table)
{
	Relation inherits = table_open(InheritsRelationId, AccessShareLock);
	List *ancestry = list_make1_oid(table);

	for (int i = 0; i < list_length(ancestry) && i < ANCESTORS_MAX; i++)
	{
		ScanKeyData key;
		SysScanDesc scan;
		HeapTuple row;

		ScanKeyInit(&key, Anum_pg_inherits_inhrelid, BTEqualStrategyNumber, F_OIDEQ,
					ObjectIdGetDatum(list_nth_oid(ancestry, i)));
		scan = systable_beginscan(inherits, InheritsRelidSeqnoIndexId, true, NULL, 1, &key);
		while (HeapTupleIsValid(row = systable_getnext(scan)))
			ancestry = list_append_unique_oid(ancestry, ((Form_pg_inherits) GETSTRUCT(row))->inhparent);
		systable_endscan(scan);
	}
	table_close(inherits, AccessShareLock);
	return list_truncate(ancestry, ANCESTORS_MAX);
}

static XLogRecPtr
write_record(Form_pg_class table, Oid file)
{
	HaWalTableName record = {
		{OidIsValid(table->reltablespace) ? table->reltablespace : MyDatabaseTableSpace, MyDatabaseId, file},
		table->oid,
		table->relkind == RELKIND_TOASTVALUE,
	};
	List *ancestry = list_ancestry(table->oid);
	const char *database = get_database_name(MyDatabaseId);
	StringInfoData names;
	ListCell *cell;

	initStringInfo(&names);
	if (database != NULL)
		appendStringInfoString(&names, database);
	appendStringInfoChar(&names, '\0');
	add_table(&names, table->oid);
	add_table(&names, llast_oid(ancestry));
	foreach (cell, ancestry)
		add_table(&names, lfirst_oid(cell));
	ha_wal_format_begin(HA_WAL_TABLE_NAME_HEAD);
	XLogRegisterData((char *) &record, sizeof(record));
	XLogRegisterData(names.data, names.len);
	return ha_wal_format_insert();
}

/* The hash is noted after the record is written, so that no commit which relies on the record comes before it. */
static void
name_table(Form_pg_class table, Oid file, XLogRecPtr redo)
{
	const Oid numbers[] = {MyDatabaseId, file, table->relnamespace, table->relispartition};
	uint64 hash = hash_bytes_extended((const unsigned char *) &table->relname, (int) strlen(NameStr(table->relname)),
									  hash_bytes_extended((const unsigned char *) numbers, sizeof(numbers), redo));
	pg_atomic_uint32 *bucket = (*logged)[hash % BUCKETS];

	for (int i = 0; i < WAYS; i++)
	{
		if (pg_atomic_read_u32(&bucket[i]) == hash >> 32)
			return;
	}
	pg_atomic_write_u32(&bucket[write_record(table, file) / MAXIMUM_ALIGNOF % WAYS], (uint32) (hash >> 32));
}

/* The row of a basic catalog does not tell its file, which has a high number after a VACUUM FULL. */
static Oid
file_of(Form_pg_class table)
{
	if (OidIsValid(table->relfilenode))
		return table->relfilenode;
	return ha_mapped_filenode(table->oid);
}

/* No hook tells which tables a transaction has written, but its statistics do, for COPY and replication too. */
static void
name_tables(void)
{
	XLogRecPtr redo;
	bool writes_images;

	GetFullPageWriteInfo(&redo, &writes_images);
	for (PgStat_TableXactStatus *counts = pgstat_get_xact_stack_level(1)->first; counts != NULL; counts = counts->next)
	{
		HeapTuple row = SearchSysCache1(RELOID, ObjectIdGetDatum(ha_counted_table(counts)));
		Form_pg_class table;

		if (!HeapTupleIsValid(row))
			continue;
		table = (Form_pg_class) GETSTRUCT(row);
		if (table->relpersistence == RELPERSISTENCE_PERMANENT && file_of(table) >= FirstNormalObjectId)
			name_table(table, file_of(table), redo);
		ReleaseSysCache(row);
	}
}

/* Each commit pays for this record, so the name of the role is looked up only once. */
static void
name_author(void)
{
	static Oid known_role = InvalidOid;
	static char role[NAMEDATALEN];

	if (known_role != GetSessionUserId())
	{
		const char *name = GetUserNameFromId(GetSessionUserId(), true);

		role[0] = '\0';
		if (name != NULL)
			strlcpy(role, name, sizeof(role));
		known_role = GetSessionUserId();
	}
	ha_wal_format_begin(HA_WAL_AUTHOR_HEAD);
	XLogRegisterData(role, (int) strlen(role) + 1);
	XLogRegisterData(application_name, (int) strlen(application_name) + 1);
	(void) ha_wal_format_insert();
}

/* A transaction that has written no WAL commits without a flush, and a record of ours would change that. */
static void
on_transaction(XactEvent event, void *arg)
{
	if ((event != XACT_EVENT_PRE_COMMIT && event != XACT_EVENT_PRE_PREPARE) ||
		!TransactionIdIsValid(GetTopTransactionIdIfAny()) || !OidIsValid(MyDatabaseId) ||
		XactLastRecEnd == InvalidXLogRecPtr)
		return;
	name_tables();
	name_author();
}

void
ha_name_record_install(void)
{
	RegisterXactCallback(on_transaction, NULL);
}
