/*
 * reach.h: what a function can do beside returning its value, for those who run expressions of other roles.
 */
#ifndef HA_SERVER_REACH_H
#define HA_SERVER_REACH_H

#include "server/compat.h"

/* Is it written in a trusted language? Then it can only call others. */
extern bool ha_reach_is_trusted(Oid function);

/*
 * Does a call leave it compiled in the session? A procedural language looks up the types of its variables once, by the
 * search_path of that call, and no rollback undoes it (312_operators_rights.pl). Ours name their schema, and don't
 * count.
 */
extern bool ha_reach_stays(Oid function);

/*
 * May it run a query that is given as text, or act on the session: its settings, locks, connections of dblink? A
 * function says that it does not by PARALLEL SAFE. Those of pg_haops, and those in trusted languages, do not count.
 */
extern bool ha_reach_is_wide(Oid function);

/* Can it write, run a query, or touch the session? Those that are wide and volatile can, and table_to_xml()'s family.
 */
extern bool ha_reach_acts(Oid function);

/* Raises the error for a rule of another role that would call it in this session. */
extern void ha_reach_refuse(Oid function);

#endif
