/*
 * outside.c: see outside.h.
 */
#include "drive/outside.h"

#include <limits.h>

#include "io/files.h"

/* A standby sets its state before it replays anything; a base backup has that of its source (StartupXLOG()). */
static bool
was_primary(const char *data, const HaControl *control)
{
	char label[PATH_MAX];

	return control->state != HA_CONTROL_FOLLOWING && control->state != HA_CONTROL_SHUT_DOWN_STANDBY &&
		ha_files_path(label, data, "backup_label") && !ha_files_exists(label);
}

/* A timeline that the history does not name is found when it is compared with the leader's (S34). */
static bool
is_of_another(const HaHard *hard, HaTli tli)
{
	bool named = false;

	for (uint32_t i = 0; i < hard->history.count; i++)
	{
		if (hard->history.entry[i].tli == tli && hard->history.entry[i].term == hard->led_term)
			return false;
		named = named || hard->history.entry[i].tli == tli;
	}
	return named;
}

bool
ha_outside_check(const char *data, const HaControl *control, const HaHard *hard, HaFault *fault)
{
	HaTli tli = ha_pgdata_control_tli(control);

	return !was_primary(data, control) || !is_of_another(hard, tli) ||
		ha_fault_lasting(fault, NULL,
						 "its data has run as a primary on timeline %u, where the cluster knows it as a standby",
						 (unsigned) tli);
}
