/*
 * wal_reader.c: see wal_reader.h.
 */
#include "pgtools/pure/saved_config.h"
#include "pgtools/pure/wal_layout.h"
#include "pgtools/pure/wal_reader.h"

#define ALIGNED(bytes) (((bytes) + 7) & ~(uint64_t) 7)
#define POSTGRES_EPOCH_US INT64_C(946684800000000)
#define TIME_MAX_US INT64_C(250000000000000000) /* before the year 10000 */

#define ZEROS 64 /* more than is read beyond the shortest record */

/* ---- CRC-32C, eight bytes at a time: all WAL of a restore goes through here ---- */

static void
fill_table(uint32_t table[8][256])
{
	for (uint32_t i = 0; i < 256; i++)
	{
		table[0][i] = i;
		for (int bit = 0; bit < 8; bit++)
			table[0][i] = (table[0][i] >> 1) ^ (table[0][i] & 1 ? 0x82F63B78 : 0);
	}
	for (int slice = 1; slice < 8; slice++)
	{
		for (int i = 0; i < 256; i++)
			table[slice][i] = (table[slice - 1][i] >> 8) ^ table[0][table[slice - 1][i] & 0xFF];
	}
}

static void
add_crc(HaWalReader *reader, const uint8_t *b, size_t count)
{
	uint32_t (*t)[256] = reader->table;
	uint32_t crc = reader->crc;

	for (; count >= 8; count -= 8, b += 8)
		crc = t[7][(crc ^ b[0]) & 0xFF] ^ t[6][((crc >> 8) ^ b[1]) & 0xFF] ^ t[5][((crc >> 16) ^ b[2]) & 0xFF] ^
			t[4][(crc >> 24) ^ b[3]] ^ t[3][b[4]] ^ t[2][b[5]] ^ t[1][b[6]] ^ t[0][b[7]];
	for (; count > 0; count--, b++)
		crc = (crc >> 8) ^ t[0][(crc ^ *b) & 0xFF];
	reader->crc = crc;
}

/* ---- Records ---- */

/* Of a record that changes no page. What is not there reads as zeros. */
static const uint8_t *
main_data(HaWalReader *reader)
{
	size_t kept = reader->total < sizeof(reader->head) - ZEROS ? reader->total : sizeof(reader->head) - ZEROS;
	const uint8_t *at = reader->head + sizeof(HaWalRecordHeader);

	memset(reader->head + kept, 0, ZEROS);
	at += *at == ID_ORIGIN ? 3 : 0;
	at += *at == ID_TOP_XID ? 5 : 0;
	return at + (*at == ID_DATA_LONG ? 5 : 2);
}

static int64_t
wall_time(const uint8_t *data)
{
	int64_t us;

	memcpy(&us, data, sizeof(us));
	return us > -POSTGRES_EPOCH_US && us < TIME_MAX_US ? us + POSTGRES_EPOCH_US : 1;
}

/* Is the first page that it changes in pg_global? What stands before that depends on whether it has an image. */
static bool
is_shared(const HaWalReader *reader)
{
	static const uint32_t global[] = {GLOBAL_TABLESPACE, 0};
	bool shared = false;

	for (size_t at = sizeof(HaWalRecordHeader) + 4;
		 at < sizeof(HaWalRecordHeader) + 12 && at + sizeof(global) <= reader->total; at++)
		shared = shared || memcmp(reader->head + at, global, sizeof(global)) == 0;
	return shared;
}

static bool
uses_spare(const HaWalReader *reader)
{
	return reader->total > sizeof(reader->head) - ZEROS && reader->total <= reader->spare_bytes;
}

/* Returns NULL if the record lacks these bytes, or if they were not kept. */
static const uint8_t *
bytes_at(const HaWalReader *reader, uint64_t at, uint64_t count)
{
	if (at + count > reader->total || (!uses_spare(reader) && at + count > sizeof(reader->head) - ZEROS))
		return NULL;
	return (uses_spare(reader) ? reader->spare : reader->head) + at;
}

/* What is not there leaves the result as it is. */
static void
read_at(const HaWalReader *reader, uint64_t at, void *result, size_t count)
{
	const uint8_t *bytes = bytes_at(reader, at, count);

	if (bytes != NULL)
		memcpy(result, bytes, count);
}

static uint32_t
number_at(const HaWalReader *reader, uint64_t at)
{
	uint32_t number = 0;

	read_at(reader, at, &number, sizeof(number));
	return number;
}

