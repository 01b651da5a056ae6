/*
 * operator.c: see operator.h.
 */
#include "runtime/server/compat.h"

#include "repair/server/operator.h"

#include "libpq/libpq-be.h"
#include "pgtools/login.h"
#include "runtime/server/process_kind.h"
#include "runtime/server/shmem.h"
#include "utils/acl.h"
#include "utils/builtins.h"

bool
ha_operator_is_program(void)
{
	return superuser() ||
		(ha_process_has_connection() && MyProcPort->user_name != NULL && ha_login_is_role(MyProcPort->user_name));
}

const char *
ha_operator_require(const NullableDatum *actor)
{
	bool is_program = ha_operator_is_program();

	ha_shmem_require();
	if (!is_program && !has_privs_of_role(GetUserId(), get_role_oid("haops_operator", false)))
		ereport(ERROR, errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("only superusers and members of haops_operator can repair or silence an alert"));
	if (is_program && actor != NULL && !actor->isnull)
		return TextDatumGetCString(actor->value);
	return GetUserNameFromId(GetSessionUserId(), false);
}
