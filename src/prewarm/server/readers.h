/*
 * readers.h: tells whether a standby has readers whose cache is to be spared.
 *
 * Clients get a cache only by reading blocks into it. So each session on a standby adds the blocks that it has read to
 * a shared counter. However seldom they come, readers with a cache show there, while a health check or an exporter,
 * which finds its few blocks cached, does not. PostgreSQL's own counter also has the reads of our workers.
 */
#ifndef HA_PREWARM_SERVER_READERS_H
#define HA_PREWARM_SERVER_READERS_H

#include "runtime/server/shmem.h"

extern const HaShmemPart ha_readers_shmem_part;

extern void ha_readers_install(void);

/* Only the monitor calls this function. */
extern bool ha_readers_are_present(void);

#endif
