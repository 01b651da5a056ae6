/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/shmem.h"

#include "runtime/server/hook.h"
#include "storage/ipc.h"
#include "storage/lwlock.h"
#include "storage/shmem.h"

/* Zero bytes are a valid atomic variable only if it needs no semaphore. */
#ifdef PG_HAVE_ATOMIC_U32_SIMULATION
#error "pg_haops needs native atomic operations"
#endif

/* How often a reader tries again before it gives up; each time the writer was faster than a copy. */
#define BOX_TRIES_MAX 1000

enum
{
	SAY_FREE,
	SAY_CLAIMED,
	SAY_POSTED
};

HaShmem *ha_shmem = NULL;

static shmem_request_hook_type prev_shmem_request_hook = NULL;
static shmem_startup_hook_type prev_shmem_startup_hook = NULL;
static const HaShmemPart *const *all_parts = NULL;
static void (*when_started)(void) = NULL;

/* ---- Boxes ---- */

static inline char *
box_copy(const void *copies, uint64 version, size_t size)
{
	return (char *) copies + (version & 1) * size;
}

void
ha_box_write(HaBox *box, void *copies, const void *value, size_t size)
{
	uint64 version = pg_atomic_read_u64(&box->version) + 1;

	pg_write_barrier();
	memcpy(box_copy(copies, version, size), value, size);
	pg_write_barrier();
	pg_atomic_write_u64(&box->version, version);
}

bool
ha_box_read(const HaBox *box, const void *copies, void *value, size_t size)
{
	for (int i = 0; i < BOX_TRIES_MAX; i++)
	{
		uint64 version = pg_atomic_read_u64(unconstify(pg_atomic_uint64 *, &box->version));

		if (version == 0)
			break;
		pg_read_barrier();
		memcpy(value, box_copy(copies, version, size), size);
		pg_read_barrier();
		if (pg_atomic_read_u64(unconstify(pg_atomic_uint64 *, &box->version)) == version)
			return true;
	}
	memset(value, 0, size);
	return false;
}

void
ha_box_write_text(HaBox *box, void *copies, const char *text, size_t size)
{
	uint64 version = pg_atomic_read_u64(&box->version) + 1;

	pg_write_barrier();
	strlcpy(box_copy(copies, version, size), text, size);
	pg_write_barrier();
	pg_atomic_write_u64(&box->version, version);
}

char *
ha_box_read_text(HaBox *box, const void *copies, size_t size)
{
	uint64 version;

	for (int i = 0; i < BOX_TRIES_MAX && (version = pg_atomic_read_u64(&box->version)) != 0; i++)
	{
		char *text;

		pg_read_barrier();
		text = pnstrdup(box_copy(copies, version, size), size - 1);
		pg_read_barrier();
		if (pg_atomic_read_u64(&box->version) == version)
			return text;
		pfree(text);
	}
	return NULL;
}

bool
ha_shmem_status(HaStatus *status)
{
	return ha_box_read(&ha_shmem->status_box, ha_shmem->status, status, sizeof(*status));
}

bool
ha_shmem_events(HaEventList *list)
{
	return ha_box_read(&ha_shmem->events_box, ha_shmem->events, list, sizeof(*list));
}

/* ---- Set-up ---- */

uint32
ha_shmem_process_count(void)
{
	return (uint32) MaxBackends + NUM_AUXILIARY_PROCS;
}

static void
init(void *memory)
{
	ha_shmem = memory;
}

const HaShmemPart ha_runtime_shmem_part = {"pg_haops", init, sizeof(HaShmem)};

static Size
size_of(const HaShmemPart *part)
{
	return add_size(part->size, mul_size(ha_shmem_process_count(), part->size_per_process));
}

static void
request_shmem(void)
{
	if (prev_shmem_request_hook)
		prev_shmem_request_hook();
	for (const HaShmemPart *const *part = all_parts; *part != NULL; part++)
		RequestAddinShmemSpace(CACHELINEALIGN(size_of(*part)));
}

/* Runs at each start of the server, and again when the backends are restarted after a crash. */
static void
start_shmem(void)
{
	if (prev_shmem_startup_hook)
		prev_shmem_startup_hook();

	LWLockAcquire(AddinShmemInitLock, LW_EXCLUSIVE);
	for (const HaShmemPart *const *part = all_parts; *part != NULL; part++)
	{
		bool found; /* never: processes are forked */

		/* A new segment is zero. Most of it stays untouched, and so takes no memory. */
		(*part)->init(ShmemInitStruct((*part)->name, size_of(*part), &found));
	}
	LWLockRelease(AddinShmemInitLock);
	when_started();
}

