/*
 * prewarm.h: a standby that can become the leader keeps the leader's blocks in its shared buffers.
 *
 * Replay fills them only with what the application writes. So once a minute the standby's monitor asks the leader how
 * many blocks it has read and written. If that has grown, a round begins: the monitor fetches the list of hot_blocks.h
 * part by part, and has jobs read the blocks that are missing here, at a limited rate.
 *
 * Each block that is read into the shared buffers makes all others there age. So while the standby has readers of its
 * own, the blocks go only into the kernel's page cache, which prefers pages that are in use to those read ahead.
 */
#ifndef HA_PREWARM_SERVER_PREWARM_H
#define HA_PREWARM_SERVER_PREWARM_H

#include "runtime/server/compat.h"

#include "lib/stringinfo.h"

extern void ha_prewarm_define(void);

/* The monitor calls this function in each turn in which no job runs. It can wait for the leader. */
extern void ha_prewarm_turn(void);

/*
 * The request is a byte that says whether the shared buffers are spared, and an array of HaBlock of one database. The
 * reply tells how many of them the job has got through.
 */
extern PGDLLEXPORT void ha_prewarm_job(StringInfo request, StringInfo reply);

#endif
