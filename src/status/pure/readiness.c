/*
 * readiness.c: see readiness.h.
 */
#include <assert.h>
#include <string.h>

#include "status/pure/readiness.h"

#define NEAR_BYTES (4 * 1024 * 1024) /* made up for in a small part of the second that a switchover may take */

static const struct
{
	const char *reason[HA_LANGUAGE_COUNT];
	const char *remedy[HA_LANGUAGE_COUNT];
} reasons[HA_READINESS_COUNT] = {
#define HA_READINESS_ROW(code, reason, reason_zh, remedy, remedy_zh) {{reason, reason_zh}, {remedy, remedy_zh}},
	HA_READINESS_LIST(HA_READINESS_ROW)
#undef HA_READINESS_ROW
};

const char *
ha_readiness_text(HaReadiness readiness, HaLanguage language)
{
	assert((unsigned) readiness < HA_READINESS_COUNT);
	return reasons[readiness].reason[language];
}

const char *
ha_readiness_remedy(HaReadiness readiness, HaLanguage language)
{
	return reasons[readiness].remedy[language];
}

/* The members that answered the leader within the election timeout, without itself. */
static HaSet
alive(const HaStatus *status)
{
	HaSet set = 0;

	for (uint32_t i = 0; i < status->summary_count; i++)
	{
		const HaSummary *member = &status->summary[i];

		if (member->id != status->id && member->seen_ms <= status->election_timeout_ms)
			set |= ha_set_of(member->id);
	}
	return set;
}

/* True when the member could be promoted now: it holds this term's WAL and nothing blocks it (R18). */
static bool
could_lead(const HaStatus *status, const HaSummary *member)
{
	return ha_config_may_succeed(&status->config, member->id) && member->joined_term == status->term &&
		member->blocks == 0 && !member->primary;
}

/* Would the members that it can reach elect it? */
static bool
would_win(const HaStatus *status, const HaSummary *member)
{
	const HaConfig *config = &status->config;
	HaSet voters = alive(status) & ~member->unreachable;

	return member->missing_bytes == 0 && ha_quorum_joint(config, voters, config->voters, config->voters_previous) &&
		ha_data_quorum(&config->rule, status->id, voters & ha_config_data_voters(config));
}

HaSet
ha_readiness_heirs(const HaStatus *status)
{
	HaSet heirs = 0;

	for (const HaSummary *member = status->summary; member < status->summary + status->summary_count; member++)
		heirs |= could_lead(status, member) && member->missing_bytes == 0 ? ha_set_of(member->id) : 0;
	return heirs & alive(status);
}

static bool
has_backlog(const HaSummary *member)
{
	return member->position.lsn > member->replay_lsn + HA_BACKLOG_BYTES;
}

/* Of two that could lead, which one would win? */
static bool
comes_first(const HaStatus *status, const HaSummary *a, const HaSummary *b)
{
	int order = ha_position_compare(a->position, b->position);
	const HaMember *member_a = ha_config_member(&status->config, a->id);
	const HaMember *member_b = ha_config_member(&status->config, b->id);

	if (would_win(status, a) != would_win(status, b))
		return would_win(status, a);
	if (order != 0)
		return order > 0;
	if (has_backlog(a) != has_backlog(b))
		return has_backlog(b);
	if (member_a->priority != member_b->priority)
		return member_a->priority > member_b->priority;
	return a->id < b->id;
}

