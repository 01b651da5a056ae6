/*
 * hook_status.c: the SQL function that shows a failing hook to its alert rule.
 */
#include "runtime/server/compat.h"

#include "cluster/server/guc_hooks.h"
#include "fmgr.h"
#include "runtime/server/sql_function.h"
#include "utils/builtins.h"

HA_SQL_FUNCTION(ha_api_failing_hook);

Datum
ha_api_failing_hook(PG_FUNCTION_ARGS)
{
	const char *hook = ha_guc_hooks_failing();

	if (hook[0] != '\0')
		PG_RETURN_TEXT_P(cstring_to_text(hook));
	PG_RETURN_NULL();
}
