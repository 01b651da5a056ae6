/*
 * shmem.h: the shared memory of this domain, by the rules of runtime/server/shmem.h.
 */
#ifndef HA_POOLER_SERVER_SHMEM_H
#define HA_POOLER_SERVER_SHMEM_H

#include "runtime/server/shmem.h"

typedef struct HaPoolerShmem
{
	/* The ha worker writes these, the number last. It is 0 while no pause is wanted (pooler/agent.h). */
	pg_atomic_uint32 wish_number;
	pg_atomic_uint32 wish_target;
	pg_atomic_uint32 wish_may_refuse;

	/* The sender writes these, the number last. */
	pg_atomic_uint32 has_poolers;
	pg_atomic_uint32 answered_number;
	pg_atomic_uint32 may_begin;
} HaPoolerShmem;

extern HaPoolerShmem *ha_pooler_shmem;
extern const HaShmemPart ha_pooler_shmem_part;

#endif
