/*
 * running.h: the sessions that run a statement or keep a transaction open, for the page.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_RUNNING_H
#define HA_INSPECT_SERVER_HISTORY_RUNNING_H

#include "runtime/server/compat.h"

#include "storage/lock.h"
#include "web/pure/sheet.h"

typedef enum HaRunningEnd
{
	HA_END_STATEMENT,
	HA_END_TRANSACTION
} HaRunningEnd;

/* The sampler calls this function for the rows of HA_SAMPLE_RUNNING. The oldest few of each database come first. */
extern void ha_running_sheet(HaSheet *sheet);

extern bool ha_running_waits_for_standbys(const PgBackendStatus *session);

/* These functions return cells for a session. The id is NULL if there is none. */
extern char *ha_running_command(const PgBackendStatus *session, HaRunningEnd end);
extern char *ha_running_command_for_lock(const PgBackendStatus *session, const LOCKTAG *advisory);
extern char *ha_running_query(const PgBackendStatus *session);
extern char *ha_running_statement_id(const PgBackendStatus *session);

#endif
