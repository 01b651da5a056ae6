/*
 * blockers.c: see blockers.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/blockers.h"

#include "common/clock.h"
#include "common/hashfn.h"
#include "common/ip.h"
#include "executor/spi.h"
#include "inspect/server/history/inbox.h"
#include "inspect/server/history/relation_name.h"
#include "inspect/server/history/shmem.h"
#include "inspect/server/history/writer.h"
#include "inspect/server/locks/parts.h"
#include "runtime/server/encoding.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"
#include "runtime/server/monitor_transaction.h"

#define GROUPS_MAX 20	 /* of one blocker; further waiters are counted in a group without names */
#define PASSING_MS 30000 /* separates a short wait from a long transaction */
#define NAME_LIMIT_MS 20000

/* Waiters with the same lock, user, application and statement. */
typedef struct WaiterGroup
{
	uint64 key;
	HaActivityRow row;
	Oid database;
	Oid relation;	   /* whose name is not known yet */
	int64 unstored_ms; /* start of what the row counts; 0 = nothing */
} WaiterGroup;

typedef struct Blocker
{
	MemoryContext context;
	HaLockProc identity;
	HaLockWait lock; /* the last wait for it */
	HaBlocking summary;
	HaActivityRow row; /* with its own labels */
	int samples;	   /* with a waiter; a blocker that was seen once is not recorded */
	int peak;
	bool released;
	bool holds_up_replay; /* The rule on lag reports such a blocker, so the rule on locks does not get it. */
	List *groups;
	const WaiterGroup *latest;
} Blocker;

typedef struct Sample
{
	const HaBackends *backends;
	const HaLockWaits *waits;
	const HaLockWait **wait_of; /* by process */
	int64 now_ms;
	int64 elapsed_ms;
} Sample;

static Blocker *blockers[HA_BLOCKINGS_MAX];
static int blocker_count;
static TimestampTz previous_sample;

/* An advisory lock can outlive transactions. */
static bool
is_same(const Blocker *blocker, const HaLockProc *proc)
{
	return proc->pid == blocker->identity.pid && (proc->pid != 0 || proc->xid == blocker->identity.xid) &&
		(blocker->lock.tag.locktag_type == LOCKTAG_ADVISORY ||
		 VirtualTransactionIdEquals(proc->vxid, blocker->identity.vxid));
}

static Blocker *
find_blocker(const HaLockWait *wait)
{
	for (int i = 0; i < blocker_count; i++)
	{
		if (blockers[i]->lock.blocker == wait->blocker && !blockers[i]->released &&
			(blockers[i]->lock.tag.locktag_type == LOCKTAG_ADVISORY) == (wait->tag.locktag_type == LOCKTAG_ADVISORY))
			return blockers[i];
	}
	return NULL;
}

static int64
wait_start_ms(const Sample *sample, const HaLockWait *wait)
{
	return wait->since != 0 ? Min(ha_unix_ms(wait->since), sample->now_ms) : sample->now_ms;
}

/* The wait for the head of the chain; but a long holder that waits in passing keeps its victims. NULL in a deadlock. */
static const HaLockWait *
cause_of(const Sample *sample, const HaLockWait *wait)
{
	for (int depth = 0; wait->blocker >= 0 && depth < sample->waits->count; depth++)
	{
		const HaLockWait *next = sample->wait_of[wait->blocker];

		if (next == NULL)
			return wait;
		if (!wait->queued && wait->tag.locktag_type != LOCKTAG_TUPLE &&
			sample->now_ms - wait_start_ms(sample, next) < PASSING_MS)
		{
			const PgBackendStatus *holder = ha_backends_find(sample->backends, sample->waits->proc[wait->blocker].pid);

			if (holder != NULL &&
				wait_start_ms(sample, next) - ha_unix_ms(holder->st_xact_start_timestamp) > PASSING_MS)
				return wait;
		}
		wait = next;
	}
	return NULL;
}

static void
describe_session(const PgBackendStatus *status, const char **label)
{
	char host[NI_MAXHOST] = "local";
	int family = status->st_clientaddr.addr.ss_family;

	if (family == AF_INET || family == AF_INET6)
		(void) pg_getnameinfo_all(&status->st_clientaddr.addr, (int) status->st_clientaddr.salen, host, sizeof(host),
								  NULL, 0, NI_NUMERICHOST);
	label[HA_LABEL_DATABASE] = ha_recorder_database(status->st_databaseid);
	label[HA_LOCK_DATABASE_OID] = psprintf("%u", status->st_databaseid);
	label[HA_LABEL_USER] = ha_recorder_user(status->st_userid, status->st_databaseid);
	label[HA_LOCK_APPLICATION] = ha_backend_application(status);
	label[HA_LOCK_CLIENT] = family != AF_UNSPEC ? pstrdup(host) : NULL;
	label[HA_LOCK_QUERY] = ha_recorder_session_query(status);
	if (status->st_state == STATE_IDLEINTRANSACTION || status->st_state == STATE_IDLEINTRANSACTION_ABORTED)
		label[HA_LOCK_STATE] = "idle in transaction";
	else
		label[HA_LOCK_STATE] = status->st_state == STATE_IDLE ? "idle" : "active";
}