static uint16_t
short_at(const HaWalReader *reader, uint64_t at)
{
	uint16_t number = 0;

	read_at(reader, at, &number, sizeof(number));
	return number;
}

static uint8_t
byte_at(const HaWalReader *reader, uint64_t at)
{
	uint8_t number = 0;

	read_at(reader, at, &number, sizeof(number));
	return number;
}

/* Reads the headers of the blocks, as DecodeXLogRecord() does. Returns where the main data begins, which comes last. */
static uint64_t
read_blocks(const HaWalReader *reader, HaWalRecord *record)
{
	uint64_t at = sizeof(HaWalRecordHeader);
	uint32_t main_bytes;

	for (uint8_t id; at < reader->total && (id = byte_at(reader, at)) <= ID_BLOCK_MAX; at += sizeof(uint32_t))
	{
		uint8_t flags = byte_at(reader, at + 1);
		uint8_t image = byte_at(reader, at + 8);

		at += 4;
		if (flags & BLOCK_HAS_IMAGE)
			at += (image & IMAGE_HAS_HOLE) && (image & IMAGE_COMPRESSED) ? 7 : 5;
		if (id == 0)
			read_at(reader, at, &record->relation, sizeof(record->relation));
		at += flags & BLOCK_SAME_RELATION ? 0 : sizeof(record->relation);
		if (id == 0)
			record->rows.new.block = number_at(reader, at);
		if (id <= 1 && (flags & BLOCK_FORK) == 0)
			record->rows.old.block = number_at(reader, at);
	}
	at += byte_at(reader, at) == ID_ORIGIN ? 3 : 0;
	at += byte_at(reader, at) == ID_TOP_XID ? 5 : 0;
	main_bytes = byte_at(reader, at) == ID_DATA_LONG ? number_at(reader, at + 1) : byte_at(reader, at + 1);
	return main_bytes <= reader->total ? reader->total - main_bytes : reader->total;
}

/* The layouts are xl_heap_insert, xl_heap_delete, xl_heap_update and xl_heap_multi_insert. */
static void
describe_rows(const HaWalReader *reader, const HaWalRecordHeader *header, HaWalRecord *record)
{
	uint8_t operation = header->info & INFO_OPERATION;
	uint64_t at = read_blocks(reader, record);
	HaWalRows *rows = &record->rows;

	rows->count = 1;
	if (header->manager == MANAGER_HEAP2)
	{
		rows->count = short_at(reader, at + MULTI_INSERT_COUNT_AT);
		rows->offsets = header->info & INFO_NEW_PAGE ?
			NULL :
			bytes_at(reader, at + MULTI_INSERT_OFFSETS_AT, 2 * (uint64_t) rows->count);
		rows->new.offset = header->info & INFO_NEW_PAGE ? 1 : short_at(reader, at + MULTI_INSERT_OFFSETS_AT);
	}
	else if (operation == INFO_INSERT)
		rows->new.offset = short_at(reader, at);
	else if (operation == INFO_DELETE)
	{
		rows->old.offset = short_at(reader, at + OLD_OFFSET_AT);
		rows->takes_back = (byte_at(reader, at + DELETE_FLAGS_AT) & DELETE_TAKES_BACK) != 0;
		rows->moves = (byte_at(reader, at + DELETE_FLAGS_AT) & DELETE_MOVES) != 0;
	}
	else
	{
		rows->old.offset = short_at(reader, at + OLD_OFFSET_AT);
		rows->new.offset = short_at(reader, at + UPDATE_NEW_OFFSET_AT);
	}
	record->kind = rows->old.offset != 0 || rows->new.offset != 0 ? HA_WAL_ROWS : HA_WAL_OTHER;
}

static bool
changes_rows(const HaWalRecordHeader *header)
{
	uint8_t operation = header->info & INFO_OPERATION;

	return (header->manager == MANAGER_HEAP && (operation <= INFO_UPDATE || operation == INFO_HOT_UPDATE)) ||
		(header->manager == MANAGER_HEAP2 && operation == INFO_MULTI_INSERT);
}

