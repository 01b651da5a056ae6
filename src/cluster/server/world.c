/*
 * world.c: see world.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/world.h"

#include "access/xlogrecovery.h"
#include "cluster/server/shmem.h"
#include "consensus/pure/loss_bound.h"
#include "common/clock.h"
#include "fence/server/shmem.h"
#include "pgtools/login.h"
#include "pooler/server/deferral.h"
#include "replication/server/shmem.h"
#include "replication/server/slot_record.h"
#include "status/pure/cluster_event.h"
#include "status/pure/readiness.h"
#include "cluster/server/auto_switchover.h"
#include "settings/server/configuration.h"
#include "cluster/server/control.h"
#include "cluster/server/facts.h"
#include "cluster/server/faults.h"
#include "fence/server/gate.h"
#include "runtime/server/guc.h"
#include "fence/server/holders.h"
#include "replication/server/lagring.h"
#include "replication/server/orders.h"
#include "cluster/server/watchdog.h"
#include "replication/server/replay.h"
#include "runtime/server/requests.h"
#include "cluster/server/restart.h"
#include "fence/server/sessions.h"
#include "replication/server/timelines.h"
#include "cluster/server/views.h"
#include "replication/server/hosts.h"
#include "replication/server/prefetch.h"

/* How often PostgreSQL is looked at while a decision waits for it. */
#define STALL_MEMORY_US (600 * 1000 * HA_US_PER_MS)
#define SILENCE_US (700 * HA_US_PER_MS) /* then a switchover goes on, at the price of a rewind */
#define SILENCE_LOG_US (10 * HA_SECOND_US)
#define POLL_FAST_US (2 * HA_US_PER_MS)
#define POLL_JOINING_US (10 * HA_US_PER_MS)

/* Longer than this no commit is waited for that is not being judged (gate.h); and in a switchover. */
#define DRAIN_US (200 * HA_US_PER_MS)
#define DRAIN_PLANNED_US (500 * HA_US_PER_MS)

static struct
{
	bool gate_published;
	uint64 gate_generation; /* the core's, of the last gate */
	bool draining;
	bool silent; /* no session may go on */
	HaUs drain_since_us;
	HaLsn drained_lsn; /* the end of the WAL when no commit was in flight any more; 0 = not yet */
	bool hurry;
	bool events_new;
	HaUs control_us; /* when control wants to be called */
} world;

/* ---- What the engine asks for ---- */

static HaAnswer
world_restart(void *self, const HaNode *node, HaRequestKind kind)
{
	return kind >= HA_REQUEST_KILL ? ha_faults_ask(node, kind) : ha_restart_ask(node, kind);
}

/*
 * The files lie beside the state, which this worker writes, too. The roles are changed by another one (worker_login.c).
 * While receivers are locked out the passfile must stay away (replay.h).
 */
static bool
world_take_key(void *self, HaKeyStep step, const HaKey *key, HaKeyring *keys, HaFault *fault)
{
	char path[MAXPGPATH];
	char state[MAXPGPATH];

	ha_guc_key_path(path);
	ha_guc_state_path(NULL, state);
	if (pg_atomic_read_u32(&ha_replication_shmem->receivers_locked) != 0)
		return ha_fault(fault, NULL, "this member is waiting for an election");
	if (!ha_keyring_may_follow(keys, key))
		return ha_fault(fault, NULL, "the new key maps to the same login role as the current key");
	if (!ha_keyring_step(path, step, key, keys, fault) ||
		!ha_login_write_authority(state, &keys->key, keys->two ? &keys->also : NULL, fault) ||
		!ha_login_write_passfile(state, &keys->key, keys->two ? &keys->also : NULL, fault))
		return false;
	ha_orders_log_in(keys);
	pg_atomic_fetch_add_u32(&ha_cluster_shmem->login_asked, 1);
	ha_shmem_wake(&ha_shmem->maintenance_proc);
	return true;
}

static void
world_close_lease(void *self)
{
	ha_gate_close_lease();
}

static void
world_publish_lease(void *self, const HaNode *node)
{
	ha_gate_publish_lease(node->hard.term, node->lease_until_us, node->role == HA_ROLE_LEADER);
}

