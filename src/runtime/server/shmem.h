/*
 * shmem.h: the one struct that all processes of the server share.
 *
 * It is zeroed at every start of the server and at every crash restart of its backends. The lease and the gate are
 * closed then, so everything fails closed.
 *
 * The comment at each field names the process that writes it. There are no locks, because the ha worker must not wait
 * for a process that was stopped while it held one. A value of more than one word lies in a box: two copies and a
 * version. A box has one writer, which never waits; readers try again if the value changed while they copied it. There
 * are no pointers and no descriptors in the struct.
 */
#ifndef HA_RUNTIME_SERVER_SHMEM_H
#define HA_RUNTIME_SERVER_SHMEM_H

#include "runtime/server/compat.h"

#include "settings/server/seen_logins.h"
#include "consensus/pure/node.h"
#include "member/watermark.h"
#include "cluster/pure/hook.h"
#include "status/pure/lag.h"
#include "port/atomics.h"
#include "inspect/server/monitor/monitor.h"
#include "notify/server/outgoing.h"
#include "peer/pure/event.h"
#include "peer/pure/frame.h"
#include "peer/pure/status.h"

/* ---- Boxes ---- */

typedef struct HaBox
{
	pg_atomic_uint64 version; /* copies[version & 1] is the value; 0 = never written */
} HaBox;

/* `copies` are two values of `size` bytes, one after the other. One process writes a box. */
extern void ha_box_write(HaBox *box, void *copies, const void *value, size_t size);

/* False as long as nothing was written (`value` is all zero then), or when the writer was always faster. */
extern bool ha_box_read(const HaBox *box, const void *copies, void *value, size_t size);

/* ---- What lies in the boxes ---- */

/* By what commits are judged (gate.h). */
typedef struct HaGateView
{
	HaGate gate;
	HaId self;
	uint64_t generation; /* grows with each gate that must drain, over restarts of the ha worker too */
	HaUs lease_until_us; /* not published: what ha_gate_look() found, 0 = no lease, or one without an end */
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

enum
{
	HA_RESTORED_NOT_YET,
	HA_RESTORED_READY, /* to be taken by the ha worker */
	HA_RESTORED_TAKEN
};

/* The settings that the ha worker wants in force (control.h). */
#define HA_CONNINFO_SIZE 1024
#define HA_SYNC_NAMES_SIZE 768

typedef struct HaOrders
{
	uint32_t number;
	HaId upstream;			/* 0 = no WAL is to be received */
	bool archive;			/* the upstream does not have the WAL any more: restore_command gets it (source.h) */
	char slot[NAMEDATALEN]; /* this member's, on the upstream */
	char conninfo[HA_CONNINFO_SIZE];
	size_t claim_at; /* where in conninfo this member says who it is (peer/pure/receiver.h) */
	char sync_names[HA_SYNC_NAMES_SIZE];
} HaOrders;

/* Why the WAL receiver ended last (standby.h). */
#define HA_RECEIVER_ERROR_SIZE 256

typedef struct HaReceiverError
{
	char text[HA_RECEIVER_ERROR_SIZE];
	bool wal_missing; /* its source does not have the WAL any more */
	HaLsn lsn;		  /* how far the WAL that is held went then */
} HaReceiverError;

/* ---- Small queues; many writers, one reader ---- */

#define HA_REQUESTS_MAX 8
#define HA_SAYS_MAX 16
#define HA_LOG_LINES_MAX 64
#define HA_LOG_LINE_SIZE 384

typedef struct HaRequestSlot
{
	pg_atomic_uint32 state; /* requests.c */
	int asker;				/* index of its PGPROC */
	HaRequest request;
	HaReply reply;
} HaRequestSlot;

typedef struct HaSaySlot
{
	pg_atomic_uint32 state;
	uint32_t kind;
	HaSeverity severity;
	HaId member;
	char text[HA_EVENT_TEXT_SIZE];
} HaSaySlot;

/* One writer (the ha worker), one reader (the maintenance worker, who may wait for the log). */
typedef struct HaLogLine
{
	HaSeverity severity;
	char text[HA_LOG_LINE_SIZE];
} HaLogLine;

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
	};
	char pad[PG_CACHE_LINE_SIZE];
} HaInFlight;

/* ---- The struct ---- */

