/*
 * decoding.c: see decoding.h.
 */
#include "server/compat.h"

#include "server/decoding.h"

#include "access/xlog_internal.h"
#include "libpq/libpq.h"
#include "replication/decode.h"
#include "replication/walsender.h"
#include "server/gate.h"
#include "server/holders.h"

#define POLL_MS_MAX 16

static void (*decode_usually[RM_N_BUILTIN_IDS])(LogicalDecodingContext *context, XLogRecordBuffer *buffer);

/* Waits for as long as a commit would. Returns how far the WAL is safe, at least `lsn`: a guess saves asking again. */
static XLogRecPtr
await_standbys(XLogRecPtr lsn)
{
	for (long poll_ms = 1;; poll_ms = Min(poll_ms * 2, POLL_MS_MAX))
	{
		XLogRecPtr flushed = GetFlushRecPtr(NULL);
		uint64 ahead = flushed > lsn ? flushed - lsn : 0;
		HaGateView view;

		if (ha_gate_look(&view) != HA_GATE_OPEN)
			ereport(ERROR,
					(errcode(ERRCODE_CANNOT_CONNECT_NOW),
					 errmsg("this server does not hold the lease of the leader: it decodes no WAL"),
					 errhint("haops.cluster says who leads.")));
		if (ha_holders_keep(&view, lsn))
		{
			while (ahead > 0 && !ha_holders_keep(&view, lsn + ahead))
				ahead /= 4;
			return lsn + ahead;
		}
		if (am_walsender)
			(void) pq_flush_if_writable();
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, poll_ms, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
}

/* Records that yield no change wait, too: a consumer learns their position. As LogicalDecodingProcessRecord(). */
static void
decode(LogicalDecodingContext *context, XLogRecordBuffer *buffer)
{
	static XLogRecPtr safe = InvalidXLogRecPtr;
	RmgrId kind = XLogRecGetRmid(buffer->record);

	if (buffer->endptr > safe && !RecoveryInProgress())
		safe = await_standbys(buffer->endptr);
	if (decode_usually[kind] != NULL)
		decode_usually[kind](context, buffer);
	else
		ReorderBufferProcessXid(context->reorder, XLogRecGetXid(buffer->record), buffer->origptr);
}

void
ha_decoding_install(void)
{
	for (int kind = 0; kind < RM_N_BUILTIN_IDS; kind++)
	{
		decode_usually[kind] = RmgrTable[kind].rm_decode;
		RmgrTable[kind].rm_decode = decode;
	}
}
