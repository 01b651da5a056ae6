/*
 * wal_layout_check.c: holds each number of pgtools/pure/wal_layout.h against the server's headers.
 *
 * This file has no code. It fails to compile with a version of PostgreSQL whose WAL the program would misread.
 */
#include "runtime/server/compat.h"

#include "access/heapam_xlog.h"
#include "access/xact.h"
#include "access/xlog_internal.h"
#include "catalog/pg_control.h"
#include "catalog/pg_tablespace_d.h"
#include "catalog/storage_xlog.h"
#include "commands/dbcommands_xlog.h"
#include "commands/sequence.h"
#include "commands/tablespace.h"
#include "pgtools/pure/wal_layout.h"
#include "pgtools/pure/wal_reader.h"
#include "storage/standbydefs.h"

/* ---- Pages ---- */

static_assert(sizeof(HaWalPageHeader) == SizeOfXLogLongPHD);
static_assert(offsetof(HaWalPageHeader, info) == offsetof(XLogPageHeaderData, xlp_info));
static_assert(offsetof(HaWalPageHeader, tli) == offsetof(XLogPageHeaderData, xlp_tli));
static_assert(offsetof(HaWalPageHeader, address) == offsetof(XLogPageHeaderData, xlp_pageaddr));
static_assert(offsetof(HaWalPageHeader, remaining_bytes) == offsetof(XLogPageHeaderData, xlp_rem_len));
static_assert(offsetof(HaWalPageHeader, system_id) == offsetof(XLogLongPageHeaderData, xlp_sysid));
static_assert(offsetof(HaWalPageHeader, segment_bytes) == offsetof(XLogLongPageHeaderData, xlp_seg_size));
static_assert(offsetof(HaWalPageHeader, page_bytes) == offsetof(XLogLongPageHeaderData, xlp_xlog_blcksz));
static_assert(PAGE_SHORT_BYTES == SizeOfXLogShortPHD);
static_assert(PAGE_CONTINUES == XLP_FIRST_IS_CONTRECORD);
static_assert(PAGE_LONG == XLP_LONG_HEADER);
static_assert(PAGE_OVERWRITES(XLOG_PAGE_MAGIC) == XLP_FIRST_IS_OVERWRITE_CONTRECORD);
static_assert(PAGE_FLAGS(XLOG_PAGE_MAGIC) == XLP_ALL_FLAGS);

/* ---- The headers of a record ---- */

static_assert(sizeof(HaWalRecordHeader) == SizeOfXLogRecord);
static_assert(offsetof(HaWalRecordHeader, xid) == offsetof(XLogRecord, xl_xid));
static_assert(offsetof(HaWalRecordHeader, previous) == offsetof(XLogRecord, xl_prev));
static_assert(offsetof(HaWalRecordHeader, info) == offsetof(XLogRecord, xl_info));
static_assert(offsetof(HaWalRecordHeader, manager) == offsetof(XLogRecord, xl_rmid));
static_assert(offsetof(HaWalRecordHeader, crc) == offsetof(XLogRecord, xl_crc));
static_assert(SizeOfXLogRecordBlockHeader == 4);
static_assert(SizeOfXLogRecordBlockImageHeader == 5);
static_assert(SizeOfXLogRecordBlockCompressHeader == 2);
static_assert(ID_BLOCK_MAX == XLR_MAX_BLOCK_ID);
static_assert(ID_TOP_XID == XLR_BLOCK_ID_TOPLEVEL_XID);
static_assert(ID_ORIGIN == XLR_BLOCK_ID_ORIGIN);
static_assert(ID_DATA_LONG == XLR_BLOCK_ID_DATA_LONG);
static_assert(ID_DATA_SHORT == XLR_BLOCK_ID_DATA_SHORT);
static_assert(BLOCK_FORK == BKPBLOCK_FORK_MASK);
static_assert(BLOCK_HAS_IMAGE == BKPBLOCK_HAS_IMAGE);
static_assert(BLOCK_SAME_RELATION == BKPBLOCK_SAME_REL);
static_assert(IMAGE_HAS_HOLE == BKPIMAGE_HAS_HOLE);
static_assert(IMAGE_COMPRESSED == (BKPIMAGE_COMPRESS_PGLZ | BKPIMAGE_COMPRESS_LZ4 | BKPIMAGE_COMPRESS_ZSTD));
static_assert(GLOBAL_TABLESPACE == GLOBALTABLESPACE_OID);

/* ---- Kinds of records ---- */

