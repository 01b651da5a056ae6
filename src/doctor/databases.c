/*
 * databases.c: what doctor says about the extension in each database; see findings.h.
 */
#include <string.h>

#include "doctor/findings.h"
#include "operate/versions.h"
#include "pgtools/pgconn.h"
#include "pgtools/schema.h"

typedef struct Survey
{
	HaFindings *findings;
	const char *software;
} Survey;

static void
note_database(void *self, const HaDatabase *database, const char *version, const HaFault *fault)
{
	Survey *survey = self;

	if (fault == NULL && version[0] != '\0' && strcmp(version, survey->software) != 0 &&
		survey->findings->count < HA_FINDINGS_MAX / 2)
		ha_findings_add(survey->findings, HA_FINDING_WARN, "run pg_haops upgrade",
						"the extension in database %s has version %s, but the leader runs %s", database->label, version,
						survey->software);
}

/* The extension in pg_haops.database has all databases watched. */
static void
check_home(const HaReach *reach, const HaMember *leader, HaFindings *findings)
{
	char home[HA_DATABASE_NAME_SIZE];
	char version[HA_STATUS_SOFTWARE_SIZE];
	HaPgTarget target;

	if (!ha_pgconn_value(ha_databases_target(reach, leader, NULL, "pg_haops"), HA_SQL(HA_SCHEMA_HOME_SQL), home,
						 sizeof(home), HA_FAULT_IGNORED))
		return;
	target = ha_databases_target(reach, leader, home, "pg_haops doctor");
	ha_databases_clean(home);
	if (ha_pgconn_value(target, HA_SQL(HA_SCHEMA_VERSION_SQL), version, sizeof(version), HA_FAULT_IGNORED) &&
		version[0] == '\0')
		ha_findings_add(findings, HA_FINDING_WARN, "run CREATE EXTENSION pg_haops in that database",
						"alert rules do not run, because the extension is not installed in database %s", home);
}

void
ha_doctor_databases(HaReach *reach, const HaStatus *status, HaFindings *findings)
{
	const HaMember *leader = ha_config_member(&status->config, status->id);
	bool sound = status->role == HA_ROLE_LEADER;

	/* In an emergency nobody should wait for a login. */
	for (int i = 0; i < findings->count; i++)
		sound = sound && findings->finding[i].level != HA_FINDING_BAD;
	if (status->outdated_databases > 0)
		(void) ha_versions_visit_databases(reach, status, HA_EXTENSION_CHECK, note_database,
										   &(Survey){findings, status->software}, HA_FAULT_IGNORED);
	if (sound && leader != NULL)
		check_home(reach, leader, findings);
}
