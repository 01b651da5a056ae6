/*
 * tail.c: see tail.h.
 */
#include "runtime/server/compat.h"

#include "replication/server/tail.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog_internal.h"
#include "access/xlogreader.h"
#include "access/xlogrecovery.h"
#include "replication/walreceiver.h"

typedef struct Tail
{
	List *history;	/* of the timeline that recovery aims at, the newest first */
	TimeLineID tli; /* of the next record */
	XLogSegNo open; /* the segment whose file the reader holds */
	bool unreadable;
} Tail;

/* The file that recovery reads (XLogFileReadAnyTLI(), 15 to 19); -1 with errno. */
static int
open_segment(const Tail *tail, XLogSegNo segment)
{
	int fd = -1;

	errno = ENOENT;
	for (int i = 0; i < list_length(tail->history) && fd < 0 && errno == ENOENT; i++)
	{
		const TimeLineHistoryEntry *entry = list_nth(tail->history, i);
		char path[MAXPGPATH];

		if (entry->tli < tail->tli || entry->begin / wal_segment_size > segment)
			continue;
		XLogFilePath(path, entry->tli, segment, wal_segment_size);
		fd = open(path, O_RDONLY | O_CLOEXEC);
	}
	return fd;
}

static void
close_segment(XLogReaderState *reader)
{
	if (reader->seg.ws_file >= 0)
		close(reader->seg.ws_file);
	reader->seg.ws_file = -1;
}

static int
read_page(XLogReaderState *reader, XLogRecPtr page, int needed, XLogRecPtr record, char *bytes)
{
	Tail *tail = reader->private_data;
	int fd = reader->seg.ws_file;

	if (fd < 0 || tail->open != page / wal_segment_size)
	{
		close_segment(reader);
		tail->open = page / wal_segment_size;
		fd = reader->seg.ws_file = open_segment(tail, tail->open);
	}
	if (fd < 0)
	{
		tail->unreadable = errno != ENOENT;
		return -1;
	}
	tail->unreadable = pg_pread(fd, bytes, XLOG_BLCKSZ, XLogSegmentOffset(page, wal_segment_size)) != XLOG_BLCKSZ;
	return tail->unreadable ? -1 : XLOG_BLCKSZ;
}

static XLogReaderState *
make_reader(Tail *tail)
{
	return XLogReaderAllocate(wal_segment_size, NULL,
							  XL_ROUTINE(.page_read = read_page, .segment_close = close_segment), tail);
}

/*
 * Was the record at `lsn`, which can't be read, received whole? Its length stands first, on its first page. One that is
 * torn goes on behind what was received.
 */
static bool
was_whole(const Tail *tail, XLogRecPtr lsn, XLogRecPtr received)
{
	uint32 left = 0;
	int fd = open_segment(tail, lsn / wal_segment_size);

	for (bool first = true; lsn < received; first = false)
	{
		uint32 room;

		if (lsn % XLOG_BLCKSZ == 0)
			lsn += XLogSegmentOffset(lsn, wal_segment_size) == 0 ? SizeOfXLogLongPHD : SizeOfXLogShortPHD;
		if (first && fd >= 0 && pg_pread(fd, &left, sizeof(left), XLogSegmentOffset(lsn, wal_segment_size)) < 0)
			left = 0;
		room = XLOG_BLCKSZ - lsn % XLOG_BLCKSZ;
		if (left <= room)
			break;
		left -= room;
		lsn += room;
	}
	if (fd >= 0)
		close(fd);
	return lsn < received && lsn + left <= received;
}

