/*
 * report_scope.h: keeps other databases out of a report on one database.
 *
 * Such a report is handed to the people who own that database. While it is written, a setting of the session names the
 * database, and whatever reads statements or errors leaves out the rest. In SQL, haops_internal.is_reported() does so.
 */
#ifndef HA_RUNTIME_SERVER_REPORT_SCOPE_H
#define HA_RUNTIME_SERVER_REPORT_SCOPE_H

#include "runtime/server/compat.h"

#include "runtime/server/encoding.h"
#include "utils/guc.h"

/* Returns the name of that database in UTF-8, or NULL if all databases are wanted. */
static inline const char *
ha_report_scope(void)
{
	const char *database = GetConfigOption("haops_report.database", true, false);

	if (database == NULL || database[0] == '\0')
		return NULL;
	return ha_encoding_to_utf8(database, MyDatabaseId);
}

#endif
