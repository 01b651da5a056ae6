/*
 * doctor_databases.c: what doctor says about the extension in each database; see findings.h.
 */
#include <string.h>

#include "cli/status/findings.h"
#include "cli/versions.h"
#include "common/path.h"
#include "common/pure/text.h"

#define NAMED_MAX 5

typedef struct Survey
{
	HaFindings *findings;
	const char *software;
	int unwatched;
	HaText names;
} Survey;

static void
note_database(void *self, const HaDatabase *database, const char *version, const HaFault *fault)
{
	Survey *survey = self;

	if (fault != NULL)
		return;
	if (version[0] == '\0')
	{
		if (database->allows_connections && !database->is_template && survey->unwatched++ < NAMED_MAX)
			ha_text_format(&survey->names, "%s%s", survey->unwatched > 1 ? ", " : "", database->label);
	}
	else if (strverscmp(version, survey->software) < 0 && survey->findings->count < HA_FINDINGS_MAX / 2)
		ha_findings_add(survey->findings, HA_FINDING_WARN, "run pg_haops upgrade",
						"the extension is outdated in database %s: it has version %s", database->label, version);
}

void
ha_doctor_databases(HaReach *reach, const HaStatus *status, HaFindings *findings)
{
	char names[NAMED_MAX * (HA_DATABASE_NAME_SIZE + 2)];
	Survey survey = {findings, status->software, 0, ha_text(names, sizeof(names))};
	bool outdated = status->outdated_databases > 0;
	bool sound = status->role == HA_ROLE_LEADER && strverscmp(status->software, "1.1") >= 0;

	/* In an emergency nobody should wait for a visit to each database. */
	for (int i = 0; i < findings->count; i++)
		sound = sound && findings->finding[i].level != HA_FINDING_BAD;
	if (!outdated && !sound)
		return;
	(void) ha_versions_visit_databases(reach, status, outdated ? HA_EXTENSION_CHECK : HA_EXTENSION_CHECK_WATCHED,
									   note_database, &survey, &(HaFault){0});
	if (survey.unwatched > 0)
		ha_findings_add(findings, HA_FINDING_WARN, "run pg_haops install-extension",
						"databases without the extension are not watched: %s%s", names,
						survey.unwatched > NAMED_MAX ? ha_path(" and %d more", survey.unwatched - NAMED_MAX).text : "");
}
