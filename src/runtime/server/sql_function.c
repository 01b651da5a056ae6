/*
 * sql_function.c: see sql_function.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/sql_function.h"

#include "miscadmin.h"
#include "runtime/server/catalog_version.h"

const Pg_finfo_record *
ha_sql_function_info(void)
{
	static const Pg_finfo_record version_1 = {.api_version = 1};

	/* CREATE FUNCTION asks too, and pg_upgrade must be able to carry an old catalog over. */
	if (!IsBinaryUpgrade)
		ha_catalog_refuse_too_old();
	return &version_1;
}
