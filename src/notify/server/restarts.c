/*
 * restarts.c: see restarts.h.
 */
#include "runtime/server/compat.h"

#include "notify/server/restarts.h"

#include <unistd.h>

#include "access/xlog.h"
#include "activity/pure/abridge.h"
#include "activity/pure/redact.h"
#include "activity/pure/token.h"
#include "activity/query.h"
#include "common/controldata_utils.h"
#include "common/pure/foreign_message.h"
#include "runtime/server/hook.h"
#include "runtime/server/shmem.h"

#define STATEMENT_BYTES 140

static emit_log_hook_type prev_emit_log_hook = NULL;

/* The postmaster keeps these over a restart of the backends. */
static long killing_signal;
static char statement[1024];

/* In every language, the signal is the number after that of the process, and the statement follows a colon. */
static void
note_killed_process(ErrorData *error)
{
	const char *at = error->message != NULL ? strstr(error->message, "PID") : NULL;

	if (!IsUnderPostmaster && killing_signal == 0 && at != NULL &&
		ha_foreign_says(error->message_id, HA_FOREIGN_SIGNALED))
	{
		const char *colon = error->detail != NULL ? strchr(error->detail, ':') : NULL;

		at += strcspn(at, HA_TOKEN_DIGITS);
		at += strspn(at, HA_TOKEN_DIGITS);
		killing_signal = strtol(at + strcspn(at, HA_TOKEN_DIGITS), NULL, 10);
		ha_redact(colon != NULL ? colon + 1 : "", HA_REDACT_UNCHECKED, statement, sizeof(statement));
		ha_abridge(statement, STATEMENT_BYTES);
	}
	if (prev_emit_log_hook != NULL)
		prev_emit_log_hook(error);
}

/*
 * A base backup has the control file of a running primary, too; and so has one that has stopped for a switchover.
 * A server without a history is starting with pg_haops for the first time.
 */
void
ha_restarts_report(bool is_member, bool has_rejoined)
{
	bool whole;
	ControlFileData *control = get_controlfile(DataDir, &whole);
	bool is_known = whole && !has_rejoined && access(BACKUP_LABEL_FILE, F_OK) != 0;
	bool was_shut_down = control->state == DB_SHUTDOWNED || control->state == DB_SHUTDOWNED_IN_RECOVERY;

	HA_HOOK_INSTALL(emit_log_hook, note_killed_process, prev_emit_log_hook);
	if (is_member && is_known && control->state == DB_IN_PRODUCTION)
		(void) ha_shmem_say(HA_EVENT(HA_EV_CRASHED));
	if (killing_signal != 0)
		(void) ha_shmem_say(
			HA_EVENT(HA_EV_PROCESS_KILLED, HA_ARG_INT(killing_signal), statement[0] != '\0' ? statement : "-"));
	else if (!is_member && is_known && access(HA_ACTIVITY_DIRECTORY, F_OK) == 0)
		(void) ha_shmem_say(was_shut_down ? HA_EVENT(HA_EV_STARTED_AGAIN) : HA_EVENT(HA_EV_NOT_SHUT_DOWN));
	killing_signal = 0;
	pfree(control);
}