void
ha_blockers_describe_prepared(TransactionId xid, const char **label)
{
	MemoryContext caller = CurrentMemoryContext;
	char *query = psprintf("SELECT dbid, ownerid, gid FROM pg_prepared_xact() WHERE transaction = '%u'", xid);

	label[HA_LOCK_STATE] = "prepared";
	PushActiveSnapshot(GetTransactionSnapshot());
	SPI_connect();
	if (SPI_execute(query, true, 1) == SPI_OK_SELECT && SPI_processed > 0)
	{
		HeapTuple tuple = SPI_tuptable->vals[0];
		Oid database = atooid(SPI_getvalue(tuple, SPI_tuptable->tupdesc, 1));

		MemoryContextSwitchTo(caller);
		label[HA_LABEL_DATABASE] = ha_recorder_database(database);
		label[HA_LOCK_DATABASE_OID] = psprintf("%u", database);
		label[HA_LABEL_USER] = ha_recorder_user(atooid(SPI_getvalue(tuple, SPI_tuptable->tupdesc, 2)), database);
		label[HA_LOCK_GID] = ha_encoding_to_utf8(SPI_getvalue(tuple, SPI_tuptable->tupdesc, 3), database);
	}
	SPI_finish();
	PopActiveSnapshot();
}

static void
keep_labels(MemoryContext context, HaActivityRow *row, int first, int last)
{
	for (int i = first; i <= last; i++)
		row->label[i] = row->label[i] != NULL ? MemoryContextStrdup(context, row->label[i]) : "";
}

/* In a queue, waits are older than the turn of each holder. Only the first sample cannot know that. */
static Blocker *
add_blocker(const Sample *sample, const HaLockWait *cause)
{
	const HaLockProc *proc = &sample->waits->proc[cause->blocker];
	const PgBackendStatus *status = ha_backends_find(sample->backends, proc->pid);
	Blocker entry = {.identity = *proc, .lock = *cause, .summary.pid = proc->pid};
	int64 id[] = {sample->now_ms, proc->pid, cause->blocker, cause->tag.locktag_type};

	if (blocker_count == HA_BLOCKINGS_MAX || (status == NULL && proc->pid != 0))
		return NULL;
	if (status != NULL)
		describe_session(status, entry.row.label);
	else
		ha_blockers_describe_prepared(proc->xid, entry.row.label);
	entry.context = AllocSetContextCreate(TopMemoryContext, "pg_haops blocker", ALLOCSET_SMALL_SIZES);
	keep_labels(entry.context, &entry.row, HA_LABEL_DATABASE, HA_LOCK_DATABASE_OID);
	entry.row.id = (int64) (hash_bytes_extended((unsigned char *) id, sizeof(id), 0) >> 1);
	entry.row.value[HA_LOCK_PID] = proc->pid;
	entry.summary.first_ms = Max(wait_start_ms(sample, cause), Min(ha_unix_ms(previous_sample), sample->now_ms));
	strlcpy(entry.summary.gid, entry.row.label[HA_LOCK_GID], sizeof(entry.summary.gid));
	strlcpy(entry.summary.database, entry.row.label[HA_LABEL_DATABASE], sizeof(entry.summary.database));
	strlcpy(entry.summary.user, entry.row.label[HA_LABEL_USER], sizeof(entry.summary.user));
	strlcpy(entry.summary.application, entry.row.label[HA_LOCK_APPLICATION], sizeof(entry.summary.application));
	blockers[blocker_count] = memcpy(MemoryContextAlloc(entry.context, sizeof(entry)), &entry, sizeof(entry));
	return blockers[blocker_count++];
}

/* The row has the database as a label of its own. */
static const char *
target_within_database(HaLockWait wait)
{
	bool has_database = wait.tag.locktag_type == LOCKTAG_ADVISORY || wait.tag.locktag_type == LOCKTAG_OBJECT;

	if (has_database && wait.tag.locktag_field1 != MyDatabaseId)
		wait.tag.locktag_field1 = InvalidOid;
	return ha_encoding_to_utf8(ha_locks_target(&wait), MyDatabaseId);
}

