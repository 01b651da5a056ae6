/*
 * archived_timelines.h: finds the timeline numbers that others have taken in the archive.
 *
 * A restored copy that archives leaves its history file there. A leader with the same number could archive nothing
 * more, or would overwrite that file. PostgreSQL asks restore_command during a promotion, which would delay a failover
 * and hang with the archive. So a standby asks in the background, and an election goes by the last answer (R17).
 */
#ifndef HA_CLUSTER_SERVER_ARCHIVED_TIMELINES_H
#define HA_CLUSTER_SERVER_ARCHIVED_TIMELINES_H

#include <stdbool.h>

/* Every turn of the maintenance worker; never waits. True while the command has just been started. */
extern bool ha_archived_timelines_look(void);

#endif
