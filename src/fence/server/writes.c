/*
 * writes.c: see writes.h.
 */
#include "runtime/server/compat.h"

#include "fence/server/writes.h"

#include "catalog/objectaccess.h"
#include "catalog/pg_proc.h"
#include "executor/executor.h"
#include "fence/server/sessions.h"
#include "runtime/server/hook.h"
#include "tcop/utility.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"

HaReliance ha_writes_reliance = HA_RELIES_NOT;

static object_access_hook_type prev_object_access_hook = NULL;
static ExecutorFinish_hook_type prev_executor_finish_hook = NULL;

void
ha_writes_rely(HaReliance reliance)
{
	if (reliance > ha_writes_reliance)
		ha_writes_reliance = reliance;
}

bool
ha_writes_at_once(const Node *statement)
{
	switch (nodeTag(statement))
	{
		case T_CreatedbStmt:
		case T_DropdbStmt:
		case T_AlterDatabaseStmt: /* SET TABLESPACE */
		case T_CreateTableSpaceStmt:
		case T_DropTableSpaceStmt:
		case T_CreateSubscriptionStmt:
		case T_AlterSubscriptionStmt:
		case T_DropSubscriptionStmt:
			return true;
		default:
			return false;
	}
}

/* ALTER SYSTEM changes this server only, and has to work on one without the lease. */
void
ha_writes_look_at(Node *statement)
{
	if (IsA(statement, NotifyStmt))
		ha_writes_rely(HA_RELIES_ON_LEASE); /* it takes its transaction number after the check */
	else if (IsA(statement, CopyStmt) ?
				 ((CopyStmt *) statement)->is_from :
				 GetCommandLogLevel(statement) == LOGSTMT_DDL && !IsA(statement, AlterSystemStmt))
		ha_writes_rely(HA_RELIES_ON_COMMITS);
}

/* Called when an expression is prepared, whether or not the function is called then. */
static void
object_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	if (prev_object_access_hook)
		prev_object_access_hook(access, class_id, object_id, sub_id, arg);
	if (access == OAT_DROP)
		ha_sessions_see_drop();
	if (access != OAT_FUNCTION_EXECUTE || class_id != ProcedureRelationId)
		return;
	switch (object_id)
	{
		case F_NEXTVAL:
		case F_SETVAL_REGCLASS_INT8:
		case F_SETVAL_REGCLASS_INT8_BOOL:
		case HA_OID_LOGICAL_EMIT_MESSAGE_TEXT:
		case HA_OID_LOGICAL_EMIT_MESSAGE_BYTEA:
		case F_PG_CREATE_RESTORE_POINT:
		case F_PG_REPLICATION_ORIGIN_ADVANCE:
		case F_PG_REPLICATION_ORIGIN_XACT_SETUP:
			ha_writes_rely(HA_RELIES_ON_WAL);
			break;
		case F_PG_NOTIFY:
			ha_writes_rely(HA_RELIES_ON_LEASE);
			break;
		default:
			break;
	}
}

/* The partitions of an unlogged table may be logged. */
static bool
may_be_replicated(Relation relation)
{
	char kind = relation->rd_rel->relkind;

	return kind == RELKIND_PARTITIONED_TABLE ? !RelationUsesLocalBuffers(relation) :
											   kind != RELKIND_FOREIGN_TABLE && RelationIsPermanent(relation);
}

/* INSERT, UPDATE, DELETE and MERGE, also inside WITH. A plain EXPLAIN does not come here. */
static void
executor_finish(QueryDesc *query)
{
	ListCell *cell;

	foreach (cell, query->estate->es_opened_result_relations)
	{
		if (may_be_replicated(((ResultRelInfo *) lfirst(cell))->ri_RelationDesc))
			ha_writes_rely(HA_RELIES_ON_COMMITS);
	}
	if (prev_executor_finish_hook)
		prev_executor_finish_hook(query);
	else
		standard_ExecutorFinish(query);
}

void
ha_writes_install(void)
{
	HA_HOOK_INSTALL(object_access_hook, object_access, prev_object_access_hook);
	HA_HOOK_INSTALL(ExecutorFinish_hook, executor_finish, prev_executor_finish_hook);
}
