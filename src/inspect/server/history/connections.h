/*
 * connections.h: records the client connections of each application, user and database.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_CONNECTIONS_H
#define HA_INSPECT_SERVER_HISTORY_CONNECTIONS_H

#include "inspect/server/history/sessions.h"

/* Counts a sample that stands for so many seconds. Needs no transaction. */
extern void ha_connections_sample(const HaBackends *backends, int seconds);

/* Passes the counts since the last call to the writer. In a transaction. */
extern void ha_connections_record(void);

#endif
