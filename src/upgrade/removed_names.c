/*
 * removed_names.c: see removed_names.h.
 */
#include "upgrade/removed_names.h"

#include <stdlib.h>
#include <string.h>

#include "common/process.h"
#include "pgtools/schema.h"

/* A database in SQL_ASCII cannot convert its names. */
#define BEGIN_SQL \
	"SELECT set_config('client_encoding', CASE getdatabaseencoding() WHEN 'SQL_ASCII' THEN 'SQL_ASCII' ELSE 'UTF8'" \
	" END, false); BEGIN READ ONLY"

static const char removed_names[] = {
#embed "src/upgrade/removed_names.txt" suffix(, )
	'\0'};
static const char objects_sql[] = {
#embed "build/embedded/upgrade/scripts/removed_names.sql"
	, '\0'};
static const char rules_sql[] = {
#embed "build/embedded/upgrade/scripts/removed_names_rules.sql"
	, '\0'};

/* This function prints each row between the two texts, and returns their number. */
static int
print_findings(HaPgTarget session, const HaDatabase *database, HaSql sql, const char *before, const char *after)
{
	PGresult *result = ha_pgconn_query(session, sql, HA_FAULT_IGNORED);
	int count = PQntuples(result);

	for (int row = 0; row < count; row++)
	{
		HaPath finding = ha_path("%s", ha_pgconn_text(result, row, 0));

		ha_databases_clean(finding.text);
		ha_command_say("%sdatabase %s: %s%s", before, database->label, finding.text, after);
	}
	PQclear(result);
	return count;
}

static int
check_database(const HaReach *reach, const HaMember *member, const HaDatabase *database, bool all_rules)
{
	HaPgTarget login = ha_databases_target(reach, member, database->name, "pg_haops upgrade");
	PGconn *conn = ha_pgconn_open(login, HA_FAULT_IGNORED);
	HaPgTarget session = ha_pgconn_session(conn, reach->limit_us);
	char version[HA_STATUS_SOFTWARE_SIZE];
	int objects = 0;

	if (ha_pgconn_value(session, HA_SQL(BEGIN_SQL "; " HA_SCHEMA_VERSION_SQL), version, sizeof(version),
						HA_FAULT_IGNORED) &&
		version[0] != '\0' && strcmp(version, HA_VERSION) != 0)
	{
		objects = print_findings(session, database, HA_SQL(objects_sql, removed_names), "", "");
		if (ha_pgconn_value(session, HA_SQL(HA_SCHEMA_ENTER), NULL, 0, HA_FAULT_IGNORED))
			(void) print_findings(session, database, HA_SQL(rules_sql, removed_names, ha_pgconn_number(all_rules).text),
								  "warning: ", "; check whether it needs that name");
	}
	ha_pgconn_close(conn);
	return objects;
}

bool
ha_removed_names_check(const HaReach *reach, const HaStatus *leader, bool all_rules, HaFault *fault)
{
	const HaMember *member = NULL;
	HaDatabase *databases;
	int objects = 0;

	if (!reach->is_standalone)
		member = ha_config_member(&leader->config, leader->id);
	databases = ha_databases_list(reach, member, fault);
	if (databases == NULL)
		return false;
	for (const HaDatabase *database = databases; database->oid != 0 && !ha_process_interrupted(); database++)
	{
		if (database->allows_connections)
			objects += check_database(reach, member, database, all_rules);
	}
	free(databases);
	if (objects > 0)
		return ha_fault(fault, "change or drop them; see \"Removed names\" in docs/reference/upgrade.md",
						"objects that use names which pg_haops " HA_VERSION " does not have: %d; nothing was changed",
						objects);
	return true;
}
