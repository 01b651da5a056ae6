/*
 * hook_status.c: the SQL function that shows a failing hook to its alert rule.
 */
#include "runtime/server/compat.h"

#include "cluster/server/shmem.h"
#include "fmgr.h"
#include "utils/builtins.h"

PG_FUNCTION_INFO_V1(ha_api_failing_hook);

Datum
ha_api_failing_hook(PG_FUNCTION_ARGS)
{
	uint32 failing = ha_cluster_shmem != NULL ? pg_atomic_read_u32(&ha_cluster_shmem->failing_hooks) : 0;

	for (HaHook hook = 0; hook < HA_HOOK_COUNT; hook++)
	{
		if (failing & HA_HOOK_BIT(hook))
			PG_RETURN_TEXT_P(cstring_to_text(ha_hook_name(hook)));
	}
	PG_RETURN_NULL();
}
