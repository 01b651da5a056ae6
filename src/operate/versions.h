/*
 * versions.h: which versions of pg_haops the members run, and which ones the databases have.
 */
#ifndef HA_OPERATE_VERSIONS_H
#define HA_OPERATE_VERSIONS_H

#include "operate/databases.h"

#define HA_VERSIONS_MIXED_HINT "install the newest version on all machines, then run pg_haops upgrade"

typedef struct HaVersions
{
	char of[HA_ID_MAX + 1][HA_STATUS_SOFTWARE_SIZE]; /* empty = the member has not answered */
	HaSet incompatible;								 /* members that have no peer protocol in common with us */
} HaVersions;

/* Asks the members in `which`, other than the one that has given this status. */
extern void ha_versions_ask(HaReach *reach, const HaStatus *status, HaSet which, HaUs limit_us, HaVersions *versions);

/* True if they differ; `text` is then like "n1 runs version 1.3, n2 runs version 1.4". */
extern bool ha_versions_are_mixed(const HaVersions *versions, const HaConfig *config, char *text, size_t size);

typedef enum HaExtensionAction
{
	HA_EXTENSION_CHECK,
	HA_EXTENSION_TRY, /* the update, and roll it back */
	HA_EXTENSION_UPDATE,
	HA_EXTENSION_INSTALL /* or update, in the databases that take connections */
} HaExtensionAction;

/* `version` is the extension's before the action, empty if there was none; NULL with `fault` if the action failed. */
typedef void (*HaDatabaseVisitor)(void *self, const HaDatabase *database, const char *version, const HaFault *fault);

/* This function is false for a database that the action leaves out, and says why if the user may not expect that. */
extern bool ha_versions_action_applies(HaExtensionAction action, const HaDatabase *database);

/* This function has the leader carry out the action in each database. It fails if they cannot be listed. */
extern bool ha_versions_visit_databases(HaReach *reach, const HaStatus *leader, HaExtensionAction action,
										HaDatabaseVisitor visit, void *self, HaFault *fault);

#endif