void
ha_shmem_install(const HaShmemPart *const *parts, void (*started)(void))
{
	all_parts = parts;
	when_started = started;
	HA_HOOK_INSTALL(shmem_request_hook, request_shmem, prev_shmem_request_hook);
	HA_HOOK_INSTALL(shmem_startup_hook, start_shmem, prev_shmem_startup_hook);
}

/* Other libraries that are not preloaded raise the same SQLSTATE, so our error also names the condition that failed. */
#define PRELOAD_CONDITION "pg_haops_preloaded"

void
ha_shmem_require(void)
{
	if (ha_shmem == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE), errmsg("pg_haops is not loaded"),
				 errhint("Add \"pg_haops\" to shared_preload_libraries, and restart."),
				 err_generic_string(PG_DIAG_CONSTRAINT_NAME, PRELOAD_CONDITION)));
}

bool
ha_shmem_was_missing(const ErrorData *error)
{
	return error->constraint_name != NULL && strcmp(error->constraint_name, PRELOAD_CONDITION) == 0;
}

/* ---- Latches ---- */

static void
detach(int code, Datum field)
{
	pg_atomic_write_u32((pg_atomic_uint32 *) DatumGetPointer(field), 0);
}

void
ha_shmem_attach(pg_atomic_uint32 *field)
{
	before_shmem_exit(detach, PointerGetDatum(field));
	pg_atomic_write_u32(field, (uint32) ha_my_proc_number() + 1);
}

void
ha_shmem_wake(pg_atomic_uint32 *field)
{
	uint32 proc = pg_atomic_read_u32(field);

	if (proc != 0)
		SetLatch(&ProcGlobal->allProcs[proc - 1].procLatch);
}

/* ---- Events from other processes ---- */

bool
ha_shmem_say(HaEventRecord event)
{
	return ha_shmem_say_of(0, event);
}

bool
ha_shmem_say_of(HaId member, HaEventRecord event)
{
	for (int i = 0; i < HA_SAYS_MAX; i++)
	{
		HaSaySlot *slot = &ha_shmem->say[i];
		uint32 expected = SAY_FREE;

		if (!pg_atomic_compare_exchange_u32(&slot->state, &expected, SAY_CLAIMED))
			continue;
		slot->event = event;
		slot->event.member = member;
		pg_write_barrier();
		pg_atomic_write_u32(&slot->state, SAY_POSTED);
		ha_shmem_wake(&ha_shmem->ha_proc);
		return true;
	}
	return false;
}

bool
ha_shmem_hear(HaEventRecord *event)
{
	for (int i = 0; i < HA_SAYS_MAX; i++)
	{
		HaSaySlot *slot = &ha_shmem->say[i];

		if (pg_atomic_read_u32(&slot->state) != SAY_POSTED)
			continue;
		pg_read_barrier();
		*event = slot->event;
		pg_memory_barrier();
		pg_atomic_write_u32(&slot->state, SAY_FREE);
		return true;
	}
	return false;
}

/* ---- Log lines ---- */

void
ha_shmem_log(HaSeverity severity, const char *text)
{
	uint32 head = pg_atomic_read_u32(&ha_shmem->log_head);
	HaLogLine *line = &ha_shmem->log_line[head % HA_LOG_LINES_MAX];

	if (head - pg_atomic_read_u32(&ha_shmem->log_tail) >= HA_LOG_LINES_MAX)
		return;
	pg_memory_barrier();
	line->severity = severity;
	strlcpy(line->text, text, sizeof(line->text));
	pg_write_barrier();
	pg_atomic_write_u32(&ha_shmem->log_head, head + 1);
	ha_shmem_wake(&ha_shmem->maintenance_proc);
}

void
ha_shmem_log_drain(void)
{
	for (;;)
	{
		uint32 tail = pg_atomic_read_u32(&ha_shmem->log_tail);
		HaLogLine line;

		if (tail == pg_atomic_read_u32(&ha_shmem->log_head))
			return;
		pg_read_barrier();
		line = ha_shmem->log_line[tail % HA_LOG_LINES_MAX];
		if (!pg_atomic_compare_exchange_u32(&ha_shmem->log_tail, &tail, tail + 1))
			continue;
		ereport(line.severity == HA_SEVERITY_INFO ? LOG : WARNING, (errmsg("pg_haops: %s", line.text)));
		if (message_level_is_interesting(line.severity == HA_SEVERITY_INFO ? LOG : WARNING))
			pg_atomic_fetch_add_u32(&ha_shmem->log_written, 1);
	}
}