typedef struct HaShmem
{
	/* Written by the ha worker. */
	HaBox owners_box;
	HaOwners owners[2];
	HaBox status_box;
	HaStatus status[2];
	HaBox events_box;
	HaEventList events[2];
	HaBox orders_box;
	HaOrders orders[2];

	/* Events of before this start, from the alerts worker to the ha worker (event_spool.c). */
	pg_atomic_uint32 restored_state;
	HaEventList restored;
	HaBox lag_box; /* on a primary without a cluster: written by the monitor */
	HaLagRing lag[2];
	pg_atomic_uint64 changes;			/* grows with each event and each change of role, leader or configuration */
	pg_atomic_uint32 login_asked;		/* grows with each new key; of the maintenance worker */
	pg_atomic_uint32 login_done;		/* 1: the role's password is the key's (worker_login.c) */
	pg_atomic_uint64 flush_wanted;		/* the ha worker waits for WAL up to here to reach a standby */
	pg_atomic_uint64 majority_until_us; /* BOOTTIME: as the lease, but from the election on (sessions.c) */
	pg_atomic_uint64 required_lsn;		/* ha_loss_required_lsn() */
	pg_atomic_uint32 checkpoint_asked;	/* grows; the maintenance worker asks for a checkpoint */

	/* Of before this start, by the postmaster; and 1 when the ha worker has seen the WAL reach it. */
	HaWatermark watermark;
	pg_atomic_uint32 watermark_reached;
	pg_atomic_uint32 given_up; /* a clone of it has failed, and it has not caught up since */

	/* Written by the WAL receiver when it dies. */
	HaBox receiver_error_box;
	HaReceiverError receiver_error[2];

	/* Log lines of the ha worker: it adds at `head`, whoever may block takes at `tail`. */
	pg_atomic_uint32 log_head;
	pg_atomic_uint32 log_tail;
	pg_atomic_uint32 log_written; /* how many of them the log has taken */
	HaLogLine log_line[HA_LOG_LINES_MAX];

	/* Written by the startup process, when it reads the configuration (orders.c). */
	pg_atomic_uint32 startup_proc;	   /* index of its PGPROC + 1, 0 = unknown */
	pg_atomic_uint32 startup_number;   /* of the orders that it has read */
	pg_atomic_uint32 startup_reads;	   /* how often it has read the configuration */
	pg_atomic_uint32 startup_restores; /* 1 = it has a restore_command */
	pg_atomic_uint32 startup_target;   /* the timeline that recovery aims at */
	pg_atomic_uint32 consistent;	   /* 1 = recovery has reached a consistent state (standby.c) */
	pg_atomic_uint64 startup_tail;	   /* where it last found the WAL to end (tail.h), 0 = it did not */
	pg_atomic_uint64 startup_damaged;  /* ... and how far it went, if it ends there by a damage; else 0 */
	pg_atomic_uint32 gap;			   /* 1 = recovery asks for WAL that is not the next (receiver.c) */

	/* Written by the maintenance worker: what it read in the configuration and in the control file. */
	pg_atomic_uint32 election_timeout_ms;
	pg_atomic_uint32 heartbeat_interval_ms;
	pg_atomic_uint32 max_failover_loss_ms; /* an int32; valid once election_timeout_ms is set */
	pg_atomic_uint32 stall_limit_ms;
	pg_atomic_uint32 has_lag_limit;
	pg_atomic_uint64 no_readers_until_us;	/* BOOTTIME (replay.h) */
	pg_atomic_uint32 auto_clone;			/* 1 = pg_haops.auto_clone is on, and all data is in the data directory */
	pg_atomic_uint32 demands_unmet;			/* 1 = replay needs a restart of this server (demands.h) */
	pg_atomic_uint32 config_blocks;			/* HA_BLOCK_... that come from settings */
	pg_atomic_uint32 tablespace_blocks;		/* ... and from the look at the tablespaces */
	pg_atomic_uint32 tablespace_drops;		/* processes in DROP TABLESPACE (volumes.h) */
	pg_atomic_uint64 login_since;			/* TimestampTz at which the last change of the key began */
	pg_atomic_uint32 login_roles;			/* which of the two (pgtools/login.h) are let in: 1, 2; 0 = not known yet */
	pg_atomic_uint32 blocked;				/* HaSet of members that may not lead now; of the leader */
	pg_atomic_uint32 silent;				/* HaSet: members that were not heard for an election timeout */
	pg_atomic_uint32 configuration_wishes;	/* how often a try was asked for, */
	pg_atomic_uint32 configuration_answers; /* and up to which one that is done */
	pg_atomic_uint32 logins_tried;			/* once since the start: logins.h */
	pg_atomic_uint32 misconfigured;			/* configuration.h */
	pg_atomic_uint32 locks_out;				/* this standby would refuse a client of the leader */
	pg_atomic_uint32 web_fails;				/* health checks are set up, and can't be served (web.h) */
	HaSeenLogins logins;
	pg_atomic_uint32 unfit;			  /* HA_UNFIT_... (fitness.h) */
	pg_atomic_uint32 promotion_asked; /* promotion.h */
	pg_atomic_uint32 promotion_refused;
	pg_atomic_uint32 stopped_with_lease; /* archive.h */
	pg_atomic_uint32 checkpoint_tli;	 /* of the last complete checkpoint */
	pg_atomic_uint64 history_start;		 /* where the timeline history_tli began; written before it */
	pg_atomic_uint32 history_tli;

	/* See usability.h. Backends set the two flags, and the maintenance worker clears them. */
	pg_atomic_uint32 login_failed;
	pg_atomic_uint32 login_succeeded;
	pg_atomic_uint32 login_test_token; /* identifies the test login, whose backend zeroes it if it fails */
	pg_atomic_uint32 unusable_blocks;  /* of HA_BLOCKS_UNUSABLE; by the maintenance worker */

	/* Slots that follow the leader (slot_record.h). */
	pg_atomic_uint32 last_slot_record;
	pg_atomic_uint32 leaders_slots;		/* how many that are not lost; by the startup process */
	pg_atomic_uint32 slot_copy_failed;	/* 1 = in the last record; by the same */
	pg_atomic_uint32 slots_full;		/* 1 = no room for a member's slot; by the maintenance worker */
	pg_atomic_uint32 backup_slot;		/* 1 = a backup server has one; by the same */
	pg_atomic_uint32 slot_copy_useless; /* 1 = one is missing or lacks its WAL; by the maintenance worker */

	/* Whose latch to set: index of the PGPROC + 1, 0 = not running. Written by each. */
	pg_atomic_uint32 ha_proc;
	pg_atomic_uint32 maintenance_proc;
	pg_atomic_uint32 sender_proc;
	pg_atomic_uint32 alerts_proc;

	pg_atomic_uint32 orders_in_force;  /* 1 = recovery has read the present orders */
	pg_atomic_uint32 receivers_locked; /* 1 = no new WAL receiver can log in anywhere (replay.h) */
	pg_atomic_uint32 replay_wanted;	   /* 1 = this member waits for the end of its replay (replay.h) */

	/* Set once by the ha worker: the postmaster ends and becomes the program that rejoins (preflight.h). */
	pg_atomic_uint32 rejoin_asked;
	HaComparison rejoin;
	HaId rejoin_leader;
	bool rejoin_clones; /* the program may clone */
	bool rejoin_closed; /* the next start is one without hot_standby */

	/* From any process to the ha worker. */
	HaRequestSlot request[HA_REQUESTS_MAX];
	HaSaySlot say[HA_SAYS_MAX];

	/* The command that holds up a promotion, on_opening. */
	pg_atomic_uint32 opening_limit_ms;	/* for how long it may; 0 = there is none. Written by the maintenance worker */
	pg_atomic_uint64 opening_done_term; /* the last term for which it has ended. Written by the sender */

	/* The sender's own: what it saw last, kept over its restarts (hooks.h). */
	HaHookState hook_state;

	/* The monitor's: what came of its duties; and its one job at a time, see monitor.h. */
	HaBox duties_box;
	HaDutyRuns duties[2];
	HaBox samples_box;
	HaSamples samples[2];
	HaJob job;
	pg_atomic_uint32 outdated_databases; /* as the monitor has found them */
	pg_atomic_uint32 extension_updates;	 /* counts committed ALTER EXTENSION statements */

	/*
	 * Alerts (outgoing.h). The sender writes the list of channels. Messages go to the sender, and their answers back;
	 * `test` is an operator's. The rules worker writes the results of this node (eval.h); which one is the newest
	 * and what each is doing is in runs.h. The alerts worker writes the end of its last round (BOOTTIME), and
	 * since when the oldest critical notification waits (wall time; 0 = none).
	 */
	HaBox channels_box;
	HaChannelViews channels[2];
	HaOutgoing outgoing[HA_CHANNELS_MAX];
	HaOutgoing test;
	pg_atomic_uint32 test_asker; /* index of its PGPROC + 1 */
	HaBox silences_box;			 /* of the alerts worker */
	HaOutboxSilences silences[2];
	HaBox observed_box;
	HaObserved observed[2];
	pg_atomic_uint32 run_number;
	pg_atomic_uint32 run_lacking; /* 1: no worker could be started for the rules */
	HaRun run[HA_RUNS_MAX];
	HaBarred barred[HA_RUNS_MAX];
	pg_atomic_uint32 alerts_database_bad;  /* it can't be connected to (turns.c) */
	pg_atomic_uint32 sampler_database_bad; /* the same, as the sampler found */
	pg_atomic_uint64 alerts_round_us;
	pg_atomic_uint64 alerts_waiting_us;

	/* The WAL sender that was admitted last for each member: its process and its life, one word (gate.c). */
	pg_atomic_uint64 sender[HA_ID_MAX + 1];

	/* BOOTTIME since which a session makes each member a copy of this server; 0 = none does (gate.c). */
	pg_atomic_uint64 copy_since_us[HA_ID_MAX + 1];

	/* For HaStatus, by the maintenance worker. */
	pg_atomic_uint32 lag_limited;
	pg_atomic_uint32 pause_left_s;

	/* Counters for the views. */
	pg_atomic_uint64 refused;		 /* commits refused before they were written */
	pg_atomic_uint64 unacknowledged; /* connections closed after the commit, without an acknowledgement */

	char pad[PG_CACHE_LINE_SIZE];

	/* What each commit reads. Written by the ha worker. */
	pg_atomic_uint64 lease_until_us;   /* BOOTTIME; 0 = closed; PG_INT64_MAX = paused, no lease needed (R29) */
	pg_atomic_uint64 permits_until_us; /* the same, but it stays when the lease is closed (gate.h) */
	pg_atomic_uint64 lease_term;
	pg_atomic_uint64 generation;   /* the gate's, see HaGateView */
	pg_atomic_uint32 drain_wanted; /* the ha worker waits for commits in flight to end: set its latch */
	pg_atomic_uint64 permits_from; /* generation: permits of an older one are revoked (gate.h) */
	pg_atomic_uint64 seen_commit_lsn; /* HaPg.commit_lsn, as last read */
	HaBox gate_box;
	HaGateView gate[2];
	uint32_t in_flight_count;
	HaInFlight in_flight[FLEXIBLE_ARRAY_MEMBER] pg_attribute_aligned(PG_CACHE_LINE_SIZE);
} HaShmem;

