/*
 * deferral.c: see deferral.h.
 */
#include "runtime/server/compat.h"

#include "pooler/server/deferral.h"

#include "common/clock.h"
#include "consensus/pure/step.h"
#include "pooler/refusal.h"
#include "pooler/server/shmem.h"

/* The agent needs less, and whoever has asked waits ten seconds for the answer. */
#define AGENT_LIMIT_S 8

static struct
{
	bool waits;
	HaRequest request;
	uint32 number;
	HaUs until_us;
} deferral;

/* The core decides on a copy of its state, so that no client waits for a switchover that would be refused. */
static HaId
foresee_target(const HaNode *node, const HaRequest *request)
{
	static HaNode copy;
	static HaEffects effects;

	copy = *node;
	ha_step(&copy, &(HaEvent){.kind = HA_EVENT_REQUEST, .now = node->now, .request = request}, &effects);
	if (node->role != HA_ROLE_LEADER || node->borrower != 0)
		return 0;
	return copy.role == HA_ROLE_TRANSFERRING ? copy.target : copy.borrower;
}

static bool
is_automatic(const HaRequest *request)
{
	return request->asker[0] == '\0';
}

HaAnswer
ha_deferral_begin(void *self, const HaNode *node, const HaRequest *request)
{
	HaUs now_us = ha_clock_boot_us();
	HaId target;

	if (deferral.waits)
		return HA_ANSWER_BUSY;
	if (pg_atomic_read_u32(&ha_pooler_shmem->has_poolers) == 0 || (target = foresee_target(node, request)) == 0)
		return 0;
	deferral.waits = true;
	deferral.request = *request;
	deferral.number = (uint32) now_us | 1; /* A restarted worker must not repeat a number. */
	deferral.until_us = now_us + AGENT_LIMIT_S * HA_SECOND_US;
	pg_atomic_write_u32(&ha_pooler_shmem->wish_target, target);
	pg_atomic_write_u32(&ha_pooler_shmem->wish_may_refuse, !is_automatic(request));
	pg_write_barrier();
	pg_atomic_write_u32(&ha_pooler_shmem->wish_number, deferral.number);
	ha_shmem_wake(&ha_shmem->sender_proc);
	return HA_ANSWER_DONE;
}

static void
decide(HaEngine *engine, HaPg pg)
{
	bool answered = pg_atomic_read_u32(&ha_pooler_shmem->answered_number) == deferral.number;
	bool leads = ha_engine_node(engine)->role == HA_ROLE_LEADER;

	if (!answered && leads && ha_clock_boot_us() < deferral.until_us)
		return;
	pg_read_barrier();
	deferral.waits = false;
	if (!answered && leads)
		ha_engine_say(engine, HA_EVENT(HA_EV_POOLERS_NOT_PAUSED, HA_ARG_INT(AGENT_LIMIT_S)));

	/* An unusable leader hands over even if it would not start again (cluster/server/auto_switchover.c). */
	if (is_automatic(&deferral.request))
	{
		pg.told_blocks &= ~HA_BLOCK_MISCONFIGURED;
		ha_engine_facts(engine, &pg);
	}
	ha_engine_continue_transfer(engine, &deferral.request,
								answered && pg_atomic_read_u32(&ha_pooler_shmem->may_begin) == 0 ?
									HA_ANSWER_POOLER_REFUSED :
									0);
}

void
ha_deferral_progress(HaEngine *engine, const HaPg *pg)
{
	const HaNode *node = ha_engine_node(engine);

	if (deferral.waits)
		decide(engine, *pg);
	if (!deferral.waits && node->role != HA_ROLE_TRANSFERRING && node->borrower == 0 &&
		pg_atomic_read_u32(&ha_pooler_shmem->wish_number) != 0)
	{
		pg_atomic_write_u32(&ha_pooler_shmem->wish_number, 0);
		ha_shmem_wake(&ha_shmem->sender_proc);
	}
}

bool
ha_deferral_is_waiting(void)
{
	return deferral.waits;
}
