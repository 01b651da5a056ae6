/*
 * outside.c: see outside.h.
 */
#include "member/outside.h"

#include <limits.h>

#include "member/watermark.h"
#include "common/files.h"

/* A standby sets its state before it replays anything; a base backup has that of its source (StartupXLOG()). */
static bool
was_primary(const char *data, const HaControl *control)
{
	char label[PATH_MAX];

	return control->state != HA_CONTROL_FOLLOWING && control->state != HA_CONTROL_SHUT_DOWN_STANDBY &&
		ha_files_path(label, data, "backup_label") && !ha_files_exists(label);
}

/*
 * A timeline that the history does not name is found when it is compared with the leader's (S34). A later entry behind
 * its own one is made by a standby only. The member may have confirmed commits there while its control file still named
 * its own timeline; unless the watermark remembers that (S78), nothing else does.
 */
static bool
stood_by(const HaHard *hard, HaTli tli, HaWatermark watermark)
{
	const HaHistory *history = &hard->history;
	bool named = false;

	for (uint32_t i = 0; i < history->count; i++)
	{
		if (history->entry[i].tli == tli && history->entry[i].term == hard->led_term)
			return i + 1 < history->count && watermark.tli <= tli;
		named = named || history->entry[i].tli == tli;
	}
	return named;
}

bool
ha_outside_check(const char *data, const char *state, const HaControl *control, const HaHard *hard, HaFault *fault)
{
	HaTli tli = ha_pgdata_control_tli(control);

	return !was_primary(data, control) || !stood_by(hard, tli, ha_watermark_read(state)) ||
		ha_fault_lasting(fault, NULL,
						 "the data directory has run as a primary on timeline %u, although the cluster knows this "
						 "member as a standby",
						 (unsigned) tli);
}