static void
world_publish_gate(void *self, const HaNode *node)
{
	bool fresh = !world.gate_published || node->gate.generation != world.gate_generation;

	ha_gate_publish_owners(&node->hard.config);
	ha_gate_publish(&node->gate, node->hard.id, fresh);
	world.gate_published = true;
	world.gate_generation = node->gate.generation;
	world.silent = node->gate.silent;
	if (fresh)
	{
		world.draining = true;
		world.drained_lsn = 0;
		world.drain_since_us = ha_clock_now().boot_us;
		pg_atomic_write_u32(&ha_fence_shmem->drain_wanted, 1);
		pg_memory_barrier();
	}
	ha_control_order(node, node->upstream);
}

static void
world_upstream(void *self, const HaNode *node, HaId id)
{
	ha_control_order(node, id);
}

static void
world_members(void *self, const HaNode *node)
{
	ha_gate_publish_owners(&node->hard.config);
	ha_control_order(node, node->upstream);
	ha_shmem_wake(&ha_shmem->maintenance_proc);
}

static void
world_promote(void *self, const HaNode *node)
{
	ha_control_promote(node->hard.config.tli_max - 1);
}

static void
world_checkpoint(void *self, const HaNode *node)
{
	ha_control_checkpoint();
}

static void
world_rejoin(void *self, const HaNode *node, HaComparison comparison, HaId leader)
{
	ha_control_rejoin(comparison, leader);
}

static void
world_event(void *self, const HaEventRecord *record, bool own)
{
	char line[HA_LOG_LINE_SIZE];

	world.events_new = true;
	if (!own)
		return;
	snprintf(line, sizeof(line), "term " UINT64_FORMAT ": %s", record->term,
			 ha_event_message(record, HA_LANGUAGE_EN).text);
	ha_shmem_log(record->severity, line);
}

static void
world_log(void *self, HaSeverity severity, const char *text)
{
	ha_shmem_log(severity, text);
}

static void
world_reply(void *self, const HaReply *reply)
{
	ha_request_answer(reply);
}

static void
world_fatal(void *self, const char *text)
{
	ha_gate_close_lease();
	ha_shmem_log_drain();
	ereport(FATAL, (errmsg("pg_haops: %s", text)));
}

const HaWorld ha_world = {
	.close_lease = world_close_lease,
	.publish_lease = world_publish_lease,
	.publish_gate = world_publish_gate,
	.upstream = world_upstream,
	.members = world_members,
	.promote = world_promote,
	.checkpoint = world_checkpoint,
	.rejoin = world_rejoin,
	.event = world_event,
	.log = world_log,
	.reply = world_reply,
	.describe = ha_facts_describe,
	.take_key = world_take_key,
	.restart = world_restart,
	.defer_transfer = ha_deferral_begin,
	.fatal = world_fatal,
};

/* ---- Turns ---- */

void
ha_world_begin(void)
{
	HaGate closed = {0};

	ha_gate_close_lease();
	ha_gate_publish(&closed, 0, true);
	ha_request_forget();
}

void
ha_world_hurry(void)
{
	world.hurry = true;
}

/* Behind a gate that stays open an answer can leave later, too. For a deposed leader nobody waits. */
static HaPatience
patience(const HaNode *node, HaUs waited_us)
{
	bool planned = node->role == HA_ROLE_TRANSFERRING;

	if (world.hurry || world.silent || waited_us >= (planned ? DRAIN_PLANNED_US : DRAIN_US))
		return HA_PATIENCE_NONE;
	if (planned || node->role == HA_ROLE_RESIGNING)
		return HA_PATIENCE_ANSWERS;
	return node->gate.open ? HA_PATIENCE_WRITING : HA_PATIENCE_NONE;
}

/* A leader that resigns waits for no flush: its disk may be the reason. */
static HaLsn
end_of_wal(const HaNode *node)
{
	if (RecoveryInProgress())
		return GetXLogReplayRecPtr(NULL);
	return ha_role_leads(node->role) ? ha_control_flush() : ha_gate_wal_end();
}

/* R46, R64: a resignation must name the commits that ended after this turn's facts were read, too. */
static void
read_last_commits(HaEngine *engine)
{
	HaPg pg = ha_engine_node(engine)->pg;

	if (ha_engine_node(engine)->role != HA_ROLE_RESIGNING || pg.state != HA_PG_PRIMARY)
		return;
	pg.commit_lsn = ha_gate_commit_lsn();
	pg.flush_lsn = GetFlushRecPtr(NULL);
	ha_engine_facts(engine, &pg);
}

