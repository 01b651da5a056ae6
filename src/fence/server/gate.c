/*
 * gate.c: see gate.h.
 */
#include "consensus/pure/silence.h"
#include "runtime/server/compat.h"

#include "fence/server/gate.h"

#include <signal.h>

#include "access/xlog_internal.h"
#include "common/clock.h"
#include "fence/server/shmem.h"
#include "postmaster/interrupt.h"
#include "replication/syncrep.h"
#include "runtime/server/guc.h"
#include "storage/pmsignal.h"

/* A commit in flight is one word: generation * IN_FLIGHT_UNIT + HaInFlightKind, 0 = none. */
#define IN_FLIGHT_UNIT 4

/* ---- Publishing: the ha worker ---- */

void (*ha_gate_lease_callback)(HaUs until_us);

void
ha_gate_close_lease(void)
{
	pg_atomic_write_u64(&ha_fence_shmem->lease_until_us, 0);
	pg_memory_barrier();
	ha_gate_lease_callback(0);
}

void
ha_gate_publish_lease(HaTerm term, HaUs until_us, bool leads)
{
	if (leads)
		pg_atomic_exchange_u64(&ha_fence_shmem->permits_until_us, (uint64) until_us);
	if (pg_atomic_read_u64(&ha_fence_shmem->lease_term) != term)
	{
		ha_gate_close_lease();
		pg_atomic_write_u64(&ha_fence_shmem->lease_term, term);
		pg_memory_barrier();
	}
	pg_atomic_write_u64(&ha_fence_shmem->lease_until_us, (uint64) until_us);
	ha_gate_lease_callback(until_us);
}

void
ha_gate_slot_name(const char *member, char name[NAMEDATALEN])
{
	snprintf(name, NAMEDATALEN, "pg_haops_%s", member);
	for (char *c = name; *c != '\0'; c++)
	{
		if (*c == '-')
			*c = '_';
		else if (*c >= 'A' && *c <= 'Z')
			*c += 'a' - 'A';
	}
}

void
ha_gate_publish_owners(const HaConfig *config)
{
	HaOwners owners;

	ha_box_read(&ha_fence_shmem->owners_box, ha_fence_shmem->owners, &owners, sizeof(owners));
	for (HaId id = 1; id <= HA_ID_MAX; id++)
	{
		const HaMember *member = ha_config_member(config, id);
		HaOwner *owner = &owners.owner[id];

		owner->slot[0] = '\0';
		owner->may_lead = ha_config_may_succeed(config, id);
		if (member == NULL || !(member->flags & HA_MEMBER_DATA))
			continue;
		ha_gate_slot_name(member->name, owner->slot);
		if (owner->life == 0 || !ha_uuid_equal(&owner->incarnation, &member->incarnation))
			owner->life++;
		owner->incarnation = member->incarnation;
	}
	ha_box_write(&ha_fence_shmem->owners_box, ha_fence_shmem->owners, &owners, sizeof(owners));
}

void
ha_gate_publish(const HaGate *gate, HaId self, bool fresh)
{
	HaGateView view = {.gate = *gate, .self = self};

	view.generation = pg_atomic_read_u64(&ha_fence_shmem->generation) + (fresh ? 1 : 0);
	ha_box_write(&ha_fence_shmem->gate_box, ha_fence_shmem->gate, &view, sizeof(view));

	/* Whoever still enters with the older generation has it written down before it looks again. */
	pg_memory_barrier();
	pg_atomic_write_u64(&ha_fence_shmem->generation, view.generation);
	pg_memory_barrier();
}

/* Commits read these words, and would miss their cache line after each write of the same value. */
static void
write_if_changed(pg_atomic_uint64 *word, uint64 value)
{
	if (pg_atomic_read_u64(word) != value)
		pg_atomic_exchange_u64(word, value);
}

void
ha_gate_publish_silence(const HaNode *node)
{
	bool awaits = ha_silence_awaits_commit(node);

	write_if_changed(&ha_fence_shmem->hold_from_us, (uint64) node->hold_from_us);

	/* A large commit causes an early heartbeat (R46). A commit since this turn's facts has not seen the new word. */
	write_if_changed(&ha_fence_shmem->wake_lsn, node->pg.commit_lsn + (awaits ? 0 : HA_BACKLOG_BYTES));
	if (awaits && ha_gate_commit_lsn() != node->pg.commit_lsn)
		SetLatch(MyLatch);
}

/* A process that is gone has left: its end, however it came, acknowledged nothing. Its PGPROC may still name it. */
static bool
lives(const PGPROC *proc)
{
	int pid = proc->pid;

	return pid > 0 && kill(pid, 0) == 0;
}

