/*
 * owners_code.c: see owners_code.h.
 */
#include "runtime/server/compat.h"

#include "repair/server/owners_code.h"

#include "access/htup_details.h"
#include "catalog/pg_proc.h"
#include "fmgr.h"
#include "runtime/server/hook.h"
#include "utils/regproc.h"
#include "utils/syscache.h"

static needs_fmgr_hook_type prev_needs_fmgr;
static fmgr_hook_type prev_fmgr;

static bool
is_owners_code(Oid function)
{
	HeapTuple tuple;
	Oid owner;

	if (function < FirstNormalObjectId)
		return false;
	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	if (!HeapTupleIsValid(tuple))
		return false;
	owner = ((Form_pg_proc) GETSTRUCT(tuple))->proowner;
	ReleaseSysCache(tuple);
	return !superuser_arg(owner);
}

/* Such a function is not inlined either. */
static bool
needs_hook(Oid function)
{
	return (prev_needs_fmgr != NULL && prev_needs_fmgr(function)) || is_owners_code(function);
}

static void
on_call(FmgrHookEventType event, FmgrInfo *info, Datum *argument)
{
	if (event == FHET_START && is_owners_code(info->fn_oid) && superuser())
		ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("a repair must not call function %s as a superuser, because another role owns it",
					   format_procedure_qualified(info->fn_oid)));
	if (prev_fmgr != NULL)
		prev_fmgr(event, info, argument);
}

void
ha_owners_code_refuse(void)
{
	HA_HOOK_INSTALL(needs_fmgr_hook, needs_hook, prev_needs_fmgr);
	HA_HOOK_INSTALL(fmgr_hook, on_call, prev_fmgr);
}