/* The labels that a group adds to those of its blocker. */
static WaiterGroup
describe_group(const Blocker *blocker, const HaLockWait *cause, const PgBackendStatus *waiter)
{
	const LOCKTAG *tag = cause->has_row ? &cause->row : &cause->tag;
	WaiterGroup group = {.row = blocker->row};
	const char **label = group.row.label;

	label[HA_LOCK_TYPE] = ha_locks_type(cause);
	label[HA_LOCK_MODE] = ha_locks_mode(&cause->tag, cause->blocker_modes);
	if (cause->kind == HA_WAIT_LOCK &&
		(tag->locktag_type == LOCKTAG_RELATION || tag->locktag_type == LOCKTAG_RELATION_EXTEND ||
		 tag->locktag_type == LOCKTAG_PAGE || tag->locktag_type == LOCKTAG_TUPLE))
	{
		group.database = tag->locktag_field1;
		group.relation = tag->locktag_field2;
		label[HA_LOCK_TARGET] = psprintf("relation %u", group.relation);
	}
	else
		label[HA_LOCK_TARGET] = target_within_database(*cause);
	if (waiter == NULL)
		return group;
	label[HA_LOCK_WAITER_USER] = ha_recorder_user(waiter->st_userid, waiter->st_databaseid);
	label[HA_LOCK_WAITER_APPLICATION] = ha_backend_application(waiter);
	label[HA_LOCK_WAITER_QUERY] = ha_recorder_session_query(waiter);
	for (int i = HA_LOCK_TYPE; i <= HA_LOCK_WAITER_QUERY; i++)
	{
		if (label[i] != NULL)
			group.key = hash_bytes_extended((const unsigned char *) label[i], (int) strlen(label[i]), group.key);
	}
	return group;
}

static WaiterGroup *
find_group(Blocker *blocker, const HaLockWait *cause, const PgBackendStatus *waiter)
{
	WaiterGroup entry = describe_group(blocker, cause, waiter);
	MemoryContext caller;

	for (int i = 0; i < list_length(blocker->groups); i++)
	{
		WaiterGroup *group = list_nth(blocker->groups, i);

		if (group->key == entry.key || i == GROUPS_MAX)
			return group;
	}
	if (list_length(blocker->groups) == GROUPS_MAX)
		entry = describe_group(blocker, cause, NULL);
	keep_labels(blocker->context, &entry.row, HA_LOCK_TYPE, HA_LOCK_WAITER_QUERY);
	caller = MemoryContextSwitchTo(blocker->context);
	blocker->groups = lappend(blocker->groups, memcpy(palloc(sizeof(entry)), &entry, sizeof(entry)));
	MemoryContextSwitchTo(caller);
	return llast(blocker->groups);
}

/* The alert on lag refers to the statement by an id. */
static void
note_replay_blocker(Blocker *blocker, WaiterGroup *group)
{
	const char *query = blocker->row.label[HA_LOCK_QUERY];

	blocker->holds_up_replay = true;
	group->row.value[HA_LOCK_TEXT_ID] = (int64) ((uint64) ha_inbox_text_id(query) >> 1);
	ha_recorder_reported_text(group->row.value[HA_LOCK_TEXT_ID], query, true);
}

static void
count_wait(const Sample *sample, const HaLockWait *wait)
{
	const PgBackendStatus *waiter = ha_backends_find(sample->backends, sample->waits->proc[wait->proc].pid);
	const HaLockWait *cause = waiter != NULL && !ha_backend_is_ours(waiter) ? cause_of(sample, wait) : NULL;
	Blocker *blocker = cause != NULL ? find_blocker(cause) : NULL;
	WaiterGroup *group;
	int64 *value;

	if (cause != NULL && blocker == NULL)
		blocker = add_blocker(sample, cause);
	if (blocker == NULL)
		return;
	blocker->latest = group = find_group(blocker, cause, waiter);
	blocker->lock = *cause;
	if (waiter->st_backendType == B_STARTUP)
		note_replay_blocker(blocker, group);
	if (blocker->summary.last_ms != sample->now_ms)
	{
		blocker->samples++;
		blocker->summary.blocked = 0;
		blocker->summary.last_ms = sample->now_ms;
	}
	blocker->summary.blocked++;
	blocker->summary.waited_ms += sample->elapsed_ms;
	blocker->peak = Max(blocker->peak, blocker->summary.blocked);
	value = group->row.value;
	value[HA_LOCK_WAITS] += blocker->samples == 1 || wait->since >= previous_sample || value[HA_LOCK_FIRST_MS] == 0;
	if (value[HA_LOCK_FIRST_MS] == 0)
		value[HA_LOCK_FIRST_MS] = Max(wait_start_ms(sample, wait), blocker->summary.first_ms);
	value[HA_LOCK_LAST_MS] = sample->now_ms;
	value[HA_LOCK_WAITED_MS] += sample->elapsed_ms;
	group->unstored_ms = group->unstored_ms != 0 ? group->unstored_ms : sample->now_ms - sample->elapsed_ms;
}

