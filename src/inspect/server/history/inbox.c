/*
 * inbox.c: see inbox.h.
 *
 * The state of a slot has the hash of its report, whether the report is complete, and the count. The backend that
 * changes it from 0 writes the report, and only the sampler sets it to 0 again.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/inbox.h"

#include "access/xlog.h"
#include "common/clock.h"
#include "common/hashfn.h"
#include "libpq/libpq-be.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/process_kind.h"
#include "utils/guc.h"

#define COUNT_MASK ((UINT64CONST(1) << 23) - 1)
#define COMPLETE (UINT64CONST(1) << 23)
#define HASH_MASK (~(COUNT_MASK | COMPLETE))

typedef struct HaInbox
{
	pg_atomic_uint64 state[HA_INBOX_SLOTS];
	pg_atomic_uint64 lost_errors;
	HaInboxEntry report[HA_INBOX_SLOTS];
} HaInbox;

static HaInbox *inbox;

static void
init(void *memory)
{
	inbox = memory;
}

const HaShmemPart ha_inbox_shmem_part = {"pg_haops inbox", init, sizeof(HaInbox)};

/* A process without a PGPROC can exit at any instruction, which would leave its slot incomplete for good. */
bool
ha_inbox_is_open(void)
{
	return inbox != NULL && ha_guc_monitor && MyBackendType == B_BACKEND && MyProc != NULL &&
		ha_process_has_connection();
}

int64
ha_inbox_text_id(const char *redacted)
{
	return (int64) hash_bytes_extended((const unsigned char *) redacted, (int) strlen(redacted), 0);
}

static void
copy_name(char name[NAMEDATALEN], const char *from)
{
	strlcpy(name, from != NULL ? from : "", NAMEDATALEN);
}

void
ha_inbox_redact(const char *statement, HaRedaction known, char text[HA_INBOX_TEXT_SIZE])
{
	ha_redact(statement, known, text, HA_INBOX_TEXT_SIZE);
	for (size_t length = strlen(text); length > 0 && strchr("; ", text[length - 1]) != NULL; length--)
		text[length - 1] = '\0';
}

void
ha_inbox_describe(HaInboxEntry *report, HaActivityKind kind, const char *statement, HaRedaction known)
{
	memset(report, 0, HA_INBOX_KEY_SIZE);
	report->kind = kind;
	report->database = MyDatabaseId;
	report->user = MyProc->roleId;
	report->in_recovery = RecoveryInProgress();
	report->at_ms = ha_clock_wall_us() / 1000;
	report->other_text[0] = '\0';
	copy_name(report->database_name, MyProcPort->database_name);
	copy_name(report->user_name, MyProcPort->user_name);
	copy_name(report->application, application_name[0] != '\0' ? application_name : MyProcPort->application_name);
	ha_inbox_redact(statement != NULL ? statement : "", known, report->text);
	if (ha_redact_is_query(report->text))
		report->id = (int64) pgstat_get_my_query_id();
	report->has_query_id = report->id != 0;
	if (!report->has_query_id && report->text[0] != '\0')
		report->id = ha_inbox_text_id(report->text);
}

/* Returns false if the slot has another report. */
static bool
put_in_slot(int slot, uint64 hash, const HaInboxEntry *report)
{
	uint64 state = pg_atomic_read_u64(&inbox->state[slot]);

	do
	{
		if (state != 0 && ((state & HASH_MASK) != hash || (state & COUNT_MASK) == COUNT_MASK))
			return false;
	} while (!pg_atomic_compare_exchange_u64(&inbox->state[slot], &state, (state | hash) + 1));
	if (state == 0)
	{
		inbox->report[slot] = *report;
		pg_atomic_fetch_or_u64(&inbox->state[slot], COMPLETE);
	}
	return true;
}

void
ha_inbox_put(const HaInboxEntry *report)
{
	uint64 hash = hash_bytes_extended((const unsigned char *) report, HA_INBOX_KEY_SIZE, 0);

	for (uint64 i = 0; i < HA_INBOX_SLOTS; i++)
	{
		if (put_in_slot((int) ((hash + i) % HA_INBOX_SLOTS), hash & HASH_MASK, report))
			return;
	}
	if (report->kind == HA_ACTIVITY_ERRORS)
		pg_atomic_fetch_add_u64(&inbox->lost_errors, 1);
}

int64
ha_inbox_take(int slot, HaInboxEntry *report)
{
	if ((pg_atomic_read_u64(&inbox->state[slot]) & COMPLETE) == 0)
		return 0;
	pg_read_barrier();
	*report = inbox->report[slot];
	return (int64) (pg_atomic_exchange_u64(&inbox->state[slot], 0) & COUNT_MASK);
}

int64
ha_inbox_take_lost(void)
{
	return (int64) pg_atomic_exchange_u64(&inbox->lost_errors, 0);
}
