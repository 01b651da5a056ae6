/*
 * shmem.h: the shared memory of this domain, by the rules of runtime/server/shmem.h.
 */
#ifndef HA_FENCE_SERVER_SHMEM_H
#define HA_FENCE_SERVER_SHMEM_H

#include "runtime/server/shmem.h"

/* By what commits are judged (gate.h). */
typedef struct HaGateView
{
	HaGate gate;
	HaId self;
	uint64_t generation; /* grows with each gate that must drain, over restarts of the ha worker too */
	HaUs lease_until_us; /* not published: what ha_gate_look() found, 0 = no lease, or one without an end */
	bool is_relaxed;	 /* This is not published either: a lenient rule was left out for this commit (relaxed.h). */
} HaGateView;

/*
 * Whose slot is whose, by the configuration's members. Written before the gate. A life is a number of this server's
 * own: it grows when another member, or another incarnation of the same, comes to an id; 0 = nobody ever.
 */
typedef struct HaOwner
{
	char slot[NAMEDATALEN]; /* pg_haops_<name>, empty without a data member */
	HaUuid incarnation;
	uint32_t life;
	bool may_lead; /* after a failover */
} HaOwner;

typedef struct HaOwners
{
	HaOwner owner[HA_ID_MAX + 1]; /* by id */
} HaOwners;

/* A commit in flight, and by which gate (gate.c). One per process, with the process itself if a client may have to be
 * sent away (sessions.c). */
typedef union HaInFlight
{
	struct
	{
		pg_atomic_uint64 word;
		pg_atomic_uint32 session; /* of the process, while it can be ended from outside (sessions.c) */
		pg_atomic_uint32 asleep;  /* 1 = its commit waits for the lease or for a standby */

		/* End of the last user's commit that a process in this place has acknowledged. */
		pg_atomic_uint64 commit_lsn;
		pg_atomic_uint64 awaited_lsn; /* Its commit waits in the fence until standbys have this; 0 means none. */
		pg_atomic_uint32 parked;	  /* 1 = a worker that writes nothing until the gate is open (gate.h) */
	};
	char pad[PG_CACHE_LINE_SIZE];
} HaInFlight;

typedef struct HaFenceShmem
{
	/* Written by the ha worker. */
	HaBox owners_box;
	HaOwners owners[2];
	pg_atomic_uint64 majority_until_us; /* BOOTTIME: as the lease, but from the election on (sessions.c) */
	pg_atomic_uint64 required_lsn;		/* ha_loss_required_lsn() */
	pg_atomic_uint32 stopping;			/* 1 = the ha worker has been told to end (sessions.h) */
	pg_atomic_uint32 stopped_in_pause;	/* Nobody else can be elected, so all WAL stays (consumers.h). */

	/* Mostly written by the maintenance worker. */
	pg_atomic_uint32 election_timeout_ms;
	pg_atomic_uint64 no_readers_until_us; /* BOOTTIME (replay.h) */
	pg_atomic_uint32 blocked;			  /* HaSet of members that may not lead now; of the leader */
	pg_atomic_uint32 silent;			  /* HaSet: members that were not heard for an election timeout */

	/* The WAL sender that was admitted last for each member: its process and its life, one word (gate.c). */
	pg_atomic_uint64 sender[HA_ID_MAX + 1];

	/* BOOTTIME since which a session makes each member a copy of this server; 0 = none does (gate.c). */
	pg_atomic_uint64 copy_since_us[HA_ID_MAX + 1];

	/* Counters for the views. */
	pg_atomic_uint64 refused;		 /* commits refused before they were written */
	pg_atomic_uint64 unacknowledged; /* connections closed after the commit, without an acknowledgement */

	/* These tell whether sessions relax their commits (relaxed.h). */
	pg_atomic_uint64 relaxed_us;	  /* BOOTTIME of such a commit, to a second; 0 means none. */
	pg_atomic_uint32 default_changes; /* So many transactions have changed the settings of roles or databases. */
	pg_atomic_uint32 defaults_wait;	  /* 1 means that all defaults were read, and that none relaxes commits. */

	char pad[PG_CACHE_LINE_SIZE];

	/* What each commit reads. Written by the ha worker. */
	pg_atomic_uint64 lease_until_us;   /* BOOTTIME; 0 = closed; PG_INT64_MAX = paused, no lease needed (R29) */
	pg_atomic_uint64 permits_until_us; /* the same, but it stays when the lease is closed (gate.h) */
	pg_atomic_uint64 lease_term;
	pg_atomic_uint64 generation;   /* the gate's, see HaGateView */
	pg_atomic_uint32 drain_wanted; /* the ha worker waits for commits in flight to end: set its latch */
	pg_atomic_uint64 permits_from; /* generation: permits of an older one are revoked (gate.h) */
	pg_atomic_uint64 wake_lsn;	   /* A commit beyond this wakes the ha worker. */
	pg_atomic_uint64 hold_from_us; /* This is HaNode.hold_from_us. */
	HaBox gate_box;
	HaGateView gate[2];
	uint32_t in_flight_count;
	HaInFlight in_flight[FLEXIBLE_ARRAY_MEMBER] pg_attribute_aligned(PG_CACHE_LINE_SIZE);
} HaFenceShmem;

extern HaFenceShmem *ha_fence_shmem;
extern const HaShmemPart ha_fence_shmem_part;

#endif
