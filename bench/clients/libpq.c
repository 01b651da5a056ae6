/*
 * libpq.c: an application that leaves it to libpq to find the leader; see ../Clients.pm.
 *
 *     libpq NAME INSERT CONNINFO...
 *
 * With several of them it goes to the next after an error.
 */
#include <libpq-fe.h>

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>

#include "common/clock.h"

#define WRITE_LIMIT_MS 1500
#define PAUSE_MS 10

/* NULL when the server says nothing in time: libpq has no such limit of its own. */
static PGresult *
await_result(PGconn *conn)
{
	struct pollfd wait = {PQsocket(conn), POLLIN, 0};

	while (PQisBusy(conn))
	{
		if (poll(&wait, 1, WRITE_LIMIT_MS) != 1 || !PQconsumeInput(conn))
			return NULL;
	}
	return PQgetResult(conn);
}

static bool
write_row(PGconn *conn, const char *name, const char *insert)
{
	static int64_t seq = 0;
	char number[24];
	const char *value = number;
	PGresult *result;
	bool ok;

	snprintf(number, sizeof(number), "%" PRId64, ++seq);
	result = PQsendQueryParams(conn, insert, 1, NULL, &value, NULL, NULL, 0) ? await_result(conn) : NULL;
	ok = PQresultStatus(result) == PGRES_TUPLES_OK;
	PQclear(ok ? await_result(conn) : NULL); /* the commit comes after the row, and may fail */
	ok = ok && PQerrorMessage(conn)[0] == '\0' && PQtransactionStatus(conn) == PQTRANS_IDLE;
	if (ok)
		printf("ack %" PRId64 " %s %s %s 0\n", ha_clock_now().mono_us, name, PQgetvalue(result, 0, 0), number);
	PQclear(result);
	return ok;
}

int
main(int argc, char **argv)
{
	setvbuf(stdout, NULL, _IOLBF, 0);
	for (int at = 0; argc > 3; at = (at + 1) % (argc - 3))
	{
		PGconn *conn = PQconnectdb(argv[3 + at]);

		while (write_row(conn, argv[1], argv[2]))
			poll(NULL, 0, PAUSE_MS);
		PQfinish(conn);
		poll(NULL, 0, PAUSE_MS);
	}
	return 2;
}
