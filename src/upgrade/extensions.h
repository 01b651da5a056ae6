/*
 * extensions.h: checks, updates or installs the extension in every database.
 *
 * In a cluster a worker of the leader does the work (operate/versions.h). A standalone server may not have loaded the
 * library, so there the program logs in to each database itself, and `leader` is ignored. A database that fails is
 * printed with its error, and does not keep the others from being visited.
 */
#ifndef HA_UPGRADE_EXTENSIONS_H
#define HA_UPGRADE_EXTENSIONS_H

#include "operate/versions.h"

/* This function fails if any database could not be updated. It changes nothing, and prints only those databases. */
[[nodiscard]] extern bool ha_extensions_check(HaReach *reach, const HaStatus *leader, HaFault *fault);

/*
 * This function also prints the databases that would be updated. A standalone server that still runs an old library
 * can only tell their versions, so its caller passes false as `can_check`.
 */
[[nodiscard]] extern bool ha_extensions_preview(HaReach *reach, const HaStatus *leader, bool can_check, HaFault *fault);

/* This function updates no database unless all have passed ha_extensions_check(). */
[[nodiscard]] extern bool ha_extensions_update(HaReach *reach, const HaStatus *leader, HaFault *fault);

/* This function creates or updates the extension, and leaves the output to the visitor. */
[[nodiscard]] extern bool
ha_extensions_install(HaReach *reach, const HaStatus *leader, HaDatabaseVisitor visit, void *self, HaFault *fault);

#endif
