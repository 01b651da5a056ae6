/*
 * gate.h: the lease and the synchronous rules by which commits are judged, and the commits in flight.
 *
 * The ha worker publishes the gate (R31, R32) and the lease (R21). A commit is in flight during three periods:
 *
 *	writing		from its first check until its record is flushed; it decides how far the WAL reaches
 *	judging		from reading the gate until the decision; each decision enters anew
 *	answering	from then on until the client knows of it; while something is being sent it is judged again
 *
 * Only judging matters for safety, because a commit is judged by the newest gate, whichever gate admitted it. A commit
 * in flight holds the generation of the gate under which it entered, so the ha worker knows when no older one is left
 * (HA_EVENT_DRAINED).
 */
#ifndef HA_FENCE_SERVER_GATE_H
#define HA_FENCE_SERVER_GATE_H

#include "fence/server/shmem.h"

/* ---- Of the ha worker ---- */

/* Called with each new end of the lease, before the functions below return. Set in _PG_init. */
extern void (*ha_gate_lease_callback)(HaUs until_us);

/* The lease, now zero: no commit is acknowledged that is judged from this moment on (R7). */
extern void ha_gate_close_lease(void);
extern void ha_gate_publish_lease(HaTerm term, HaUs until_us, bool leads);

/* Whose slot is whose; before a gate that names new members. */
extern void ha_gate_publish_owners(const HaConfig *config);

/* Publishes a gate; `fresh`: with a new generation, so that older commits have to drain. */
extern void ha_gate_publish(const HaGate *gate, HaId self, bool fresh);

/* The ha worker calls this in every turn, to say from when commits are held (R60), and which commit must wake it. */
extern void ha_gate_publish_silence(const HaNode *node);

/* What is waited for besides commits that are being judged. */
typedef enum HaPatience
{
	HA_PATIENCE_NONE,
	HA_PATIENCE_WRITING, /* those that are being written; who sleeps in PostgreSQL's wait for standbys has been */
	HA_PATIENCE_ANSWERS	 /* all, until their answers have left */
} HaPatience;

/*
 * True when no such commit is left that entered under an older generation than the present one. Then all older permits
 * are revoked: answers that have not left yet need the lease again. Takes no lock, so it may be called after a crash.
 */
extern bool ha_gate_drained(HaPatience patience);

/*
 * End of the WAL that is inserted, as a position that a flush can reach; the WAL writer is asked to get there soon.
 * Of a primary.
 */
extern HaLsn ha_gate_wal_end(void);

/* ---- Of any process ---- */

typedef enum HaVerdictOfGate
{
	HA_GATE_OPEN,	  /* leader, open, lease valid at this moment */
	HA_GATE_NO_LEASE, /* open, but the lease is out: it may come back */
	HA_GATE_CLOSED	  /* not the leader, or not open */
} HaVerdictOfGate;

/* While this is set, this process sees each lenient rule as an asynchronous one (R62). */
extern bool ha_gate_relaxes;

/* The gate alone; false when there is none yet. */
extern bool ha_gate_read(HaGateView *view);

/* The gate and the lease as they are now; `view` is filled in. The lease word is read first, then the clock (R21). */
extern HaVerdictOfGate ha_gate_look(HaGateView *view);

/* This is true while the majority is silent (R60). A commit waits for as long as that lasts and the lease runs. */
extern bool ha_gate_holds_commits(void);

typedef enum HaInFlightKind
{
	HA_IN_FLIGHT_WRITING = 1,
	HA_IN_FLIGHT_JUDGING,
	HA_IN_FLIGHT_ANSWERING
} HaInFlightKind;

/* Enters, or enters anew, with the present generation. False when this process has no place (it never commits then). */
extern bool ha_gate_enter(HaInFlightKind kind);
extern void ha_gate_leave(void);

/* Of a commit that has to wait: sleeps until the latch is set or the time is up. False when the postmaster is gone. */
extern bool ha_gate_sleep(long timeout_ms);

/*
 * The same for another extension's worker, which waits without a deadline and counts as parked until ha_gate_unpark().
 * Such a worker may take SIGTERM in a way that we cannot see, so the result is also false when the server stops.
 */
extern bool ha_gate_park(long timeout_ms);
extern void ha_gate_unpark(void);

/* Does the commit of this process sleep there, or in PostgreSQL's own wait for standbys? */
extern bool ha_gate_holds_up(const PGPROC *proc);

/*
 * What a commit keeps of an open gate. It lets the commit's answer out as long as that lease would have lasted, even
 * when it was closed in good order meanwhile; but not after the ha worker has stopped waiting (ha_gate_drained()),
 * nor beyond the last lease of the leader, which new voters or a shorter election timeout may have brought forward.
 */
typedef struct HaPermit
{
	HaTerm term;
	uint64 generation;
	HaUs lease_until_us; /* 0 = it permits nothing: the present gate decides */
} HaPermit;

extern HaPermit ha_gate_permit(const HaGateView *view);

/* The commit that this process judged may be acknowledged, and its answer is on its way. */
extern void ha_gate_answer(const HaPermit *permit);

/* May that answer leave now? This process judges again from here on: ha_gate_answer() or ha_gate_leave() ends that. */
extern bool ha_gate_may_answer(const HaPermit *permit);

/* Does some rule of the gate ask for a standby? */
extern bool ha_gate_waits(const HaGate *gate);

/* The name of a member's slot: pg_haops_<name in lower case, '-' as '_'>. */
extern void ha_gate_slot_name(const char *member, char name[NAMEDATALEN]);

/* Records a user's commit while it is still in flight. Each process has its own word, so commits share no cache line.
 */
extern void ha_gate_record_commit(HaLsn lsn);

/* A commit that waits for standbys in the fence says so with its end, and with 0 afterwards. */
extern void ha_gate_await_standbys(HaLsn lsn);

/* This is HaPg.waiting_lsn: of the commits that wait for standbys there or in PostgreSQL, the one that ends first. */
extern HaLsn ha_gate_oldest_waiting_lsn(void);

/* The highest LSN recorded since the server's start (HaPg.commit_lsn). Safe in a signal handler. */
extern HaLsn ha_gate_commit_lsn(void);

#endif