/* The slots are recorded as the last session has left them. True when that is done, or has taken too long. */
static bool
end_sessions_and_record_slots(HaUs waited_us)
{
	/* The shutdown itself ends the clients' sessions, and the consumers of slots may finish (consumers.h). */
	bool spares = pg_atomic_read_u32(&ha_fence_shmem->stopped_in_pause) != 0;

	if (waited_us < SILENCE_US && !ha_slot_record_last(spares || ha_sessions_end_all()))
		return false;
	(void) ha_slot_record_last(false);
	return true;
}

static void
look_at_commits_in_flight(HaEngine *engine)
{
	HaUs waited_us = ha_clock_now().boot_us - world.drain_since_us;

	if (!world.draining || !ha_gate_drained(patience(ha_engine_node(engine), waited_us)))
		return;
	if (world.silent && !end_sessions_and_record_slots(waited_us))
		return;
	if (world.drained_lsn == 0)
		world.drained_lsn = end_of_wal(ha_engine_node(engine));
	if (ha_holders_await_own_flush(ha_engine_node(engine), world.drained_lsn))
		return;
	world.draining = false;
	pg_atomic_write_u32(&ha_fence_shmem->drain_wanted, 0);
	read_last_commits(engine);
	ha_engine_drained(engine, world.gate_generation, world.drained_lsn);
}

void
ha_world_resign_in_crash(HaEngine *engine, HaUs limit_us)
{
	HaUs until_us = ha_clock_now().boot_us + limit_us;

	ha_gate_close_lease();
	ha_engine_resign(engine, HA_RESIGN_POSTMASTER_DIED);
	while (!ha_gate_drained(HA_PATIENCE_NONE))
	{
		if (ha_clock_now().boot_us >= until_us)
			return; /* a commit may still be acknowledged: the others wait for the election timeout */
	}
	read_last_commits(engine);
	ha_engine_drained(engine, world.gate_generation, ha_engine_node(engine)->pg.flush_lsn);
}

/* Could another member lead, without this one? */
static bool
replaceable(const HaEngine *engine)
{
	static HaStatus status;

	ha_engine_status(engine, &status);
	for (uint32_t i = 0; i < status.summary_count; i++)
		status.summary[i].blocks &= ~HA_BLOCKS_DRAWBACK;
	return ha_readiness(&status, NULL) == HA_READINESS_READY;
}

/*
 * Has the lead gone from this member to every other that may have it, and has each stalled a short while ago? A stall
 * of its own counts only if another member's has followed: else it may be the one that still lasts.
 */
static bool
all_have_stalled(const HaEngine *engine)
{
	const HaConfig *config = &ha_engine_node(engine)->hard.config;
	HaId self = ha_engine_node(engine)->hard.id;
	bool stalled_before = false;
	HaSet sound = 0;

	for (HaSet rest = ha_config_data(config); rest != 0; rest &= rest - 1)
		sound |= ha_config_may_lead(config, ha_set_first(rest)) ? ha_set_of(ha_set_first(rest)) : 0;
	for (uint32_t i = 0; i < ha_engine_event_count(engine); i++)
	{
		const HaEventRecord *event = ha_engine_event(engine, i);

		if (event->code != HA_EV_STUCK || llabs(ha_clock_wall_us() - event->key.wall_us) >= STALL_MEMORY_US)
			continue;
		if (event->key.origin == self)
			stalled_before = true;
		else
			sound &= ~(ha_set_of(event->key.origin) | (stalled_before ? ha_set_of(self) : 0));
	}
	return sound == 0;
}

/*
 * A leader whose server stands still resigns (S3, S7). If nobody takes over, it leads again when the core
 * lets it; while the trouble lasts it resigns again only when another member could take over. A stall that has followed
 * the lead all round comes from the load, and the leader stays.
 */