/* The xid of a prepared transaction is not in the header, but follows several lists (ParseCommitRecord()). */
static void
describe_transaction_end(HaWalReader *reader, const HaWalRecordHeader *header, HaWalRecord *record)
{
	const uint32_t lists[][2] = {{PART_SUBTRANSACTIONS, 4},
								 {PART_FILES, FILE_BYTES},
								 {PART_STATISTICS, STATISTIC_BYTES(reader->magic)},
								 {PART_INVALIDATIONS, INVALIDATION_BYTES}};
	uint64_t at = (uint64_t) (main_data(reader) - reader->head) + sizeof(int64_t);
	uint32_t parts = header->info & INFO_HAS_PARTS ? number_at(reader, at) : 0;

	at += parts & PART_DATABASE ? 12 : 4;
	record->subxid_count = parts & PART_SUBTRANSACTIONS ? number_at(reader, at) : 0;
	record->subxids = bytes_at(reader, at + 4, 4 * (uint64_t) record->subxid_count);
	for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
		at += parts & lists[i][0] ? 4 + (uint64_t) number_at(reader, at) * lists[i][1] : 0;
	record->ended_xid = parts & PART_PREPARED ? number_at(reader, at) : header->xid;
	record->removes_files = (parts & PART_FILES) != 0;
}

/* The checkpoint has the xid with its epoch. */
static uint32_t
shutdown_next_xid(HaWalReader *reader)
{
	uint64_t full_xid;

	memcpy(&full_xid, main_data(reader) + SHUTDOWN_NEXT_XID_AT(reader->magic), sizeof(full_xid));
	return (uint32_t) full_xid;
}

/* The record ends with the row of the sequence. */
static void
describe_sequence(HaWalReader *reader, HaWalRecord *record)
{
	uint64_t row_at = reader->total - SEQUENCE_ROW_BYTES;

	record->kind = HA_WAL_SEQUENCE;
	(void) read_blocks(reader, record);
	read_at(reader, row_at, &record->sequence.last_value, sizeof(record->sequence.last_value));
	record->sequence.is_called = byte_at(reader, row_at + SEQUENCE_IS_CALLED_AT) != 0;
}

static void
describe_own(HaWalReader *reader, HaWalRecord *record)
{
	const char *head = (const char *) main_data(reader);
	const char *rest = head + strlen(head) + 1;

	if (strcmp(head, HA_WAL_TABLE_DROP_HEAD) == 0)
	{
		record->kind = HA_WAL_TABLE_DROP;
		memcpy(&record->drop, rest, sizeof(record->drop));
		record->name = rest + sizeof(record->drop);
	}
	else if (strcmp(head, HA_WAL_TABLE_NAME_HEAD) == 0)
	{
		record->kind = HA_WAL_TABLE_NAME;
		memcpy(&record->table, rest, sizeof(record->table));
		record->name = rest + sizeof(record->table);
	}
	else if (strcmp(head, HA_WAL_AUTHOR_HEAD) == 0)
	{
		record->kind = HA_WAL_AUTHOR;
		record->name = rest;
	}
	else if (strcmp(head, HA_WAL_INTERNAL_TEXT) == 0)
		record->kind = HA_WAL_INTERNAL;
	else if (strcmp(head, HA_WAL_RELAXED_TEXT) == 0)
		record->kind = HA_WAL_RELAXED;
	else if (strcmp(head, HA_LEDGER_RECORD_HEAD) == 0 || strcmp(head, HA_SAVED_RECORD_HEAD) == 0)
	{
		record->kind = strcmp(head, HA_LEDGER_RECORD_HEAD) == 0 ? HA_WAL_SETTINGS : HA_WAL_SAVED_CONFIG;
		record->name = rest;
	}
}

