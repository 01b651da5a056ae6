/*
 * rescue.c: see rescue.h.
 *
 * Every version that the WAL puts on a wanted page is appended to a file. Memory has only where each one lies there.
 */
#include "runtime/server/compat.h"

#include "rows/server/rescue.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/heapam_xlog.h"
#include "access/htup_details.h"
#include "access/xlog_internal.h"
#include "access/xlogreader.h"
#include "access/xlogrecovery.h"
#include "storage/bufpage.h"

#define WIDENING 4 /* Each reading goes back so many times as far as the one before. */
#define FIRST_CAPACITY 1024
#define SLOTS_AT_A_TIME 32

/* This is a piece of the file. Its length is 0 if the version is not known. */
typedef struct Stored
{
	uint64 at : 48;
	uint64 bytes : 16;
} Stored;

typedef struct Wanted
{
	uint32 change;
	HaSide side;
	Stored version;
} Wanted;

typedef struct PageKey
{
	HaWalRelation relation;
	BlockNumber block;
} PageKey;

typedef struct KnownPage
{
	PageKey key;
	Stored *slot; /* The index is the offset of a version in its page. */
	int slot_count;
} KnownPage;

typedef struct WalFile
{
	const char *directory;
	XLogSegNo segment;
	int fd;
} WalFile;

static Wanted *wanted;
static size_t wanted_count;
static FILE *store;
static uint64 store_bytes;

/* ---- The file of versions ---- */

static void
fail_on_store(void)
{
	ereport(ERROR, errcode_for_file_access(), errmsg("could not keep the row versions of the WAL in a file: %m"));
}

static void
remember(KnownPage *page, OffsetNumber offset, const void *version, size_t bytes)
{
	if (offset >= page->slot_count)
	{
		int count = offset + SLOTS_AT_A_TIME;
		Stored *more = palloc0(count * sizeof(Stored));

		if (page->slot != NULL)
		{
			memcpy(more, page->slot, page->slot_count * sizeof(Stored));
			pfree(page->slot);
		}
		page->slot = more;
		page->slot_count = count;
	}
	if (bytes > 0 && fwrite(version, bytes, 1, store) != 1)
		fail_on_store();
	page->slot[offset] = (Stored){store_bytes, bytes};
	store_bytes += bytes;
}

static Stored
recall(const KnownPage *page, OffsetNumber offset)
{
	if (offset >= page->slot_count)
		return (Stored){0};
	return page->slot[offset];
}

static void
read_version(Stored version, void *to)
{
	if (fflush(store) != 0 || pread(fileno(store), to, version.bytes, (off_t) version.at) != (ssize_t) version.bytes)
		fail_on_store();
}

/* ---- Records, as heapam_xlog.h lays them out ---- */

static void
take_image(XLogReaderState *reader, uint8 block, KnownPage *page)
{
	PGAlignedBlock image;
	Page bytes = (Page) image.data;
	OffsetNumber last;

	if (!RestoreBlockImage(reader, block, image.data))
		ereport(ERROR, errmsg("could not read the image of a page: %s", reader->errormsg_buf));
	last = PageGetMaxOffsetNumber(bytes);
	for (OffsetNumber offset = FirstOffsetNumber; offset <= last; offset++)
	{
		ItemId item = PageGetItemId(bytes, offset);

		if (ItemIdIsNormal(item))
			remember(page, offset, PageGetItem(bytes, item), ItemIdGetLength(item));
	}
}

static void
begin_version(StringInfo version, xl_heap_header logged)
{
	HeapTupleHeaderData header = {.t_infomask2 = logged.t_infomask2,
								  .t_infomask = logged.t_infomask,
								  .t_hoff = logged.t_hoff};

	resetStringInfo(version);
	appendBinaryStringInfo(version, (const char *) &header, SizeofHeapTupleHeader);
}

static void
take_insert(XLogReaderState *reader, KnownPage *page, StringInfo version)
{
	const xl_heap_insert *insert = (xl_heap_insert *) XLogRecGetData(reader);
	xl_heap_header header;
	Size bytes;
	const char *data = XLogRecGetBlockData(reader, 0, &bytes);

	memcpy(&header, data, SizeOfHeapHeader);
	begin_version(version, header);
	appendBinaryStringInfo(version, data + SizeOfHeapHeader, (int) (bytes - SizeOfHeapHeader));
	remember(page, insert->offnum, version->data, version->len);
}

static void
take_inserts(XLogReaderState *reader, KnownPage *page, StringInfo version)
{
	const xl_heap_multi_insert *inserts = (xl_heap_multi_insert *) XLogRecGetData(reader);
	const char *data = XLogRecGetBlockData(reader, 0, NULL);
	size_t at = 0;

	for (int i = 0; i < inserts->ntuples; i++)
	{
		OffsetNumber offset = FirstOffsetNumber + i;
		xl_multi_insert_tuple header;

		if ((XLogRecGetInfo(reader) & XLOG_HEAP_INIT_PAGE) == 0)
			offset = inserts->offsets[i];
		at = SHORTALIGN(at);
		memcpy(&header, data + at, SizeOfMultiInsertTuple);
		at += SizeOfMultiInsertTuple;
		begin_version(version, (xl_heap_header){header.t_infomask2, header.t_infomask, header.t_hoff});
		appendBinaryStringInfo(version, data + at, header.datalen);
		at += header.datalen;
		remember(page, offset, version->data, version->len);
	}
}