static void
check_watchdog(HaEngine *engine)
{
	static HaUs seen_us = 0;
	static uint32_t seen_limit_ms = 0;
	HaRole role = ha_engine_node(engine)->role;
	uint32_t limit_ms = pg_atomic_read_u32(&ha_cluster_shmem->stall_limit_ms);
	HaUs now_us = ha_clock_now().boot_us;
	HaUs same_us = (seen_limit_ms + 4 * ha_engine_node(engine)->times.election_timeout_ms) * HA_US_PER_MS;
	HaStall trouble;
	bool again;

	if (role != HA_ROLE_LEADER && role != HA_ROLE_OPENING)
		return;
	trouble = ha_watchdog_trouble(now_us, limit_ms);
	/* It is not looked for during a resignation, which takes two election timeouts, and must last anew then. */
	again = seen_us != 0 && now_us - seen_us < same_us;
	if (trouble == HA_STALL_NONE && seen_us != 0 && now_us - seen_us > 2 * same_us)
	{
		ha_engine_say(engine, HA_EVENT(HA_EV_UNSTUCK));
		seen_us = 0;
	}
	if (trouble == HA_STALL_NONE)
		return;
	seen_us = now_us;
	seen_limit_ms = trouble == HA_STALL_DATA ? HA_WATCHDOG_DATA_FACTOR * limit_ms : limit_ms;
	if (again && !replaceable(engine))
		return;
	if (all_have_stalled(engine))
	{
		if (!again)
			ha_engine_say(engine, HA_EVENT_WITH(trouble, HA_EV_STUCK_EVERYWHERE));
		return;
	}
	ha_engine_say(engine, HA_EVENT_WITH(trouble, HA_EV_STUCK));
	ha_engine_resign(engine, HA_RESIGN_WAL_BROKEN);
}

static void
take_times(HaEngine *engine)
{
	const HaNode *node = ha_engine_node(engine);
	HaTimes times;
	int32 loss_ms;

	times.election_timeout_ms = pg_atomic_read_u32(&ha_fence_shmem->election_timeout_ms);
	times.heartbeat_interval_ms = pg_atomic_read_u32(&ha_cluster_shmem->heartbeat_interval_ms);
	pg_read_barrier();
	loss_ms = (int32) pg_atomic_read_u32(&ha_cluster_shmem->max_failover_loss_ms);
	times.silence_limit_ms = pg_atomic_read_u32(&ha_cluster_shmem->silence_limit_ms);
	times.judges_pace = true;
	times.loss_bounded = loss_ms >= 0;
	times.max_failover_loss_ms = (uint32_t) Max(loss_ms, 0);
	if (times.election_timeout_ms != 0 && times.heartbeat_interval_ms != 0 &&
		(times.election_timeout_ms != node->times.election_timeout_ms ||
		 times.heartbeat_interval_ms != node->times.heartbeat_interval_ms ||
		 times.silence_limit_ms != node->times.silence_limit_ms || times.loss_bounded != node->times.loss_bounded ||
		 times.max_failover_loss_ms != node->times.max_failover_loss_ms))
		ha_engine_set_times(engine, times);
}

/* Has the operator a command that is to end before this member takes writes, and has it still time? */
static bool
held_shut(const HaNode *node, const HaPg *pg)
{
	static HaUs since_us = 0;
	HaUs limit_us = pg_atomic_read_u32(&ha_cluster_shmem->opening_limit_ms) * HA_US_PER_MS;
	HaUs now_us = ha_clock_now().boot_us;

	if ((node->role != HA_ROLE_PROMOTING && node->role != HA_ROLE_OPENING) || pg->state != HA_PG_PRIMARY)
	{
		since_us = 0;
		return false;
	}
	if (since_us == 0)
		since_us = now_us;
	return pg_atomic_read_u64(&ha_cluster_shmem->opening_done_term) < node->hard.term && now_us - since_us < limit_us;
}

static void
take_restored(HaEngine *engine)
{
	if (pg_atomic_read_u32(&ha_cluster_shmem->restored_state) != HA_RESTORED_READY)
		return;
	pg_read_barrier();
	for (uint32 i = 0; i < ha_cluster_shmem->restored.count; i++)
		ha_engine_restore(engine, &ha_cluster_shmem->restored.record[i]);
	pg_atomic_write_u32(&ha_cluster_shmem->restored_state, HA_RESTORED_TAKEN);
}

static void
take_from_others(HaEngine *engine)
{
	HaRequest request;
	HaEventRecord event;

	while (ha_request_take(&request))
		ha_engine_request(engine, &request);
	while (ha_shmem_hear(&event))
		ha_engine_say(engine, event);
}

/* It has a vote to give, or campaigns (R14), or would if its replay were not paused. One that is delayed on purpose
 * stays unjoined for as long as its delay after each change of the leader: a pause is what it is there for. */
