/*
 * publisher.c: see publisher.h.
 */
#include "server/compat.h"

#include "access/xact.h"
#include "replication/walreceiver.h"
#include "server/gate.h"
#include "server/holders.h"
#include "server/publisher.h"

static WalReceiverFunctionsType functions; /* libpqwalreceiver's, with our own way to send */
static walrcv_send_fn send_at_once;
static walrcv_exec_fn exec_at_once;
static void (*admit_commit)(void);

/* Have the standbys got all commits on this server that were not acknowledged? */
static bool
refused_are_held(const HaGateView *view)
{
	static uint64 seen;
	static HaLsn end; /* of those that are not known to be held; 0 = none */
	uint64 count = pg_atomic_read_u64(&ha_shmem->unacknowledged);

	if (count != seen)
		end = GetFlushRecPtr(NULL);
	seen = count;
	if (end != 0 && ha_holders_satisfy(view, end))
		end = 0;
	return end == 0;
}

static void
send_under_lease(WalReceiverConn *connection, const char *message, int length)
{
	HaGateView view;

	if (ha_gate_read(&view) && refused_are_held(&view) && ha_gate_look(&view) == HA_GATE_OPEN)
		send_at_once(connection, message, length);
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
	if (WalReceiverFunctions == &functions)
		return;
	functions = *WalReceiverFunctions;
	send_at_once = functions.walrcv_send;
	functions.walrcv_send = send_under_lease;
	admit_commit = admit;
	exec_at_once = functions.walrcv_exec;
	functions.walrcv_exec = exec_when_admitted;
	WalReceiverFunctions = &functions;
}
