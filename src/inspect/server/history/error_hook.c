/*
 * error_hook.c: see error_hook.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/error_hook.h"

#include "access/xact.h"
#include "activity/pure/redact.h"
#include "inspect/server/history/inbox.h"
#include "libpq/libpq-be.h"
#include "tcop/tcopprot.h"
#include "mb/pg_wchar.h"

/* A value that has lost its quotes follows one of these characters. */
#define BEFORE_VALUES "=<>("

/* PostgreSQL's messages of these classes name objects and limits. Values are in their details, which are not kept. */
static bool
has_only_names(int sqlerrcode)
{
	switch (ERRCODE_TO_CATEGORY(sqlerrcode))
	{
		case ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION:
		case ERRCODE_INVALID_TRANSACTION_STATE:
		case ERRCODE_TRANSACTION_ROLLBACK:
		case ERRCODE_INSUFFICIENT_RESOURCES:
		case ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE:
		case ERRCODE_OPERATOR_INTERVENTION:
			return true;
		default:
			return sqlerrcode == ERRCODE_UNDEFINED_TABLE || sqlerrcode == ERRCODE_UNDEFINED_COLUMN ||
				sqlerrcode == ERRCODE_UNDEFINED_FUNCTION || sqlerrcode == ERRCODE_INSUFFICIENT_PRIVILEGE ||
				sqlerrcode == ERRCODE_SEQUENCE_GENERATOR_LIMIT_EXCEEDED;
	}
}

/* PostgreSQL counts characters from 1, and has 0 for an unknown position. */
static size_t
offset_of(const char *statement, int position)
{
	if (position <= 0)
		return strlen(statement);
	return (size_t) pg_mbcharcliplen(statement, (int) strlen(statement), position - 1);
}

/*
 * A value in double quotes, or without quotes, fails as a column that does not exist. A message with a second argument
 * names the table, too, and is about a real column name. A value with a dot fails as a table that does not exist.
 */
static bool
may_name_value(const ErrorData *error, const char *statement)
{
	int position = error->cursorpos;
	bool is_column = error->sqlerrcode == ERRCODE_UNDEFINED_COLUMN && error->message_id != NULL &&
		strchr(error->message_id, '%') == strrchr(error->message_id, '%');
	bool is_table = error->sqlerrcode == ERRCODE_UNDEFINED_TABLE && (position > 0 || error->internalpos > 0);

	if (!is_column && !is_table)
		return false;
	if (error->internalquery != NULL)
	{
		statement = error->internalquery;
		position = error->internalpos;
	}
	return statement == NULL || !ha_redact_is_name_at(statement, offset_of(statement, position));
}

/* RAISE and foreign servers pass their whole text as one argument, so nothing of it is known to be free of values. */
static void
describe_message(const ErrorData *error, const char *statement, HaInboxEntry *report)
{
	if (error->message_id == NULL || error->message == NULL || strchr(error->message_id, ' ') == NULL)
		return;
	if (has_only_names(error->sqlerrcode) && !may_name_value(error, statement))
		strlcpy(report->message, error->message, sizeof(report->message));
	else if (error->sqlerrcode == ERRCODE_SYNTAX_ERROR && error->message_id[0] == '%')
		strlcpy(report->message, "syntax error", sizeof(report->message));
	else
		ha_redact_format(error->message_id, report->message, sizeof(report->message));
}

static bool
waits_for_lock(long pid)
{
	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		if (ProcGlobal->allProcs[i].pid == pid && ProcGlobal->allProcs[i].waitLock != NULL)
			return true;
	}
	return false;
}

/*
 * The detail of a deadlock has the IDs of its processes, in any language. The others are still waiting, because the
 * victim's transaction is aborted after the report.
 */
static void
describe_deadlock(const char *detail, HaInboxEntry *report)
{
	while (*(detail += strcspn(detail, "0123456789")) != '\0')
	{
		char *end;
		long number = strtol(detail, &end, 10);

		if (number != 0 && number != MyProcPid && waits_for_lock(number))
		{
			const char *other = pgstat_get_backend_current_activity((int) number, false);

			ha_inbox_redact(other, HA_REDACT_UNCHECKED, report->other_text);
			report->other_id = ha_inbox_text_id(report->other_text);
			return;
		}
		detail = end;
	}
}

/* An error at a commit, or in an idle transaction, belongs to the last statement. During a login there is none yet. */
static const char *
failed_statement(void)
{
	if (debug_query_string != NULL)
		return debug_query_string;
	return IsNormalProcessingMode() && MyBEEntry != NULL && IsTransactionOrTransactionBlock() ?
		MyBEEntry->st_activity_raw :
		NULL;
}

/* Returns what precedes the error, and the first of the characters in `stops`. */
static const char *
start_of(const char *statement, int position, const char *stops)
{
	static char start[HA_INBOX_TEXT_SIZE];
	size_t length = Min(strcspn(statement, stops), offset_of(statement, position));

	snprintf(start, sizeof(start), "%.*s ...", (int) Min(length, sizeof(start) - sizeof(" ...")), statement);
	return start;
}

/* After a wrong or missing quote, values look like names. So only the part before any value is kept. */
static const char *
trusted_part(const ErrorData *error, const char *statement)
{
	if (error->sqlerrcode == ERRCODE_SYNTAX_ERROR)
		return start_of(statement, error->cursorpos, "'" BEFORE_VALUES);
	if (error->cursorpos > 0 && may_name_value(error, statement) &&
		statement[offset_of(statement, error->cursorpos)] != '"')
		return start_of(statement, error->cursorpos, BEFORE_VALUES);
	return statement;
}

/* The host stands in the place of a statement, which only the roles that may see addresses can read. */
static void
describe_login(HaInboxEntry *report)
{
	snprintf(report->text, sizeof(report->text), "login from %s",
			 MyProcPort->remote_host != NULL ? MyProcPort->remote_host : "?");
	report->id = ha_inbox_text_id(report->text);
}

void
ha_error_hook_report(const ErrorData *error)
{
	static HaInboxEntry report; /* The error may be that the stack is full. */
	const char *statement;

	if (!ha_inbox_is_open())
		return;
	statement = failed_statement();
	if (statement == NULL)
		ha_inbox_describe(&report, HA_ACTIVITY_ERRORS, NULL, HA_REDACT_UNCHECKED);
	else
		ha_inbox_describe(&report, HA_ACTIVITY_ERRORS, trusted_part(error, statement),
						  ha_redact_known_by_query_id(statement, (uint64) pgstat_get_my_query_id()));
	if (ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION && statement == NULL)
		describe_login(&report);
	report.sqlerrcode = error->sqlerrcode;
	describe_message(error, statement, &report);
	if (error->sqlerrcode == ERRCODE_T_R_DEADLOCK_DETECTED && error->detail_log != NULL && error->detail != NULL)
		describe_deadlock(error->detail, &report);
	ha_inbox_put(&report);
}
