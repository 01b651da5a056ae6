/*
 * no_jit.c: see no_jit.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/no_jit.h"

#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "executor/executor.h"
#include "jit/jit.h"
#include "runtime/server/hook.h"
#include "utils/lsyscache.h"

static ExecutorStart_hook_type prev_executor_start_hook = NULL;

static bool
reads_our_view(const PlannedStmt *plan)
{
	Oid haops = get_namespace_oid("haops", true);
	Oid internal = get_namespace_oid("haops_internal", true);

	for (int i = 0; OidIsValid(haops) && i < list_length(plan->relationOids); i++)
	{
		Oid relation = list_nth_oid(plan->relationOids, i);
		Oid schema = get_rel_namespace(relation);

		if ((schema == haops || schema == internal) && get_rel_relkind(relation) == RELKIND_VIEW)
			return true;
	}
	return false;
}

static void
executor_start(QueryDesc *query, int flags)
{
	if (query->plannedstmt->jitFlags != PGJIT_NONE && reads_our_view(query->plannedstmt))
		query->plannedstmt->jitFlags = PGJIT_NONE;
	(prev_executor_start_hook != NULL ? prev_executor_start_hook : standard_ExecutorStart)(query, flags);
}

void
ha_no_jit_install(void)
{
	HA_HOOK_INSTALL(ExecutorStart_hook, executor_start, prev_executor_start_hook);
}
