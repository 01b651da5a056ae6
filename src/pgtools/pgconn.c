/*
 * pgconn.c: see pgconn.h.
 */
#include <libpq-fe.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "common/pure/text.h"
#include "pgtools/pgconn.h"
#include "pgtools/pgconn_pool.h"
#include "common/process.h"

/*
 * Whatever the database has: its owner chooses that. Most of it is SET: members are compared by their settings
 * (haops_internal.settings_query()), and an option of the connection would be seen there as the server's own.
 */
#define OPTIONS "-c idle_session_timeout=0 -c idle_in_transaction_session_timeout=0"
#define SETTINGS \
	"SET statement_timeout = 0; SET lock_timeout = 0; SET ROLE NONE; SET search_path = pg_catalog, pg_temp;" \
	" SET default_transaction_read_only = off; SET default_transaction_isolation = 'read committed';" \
	" SET row_security = on; SET DateStyle = ISO; SET IntervalStyle = postgres; SET standard_conforming_strings = on;" \
	" SET max_parallel_workers_per_gather = 0; SET extra_float_digits = 1; SET quote_all_identifiers = off;" \
	" SET array_nulls = on; SET transform_null_equals = off; SET plpgsql.extra_errors = 'none'"
#define SETTLE_TRIES 10
#define HAS_TRANSACTION_TIMEOUT 170000

#define CONNINFO_SIZE 8192
#define TURN_MS 200
#define XLOG_DATA_HEAD_BYTES 25 /* 'w', two positions, a time */

bool (*ha_pgconn_interrupted)(void) = ha_process_interrupted;

static bool
wait_for(PGconn *conn, short events, HaUs until_us, HaFault *fault)
{
	for (;;)
	{
		struct pollfd wait = {PQsocket(conn), events, 0};
		HaUs left_us = until_us - ha_clock_now().mono_us;

		if (ha_pgconn_interrupted())
			return ha_fault(fault, NULL, "interrupted");
		if (left_us <= 0)
			return ha_fault_coded(fault, HA_FAULT_TIMEOUT, NULL, "the server does not answer in time");
		if (poll(&wait, 1, left_us / 1000 < TURN_MS ? (int) (left_us / 1000) + 1 : TURN_MS) > 0)
			return true;
	}
}

static bool
connect_until(PGconn *conn, HaUs until_us, HaFault *fault)
{
	PostgresPollingStatusType state = PGRES_POLLING_WRITING;

	PQsetErrorVerbosity(conn, PQERRORS_VERBOSE);
	while (state != PGRES_POLLING_OK)
	{
		if (conn == NULL || PQstatus(conn) == CONNECTION_BAD || state == PGRES_POLLING_FAILED)
			return ha_pgconn_login_fault(conn, fault);
		if (!wait_for(conn, state == PGRES_POLLING_READING ? POLLIN : POLLOUT, until_us, fault))
			return false;
		state = PQconnectPoll(conn);
	}
	PQsetErrorVerbosity(conn, PQERRORS_DEFAULT);
	return true;
}

static bool
take_rows(const PGresult *result, char *text, size_t size, HaFault *fault)
{
	size_t used = strlen(text);

	for (int field = 0; field < PQntuples(result) * PQnfields(result); field++)
	{
		int column = field % PQnfields(result);
		const char *before = column > 0 ? "\t" : used > 0 ? "\n" : "";
		int added = snprintf(text + used, size - used, "%s%s", before,
							 PQgetvalue(result, field / PQnfields(result), column));

		if (added < 0 || (size_t) added >= size - used)
			return ha_fault(fault, NULL, "the server's answer is too long");
		used += (size_t) added;
	}
	return true;
}

static bool
query_fault(const PGconn *conn, const PGresult *result, HaFault *fault)
{
	const char *sqlstate = PQresultErrorField(result, PG_DIAG_SQLSTATE);

	ha_pgconn_fault(conn, "a query failed", fault);
	snprintf(fault->sqlstate, sizeof(fault->sqlstate), "%s", sqlstate != NULL ? sqlstate : "");
	return false;
}

static bool
await_rows(PGconn *conn, char *text, size_t size, HaUs until_us, HaFault *fault)
{
	bool ok = true;
	PGresult *result;

	do
	{
		while (PQisBusy(conn))
		{
			if (!wait_for(conn, POLLIN, until_us, fault))
				return false;
			if (PQconsumeInput(conn) != 1)
				return ha_pgconn_fault(conn, "a query failed", fault);
		}
		result = PQgetResult(conn);
		if (result != NULL && PQresultStatus(result) == PGRES_TUPLES_OK)
			ok = ok && take_rows(result, text, size, fault);
		else if (result != NULL && PQresultStatus(result) != PGRES_COMMAND_OK)
			ok = ok && query_fault(conn, result, fault);
		PQclear(result);
	} while (result != NULL);
	return ok;
}

