/*
 * publisher.c: see publisher.h.
 */
#include "runtime/server/compat.h"

#include "access/xact.h"
#include "common/clock.h"
#include "fence/server/shmem.h"
#include "port/pg_bswap.h"
#include "replication/walreceiver.h"
#include "fence/server/gate.h"
#include "runtime/server/guc.h"
#include "fence/server/holders.h"
#include "fence/server/publisher.h"
#include "utils/timeout.h"

/* A standby status update: 'r', the write, flush and apply positions, the time, and whether a reply is wanted. */
#define FEEDBACK_BYTES 34
#define FEEDBACK_FLUSH_AT 9

#define HOLD_MS 60000
#define POLL_MS_MAX 500 /* from then on the worker's own wakeup, once a second, is enough */

/* A flush position that the worker has reported. */
typedef struct FlushPosition
{
	XLogRecPtr remote; /* in the publisher's WAL */
	XLogRecPtr local;  /* our WAL up to here contains all that was applied of it */
	HaUs since_us;
} FlushPosition;

static FlushPosition newest;
static FlushPosition oldest; /* stays until it is confirmed: under load the standbys never reach the newest */
static XLogRecPtr confirmed;
static char feedback[FEEDBACK_BYTES]; /* the worker's last one */
static TimeoutId poll_timeout;

static WalReceiverFunctionsType functions; /* libpqwalreceiver's, with our own way to send */
static walrcv_send_fn send_at_once;
static walrcv_receive_fn receive_at_once;
static walrcv_exec_fn exec_at_once;
static void (*admit_commit)(void);

/* Have the standbys got all commits on this server that were not acknowledged? */
static bool
refused_are_held(const HaGateView *view)
{
	static uint64 seen;
	static HaLsn end; /* of those that are not known to be held; 0 = none */
	uint64 count = pg_atomic_read_u64(&ha_fence_shmem->unacknowledged);

	if (count != seen)
		end = GetFlushRecPtr(NULL);
	seen = count;
	if (end != 0 && ha_holders_satisfy(view, end))
		end = 0;
	return end == 0;
}

static long
held_ms(const FlushPosition *position)
{
	return (long) ((ha_clock_boot_us() - position->since_us) / HA_US_PER_MS);
}

/* A commit that a rule binds has waited for the standbys already. Under a lenient rule, the worker's have not. */
static bool
is_under_rule(const HaGateView *view, HaLsn lsn)
{
	const HaGate *gate = &view->gate;

	if (gate->rule_count == 0 || !gate->rule[0].sync || !gate->rule[gate->rule_count - 1].sync)
		return false;
	if (!gate->rule[0].is_lenient && !gate->rule[gate->rule_count - 1].is_lenient)
		return true;
	return ha_holders_satisfy(view, lsn);
}

static bool
may_confirm(const HaGateView *view, const FlushPosition *position)
{
	static bool warned = false;
	uint64 required = pg_atomic_read_u64(&ha_fence_shmem->required_lsn);
	bool bounded = required != 0 && required != PG_UINT64_MAX;

	if (is_under_rule(view, position->local) || (bounded && required >= position->local) ||
		ha_holders_all_successors(view, position->local))
	{
		warned = false;
		return true;
	}

	/* With a bound this is safe: commits that old are required, and `local` only exceeds them by other records. */
	if (held_ms(position) - HOLD_MS < ha_guc_max_failover_loss_ms)
		return false;
	if (!bounded && !warned)
		warned = ha_shmem_say(HA_EVENT(HA_EV_SUBSCRIPTION_UNSAFE));
	return true;
}

/* The worker then calls walrcv_receive(). */
static void
wake_worker(void)
{
	SetLatch(MyLatch);
}

/* Sends the worker's last feedback with the flush position that is safe: when that has moved, or `always`. */
static void
send_feedback(WalReceiverConn *connection, bool always)
{
	XLogRecPtr before = confirmed;
	HaGateView view;
	uint64 flush;
	bool overdue;

	if (!ha_gate_read(&view) || !refused_are_held(&view) || ha_gate_look(&view) != HA_GATE_OPEN)
	{
		oldest.since_us = newest.since_us = ha_clock_boot_us(); /* voters store nothing meanwhile */
		return;
	}
	if (newest.remote > confirmed && may_confirm(&view, &newest))
		confirmed = newest.remote;
	else if (oldest.remote > confirmed && may_confirm(&view, &oldest))
		confirmed = oldest.remote;
	if (oldest.remote <= confirmed)
		oldest = newest;
	overdue = oldest.remote > confirmed && held_ms(&oldest) > POLL_MS_MAX;

	/* A publisher's synchronous commit may be waiting for this position. */
	if (oldest.remote > confirmed && !overdue)
		enable_timeout_after(poll_timeout, (int) held_ms(&oldest) + 1);
	if (confirmed == before && !always)
		return;

	/* A publisher that shuts down waits for the flush position, or without one for the write position. */
	flush = pg_hton64(overdue && confirmed == before ? InvalidXLogRecPtr : confirmed);
	memcpy(feedback + FEEDBACK_FLUSH_AT, &flush, sizeof(flush));
	send_at_once(connection, feedback, FEEDBACK_BYTES);
	feedback[FEEDBACK_BYTES - 1] = false;
}

static void
send_when_safe(WalReceiverConn *connection, const char *message, int length)
{
	HaGateView view;
	uint64 flush;

	if (length != FEEDBACK_BYTES || message[0] != 'r')
	{
		if (ha_gate_look(&view) == HA_GATE_OPEN)
			send_at_once(connection, message, length);
		return;
	}
	memcpy(feedback, message, FEEDBACK_BYTES);
	memcpy(&flush, message + FEEDBACK_FLUSH_AT, sizeof(flush));
	if (pg_ntoh64(flush) > newest.remote)
		newest = (FlushPosition){pg_ntoh64(flush), GetFlushRecPtr(NULL), ha_clock_boot_us()};
	send_feedback(connection, true);
}

/* The worker itself repeats a position only after wal_receiver_status_interval. */
static int
receive_and_confirm(WalReceiverConn *connection, char **buffer, pgsocket *wait_fd)
{
	int length = receive_at_once(connection, buffer, wait_fd);

	if (length == 0 && newest.remote > confirmed)
		send_feedback(connection, false);
	return length;
}

static WalRcvExecResult *
exec_when_admitted(WalReceiverConn *connection, const char *query, const int count, const Oid *types)
{
	static const char drop[] = "DROP_REPLICATION_SLOT";

	if (strncmp(query, drop, strlen(drop)) == 0 && TransactionIdIsValid(GetTopTransactionIdIfAny()))
		admit_commit();
	return exec_at_once(connection, query, count, types);
}

void
ha_publisher_confirm_under_lease(void (*admit)(void))
{
	/* The postmaster has loaded the library (receiver.h). */
	if (send_at_once != NULL)
		return;
	functions = *WalReceiverFunctions;
	send_at_once = functions.walrcv_send;
	functions.walrcv_send = send_when_safe;
	receive_at_once = functions.walrcv_receive;
	functions.walrcv_receive = receive_and_confirm;
	poll_timeout = RegisterTimeout(USER_TIMEOUT, wake_worker);
	admit_commit = admit;
	exec_at_once = functions.walrcv_exec;
	functions.walrcv_exec = exec_when_admitted;
	WalReceiverFunctions = &functions;
}
