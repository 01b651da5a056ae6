/*
 * replication_parts.h: shared by replication.c and replication_view.c: the state of replication as this server sees it,
 * read once for all rows of haops.replication_lag.
 */
#ifndef HA_INSPECT_SERVER_REPLICATION_PARTS_H
#define HA_INSPECT_SERVER_REPLICATION_PARTS_H

#include "runtime/server/compat.h"

#include "status/pure/lag.h"
#include "replication/walsender_private.h"
#include "peer/pure/status.h"

/* A walsender that gives WAL to a physical receiver. */
typedef struct HaSender
{
	int pid;
	WalSndState state;
	HaLsn sent_lsn;
	HaLsn flush_lsn; /* as the receiver said, 0 = it did not; of one that does not replay: what it has written */
	HaLsn apply_lsn;
	int64 apply_lag_us;		/* as the sender measured it last, -1 = not known */
	TimestampTz replied_at; /* 0 = never */
	char name[NAMEDATALEN]; /* application_name */
	bool is_member;			/* has a row of its own already */
} HaSender;

/* A physical slot. */
typedef struct HaSlot
{
	char name[NAMEDATALEN];
	int pid; /* who uses it, 0 = nobody */
	HaLsn restart_lsn;
	bool lost;
} HaSlot;

typedef struct HaReplication
{
	HaUs now_us; /* BOOTTIME */
	TimestampTz now;
	HaStatus *status; /* NULL on a server that is no member, and before the ha worker has published one */
	HaLagRing *ring;
	bool recovery; /* this server is a standby */
	HaLsn own_lsn; /* end of the WAL that it holds on disk */

	/* The primary, as far as it is known here. */
	HaLsn primary_lsn;
	HaTli primary_tli;
	bool primary_heard; /* that is of now, or nearly */
	HaUs primary_age_us;
	const char *primary_note; /* why it is not heard: the code of a message */

	int sender_count;
	HaSender *sender;
	int slot_count;
	HaSlot *slot;
} HaReplication;

/* In the current memory context. Takes ReplicationSlotControlLock shared for a moment, and waits for nothing else. */
extern HaReplication *ha_replication_read(void);

/* The slot that the process uses, NULL when there is none. */
extern const HaSlot *ha_replication_slot_of(const HaReplication *replication, int pid);

#endif
