/*
 * wal_layout.h: the numbers and layouts of PostgreSQL's WAL on which wal_reader.c relies.
 *
 * The program reads the WAL of every supported version with one build, so it cannot take them from the server's
 * headers. What differs between versions depends on the magic number of a page. backup/server/wal_layout_check.c
 * compares each line with the headers, whenever the extension is built.
 */
#ifndef HA_PGTOOLS_PURE_WAL_LAYOUT_H
#define HA_PGTOOLS_PURE_WAL_LAYOUT_H

#include <stdint.h>

#define MAGIC_17 0xD116
#define MAGIC_18 0xD118

/* ---- Pages ---- */

typedef struct HaWalPageHeader
{
	uint16_t magic;
	uint16_t info;
	uint32_t tli;
	uint64_t address;
	uint32_t remaining_bytes;
	/* Only the first page of a segment has these. */
	uint64_t system_id;
	uint32_t segment_bytes;
	uint32_t page_bytes;
} HaWalPageHeader;

#define PAGE_SHORT_BYTES 24
#define PAGE_CONTINUES 0x1
#define PAGE_LONG 0x2
#define PAGE_OVERWRITES(magic) ((magic) > MAGIC_18 ? 0x4 : 0x8)
#define PAGE_FLAGS(magic) ((magic) > MAGIC_18 ? 0x7 : 0xF)

/* ---- The headers of a record ---- */

typedef struct HaWalRecordHeader
{
	uint32_t total;
	uint32_t xid;
	uint64_t previous;
	uint8_t info;
	uint8_t manager;
	uint32_t crc;
} HaWalRecordHeader;

#define ID_BLOCK_MAX 32
#define ID_TOP_XID 252
#define ID_ORIGIN 253
#define ID_DATA_LONG 254
#define ID_DATA_SHORT 255
#define BLOCK_FORK 0x0F
#define BLOCK_HAS_IMAGE 0x10
#define BLOCK_SAME_RELATION 0x80
#define IMAGE_HAS_HOLE 0x01
#define IMAGE_COMPRESSED 0x1C
#define GLOBAL_TABLESPACE 1664

/* ---- Kinds of records ---- */

#define MANAGER_XLOG 0
#define MANAGER_TRANSACTION 1
#define MANAGER_STORAGE 2
#define MANAGER_DATABASE 4
#define MANAGER_TABLESPACE 5
#define MANAGER_STANDBY 8
#define MANAGER_HEAP2 9
#define MANAGER_HEAP 10
#define MANAGER_SEQUENCE 15

#define INFO_OF_MANAGER 0xF0
#define INFO_OPERATION 0x70
#define INFO_SHUTDOWN 0x00
#define SHUTDOWN_NEXT_XID_AT(magic) ((magic) > MAGIC_18 ? 32 : 24)
#define SEQUENCE_IS_CALLED_AT 16
#define SEQUENCE_ROW_BYTES 17
#define INFO_NOOP 0x20
#define INFO_SWITCH 0x40
#define INFO_RESTORE_POINT 0x70
#define INFO_FILE_CREATE 0x10
#define INFO_DATABASE_DROP 0x20
#define INFO_TABLESPACE_CREATE 0x00
#define INFO_RUNNING 0x10
#define RUNNING_NEXT_XID_AT 12

/* ---- Changes of rows ---- */

#define INFO_INSERT 0x00
#define INFO_DELETE 0x10
#define INFO_UPDATE 0x20
#define INFO_HOT_UPDATE 0x40
#define INFO_MULTI_INSERT 0x50
#define INFO_IN_PLACE 0x70
#define INFO_NEW_PAGE 0x80
#define DELETE_TAKES_BACK 0x08
#define DELETE_MOVES 0x10
#define DELETE_FLAGS_AT 7
#define OLD_OFFSET_AT 4
#define UPDATE_NEW_OFFSET_AT 12
#define MULTI_INSERT_COUNT_AT 2
#define MULTI_INSERT_OFFSETS_AT 4

/* ---- Ends of transactions ---- */

#define INFO_COMMIT 0x00
#define INFO_ABORT 0x20
#define INFO_COMMIT_PREPARED 0x30
#define INFO_ABORT_PREPARED 0x40
#define INFO_HAS_PARTS 0x80
#define PART_DATABASE 0x1
#define PART_SUBTRANSACTIONS 0x2
#define PART_FILES 0x4
#define PART_INVALIDATIONS 0x8
#define PART_PREPARED 0x10
#define PART_STATISTICS 0x100
#define FILE_BYTES 12
#define INVALIDATION_BYTES 16
#define STATISTIC_BYTES(magic) ((magic) > MAGIC_17 ? 16 : 12)

#endif
