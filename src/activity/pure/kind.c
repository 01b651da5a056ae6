/*
 * kind.c: see kind.h.
 */
#include "activity/pure/kind.h"

#include <string.h>

const HaActivityLayout ha_activity_layout[HA_ACTIVITY_KINDS] = {
	[HA_ACTIVITY_LOAD] = {"load", "+++++++++>>>>+", HA_HOUR_MS, HA_LABEL_MEMBER + 1, 0, true},
	[HA_ACTIVITY_SESSIONS] = {"sessions", "+>", HA_HOUR_MS, HA_SESSION_DATABASE_OID + 1, HA_SESSION_DATABASE_OID, false,
							  true, HA_SESSION_SECONDS},
	[HA_ACTIVITY_STATEMENTS] = {"statements", "++++++++>", HA_HOUR_MS, HA_STATEMENT_DATABASE_OID + 1,
								HA_STATEMENT_DATABASE_OID, true, true, HA_STATEMENT_TOTAL_NS},
	[HA_ACTIVITY_LOCKS] = {"locks", "<>>++>>", HA_HOUR_MS, HA_LOCK_DATABASE_OID + 1, HA_LOCK_DATABASE_OID, false},
	[HA_ACTIVITY_DATABASES] = {"databases", "++++++++", HA_HOUR_MS, HA_LABEL_DATABASE + 1, 0, true},
	[HA_ACTIVITY_TEXTS] = {"texts", ">>", HA_DAY_MS, 1, 0, false},
	[HA_ACTIVITY_ERRORS] = {"errors", "+<>>+", HA_HOUR_MS, HA_ERROR_OTHER_ID + 1, HA_ERROR_DATABASE_OID, false, true,
							HA_ERROR_COUNT},
	[HA_ACTIVITY_DDL] = {"ddl", "+<>", HA_DAY_MS, HA_DDL_TABLE_OIDS + 1, HA_ERROR_DATABASE_OID, false, true,
						 HA_ERROR_COUNT},
	[HA_ACTIVITY_PLANS] = {"plans", ">>>>>>", HA_DAY_MS, HA_PLAN_TABLE_OIDS + 1, HA_PLAN_DATABASE_OID, false, true,
						   HA_PLAN_AT_MS},
	[HA_ACTIVITY_CONNECTIONS] = {"connections", "+>++", HA_HOUR_MS, HA_CONNECTION_DATABASE_OID + 1,
								 HA_CONNECTION_DATABASE_OID, false},
	[HA_ACTIVITY_TABLES] = {"tables", "<=>=", HA_HOUR_MS, HA_TABLE_DATABASE_OID + 1, HA_TABLE_DATABASE_OID, false},
	[HA_ACTIVITY_LISTS] = {"lists", "", HA_HOUR_MS, HA_ACTIVITY_LABELS_MAX, 0, false},
	[HA_ACTIVITY_RUNS] = {"runs", ">>>>>>>>>>>>>>", HA_DAY_MS, HA_RUN_REPAIR + 1, HA_RUN_DATABASE_OID, false, true,
						  HA_RUN_AT_MS},
	[HA_ACTIVITY_MACHINE] = {"machine", "++++++++++", HA_HOUR_MS, HA_MACHINE_OVERFLOWED + 1, 0, false},
};

HaActivityKind
ha_activity_kind(const char *name)
{
	HaActivityKind kind = 0;

	while (kind < HA_ACTIVITY_KINDS && strcmp(ha_activity_layout[kind].name, name) != 0)
		kind++;
	return kind;
}

bool
ha_activity_has_oid(const char *oids, unsigned long wanted)
{
	while (*oids != '\0')
	{
		unsigned long oid = 0;

		for (; *oids != ' ' && *oids != '\0'; oids++)
			oid = 10 * oid + (unsigned long) (*oids - '0');
		if (oid == wanted && oid != 0)
			return true;
		if (*oids == ' ')
			oids++;
	}
	return false;
}
