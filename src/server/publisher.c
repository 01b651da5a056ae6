/*
 * publisher.c: see publisher.h.
 */
#include "server/compat.h"

#include "replication/walreceiver.h"
#include "server/gate.h"
#include "server/publisher.h"

static WalReceiverFunctionsType functions; /* libpqwalreceiver's, with our own way to send */
static walrcv_send_fn send_at_once;

static void
send_under_lease(WalReceiverConn *connection, const char *message, int length)
{
	HaGateView view;

	if (ha_gate_look(&view) == HA_GATE_OPEN)
		send_at_once(connection, message, length);
}

void
ha_publisher_confirm_under_lease(void)
{
	/* The postmaster has loaded the library (receiver.h). */
	if (WalReceiverFunctions == &functions)
		return;
	functions = *WalReceiverFunctions;
	send_at_once = functions.walrcv_send;
	functions.walrcv_send = send_under_lease;
	WalReceiverFunctions = &functions;
}
