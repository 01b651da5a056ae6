/*
 * acknowledge.c: see acknowledge.h.
 */
#include "runtime/server/compat.h"

#include "fence/server/acknowledge.h"

#include <signal.h>
#include <sys/socket.h>

#include "common/clock.h"
#include "fence/server/shmem.h"
#include "libpq/libpq.h"
#include "libpq/libpq-be.h"
#include "fence/server/holders.h"
#include "runtime/server/guc.h"
#include "runtime/server/process_kind.h"
#include "storage/ipc.h"
#include "tcop/dest.h"
#include "tcop/tcopprot.h"
#include "utils/timeout.h"

#define QUORUM_POLL_MS_MAX 10
#define LAG_WAIT_MS_MIN 10000

/* ---- The decision ---- */

/*
 * R35 where no standby is waited for: a commit that was admitted in asynchronous mode may be on no disk. True when it
 * had to be flushed; the lease is to be looked at again then.
 */
static bool
flushes_first(const HaGate *gate, HaLsn lsn)
{
	bool synchronous = gate->rule_count > 0 && (gate->rule[0].sync || gate->rule[gate->rule_count - 1].sync);

	if (!synchronous || ha_gate_waits(gate) || lsn == 0 || !XLogNeedsFlush(lsn))
		return false;
	XLogFlush(lsn);
	return true;
}

static bool
judge(HaPermit *permit, HaLsn lsn, bool *has_waited)
{
	bool patient = ha_process_is_foreign_worker();
	HaUs deadline_us = 0;
	long poll_ms = 1;

	for (;;)
	{
		HaGateView view;
		HaGateView again;
		HaVerdictOfGate verdict;
		bool held = !proc_exit_inprogress && ha_gate_holds_commits();
		HaUs now_us;

		if (!held && ha_gate_may_answer(permit))
		{
			bool known = ha_gate_read(&view) && view.gate.term == permit->term;
			bool counts = view.gate.rule_count == 0 || ha_gate_waits(&view.gate) || ha_guc_async_lag_limit_kb != 0;

			if (known && flushes_first(&view.gate, lsn))
				continue;
			/* Counting takes time: the lease must still be there after it. */
			if (known && (!counts || ((lsn == 0 || ha_holders_satisfy(&view, lsn)) && ha_gate_may_answer(permit))))
				return true;
		}
		ha_gate_enter(HA_IN_FLIGHT_JUDGING);
		verdict = ha_gate_look(&view);
		if (!patient && (verdict == HA_GATE_CLOSED || view.gate.term != permit->term))
			return false;
		*permit = ha_gate_permit(&view);
		if (flushes_first(&view.gate, lsn))
			continue;
		if (verdict == HA_GATE_OPEN && !held && (lsn == 0 || ha_holders_satisfy(&view, lsn)))
		{
			/* Counting took time: the lease must still be there after it. */
			if (!ha_gate_waits(&view.gate) && ha_guc_async_lag_limit_kb == 0)
				return true;
			if (ha_gate_look(&again) == HA_GATE_OPEN && again.generation == view.generation)
				return true;
			continue;
		}
		ha_gate_leave();

		now_us = ha_clock_boot_us();
		if (verdict == HA_GATE_OPEN ? held || ha_gate_waits(&view.gate) : patient)
			deadline_us = 0;
		else if (deadline_us == 0)
			deadline_us = now_us +
				Max(ha_guc_fence_wait_ms, verdict == HA_GATE_OPEN ? LAG_WAIT_MS_MIN : 0) * HA_US_PER_MS;
		ha_gate_await_standbys(lsn);
		*has_waited = true;
		if (ProcDiePending || (deadline_us != 0 && now_us >= deadline_us) ||
			!(patient ? ha_gate_park : ha_gate_sleep)(poll_ms))
			return false;
		poll_ms = Min(poll_ms * 2, QUORUM_POLL_MS_MAX);
	}
}

bool
ha_acknowledge_judge(HaPermit *permit, HaLsn lsn)
{
	bool has_waited = false;
	bool may_acknowledge = judge(permit, lsn, &has_waited);

	if (has_waited)
		ha_gate_await_standbys(0);
	return may_acknowledge;
}

/* ---- The closed connection ---- */

static void
mute_nothing(void)
{
}

static int
mute_zero(void)
{
	return 0;
}

static bool
mute_false(void)
{
	return false;
}

static int
mute_message(char type, const char *text, size_t length)
{
	return 0;
}

static void
mute_message_later(char type, const char *text, size_t length)
{
}