static_assert(MANAGER_XLOG == RM_XLOG_ID);
static_assert(MANAGER_TRANSACTION == RM_XACT_ID);
static_assert(MANAGER_STORAGE == RM_SMGR_ID);
static_assert(MANAGER_DATABASE == RM_DBASE_ID);
static_assert(MANAGER_TABLESPACE == RM_TBLSPC_ID);
static_assert(MANAGER_STANDBY == RM_STANDBY_ID);
static_assert(MANAGER_HEAP2 == RM_HEAP2_ID);
static_assert(MANAGER_HEAP == RM_HEAP_ID);
static_assert(MANAGER_SEQUENCE == RM_SEQ_ID);
static_assert(INFO_OF_MANAGER == XLR_RMGR_INFO_MASK);
static_assert(INFO_SHUTDOWN == XLOG_CHECKPOINT_SHUTDOWN);
static_assert(SHUTDOWN_NEXT_XID_AT(XLOG_PAGE_MAGIC) == offsetof(CheckPoint, nextXid));
static_assert(SEQUENCE_IS_CALLED_AT == offsetof(FormData_pg_sequence_data, is_called));
static_assert(SEQUENCE_ROW_BYTES == SEQUENCE_IS_CALLED_AT + sizeof(bool));
static_assert(INFO_NOOP == XLOG_NOOP);
static_assert(INFO_SWITCH == XLOG_SWITCH);
static_assert(INFO_RESTORE_POINT == XLOG_RESTORE_POINT);
static_assert(offsetof(xl_restore_point, rp_name) == sizeof(int64));
static_assert(INFO_FILE_CREATE == XLOG_SMGR_CREATE);
static_assert(offsetof(xl_smgr_create, forkNum) == sizeof(HaWalRelation));
static_assert(INFO_DATABASE_DROP == XLOG_DBASE_DROP);
static_assert(INFO_TABLESPACE_CREATE == XLOG_TBLSPC_CREATE);
static_assert(offsetof(xl_tblspc_create_rec, ts_path) == sizeof(uint32));
static_assert(INFO_RUNNING == XLOG_RUNNING_XACTS);
static_assert(RUNNING_NEXT_XID_AT == offsetof(xl_running_xacts, nextXid));

/* ---- Changes of rows ---- */

static_assert(INFO_OPERATION == XLOG_HEAP_OPMASK);
static_assert(INFO_INSERT == XLOG_HEAP_INSERT);
static_assert(INFO_DELETE == XLOG_HEAP_DELETE);
static_assert(INFO_UPDATE == XLOG_HEAP_UPDATE);
static_assert(INFO_HOT_UPDATE == XLOG_HEAP_HOT_UPDATE);
static_assert(INFO_MULTI_INSERT == XLOG_HEAP2_MULTI_INSERT);
static_assert(INFO_IN_PLACE == XLOG_HEAP_INPLACE);
static_assert(INFO_NEW_PAGE == XLOG_HEAP_INIT_PAGE);
static_assert(offsetof(xl_heap_insert, offnum) == 0);
static_assert(DELETE_TAKES_BACK == XLH_DELETE_IS_SUPER);
static_assert(DELETE_MOVES == XLH_DELETE_IS_PARTITION_MOVE);
static_assert(DELETE_FLAGS_AT == offsetof(xl_heap_delete, flags));
static_assert(OLD_OFFSET_AT == offsetof(xl_heap_delete, offnum));
static_assert(OLD_OFFSET_AT == offsetof(xl_heap_update, old_offnum));
static_assert(UPDATE_NEW_OFFSET_AT == offsetof(xl_heap_update, new_offnum));
static_assert(MULTI_INSERT_COUNT_AT == offsetof(xl_heap_multi_insert, ntuples));
static_assert(MULTI_INSERT_OFFSETS_AT == offsetof(xl_heap_multi_insert, offsets));

/* ---- Ends of transactions ---- */

static_assert(INFO_OPERATION == XLOG_XACT_OPMASK);
static_assert(INFO_COMMIT == XLOG_XACT_COMMIT);
static_assert(INFO_ABORT == XLOG_XACT_ABORT);
static_assert(INFO_COMMIT_PREPARED == XLOG_XACT_COMMIT_PREPARED);
static_assert(INFO_ABORT_PREPARED == XLOG_XACT_ABORT_PREPARED);
static_assert(INFO_HAS_PARTS == XLOG_XACT_HAS_INFO);
static_assert(MinSizeOfXactCommit == sizeof(int64));
static_assert(MinSizeOfXactAbort == sizeof(int64));
static_assert(sizeof(xl_xact_dbinfo) == 8);
static_assert(PART_DATABASE == XACT_XINFO_HAS_DBINFO);
static_assert(PART_SUBTRANSACTIONS == XACT_XINFO_HAS_SUBXACTS);
static_assert(PART_FILES == HA_XINFO_HAS_FILES);
static_assert(PART_INVALIDATIONS == XACT_XINFO_HAS_INVALS);
static_assert(PART_PREPARED == XACT_XINFO_HAS_TWOPHASE);
static_assert(PART_STATISTICS == XACT_XINFO_HAS_DROPPED_STATS);
static_assert(FILE_BYTES == offsetof(xl_smgr_create, forkNum));
static_assert(INVALIDATION_BYTES == sizeof(SharedInvalidationMessage));
static_assert(STATISTIC_BYTES(XLOG_PAGE_MAGIC) == sizeof(xl_xact_stats_item));
