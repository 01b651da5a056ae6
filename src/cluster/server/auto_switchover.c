/*
 * auto_switchover.c: see auto_switchover.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/auto_switchover.h"

#include "cluster/server/shmem.h"
#include "common/clock.h"
#include "pooler/server/deferral.h"
#include "status/pure/cluster_event.h"
#include "status/pure/members.h"
#include "status/pure/readiness.h"

#define WAIT_MIN_MS 5000 /* standbys need this long to test themselves */
#define HOLD_US (600 * 1000 * HA_US_PER_MS)
#define ATTEMPTS_MAX 3 /* each one holds up commits and ends sessions */

static struct
{
	HaUs since_us; /* start of the fault; 0 = there is none */
	HaUs retry_us;
	HaUs promoted_us;
	bool reported;			  /* the fault */
	unsigned attempts;		  /* at a switchover, since the fault began */
	uint32_t previous_blocks; /* of the leader that this member followed last */
	HaUs hold_until_us;
} state;

static void
remember_leader(const HaNode *node, HaUs now_us)
{
	for (uint32_t i = 0; i < node->summary_count; i++)
	{
		if (node->summary[i].id != node->leader || node->leader == node->hard.id)
			continue;
		state.previous_blocks = node->summary[i].blocks;
		state.hold_until_us = now_us + HOLD_US;
	}
}

/* 0 = none. A fault that came along with the lead is probably caused by the workload, and would move again. */
static HaId
choose_target(const HaEngine *engine, uint32_t blocks, HaUs now_us)
{
	static HaStatus status;

	if (blocks == 0 || ((blocks & ~state.previous_blocks) == 0 && now_us < state.hold_until_us))
		return 0;
	ha_engine_status(engine, &status);
	return ha_readiness(&status, NULL) == HA_READINESS_READY ? ha_readiness_successor(&status) : 0;
}

static void
report(HaEngine *engine, HaEventCode code, uint32_t blocks)
{
	ha_engine_say(engine, HA_EVENT_WITH(ha_blocks_first(blocks), code));
	state.reported = true;
}

static bool
start_switchover(HaEngine *engine, HaPg pg, HaId target)
{
	HaRequest request = {.kind = HA_REQUEST_TRANSFER, .member.id = target};

	/* The core refuses if this server would not start again. That is no reason to keep an unusable leader. */
	pg.told_blocks &= ~HA_BLOCK_MISCONFIGURED;
	ha_engine_facts(engine, &pg);
	if (ha_engine_node(engine)->role == HA_ROLE_LEADER) /* any other role would forward the request */
		ha_engine_request(engine, &request);
	return ha_engine_node(engine)->role == HA_ROLE_TRANSFERRING || ha_deferral_is_waiting();
}

void
ha_auto_switchover_check(HaEngine *engine, const HaPg *pg)
{
	const HaNode *node = ha_engine_node(engine);
	uint32_t blocks = pg->told_blocks & (HA_BLOCKS_UNUSABLE | HA_BLOCKS_NO_LOGINS);
	uint32_t limit_ms = pg_atomic_read_u32(&ha_cluster_shmem->stall_limit_ms);
	HaUs wait_us = Max(limit_ms, WAIT_MIN_MS) * HA_US_PER_MS;
	HaUs now_us = ha_clock_boot_us();
	bool lasted;
	bool urgent;
	HaId target;

	if (pg->state != HA_PG_PRIMARY)
		state.promoted_us = now_us;
	if (node->role == HA_ROLE_FOLLOWER)
		remember_leader(node, now_us);
	if (blocks == 0 && state.reported && node->role == HA_ROLE_LEADER)
		ha_engine_say(engine, HA_EVENT(HA_EV_UNSTUCK));
	if (blocks == 0 || !ha_role_leads(node->role))
	{
		state.since_us = 0;
		state.reported = false;
		state.attempts = 0;
		return;
	}
	if (state.since_us == 0)
		state.since_us = now_us;
	lasted = now_us - state.since_us >= wait_us;

	/* A leader that is back from a PANIC with its disk still full may crash again before the wait ends. */
	urgent = (blocks & HA_BLOCK_DISK_FULL) != 0 && now_us - state.promoted_us < wait_us;
	if (node->role != HA_ROLE_LEADER || now_us < state.retry_us || !(lasted || urgent) || ha_deferral_is_waiting())
		return;
	if (state.attempts == ATTEMPTS_MAX)
	{
		report(engine, HA_EV_UNUSABLE, blocks);
		state.attempts++;
	}
	target = limit_ms != 0 && state.attempts < ATTEMPTS_MAX ?
		choose_target(engine, blocks & HA_BLOCKS_UNUSABLE, now_us) :
		0;
	if (target != 0 && start_switchover(engine, *pg, target))
	{
		if (state.attempts++ == 0)
			report(engine, HA_EV_STUCK, blocks);
		state.retry_us = now_us + wait_us;
	}
	else if (lasted && !state.reported)
		report(engine, HA_EV_UNUSABLE, blocks);
}