static bool
ask_until(PGconn *conn, const char *sql, char *text, size_t size, HaUs until_us, HaFault *fault)
{
	return PQsendQuery(conn, sql) == 1 ? await_rows(conn, text, size, until_us, fault) :
										 ha_pgconn_fault(conn, "a query failed", fault);
}

/* The shortest statement_timeout may end the first statement, but not each time. */
static bool
settle(PGconn *conn, char *text, size_t size, HaUs until_us, HaFault *fault)
{
	int tries = 1;

	while (!ask_until(conn, SETTINGS, text, size, until_us, fault))
	{
		if (tries++ == SETTLE_TRIES || PQtransactionStatus(conn) != PQTRANS_IDLE)
			return false;
	}
	return PQserverVersion(conn) < HAS_TRANSACTION_TIMEOUT ||
		ask_until(conn, "SET transaction_timeout = 0", text, size, until_us, fault);
}

static void
ignore_notice(void *self, const char *message)
{
	(void) self;
	(void) message;
}

/* `name` may be NULL. */
static PGconn *
begin_connection(const char *conninfo, const char *name, const char *value)
{
	const char *const names[] = {"dbname", "options", name, NULL};
	const char *const values[] = {conninfo, OPTIONS, value, NULL};
	PGconn *conn = PQconnectStartParams(names, values, 1);

	PQsetNoticeProcessor(conn, ignore_notice, NULL);
	return conn;
}

/* Without blocking, libpq never gives up on a silent host. So each host of a list gets its share of the time. */
PGconn *
ha_pgconn_open(const char *conninfo, const char *password, HaUs limit_us, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + limit_us;
	char rest[CONNINFO_SIZE];
	char text[1] = "";

	for (;;)
	{
		PGconn *conn = begin_connection(conninfo, password != NULL ? "password" : NULL, password);
		int more = ha_pgconn_later_hosts(conn, rest, sizeof(rest));
		HaUs now_us = ha_clock_now().mono_us;
		HaUs share_until_us = now_us + (until_us - now_us) / (more + 1);

		if (connect_until(conn, share_until_us, fault) && settle(conn, text, sizeof(text), until_us, fault))
			return conn;
		PQfinish(conn);
		if (more == 0 || ha_clock_now().mono_us < share_until_us)
			return NULL;
		conninfo = rest;
	}
}

PGconn *
ha_pgconn_open_untracked(const char *conninfo, HaUs limit_us, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + limit_us;
	PGconn *conn = begin_connection(conninfo, "options", OPTIONS " -c pg_stat_statements.track=none");
	char text[1] = "";

	if (connect_until(conn, until_us, fault) && settle(conn, text, sizeof(text), until_us, fault))
		return conn;
	PQfinish(conn);
	if (!ha_fault_has_sqlstate(fault, HA_SQLSTATE_INSUFFICIENT_PRIVILEGE))
		return NULL;
	return ha_pgconn_open(conninfo, NULL, limit_us, fault);
}

void
ha_pgconn_tell_notices(PGconn *conn, HaTeller teller)
{
	PQsetNoticeProcessor(conn, teller.tell, teller.self);
}

bool
ha_pgconn_ask_on(PGconn *conn, const char *sql, char *text, size_t size, HaUs limit_us, HaFault *fault)
{
	text[0] = '\0';
	return conn != NULL && ask_until(conn, sql, text, size, ha_clock_now().mono_us + limit_us, fault);
}

void
ha_pgconn_close(PGconn *conn)
{
	PQfinish(conn);
}

bool
ha_pgconn_ping(const char *address, unsigned port, const char *role)
{
	char number[16];
	const char *const names[] = {"hostaddr", "port", "user", "sslmode", "gssencmode", "connect_timeout", NULL};
	const char *const values[] = {address, number, role, "disable", "disable", "2", NULL};

	snprintf(number, sizeof(number), "%u", port);
	return PQpingParams(names, values, 0) == PQPING_OK;
}

bool
ha_pgconn_ask(const char *conninfo, const char *password, const char *sql, char *text, size_t size, HaUs limit_us,
			  HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + limit_us;
	PGconn *kept = ha_pgconn_pool_take(conninfo);
	PGconn *conn = kept != NULL ? kept : ha_pgconn_open(conninfo, password, limit_us, fault);
	bool ok = ha_pgconn_ask_on(conn, sql, text, size, until_us - ha_clock_now().mono_us, fault);

	ha_pgconn_pool_release(conninfo, conn);
	return ok;
}

