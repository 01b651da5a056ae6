/*
 * status.c: see status.h.
 */
#include "peer/pure/status.h"

#include "peer/pure/frame.h"

static bool
text_valid(const char *text, size_t size)
{
	for (size_t i = 0; i < size; i++)
	{
		if (text[i] == '\0')
			return true;
		if (text[i] < ' ' || text[i] > '~')
			return false;
	}
	return false;
}

static void
put_pg(HaWriter *writer, const HaPg *pg)
{
	ha_put_u8(writer, (uint8_t) pg->state);
	ha_put_bool(writer, pg->receiving);
	ha_put_bool(writer, pg->receiver_running);
	ha_put_bool(writer, pg->settled);
	ha_put_u64(writer, pg->flush_lsn);
	ha_put_u64(writer, pg->replay_lsn);
	ha_put_u32(writer, pg->tli);
	ha_put_u32(writer, pg->blocks);
	ha_put_bool(writer, pg->checkpointed);
}

static void
get_pg(HaReader *reader, HaPg *pg)
{
	pg->state = (HaPgState) ha_get_u8(reader);
	pg->receiving = ha_get_bool(reader);
	pg->receiver_running = ha_get_bool(reader);
	pg->settled = ha_get_bool(reader);
	pg->flush_lsn = ha_get_u64(reader);
	pg->replay_lsn = ha_get_u64(reader);
	pg->tli = ha_get_u32(reader);
	pg->blocks = ha_get_u32(reader);
	pg->checkpointed = ha_get_bool(reader);
}

static void
put_gate(HaWriter *writer, const HaGate *gate)
{
	ha_put_u64(writer, gate->generation);
	ha_put_term(writer, gate->term);
	ha_put_bool(writer, gate->open);
	ha_put_u32(writer, gate->rule_count);
	for (uint32_t i = 0; i < gate->rule_count && i < 2; i++)
	{
		ha_put_bool(writer, gate->rule[i].sync);
		ha_put_u32(writer, gate->rule[i].k);
		ha_put_u32(writer, gate->rule[i].sync_set);
	}
	ha_put_u32(writer, gate->joined);
}

static void
get_gate(HaReader *reader, HaGate *gate)
{
	gate->generation = ha_get_u64(reader);
	gate->term = ha_get_term(reader);
	gate->open = ha_get_bool(reader);
	gate->rule_count = ha_get_u32_max(reader, 2);
	for (uint32_t i = 0; i < gate->rule_count; i++)
	{
		gate->rule[i].sync = ha_get_bool(reader);
		gate->rule[i].k = ha_get_u32_max(reader, HA_MEMBERS_MAX);
		gate->rule[i].sync_set = ha_get_u32(reader);
	}
	gate->joined = ha_get_u32(reader);
}

/* The same for what is written and what was read. */
static bool
status_valid(const HaStatus *status)
{
	return status->id >= 1 && (uint32_t) status->role < HA_ROLE_COUNT && (uint32_t) status->shift <= HA_SHIFT_WRITE &&
		(uint32_t) status->pg.state <= HA_PG_PRIMARY && status->gate.rule_count <= 2 &&
		status->summary_count <= HA_MEMBERS_MAX && status->election_timeout_ms <= HA_ELECTION_TIMEOUT_MS_MAX &&
		status->heartbeat_interval_ms <= HA_ELECTION_TIMEOUT_MS_MAX && status->lease_left_us >= 0 &&
		status->timeout_left_us >= 0 && status->lockout_left_us >= 0 &&
		text_valid(status->software, sizeof(status->software)) &&
		text_valid(status->etcd_problem, sizeof(status->etcd_problem));
}

