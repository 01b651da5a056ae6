/*
 * view.c: the status that a member gives of itself and the cluster; see peer/pure/status.h.
 */
#include "member/engine/engine_parts.h"

#include "consensus/pure/loss_bound.h"
#include "common/clock.h"

/* How long until both clocks say that it is over. */
static int64_t
left_us(HaUntil until, HaNow now)
{
	HaUs boot_us = until.boot_us - now.boot_us;
	HaUs mono_us = until.mono_us - now.mono_us;
	HaUs longer_us = boot_us > mono_us ? boot_us : mono_us;

	return longer_us > 0 ? longer_us : 0;
}

/* Why this member may not lead: it knows better than the last leader did, and when there is none. */
static void
tell_own_blocks(const HaNode *node, HaStatus *status)
{
	uint32_t own = 0;

	if (ha_role_leads(node->role))
		return;
	while (own < status->summary_count && status->summary[own].id != node->hard.id)
		own++;
	if (own == HA_MEMBERS_MAX)
		return;
	if (own == status->summary_count)
		status->summary[status->summary_count++] = (HaSummary){.id = node->hard.id};
	status->summary[own].position = status->position;
	status->summary[own].blocks |= node->pg.blocks;
	status->summary[own].replay_lsn = node->pg.replay_lsn;
	if (node->leader == 0)
		status->summary[own].missing_bytes = ha_loss_own_missing_bytes(node);
	if (node->leader == 0 && node->wait.in_doubt)
		status->summary[own].blocks |= HA_BLOCK_LEFT_EARLY;
	if (ha_loss_wal_arrives(node))
		status->summary[own].blocks |= HA_BLOCK_WAL_ARRIVES;
	if (node->leader == 0 && node->led_elsewhere_us != 0 &&
		node->now.boot_us - node->led_elsewhere_us < (HaUs) node->times.election_timeout_ms * HA_US_PER_MS)
		status->summary[own].blocks |= HA_BLOCK_LEADER_HEARD;
}

void
ha_view_status(const HaEngine *engine, HaStatus *status)
{
	const HaNode *node = &engine->node;
	const HaHard *hard = &node->hard;
	HaNow now = ha_clock_now();

	memset(status, 0, sizeof(*status));
	status->cluster = hard->cluster;
	status->system_id = hard->system_id;
	status->id = hard->id;
	status->incarnation = hard->incarnation;
	status->run = hard->run;
	memcpy(status->software, engine->software, sizeof(status->software));
	status->wall_us = ha_clock_wall_us();

	status->role = node->role;
	status->term = hard->term;
	status->leader = node->role == HA_ROLE_REJOINING && ha_until_over(node->timeout_until, now) ? 0 : node->leader;
	status->voted_for = hard->voted_for;
	status->joined_term = hard->joined_term;
	status->position = ha_node_position(node);
	status->election_timeout_ms = node->times.election_timeout_ms;
	status->heartbeat_interval_ms = node->times.heartbeat_interval_ms;
	status->lease_left_us = ha_node_lease_valid(node, now) ? node->lease_until_us - now.boot_us : 0;
	status->timeout_left_us = left_us(node->timeout_until, now);
	status->lockout_left_us = left_us(node->lockout_until, now);
	status->committed = node->committed;
	status->write_pending = node->write_pending;
	status->shift = node->shift;
	status->gate = node->gate;
	status->target = node->target;
	status->pg = node->pg;
	status->upstream = node->upstream;
	status->reaches = ha_peers_reaches(engine->peers) | ha_relay_link_reaches(engine);
	status->reached_by = ha_peers_reached_by(engine->peers) | ha_relay_link_reaches(engine);
	status->is_avoided = ha_peers_avoid_us(engine->peers);
	status->incompatible = ha_peers_incompatible(engine->peers);
	memcpy(status->etcd_problem, engine->relay.problem, sizeof(status->etcd_problem));
	status->summary_count = node->summary_count;
	memcpy(status->summary, node->summary, sizeof(HaSummary) * node->summary_count);
	tell_own_blocks(node, status);
	status->has_config = ha_config_valid(&hard->config);
	if (status->has_config)
		status->config = hard->config;
	status->history = hard->history;
	status->two_keys = engine->keyring.two;
	if (engine->world.describe != NULL)
		engine->world.describe(engine->world.self, status);
}

bool
ha_engine_has_last_release(const HaEngine *engine)
{
	return ha_peers_have_last_release(engine->peers, 0);
}
