/*
 * request_table.c: see request_table.h.
 */
#include "runtime/server/compat.h"

#include "extension/server/request_table.h"

#include "cluster/server/guc_hooks.h"
#include "cluster/server/planned_stop.h"
#include "cluster/server/reported_event.h"
#include "commands/defrem.h"
#include "libpq/libpq-be.h"
#include "notify/pure/channel_admin.h"
#include "notify/server/channel_admin.h"
#include "pgtools/login.h"
#include "pgtools/schema.h"
#include "prewarm/server/hot_blocks.h"
#include "runtime/server/hook.h"
#include "runtime/server/process_kind.h"
#include "settings/server/auth_files.h"
#include "settings/server/ledger_record.h"
#include "settings/server/logins.h"
#include "settings/server/own_lines.h"
#include "settings/server/protection.h"
#include "settings/server/shown.h"
#include "tcop/tcopprot.h"
#include "tcop/utility.h"
#include "upgrade/server/extension_update.h"
#include "upgrade/server/major_order.h"
#include "utils/guc.h"
#include "cluster/server/backup_keys.h"
#include "pgtools/backup_key.h"

typedef enum Permitted
{
	ANY_ROLE,
	MEMBERS,
	MEMBERS_AND_SUPERUSERS
} Permitted;

typedef struct Request
{
	const char *name;
	Permitted permitted;

	/* A question has these. The answer is empty for a role that is not permitted. */
	const char *(*answer)(void);
	const char *statement; /* A question that changes something is answered only in this statement. */
	const char *refusal;   /* With this, a role that is not permitted gets an error. */

	/* An order has this. For a role that is not permitted, the language does not exist. */
	void (*carry_out)(const char *argument);
} Request;

static const Request requests[] = {
	{"pg_haops.shown_settings", MEMBERS, ha_shown_settings},
	{"pg_haops.shown_ledger", MEMBERS, ha_ledger_read},
	{"pg_haops.shown_hba", MEMBERS, ha_shown_hba},
	{"pg_haops.shown_ident", MEMBERS, ha_shown_ident},
	{"pg_haops.shown_hba_text", MEMBERS, ha_shown_hba_text},
	{"pg_haops.shown_ident_text", MEMBERS, ha_shown_ident_text},
	{"pg_haops.shown_start", MEMBERS, ha_shown_start},
	{"pg_haops.shown_all", MEMBERS, ha_shown_all},
	{"pg_haops.shown_later", MEMBERS, ha_shown_later},
	{"pg_haops.shown_overridden", MEMBERS, ha_own_lines_show},
	{"pg_haops.shown_issuer", MEMBERS, ha_shown_issuer},
	{"pg_haops.shown_places", MEMBERS, ha_shown_places},
	{"pg_haops.shown_logins", MEMBERS, ha_logins_admitted},
	{"pg_haops.shown_refusal", MEMBERS, ha_logins_refusal},
	{"pg_haops.shown_failing_hook", ANY_ROLE, ha_guc_hooks_failing},
	{"pg_haops.shown_recovery", ANY_ROLE, ha_protection_recovered_timeline},
	{"pg_haops.shown_channels", MEMBERS, ha_channel_admin_states},
	{HA_HOT_BLOCKS_REQUEST, MEMBERS, ha_hot_blocks_answer},
	{HA_CHANNEL_REPLY, MEMBERS_AND_SUPERUSERS, ha_channel_admin_reply, .statement = HA_CHANNEL_REPLY_SQL,
	 .refusal = "must be superuser to manage channels"},
	{"pg_haops_try", MEMBERS, .carry_out = ha_ledger_try},
	{"pg_haops_store", MEMBERS, .carry_out = ha_ledger_store},
	{"pg_haops_try_rules", MEMBERS, .carry_out = ha_auth_files_try},
	{HA_BACKUP_KEY_ORDER, MEMBERS, .carry_out = ha_backup_keys_keep},
	{"pg_haops_stop", MEMBERS, .carry_out = ha_planned_stop_carry_out},
	{"pg_haops_event", MEMBERS, .carry_out = ha_reported_event_record},
	{HA_SCHEMA_CHECK, MEMBERS, .carry_out = ha_extension_update_check},
	{HA_SCHEMA_TRY, MEMBERS, .carry_out = ha_extension_update_try},
	{HA_SCHEMA_UPDATE, MEMBERS, .carry_out = ha_extension_update_update},
	{HA_SCHEMA_INSTALL, MEMBERS, .carry_out = ha_extension_update_create},
	{HA_MAJOR_CHECK_ORDER, MEMBERS, .carry_out = ha_major_order_carry_out},
};