static uint16
take_length(const char **data, bool is_there)
{
	uint16 length = 0;

	if (is_there)
	{
		memcpy(&length, *data, sizeof(length));
		*data += sizeof(length);
	}
	return length;
}

/* An update within a page does not log the first and the last bytes that it shares with the old version. */
static void
take_update(XLogReaderState *reader, KnownPage *page, StringInfo version)
{
	const xl_heap_update *update = (xl_heap_update *) XLogRecGetData(reader);
	Size bytes;
	const char *data = XLogRecGetBlockData(reader, 0, &bytes);
	const char *end = data + bytes;
	uint16 prefix = take_length(&data, update->flags & XLH_UPDATE_PREFIX_FROM_OLD);
	uint16 suffix = take_length(&data, update->flags & XLH_UPDATE_SUFFIX_FROM_OLD);
	Stored old = recall(page, update->old_offnum);
	PGAlignedBlock old_bytes;
	xl_heap_header header;
	int bitmap_bytes;

	if (prefix + suffix > 0 && old.bytes == 0)
	{
		remember(page, update->new_offnum, NULL, 0);
		return;
	}
	if (prefix > 0 || suffix > 0)
		read_version(old, old_bytes.data);
	memcpy(&header, data, SizeOfHeapHeader);
	data += SizeOfHeapHeader;
	bitmap_bytes = header.t_hoff - (int) SizeofHeapTupleHeader;
	begin_version(version, header);
	appendBinaryStringInfo(version, data, bitmap_bytes);
	if (prefix > 0)
		appendBinaryStringInfo(version, old_bytes.data + ((HeapTupleHeader) old_bytes.data)->t_hoff, prefix);
	appendBinaryStringInfo(version, data + bitmap_bytes, (int) (end - data) - bitmap_bytes);
	if (suffix > 0)
		appendBinaryStringInfo(version, old_bytes.data + old.bytes - suffix, suffix);
	remember(page, update->new_offnum, version->data, version->len);
}

static void
take_rows(XLogReaderState *reader, KnownPage *page, StringInfo version)
{
	RmgrId manager = XLogRecGetRmid(reader);
	uint8 operation = XLogRecGetInfo(reader) & XLOG_HEAP_OPMASK;

	if (manager == RM_HEAP_ID && operation == XLOG_HEAP_INSERT)
		take_insert(reader, page, version);
	else if (manager == RM_HEAP_ID && (operation == XLOG_HEAP_UPDATE || operation == XLOG_HEAP_HOT_UPDATE))
		take_update(reader, page, version);
	else if (manager == RM_HEAP2_ID && operation == XLOG_HEAP2_MULTI_INSERT)
		take_inserts(reader, page, version);
}

/* The first block of a record is the one that gets new versions. An image shows the page after the record. */
static void
take_record(XLogReaderState *reader, HTAB *pages, StringInfo version)
{
	for (int block = 0; block <= XLogRecMaxBlockId(reader); block++)
	{
		KnownPage *page;
		ForkNumber fork;
		PageKey key;

		if (!XLogRecGetBlockTagExtended(reader, block, (void *) &key.relation, &fork, &key.block, NULL) ||
			fork != MAIN_FORKNUM || (page = hash_search(pages, &key, HASH_FIND, NULL)) == NULL)
			continue;
		if (XLogRecHasBlockImage(reader, block))
			take_image(reader, block, page);
		else if (block == 0)
			take_rows(reader, page, version);
	}
}

/* ---- Reading ---- */

/* The file of the newest timeline also has what its segment had before the fork. */
static bool
open_segment(WalFile *file, XLogSegNo segment)
{
	TimeLineID timeline;

	if (file->fd >= 0 && file->segment == segment)
		return true;
	if (file->fd >= 0)
		close(file->fd);
	file->fd = -1;
	file->segment = segment;
	for ((void) GetXLogReplayRecPtr(&timeline); timeline > 0 && file->fd < 0; timeline--)
	{
		char name[MAXFNAMELEN];
		char path[MAXPGPATH];

		XLogFileName(name, timeline, segment, wal_segment_size);
		snprintf(path, sizeof(path), "%s/wal/%s", file->directory, name);
		file->fd = open(path, O_RDONLY | O_CLOEXEC);
	}
	return file->fd >= 0;
}

static int
read_page(XLogReaderState *reader, XLogRecPtr page, int, XLogRecPtr, char *buffer)
{
	WalFile *file = reader->private_data;

	if (!open_segment(file, page / wal_segment_size) ||
		pread(file->fd, buffer, XLOG_BLCKSZ, (off_t) (page % wal_segment_size)) != XLOG_BLCKSZ)
		return XLREAD_FAIL;
	return XLOG_BLCKSZ;
}

