/*
 * catalog_locks.c: see catalog_locks.h.
 */
#include "runtime/server/compat.h"

#include "fence/server/catalog_locks.h"

#include <signal.h>

#include "access/transam.h"
#include "catalog/pg_database.h"
#include "common/clock.h"
#include "replication/syncrep.h"
#include "fence/server/gate.h"
#include "fence/server/holders.h"
#include "storage/lock.h"
#include "storage/procarray.h"

#define PATIENCE_US (10 * 1000 * HA_US_PER_MS)

static bool
logins_may_wait(const LockData *all)
{
	for (int i = 0; i < all->nelements; i++)
	{
		const LOCKTAG *tag = &all->locks[i].locktag;

		if (all->locks[i].waitLockMode != NoLock &&
			((tag->locktag_type == LOCKTAG_RELATION && tag->locktag_field2 < FirstNormalObjectId) ||
			 (tag->locktag_type == LOCKTAG_OBJECT && tag->locktag_field2 == DatabaseRelationId)))
			return true;
	}
	return false;
}

static bool
waits_in_commit(int pid)
{
	const PGPROC *proc = BackendPidGetProc(pid);

	return proc != NULL && ha_gate_holds_up(proc);
}

static bool
is_awaited(const LockData *all, const LOCKTAG *tag)
{
	for (int i = 0; i < all->nelements; i++)
	{
		if (all->locks[i].waitLockMode != NoLock && memcmp(&all->locks[i].locktag, tag, sizeof(*tag)) == 0)
			return true;
	}
	return false;
}

/* The locks of a prepared transaction belong to no process. Whoever ends one waits without a transaction number. */
static bool
may_end_awaited_prepared(const LockData *all, const LockInstanceData *own)
{
	const PGPROC *proc = own->locktag.locktag_type == LOCKTAG_VIRTUALTRANSACTION ? BackendPidGetProc(own->pid) : NULL;

	if (proc == NULL || !ha_gate_holds_up(proc) || TransactionIdIsValid(proc->xid))
		return false;
	for (int i = 0; i < all->nelements; i++)
	{
		if (all->locks[i].pid == 0 && is_awaited(all, &all->locks[i].locktag))
			return true;
	}
	return false;
}

/* Each standby that streams has the first byte. Without a synchronous rule commits wait for the lag limit (R40). */
static bool
commits_go_on(const HaGateView *view)
{
	return ha_gate_waits(&view->gate) ? ha_holders_satisfy(view, 1) :
										ha_holders_within_lag(view, GetXLogInsertRecPtr() + HA_HOLDERS_COMMIT_BYTES);
}

static bool
standbys_are_missing(void)
{
	static HaUs since_us = 0;
	HaUs now_us = ha_clock_boot_us();
	HaGateView view;

	if (RecoveryInProgress() || !ha_gate_read(&view) || commits_go_on(&view))
		since_us = 0;
	else if (since_us == 0)
		since_us = now_us;
	return since_us != 0 && now_us - since_us >= PATIENCE_US;
}

void
ha_catalog_locks_look(void)
{
	const LockData *all = standbys_are_missing() ? GetLockStatusData() : NULL;

	if (all == NULL || !logins_may_wait(all))
		return;
	for (int i = 0; i < all->nelements; i++)
	{
		const LockInstanceData *lock = &all->locks[i];
		bool holds_up = !lock->fastpath && waits_in_commit(lock->pid) && is_awaited(all, &lock->locktag);

		if (!holds_up && !may_end_awaited_prepared(all, lock))
			continue;
		ereport(LOG,
				(errmsg("pg_haops: terminating process %d, which blocks other processes while it waits for a "
						"standby",
						lock->pid),
				 errdetail("A system catalog is locked, which could prevent that standby from logging in.")));
		kill(lock->pid, SIGTERM);
	}
}
