/*
 * verdict.c: see verdict.h.
 */
#include "status/pure/members.h"
#include "status/pure/verdict.h"

static const struct
{
	const char *word;
	const char *level;
} verdicts[HA_VERDICT_COUNT] = {
#define HA_VERDICT_ROW(code, word, level) {word, level},
	HA_VERDICT_LIST(HA_VERDICT_ROW)
#undef HA_VERDICT_ROW
};

const char *
ha_verdict_word(HaVerdictCode code)
{
	return verdicts[code].word;
}

const char *
ha_verdict_level(HaVerdictCode code)
{
	return verdicts[code].level;
}

bool
ha_verdict_lacks_standbys(const HaStatus *leader)
{
	const HaConfig *config = &leader->config;
	HaSet counted = config->rule.sync_set | ha_config_sync_candidates(config);
	uint32_t count = 0;

	for (uint32_t i = 0; i < leader->summary_count; i++)
	{
		const HaSummary *member = &leader->summary[i];

		count += member->id != leader->id && ha_set_has(counted & leader->gate.joined, member->id) &&
			member->seen_ms <= leader->election_timeout_ms && (member->blocks & HA_BLOCKS_SYNC) == 0;
	}
	return count < config->k_min;
}

static bool
is_majority(const HaStatus *status, HaSet heard)
{
	return ha_quorum_joint(&status->config, heard, status->config.voters, status->config.voters_previous);
}

/* Whom the leader hears. */
static HaSet
heard_by(const HaStatus *leader)
{
	HaSet heard = ha_set_of(leader->id);

	for (uint32_t i = 0; i < leader->summary_count; i++)
		heard |= leader->summary[i].seen_ms <= leader->election_timeout_ms ? ha_set_of(leader->summary[i].id) : 0;
	return heard;
}

bool
ha_verdict_as_leader(const HaStatus *status, HaStatus *leader)
{
	const HaSummary *summary = ha_status_summary(status, status->leader);

	*leader = *status;
	if (ha_role_leads(status->role))
		return status->role == HA_ROLE_LEADER || status->role == HA_ROLE_TRANSFERRING ||
			status->role == HA_ROLE_OPENING;
	if (summary == NULL || status->leader == status->id || status->timeout_left_us <= 0 || !summary->primary)
		return false;
	leader->id = status->leader;
	leader->role = HA_ROLE_LEADER;
	leader->lease_left_us = status->config.paused || is_majority(status, heard_by(leader));
	leader->gate.joined = 0;
	for (uint32_t i = 0; i < status->summary_count; i++)
		leader->gate.joined |= status->summary[i].joined_term == status->term ? ha_set_of(status->summary[i].id) : 0;
	return true;
}

static HaVerdictCode
with_leader(const HaStatus *leader, HaVerdictFacts facts, const HaClusterVerdict *verdict)
{
	bool alone = ha_config_is_single(&leader->config);
	bool manual = verdict->readiness == HA_READINESS_MANUAL;

	if (!alone && (leader->lag_limited || ha_verdict_lacks_standbys(leader)))
		return HA_VERDICT_STALLED;
	if (leader->config.paused)
		return HA_VERDICT_PAUSED;
	if ((ha_config_members(&leader->config) & ~verdict->heard) != 0)
		return HA_VERDICT_GONE;
	if (verdict->unwell != 0)
		return HA_VERDICT_UNWELL;
	if (!alone && !manual && verdict->readiness != HA_READINESS_READY)
		return HA_VERDICT_NOT_READY;
	if (facts.alerts_unknown)
		return HA_VERDICT_ALERTS_UNKNOWN;
	if (facts.alerts > 0)
		return HA_VERDICT_ALERTS;
	return alone ? HA_VERDICT_SINGLE : manual ? HA_VERDICT_MANUAL : HA_VERDICT_WELL;
}

HaClusterVerdict
ha_verdict(const HaStatus *status, HaVerdictFacts facts)
{
	const HaConfig *config = &status->config;
	HaStatus leader;
	bool known = ha_verdict_as_leader(status, &leader);
	HaClusterVerdict verdict = {.readiness = HA_READINESS_UNKNOWN};

	verdict.heard = known ? heard_by(&leader) : ha_set_of(status->id) | (status->reaches & status->reached_by);
	if (!known || leader.role == HA_ROLE_OPENING || leader.lease_left_us <= 0)
	{
		verdict.code = known && leader.role == HA_ROLE_LEADER ? HA_VERDICT_FENCED :
			!is_majority(status, verdict.heard)				  ? HA_VERDICT_NO_MAJORITY :
			facts.led_lately && !config->paused				  ? HA_VERDICT_FAILOVER :
			known && ha_verdict_lacks_standbys(&leader)		  ? HA_VERDICT_STALLED :
																HA_VERDICT_NO_LEADER;
		return verdict;
	}
	verdict.leader = leader.id;
	verdict.readiness = ha_readiness(&leader, NULL);
	verdict.heirs = verdict.readiness == HA_READINESS_READY ? ha_readiness_heirs(&leader) : 0;
	verdict.lossless = verdict.heirs != 0 && ha_status_is_lossless(&leader);
	for (uint32_t i = 0; i < config->member_count; i++)
		verdict.unwell |= ha_members_row(&leader, &config->member[i]).well ? 0 : ha_set_of(config->member[i].id);
	verdict.unwell &= verdict.heard;
	verdict.code = with_leader(&leader, facts, &verdict);
	return verdict;
}
