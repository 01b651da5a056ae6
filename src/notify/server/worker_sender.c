/*
 * worker_sender.c: the sender worker. It has notifications sent by its helper (notifier.h), runs the operator's
 * hooks, and keeps the web process running (web.h).
 *
 * It holds no lock and no snapshot, has no database connection, and runs on standbys and during recovery, too. No lease
 * and no failover depends on it. It ends within five seconds.
 *
 * The loop: read what changed in shared memory, serve the hooks and the channels, then wait for a latch, a socket or
 * the time that one of them returned.
 */
#include "runtime/server/workers.h"

#include <signal.h>
#include <unistd.h>

#include "common/clock.h"
#include "status/pure/members.h"
#include "status/pure/readiness.h"
#include "postmaster/bgworker.h"
#include "postmaster/interrupt.h"
#include "notify/server/guc_sender.h"
#include "cluster/server/hooks.h"
#include "cluster/server/preflight.h"
#include "notify/server/sender.h"
#include "runtime/server/shmem.h"
#include "web/server/web.h"
#include "storage/ipc.h"
#include "storage/pmsignal.h"
#include "utils/guc.h"
#include "utils/memutils.h"

/* Longest time between two turns; changes set the latch. */
#define REST_MS 1000

/* How long the core may take to say that this member has joined. */
#define RETURNED_US (500 * HA_US_PER_MS)

/* How long hooks may still run when the server stops. */
#define STOP_MS 3500

/* How long the readiness for a failover must have changed before an event says so. */
#define UNREADY_HOLD_US (20 * 1000 * HA_US_PER_MS)
#define READY_HOLD_US (5 * 1000 * HA_US_PER_MS)

#define LEADERLESS_US (5 * 1000 * HA_US_PER_MS) /* beyond two election timeouts */

/* After an event about a member; by then the log contains it. */
#define MEMBERS_AGAIN_US (2000 * HA_US_PER_MS)

/* Copies from shared memory; too large for the stack. */
static HaStatus status;
static HaEventList events;

static void
child_ended(SIGNAL_ARGS)
{
	int save_errno = errno;

	SetLatch(MyLatch);
	errno = save_errno;
}

/* ---- Turns ---- */

/* The name of the cluster for people; without one, that of the machine. */
static const char *
cluster_text(void)
{
	static char host[HA_NAME_SIZE];

	if (!ha_preflight_member && cluster_name[0] == '\0' && host[0] == '\0')
		(void) gethostname(host, sizeof(host) - 1);
	return cluster_name[0] != '\0' ? cluster_name : host;
}

/* Does the last event say so? Without one the cluster was ready. */
static bool
is_told(HaEventLog log, bool ready, HaId cause)
{
	for (uint32_t i = log.count; i-- > 0;)
		if (log.record[i].kind == HA_EVENT_KIND_READINESS)
			return (log.record[i].severity == HA_SEVERITY_INFO) == ready && (log.record[i].member == 0 || cause != 0);
	return ready;
}

/* A member whose absence explains that the cluster is not ready; 0 = none. */
static HaId
missed_member(void)
{
	for (uint32_t i = 0; i < status.summary_count; i++)
		if (status.summary[i].seen_ms > status.election_timeout_ms &&
			ha_cluster_event_needs(&status.config, status.summary[i].id))
			return status.summary[i].id;
	return 0;
}

/* The leader writes an event when a failover would not succeed any more, and when it would again. */
static void
watch_readiness(HaEventLog log, HaNow now)
{
	static HaUs differs_since_us = 0;
	static bool was_ready = true;
	char text[HA_EVENT_TEXT_SIZE];
	HaReadiness readiness = ha_readiness(&status, NULL);
	bool alone = status.has_config && status.config.member_count == 1;
	bool ready = readiness == HA_READINESS_READY || alone;
	HaId cause = ready ? 0 : missed_member();

	if (!status.gate.open || status.lease_left_us <= 0 || readiness == HA_READINESS_UNKNOWN ||
		readiness == HA_READINESS_PAUSED || is_told(log, ready, cause))
	{
		differs_since_us = 0;
		return;
	}
	if (differs_since_us == 0 || ready != was_ready)
		differs_since_us = now.mono_us;
	was_ready = ready;
	if (now.mono_us - differs_since_us < (ready ? READY_HOLD_US : UNREADY_HOLD_US))
		return;
	differs_since_us = 0;
	snprintf(text, sizeof(text), "%s%s",
			 ready ? "" : "the next failure will not fail over: ", ha_readiness_text(readiness, false));
	ha_shmem_say_of(cause, HA_EVENT_KIND_READINESS, ready ? HA_SEVERITY_INFO : HA_SEVERITY_WARNING, text);
}

