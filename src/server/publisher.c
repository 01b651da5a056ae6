/*
 * publisher.c: see publisher.h.
 */
#include "server/compat.h"

#include "access/xact.h"
#include "replication/walreceiver.h"
#include "server/gate.h"
#include "server/publisher.h"

static WalReceiverFunctionsType functions; /* libpqwalreceiver's, with our own way to send */
static walrcv_send_fn send_at_once;
static walrcv_exec_fn exec_at_once;
static void (*admit_commit)(void);

static void
send_under_lease(WalReceiverConn *connection, const char *message, int length)
{
	HaGateView view;

	if (ha_gate_look(&view) == HA_GATE_OPEN)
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
