/*
 * reach.h: what a function can do beside returning its value, for those who run expressions of other roles.
 */
#ifndef HA_RUNTIME_SERVER_REACH_H
#define HA_RUNTIME_SERVER_REACH_H

#include "runtime/server/compat.h"

/* Is it written in a trusted language? Then it can only call others. */
extern bool ha_reach_is_trusted(Oid function);

/*
 * May it run a query that is given as text, or act on the session: its settings, locks, connections of dblink? A
 * function says that it does not by PARALLEL SAFE. Those of pg_haops, and those in trusted languages, do not count.
 */
extern bool ha_reach_is_wide(Oid function);

/* Can it write, run a query, or touch the session? Those that are wide and volatile can, and table_to_xml()'s family.
 */
extern bool ha_reach_acts(Oid function);

#endif