static ProcessUtility_hook_type prev_process_utility;

static bool
is_permitted(const Request *request)
{
	return request->permitted == ANY_ROLE ||
		(ha_process_has_connection() && MyProcPort->user_name != NULL && ha_login_is_role(MyProcPort->user_name)) ||
		(request->permitted == MEMBERS_AND_SUPERUSERS && superuser());
}

/* ---- Questions ---- */

/*
 * PostgreSQL 15 calls the show hooks of hidden settings for every read of pg_settings, also in a function, and discards
 * the results. So a question is answered only to a statement that names it, or that puts its name together.
 */
static bool
is_asked(const Request *request)
{
	if (debug_query_string == NULL)
		return false;
	if (request->statement != NULL)
		return strcmp(debug_query_string, request->statement) == 0;
	return strcasestr(debug_query_string, strchr(request->name, '.') + 1) != NULL ||
		strstr(debug_query_string, "'pg_haops.shown_'") != NULL;
}

static const char *
answer(const Request *request)
{
	if (!is_asked(request))
		return "";
	if (is_permitted(request))
		return request->answer();
	if (request->refusal != NULL)
		ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE), errmsg("%s", request->refusal));
	return "";
}

/* A show hook is not told its setting, so each row of a question needs a function of its own. */
#define QUESTION_ROWS(X) \
	X(0) X(1) X(2) X(3) X(4) X(5) X(6) X(7) X(8) X(9) X(10) X(11) X(12) X(13) X(14) X(15) X(16) X(17) X(18)
#define DEFINE_SHOW_HOOK(row) \
	static const char *show_##row(void) \
	{ \
		return answer(&requests[row]); \
	}
#define NAME_SHOW_HOOK(row) show_##row,

QUESTION_ROWS(DEFINE_SHOW_HOOK)

void
ha_request_table_define(void)
{
	static const GucShowHook show[lengthof(requests)] = {QUESTION_ROWS(NAME_SHOW_HOOK)};
	static char *unused[lengthof(requests)];

	for (size_t i = 0; i < lengthof(requests); i++)
	{
		if ((requests[i].answer == NULL) != (show[i] == NULL))
			elog(FATAL, "QUESTION_ROWS does not match the request \"%s\"", requests[i].name);
		if (show[i] != NULL)
			DefineCustomStringVariable(requests[i].name,
									   "Internal: answers a request of the pg_haops program or of another member.",
									   NULL, &unused[i], "", PGC_INTERNAL,
									   GUC_NO_SHOW_ALL | GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_FILE, NULL, NULL, show[i]);
	}
}

/* ---- Orders ---- */

/* This function returns false if the statement is no order, or its role may not give it. */
static bool
carry_out(const DoStmt *statement)
{
	const char *language = "";
	const char *argument = "";

	for (int i = 0; i < list_length(statement->args); i++)
	{
		DefElem *part = list_nth(statement->args, i);

		*(strcmp(part->defname, "language") == 0 ? &language : &argument) = defGetString(part);
	}
	for (const Request *request = requests; request < requests + lengthof(requests); request++)
	{
		if (request->carry_out != NULL && strcmp(request->name, language) == 0 && is_permitted(request))
		{
			request->carry_out(argument);
			return true;
		}
	}
	return false;
}

static void
process_utility(PlannedStmt *pstmt, const char *query, bool read_only_tree, ProcessUtilityContext context,
				ParamListInfo params, QueryEnvironment *environment, DestReceiver *dest, QueryCompletion *completion)
{
	if (context != PROCESS_UTILITY_TOPLEVEL || !IsA(pstmt->utilityStmt, DoStmt) ||
		!carry_out((const DoStmt *) pstmt->utilityStmt))
		(prev_process_utility != NULL ? prev_process_utility : standard_ProcessUtility)(pstmt, query, read_only_tree,
																						context, params, environment,
																						dest, completion);
}

void
ha_request_table_install(void)
{
	HA_HOOK_INSTALL(ProcessUtility_hook, process_utility, prev_process_utility);
}
