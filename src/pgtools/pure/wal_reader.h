/*
 * wal_reader.h: reads WAL record by record, checks each one, and tells commits, changed rows and our own records.
 *
 * PostgreSQL takes a damaged record for the end of the WAL, and so does pg_waldump. A backup must tell the two apart,
 * and needs an opinion of its own with which the end of a recovery can be compared.
 *
 * E46: wal_layout.h has the headers of pages and records, and the beginnings of these kinds of records, for 15 to 19.
 * The WAL is of a machine with our byte order and an alignment of 8.
 * 500_backup_restore.pl compares the reader with pg_waldump.
 */
#ifndef HA_PGTOOLS_PURE_WAL_READER_H
#define HA_PGTOOLS_PURE_WAL_READER_H

#include "pgtools/pure/ledger.h"
#include "common/pure/types.h"

#define HA_WAL_NAME_SIZE 1024

/* The content of an XLOG_NOOP record that precedes a commit which no client asked for, in the same transaction. */
#define HA_WAL_INTERNAL_TEXT "pg_haops internal"

/* This record precedes a user's commit that waits for no standby, although the rule is synchronous (R62). */
#define HA_WAL_RELAXED_TEXT "pg_haops relaxed"

/* The head of an XLOG_NOOP record that names a table which its transaction has dropped or truncated. */
#define HA_WAL_TABLE_DROP_HEAD "pg_haops drop 1"

/* This follows that head. Then come the names of the database, the schema and the table, each with a zero byte. */
typedef struct HaWalTableDrop
{
	uint32_t database_oid;
	uint32_t table_oid;
	uint16_t truncated;
	uint16_t is_partition;
} HaWalTableDrop;

/* The head of an XLOG_NOOP record that names the table whose rows a file holds. */
#define HA_WAL_TABLE_NAME_HEAD "pg_haops table 1"

/* The head of an XLOG_NOOP record before a commit. The session's role and application follow, each with a zero byte. */
#define HA_WAL_AUTHOR_HEAD "pg_haops by 1"

/* Lower numbers are those of the catalogs' files. */
#define HA_WAL_FIRST_USER_FILE 16384

/* These numbers identify the file of a relation. The database is 0 for a shared catalog. */
typedef struct HaWalRelation
{
	uint32_t tablespace;
	uint32_t database;
	uint32_t file;
} HaWalRelation;

/*
 * This follows that head. Then come the names of the database, the schema and the table, and those of the schema and
 * the table at the root of its partitions or its inheritance, each with a zero byte. From 1.4 on, the schemas and names
 * of the table and of all its ancestors come last.
 */
typedef struct HaWalTableName
{
	HaWalRelation relation;
	uint32_t table_oid;
	uint32_t is_toast;
} HaWalTableName;

/* The place of a row version in its file. The offset is 0 if there is no such version. */
typedef struct HaWalTid
{
	uint32_t block;
	uint16_t offset;
} HaWalTid;

/* An insert has only a new version, a delete only an old one, and an update both. */
typedef struct HaWalRows
{
	HaWalTid old;
	HaWalTid new;			/* This is the first of the new versions. */
	uint32_t count;			/* Only an insert can have several rows; see ha_wal_rows_new(). */
	const uint8_t *offsets; /* This is NULL if the offsets follow each other. */
	bool moves;				/* The deleted row is about to be inserted into another partition. */
	bool takes_back;		/* The delete takes back an INSERT ... ON CONFLICT that has met a conflict. */
} HaWalRows;

/* A server that replays the record goes on with the sequence from this state. */
typedef struct HaWalSequence
{
	int64_t last_value;
	bool is_called;
} HaWalSequence;