static PageKey
page_of(const HaWork *work, const Wanted *one)
{
	const HaChange *change = ha_work_change(work, one->change);

	return (PageKey){change->relation, ha_rescue_place(change, one->side).block};
}

/* Returns the index of the next version that is still missing, or wanted_count. */
static size_t
next_missing(size_t from)
{
	while (from < wanted_count && wanted[from].version.bytes != 0)
		from++;
	return from;
}

static HTAB *
list_pages(const HaWork *work)
{
	HASHCTL about = {.keysize = sizeof(PageKey), .entrysize = sizeof(KnownPage), .hcxt = CurrentMemoryContext};
	HTAB *pages = hash_create("pg_haops pruned pages", FIRST_CAPACITY, &about, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);

	for (size_t i = next_missing(0); i < wanted_count; i = next_missing(i + 1))
	{
		PageKey key = page_of(work, &wanted[i]);

		*(KnownPage *) hash_search(pages, &key, HASH_ENTER, NULL) = (KnownPage){key};
	}
	return pages;
}

/* Right after a change, its page has both the old and the new version. */
static void
read_from(const HaWork *work, WalFile *file, XLogSegNo segment)
{
	XLogReaderState *reader = XLogReaderAllocate(wal_segment_size, NULL, XL_ROUTINE(.page_read = read_page), file);
	HTAB *pages = list_pages(work);
	StringInfo version = makeStringInfo();
	size_t next = next_missing(0);
	char *error;

	if (reader == NULL)
		ereport(ERROR, errcode(ERRCODE_OUT_OF_MEMORY), errmsg("out of memory"));
	if (ha_wal_find_next_record(reader, segment * wal_segment_size) == InvalidXLogRecPtr)
		return;
	while (next < wanted_count && XLogReadRecord(reader, &error) != NULL)
	{
		CHECK_FOR_INTERRUPTS();
		take_record(reader, pages, version);
		for (; next < wanted_count; next = next_missing(next + 1))
		{
			const HaChange *change = ha_work_change(work, wanted[next].change);
			PageKey key = page_of(work, &wanted[next]);

			if (change->position > reader->ReadRecPtr)
				break;
			if (change->position == reader->ReadRecPtr)
				wanted[next].version = recall(hash_search(pages, &key, HASH_FIND, NULL),
											  ha_rescue_place(change, wanted[next].side).offset);
		}
	}
}

static int
compare_wanted(const void *one, const void *other)
{
	const Wanted *left = one;
	const Wanted *right = other;

	if (left->change != right->change)
		return (left->change > right->change) - (left->change < right->change);
	return left->side - right->side;
}

void
ha_rescue_want(const HaWork *work, uint32 change, HaSide side)
{
	if (wanted == NULL)
		wanted = MemoryContextAlloc(work->context, FIRST_CAPACITY * sizeof(Wanted));
	else if (wanted_count >= FIRST_CAPACITY && (wanted_count & (wanted_count - 1)) == 0)
		wanted = repalloc_huge(wanted, 2 * wanted_count * sizeof(Wanted));
	wanted[wanted_count++] = (Wanted){change, side};
}

void
ha_rescue_run(const HaWork *work)
{
	MemoryContext of_reading = AllocSetContextCreate(work->context, "pg_haops rescue", ALLOCSET_DEFAULT_SIZES);
	WalFile file = {.directory = work->directory, .fd = -1};
	bool is_at_oldest = false;

	if (wanted_count == 0)
		return;
	qsort(wanted, wanted_count, sizeof(Wanted), compare_wanted);
	store = fopen(psprintf("%s/versions", work->directory), "w+e");
	if (store == NULL)
		fail_on_store();
	MemoryContextSwitchTo(of_reading);
	for (uint64 reach = 1; next_missing(0) < wanted_count && !is_at_oldest; reach *= WIDENING)
	{
		XLogSegNo first = ha_work_change(work, wanted[next_missing(0)].change)->position / wal_segment_size;

		for (uint64 back = 0; back < reach && !is_at_oldest; back++)
		{
			is_at_oldest = first == 0 || !open_segment(&file, first - 1);
			if (!is_at_oldest)
				first--;
		}
		read_from(work, &file, first);
		MemoryContextReset(of_reading);
	}
	MemoryContextSwitchTo(work->context);
	if (file.fd >= 0)
		close(file.fd);
}

HeapTuple
ha_rescue_get(uint32 change, HaSide side)
{
	const Wanted key = {change, side};
	const Wanted *found = NULL;
	HeapTuple tuple;

	if (wanted_count > 0)
		found = bsearch(&key, wanted, wanted_count, sizeof(Wanted), compare_wanted);
	if (found == NULL || found->version.bytes == 0)
		return NULL;
	tuple = palloc0(HEAPTUPLESIZE + found->version.bytes);
	tuple->t_len = found->version.bytes;
	tuple->t_data = (HeapTupleHeader) ((char *) tuple + HEAPTUPLESIZE);
	read_version(found->version, tuple->t_data);
	return tuple;
}