static bool
send_until(PGconn *conn, const char *sql, const HaPgParameters *parameters, HaUs until_us, HaFault *fault)
{
	static const int binary[] = {1, 1, 1};
	int left = -1;

	if (PQsetnonblocking(conn, 1) == 0 &&
		PQsendQueryParams(conn, sql, parameters->count, NULL, parameters->value, parameters->bytes, binary, 0) == 1)
	{
		while ((left = PQflush(conn)) == 1)
		{
			if (!wait_for(conn, POLLOUT, until_us, fault))
				return false;
		}
	}
	return left == 0 || ha_pgconn_fault(conn, "a query failed", fault);
}

bool
ha_pgconn_ask_on_with(PGconn *conn, const char *sql, const HaPgParameters *parameters, char *text, size_t size,
					  HaUs limit_us, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + limit_us;

	text[0] = '\0';
	return send_until(conn, sql, parameters, until_us, fault) && await_rows(conn, text, size, until_us, fault);
}

bool
ha_pgconn_ask_with(const char *conninfo, const char *sql, const HaPgParameters *parameters, char *text, size_t size,
				   HaUs limit_us, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + limit_us;
	PGconn *conn = begin_connection(conninfo, NULL, NULL);
	bool ok;

	text[0] = '\0';
	ok = connect_until(conn, until_us, fault) && settle(conn, text, size, until_us, fault) &&
		ha_pgconn_ask_on_with(conn, sql, parameters, text, size, until_us - ha_clock_now().mono_us, fault);
	PQfinish(conn);
	return ok;
}

bool
ha_pgconn_command(const char *conninfo, const char *command, char *text, size_t size, HaUs limit_us, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + limit_us;
	PGconn *conn = begin_connection(conninfo, "replication", "true");
	bool ok;

	text[0] = '\0';
	ok = connect_until(conn, until_us, fault) && ask_until(conn, command, text, size, until_us, fault);
	PQfinish(conn);
	return ok;
}

static bool
await_input(PGconn *conn, HaUs until_us, HaFault *fault)
{
	return wait_for(conn, POLLIN, until_us, fault) &&
		(PQconsumeInput(conn) == 1 || ha_pgconn_fault(conn, "a query failed", fault));
}

bool
ha_pgconn_read_wal(const char *conninfo, HaTli tli, HaLsn lsn, uint8_t *bytes, size_t *count, HaUs limit_us,
				   HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + limit_us;
	PGconn *conn = begin_connection(conninfo, "replication", "true");
	PGresult *result = NULL;
	size_t room = *count;
	char command[96];
	bool ok;

	*count = 0;
	snprintf(command, sizeof(command), "START_REPLICATION " HA_LSN_FORMAT " TIMELINE %u", HA_LSN_ARGS(lsn),
			 (unsigned) tli);
	ok = connect_until(conn, until_us, fault) &&
		(PQsendQuery(conn, command) == 1 || ha_pgconn_fault(conn, "a query failed", fault));
	while (ok && PQisBusy(conn))
		ok = await_input(conn, until_us, fault);
	result = ok ? PQgetResult(conn) : NULL;
	for (int length = 0; ok && PQresultStatus(result) == PGRES_COPY_BOTH && length >= 0 && *count == 0;)
	{
		char *message = NULL;

		length = PQgetCopyData(conn, &message, 1);
		if (length == 0)
			ok = await_input(conn, until_us, fault);
		if (length > XLOG_DATA_HEAD_BYTES && message[0] == 'w')
		{
			*count = (size_t) length - XLOG_DATA_HEAD_BYTES < room ? (size_t) length - XLOG_DATA_HEAD_BYTES : room;
			memcpy(bytes, message + XLOG_DATA_HEAD_BYTES, *count);
		}
		PQfreemem(message);
	}
	PQclear(result);
	PQfinish(conn);
	return ok;
}

/* ---- Watching ---- */

enum
{
	WATCH_RESTS,
	WATCH_CONNECTS,
	WATCH_SETTLES,
	WATCH_ASKS
};

static bool
watch_send(HaPgWatch *watch, int step, const char *sql, HaUs now_us)
{
	watch->step = step;
	watch->asked_us = now_us;
	return PQsendQuery(watch->conn, sql) == 1 || ha_pgconn_fault(watch->conn, "a query failed", &watch->fault);
}