HaLsn
ha_tail_find(HaLsn *received)
{
	TimeLineID replayed;
	XLogRecPtr lsn = GetXLogReplayRecPtr(&replayed);
	Tail tail = {.unreadable = false};
	XLogReaderState *reader;
	const XLogRecord *next;
	char *error;
	bool more;
	TimeLineID received_tli;
	XLogRecPtr flushed = GetWalRcvFlushRecPtr(NULL, &received_tli);

	*received = 0;
	if (replayed == 0)
		return 0;
	reader = make_reader(&tail);
	if (reader == NULL)
		return 0;
	tail.history = readTimeLineHistory(recoveryTargetTLI);
	tail.tli = tliOfPointInHistory(lsn, tail.history);
	XLogBeginRead(reader, lsn);
	next = XLogReadRecord(reader, &error);

	/* A torn page of a recycled file may show a record of its former life, which recovery knows by its link, too. */
	more = next != NULL && next->xl_prev + wal_segment_size > lsn && tliInHistory(reader->latestPageTLI, tail.history);

	/* Replay has gone past the end of its timeline: no record of the next one links to that (058_archive_hiccup.pl). */
	more = more && tliOfPointInHistory(lsn - 1, tail.history) <= replayed;
	if (next == NULL && received_tli == replayed && tail.tli == replayed && was_whole(&tail, lsn, flushed))
		*received = flushed;
	XLogReaderFree(reader);
	list_free_deep(tail.history);
	return more || tail.unreadable ? 0 : lsn;
}

/* Where the first record of the segment of `end` begins; 0 = not on its first page. */
static XLogRecPtr
first_record(XLogReaderState *reader, XLogRecPtr end)
{
	PGAlignedXLogBlock block;
	const XLogPageHeaderData *header = (const XLogPageHeaderData *) block.data;
	XLogRecPtr page = end - XLogSegmentOffset(end, wal_segment_size);
	uint64 taken;

	if (read_page(reader, page, XLOG_BLCKSZ, page, block.data) < 0 || header->xlp_pageaddr != page)
		return 0;
	taken = SizeOfXLogLongPHD + (header->xlp_info & XLP_FIRST_IS_CONTRECORD ? MAXALIGN64(header->xlp_rem_len) : 0);
	return taken < XLOG_BLCKSZ ? page + taken : 0;
}

bool
ha_tail_is_sound(HaTli tli, HaLsn end)
{
	TimeLineHistoryEntry only = {.tli = tli};
	Tail tail = {.history = list_make1(&only), .tli = tli};
	XLogReaderState *reader = make_reader(&tail);
	XLogRecPtr reached = reader != NULL ? first_record(reader, end) : 0;
	char *error;

	if (reached != 0)
		XLogBeginRead(reader, reached);
	while (reached != 0 && reached < end)
		reached = XLogReadRecord(reader, &error) != NULL ? reader->EndRecPtr : 0;
	if (reader != NULL)
		XLogReaderFree(reader);
	list_free(tail.history);
	return reached == end;
}

static TimeLineID latest = 0; /* what recovery aimed at before; 0 = it does so now */

void
ha_tail_aim_at_own(void)
{
	TimeLineID replayed;
	List *history;

	(void) GetXLogReplayRecPtr(&replayed);
	if (replayed == 0 || recoveryTargetTimeLineGoal != RECOVERY_TARGET_TIMELINE_LATEST)
		return;
	latest = recoveryTargetTLI;
	history = readTimeLineHistory(latest);
	for (int i = 0; i < list_length(history); i++)
	{
		const TimeLineHistoryEntry *entry = list_nth(history, i);
		char path[MAXPGPATH];

		recoveryTargetTLI = entry->tli;
		XLogFilePath(path, entry->tli, entry->begin / wal_segment_size, wal_segment_size);
		if (entry->tli <= replayed || access(path, F_OK) == 0)
			break;
	}
	recoveryTargetTimeLineGoal = RECOVERY_TARGET_TIMELINE_NUMERIC;
	list_free_deep(history);
}

void
ha_tail_aim_at_latest(void)
{
	if (latest == 0)
		return;
	recoveryTargetTLI = latest;
	recoveryTargetTimeLineGoal = RECOVERY_TARGET_TIMELINE_LATEST;
	latest = 0;
}