typedef enum HaWalKind
{
	HA_WAL_OTHER,
	HA_WAL_COMMIT,
	HA_WAL_INTERNAL,	 /* see HA_WAL_INTERNAL_TEXT */
	HA_WAL_RELAXED,		 /* see HA_WAL_RELAXED_TEXT */
	HA_WAL_SETTINGS,	 /* the name is the text of HA_LEDGER_FILE */
	HA_WAL_SAVED_CONFIG, /* The name is a piece for ha_saved_add_piece(). */
	HA_WAL_RESTORE_POINT,
	HA_WAL_TABLESPACE,
	HA_WAL_DATABASE_MARK, /* a shared catalog is changed in place: DROP DATABASE begins so, outside of its transaction
						   */
	HA_WAL_DATABASE_DROP,
	HA_WAL_ABORT,
	HA_WAL_TABLE_DROP, /* the name is the first of its three */
	HA_WAL_TABLE_NAME, /* The name is the first of its names. */
	HA_WAL_AUTHOR,	   /* The name is that of the role. */
	HA_WAL_ROWS,
	HA_WAL_FILE_CREATE,
	HA_WAL_SEQUENCE,
	HA_WAL_RUNNING /* Each checkpoint, and the background writer, logs which transactions are running. */
} HaWalKind;

typedef struct HaWalRecord
{
	HaLsn start;
	HaLsn end; /* where recovery stands when it has replayed the record */
	HaWalKind kind;
	uint32_t xid;
	int64_t wall_us;  /* of a commit or a restore point, since 1970 */
	const char *name; /* of a restore point; the location of a tablespace. Foreign, and valid during the visit only */

	uint32_t ended_xid;	 /* of a commit or an abort, also of a prepared transaction; 0 = not known */
	bool removes_files;	 /* of a commit: it removes the files of a relation */
	HaWalTableDrop drop; /* of HA_WAL_TABLE_DROP */

	uint32_t subxid_count;	/* A commit or an abort also ends these subtransactions; see ha_wal_subxid(). */
	const uint8_t *subxids; /* This is NULL if the record was too long for the reader. */
	uint32_t next_xid;		/* At a record of the kind HA_WAL_RUNNING, this xid had not been assigned yet. */
	HaWalRelation relation; /* Rows, a created file and a sequence have a relation. */
	HaWalRows rows;
	HaWalSequence sequence;
	HaWalTableName table;
} HaWalRecord;

typedef enum HaWalEnd
{
	HA_WAL_MORE,	/* the segment is read: the next one is wanted */
	HA_WAL_STOPPED, /* by the visitor */
	HA_WAL_END,		/* of a partial segment: no more has been received */
	HA_WAL_DAMAGED
} HaWalEnd;

typedef struct HaWalReader
{
	uint32_t segment_bytes;
	uint64_t system_id;
	HaLsn position; /* of the next byte */
	HaLsn last;		/* start of the last whole record; 0 = none yet */
	uint16_t magic;
	HaTli tli;

	/* The record that is being read; done = 0: none */
	HaLsn start;
	uint32_t total;
	uint32_t done;
	bool skipped; /* it began before the reader did */
	uint32_t crc;
	uint8_t head[HA_LEDGER_SIZE + 128];

	/* The caller may lend memory for longer records. Without it, a commit can list about 16,000 subtransactions. */
	uint8_t *spare;
	size_t spare_bytes;

	uint32_t table[8][256];
} HaWalReader;

/* A spare of this size holds the commit of 16 million subtransactions. Pages that no record needs are not touched. */
#define HA_WAL_SPARE_BYTES ((size_t) 64 << 20)

extern uint32_t ha_wal_subxid(const HaWalRecord *record, uint32_t index);
extern HaWalTid ha_wal_rows_new(const HaWalRows *rows, uint32_t index);

/* False stops the reader. */
typedef bool (*HaWalVisit)(void *self, const HaWalRecord *record);

/* `from` is the beginning of a record or of a segment. `segment_bytes` is a power of two, 1 MB at least. */
extern void ha_wal_reader_begin(HaWalReader *reader, uint32_t segment_bytes, uint64_t system_id, HaLsn from);

/*
 * Reads the segment in which reader->position lies; `bytes` is all of it. A `partial` one has zeros where nothing was
 * received yet. `visit` may be NULL. Only after HA_WAL_MORE the reader can go on.
 */
extern HaWalEnd
ha_wal_reader_read(HaWalReader *reader, const uint8_t *bytes, bool partial, HaWalVisit visit, void *self);

/* The bytes of a segment up to the last one that is not zero. */
extern uint32_t ha_wal_reader_written(const uint8_t *bytes, uint32_t segment_bytes);

#endif