static bool
watch_connect(HaPgWatch *watch, HaUs now_us)
{
	while (watch->polling != PGRES_POLLING_OK)
	{
		struct pollfd wait = {PQsocket(watch->conn), watch->polling == PGRES_POLLING_READING ? POLLIN : POLLOUT, 0};

		if (PQstatus(watch->conn) == CONNECTION_BAD || watch->polling == PGRES_POLLING_FAILED)
			return ha_pgconn_fault(watch->conn, "no connection", &watch->fault);
		if (poll(&wait, 1, 0) <= 0)
			return true;
		watch->polling = PQconnectPoll(watch->conn);
	}
	return watch_send(watch, WATCH_SETTLES, SETTINGS, now_us);
}

static bool
watch_read(HaPgWatch *watch, const char *sql, HaUs now_us)
{
	bool ok = PQconsumeInput(watch->conn) == 1 || ha_pgconn_fault(watch->conn, "a query failed", &watch->fault);

	while (ok && watch->step != WATCH_RESTS && !PQisBusy(watch->conn))
	{
		PGresult *result = PQgetResult(watch->conn);

		if (result == NULL && watch->step == WATCH_SETTLES)
			return watch_send(watch, WATCH_ASKS, sql, now_us);
		if (result == NULL)
			watch->step = WATCH_RESTS;
		else if (PQresultStatus(result) == PGRES_TUPLES_OK)
		{
			watch->answer[0] = '\0';
			watch->answer_us = now_us;
			ok = take_rows(result, watch->answer, sizeof(watch->answer), &watch->fault);
		}
		else if (PQresultStatus(result) != PGRES_COMMAND_OK)
			ok = ha_pgconn_fault(watch->conn, "a query failed", &watch->fault);
		PQclear(result);
	}
	return ok;
}

void
ha_pgconn_watch(HaPgWatch *watch, const char *conninfo, const char *sql, HaUs every_us, HaUs limit_us)
{
	HaUs now_us = ha_clock_now().mono_us;
	bool due = watch->step == WATCH_RESTS && now_us - watch->asked_us >= every_us;
	bool ok = true;

	if (watch->conn == NULL && due)
	{
		watch->conn = begin_connection(conninfo, NULL, NULL);
		watch->polling = PGRES_POLLING_WRITING;
		watch->step = WATCH_CONNECTS;
		watch->asked_us = now_us;
	}
	else if (due)
		ok = watch_send(watch, WATCH_ASKS, sql, now_us);
	if (ok && watch->step == WATCH_CONNECTS)
		ok = watch_connect(watch, now_us);
	else if (ok && watch->conn != NULL)
		ok = watch_read(watch, sql, now_us);
	if (ok && watch->step != WATCH_RESTS && now_us - watch->asked_us > limit_us)
		ok = ha_fault_coded(&watch->fault, HA_FAULT_TIMEOUT, NULL, "the server does not answer in time");
	if (!ok)
		ha_pgconn_unwatch(watch);
}

void
ha_pgconn_unwatch(HaPgWatch *watch)
{
	PQfinish(watch->conn);
	watch->conn = NULL;
	watch->step = WATCH_RESTS;
	watch->answer_us = 0;
}

bool
ha_pgconn_verifier(const char *password, char *verifier, size_t size)
{
	PGconn *none = PQconnectStart("none"); /* libpq wants a connection, be it one that can't be made */
	char *made = PQencryptPasswordConn(none, password, "", "scram-sha-256");
	bool ok = made != NULL && (size_t) snprintf(verifier, size, "%s", made) < size;

	PQfreemem(made);
	PQfinish(none);
	return ok;
}

/* ---- Errors ---- */

/* libpq's words on one line. */
static bool
words_fault(const char *message, const char *what, HaFault *fault)
{
	char text[512];
	size_t length = 0;

	/* Its line ends and tabs become one space each time. */
	for (const char *c = message; *c != '\0' && length < sizeof(text) - 1; c++)
	{
		if (*c != '\n' && *c != '\t')
			text[length++] = *c;
		else if (length > 0 && text[length - 1] != ' ')
			text[length++] = ' ';
	}
	while (length > 0 && text[length - 1] == ' ')
		length--;
	text[length] = '\0';
	ha_fault_clean(text);
	return ha_fault(fault, NULL, "%s: %s", what, text);
}

bool
ha_pgconn_fault(const PGconn *conn, const char *what, HaFault *fault)
{
	return words_fault(conn != NULL ? PQerrorMessage(conn) : "no memory", what, fault);
}

