/*
 * shmem.h: the shared memory of this domain, by the rules of runtime/server/shmem.h.
 */
#ifndef HA_REJOIN_SERVER_SHMEM_H
#define HA_REJOIN_SERVER_SHMEM_H

#include "runtime/server/shmem.h"

typedef struct HaRejoinShmem
{
	/* Set once by the ha worker: the postmaster ends and becomes the program that rejoins (preflight.h). */
	pg_atomic_uint32 rejoin_asked;
	HaComparison rejoin;
	HaId rejoin_leader;
	bool rejoin_clones;	   /* the program may clone */
	bool rejoin_commanded; /* a person has asked for the clone */
	bool rejoin_closed;	   /* the next start is one without hot_standby */
} HaRejoinShmem;

extern HaRejoinShmem *ha_rejoin_shmem;
extern const HaShmemPart ha_rejoin_shmem_part;

#endif
