/*
 * pgconn_fault.h: libpq's last error as a fault, on one line. Both functions return false; `conn` may be NULL.
 */
#ifndef HA_IO_PGCONN_FAULT_H
#define HA_IO_PGCONN_FAULT_H

#include <libpq-fe.h>

#include "io/fault.h"
#include "io/pgconn.h"

extern bool ha_pgconn_fault(const PGconn *conn, const char *what, HaFault *fault);

/* Of a connection that has failed under PQERRORS_VERBOSE. It may begin with HA_PGCONN_BROKEN. */
extern bool ha_pgconn_login_fault(const PGconn *conn, HaFault *fault);

#endif