static void
count_waits(Sample *sample)
{
	const HaLockWaits *waits = sample->waits = ha_locks_collect();

	sample->wait_of = palloc0(sizeof(void *) * waits->proc_count);
	for (int i = 0; i < waits->count; i++)
		sample->wait_of[waits->proc[waits->wait[i].proc].leader] = &waits->wait[i];
	for (int i = 0; i < blocker_count; i++)
		blockers[i]->released |= !is_same(blockers[i], &waits->proc[blockers[i]->lock.blocker]);
	for (int i = 0; i < waits->count; i++)
		count_wait(sample, &waits->wait[i]);
}

static void
name_tables(Blocker *blocker, int64 now_ms)
{
	for (int i = 0; i < list_length(blocker->groups); i++)
	{
		WaiterGroup *group = list_nth(blocker->groups, i);
		const char *name = OidIsValid(group->relation) ? ha_relation_name(group->database, group->relation) : NULL;

		if (name != NULL && name[0] != '\0')
			group->row.label[HA_LOCK_TARGET] = MemoryContextStrdup(blocker->context, name);
		if (name != NULL || llabs(now_ms - group->unstored_ms) > NAME_LIMIT_MS)
			group->relation = InvalidOid;
	}
	strlcpy(blocker->summary.target, blocker->latest->row.label[HA_LOCK_TARGET], sizeof(blocker->summary.target));
}

static void
remove_blocker(int index)
{
	MemoryContextDelete(blockers[index]->context);
	blockers[index] = blockers[--blocker_count];
}

void
ha_blockers_sample(const HaBackends *backends, int64 now_ms, int seconds)
{
	static HaBlockings current;
	Sample sample = {.backends = backends, .now_ms = now_ms, .elapsed_ms = seconds * INT64CONST(1000)};
	bool changed = current.count > 0 || (previous_sample == 0 && pg_atomic_read_u64(&ha_recorder_shmem->sampled_us));
	TimestampTz began = GetCurrentTimestamp();

	if (backends->any_blocked || blocker_count > 0)
	{
		ha_monitor_begin();
		count_waits(&sample);
	}
	previous_sample = began;
	current.count = 0;
	for (int i = blocker_count; --i >= 0;)
	{
		Blocker *blocker = blockers[i];

		if (!blocker->released && blocker->summary.last_ms != now_ms)
			blocker->released = !ha_locks_is_held(blocker->lock.blocker, &blocker->lock.tag,
												  blocker->lock.blocker_modes);
		if (blocker->samples > 1)
			name_tables(blocker, now_ms);
		/* The first alert should have the table's name. */
		if (blocker->samples > 1 && !blocker->released && !blocker->holds_up_replay &&
			(!OidIsValid(blocker->latest->relation) || blocker->samples > 5))
			current.blocking[current.count++] = blocker->summary;
		else if (blocker->samples <= 1 && blocker->released)
			remove_blocker(i);
	}
	if (changed || current.count > 0)
		ha_box_write(&ha_recorder_shmem->blockings_box, ha_recorder_shmem->blockings, &current, sizeof(current));
	pg_atomic_write_u64(&ha_recorder_shmem->sampled_us, (uint64) ha_clock_boot_us());
}

int64
ha_blockers_first_ms(int proc)
{
	for (int i = 0; i < blocker_count; i++)
	{
		if (blockers[i]->lock.blocker == proc && !blockers[i]->released)
			return blockers[i]->summary.first_ms;
	}
	return 0;
}

void
ha_blockers_flush(int64 now_ms, bool all)
{
	int64 from_ms = now_ms - 1;

	for (int i = blocker_count; --i >= 0;)
	{
		Blocker *blocker = blockers[i];
		bool finished = blocker->released;

		for (int k = 0; blocker->samples > 1 && k < list_length(blocker->groups); k++)
		{
			WaiterGroup *group = list_nth(blocker->groups, k);

			if (OidIsValid(group->relation) && !all)
				finished = false;
			else if (group->unstored_ms != 0)
			{
				from_ms = Min(from_ms, group->unstored_ms);
				group->row.value[HA_LOCK_PEAK] = blocker->peak;
				ha_recorder_row(HA_ACTIVITY_LOCKS, &group->row);
				group->row.value[HA_LOCK_WAITS] = group->row.value[HA_LOCK_WAITED_MS] = group->unstored_ms = 0;
			}
		}
		if (finished)
			remove_blocker(i);
	}
	ha_recorder_flush(HA_ACTIVITY_LOCKS, from_ms, now_ms);
}
