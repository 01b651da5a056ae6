/*
 * rewind.h: pg_rewind, and what must be true before it.
 */
#ifndef HA_REJOIN_REWIND_REWIND_H
#define HA_REJOIN_REWIND_REWIND_H

#include "rejoin/clone/clone.h"
#include "member/local.h"
#include "peer/pure/receiver.h"

typedef struct HaRewind
{
	const HaLocal *local;
	HaReceiver receiver;	/* which member that is */
	const HaMember *leader; /* the source */
	const HaKey *key;
	HaLsn has_wal_from; /* the WAL between these two is not copied (rejoin/rewind/common_wal.h) */
	HaLsn has_wal_until;
	HaTeller teller;
	bool (*go_on)(void *self); /* asked while pg_rewind runs (common/process.h) */
	void *self;
} HaRewind;

/* What pg_rewind says of where the two histories part. */
typedef struct HaDivergence
{
	bool needed;		/* false: the target's WAL is a part of the source's */
	bool same_timeline; /* ... or both are on one timeline, and pg_rewind looks no further (E9) */
	HaLsn fork;
	HaTli tli;		  /* of the target at the fork */
	HaLsn checkpoint; /* the last common one */
	bool copying;	  /* what comes after that changes the target */
} HaDivergence;

/* Takes one line of pg_rewind's output (LC_ALL=C); others are passed over. For the reader and its test. */
extern void ha_rewind_line(HaDivergence *divergence, const char *line);

/*
 * True when what a failed pg_rewind said (LC_ALL=C) can never get better: there is no common history, or the WAL that
 * it needs is gone. Everything else may pass: no free connection, a missing right, the network, a full disk.
 */
extern bool ha_rewind_hopeless(const char *said);

/*
 * The cause in what a failed program said: its first error, without the way by which it came there; when a server has
 * refused something, that server's words. Points into `said`.
 */
extern const char *ha_rewind_cause(const char *said);

/*
 * Bring a data directory that was not shut down to a clean end. It must be the directory of the member, with its
 * configuration.
 *
 * recover: by crash recovery in single-user mode. It writes WAL, a checkpoint, where the directory's WAL ends. That is
 * right on a primary's own timeline only.
 *
 * stop_standby: a standby that crashed is started with nobody to follow, and stopped before it has replayed much. It
 * writes no WAL: the rewind may be given up, and the leader whose WAL this is come back. Its pages are complete
 * only up to its last restartpoint (E28; test/t/rejoin/083_crashed_standby.pl, 083_standby_pages.pl).
 */
extern bool ha_rewind_recover(const HaLocal *local, HaFault *fault);
extern bool ha_rewind_stop_standby(const HaLocal *local, HaTli tli, HaFault *fault);

/* A dry run: changes nothing. False when pg_rewind can't do it, or can't reach the leader. */
extern bool ha_rewind_check(const HaRewind *rewind, const char *directory, HaDivergence *divergence, HaFault *fault);

/*
 * Rewinds `directory` (rejoin/aside.h); all of it is durable then. When it fails half way the directory is neither the
 * one nor the other; when it fails and was not copying yet, nothing was changed.
 */
extern bool ha_rewind_run(const HaRewind *rewind, const char *directory, HaDivergence *divergence, HaFault *fault);

#endif