/* NULL unless the library was preloaded and shared memory is there. */
extern HaShmem *ha_shmem;

/*
 * Installs the hooks that ask for the memory and set it up; called once, in _PG_init. `started` is called in the
 * postmaster each time that it has been set up: at a start, and at a restart of the backends.
 */
extern void ha_shmem_install(void (*started)(void));

/* For functions of SQL: raises one clear error unless the library was preloaded. */
extern void ha_shmem_require(void);

/* ---- Reading, in any process ---- */

/* False (and all zero) when the ha worker has not published anything yet. */
extern bool ha_shmem_status(HaStatus *status);
extern bool ha_shmem_events(HaEventList *list);

/* ---- Latches ---- */

/* Makes this process the one that *field names, until it exits; its latch is set when there is news for it. */
extern void ha_shmem_attach(pg_atomic_uint32 *field);

/* Sets the latch of the process that *field names, if there is one. Safe in every place, never blocks. */
extern void ha_shmem_wake(pg_atomic_uint32 *field);

/* ---- Queues ---- */

/*
 * From any process but the ha worker: an event of this member that the core does not know of (HA_EVENT_KIND_...); it
 * is passed on to the other members. False when the queue is full.
 */
extern bool ha_shmem_say(uint32_t kind, HaSeverity severity, const char *text);

/* The same, about a member. */
extern bool ha_shmem_say_of(HaId member, uint32_t kind, HaSeverity severity, const char *text);

/* Of the ha worker: takes one of them. */
extern bool ha_shmem_hear(HaId *member, uint32_t *kind, HaSeverity *severity, char text[HA_EVENT_TEXT_SIZE]);

/* Of the ha worker: a line for the server's log, written by the maintenance worker. When there is no room the line is
 * lost. */
extern void ha_shmem_log(HaSeverity severity, const char *text);

/* Writes the waiting lines to the log. Of the maintenance worker; and of the ha worker when it ends. */
extern void ha_shmem_log_drain(void);

#endif