/* In "FATAL:  58P01: ...", where it begins; NULL = the line has none. */
static char *
find_sqlstate(char *line)
{
	char *code = strstr(line, ":  ");

	return code != NULL && strspn(code + 3, "0123456789ABCDEFHPXZ") == 5 && strncmp(code + 8, ": ", 2) == 0 ? code + 3 :
																											  NULL;
}

/* Only libpq's verbose message has the SQLSTATE of a failed login. That, and the place in the source, are taken out. */
bool
ha_pgconn_login_fault(const PGconn *conn, HaFault *fault)
{
	char verbose[1024];
	char plain[sizeof(verbose) + 1] = "";
	char *rest = verbose;
	char sqlstate[sizeof(fault->sqlstate)] = "";
	bool broken = false;
	bool full;

	snprintf(verbose, sizeof(verbose), "%s", conn != NULL ? PQerrorMessage(conn) : "no memory");
	/* The limits of a database and of a role have the same code; the function's name is not translated. */
	full = strstr(verbose, " 53300: ") != NULL && strstr(verbose, "CheckMyDatabase") == NULL &&
		strstr(verbose, "InitializeSessionUserId") == NULL;
	for (char *line; (line = strsep(&rest, "\n")) != NULL;)
	{
		char *code = find_sqlstate(line);
		const char *source = strstr(line, ".c:");

		if (code != NULL)
		{
			broken |= strncmp(code, "58", 2) == 0 || strncmp(code, "XX", 2) == 0 ||
				(strncmp(code, "53", 2) == 0 && strncmp(code, "53300", 5) != 0);
			memcpy(sqlstate, code, sizeof(sqlstate) - 1);
			memmove(code, code + 7, strlen(code + 7) + 1);
		}
		if (code != NULL || source == NULL || source[3 + strspn(source + 3, "0123456789")] != '\0')
			snprintf(plain + strlen(plain), sizeof(plain) - strlen(plain), "%s\n", line);
	}
	words_fault(plain,
				broken	 ? "no connection, for the server has an error" :
					full ? HA_PGCONN_FULL :
						   "no connection",
				fault);
	fault->code = broken ? HA_FAULT_SERVER_BROKEN : full ? HA_FAULT_SERVER_FULL : HA_FAULT_OTHER;
	memcpy(fault->sqlstate, sqlstate, sizeof(sqlstate));
	return false;
}

/* ---- Connection strings ---- */

bool
ha_pgconn_add(char *conninfo, size_t size, const char *name, const char *value)
{
	size_t used = strlen(conninfo);

	if (value == NULL || value[0] == '\0')
		return true;

	/* The value is copied as bytes, because the name of a database or directory can be in any encoding. */
	used += (size_t) snprintf(conninfo + used, size - used, " %s='", name);
	for (; *value != '\0' && used < size; value++)
		used += (size_t) snprintf(conninfo + used, size - used, *value == '\'' || *value == '\\' ? "\\%c" : "%c",
								  *value);
	if (used < size)
		used += (size_t) snprintf(conninfo + used, size - used, "'");
	return used < size;
}

bool
ha_pgconn_add_server(char *conninfo, size_t size, const PGconn *conn)
{
	return ha_pgconn_add(conninfo, size, "host", PQhost(conn)) &&
		ha_pgconn_add(conninfo, size, "hostaddr", PQhostaddr(conn)) &&
		ha_pgconn_add(conninfo, size, "port", PQport(conn)) && ha_pgconn_add(conninfo, size, "user", PQuser(conn));
}

static bool
is_per_host(const PQconninfoOption *option)
{
	return option->val != NULL && strchr(option->val, ',') != NULL &&
		(strcmp(option->keyword, "host") == 0 || strcmp(option->keyword, "hostaddr") == 0 ||
		 strcmp(option->keyword, "port") == 0);
}

int
ha_pgconn_later_hosts(PGconn *conn, char *conninfo, size_t size)
{
	PQconninfoOption *options = PQconninfo(conn);
	const char *list = "";
	int count = 0;

	for (const PQconninfoOption *option = options; option != NULL && option->keyword != NULL; option++)
		list = is_per_host(option) ? option->val : list;
	for (; *list != '\0'; list++)
		count += *list == ',';
	conninfo[0] = '\0';
	for (const PQconninfoOption *option = options; count > 0 && option->keyword != NULL; option++)
	{
		const char *value = is_per_host(option) ? strchr(option->val, ',') + 1 : option->val;

		if (!ha_pgconn_add(conninfo, size, option->keyword, value))
			count = 0;
	}
	PQconninfoFree(options);
	return count;
}
