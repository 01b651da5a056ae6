/*
 * shmem.h: the shared memory of this domain, by the rules of runtime/server/shmem.h.
 */
#ifndef HA_NOTIFY_SERVER_SHMEM_H
#define HA_NOTIFY_SERVER_SHMEM_H

#include "runtime/server/shmem.h"
#include "notify/server/outgoing.h"
#include "status/pure/disks.h"

typedef struct HaNotifyShmem
{
	/*
	 * The sender writes the list of channels. Messages go to the sender, and their answers back (outgoing.h); `test` is
	 * an operator's.
	 */
	HaBox channels_box;
	HaChannelViews channels[2];
	HaOutgoing outgoing[HA_CHANNELS_MAX];
	HaOutgoing test;
	pg_atomic_uint32 test_asker; /* index of its PGPROC + 1 */
	HaBox silences_box;			 /* of the alerts worker */
	HaOutboxSilences silences[2];

	/* Written by the alerts worker. */
	HaBox disks_box;
	HaDiskReport disks[2];
	pg_atomic_uint64 alerts_round_us;	/* BOOTTIME of the end of its last round */
	pg_atomic_uint64 alerts_waiting_us; /* wall time since which the oldest critical notification waits; 0 = none */
} HaNotifyShmem;

extern HaNotifyShmem *ha_notify_shmem;
extern const HaShmemPart ha_notify_shmem_part;

#endif
