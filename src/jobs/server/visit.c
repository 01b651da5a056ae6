/*
 * visit.c: see visit.h.
 *
 * A segment of dynamic shared memory holds the request and a queue. The worker sends one message: an SQLSTATE, and
 * then the reply or the text of the error.
 */
#include "runtime/server/compat.h"

#include "jobs/server/visit.h"

#include "access/xact.h"
#include "commands/dbcommands.h"
#include "common/clock.h"
#include "jobs/server/launch.h"
#include "libpq/libpq.h"
#include "libpq/pqformat.h"
#include "runtime/server/process_kind.h"
#include "runtime/server/workers.h"
#include "storage/dsm.h"
#include "storage/ipc.h"
#include "storage/lock.h"
#include "storage/shm_mq.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h" /* get_database_name(), since 19 */
#include "utils/memutils.h"

#define QUEUE_BYTES 65536
#define POLL_MS 200
#define LOCK_SPACE 3 /* users' advisory locks have 1 and 2 */
#define WORKER_WAIT_US (10000 * HA_US_PER_MS)

/* It follows the queue. */
typedef struct Order
{
	Oid database;
	NameData function;
	int bytes;
	char request[FLEXIBLE_ARRAY_MEMBER];
} Order;

static Order *
order_in(dsm_segment *segment)
{
	return (Order *) ((char *) dsm_segment_address(segment) + QUEUE_BYTES);
}

/* ---- The worker ---- */

static void
run_order(const Order *order, StringInfo message)
{
	HaJobFunction function = (HaJobFunction) load_external_function("pg_haops", NameStr(order->function), true, NULL);
	StringInfo request = makeStringInfo();

	StartTransactionCommand();
	(void) ha_job_settle_in();
	CommitTransactionCommand();
	appendBinaryStringInfo(request, order->request, order->bytes);
	pq_sendint32(message, ERRCODE_SUCCESSFUL_COMPLETION);
	function(request, message);
}

void
ha_worker_visit_main(Datum arg)
{
	dsm_segment *segment = dsm_attach(DatumGetUInt32(arg));
	StringInfo message = makeStringInfo();
	shm_mq_handle *queue;

	if (segment == NULL)
		return;
	shm_mq_set_sender(dsm_segment_address(segment), MyProc);
	queue = shm_mq_attach(dsm_segment_address(segment), segment, NULL);
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	ha_workers_visit(order_in(segment)->database, "1s", 0);
	ha_workers_begin_session("pg_haops visit");
	PG_TRY();
	{
		run_order(order_in(segment), message);
	}
	PG_CATCH();
	{
		int code = geterrcode();
		const char *text = ha_job_catch_error(TopMemoryContext);

		resetStringInfo(message);
		pq_sendint32(message, code);
		StartTransactionCommand();
		ha_job_put_text(message, text);
		CommitTransactionCommand();
	}
	PG_END_TRY();
	(void) shm_mq_send(queue, message->len, message->data, false, true);
}

/* ---- The caller ---- */

/* A client that was interrupted may have left without a cancel. */
static void
pause_briefly(void)
{
	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, POLL_MS, PG_WAIT_EXTENSION);
	ResetLatch(MyLatch);
	if (ha_process_has_connection() && !pq_check_connection())
		ClientConnectionLost = InterruptPending = true;
	CHECK_FOR_INTERRUPTS();
}

/* The places of workers are meant for rules and samples, so visits take turns. An error releases the lock, too. */
static LOCKTAG
await_turn(int32 limit_ms)
{
	HaUs until_us = ha_clock_boot_us() + limit_ms * HA_US_PER_MS;
	uint32 turns = max_worker_processes > ha_workers_reserved(ha_preflight_member) + 2 ? 2 : 1;

	for (; ha_clock_boot_us() < until_us; pause_briefly())
	{
		for (uint32 turn = 0; turn < turns; turn++)
		{
			LOCKTAG tag;

			SET_LOCKTAG_ADVISORY(tag, InvalidOid, 0, turn, LOCK_SPACE);
			if (LockAcquire(&tag, ExclusiveLock, false, true) != LOCKACQUIRE_NOT_AVAIL)
				return tag;
		}
	}
	ereport(ERROR, errcode(ERRCODE_LOCK_NOT_AVAILABLE),
			errmsg("other sessions are running reports, and did not finish within %d s", limit_ms / 1000));
}

