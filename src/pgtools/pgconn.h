/*
 * pgconn.h: queries a PostgreSQL server over libpq, with a deadline.
 *
 * For the program, and for workers of the server outside of a transaction. Nothing waits longer than its limit,
 * whatever the network or the server does, nor longer than a fifth of a second when it is interrupted. The conninfo
 * names a numeric host, so that no name is resolved. The search_path is that of pg_catalog alone: no user's operator or
 * function takes the place of PostgreSQL's.
 */
#ifndef HA_PGTOOLS_PGCONN_H
#define HA_PGTOOLS_PGCONN_H

#include <libpq-fe.h>
#include <stddef.h>

#include "common/pure/types.h"
#include "common/fault.h"
#include "consensus/pure/node.h"
#include "peer/key.h"

/* Says whether to give up; a worker of the server sets its own. Called while a call waits. */
extern bool (*ha_pgconn_interrupted)(void);

/* ---- Statements ---- */

#define HA_SQL_PARAMETERS_MAX 8

/* HA_SQL() and HA_SQL_LITERALS() make one. No value is ever formatted into the SQL by a caller. */
typedef struct HaSql
{
	const char *word[1 + HA_SQL_PARAMETERS_MAX]; /* The SQL comes first, then $1 and so on. A parameter may be NULL. */
	int count;									 /* The SQL is not counted. */
	bool as_literals;
	int binary_bytes[HA_SQL_PARAMETERS_MAX]; /* This is 0 for a parameter that is sent as text. */
} HaSql;

#define HA_SQL_COUNT(...) ((int) (sizeof((const char *[]){__VA_ARGS__}) / sizeof(const char *)) - 1)

/* The arguments are the SQL and its parameters. Without parameters the SQL may have several statements. */
#define HA_SQL(...) ((HaSql){{__VA_ARGS__}, .count = HA_SQL_COUNT(__VA_ARGS__)})

/* The protocol has no parameters for SET, DO or several statements, so here libpq quotes them into the SQL. */
#define HA_SQL_LITERALS(...) ((HaSql){{__VA_ARGS__}, .count = HA_SQL_COUNT(__VA_ARGS__), .as_literals = true})

typedef struct HaSqlNumber
{
	char text[24];
} HaSqlNumber;

extern HaSqlNumber ha_pgconn_number(int64_t number);

/* This function has the parameter $`number` sent in binary form, which for a bytea is its bytes. */
extern HaSql ha_pgconn_binary(HaSql sql, int number, size_t bytes);

/* ---- Queries ---- */

#define HA_PGCONN_CONNINFO_SIZE 8192
#define HA_PGCONN_ANSWER_MAX ((size_t) 64 * 1024 * 1024)

/* A target says where a query goes and how long it may take. member_query.h makes those of members. */
typedef struct HaPgTarget
{
	HaUs limit_us;
	PGconn *session; /* Without a session, a query logs in or takes a connection of pgconn_pool.h. */
	char conninfo[HA_PGCONN_CONNINFO_SIZE];
	const HaKey *key; /* The password is derived from this key, if there is one. */
	bool replication;
	bool console;			/* This is PgBouncer's console, which takes no options and no SET. */
	bool untracked;			/* pg_stat_statements counts nothing of the session, if the role may turn that off. */
	bool expires;			/* The server ends the session when it has been idle for minutes, as after our crash. */
	const char *login_hint; /* This is the hint when the login fails. */
	HaFault fault;			/* This says why the conninfo is empty. */

	/* This function, if there is one, adds to every fault what it knows about the member. */
	void (*explain)(const HaMember *member, HaFault *fault);
	const HaMember *member;
} HaPgTarget;

extern HaPgTarget ha_pgconn_target(const char *conninfo, HaUs limit_us);

/* Queries fail for a `session` that is NULL, and leave the fault of its login as it is. */
extern HaPgTarget ha_pgconn_session(PGconn *session, HaUs limit_us);

/*
 * This function returns the result of the last statement that returns rows, or else of the last statement. The caller
 * frees it with PQclear(). It returns NULL with a fault, also for a result beyond HA_PGCONN_ANSWER_MAX.
 */