static void
describe(HaWalReader *reader, const HaWalRecordHeader *header, HaWalRecord *record)
{
	uint8_t info = header->info & INFO_OF_MANAGER;

	if (changes_rows(header))
		describe_rows(reader, header, record);
	else if (header->manager == MANAGER_TRANSACTION &&
			 ((info & INFO_OPERATION) == INFO_COMMIT || (info & INFO_OPERATION) == INFO_COMMIT_PREPARED))
	{
		record->kind = HA_WAL_COMMIT;
		record->wall_us = wall_time(main_data(reader));
		describe_transaction_end(reader, header, record);
	}
	else if (header->manager == MANAGER_TRANSACTION &&
			 ((info & INFO_OPERATION) == INFO_ABORT || (info & INFO_OPERATION) == INFO_ABORT_PREPARED))
	{
		record->kind = HA_WAL_ABORT;
		describe_transaction_end(reader, header, record);
	}
	else if (header->manager == MANAGER_XLOG && info == INFO_NOOP)
		describe_own(reader, record);
	else if (header->manager == MANAGER_XLOG && info == INFO_RESTORE_POINT)
	{
		record->kind = HA_WAL_RESTORE_POINT;
		record->wall_us = wall_time(main_data(reader));
		record->name = (const char *) main_data(reader) + sizeof(int64_t);
	}
	else if (header->manager == MANAGER_TABLESPACE && info == INFO_TABLESPACE_CREATE)
	{
		record->kind = HA_WAL_TABLESPACE;
		record->name = (const char *) main_data(reader) + sizeof(uint32_t);
	}
	else if (header->manager == MANAGER_STORAGE && info == INFO_FILE_CREATE &&
			 memcmp(main_data(reader) + sizeof(HaWalRelation), &(uint32_t){0}, sizeof(uint32_t)) == 0)
	{
		record->kind = HA_WAL_FILE_CREATE;
		memcpy(&record->relation, main_data(reader), sizeof(record->relation));
	}
	else if (header->manager == MANAGER_STANDBY && info == INFO_RUNNING)
	{
		record->kind = HA_WAL_RUNNING;
		memcpy(&record->next_xid, main_data(reader) + RUNNING_NEXT_XID_AT, sizeof(record->next_xid));
	}
	else if (header->manager == MANAGER_XLOG && info == INFO_SHUTDOWN)
	{
		record->kind = HA_WAL_RUNNING;
		record->next_xid = shutdown_next_xid(reader);
	}
	else if (header->manager == MANAGER_SEQUENCE)
		describe_sequence(reader, record);
	else if (header->manager == MANAGER_DATABASE && info == INFO_DATABASE_DROP)
		record->kind = HA_WAL_DATABASE_DROP;
	else if (header->manager == MANAGER_HEAP && (info & INFO_OPERATION) == INFO_IN_PLACE && is_shared(reader))
		record->kind = HA_WAL_DATABASE_MARK;
}

uint32_t
ha_wal_subxid(const HaWalRecord *record, uint32_t index)
{
	uint32_t xid;

	memcpy(&xid, record->subxids + sizeof(xid) * index, sizeof(xid));
	return xid;
}

HaWalTid
ha_wal_rows_new(const HaWalRows *rows, uint32_t index)
{
	HaWalTid tid = {rows->new.block, (uint16_t) (rows->new.offset + index)};

	if (rows->offsets != NULL)
		memcpy(&tid.offset, rows->offsets + sizeof(tid.offset) * index, sizeof(tid.offset));
	return tid;
}

/* All bytes of the record are there. */
static HaWalEnd
end_record(HaWalReader *reader, HaWalVisit visit, void *self)
{
	HaWalRecord record = {.start = reader->start, .name = ""};
	HaWalRecordHeader header;

	reader->done = 0;
	reader->position = ALIGNED(reader->position);
	if (reader->skipped)
		return HA_WAL_MORE;
	memcpy(&header, reader->head, sizeof(header));
	add_crc(reader, reader->head, offsetof(HaWalRecordHeader, crc));
	if (~reader->crc != header.crc || (reader->last != 0 && header.previous != reader->last))
		return HA_WAL_DAMAGED;
	if (header.manager == MANAGER_XLOG && (header.info & INFO_OF_MANAGER) == INFO_SWITCH)
		reader->position += -reader->position % reader->segment_bytes;
	reader->last = reader->start;
	record.end = reader->position;
	record.xid = header.xid;
	describe(reader, &header, &record);
	return visit == NULL || visit(self, &record) ? HA_WAL_MORE : HA_WAL_STOPPED;
}

static void
take_bytes(HaWalReader *reader, const uint8_t *bytes, uint32_t count)
{
	size_t of_header = reader->done < sizeof(HaWalRecordHeader) ? sizeof(HaWalRecordHeader) - reader->done : 0;
	size_t room = reader->done < sizeof(reader->head) ? sizeof(reader->head) - reader->done : 0;

	if (room > 0)
		memcpy(reader->head + reader->done, bytes, count < room ? count : room);
	if (uses_spare(reader) && !reader->skipped)
		memcpy(reader->spare + reader->done, bytes, count);
	if (count > of_header)
		add_crc(reader, bytes + of_header, count - of_header);
	reader->done += count;
	reader->position += count;
}

/* ---- Pages ---- */

