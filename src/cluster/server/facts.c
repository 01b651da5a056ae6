/*
 * facts.c: see facts.h.
 */
#include "runtime/server/compat.h"

#include "access/xlogrecovery.h"
#include "cluster/server/shmem.h"
#include "common/clock.h"
#include "common/process.h"
#include "fence/server/shmem.h"
#include "replication/server/shmem.h"
#include "settings/server/shmem.h"
#include "status/pure/members.h"
#include "replication/walreceiver.h"
#include "replication/server/demands.h"
#include "replication/server/extent.h"
#include "replication/server/orders.h"
#include "replication/server/replay.h"
#include "cluster/server/facts.h"
#include "settings/server/fitness.h"
#include "fence/server/gate.h"
#include "fence/server/holders.h"
#include "fence/server/relaxed.h"
#include "rejoin/server/source.h"
#include "replication/server/standby.h"
#include "storage/spin.h"
#include "utils/wait_event.h"
#include "web/server/shmem.h"

/*
 * Without WAL for so long: longer than any receiver takes to connect again (S25, S49); than one needs to be told that
 * the WAL is gone; than it takes to get the leader's history files.
 */
#define WHOLE_BYTES (64 * 1024)
#define NO_WAL_US (15 * 1000 * HA_US_PER_MS)
#define REMOVED_US (3 * 1000 * HA_US_PER_MS)
#define MISLED_US (2 * 1000 * HA_US_PER_MS)
#define RECEIVER_LIVES_US (1000 * HA_US_PER_MS)

#define BACKUP_US (30 * 1000 * HA_US_PER_MS) /* three reports of a backup server */
#define READ_AGAIN_US (500 * HA_US_PER_MS)	 /* WAL that could not be read */

#define TRIED_US (10 * 1000 * HA_US_PER_MS) /* one that lets nobody in tries no logins */

static HaUs untried_until_us; /* and a heartbeat's way longer, so that the leader knows the finding */
static HaId source;			  /* This member sends the WAL, by the last orders. */
static bool at_end;			  /* of a standby: replay has read all WAL that there is, and no receiver runs */

int
ha_facts_receiver_pid(void)
{
	int pid;

	SpinLockAcquire(&WalRcv->mutex);
	pid = (int) WalRcv->pid;
	SpinLockRelease(&WalRcv->mutex);
	return pid;
}

/* How many of these members, but for this one and the leader, get the leader's WAL. */
static uint32_t
count_fed(const HaNode *node, HaSet members)
{
	HaSet others = members & ~ha_set_of(node->hard.id) & ~ha_set_of(node->hard.config.leader);
	uint32_t count = 0;

	for (uint32_t i = 0; i < node->summary_count; i++)
	{
		const HaSummary *other = &node->summary[i];

		count += ha_set_has(others, other->id) && other->joined_term == node->hard.term &&
			(other->blocks & ~HA_BLOCKS_DRAWBACK) == 0 && other->seen_ms <= node->times.election_timeout_ms;
	}
	return count;
}

/* Commits need k_min members with data. A lag limit needs one that may lead, and so does a leader that may not. */
bool
ha_facts_missed(const HaNode *node)
{
	const HaConfig *config = &node->hard.config;
	HaSet data = ha_config_sync_candidates(config);
	HaSet heirs = 0;
	bool heir_needed;

	if (!node->pg.no_wal && WalRcv->walRcvState != WALRCV_WAITING)
		return false;
	for (HaSet s = data; s != 0; s &= s - 1)
		heirs |= ha_config_may_succeed(config, ha_set_first(s)) ? ha_set_of(ha_set_first(s)) : 0;
	heir_needed = pg_atomic_read_u32(&ha_cluster_shmem->has_lag_limit) != 0 || !ha_set_has(heirs, config->leader);
	return count_fed(node, data) < config->k_min ||
		(heir_needed && ha_set_has(heirs, node->hard.id) && count_fed(node, heirs) == 0);
}

/*
 * Launched counts as alive: the postmaster may start it at any moment. But not when it could log in nowhere. Then one
 * that was killed does not either, although nobody may be there to clear up after it.
 */
static bool
receiver_alive(bool locked)
{
	WalRcvState state;
	pid_t pid;

	SpinLockAcquire(&WalRcv->mutex);
	state = WalRcv->walRcvState;
	pid = WalRcv->pid;
	SpinLockRelease(&WalRcv->mutex);
	return locked ? pid != 0 && ha_process_alive(pid) : state != WALRCV_STOPPED || pid != 0;
}

