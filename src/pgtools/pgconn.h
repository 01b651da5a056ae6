/*
 * pgconn.h: one question to a PostgreSQL server over libpq, with a deadline.
 *
 * For the program, and for workers of the server outside of a transaction. Every call connects, asks and leaves;
 * nothing waits longer than its limit, whatever the network or the server does, nor longer than a fifth of a second
 * when it is interrupted. The conninfo names a numeric host, so that no name is resolved. The search_path is that of
 * pg_catalog alone: no user's operator or function takes the place of PostgreSQL's.
 */
#ifndef HA_PGTOOLS_PGCONN_H
#define HA_PGTOOLS_PGCONN_H

#include <stddef.h>

#include "common/pure/types.h"
#include "common/fault.h"

/* Says whether to give up; a worker of the server sets its own. Called while a call waits. */
extern bool (*ha_pgconn_interrupted)(void);

/*
 * All rows, one line each and a tab between two columns, into text[size]; false when they do not fit. `password` may be
 * NULL. See pgconn_pool.h for many in a row.
 */
extern bool ha_pgconn_ask(const char *conninfo, const char *password, const char *sql, char *text, size_t size,
						  HaUs limit_us, HaFault *fault);

/* The same in steps, for who must keep his session. After NULL from the first the others do nothing. */
extern struct pg_conn *ha_pgconn_open(const char *conninfo, const char *password, HaUs limit_us, HaFault *fault);
extern bool
ha_pgconn_ask_on(struct pg_conn *conn, const char *sql, char *text, size_t size, HaUs limit_us, HaFault *fault);
extern void ha_pgconn_close(struct pg_conn *conn);

/* Does any server take connections there? As pg_isready, without a login, in two seconds at the most. */
extern bool ha_pgconn_ping(const char *address, unsigned port, const char *role);

/* For one host. pg_stat_statements counts nothing of this session, if the role may turn that off. */
extern struct pg_conn *ha_pgconn_open_untracked(const char *conninfo, HaUs limit_us, HaFault *fault);

/* Passes on the server's notices and warnings, which are otherwise dropped. They are not cleaned. */
extern void ha_pgconn_tell_notices(struct pg_conn *conn, HaTeller teller);

/* Adds name='value' to a conninfo; nothing for NULL or "". False when it does not fit. */
extern bool ha_pgconn_add(char *conninfo, size_t size, const char *name, const char *value);

/* Adds the one server that this connection has reached, and its role. */
extern bool ha_pgconn_add_server(char *conninfo, size_t size, const struct pg_conn *conn);

/* How many hosts its list has after the first one. If any, `conninfo` gets its options without that first host. */
extern int ha_pgconn_later_hosts(struct pg_conn *conn, char *conninfo, size_t size);

/*
 * The same with `count` parameters in their binary form, which for a text is the text.
 */
typedef struct HaPgParameters
{
	int count;
	const char *value[3];
	int bytes[3];
} HaPgParameters;

extern bool ha_pgconn_ask_on_with(struct pg_conn *conn, const char *sql, const HaPgParameters *parameters, char *text,
								  size_t size, HaUs limit_us, HaFault *fault);
extern bool ha_pgconn_ask_with(const char *conninfo, const char *sql, const HaPgParameters *parameters, char *text,
							   size_t size, HaUs limit_us, HaFault *fault);

/* The same for a command of the replication protocol. */
extern bool
ha_pgconn_command(const char *conninfo, const char *command, char *text, size_t size, HaUs limit_us, HaFault *fault);

/* Up to *count bytes of WAL from `lsn` on; *count says how many came, 0 when the server does not have them. */
extern bool ha_pgconn_read_wal(const char *conninfo, HaTli tli, HaLsn lsn, uint8_t *bytes, size_t *count, HaUs limit_us,
							   HaFault *fault);

/* One question that is asked again and again over one connection, without waiting. All zero at first. */
typedef struct HaPgWatch
{
	struct pg_conn *conn;
	int step;
	int polling;	/* what libpq waits for while it connects */
	HaUs asked_us;	/* monotonic: when the present step began */
	HaUs answer_us; /* when the last answer came; 0 = there is none, and `fault` says why */
	char answer[256];
	HaFault fault;
} HaPgWatch;

/* Does what can be done now. Asks every_us after the last time; connects anew when a step takes over limit_us. */
extern void ha_pgconn_watch(HaPgWatch *watch, const char *conninfo, const char *sql, HaUs every_us, HaUs limit_us);
extern void ha_pgconn_unwatch(HaPgWatch *watch);

/* What PostgreSQL keeps of a password for SCRAM, made without a server. False without memory or room. */
extern bool ha_pgconn_verifier(const char *password, char *verifier, size_t size);

/* ---- libpq's last error as a fault, on one line. Both functions return false; `conn` may be NULL ---- */

#define HA_SQLSTATE_INSUFFICIENT_PRIVILEGE "42501"
#define HA_SQLSTATE_TOO_MANY_CONNECTIONS "53300"
#define HA_SQLSTATE_OBJECT_IN_USE "55006"
#define HA_SQLSTATE_CANNOT_CONNECT_NOW "57P03"

/* Begins a fault of HA_FAULT_SERVER_FULL. Copies of 1.0's rule connections_refused look for these words. */
#define HA_PGCONN_FULL "no connection, for the server has too many clients"

struct pg_conn;

extern bool ha_pgconn_fault(const struct pg_conn *conn, const char *what, HaFault *fault);

/* Of a connection that has failed under PQERRORS_VERBOSE. */
extern bool ha_pgconn_login_fault(const struct pg_conn *conn, HaFault *fault);

#endif