static bool
enter_page(HaWalReader *reader, const uint8_t *bytes)
{
	bool first = reader->position % reader->segment_bytes == 0;
	HaWalPageHeader page;

	memcpy(&page, bytes, sizeof(page));
	if (page.address != reader->position || (reader->magic != 0 && page.magic != reader->magic) ||
		page.tli < reader->tli || (page.info & ~PAGE_FLAGS(page.magic)) != 0 || first != ((page.info & PAGE_LONG) != 0))
		return false;
	reader->position += first ? sizeof(page) : PAGE_SHORT_BYTES;
	if (page.info & PAGE_OVERWRITES(page.magic))
		reader->done = 0; /* a crash has cut the record off */
	if (reader->start == 0 && reader->magic == 0 && (page.info & PAGE_CONTINUES) && page.remaining_bytes < UINT32_MAX)
	{
		reader->skipped = true;
		reader->done = 1;
		reader->total = page.remaining_bytes + 1;
	}
	reader->magic = page.magic;
	reader->tli = page.tli;
	if (reader->done == 0)
		return (page.info & PAGE_CONTINUES) == 0;
	return (page.info & PAGE_CONTINUES) && page.remaining_bytes == reader->total - reader->done;
}

/* 0 when the segment is not one of this system. */
static uint32_t
page_size(const HaWalReader *reader, const uint8_t *bytes)
{
	HaWalPageHeader page;

	memcpy(&page, bytes, sizeof(page));
	return page.system_id == reader->system_id && page.segment_bytes == reader->segment_bytes &&
			page.page_bytes >= 1024 && page.page_bytes <= 65536 && (page.page_bytes & (page.page_bytes - 1)) == 0 ?
		page.page_bytes :
		0;
}

void
ha_wal_reader_begin(HaWalReader *reader, uint32_t segment_bytes, uint64_t system_id, HaLsn from)
{
	memset(reader, 0, sizeof(*reader));
	reader->segment_bytes = segment_bytes;
	reader->system_id = system_id;
	reader->position = ALIGNED(from);
	fill_table(reader->table);
}

uint32_t
ha_wal_reader_written(const uint8_t *bytes, uint32_t segment_bytes)
{
	static const uint8_t zeros[256];
	uint32_t written = segment_bytes;

	while (written >= sizeof(zeros) && memcmp(bytes + written - sizeof(zeros), zeros, sizeof(zeros)) == 0)
		written -= sizeof(zeros);
	while (written > 0 && bytes[written - 1] == 0)
		written--;
	return written;
}

/* Does a record link to the one that seems not to have come whole? Then that one's length is damaged. */
static bool
has_successor(const HaWalReader *reader, const uint8_t *bytes, HaLsn base, uint32_t written)
{
	if (reader->done == 0 || reader->skipped || reader->start < base)
		return false;
	for (HaLsn at = reader->start - base + sizeof(HaWalRecordHeader); at < written; at += sizeof(HaLsn))
	{
		if (memcmp(bytes + at, &reader->start, sizeof(HaLsn)) == 0)
			return true;
	}
	return false;
}

/* A sender stops at the end of a record or of a page only (XLogSendPhysical(), 15 to 19). */
HaWalEnd
ha_wal_reader_read(HaWalReader *reader, const uint8_t *bytes, bool partial, HaWalVisit visit, void *self)
{
	HaLsn base = reader->position - reader->position % reader->segment_bytes;
	uint32_t written = partial ? ha_wal_reader_written(bytes, reader->segment_bytes) : reader->segment_bytes;
	uint32_t page_bytes = page_size(reader, bytes);
	HaWalEnd end = HA_WAL_MORE;

	if (page_bytes == 0)
		return written == 0 ? HA_WAL_END : HA_WAL_DAMAGED;
	while (end == HA_WAL_MORE && reader->position - base < reader->segment_bytes)
	{
		uint32_t offset = (uint32_t) (reader->position - base);
		uint32_t room = page_bytes - offset % page_bytes;

		if (offset >= written && (room == page_bytes || reader->done == 0))
			return has_successor(reader, bytes, base, written) ? HA_WAL_DAMAGED : HA_WAL_END;
		if (room == page_bytes)
		{
			end = enter_page(reader, bytes + offset) ? HA_WAL_MORE : HA_WAL_DAMAGED;
			continue;
		}
		if (reader->done == 0)
		{
			memcpy(&reader->total, bytes + offset, sizeof(reader->total));
			if (reader->total < sizeof(HaWalRecordHeader))
				return HA_WAL_DAMAGED;
			reader->start = reader->position;
			reader->skipped = false;
			reader->crc = UINT32_MAX;
		}
		take_bytes(reader, bytes + offset, reader->total - reader->done < room ? reader->total - reader->done : room);
		if (reader->done == reader->total)
			end = end_record(reader, visit, self);
	}
	return end;
}