/*
 * Orders without an upstream are carried out only when the receiver is gone. The startup process can read them and then
 * hang before it stops the receiver, for instance in the log.
 */
static bool
receiver_lingers(const HaOrders *orders)
{
	return orders->upstream == 0 && receiver_alive(false);
}

bool
ha_facts_orders_read(uint32_t orders_number)
{
	return pg_atomic_read_u32(&ha_replication_shmem->startup_number) == orders_number;
}

/*
 * The startup process waits like this after it found no next record in the archive, in pg_wal and from a receiver. But
 * the wait may have begun before the last WAL came.
 */
static bool
startup_waits(const PGPROC *startup)
{
	return startup->wait_event_info == WAIT_EVENT_RECOVERY_RETRIEVE_RETRY_INTERVAL;
}

/*
 * Has replay read all WAL that there is (R14)? `dry`: nothing more can come. Then the startup process is told once to
 * read its configuration, which ends its wait; when it waits again, it has looked at everything since. And it must have
 * found that nothing follows (tail.h).
 */
static bool
read_to_the_end(bool dry, uint32 orders_number)
{
	static bool told = false;
	static uint32 told_number; /* by other orders in between a receiver may have come and gone unseen */
	static uint32 reads_before;
	static HaUs again_us = 0;
	uint32 proc = pg_atomic_read_u32(&ha_replication_shmem->startup_proc);
	const PGPROC *startup = proc != 0 ? &ProcGlobal->allProcs[proc - 1] : NULL;
	uint32 reads = pg_atomic_read_u32(&ha_replication_shmem->startup_reads);

	pg_memory_barrier();
	if (!dry || startup == NULL || !startup_waits(startup))
	{
		told = told && dry;
		return false;
	}
	if (!told || told_number != orders_number)
	{
		told_number = orders_number;
		reads_before = reads;
		told = ha_orders_signal_startup();
		return false;
	}
	if (reads == reads_before)
		return false;
	if (pg_atomic_read_u64(&ha_replication_shmem->startup_tail) == GetXLogReplayRecPtr(NULL))
		return true;
	if (ha_clock_boot_us() >= again_us)
	{
		told = false;
		again_us = ha_clock_boot_us() + READ_AGAIN_US;
	}
	return false;
}

/*
 * For how long WAL has been wanted, and no receiver has lived for longer than it takes to be refused. It grows for
 * every standby whose leader is lost, too: that leader stays its upstream.
 */
static HaUs
without_wal_us(HaId upstream)
{
	static HaUs since_us = 0;
	static HaUs receiver_since_us = 0;
	static int receiver = 0;
	HaUs now_us = ha_clock_now().boot_us;
	int pid = ha_facts_receiver_pid();

	if (pid != receiver)
		receiver_since_us = now_us;
	receiver = pid;
	if (upstream == 0 || (pid != 0 && now_us - receiver_since_us >= RECEIVER_LIVES_US))
		since_us = 0;
	else if (since_us == 0)
		since_us = now_us;
	return since_us != 0 ? now_us - since_us : 0;
}

/*
 * The timeline that recovery aims at (E21). The startup process may take another one whenever a receiver has ended, and
 * tells it when it reads its configuration (orders.c); so it is told to, now and then.
 */
static HaTli
recovery_target(void)
{
	static HaUs told_us = 0;
	HaUs now_us = ha_clock_now().boot_us;

	if (now_us - told_us >= MISLED_US && ha_orders_signal_startup())
		told_us = now_us;
	return pg_atomic_read_u32(&ha_replication_shmem->startup_target);
}

/*
 * A consistent server can be promoted. Hot standby may begin much later: when a transaction with more than 64
 * subtransactions was open at the last checkpoint, it waits for WAL that only the next primary writes.
 */
static bool
is_consistent(void)
{
	return HotStandbyActive() || pg_atomic_read_u32(&ha_replication_shmem->consistent) != 0;
}

/*
 * Does nothing come from the leader, although it has more? The receiver, the sender or the disk may hang while all of
 * them live; a synchronous commit would wait for this member without end. After a start flush_lsn stays at the
 * beginning of its segment until WAL comes that the standby did not have (XLogWalRcvFlush(), 15 to 19; story 609).
 */