/* Is a commit in flight that entered under an older generation, and is worth waiting for? */
static bool
in_flight_before(uint64 generation, HaPatience patience)
{
	for (uint32 i = 0; i < ha_fence_shmem->in_flight_count; i++)
	{
		uint64 in_flight = pg_atomic_read_u64(&ha_fence_shmem->in_flight[i].word);
		const PGPROC *proc = &ProcGlobal->allProcs[i];
		bool writes;

		if (in_flight == 0 || in_flight / IN_FLIGHT_UNIT >= generation)
			continue;
		writes = in_flight % IN_FLIGHT_UNIT == HA_IN_FLIGHT_WRITING && proc->syncRepState != SYNC_REP_WAITING;
		if ((in_flight % IN_FLIGHT_UNIT == HA_IN_FLIGHT_JUDGING || patience == HA_PATIENCE_ANSWERS ||
			 (writes && patience == HA_PATIENCE_WRITING)) &&
			lives(proc))
			return true;
	}
	return false;
}

bool
ha_gate_drained(HaPatience patience)
{
	uint64 generation = pg_atomic_read_u64(&ha_fence_shmem->generation);

	if (patience != HA_PATIENCE_NONE && in_flight_before(generation, patience))
		return false;

	/* Revoked first, then looked at: who uses an older permit is seen here, or sees this. */
	pg_atomic_write_u64(&ha_fence_shmem->permits_from, generation);
	pg_memory_barrier();
	return !in_flight_before(generation, HA_PATIENCE_NONE);
}

HaLsn
ha_gate_wal_end(void)
{
	XLogRecPtr lsn = GetXLogInsertRecPtr();
	uint32 offset = XLogSegmentOffset(lsn, wal_segment_size);

	/* Behind a page's header there is nothing yet that could be flushed. */
	if (offset == SizeOfXLogLongPHD || (offset > XLOG_BLCKSZ && offset % XLOG_BLCKSZ == SizeOfXLogShortPHD))
		lsn -= offset % XLOG_BLCKSZ;
	if (GetFlushRecPtr(NULL) < lsn)
		XLogSetAsyncXactLSN(lsn);
	return lsn;
}

/* ---- Judging: any process ---- */

bool ha_gate_relaxes = false;

bool
ha_gate_read(HaGateView *view)
{
	if (!ha_box_read(&ha_fence_shmem->gate_box, ha_fence_shmem->gate, view, sizeof(*view)))
		return false;
	for (uint32 i = 0; ha_gate_relaxes && i < view->gate.rule_count; i++)
	{
		if (!view->gate.rule[i].is_lenient)
			continue;
		view->gate.rule[i] = (HaSyncRule){.sync = false};
		view->is_relaxed = true;
	}
	return true;
}

HaVerdictOfGate
ha_gate_look(HaGateView *view)
{
	uint64 until_us;
	uint64 term;

	view->lease_until_us = 0;
	if (!ha_gate_read(view) || !view->gate.open)
		return HA_GATE_CLOSED;
	until_us = pg_atomic_read_u64(&ha_fence_shmem->lease_until_us);
	pg_read_barrier();
	term = pg_atomic_read_u64(&ha_fence_shmem->lease_term);
	pg_memory_barrier();
	if (term != view->gate.term)
		return HA_GATE_NO_LEASE;
	/*
	 * An endless one ends with the pause: who holds an answer has to look again. Nobody is left to end it when the
	 * server has died around this process.
	 */
	if (until_us == (uint64) HA_US_NEVER)
		return PostmasterIsAlive() ? HA_GATE_OPEN : HA_GATE_NO_LEASE;
	view->lease_until_us = (HaUs) until_us;
	return (uint64) ha_clock_boot_us() < until_us ? HA_GATE_OPEN : HA_GATE_NO_LEASE;
}

bool
ha_gate_holds_commits(void)
{
	uint64 from_us = pg_atomic_read_u64(&ha_fence_shmem->hold_from_us);

	return from_us != 0 && from_us != (uint64) HA_US_NEVER && (uint64) ha_clock_boot_us() >= from_us;
}

static HaInFlight *
my_in_flight(void)
{
	int number = MyProc == NULL ? -1 : ha_my_proc_number();

	return number >= 0 && (uint32) number < ha_fence_shmem->in_flight_count ? &ha_fence_shmem->in_flight[number] : NULL;
}

bool
ha_gate_enter(HaInFlightKind kind)
{
	HaInFlight *in_flight = my_in_flight();
	uint64 generation;

	if (in_flight == NULL)
		return false;

	/* Written down first, then looked at again: the ha worker sees one of the two. */
	do
	{
		generation = pg_atomic_read_u64(&ha_fence_shmem->generation);
		pg_atomic_exchange_u64(&in_flight->word, generation * IN_FLIGHT_UNIT + kind);
	} while (pg_atomic_read_u64(&ha_fence_shmem->generation) != generation);
	return true;
}

void
ha_gate_leave(void)
{
	HaInFlight *in_flight = my_in_flight();

	if (in_flight == NULL)
		return;
	pg_atomic_exchange_u64(&in_flight->word, 0);
	if (pg_atomic_read_u32(&ha_fence_shmem->drain_wanted) != 0)
		ha_shmem_wake(&ha_shmem->ha_proc);
}

