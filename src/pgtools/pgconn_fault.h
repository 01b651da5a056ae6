/*
 * pgconn_fault.h: libpq's last error as a fault, on one line. Both functions return false; `conn` may be NULL.
 */
#ifndef HA_PGTOOLS_PGCONN_FAULT_H
#define HA_PGTOOLS_PGCONN_FAULT_H

#include "common/fault.h"

/* Begins a fault when the server itself has failed: its files, memory or data, by the SQLSTATE in any language. */
#define HA_PGCONN_BROKEN "no connection, for the server has an error"

/* The same when all its connections are used. The rule connections_refused looks for these words. */
#define HA_PGCONN_FULL "no connection, for the server has too many clients"

struct pg_conn;

extern bool ha_pgconn_fault(const struct pg_conn *conn, const char *what, HaFault *fault);

/* Of a connection that has failed under PQERRORS_VERBOSE. It may begin with one of the two. */
extern bool ha_pgconn_login_fault(const struct pg_conn *conn, HaFault *fault);

#endif