/* The leader writes an event when a member does not answer, and when it answers again. */
static void
watch_members(HaEventLog log, HaNow now)
{
	static HaUs next_us = 0;
	char text[HA_EVENT_TEXT_SIZE];
	const HaMember *member;
	bool silent;

	/* What it knows of the others is old when it has just got its lease. */
	if (!status.gate.open || status.lease_left_us <= 0)
		next_us = now.mono_us + MEMBERS_AGAIN_US;
	if (now.mono_us < next_us)
		return;
	member = ha_members_untold(&status, log, &silent);
	if (member == NULL)
		return;
	next_us = now.mono_us + MEMBERS_AGAIN_US;
	if (silent)
		snprintf(text, sizeof(text), "member \"%s\" has not been heard for %u s", member->name,
				 ha_status_summary(&status, member->id)->seen_ms / 1000);
	else
		snprintf(text, sizeof(text), "member \"%s\" answers again", member->name);
	ha_shmem_say_of(member->id, HA_EVENT_KIND_MEMBER, silent ? HA_SEVERITY_WARNING : HA_SEVERITY_INFO, text);
}

/*
 * The core tells when a member joins a term. One that was rewound or cloned has joined before its start. And one that
 * ended fenced says it once more, for the others learn only now who was told of the fence (notify/pure/outbox.c).
 */
static void
watch_return(HaEventLog log, HaNow now)
{
	static HaUs since_us = 0;
	static bool over = false;
	char text[HA_EVENT_TEXT_SIZE];
	bool said = false;
	bool fenced = false;
	bool follows = status.role == HA_ROLE_FOLLOWER && status.pg.state == HA_PG_STANDBY && status.timeout_left_us > 0 &&
		status.joined_term == status.term && ha_members_name(&status, status.leader) != NULL;

	since_us = since_us != 0 && follows ? since_us : now.mono_us;
	if (over || now.mono_us - since_us < RETURNED_US)
		return;
	for (const HaEventRecord *record = log.record; record < log.record + log.count; record++)
	{
		if (record->key.origin != status.id)
			continue;
		said |= record->key.run == status.run && (record->kind == HA_NOTE_JOINED || record->kind == HA_NOTE_OPENED);
		fenced = record->kind == HA_NOTE_FENCED || (fenced && record->kind != HA_NOTE_UNFENCED);
	}
	over = said && !fenced;
	if (over)
		return;
	snprintf(text, sizeof(text), "this member follows \"%s\" in term " UINT64_FORMAT,
			 ha_members_name(&status, status.leader), (uint64) status.term);
	over = ha_shmem_say_of(status.leader, HA_NOTE_JOINED, HA_SEVERITY_INFO, text);
}

/* A removal changes the key, so who was away then never hears of it. It knows nothing of the cluster any more. */
static bool
is_shut_out(void)
{
	for (const HaEventRecord *record = events.record; record < events.record + events.count; record++)
		if (record->kind == HA_EVENT_KIND_PEER && record->key.origin == status.id && record->key.run == status.run &&
			strstr(record->text, ha_frame_error_text(HA_FRAME_BAD_KEY)))
			return true;
	return false;
}

/* The core tells of a leader that is lost. After a start there may never have been one. */
static void
watch_start(HaNow now)
{
	static HaUs since_us = 0;
	static bool over = false;

	over = over || status.leader != 0;
	since_us = since_us != 0 && status.has_config && status.role != HA_ROLE_HELD ? since_us : now.mono_us;
	if (!over && now.mono_us - since_us > LEADERLESS_US + 2 * status.election_timeout_ms * HA_US_PER_MS &&
		ha_config_member(&status.config, status.id) != NULL)
		over = ha_shmem_say(HA_EVENT_KIND_SERVER, HA_SEVERITY_WARNING,
							is_shut_out() ?
								"others hold another key: this member may have been removed while it was away" :
								HA_CLUSTER_EVENT_LEADERLESS);
}

