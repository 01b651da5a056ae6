/*
 * tablespace.c: see tablespace.h.
 */
#include "runtime/server/compat.h"

#include "replication/server/tablespace.h"

#include <sys/stat.h>
#include <unistd.h>

#include "access/xact.h"
#include "commands/tablespace.h"
#include "pgtools/login.h"
#include "runtime/server/hook.h"
#include "runtime/server/monitor_ask.h"
#include "runtime/server/shmem.h"
#include "replication/server/volumes.h"
#include "storage/ipc.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/builtins.h"

#define ASK_LIMIT_MS 5000
#define ANSWER "pg_haops: " /* how a member's answer begins, in all languages */

static ProcessUtility_hook_type prev_process_utility_hook = NULL;

/* ---- Of a member in recovery ---- */

/* What recovery needs: it changes the mode of the directory, and makes one in it. NULL = nothing is wrong. */
static const char *
find_fault(const char *location)
{
	struct stat about;

	if (stat(location, &about) != 0)
		return strerror(errno);
	if (!S_ISDIR(about.st_mode))
		return strerror(ENOTDIR);
	if (geteuid() != 0 && about.st_uid != geteuid())
		return "the directory is not owned by the user that runs PostgreSQL";
	return access(location, W_OK | X_OK) == 0 ? NULL : strerror(errno);
}

/* True for the members' role, which asks nothing more. Whoever else tries it here gets PostgreSQL's own error. */
static bool
answer(const char *location)
{
	const char *fault;

	if (!ha_login_is_role(GetUserNameFromId(GetUserId(), false)))
		return false;
	fault = find_fault(location);
	if (fault != NULL)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE), errmsg_internal(ANSWER "%s", fault)));
	return true;
}

/* ---- Of the leader ---- */

static void
ask_member(const HaMember *member, const char *location)
{
	HaSql statement = HA_SQL("CREATE TABLESPACE pg_haops LOCATION $1", location);
	HaFault why;
	const char *fault;

	if (ha_monitor_ask(member, HA_LOGIN_DATABASE, statement, ASK_LIMIT_MS, &why) != NULL)
		return;
	fault = strstr(why.text, ANSWER);
	if (fault == NULL)
		ereport(WARNING,
				(errmsg("could not ask member \"%s\" to check directory \"%s\": %s", member->name, location, why.text),
				 errhint("Make sure that the directory exists on that member, or its server will stop.")));
	else
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("member \"%s\" cannot use the directory \"%s\": %s", member->name, location,
						fault + strlen(ANSWER)),
				 errdetail("That member's server would stop when it replays this statement, and again at each "
						   "start."),
				 errhint("Create the directory on all members, owned by the account that runs PostgreSQL.")));
}

static void
ask_members(const char *location)
{
	HaStatus *status = palloc(sizeof(*status));

	if (!ha_shmem_status(status))
		return;
	for (uint32 i = 0; i < status->config.member_count; i++)
	{
		const HaMember *member = &status->config.member[i];

		if (member->id != status->id && (member->flags & HA_MEMBER_DATA) != 0)
			ask_member(member, location);
	}
	pfree(status);
}

/* ---- The hook ---- */

static void
pass_on(PlannedStmt *pstmt, const char *query, bool read_only_tree, ProcessUtilityContext context, ParamListInfo params,
		QueryEnvironment *environment, DestReceiver *dest, QueryCompletion *completion)
{
	if (prev_process_utility_hook)
		prev_process_utility_hook(pstmt, query, read_only_tree, context, params, environment, dest, completion);
	else
		standard_ProcessUtility(pstmt, query, read_only_tree, context, params, environment, dest, completion);
}

static void
process_utility(PlannedStmt *pstmt, const char *query, bool read_only_tree, ProcessUtilityContext context,
				ParamListInfo params, QueryEnvironment *environment, DestReceiver *dest, QueryCompletion *completion)
{
	const CreateTableSpaceStmt *statement = (const CreateTableSpaceStmt *) pstmt->utilityStmt;

	/* An empty location is a directory in the data directory, which PostgreSQL makes itself. */
	if (IsA(statement, CreateTableSpaceStmt) && ha_shmem != NULL && is_absolute_path(statement->location))
	{
		if (!RecoveryInProgress())
		{
			if (superuser())
				ask_members(statement->location);
		}
		else if (answer(statement->location))
			return;
	}
	if (!IsA(statement, DropTableSpaceStmt) || ha_shmem == NULL || XactReadOnly)
	{
		pass_on(pstmt, query, read_only_tree, context, params, environment, dest, completion);
		return;
	}
	ha_volumes_begin_drop();
	PG_ENSURE_ERROR_CLEANUP(ha_volumes_end_drop, (Datum) 0);
	{
		pass_on(pstmt, query, read_only_tree, context, params, environment, dest, completion);
	}
	PG_END_ENSURE_ERROR_CLEANUP(ha_volumes_end_drop, (Datum) 0);
	ha_volumes_end_drop(0, (Datum) 0);
}

void
ha_tablespace_install(void)
{
	HA_HOOK_INSTALL(ProcessUtility_hook, process_utility, prev_process_utility_hook);
}
