/*
 * ledger_record.c: see ledger_record.h.
 */
#include "server/compat.h"

#include "server/ledger_record.h"

#include <signal.h>
#include <unistd.h>

#include "access/xlog_internal.h"
#include "access/xloginsert.h"
#include "catalog/pg_control.h"
#include "commands/defrem.h"
#include "io/files.h"
#include "io/login.h"
#include "libpq/libpq-be.h"
#include "ops/ledger.h"
#include "server/gate.h"
#include "server/guard.h"
#include "tcop/utility.h"
#include "utils/guc.h"
#include "utils/varlena.h"

#define RECORD_HEAD "pg_haops settings 1" /* with its zero; then the file, with its zero */

static ProcessUtility_hook_type utility_usually;
static void (*redo_usually)(XLogReaderState *record);

static const char *
read_file(void)
{
	char *text = ha_files_read(HA_LEDGER_FILE, HA_LEDGER_SIZE - 1, NULL);
	const char *copy = pstrdup(text != NULL ? text : "");

	free(text);
	return copy;
}

static void
write_file(const char *text, int level)
{
	char *present = ha_files_read(HA_LEDGER_FILE, HA_LEDGER_SIZE - 1, NULL);
	bool same = present != NULL && strcmp(present, text) == 0;

	free(present);
	if (same)
		return;
	if (!ha_files_write(HA_LEDGER_FILE, text, strlen(text), 0600))
		ereport(level, (errcode_for_file_access(), errmsg("pg_haops: could not write \"%s\": %m", HA_LEDGER_FILE)));
	kill(PostmasterPid, SIGHUP);
}

/* ---- Would this server take it, and start with it? ---- */

static void
try_libraries(const char *value)
{
	List *names;

	if (!SplitDirectoriesString(pstrdup(value), ',', &names))
		ereport(ERROR, (errmsg("\"%s\" is no list of libraries", value)));
	for (int i = 0; i < list_length(names); i++)
	{
		const char *name = list_nth(names, i);
		const char *path;

		name += strncmp(name, "$libdir/", 8) == 0 ? 8 : 0;
		path = is_absolute_path(name) ? name : psprintf("%s/%s", pkglib_path, name);
		if (access(path, R_OK) != 0 && access(psprintf("%s" DLSUFFIX, path), R_OK) != 0)
			ereport(ERROR, (errmsg("the library \"%s\" is not installed", name)));
	}
}

static void
try_setting(const char *name, const char *value)
{
	int blocks;

	if (GetConfigOptionFlags(name, true) & (GUC_DISALLOW_IN_FILE | GUC_DISALLOW_IN_AUTO_FILE))
		ereport(ERROR, (errmsg("\"%s\" is not set for the whole cluster", name)));
	ha_guard_setting(name, value);
	(void) set_config_option(name, value, PGC_POSTMASTER, PGC_S_TEST, GUC_ACTION_SET, false, ERROR, false);
	if (pg_strcasecmp(name, "shared_preload_libraries") == 0 || pg_strcasecmp(name, "session_preload_libraries") == 0)
		try_libraries(value);
	if (pg_strcasecmp(name, "shared_buffers") == 0 && parse_int(value, &blocks, GUC_UNIT_BLOCKS, NULL) &&
		(double) blocks * BLCKSZ > (double) sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE))
		ereport(ERROR, (errmsg("shared_buffers = %s is more than the memory of this machine", value)));
}

/* The names come first: the parser would follow an include. */
static void
try_text(const char *text)
{
	const char *rest = text;
	ConfigVariable *head = NULL;
	ConfigVariable *tail = NULL;
	FILE *file;

	if (strlen(text) >= HA_LEDGER_SIZE || ha_ledger_version(text) < 0)
		ereport(ERROR, (errmsg("that is no file of the cluster's settings")));
	for (HaSpan line; ha_ledger_next_setting(&rest, &line);)
	{
		HaSpan name = ha_conf_name(line);

		if (ha_conf_is_own(line) || ha_conf_is(name, "listen_addresses"))
			ereport(ERROR, (errmsg("\"%.*s\" belongs to one machine, or is set by pg_haops", name.length, name.at)));
	}
	file = fmemopen(unconstify(char *, text), strlen(text), "r");
	if (file == NULL)
		ereport(ERROR, (errmsg("out of memory")));
	PG_TRY();
	{
		(void) ParseConfigFp(file, HA_LEDGER_FILE, 0, ERROR, &head, &tail);
	}
	PG_FINALLY();
	{
		fclose(file);
	}
	PG_END_TRY();
	for (; head != NULL; head = head->next)
		try_setting(head->name, head->value);
}

