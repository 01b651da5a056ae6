/*
 * schema.h: how a worker, or a member that asks another one, enters the extension's schemas.
 *
 * After DROP EXTENSION, whoever may create schemas in the database can create new ones of the same names, and their
 * functions would run with the rights of whoever uses them. Therefore HA_SCHEMA_ENTER comes first in the transaction.
 * It raises an error unless the schemas belong to the extension and all of it to a superuser, and its lock makes DROP
 * EXTENSION (on a standby, its replay) wait until the transaction ends.
 */
#ifndef HA_PGTOOLS_SCHEMA_H
#define HA_PGTOOLS_SCHEMA_H

#include <stdbool.h>
#include <string.h>

/* The library and the program serve the catalogs of this version and of the last release. */
#define HA_SCHEMA_TOO_OLD "extension pg_haops is outdated: run pg_haops upgrade"
#define HA_SCHEMA_IS_TOO_OLD_SQL \
	"SELECT string_to_array(extversion, '.')::integer[] < string_to_array('" HA_LAST_VERSION "', '.')::integer[]" \
	" FROM pg_extension WHERE extname = 'pg_haops'"

/* The search_path is pg_catalog, pg_temp. */
#define HA_SCHEMA_ENTER \
	"DO $$ BEGIN" \
	" IF (" HA_SCHEMA_IS_TOO_OLD_SQL ") THEN RAISE '" HA_SCHEMA_TOO_OLD "'; END IF;" \
	" LOCK TABLE haops_internal.statement_run IN ACCESS SHARE MODE;" \
	" PERFORM FROM pg_extension e JOIN pg_roles o ON o.oid = e.extowner AND o.rolsuper" \
	" JOIN pg_namespace n ON n.nspname IN ('haops', 'haops_internal') AND n.nspowner = e.extowner" \
	" JOIN pg_depend d ON d.classid = 'pg_namespace'::regclass AND d.objid = n.oid AND d.deptype = 'e'" \
	" AND d.refclassid = 'pg_extension'::regclass AND d.refobjid = e.oid" \
	" WHERE e.extname = 'pg_haops' HAVING count(*) = 2;" \
	" IF NOT FOUND THEN RAISE EXCEPTION 'schema haops does not belong to the extension pg_haops'; END IF;" \
	" END $$"

/*
 * As the members' role: DO LANGUAGE (one of these four) 'OID of a database' (upgrade/server/extension_update.h). The
 * setting then has the extension's former version, and a line for each warning.
 */
#define HA_SCHEMA_CHECK "pg_haops_check_extension"
#define HA_SCHEMA_TRY "pg_haops_try_extension"
#define HA_SCHEMA_UPDATE "pg_haops_update_extension"
#define HA_SCHEMA_INSTALL "pg_haops_install_extension"
#define HA_SCHEMA_RESULT "haops_update.result"
#define HA_SCHEMA_RESULT_SIZE 65536
#define HA_SCHEMA_UPDATE_LIMIT_MS 600000

/* With this setting on, the update script leaves out what a rollback would not undo. */
#define HA_SCHEMA_TRIAL "haops_update.trial"

#define HA_SCHEMA_HOME_SQL "SELECT coalesce(current_setting('pg_haops.database', true), current_database())"
#define HA_SCHEMA_VERSION_SQL "SELECT extversion FROM pg_extension WHERE extname = 'pg_haops'"
#define HA_SCHEMA_UPDATE_SQL "ALTER EXTENSION pg_haops UPDATE TO '" HA_VERSION "'"

/* For a superuser. A database without the schema public still gets pg_haops. */
#define HA_SCHEMA_INSTALL_SQL \
	"CREATE EXTENSION IF NOT EXISTS pg_haops; ALTER EXTENSION pg_haops UPDATE;" \
	" DO $$ BEGIN IF EXISTS (SELECT FROM pg_settings WHERE name = 'pg_stat_statements.max') THEN" \
	" CREATE EXTENSION IF NOT EXISTS pg_stat_statements SCHEMA public; END IF;" \
	" EXCEPTION WHEN OTHERS THEN RAISE WARNING 'could not create the extension pg_stat_statements: %', SQLERRM; END $$"

/* True when the query names an object in one of them. The settings pg_haops.* need no extension. */
static inline bool
ha_schema_is_used(const char *query)
{
	for (const char *at = query; (at = strstr(at, "haops.")) != NULL; at++)
	{
		if (at - query < 3 || strncmp(at - 3, "pg_", 3) != 0)
			return true;
	}
	return strstr(query, "haops_internal.") != NULL;
}

#endif