static bool
stands_still(const HaNode *node, const HaPg *pg)
{
	static HaLsn last_lsn = 0;
	static HaUs since_us = 0;
	HaUs now_us = ha_clock_now().boot_us;
	HaLsn held_lsn = Max(pg->flush_lsn, pg->replay_lsn);
	bool behind = false;

	for (uint32_t i = 0; i < node->summary_count; i++)
		behind = behind || (node->summary[i].id == node->leader && node->summary[i].position.lsn > held_lsn);
	if (!behind || pg->state != HA_PG_STANDBY || held_lsn != last_lsn || since_us == 0)
	{
		last_lsn = held_lsn;
		since_us = now_us;
	}
	return now_us - since_us >= NO_WAL_US;
}

static bool
is_held_up(void)
{
	uint32 proc = pg_atomic_read_u32(&ha_replication_shmem->startup_proc);

	return proc != 0 && ha_replay_is_held_up(&ProcGlobal->allProcs[proc - 1]);
}

/* A disk or the startup process may hang while WAL still arrives. Less than WHOLE_BYTES may be part of one record. */
static bool
replay_stands(const HaPg *pg)
{
	static HaLsn last_lsn = 0;
	static HaUs since_us = 0;

	if (pg->replay_lsn != last_lsn || pg->flush_lsn < pg->replay_lsn + WHOLE_BYTES || pg->blocks != 0 || pg->no_wal ||
		pg->gap || pg_atomic_read_u32(&ha_replication_shmem->startup_proc) == 0 || is_held_up())
		since_us = ha_clock_boot_us();
	last_lsn = pg->replay_lsn;
	return ha_clock_boot_us() - since_us >= NO_WAL_US;
}

/*
 * A member that would be a worse leader leaves the first moment of an election to the others. One that would lock
 * clients out also waits for a leader that has resigned or speaks again: that one may be restarting, and can't campaign
 * for an election timeout afterwards (R10).
 */
static HaUs
patience_us(const HaNode *node, HaUs heard_us)
{
	const HaPeer *last = &node->peer[node->hard.config.leader];
	HaUs timeout_us = node->times.election_timeout_ms * HA_US_PER_MS;

	/* A resignation stands until the next heartbeat, whatever else the leader sends before it stops. */
	bool may_restart = node->wait.resigned || last->spoke_us > heard_us;

	if (pg_atomic_read_u32(&ha_settings_shmem->locks_out) != 0 && may_restart)
		return HA_MEMBERS_RESTART_MS * HA_US_PER_MS + 2 * timeout_us;
	return timeout_us / 2;
}

/*
 * A voter with data that has just connected may be fitter, and cannot campaign for an election timeout if it has just
 * started (R10). Each one is waited for once, so that a server that crashes again and again delays no election.
 */
static bool
awaits_newcomer(const HaNode *node, HaUs now_us)
{
	static HaSet absent = 0;
	static HaSet awaited = 0;
	static HaUs until_us = 0;
	HaSet arrived = absent & ~node->disconnected & ~awaited & ha_config_data_voters(&node->hard.config);

	absent = node->disconnected;
	awaited = node->leader != 0 ? 0 : awaited | arrived;
	if (arrived != 0)
		until_us = now_us + node->times.election_timeout_ms * HA_US_PER_MS * 3 / 2;
	return now_us < until_us;
}

static void
read_drawbacks(HaPg *pg, const HaNode *node)
{
	static HaUs heard_us = 0;
	HaUs now_us = ha_clock_boot_us();
	uint32_t drawbacks = pg_atomic_read_u32(&ha_cluster_shmem->unusable_blocks);

	if (!ha_until_over(ha_until_later(node->timeout_until, node->lockout_until), node->now))
		heard_us = now_us;
	if (pg_atomic_read_u32(&ha_replication_shmem->slot_copy_failed) != 0 ||
		pg_atomic_read_u32(&ha_replication_shmem->slot_copy_useless) != 0)
		drawbacks |= HA_BLOCK_LACKS_SLOT;
	if (pg_atomic_read_u32(&ha_replication_shmem->slots_full) != 0)
		drawbacks |= HA_BLOCK_SLOTS_FULL;
	if (pg_atomic_read_u32(&ha_replication_shmem->misconfigured) != 0 ||
		pg_atomic_read_u32(&ha_settings_shmem->unfit) != 0 || pg_atomic_read_u32(&ha_settings_shmem->locks_out) != 0 ||
		pg_atomic_read_u32(&ha_web_shmem->web_fails) != 0)
		drawbacks |= HA_BLOCK_MISCONFIGURED;
	if (!EnableHotStandby && !ha_demands_closed())
		drawbacks |= HA_BLOCK_CLOSED;
	pg->told_blocks |= drawbacks;
	if ((awaits_newcomer(node, now_us) || now_us - heard_us < patience_us(node, heard_us) ||
		 now_us - node->reconnected_us < node->times.election_timeout_ms * HA_US_PER_MS / 2) &&
		(node->role == HA_ROLE_FOLLOWER || node->phase == HA_PHASE_PREVOTE))
		pg->blocks |= drawbacks;
}