/* ---- The record ---- */

/* Under AutoFileLock, so that the last record is that of the file. False without the lease. */
static bool
write_record(const char *text)
{
	HaGateView view;
	bool open = !RecoveryInProgress() && ha_gate_enter(HA_IN_FLIGHT_WRITING) && ha_gate_look(&view) == HA_GATE_OPEN;

	if (open)
	{
		XLogBeginInsert();
		XLogRegisterData(RECORD_HEAD, sizeof(RECORD_HEAD));
		XLogRegisterData(unconstify(char *, text), (int) strlen(text) + 1);
		XLogSetRecordFlags(XLOG_MARK_UNIMPORTANT);
		XLogFlush(XLogInsert(RM_XLOG_ID, XLOG_NOOP));
	}
	ha_gate_leave();
	return open;
}

static void
store(const char *text)
{
	LWLockAcquire(AutoFileLock, LW_EXCLUSIVE);
	if (ha_ledger_version(text) != ha_ledger_version(read_file()) + 1)
		ereport(ERROR, (errmsg("somebody else has changed the cluster's settings meanwhile")));
	if (!write_record(text))
		ereport(ERROR, (errmsg("this server takes no writes at the moment")));
	write_file(text, ERROR);
	LWLockRelease(AutoFileLock);
	ereport(LOG, (errmsg("pg_haops: the cluster's settings have version %d", ha_ledger_version(text))));
}

/* Carries the statement out, if it is one of ours and a member says it. */
static bool
carry_out(const DoStmt *statement)
{
	const char *language = "";
	const char *text = "";

	if (MyProcPort == NULL || MyProcPort->user_name == NULL || !ha_login_is_role(MyProcPort->user_name))
		return false;
	for (int i = 0; i < list_length(statement->args); i++)
	{
		DefElem *part = list_nth(statement->args, i);

		*(strcmp(part->defname, "language") == 0 ? &language : &text) = defGetString(part);
	}
	if (strcmp(language, "pg_haops_try") != 0 && strcmp(language, "pg_haops_store") != 0)
		return false;
	SetConfigOption("log_min_error_statement", "panic", PGC_SUSET, PGC_S_OVERRIDE); /* settings may be secrets */
	try_text(text);
	if (strcmp(language, "pg_haops_store") == 0)
		store(text);
	return true;
}

static void
process_utility(PlannedStmt *pstmt, const char *query, bool read_only_tree, ProcessUtilityContext context,
				ParamListInfo params, QueryEnvironment *environment, DestReceiver *dest, QueryCompletion *completion)
{
	if (context != PROCESS_UTILITY_TOPLEVEL || !IsA(pstmt->utilityStmt, DoStmt) ||
		!carry_out((const DoStmt *) pstmt->utilityStmt))
		utility_usually(pstmt, query, read_only_tree, context, params, environment, dest, completion);
}

void
ha_ledger_repeat(void)
{
	static XLogRecPtr written_for = InvalidXLogRecPtr;
	XLogRecPtr checkpoint;
	const char *text;

	if (RecoveryInProgress())
		return;
	checkpoint = GetRedoRecPtr();
	if (checkpoint == written_for || !LWLockConditionalAcquire(AutoFileLock, LW_EXCLUSIVE))
		return;
	text = read_file();
	if (text[0] == '\0' || write_record(text))
		written_for = checkpoint;
	LWLockRelease(AutoFileLock);
}

static void
redo(XLogReaderState *record)
{
	const char *data = XLogRecGetData(record);
	size_t bytes = XLogRecGetDataLen(record);

	redo_usually(record);
	if ((XLogRecGetInfo(record) & ~XLR_INFO_MASK) == XLOG_NOOP && bytes > sizeof(RECORD_HEAD) &&
		memcmp(data, RECORD_HEAD, sizeof(RECORD_HEAD)) == 0 && data[bytes - 1] == '\0')
		write_file(data + sizeof(RECORD_HEAD), WARNING);
}

void
ha_ledger_define(void)
{
	static int version;

	DefineCustomIntVariable(HA_LEDGER_VERSION, "Shows which version of the cluster's settings is in force.", NULL,
							&version, -1, -1, INT_MAX, PGC_SIGHUP, GUC_NOT_IN_SAMPLE, NULL, NULL, NULL);
}

void
ha_ledger_install(void)
{
	utility_usually = ProcessUtility_hook != NULL ? ProcessUtility_hook : standard_ProcessUtility;
	ProcessUtility_hook = process_utility;
	redo_usually = RmgrTable[RM_XLOG_ID].rm_redo;
	RmgrTable[RM_XLOG_ID].rm_redo = redo;
}
