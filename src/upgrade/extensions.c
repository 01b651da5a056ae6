/*
 * extensions.c: see extensions.h.
 */
#include "upgrade/extensions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/process.h"
#include "pgtools/schema.h"
#include "upgrade/removed_names.h"
#include "upgrade/version_order.h"

#define VERSION_SQL \
	"SET exit_on_error = off; SET lock_timeout = '10s'; SET client_min_messages = warning; " HA_SCHEMA_VERSION_SQL

/* The update script refuses what it cannot keep, so trying it finds every obstacle. */
#define TRIAL_SQL "BEGIN; SET LOCAL " HA_SCHEMA_TRIAL " = on; " HA_SCHEMA_UPDATE_SQL "; ROLLBACK"

/* A pass visits each database once. */
typedef struct Pass
{
	HaExtensionAction action;
	const char *sql; /* A standalone server runs this where the action is due. With NULL it only tells the versions. */
	bool is_quiet;	 /* Another pass follows, which names the skipped databases. */
	HaDatabaseVisitor visit;
	void *self;
} Pass;

typedef struct Tally
{
	const char *verb; /* An outdated database is printed with this verb, or with NULL not at all. */
	int failures;
} Tally;

static bool
is_outdated(const char *version)
{
	return version[0] != '\0' && ha_version_is_older(version, HA_VERSION);
}

/* ---- A standalone server ---- */

static void
report_warning(void *label, const char *text)
{
	HaPath lines = ha_path("%s", text);

	for (char *rest = lines.text, *line; (line = strsep(&rest, "\n")) != NULL && line[0] != '\0';)
	{
		ha_fault_clean(line);
		ha_command_say("database %s: %s", (const char *) label, line);
	}
}

static void
visit_database(const HaReach *reach, const Pass *pass, HaDatabase *database)
{
	const char *application = "pg_haops upgrade";
	char version[HA_STATUS_SOFTWARE_SIZE];
	HaFault why = {.text = ""};
	PGconn *conn;
	bool ok;

	if (pass->action == HA_EXTENSION_INSTALL)
		application = "pg_haops install-extension";
	conn = ha_pgconn_open(ha_databases_target(reach, NULL, database->name, application), &why);
	if (pass->action != HA_EXTENSION_TRY)
		ha_pgconn_tell_notices(conn, (HaTeller){report_warning, database->label});
	ok = ha_pgconn_value(ha_pgconn_session(conn, reach->limit_us), HA_SQL(VERSION_SQL), version, sizeof(version), &why);
	if (ok && pass->sql != NULL && (pass->action == HA_EXTENSION_INSTALL || is_outdated(version)))
		ok = ha_pgconn_value(ha_pgconn_session(conn, HA_SCHEMA_UPDATE_LIMIT_MS * HA_US_PER_MS), HA_SQL(pass->sql), NULL,
							 0, &why);
	ha_pgconn_close(conn);
	if (ok)
		pass->visit(pass->self, database, version, NULL);
	else
		pass->visit(pass->self, database, NULL, &why);
}

[[nodiscard]] static bool
visit_standalone(const HaReach *reach, const Pass *pass, HaFault *fault)
{
	HaDatabase *databases = ha_databases_list(reach, NULL, fault);

	if (databases == NULL)
		return false;
	for (HaDatabase *database = databases; database->oid != 0 && !ha_process_interrupted(); database++)
	{
		if (!ha_versions_action_applies(pass->action, database))
			continue;
		if (database->allows_connections)
			visit_database(reach, pass, database);
		else if (!pass->is_quiet)
			ha_command_say("database %s: skipped, because it does not accept connections", database->label);
	}
	free(databases);
	if (ha_process_interrupted())
		return ha_fault(fault, NULL, "interrupted");
	return true;
}

/* ---- Any server ---- */

[[nodiscard]] static bool
run_pass(HaReach *reach, const HaStatus *leader, const Pass *pass, HaFault *fault)
{
	if (reach->is_standalone)
		return visit_standalone(reach, pass, fault);
	return ha_versions_visit_databases(reach, leader, pass->action, pass->visit, pass->self, fault);
}

static void
report_database(void *self, const HaDatabase *database, const char *version, const HaFault *fault)
{
	Tally *tally = self;

	if (fault != NULL)
	{
		tally->failures++;
		ha_command_say("database %s: %s", database->label, fault->text);
		if (fault->hint[0] != '\0')
			ha_command_say("database %s: hint: %s", database->label, fault->hint);
	}
	else if (tally->verb != NULL && is_outdated(version))
		printf("database %s: the extension %s updated from %s to " HA_VERSION "\n", database->label, tally->verb,
			   version);
}

[[nodiscard]] static bool
check_all(HaReach *reach, const HaStatus *leader, const char *sql, const char *verb, HaFault *fault)
{
	Tally tally = {.verb = verb};
	Pass pass = {HA_EXTENSION_TRY, sql, .is_quiet = verb == NULL, report_database, &tally};

	if (!ha_removed_names_check(reach, leader, sql == NULL, fault) || !run_pass(reach, leader, &pass, fault))
		return false;
	if (tally.failures > 0)
		return ha_fault(fault, "fix the cause shown above, then run this again",
						"databases that failed the check: %d; no database was changed", tally.failures);
	return true;
}

bool
ha_extensions_check(HaReach *reach, const HaStatus *leader, HaFault *fault)
{
	return check_all(reach, leader, TRIAL_SQL, NULL, fault);
}

bool
ha_extensions_preview(HaReach *reach, const HaStatus *leader, bool can_check, HaFault *fault)
{
	const char *sql = NULL;

	if (can_check)
		sql = TRIAL_SQL;
	return check_all(reach, leader, sql, "would be", fault);
}

bool
ha_extensions_update(HaReach *reach, const HaStatus *leader, HaFault *fault)
{
	Tally tally = {.verb = "was"};
	Pass pass = {HA_EXTENSION_UPDATE, HA_SCHEMA_UPDATE_SQL, .visit = report_database, .self = &tally};

	if (!ha_extensions_check(reach, leader, fault) || !run_pass(reach, leader, &pass, fault))
		return false;
	if (tally.failures > 0)
		return ha_fault(fault, "fix the cause shown above, then run this again", "databases not updated: %d",
						tally.failures);
	return true;
}

bool
ha_extensions_install(HaReach *reach, const HaStatus *leader, HaDatabaseVisitor visit, void *self, HaFault *fault)
{
	Pass pass = {HA_EXTENSION_INSTALL, HA_SCHEMA_INSTALL_SQL, .visit = visit, .self = self};

	return run_pass(reach, leader, &pass, fault);
}
