/*
 * observe.c: see observe.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/observe.h"

#include "runtime/server/shmem.h"
#include "status/pure/members.h"
#include "status/pure/readiness.h"

/* How long the core may take to say that this member has joined. */
#define RETURNED_US (500 * HA_US_PER_MS)

/* How long the readiness for a failover must have changed before an event says so. */
#define UNREADY_HOLD_US (20 * 1000 * HA_US_PER_MS)
#define LATE_STANDBY_HOLD_US (30 * 1000 * HA_US_PER_MS) /* A load or a short cut heals by itself. */
#define READY_HOLD_US (5 * 1000 * HA_US_PER_MS)

#define LEADERLESS_US (5 * 1000 * HA_US_PER_MS) /* beyond two election timeouts */

/* After an event about a member; by then the log contains it. */
#define MEMBERS_AGAIN_US (2000 * HA_US_PER_MS)

#define ETCD_HOLD_US (10 * HA_SECOND_US) /* longer than etcd takes to elect */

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
missed_member(const HaStatus *status)
{
	for (uint32_t i = 0; i < status->summary_count; i++)
		if (status->summary[i].seen_ms > status->election_timeout_ms &&
			ha_cluster_event_needs(&status->config, status->summary[i].id))
			return status->summary[i].id;
	return 0;
}

static HaUs
hold_us(bool ready, HaReadiness readiness)
{
	if (ready)
		return READY_HOLD_US;
	if (readiness == HA_READINESS_NOT_SYNCHRONOUS)
		return LATE_STANDBY_HOLD_US;
	return UNREADY_HOLD_US;
}

/* The leader writes an event when a failover would not succeed any more, and when it would again. */
static void
watch_readiness(const HaStatus *status, HaEventLog log, HaNow now)
{
	static HaUs differs_since_us = 0;
	static bool was_ready = true;
	HaReadiness readiness = ha_readiness(status, NULL);
	bool alone = status->has_config && ha_config_is_single(&status->config);
	bool ready = readiness == HA_READINESS_READY || readiness == HA_READINESS_MANUAL || alone;
	HaId cause = ready ? 0 : missed_member(status);

	if (!status->gate.open || status->lease_left_us <= 0 || readiness == HA_READINESS_UNKNOWN ||
		readiness == HA_READINESS_PAUSED || is_told(log, ready, cause))
	{
		differs_since_us = 0;
		return;
	}
	if (differs_since_us == 0 || ready != was_ready)
		differs_since_us = now.mono_us;
	was_ready = ready;
	if (now.mono_us - differs_since_us < hold_us(ready, readiness))
		return;
	differs_since_us = 0;
	ha_shmem_say_of(cause, HA_EVENT_WITH(readiness, ready ? HA_EV_READY : HA_EV_NOT_READY));
}

/* The leader writes an event when a member does not answer, and when it answers again. */
static void
watch_members(const HaStatus *status, HaEventLog log, HaNow now)
{
	static HaUs next_us = 0;
	const HaMember *member;
	bool silent;

	/* What it knows of the others is old when it has just got its lease. */
	if (!status->gate.open || status->lease_left_us <= 0)
		next_us = now.mono_us + MEMBERS_AGAIN_US;
	if (now.mono_us < next_us)
		return;
	member = ha_members_untold(status, log, &silent);
	if (member == NULL)
		return;
	next_us = now.mono_us + MEMBERS_AGAIN_US;
	ha_shmem_say_of(member->id,
					HA_EVENT(silent ? HA_EV_MEMBER_SILENT : HA_EV_MEMBER_BACK, member->name,
							 HA_ARG_INT(ha_status_summary(status, member->id)->seen_ms / 1000)));
}

/*
 * The core tells when a member joins a term. One that was rewound or cloned has joined before its start. And one that
 * ended fenced says it once more, for the others learn only now who was told of the fence (notify/pure/outbox.c).
 */
static void
watch_return(const HaStatus *status, HaEventLog log, HaNow now)
{
	static HaUs since_us = 0;
	static bool over = false;
	bool said = false;
	bool fenced = false;
	bool follows = status->role == HA_ROLE_FOLLOWER && status->pg.state == HA_PG_STANDBY &&
		status->timeout_left_us > 0 && status->joined_term == status->term &&
		ha_members_name(status, status->leader) != NULL;

	since_us = since_us != 0 && follows ? since_us : now.mono_us;
	if (over || now.mono_us - since_us < RETURNED_US)
		return;
	for (const HaEventRecord *record = log.record; record < log.record + log.count; record++)
	{
		if (record->key.origin != status->id)
			continue;
		said |= record->key.run == status->run && (record->kind == HA_NOTE_JOINED || record->kind == HA_NOTE_OPENED);
		fenced = record->kind == HA_NOTE_FENCED || (fenced && record->kind != HA_NOTE_UNFENCED);
	}
	over = said && !fenced;
	if (over)
		return;
	over = ha_shmem_say_of(status->leader,
						   HA_EVENT(HA_EV_RETURNED, ha_members_name(status, status->leader), HA_ARG_INT(status->term)));
}

/* A removal changes the key, so who was away then never hears of it. It knows nothing of the cluster any more. */
static bool
is_shut_out(const HaStatus *status, HaEventLog log)
{
	for (const HaEventRecord *record = log.record; record < log.record + log.count; record++)
		if (record->code == HA_EV_WRONG_KEY && record->key.origin == status->id && record->key.run == status->run)
			return true;
	return false;
}

/* The core tells of a leader that is lost. After a start there may never have been one. */
static void
watch_start(const HaStatus *status, HaEventLog log, HaNow now)
{
	static HaUs since_us = 0;
	static bool over = false;

	over = over || status->leader != 0;
	since_us = since_us != 0 && status->has_config && status->role != HA_ROLE_HELD ? since_us : now.mono_us;
	if (!over && now.mono_us - since_us > LEADERLESS_US + 2 * status->election_timeout_ms * HA_US_PER_MS &&
		ha_config_member(&status->config, status->id) != NULL)
		over = ha_shmem_say(HA_EVENT(is_shut_out(status, log) ? HA_EV_SHUT_OUT : HA_EV_LEADERLESS));
}

/* A problem that the leader has too is reported by the leader alone. */
static void
watch_etcd(const HaStatus *status, HaEventLog log, HaNow now)
{
	static HaUs same_us = 0;
	const HaSummary *seen = ha_status_summary(status, ha_set_first(ha_config_arbiter(&status->config)));
	bool failing = status->etcd_problem[0] != '\0';
	bool shared = status->leader != 0 && status->leader != status->id && seen != NULL &&
		seen->seen_ms > status->election_timeout_ms;

	if (same_us == 0 || failing == (ha_members_etcd_problem(log, status->id).text[0] != '\0') || (failing && shared))
		same_us = now.mono_us;
	if (now.mono_us - same_us < ETCD_HOLD_US)
		return;
	same_us = now.mono_us;
	(void) ha_shmem_say(HA_EVENT(failing ? HA_EV_ETCD_PROBLEM : HA_EV_ETCD_FINE, status->etcd_problem));
}

void
ha_observe_cluster(const HaStatus *status, HaEventLog log, HaNow now)
{
	watch_readiness(status, log, now);
	watch_members(status, log, now);
	watch_etcd(status, log, now);
	watch_return(status, log, now);
	watch_start(status, log, now);
}