static void
read_untried(const HaNode *node)
{
	HaUs now_us = ha_clock_boot_us();

	if (untried_until_us == 0 && node->hard.joined_term == node->hard.term && node->leader != 0)
		untried_until_us = now_us + TRIED_US;
	if (pg_atomic_read_u32(&ha_settings_shmem->logins_tried) != 0)
		untried_until_us = Min(untried_until_us, now_us + 2 * node->times.heartbeat_interval_ms * HA_US_PER_MS);
}

/*
 * S86: recovery reads a damaged record again before its receiver has replaced it, and ends that receiver. Only a
 * restart makes it forget how far it had received (RequestXLogStreaming(), 15 to 19). 080_damaged_wal.pl watches it.
 */
static bool
is_stuck_at_damage(const HaPg *pg)
{
	uint32 proc = pg_atomic_read_u32(&ha_replication_shmem->startup_proc);

	return proc != 0 && pg_atomic_read_u32(&ha_replication_shmem->startup_restores) == 0 &&
		pg_atomic_read_u64(&ha_replication_shmem->startup_tail) == pg->replay_lsn && ha_extent_unreplayed(pg) &&
		startup_waits(&ProcGlobal->allProcs[proc - 1]);
}

/* A backup server gives the WAL that the leader has removed, when it next looks (backup/server/backup.c). */
static bool
backup_may_come(const HaPg *pg, bool removed)
{
	static HaLsn replay_lsn = 0;
	static HaUs since_us = 0;

	if (!removed || pg->replay_lsn != replay_lsn)
		since_us = ha_clock_boot_us();
	replay_lsn = pg->replay_lsn;
	return pg_atomic_read_u32(&ha_replication_shmem->backup_slot) != 0 && ha_clock_boot_us() - since_us < BACKUP_US;
}

static void
read_standby(HaPg *pg, const HaOrders *orders, const HaNode *node)
{
	bool locked = pg_atomic_read_u32(&ha_replication_shmem->receivers_locked) != 0;
	bool alive = receiver_alive(locked);
	bool in_force = ha_facts_orders_read(orders->number);
	HaUs without_us = without_wal_us(orders->upstream);
	bool removed = without_us >= REMOVED_US && ha_standby_wal_removed();

	/* In this order: the receiver, where replay stands, then the positions. */
	pg_memory_barrier();
	pg->receiver_running = alive;
	pg->receiving = alive || orders->upstream != 0 || !(in_force || locked);
	pg_atomic_write_u32(&ha_replication_shmem->orders_in_force, in_force && !receiver_lingers(orders));
	at_end = read_to_the_end(!alive && in_force && (orders->upstream == 0 || orders->archive), orders->number);
	pg->settled = !pg->receiving && at_end;
	pg_memory_barrier();
	pg->flush_lsn = ha_standby_flushed(&node->hard.history);
	pg->whole_lsn = ha_extent_end().lsn;
	pg->replay_lsn = GetXLogReplayRecPtr(&pg->tli);
	pg->gap = pg_atomic_read_u32(&ha_replication_shmem->gap) != 0 ||
		((pg->settled || without_us >= REMOVED_US) && is_stuck_at_damage(pg));
	pg->state = is_consistent() ? HA_PG_STANDBY : HA_PG_STARTING;
	if (pg_atomic_read_u32(&ha_replication_shmem->history_tli) == pg->tli)
		pg->tli_start = pg_atomic_read_u64(&ha_replication_shmem->history_start);
	pg->promoting = PromoteIsTriggered();
	pg->blocks = pg_atomic_read_u32(&ha_cluster_shmem->config_blocks) |
		pg_atomic_read_u32(&ha_replication_shmem->tablespace_blocks);
	pg->no_wal = removed || without_us >= NO_WAL_US || stands_still(node, pg);
	pg->target_tli = without_us >= MISLED_US ? recovery_target() : 0;
	if (!backup_may_come(pg, removed) && removed && ha_source_is_dry())
		pg->told_blocks |= HA_BLOCK_WAL_REMOVED;
	read_drawbacks(pg, node);
	read_untried(node);
	if (GetRecoveryPauseState() != RECOVERY_NOT_PAUSED)
		pg->blocks |= HA_BLOCK_PAUSED_REPLAY;
	if (pg->state == HA_PG_STARTING)
		pg->blocks |= HA_BLOCK_INCONSISTENT;
	if (replay_stands(pg))
		pg->told_blocks |= HA_BLOCK_REPLAY_STANDS;
	if (pg->no_wal && !alive && is_held_up())
		pg->told_blocks |= HA_BLOCK_HELD_UP;
}