static const PQcommMethods muted = {
	.comm_reset = mute_nothing,
	.flush = mute_zero,
	.flush_if_writable = mute_zero,
	.is_send_pending = mute_false,
	.putmessage = mute_message,
	.putmessage_noblock = mute_message_later,
};

static void
tell(void)
{
	pg_atomic_fetch_add_u64(&ha_fence_shmem->unacknowledged, 1);
	ereport(WARNING,
			(errcode(ERRCODE_TRANSACTION_RESOLUTION_UNKNOWN),
			 errmsg("the connection is closed without an acknowledgement of the commit"),
			 errdetail("The transaction is committed on this server, but the lease or the quorum was lost"
					   " before that could be acknowledged; it may not survive."),
			 errhint("Retry the transaction on the leader in an idempotent form, such as ON CONFLICT DO NOTHING.")));
}

/*
 * PostgreSQL's own way is whereToSendOutput = DestNone, which lets the CommandComplete out that the executor has
 * already been told to send. So everything that would be sent from now on goes nowhere, and the socket takes no more
 * either; the process ends when it next looks at its interrupts.
 */
static void
close_connection(bool client)
{
	ProcDiePending = true;
	InterruptPending = true;
	PqCommMethods = &muted; /* also of a worker that answers through a queue */
	if (!ha_process_has_connection())
		return;
	shutdown(MyProcPort->sock, SHUT_WR);
	if (client)
		whereToSendOutput = DestRemote; /* else the process would ask its standard input for commands */
}

void
ha_acknowledge_refuse(bool told, bool client)
{
	ha_gate_leave(); /* the warning may wait for a client that does not read, and every later gate would wait with it */
	if (ha_process_has_connection() && pq_is_send_pending())
		close_connection(client); /* first: what is waiting in the buffer would leave with the warning */
	if (told)
		pg_atomic_fetch_add_u64(&ha_fence_shmem->unacknowledged, 1);
	else
		tell();
	close_connection(client);
}

/* ---- The answer on its way to the client ---- */

#define HELD_BYTES_MAX 8192 /* what is put out is collected up to here */
#define HELD_POLL_MS 100

/* The buffer holds 8192 bytes or more, and sends by itself only when it is full (internal_putbytes(), 15 to 19). */
#define SEND_BUFFER_BYTES 4096
#define MESSAGE_HEAD_BYTES 5

static struct
{
	const PQcommMethods *methods; /* the connection's own; NULL = no answer is held */
	bool undecided;				  /* a commit is under way that what waits in the buffer would acknowledge */
	HaPermit permit;			  /* of the last commit that the client does not know of yet; term 0 = there is none */
	size_t bytes;				  /* waiting to be sent, at the least */
	size_t room;				  /* in PostgreSQL's buffer, at the least */
	bool complete;				  /* the answer to the client's message ends here (ReadyForQuery) */
} held;

/* May something leave now? If so, the process judges a commit in flight until the caller has sent. */
static bool
may_leave(void)
{
	if (held.undecided)
		return false;
	if (ha_gate_may_answer(&held.permit) || ha_acknowledge_judge(&held.permit, 0))
		return true;
	ha_gate_leave();
	close_connection(true); /* first: what is waiting in the buffer would leave with the warning */
	tell();
	return false;
}

static const PQcommMethods holding;

static void
begin_holding(void)
{
	if (held.methods != NULL)
		return;
	memset(&held, 0, sizeof(held));
	held.methods = PqCommMethods;
	held.room = pq_is_send_pending() ? 0 : SEND_BUFFER_BYTES;
	PqCommMethods = &holding;
}

static void
end_holding(void)
{
	PqCommMethods = held.methods;
	held.methods = NULL;
}

static void
held_reset(void)
{
	held.methods->comm_reset();
}

/*
 * Sends what is waiting, in pieces, each under the lease: a client that does not read may hold it up for any time. A
 * notice is sent at once, in the midst of a procedure: the answer is complete only with ReadyForQuery.
 */
