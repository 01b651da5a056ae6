/*
 * worker_repair.c: the worker that carries out one repair.
 *
 * It outlives the session that asked for it, so a closed terminal or a phone that sleeps interrupts nothing. It plans
 * the repair again, and acts only if that is the plan which was confirmed. The statements run one by one, as from a
 * client and under the lock guard. The outcome goes to shared memory, and into an event.
 */
#include "runtime/server/workers.h"

#include <signal.h>

#include "access/xact.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_class.h"
#include "migration/server/lock_guard.h"
#include "repair/server/plan.h"
#include "repair/server/repack.h"
#include "runtime/server/encoding.h"
#include "runtime/server/hook.h"
#include "storage/ipc.h"
#include "tcop/pquery.h"
#include "tcop/tcopprot.h"
#include "tcop/utility.h"
#include "utils/backend_status.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

/* An index is built concurrently only after all older transactions have ended. */
#define LOCK_TIMEOUT "30min"

static int place;
static HaRepair repair;
static const char *subject = "-";
static Oid last_created;
static object_access_hook_type prev_object_access;

/* ---- Statements ---- */

/* A statement may commit, after which an event trigger can only get its snapshot from a portal. */
static void
run_statement(const char *text)
{
	QueryCompletion completion;
	RawStmt *parsed;
	Portal portal;
	List *plans;

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	MemoryContextSwitchTo(TopMemoryContext);
	parsed = linitial_node(RawStmt, pg_parse_query(text));
	PushActiveSnapshot(GetTransactionSnapshot());
	plans = pg_plan_queries(pg_analyze_and_rewrite_fixedparams(parsed, text, NULL, 0, NULL), text, 0, NULL);
	PopActiveSnapshot();
	portal = CreateNewPortal();
	PortalDefineQuery(portal, NULL, text, CreateCommandTag(parsed->stmt), plans, NULL);
	PortalStart(portal, NULL, 0, InvalidSnapshot);
	(void) ha_portal_run(portal, &completion);
	PortalDrop(portal, false);

	/* A query has a row for each session or slot that it has acted on. */
	if (IsA(parsed->stmt, SelectStmt) && completion.nprocessed == 0)
		ha_repair_raise_obsolete();
	CommitTransactionCommand();
}

/* ---- Steps ---- */

static void
on_object_access(ObjectAccessType access, Oid catalog, Oid object, int part, void *argument)
{
	if (prev_object_access != NULL)
		prev_object_access(access, catalog, object, part, argument);
	if (access == OAT_POST_CREATE && catalog == RelationRelationId && part == 0)
		last_created = object;
}

/* A concurrent build that fails leaves its index behind, where it would slow down every write. */
static void
drop_unfinished_index(void)
{
	char *statement = NULL;

	StartTransactionCommand();
	MemoryContextSwitchTo(TopMemoryContext);
	if (get_rel_relkind(last_created) == RELKIND_INDEX && !get_index_isvalid(last_created))
		statement = psprintf("DROP INDEX CONCURRENTLY %s",
							 DatumGetCString(DirectFunctionCall1(regclassout, ObjectIdGetDatum(last_created))));
	CommitTransactionCommand();
	if (statement != NULL)
		run_statement(statement);
}

/* This function is for PG_CATCH. */
static void
keep_error(void)
{
	const char *preferred;
	const char *message;
	ErrorData *error;

	MemoryContextSwitchTo(TopMemoryContext);
	EmitErrorReport();
	error = CopyErrorData();
	FlushErrorState();
	AbortOutOfAnyTransaction();
	if (repair.error[0] != '\0')
		return;
	StartTransactionCommand();
	message = error->message;
	preferred = ha_lock_guard_preferred();
	if (preferred != NULL && error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		message = psprintf("it gave way to %s, which needs the table; run it again afterwards", preferred);
	strlcpy(repair.error, ha_encoding_to_utf8(message, MyDatabaseId), sizeof(repair.error));
	CommitTransactionCommand();
}

static void
run_step(const HaRepairStep *step)
{
	PG_TRY();
	{
		if (ha_repair_kind(repair.label) == HA_REPAIR_BLOAT && !HA_HAS_REPACK)
			ha_repack(step->table);
		else
			run_statement(step->statement);
	}
	PG_CATCH();
	{
		keep_error();
	}
	PG_END_TRY();
	if (repair.error[0] != '\0')
		drop_unfinished_index();
}

static void
run_repair(void)
{
	HaRepairPlan plan = ha_repair_plan(repair.label);

	if (strcmp(plan.id, repair.plan_id) != 0)
		ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("the repair has changed since it was shown, so nothing was done"));
	subject = plan.subject[HA_LANGUAGE_EN];
	repair.steps = plan.count;
	HA_HOOK_INSTALL(object_access_hook, on_object_access, prev_object_access);
	SetConfigOption("lock_timeout", LOCK_TIMEOUT, PGC_SUSET, PGC_S_SESSION);
	SetConfigOption(HA_LOCK_GUARD_SETTING, "on", PGC_SUSET, PGC_S_SESSION);
	while (repair.step < plan.count && repair.error[0] == '\0')
	{
		repair.step++;
		ha_repairs_write(place, &repair);
		pgstat_report_activity(STATE_RUNNING, plan.step[repair.step - 1].statement);
		run_step(&plan.step[repair.step - 1]);
	}
	if (repair.error[0] == '\0')
		repair.state = HA_REPAIR_DONE;
}

/* ---- The process ---- */

/* This also runs when the server stops, or is no longer the leader. */
static void
tell_outcome(int code, Datum argument)
{
	HaRepairKind kind = ha_repair_kind(repair.label);

	if (repair.state != HA_REPAIR_DONE)
	{
		repair.state = HA_REPAIR_FAILED;
		if (repair.error[0] == '\0')
			strlcpy(repair.error, "its background worker was terminated", sizeof(repair.error));
	}
	repair.ended_at = GetCurrentTimestamp();
	if (repair.state == HA_REPAIR_DONE)
		(void) ha_shmem_say(
			HA_EVENT(HA_EV_REPAIRED, HA_ARG_INT(repair.number), ha_repair_words(kind)->name, repair.actor, subject));
	else if (repair.step > 0)
		(void) ha_shmem_say(HA_EVENT(HA_EV_REPAIR_FAILED, HA_ARG_INT(repair.number), ha_repair_words(kind)->name,
									 repair.actor, repair.error));
	ha_repairs_write(place, &repair);
}

void
ha_worker_repair_main(Datum arg)
{
	place = DatumGetInt32(arg);
	repair = ha_repairs_read(place);
	if (repair.state != HA_REPAIR_RUNNING || repair.pid != 0)
		return;
	repair.pid = MyProcPid;
	on_shmem_exit(tell_outcome, 0);
	ha_repairs_write(place, &repair);
	ha_lock_guard_join_repair(MyProcPid);
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	ha_workers_visit(repair.database, "1s", 0);
	ha_workers_begin_session("pg_haops fix");
	MemoryContextSwitchTo(TopMemoryContext);
	PG_TRY();
	{
		run_repair();
	}
	PG_CATCH();
	{
		keep_error();
	}
	PG_END_TRY();
}
