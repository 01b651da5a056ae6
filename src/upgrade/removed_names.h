/*
 * removed_names.h: finds the user's views and rules that use a name which this version has removed.
 *
 * The update script refuses them too, but it needs the new library. This check only reads, so it works before any
 * server is restarted. removed_names.txt has the names, as the lines that test/surface.txt had in the last release.
 */
#ifndef HA_UPGRADE_REMOVED_NAMES_H
#define HA_UPGRADE_REMOVED_NAMES_H

#include "operate/databases.h"

/*
 * This function prints the objects in all databases that use such a name, and fails if there is one. PostgreSQL does
 * not record what the query of a rule uses, so it only warns of the rules that mention a name. A caller that will try
 * the update passes false as `all_rules`, and gets these warnings only for the rules that the update cannot judge.
 * A database that refuses the login is left to the update. `leader` is NULL for a standalone server.
 */
[[nodiscard]] extern bool
ha_removed_names_check(const HaReach *reach, const HaStatus *leader, bool all_rules, HaFault *fault);

#endif