HaReadiness
ha_readiness(const HaStatus *status, HaId *best)
{
	const HaConfig *config = &status->config;
	HaSet left = alive(status);
	HaSet others = 0;
	const HaSummary *first = NULL;

	if (best != NULL)
		*best = 0;
	if (!status->has_config || !ha_role_leads(status->role))
		return HA_READINESS_UNKNOWN;
	for (uint32_t i = 0; i < config->member_count; i++)
		if (config->member[i].id != status->id && ha_config_may_succeed(config, config->member[i].id))
			others |= ha_set_of(config->member[i].id);
	for (uint32_t i = 0; i < status->summary_count; i++)
	{
		const HaSummary *member = &status->summary[i];

		if (ha_set_has(left, member->id) && could_lead(status, member) &&
			(first == NULL || comes_first(status, member, first)))
			first = member;
	}
	if (best != NULL && first != NULL)
		*best = first->id;
	if (config->paused)
		return HA_READINESS_PAUSED;
	if (others == 0)
		return HA_READINESS_NO_STANDBY;
	if (ha_config_manual(config) && (config->voters | config->voters_previous) == ha_set_of(status->id))
		return first == NULL		  ? HA_READINESS_NONE_READY :
			first->missing_bytes != 0 ? HA_READINESS_LAGGING :
										HA_READINESS_MANUAL;
	if (ha_config_arbiter(config) & config->voters &
		(~left | ~status->reaches | (first != NULL ? first->unreachable : 0)))
		return HA_READINESS_NO_ETCD;
	if (ha_set_count(config->voters) == 2 && ha_set_has(config->voters, status->id))
		return HA_READINESS_TWO_VOTERS;
	if (!ha_quorum_joint(config, left, config->voters, config->voters_previous))
		return (ha_config_arbiter(config) & config->voters) != 0 ? HA_READINESS_NONE_READY : HA_READINESS_NO_MAJORITY;
	if (first == NULL)
		return HA_READINESS_NONE_READY;
	if (config->rule.sync && config->rule.k == 0 && !ha_set_has(ha_config_never_sync(config), first->id))
		return HA_READINESS_NOT_SYNCHRONOUS;
	if (!ha_data_quorum(&config->rule, status->id, left & ha_config_data_voters(config)))
		return HA_READINESS_NO_DATA_QUORUM;
	if (!would_win(status, first))
		return first->missing_bytes != 0 ? HA_READINESS_LAGGING : HA_READINESS_DISCONNECTED;
	return HA_READINESS_READY;
}

HaId
ha_readiness_waiting_member(const HaStatus *status, uint32_t block)
{
	for (uint32_t i = 0; i < status->summary_count && status->leader == 0; i++)
	{
		if (status->summary[i].blocks & block)
			return status->summary[i].id;
	}
	return 0;
}

const HaSummary *
ha_readiness_least_loss(const HaStatus *status, HaSet heard)
{
	const HaSummary *best = NULL;
	bool any_unhindered = false;

	for (const HaSummary *member = status->summary; member < status->summary + status->summary_count; member++)
	{
		if (!ha_set_has(heard & ha_config_data_voters(&status->config), member->id))
			continue;
		if (member->missing_bytes == 0 && member->id == status->config.leader)
			return NULL;
		any_unhindered = any_unhindered || (member->missing_bytes == 0 && member->blocks == 0);
		if (best == NULL || ha_position_compare(member->position, best->position) > 0)
			best = member;
	}
	if (status->leader != 0 || best == NULL ||
		ha_readiness_waiting_member(status, HA_BLOCK_WAL_ARRIVES | HA_BLOCK_LEADER_HEARD) != 0)
		return NULL;
	/* A member with less WAL does not get far enough in an election to learn that it has left early, too. */
	return (best->missing_bytes != 0 && !any_unhindered) || (best->blocks & HA_BLOCK_LEFT_EARLY) != 0 ? best : NULL;
}

/* One that is never synchronous is mostly far away, so it is the second choice among equals. */
static uint64_t
preference(const HaConfig *config, HaId id)
{
	return UINT64_C(2) * ha_config_member(config, id)->priority +
		(ha_set_has(ha_config_never_sync(config), id) ? 0 : 1);
}

HaId
ha_readiness_successor(const HaStatus *status)
{
	HaSet heirs = ha_readiness_heirs(status);
	HaId best;
	HaLsn replay_lsn;

	(void) ha_readiness(status, &best);
	if (best == 0)
		return 0;

	/* A switchover sends its target the WAL that it lacks, but cannot speed up its replay. */
	for (const HaSummary *other = status->summary; other < status->summary + status->summary_count; other++)
	{
		if (ha_set_has(heirs, other->id) &&
			other->replay_lsn > ha_status_summary(status, best)->replay_lsn + NEAR_BYTES)
			best = other->id;
	}
	replay_lsn = ha_status_summary(status, best)->replay_lsn;
	for (const HaSummary *other = status->summary; other < status->summary + status->summary_count; other++)
	{
		if (ha_set_has(heirs, other->id) && other->replay_lsn + NEAR_BYTES >= replay_lsn &&
			preference(&status->config, other->id) > preference(&status->config, best))
			best = other->id;
	}
	return best;
}
