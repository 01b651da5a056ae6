/*
 * software.h: puts the installed version of pg_haops into use.
 *
 * In a cluster, the nodes that run an older library are restarted, and then the extension is updated in each database
 * (extensions.h). A standalone server is never restarted. Nothing is stored, so a second run does what is left.
 */
#ifndef HA_UPGRADE_SOFTWARE_H
#define HA_UPGRADE_SOFTWARE_H

#include "operate/reach.h"

typedef struct HaUpgrade
{
	HaReach *reach;
	bool dry_run; /* The functions only check, and print what they would do. */
	HaUs wait_us; /* A member may take so long to come back. */
} HaUpgrade;

[[nodiscard]] extern bool ha_upgrade_cluster(const HaUpgrade *upgrade, HaFault *fault);

[[nodiscard]] extern bool ha_upgrade_standalone(const HaUpgrade *upgrade, HaFault *fault);

/* This function renews the files of the stopped member at reach->places (legacy_files.h). It needs no contact. */
[[nodiscard]] extern bool ha_upgrade_files(const HaUpgrade *upgrade, HaFault *fault);

#endif