static bool
waits_for_replay(const HaNode *node)
{
	bool delayed = (node->pg.blocks & HA_BLOCK_APPLY_DELAY) != 0 &&
		!ha_config_may_lead(&node->hard.config, node->hard.id);
	bool paused = (node->pg.blocks & HA_BLOCK_PAUSED_REPLAY) != 0 && node->role == HA_ROLE_FOLLOWER &&
		(node->leader == 0 || (node->hard.joined_term != node->hard.term && !delayed));

	return paused || node->vote_pending || node->campaign_at_end ||
		(node->role == HA_ROLE_CANDIDATE && node->phase == HA_PHASE_MEASURE);
}

static bool
is_heir(const HaNode *node)
{
	return node->role == HA_ROLE_FOLLOWER && node->heir == node->hard.id && node->now.boot_us < node->heir_until_us;
}

/* A DBA who sees commits wait finds the reason in the log. An expired lease has an event of its own. */
static void
log_end_of_silence(const HaNode *node)
{
	static HaUs since_us = 0;
	static HaUs logged_us = 0;
	HaUs now_us = node->now.boot_us;
	bool ended = since_us != 0 && now_us > since_us && node->hold_from_us > now_us;

	if (ended && ha_node_lease_valid(node, node->now) && now_us - logged_us >= SILENCE_LOG_US)
	{
		logged_us = now_us;
		ha_shmem_log(HA_SEVERITY_INFO,
					 psprintf("no majority answered this leader for %d ms, so it held commits for that time",
							  (int) ((now_us - since_us) / HA_US_PER_MS)));
	}
	since_us = node->fenced ? 0 : node->hold_from_us;
}

void
ha_world_turn(HaEngine *engine)
{
	HaPg pg;

	ha_faults_progress(ha_engine_node(engine));
	ha_prefetch_order(ha_engine_node(engine));
	take_times(engine);
	if (ha_hosts_changed() && ha_control_orders()->upstream != 0)
		ha_control_order(ha_engine_node(engine), ha_control_orders()->upstream);
	ha_facts_read(&pg, ha_control_orders(), ha_engine_node(engine));
	pg.told_blocks |= ha_control_rejoin_blocks() | (ha_configuration_prevents_start() ? HA_BLOCK_MISCONFIGURED : 0);
	pg.unreached = pg.state == HA_PG_STANDBY && ha_watchdog_log_hangs(ha_clock_now().boot_us);
	pg.held_shut = held_shut(ha_engine_node(engine), &pg);
	ha_engine_facts(engine, &pg);
	ha_auto_switchover_check(engine, &pg);
	take_restored(engine);
	ha_engine_serve(engine);
	take_from_others(engine);
	ha_deferral_progress(engine, &pg);
	check_watchdog(engine);
	look_at_commits_in_flight(engine);
	ha_restart_progress(ha_engine_node(engine));
	world.control_us = ha_control_progress(ha_engine_node(engine), ha_clock_now().boot_us);
	ha_replay_want(waits_for_replay(ha_engine_node(engine)) || ha_facts_missed(ha_engine_node(engine)),
				   is_heir(ha_engine_node(engine)));
	ha_gate_publish_silence(ha_engine_node(engine));
	log_end_of_silence(ha_engine_node(engine));
	ha_holders_publish_blocked(ha_engine_node(engine));
	pg_atomic_write_u64(&ha_fence_shmem->required_lsn, ha_loss_required_lsn(ha_engine_node(engine)));
	ha_views_publish(engine, world.events_new);
	world.events_new = false;
	ha_lagring_follow(ha_engine_node(engine));
	ha_sessions_follow(ha_engine_node(engine));
}

/* After how long PostgreSQL has to be looked at again, HA_US_NEVER: with the next turn, whenever that is. */
static HaUs
poll_us(const HaNode *node)
{
	bool joining = node->role == HA_ROLE_FOLLOWER && node->leader != 0 && node->hard.joined_term != node->hard.term;

	if (waits_for_replay(node) || node->role == HA_ROLE_PROMOTING || world.draining || ha_loss_awaits_wal(node))
		return POLL_FAST_US;
	return joining ? POLL_JOINING_US : HA_US_NEVER;
}

HaUs
ha_world_wake_us(const HaEngine *engine)
{
	HaUs wake_us = Min(ha_engine_wake_us(engine), world.control_us);
	HaUs poll = poll_us(ha_engine_node(engine));

	return poll == HA_US_NEVER ? wake_us : Min(wake_us, ha_clock_now().boot_us + poll);
}
