/*
 * pgconn_pool.c: see pgconn_pool.h.
 */
#include "pgtools/pgconn_pool.h"

#include <libpq-fe.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#define POOL_SIZE 8

typedef struct Entry
{
	char *conninfo;
	PGconn *conn;
} Entry;

static Entry pool[POOL_SIZE]; /* the least recently used one first */
static int count;
static int depth;

static PGconn *
remove_entry(int index)
{
	PGconn *conn = pool[index].conn;

	free(pool[index].conninfo);
	count--;
	memmove(pool + index, pool + index + 1, (size_t) (count - index) * sizeof(Entry));
	return conn;
}

void
ha_pgconn_pool_begin(void)
{
	depth++;
}

void
ha_pgconn_pool_end(void)
{
	depth--;
	while (depth == 0 && count > 0)
		PQfinish(remove_entry(count - 1));
}

PGconn *
ha_pgconn_pool_take(const char *conninfo)
{
	for (int i = 0; i < count; i++)
	{
		if (strcmp(pool[i].conninfo, conninfo) == 0)
		{
			PGconn *conn = remove_entry(i);
			struct pollfd input = {PQsocket(conn), POLLIN, 0};

			/* An idle session has input only if the server has ended it. */
			if (poll(&input, 1, 0) == 0)
				return conn;
			PQfinish(conn);
			break;
		}
	}
	return NULL;
}

void
ha_pgconn_pool_release(const char *conninfo, PGconn *conn)
{
	char *key = depth > 0 && PQtransactionStatus(conn) == PQTRANS_IDLE ? strdup(conninfo) : NULL;

	if (key == NULL)
	{
		PQfinish(conn);
		return;
	}
	if (count == POOL_SIZE)
		PQfinish(remove_entry(0));
	pool[count++] = (Entry){key, conn};
}