/* Without a cluster there is no ha worker to keep what the other workers say. This one does, in its memory only. */
static int
turn_alone(HaNow now)
{
	static uint64 number = 0;
	HaEventRecord record = {0};
	char text[HA_EVENT_TEXT_SIZE];

	status.id = 1;
	status.role = HA_ROLE_LEADER;
	status.gate.open = true; /* nobody else sends */
	status.lease_left_us = 1;
	while (ha_shmem_hear(&record.member, &record.kind, &record.severity, text))
	{
		record.key = (HaEventKey){status.id, (uint64) MyStartTime, ++number, ha_clock_wall_us()};
		ha_event_set_text(&record, text);
		if (events.count == HA_EVENTS_KEPT)
			memmove(events.record, events.record + 1, --events.count * sizeof(record));
		events.record[events.count++] = record;
		if (record.severity != HA_SEVERITY_INFO)
			ereport(WARNING, errmsg("pg_haops: %s", record.text));
	}
	return ha_sender_serve(&status, (HaEventLog){.count = events.count, .record = events.record}, cluster_text(), now);
}

/* One turn; returns the milliseconds until the next one at the latest. */
static int
turn(void)
{
	static uint64 changes_seen = 0;
	uint64 changes = pg_atomic_read_u64(&ha_shmem->changes);
	HaNow now = ha_clock_now();
	HaEventLog log;
	int wait_ms = REST_MS;
	int next_ms;

	if (!ha_preflight_member)
		return turn_alone(now);
	next_ms = ha_web_serve(now);
	if (next_ms >= 0)
		wait_ms = Min(wait_ms, next_ms);
	if (!ha_shmem_status(&status))
		return wait_ms;
	if (changes != changes_seen && ha_shmem_events(&events))
		changes_seen = changes;
	log.count = events.count;
	log.record = events.record;
	log.channel = NULL;

	ha_hooks_look(&status, log, cluster_text());
	ha_hooks_serve(now);
	watch_readiness(log, now);
	watch_members(log, now);
	watch_return(log, now);
	watch_start(now);
	ha_web_announce(&status, log, now);
	wait_ms = Min(wait_ms, ha_sender_serve(&status, log, cluster_text(), now));
	next_ms = ha_hooks_wait_ms();
	if (next_ms >= 0)
		wait_ms = Min(wait_ms, next_ms);
	return wait_ms;
}

static void
stop(void)
{
	ha_sender_stop();
	if (ha_shmem_status(&status))
		ha_hooks_stop(STOP_MS);
	proc_exit(1);
}

static void
loop(WaitEventSet *set)
{
	MemoryContext per_turn = AllocSetContextCreate(TopMemoryContext, "pg_haops sender turn", ALLOCSET_DEFAULT_SIZES);

	MemoryContextSwitchTo(per_turn);
	for (;;)
	{
		WaitEvent event;

		(void) WaitEventSetWait(set, turn(), &event, 1, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		if (!PostmasterIsAlive())
		{
			ha_hooks_resignation();
			proc_exit(1);
		}
		if (ShutdownRequestPending)
			stop();
		CHECK_FOR_INTERRUPTS();
		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
			ha_sender_reload();
		}
		MemoryContextReset(per_turn);
	}
}

void
ha_worker_sender_main(Datum arg)
{
	WaitEventSet *set;

	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	pqsignal(SIGTERM, SignalHandlerForShutdownRequest);
	pqsignal(SIGCHLD, child_ended);
	BackgroundWorkerUnblockSignals();

	ha_shmem_attach(&ha_shmem->sender_proc);
	ha_sender_start((uint64_t) MyProcPid ^ (uint64_t) ha_clock_wall_us());
	ha_hooks_start();

	set = ha_wait_set_create(3);
	AddWaitEventToSet(set, WL_LATCH_SET, PGINVALID_SOCKET, MyLatch, NULL);
	AddWaitEventToSet(set, WL_POSTMASTER_DEATH, PGINVALID_SOCKET, NULL, NULL);
	AddWaitEventToSet(set, WL_SOCKET_READABLE, ha_sender_fd(), NULL, NULL);
	loop(set);
}