void
ha_put_status(HaWriter *writer, const HaStatus *status)
{
	writer->bad |= !status_valid(status);
	if (writer->bad)
		return;
	ha_put_uuid(writer, &status->cluster);
	ha_put_u64(writer, status->system_id);
	ha_put_id(writer, status->id);
	ha_put_uuid(writer, &status->incarnation);
	ha_put_u64(writer, status->run);
	ha_put_text(writer, status->software, sizeof(status->software));
	ha_put_i64(writer, status->wall_us);
	ha_put_u8(writer, (uint8_t) status->role);
	ha_put_term(writer, status->term);
	ha_put_id(writer, status->leader);
	ha_put_id(writer, status->voted_for);
	ha_put_term(writer, status->joined_term);
	ha_put_position(writer, status->position);
	ha_put_u32(writer, status->election_timeout_ms);
	ha_put_u32(writer, status->heartbeat_interval_ms);
	ha_put_i64(writer, status->lease_left_us);
	ha_put_i64(writer, status->timeout_left_us);
	ha_put_i64(writer, status->lockout_left_us);
	ha_put_version(writer, status->committed);
	ha_put_bool(writer, status->write_pending);
	ha_put_u8(writer, (uint8_t) status->shift);
	put_gate(writer, &status->gate);
	ha_put_id(writer, status->target);
	ha_put_bool(writer, status->two_keys);
	ha_put_bool(writer, status->lag_limited);
	ha_put_u32(writer, status->pause_left_s);
	ha_put_text(writer, status->raised, sizeof(status->raised));
	ha_put_text(writer, status->cluster_name, sizeof(status->cluster_name));
	put_pg(writer, &status->pg);
	ha_put_id(writer, status->upstream);
	ha_put_u32(writer, status->reaches);
	ha_put_u32(writer, status->reached_by);
	ha_put_u32(writer, status->summary_count);
	for (uint32_t i = 0; i < status->summary_count; i++)
		ha_put_summary(writer, &status->summary[i]);
	ha_put_bool(writer, status->has_config);
	if (status->has_config)
		ha_put_config(writer, &status->config);
	ha_put_history(writer, &status->history);
	ha_put_u32(writer, status->outdated_databases);
	ha_put_text(writer, status->etcd_problem, sizeof(status->etcd_problem));
	if (!ha_is_protocol_3(writer->version))
		ha_put_u32(writer, status->incompatible);
}

void
ha_get_status(HaReader *reader, HaStatus *status)
{
	memset(status, 0, sizeof(*status));
	status->cluster = ha_get_uuid(reader);
	status->system_id = ha_get_u64(reader);
	status->id = ha_get_id(reader);
	status->incarnation = ha_get_uuid(reader);
	status->run = ha_get_u64(reader);
	ha_get_text(reader, status->software, sizeof(status->software));
	status->wall_us = ha_get_i64(reader);
	status->role = (HaRole) ha_get_u8(reader);
	status->term = ha_get_term(reader);
	status->leader = ha_get_id(reader);
	status->voted_for = ha_get_id(reader);
	status->joined_term = ha_get_term(reader);
	status->position = ha_get_position(reader);
	status->election_timeout_ms = ha_get_u32(reader);
	status->heartbeat_interval_ms = ha_get_u32(reader);
	status->lease_left_us = ha_get_i64(reader);
	status->timeout_left_us = ha_get_i64(reader);
	status->lockout_left_us = ha_get_i64(reader);
	status->committed = ha_get_version(reader);
	status->write_pending = ha_get_bool(reader);
	status->shift = (HaShift) ha_get_u8(reader);
	get_gate(reader, &status->gate);
	status->target = ha_get_id(reader);
	status->two_keys = ha_get_bool(reader);
	status->lag_limited = ha_get_bool(reader);
	status->pause_left_s = ha_get_u32(reader);
	ha_get_text(reader, status->raised, sizeof(status->raised));
	ha_get_text(reader, status->cluster_name, sizeof(status->cluster_name));
	get_pg(reader, &status->pg);
	status->upstream = ha_get_id(reader);
	status->reaches = ha_get_u32(reader);
	status->reached_by = ha_get_u32(reader);
	status->summary_count = ha_get_u32_max(reader, HA_MEMBERS_MAX);
	for (uint32_t i = 0; i < status->summary_count; i++)
		ha_get_summary(reader, &status->summary[i]);
	status->has_config = ha_get_bool(reader);
	if (status->has_config)
		ha_get_config(reader, &status->config);
	ha_get_history(reader, &status->history);
	status->outdated_databases = ha_get_u32(reader);
	ha_get_text(reader, status->etcd_problem, sizeof(status->etcd_problem));
	if (!ha_is_protocol_3(reader->version))
		status->incompatible = ha_get_u32(reader);
	reader->bad |= !status_valid(status);
	if (reader->bad)
		memset(status, 0, sizeof(*status));
}