static void
read_primary(HaPg *pg, const HaNode *node)
{
	pg->commit_lsn = ha_gate_commit_lsn();
	pg->flush_lsn = GetFlushRecPtr(&pg->tli);
	pg->replay_lsn = GetXLogReplayRecPtr(NULL);
	pg->tli_start = pg->replay_lsn;
	pg->state = HA_PG_PRIMARY;
	pg->checkpointed = pg_atomic_read_u32(&ha_cluster_shmem->checkpoint_tli) == pg->tli;
	pg->copies = ha_holders_copies();
	pg->relaxes = ha_relaxed_is_in_use();

	/* In this order, no standby is blamed for a commit that it has just confirmed. */
	if (ha_gate_waits(&node->gate))
		pg->waiting_lsn = ha_gate_oldest_waiting_lsn();
	ha_holders_read_reports(pg->reported_lsn);
	pg->told_blocks = pg_atomic_read_u32(&ha_cluster_shmem->config_blocks) &
		(HA_BLOCK_NOT_IN_CHARGE | HA_BLOCK_NO_RELOAD);
	pg->told_blocks |= pg_atomic_read_u32(&ha_replication_shmem->tablespace_blocks);
	pg->told_blocks |= pg_atomic_read_u32(&ha_cluster_shmem->unusable_blocks);
	pg->told_blocks |= pg_atomic_read_u32(&ha_replication_shmem->slots_full) != 0 ? HA_BLOCK_SLOTS_FULL : 0;
	if ((pg_atomic_read_u32(&ha_settings_shmem->unfit) & HA_UNFIT_TO_FEED) &&
		ha_set_count(ha_config_data(&node->hard.config)) > 1)
		pg->told_blocks |= HA_BLOCK_NO_FOLLOWERS;
	if ((pg_atomic_read_u32(&ha_settings_shmem->unfit) & HA_UNFIT_TO_SERVE) ||
		pg_atomic_read_u32(&ha_web_shmem->web_fails) != 0)
		pg->told_blocks |= HA_BLOCK_MISCONFIGURED;
}

bool
ha_facts_at_end(void)
{
	return at_end;
}

void
ha_facts_read(HaPg *pg, const HaOrders *orders, const HaNode *node)
{
	memset(pg, 0, sizeof(*pg));
	source = orders->source;
	if (RecoveryInProgress())
		read_standby(pg, orders, node);
	else
		read_primary(pg, node);
	pg->archived_tli = pg_atomic_read_u32(&ha_replication_shmem->archived_tli_last);
	ha_extent_compare(pg, node);
}

uint32_t
ha_facts_config_blocks(void)
{
	uint32_t blocks = 0;

	if (recovery_min_apply_delay > 0)
		blocks |= HA_BLOCK_APPLY_DELAY;
	return blocks;
}

void
ha_facts_describe(void *self, HaStatus *status)
{
	status->upstream = status->upstream != 0 && source != 0 ? source : status->upstream;
	status->lag_limited = pg_atomic_read_u32(&ha_cluster_shmem->lag_limited) != 0;
	/* For doctor. The leader is not told: such a member is about to take over. */
	status->pg.blocks |= ha_demands_closed() && status->pg.state == HA_PG_STANDBY ? HA_BLOCK_CLOSED : 0;
	if (status->pg.state == HA_PG_STANDBY && !(WalRcv->walRcvState == WALRCV_STREAMING && WalRcv->ready_to_display))
		status->pg.blocks |= HA_BLOCK_UNPROVEN;
	if (status->pg.state == HA_PG_STANDBY && ha_clock_boot_us() < untried_until_us && EnableHotStandby)
		status->pg.blocks |= HA_BLOCK_UNPROVEN;
	status->outdated_databases = pg_atomic_read_u32(&ha_cluster_shmem->outdated_databases);
	status->pause_left_s = pg_atomic_read_u32(&ha_cluster_shmem->pause_left_s);
	strlcpy(status->raised, ha_demands_raised(), sizeof(status->raised));
	strlcpy(status->cluster_name, cluster_name, sizeof(status->cluster_name));
}