extern PGresult *ha_pgconn_query(HaPgTarget target, HaSql sql, HaFault *fault);

/*
 * This short form copies the first value of that result, and fails if it does not fit. The text is empty for NULL,
 * without a row, and after a fault. A caller that wants no value passes NULL and 0.
 */
extern bool ha_pgconn_value(HaPgTarget target, HaSql sql, char *text, size_t size, HaFault *fault);

/* This function returns "" for NULL, and for a result, row or column that does not exist. */
extern const char *ha_pgconn_text(const PGresult *result, int row, int column);
extern bool ha_pgconn_is_true(const PGresult *result, int row, int column);

/* These functions are for a caller that must keep its session. It is never one from the pool. */
extern PGconn *ha_pgconn_open(HaPgTarget target, HaFault *fault);
extern void ha_pgconn_close(PGconn *conn);

/* Does any server take connections there? As pg_isready, without a login, in two seconds at the most. */
extern bool ha_pgconn_ping(const char *address, unsigned port, const char *role);

/* Passes on the server's notices and warnings, which are otherwise dropped. They are not cleaned. */
extern void ha_pgconn_tell_notices(struct pg_conn *conn, HaTeller teller);

/* Adds name='value' to a conninfo; nothing for NULL or "". False when it does not fit. */
extern bool ha_pgconn_add(char *conninfo, size_t size, const char *name, const char *value);

/* Adds the one server that this connection has reached, and its role. */
extern bool ha_pgconn_add_server(char *conninfo, size_t size, const struct pg_conn *conn);

/* How many hosts its list has after the first one. If any, `conninfo` gets its options without that first host. */
extern int ha_pgconn_later_hosts(struct pg_conn *conn, char *conninfo, size_t size);

/* Up to *count bytes of WAL from `lsn` on; *count says how many came, 0 when the server does not have them. */
extern bool ha_pgconn_read_wal(const char *conninfo, HaTli tli, HaLsn lsn, uint8_t *bytes, size_t *count, HaUs limit_us,
							   HaFault *fault);

/* One question that is asked again and again over one connection, without waiting. All zero at first. */
typedef struct HaPgWatch
{
	struct pg_conn *conn;
	int step;
	int polling;	  /* what libpq waits for while it connects */
	HaUs asked_us;	  /* monotonic: when the present step began */
	HaUs answer_us;	  /* when the last answer came; 0 = there is none, and `fault` says why */
	PGresult *answer; /* The watch owns this result. */
	HaFault fault;
} HaPgWatch;

/* Does what can be done now. Asks every_us after the last time; connects anew when a step takes over limit_us. */
extern void ha_pgconn_watch(HaPgWatch *watch, const char *conninfo, HaSql sql, HaUs every_us, HaUs limit_us);
extern void ha_pgconn_unwatch(HaPgWatch *watch);

/* What PostgreSQL keeps of a password for SCRAM, made without a server. False without memory or room. */
extern bool ha_pgconn_verifier(const char *password, char *verifier, size_t size);

/* ---- libpq's last error as a fault, on one line. Both functions return false; `conn` may be NULL ---- */

#define HA_SQLSTATE_INSUFFICIENT_PRIVILEGE "42501"
#define HA_SQLSTATE_TOO_MANY_CONNECTIONS "53300"
#define HA_SQLSTATE_OBJECT_IN_USE "55006"
#define HA_SQLSTATE_CANNOT_CONNECT_NOW "57P03"
#define HA_SQLSTATE_CONFIG_FILE_ERROR "F0000"

/* Begins a fault of HA_FAULT_SERVER_FULL. Copies of 1.0's rule connections_refused look for these words. */
#define HA_PGCONN_FULL "no connection, for the server has too many clients"

extern bool ha_pgconn_fault(const struct pg_conn *conn, const char *what, HaFault *fault);

/* Of a connection that has failed under PQERRORS_VERBOSE. */
extern bool ha_pgconn_login_fault(const struct pg_conn *conn, HaFault *fault);

#endif
