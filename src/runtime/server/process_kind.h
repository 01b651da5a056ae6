/*
 * process_kind.h: tells whose process this is. Our hooks also run in the workers of other extensions.
 */
#ifndef HA_RUNTIME_SERVER_PROCESS_KIND_H
#define HA_RUNTIME_SERVER_PROCESS_KIND_H

#include "runtime/server/compat.h"

#include "postmaster/bgworker.h"

/*
 * True in a process that the postmaster started for a connection. MyProcPort alone does not say so, because some
 * workers give themselves an empty one, without a socket or a user.
 */
static inline bool
ha_process_has_connection(void)
{
	return MyProcPort != NULL && MyBgworkerEntry == NULL;
}

/* True in a background worker of another extension, or of PostgreSQL itself. */
static inline bool
ha_process_is_foreign_worker(void)
{
	return MyBgworkerEntry != NULL && strcmp(MyBgworkerEntry->bgw_library_name, "pg_haops") != 0;
}

#endif