/* Parallel queries and jobs hold their places only for a moment. */
static BackgroundWorkerHandle *
start_worker(dsm_segment *segment)
{
	HaUs until_us = ha_clock_boot_us() + WORKER_WAIT_US;
	BackgroundWorkerHandle *handle;

	while ((handle = ha_workers_start(HA_WORKER_VISIT, UInt32GetDatum(dsm_segment_handle(segment)))) == NULL)
	{
		if (ha_clock_boot_us() > until_us)
			ereport(ERROR, errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
					errmsg("no background worker slot is free; raise max_worker_processes"));
		pause_briefly();
	}
	return handle;
}

/* A worker that has replied ends by itself. After an error or a cancel of the caller, it must be told. */
static void
end_worker(dsm_segment *segment, Datum handle)
{
	TerminateBackgroundWorker((BackgroundWorkerHandle *) DatumGetPointer(handle));
	pfree(DatumGetPointer(handle));
}

static StringInfo
receive(shm_mq_handle *queue, Oid database, int32 limit_ms)
{
	HaUs until_us = ha_clock_boot_us() + limit_ms * HA_US_PER_MS;
	const char *name = get_database_name(database);
	StringInfo message = makeStringInfo();
	shm_mq_result result;
	Size bytes;
	void *data;

	while ((result = shm_mq_receive(queue, &bytes, &data, true)) == SHM_MQ_WOULD_BLOCK)
	{
		if (ha_job_is_in_the_way(database))
			ereport(ERROR, errcode(ERRCODE_OBJECT_IN_USE),
					errmsg("database \"%s\" is being dropped, renamed or copied", name));
		if (ha_clock_boot_us() > until_us)
			ereport(ERROR, errcode(ERRCODE_LOCK_NOT_AVAILABLE),
					errmsg("database \"%s\" did not answer within %d s", name, limit_ms / 1000));
		pause_briefly();
	}
	if (result != SHM_MQ_SUCCESS)
		ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("the background worker in database \"%s\" exited unexpectedly; see the server log", name));
	appendBinaryStringInfo(message, data, (int) bytes);
	return message;
}

StringInfo
ha_visit(Oid database, const char *function, StringInfo request, int32 limit_ms)
{
	LOCKTAG turn = await_turn(limit_ms);
	dsm_segment *segment = dsm_create(QUEUE_BYTES + offsetof(Order, request) + request->len, 0);
	shm_mq *queue = shm_mq_create(dsm_segment_address(segment), QUEUE_BYTES);
	Order *order = order_in(segment);
	BackgroundWorkerHandle *handle;
	StringInfo message;
	int code;

	order->database = database;
	namestrcpy(&order->function, function);
	order->bytes = request->len;
	memcpy(order->request, request->data, request->len);
	shm_mq_set_receiver(queue, MyProc);
	handle = start_worker(segment);
	on_dsm_detach(segment, end_worker, PointerGetDatum(handle));
	message = receive(shm_mq_attach(queue, segment, handle), database, limit_ms);
	cancel_on_dsm_detach(segment, end_worker, PointerGetDatum(handle));
	dsm_detach(segment);
	pfree(handle);
	(void) LockRelease(&turn, ExclusiveLock, false);
	code = (int) pq_getmsgint(message, sizeof(int32));
	if (code != ERRCODE_SUCCESSFUL_COMPLETION)
		ereport(ERROR, errcode(code), errmsg("%s", ha_job_get_text(message)));
	return message;
}
