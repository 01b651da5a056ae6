/*
 * shmem.h: shared memory. Each domain has its own struct; this one has the status, the events, latches and queues.
 *
 * All are zeroed at every start of the server and at every crash restart of its backends. The lease and the gate are
 * closed then, so everything fails closed.
 *
 * The comment at each field names the process that writes it. There are no locks, because the ha worker must not wait
 * for a process that was stopped while it held one. A value of more than one word lies in a box: two copies and a
 * version. A box has one writer, which never waits; readers try again if the value changed while they copied it. There
 * are no pointers and no descriptors in the structs. A field belongs to the lowest domain that uses it.
 */
#ifndef HA_RUNTIME_SERVER_SHMEM_H
#define HA_RUNTIME_SERVER_SHMEM_H

#include "runtime/server/compat.h"

#include "consensus/pure/node.h"
#include "port/atomics.h"
#include "status/pure/event_catalog.h"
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

/* The same for a string, of which only the used bytes are touched. The result is palloc'd; NULL stands for false. */
extern void ha_box_write_text(HaBox *box, void *copies, const char *text, size_t size);
extern char *ha_box_read_text(HaBox *box, const void *copies, size_t size);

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
	HaEventRecord event;
} HaSaySlot;

/* One writer (the ha worker), one reader (the maintenance worker, who may wait for the log). */
typedef struct HaLogLine
{
	HaSeverity severity;
	char text[HA_LOG_LINE_SIZE];
} HaLogLine;

/* ---- The struct ---- */

typedef struct HaShmem
{
	/* Written by the ha worker. */
	HaBox status_box;
	HaStatus status[2];
	HaBox events_box;
	HaEventList events[2];
	pg_atomic_uint64 changes; /* grows with each event and each change of role, leader or configuration */

	/* Log lines of the ha worker: it adds at `head`, whoever may block takes at `tail`. */
	pg_atomic_uint32 log_head;
	pg_atomic_uint32 log_tail;
	pg_atomic_uint32 log_written; /* how many of them the log has taken */
	HaLogLine log_line[HA_LOG_LINES_MAX];

	/* Whose latch to set: index of the PGPROC + 1, 0 = not running. Written by each. */
	pg_atomic_uint32 ha_proc;
	pg_atomic_uint32 maintenance_proc;
	pg_atomic_uint32 sender_proc;
	pg_atomic_uint32 alerts_proc;
	pg_atomic_uint32 monitor_proc;

	/* From any process to the ha worker. */
	HaRequestSlot request[HA_REQUESTS_MAX];
	HaSaySlot say[HA_SAYS_MAX];
} HaShmem;

/* NULL unless the library was preloaded and shared memory is there. */
extern HaShmem *ha_shmem;

/* A domain's struct. extension/server/init.c lists them. */
typedef struct HaShmemPart
{
	const char *name;
	void (*init)(void *memory); /* it is zeroed */
	Size size;
	Size size_per_process; /* of an array at its end, with ha_shmem_process_count() elements */
} HaShmemPart;

extern const HaShmemPart ha_runtime_shmem_part;
extern uint32 ha_shmem_process_count(void);

/*
 * Installs the hooks that ask for the memory and set it up; called once, in _PG_init. `started` is called in the
 * postmaster each time that it has been set up: at a start, and at a restart of the backends. NULL ends `parts`.
 */
extern void ha_shmem_install(const HaShmemPart *const *parts, void (*started)(void));

/* For functions of SQL: raises one clear error unless the library was preloaded. */
extern void ha_shmem_require(void);

/* This function tells whether a caught error is that of ha_shmem_require(). */
extern bool ha_shmem_was_missing(const ErrorData *error);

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
 * From any process but the ha worker: an event of this member that the core does not know of (see HA_EVENT()); it
 * is passed on to the other members. False when the queue is full.
 */
extern bool ha_shmem_say(HaEventRecord event);

/* The same, about a member. */
extern bool ha_shmem_say_of(HaId member, HaEventRecord event);

/* Of the ha worker: takes one of them. */
extern bool ha_shmem_hear(HaEventRecord *event);

/* Of the ha worker: a line for the server's log, written by the maintenance worker. When there is no room the line is
 * lost. */
extern void ha_shmem_log(HaSeverity severity, const char *text);

/* Writes the waiting lines to the log. Of the maintenance worker; and of the ha worker when it ends. */
extern void ha_shmem_log_drain(void);

#endif