void
ha_gate_record_commit(HaLsn lsn)
{
	HaInFlight *in_flight = my_in_flight();

	if (in_flight != NULL)
		pg_atomic_write_u64(&in_flight->commit_lsn, lsn);
	pg_memory_barrier();
	if (lsn > pg_atomic_read_u64(&ha_fence_shmem->wake_lsn))
		ha_shmem_wake(&ha_shmem->ha_proc);
}

HaLsn
ha_gate_commit_lsn(void)
{
	HaLsn newest = 0;

	pg_read_barrier();
	for (uint32 i = 0; i < ha_fence_shmem->in_flight_count; i++)
	{
		HaLsn lsn = pg_atomic_read_u64(&ha_fence_shmem->in_flight[i].commit_lsn);

		newest = Max(newest, lsn);
	}
	return newest;
}

void
ha_gate_await_standbys(HaLsn lsn)
{
	HaInFlight *in_flight = my_in_flight();

	if (in_flight != NULL)
		pg_atomic_write_u64(&in_flight->awaited_lsn, lsn);
}

/* PostgreSQL's queue needs a lock, which the ha worker must not wait for. A process that has left it reads as 0. */
HaLsn
ha_gate_oldest_waiting_lsn(void)
{
	HaLsn oldest = 0;

	for (uint32 i = 0; i < ha_fence_shmem->in_flight_count; i++)
	{
		const volatile PGPROC *proc = &ProcGlobal->allProcs[i];
		HaLsn lsn = pg_atomic_read_u64(&ha_fence_shmem->in_flight[i].awaited_lsn);

		if (proc->syncRepState == SYNC_REP_WAITING)
			lsn = proc->waitLSN;
		if (lsn != 0 && (oldest == 0 || lsn < oldest))
			oldest = lsn;
	}
	return oldest;
}

bool
ha_gate_sleep(long timeout_ms)
{
	HaInFlight *in_flight = my_in_flight();
	int events;

	if (in_flight != NULL)
		pg_atomic_write_u32(&in_flight->asleep, 1);
	events = WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_POSTMASTER_DEATH, timeout_ms, PG_WAIT_EXTENSION);
	if (in_flight != NULL)
		pg_atomic_write_u32(&in_flight->asleep, 0);
	if (events & WL_LATCH_SET)
		ResetLatch(MyLatch);
	return (events & WL_POSTMASTER_DEATH) == 0;
}

static bool parked = false;

bool
ha_gate_park(long timeout_ms)
{
	if (!parked && my_in_flight() != NULL)
	{
		parked = true;
		pg_atomic_write_u32(&my_in_flight()->parked, 1);
	}
	return ha_gate_sleep(timeout_ms) && !ShutdownRequestPending && pg_atomic_read_u32(&ha_fence_shmem->stopping) == 0;
}

void
ha_gate_unpark(void)
{
	if (!parked)
		return;
	parked = false;
	pg_atomic_write_u32(&my_in_flight()->parked, 0);
	SetLatch(MyLatch); /* What set the latch during the wait was meant for the worker's own loop. */
}

bool
ha_gate_holds_up(const PGPROC *proc)
{
	size_t number = proc - ProcGlobal->allProcs;

	return proc->syncRepState == SYNC_REP_WAITING ||
		(number < ha_fence_shmem->in_flight_count &&
		 pg_atomic_read_u32(&ha_fence_shmem->in_flight[number].asleep) != 0);
}

HaPermit
ha_gate_permit(const HaGateView *view)
{
	return (HaPermit){view->gate.term, view->generation, view->lease_until_us};
}

/* In flight again, under the permit's generation. */
static void
resume(const HaPermit *permit, HaInFlightKind kind)
{
	HaInFlight *in_flight = my_in_flight();

	if (in_flight != NULL)
		pg_atomic_exchange_u64(&in_flight->word, permit->generation * IN_FLIGHT_UNIT + kind);
}

void
ha_gate_answer(const HaPermit *permit)
{
	resume(permit, HA_IN_FLIGHT_ANSWERING);
}

bool
ha_gate_may_answer(const HaPermit *permit)
{
	HaUs until_us;

	/* Judging again first, then looking: the ha worker waits for it, or it sees what the ha worker wrote. */
	resume(permit, HA_IN_FLIGHT_JUDGING);
	until_us = (HaUs) pg_atomic_read_u64(&ha_fence_shmem->permits_until_us);
	until_us = Min(until_us, permit->lease_until_us);
	return permit->generation >= pg_atomic_read_u64(&ha_fence_shmem->permits_from) && ha_clock_boot_us() < until_us;
}

bool
ha_gate_waits(const HaGate *gate)
{
	for (uint32 i = 0; i < gate->rule_count; i++)
	{
		if (gate->rule[i].sync && gate->rule[i].k > 0)
			return true;
	}
	return false;
}
