/*
 * shmem.h: the shared memory of this domain, by the rules of runtime/server/shmem.h.
 */
#ifndef HA_WEB_SERVER_SHMEM_H
#define HA_WEB_SERVER_SHMEM_H

#include "runtime/server/shmem.h"

typedef struct HaWebShmem
{
	pg_atomic_uint32 web_fails; /* health checks are set up, and can't be served (web.h) */

	pg_atomic_uint32 sampler_database_bad; /* it can't be connected to (turns.c) */
} HaWebShmem;

extern HaWebShmem *ha_web_shmem;
extern const HaShmemPart ha_web_shmem_part;

#endif
