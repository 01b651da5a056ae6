/*
 * sessions.h: samples the active sessions.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_SESSIONS_H
#define HA_INSPECT_SERVER_HISTORY_SESSIONS_H

#include "runtime/server/compat.h"

#include "activity/pure/kind.h"

/* The processes at one moment; valid until the transaction ends. */
typedef struct HaBackends
{
	int count;
	const PgBackendStatus **status; /* by pid */
	bool any_blocked;
} HaBackends;

/* Records rows of load and sessions, for a sample that stands for so many seconds. In a transaction. */
extern HaBackends ha_recorder_sessions(int64 now_ms, int seconds);

/* A row of load for one second: the last one that was recorded, or a new one while nothing is recorded. */
extern const HaActivityRow *ha_sessions_load(int64 now_ms);

/* NULL = there is none. */
extern const PgBackendStatus *ha_backends_find(const HaBackends *backends, int pid);

/* Its application_name, or else what kind of process it is unless it serves a client. */
extern const char *ha_backend_application(const PgBackendStatus *status);

/* Is it a worker of pg_haops, or a session of its program or of another member? */
extern bool ha_backend_is_ours(const PgBackendStatus *status);
extern bool ha_session_is_ours(const char *application, Oid user);

/* Does a process with this wait event wait for another one to release something? */
extern bool ha_event_is_blocked(uint32 event);

#endif
