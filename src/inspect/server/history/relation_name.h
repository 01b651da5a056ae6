/*
 * relation_name.h: the name of a locked table in any database, which a job of the monitor looks up for the sampler.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_RELATION_NAME_H
#define HA_INSPECT_SERVER_HISTORY_RELATION_NAME_H

#include "runtime/server/compat.h"

/* Of the sampler, in a transaction. In UTF-8; empty if there is none, NULL until the answer has come. */
extern const char *ha_relation_name(Oid database, Oid relation);

/* What the sampler has learned of late, in this database's encoding; NULL if nothing, or without the right to it. */
extern char *ha_relation_name_if_known(Oid database, Oid relation);

#endif