static int
held_flush(void)
{
	bool waited = false;
	int result;

	for (;;)
	{
		if (!may_leave())
			return 0;
		result = held.methods->flush_if_writable();
		if (result == 0 && !held.methods->is_send_pending() && held.complete)
			break;
		ha_gate_answer(&held.permit);
		if (result != 0 || !held.methods->is_send_pending() || ProcDiePending)
			break;
		(void) WaitLatchOrSocket(MyLatch, WL_LATCH_SET | WL_SOCKET_WRITEABLE | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH,
								 MyProcPort->sock, HELD_POLL_MS, WAIT_EVENT_CLIENT_WRITE);
		ResetLatch(MyLatch);
		waited = true;
	}
	if (waited)
		SetLatch(MyLatch); /* what set it meanwhile was for the caller */
	held.bytes = 0;
	if (held.methods->is_send_pending() && result == 0)
	{
		close_connection(true); /* this process is to end; PostgreSQL's own flush could wait, and send much later */
		return 0;
	}
	if (!held.complete)
		return result;
	ha_gate_leave();
	end_holding();
	return result;
}

static int
held_flush_if_writable(void)
{
	int result;

	if (!may_leave())
		return 0;
	result = held.methods->flush_if_writable();
	ha_gate_answer(&held.permit);
	return result;
}

static bool
held_is_send_pending(void)
{
	return held.methods->is_send_pending();
}

static pg_noinline void
enlarge_and_put(char type, const char *text, size_t length)
{
	PqCommMethods = held.methods; /* it calls putmessage() of those in force */
	PG_TRY();
	{
		held.methods->putmessage_noblock(type, text, length);
	}
	PG_FINALLY();
	{
		PqCommMethods = &holding;
	}
	PG_END_TRY();
}

/* Is collected, so that nothing leaves unasked when the buffer is full. */
static int
held_message(char type, const char *text, size_t length)
{
	bool fits = length + MESSAGE_HEAD_BYTES <= held.room;

	held.room = fits ? held.room - length - MESSAGE_HEAD_BYTES : 0;
	if (fits)
		(void) held.methods->putmessage(type, text, length);
	else
		enlarge_and_put(type, text, length);
	held.bytes += length;
	held.complete = type == 'Z';
	if (type == 'E')
	{
		ha_acknowledge_abort(); /* an error is sent before its transaction is aborted, and must leave at once */
		return 0;
	}
	return held.bytes > HELD_BYTES_MAX ? held_flush() : 0;
}

static void
held_message_later(char type, const char *text, size_t length)
{
	(void) held_message(type, text, length);
}

static const PQcommMethods holding = {
	.comm_reset = held_reset,
	.flush = held_flush,
	.flush_if_writable = held_flush_if_writable,
	.is_send_pending = held_is_send_pending,
	.putmessage = held_message,
	.putmessage_noblock = held_message_later,
};

void
ha_acknowledge_withhold(void)
{
	if (!pq_is_send_pending())
		return;
	begin_holding();
	held.undecided = true;
}

void
ha_acknowledge_abort(void)
{
	if (PqCommMethods != &holding)
		return;
	held.undecided = false;
	if (held.permit.term == 0)
		end_holding();
}

void
ha_acknowledge_hold(const HaPermit *permit)
{
	ha_gate_answer(permit);
	begin_holding();
	held.undecided = false;
	held.permit = *permit;
}

/* ---- Decoded changes on their way to a subscriber ---- */

#define FINISH_MS 10000

static const PQcommMethods *plain; /* the connection's own */
static PQcommMethods decoding;

static void
give_up(void)
{
	kill(MyProcPid, SIGTERM);
}

/* The shutdown waits until each consumer has confirmed all WAL, and one that lags must not hold it up for long. */
bool
ha_acknowledge_may_finish(void)
{
	static bool has_deadline = false;

	if (pg_atomic_read_u32(&ha_fence_shmem->stopped_in_pause) == 0)
		return false;
	if (!has_deadline)
		enable_timeout_after(RegisterTimeout(USER_TIMEOUT, give_up), FINISH_MS);
	has_deadline = true;
	return true;
}

/*
 * A standby may decode, too (from 16 on); what it has is the leader's. Without a slot nothing is decoded, and a
 * subscriber must learn that its slot was dropped.
 */
static bool
may_decode(void)
{
	HaGateView view;

	if (RecoveryInProgress() || MyReplicationSlot == NULL || ha_gate_look(&view) == HA_GATE_OPEN ||
		ha_acknowledge_may_finish())
		return true;
	close_connection(false);
	return false;
}

static int
decoded_flush(void)
{
	return may_decode() ? plain->flush() : 0;
}

static int
decoded_flush_if_writable(void)
{
	return may_decode() ? plain->flush_if_writable() : 0;
}

void
ha_acknowledge_decode(void)
{
	plain = PqCommMethods;
	decoding = *plain;
	decoding.flush = decoded_flush;
	decoding.flush_if_writable = decoded_flush_if_writable;
	PqCommMethods = &decoding;
}