const HaSummary *
ha_status_summary(const HaStatus *status, HaId id)
{
	for (uint32_t i = 0; i < status->summary_count; i++)
	{
		if (status->summary[i].id == id)
			return &status->summary[i];
	}
	return NULL;
}

HaSet
ha_status_answerers(const HaStatus *status)
{
	return ha_set_of(status->id) |
		(status->pg.state != HA_PG_NONE ? status->reaches & ha_config_arbiter(&status->config) : 0);
}

bool
ha_status_has_rule(const HaStatus *status, const HaRequest *request)
{
	const HaConfig *config = &status->config;
	const HaSyncRule *rule = &config->rule;

	if (config->is_auto != request->is_auto || config->k_min != request->k_min)
		return false;
	if (!config->is_auto && config->k_wanted != request->k_wanted)
		return false;
	return rule->sync == (config->k_wanted > 0) && rule->is_lenient == (rule->sync && config->is_auto) &&
		rule->k >= config->k_min && ha_version_compare(status->committed, config->version) >= 0;
}

bool
ha_status_is_relaxed(const HaStatus *status)
{
	const HaSummary *leader = ha_status_summary(status, status->config.leader);

	return status->config.rule.is_lenient && leader != NULL && leader->relaxes;
}

bool
ha_status_is_lossless(const HaStatus *status)
{
	return status->config.rule.k > 0 && !ha_status_is_relaxed(status);
}

bool
ha_status_has_vote(const HaStatus *status, HaId id, bool votes)
{
	const HaConfig *config = &status->config;

	return ha_set_has(config->voters, id) == votes && config->voters_previous == 0 &&
		ha_version_compare(status->committed, config->version) >= 0;
}

bool
ha_status_leads(const HaStatus *status)
{
	return (status->role == HA_ROLE_LEADER || status->role == HA_ROLE_TRANSFERRING) && status->has_config &&
		status->lease_left_us > 0;
}

bool
ha_status_opens(const HaStatus *status)
{
	HaSet heard = 0;

	for (uint32_t i = 0; i < status->summary_count; i++)
	{
		if (status->summary[i].seen_ms <= status->election_timeout_ms)
			heard |= ha_set_of(status->summary[i].id);
	}
	return status->role == HA_ROLE_OPENING && status->has_config && !status->write_pending &&
		ha_quorum(&status->config, heard, status->config.voters);
}

bool
ha_status_hears_leader(const HaStatus *status)
{
	return status->leader != 0 && status->timeout_left_us * 2 > (int64_t) status->election_timeout_ms * HA_US_PER_MS;
}

bool
ha_status_is_left_behind(const HaStatus *status)
{
	return status->pg.state == HA_PG_STANDBY &&
		(status->role == HA_ROLE_REJOINING || status->role == HA_ROLE_HELD || status->is_avoided ||
		 (status->pg.told_blocks & HA_BLOCKS_CLONE) != 0 || (status->pg.blocks & HA_BLOCK_OTHER_GENERATION) != 0);
}

bool
ha_status_take_summary(HaStatus *status, const HaStatus *other)
{
	const HaSummary *own = ha_status_summary(other, other->id);
	uint32_t at = 0;

	while (at < status->summary_count && status->summary[at].id != other->id)
		at++;
	if (own == NULL || at == HA_MEMBERS_MAX)
		return false;
	status->summary[at] = *own;
	if (status->leader == 0 && other->leader != status->id && ha_status_hears_leader(other))
		status->summary[at].blocks |= HA_BLOCK_LEADER_HEARD;
	status->summary_count += at == status->summary_count ? 1 : 0;
	return true;
}
