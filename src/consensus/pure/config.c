/*
 * config.c: see config.h.
 */
#include "consensus/pure/config.h"

bool
ha_name_valid(const char *name)
{
	size_t n = 0;

	for (; name[n] != '\0'; n++)
	{
		char c = name[n];
		bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
		bool other = (c >= '0' && c <= '9') || (c == '-' && n > 0);

		if (n == HA_NAME_SIZE - 1 || !(letter || other))
			return false;
	}
	return n > 0;
}

/* A string that came from outside: it ends inside its array, and is printable without spaces. */
static bool
text_valid(const char *text, size_t size)
{
	for (size_t i = 0; i < size; i++)
	{
		if (text[i] == '\0')
			return true;
		if (text[i] <= ' ' || text[i] > '~')
			return false;
	}
	return false;
}

/* Are the fields of the member within their bounds? */
static bool
member_valid(const HaMember *member)
{
	return member->id >= 1 && member->id <= HA_ID_MAX && member->priority <= 1000 &&
		(member->flags & ~(uint32_t) (HA_MEMBER_DATA | HA_MEMBER_TAGS | HA_MEMBER_NO_VOTE | HA_MEMBER_ARBITER)) == 0 &&
		text_valid(member->name, sizeof(member->name)) && ha_name_valid(member->name) &&
		text_valid(member->peer_host, sizeof(member->peer_host)) &&
		text_valid(member->sql_host, sizeof(member->sql_host));
}

bool
ha_config_valid(const HaConfig *config)
{
	HaSet members = 0;

	if (config->member_count > HA_MEMBERS_MAX || config->version.term >= HA_TERM_MAX)
		return false;
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		const HaMember *member = &config->member[i];

		if (!member_valid(member) || ha_set_has(members, member->id))
			return false;
		for (uint32_t j = 0; j < i; j++)
		{
			if (strcmp(config->member[j].name, member->name) == 0)
				return false;
		}
		members |= ha_set_of(member->id);
	}
	if (ha_set_count(ha_config_arbiter(config)) > 1 || (ha_config_arbiter(config) & ha_config_data(config)) != 0)
		return false;
	if (config->voters == 0 || (config->voters & ~members) != 0)
		return false;
	if ((config->voters_previous & ~members) != 0)
		return false;
	if ((config->rule.sync_set & ~ha_config_data(config)) != 0)
		return false;
	if (config->rule.k > HA_MEMBERS_MAX || config->k_wanted > HA_MEMBERS_MAX || config->k_min > config->k_wanted)
		return false;
	if (config->rule.is_lenient && !config->rule.sync)
		return false;
	return ha_history_valid(&config->history) && config->tli_max >= ha_history_tli_max(&config->history);
}

HaMember *
ha_config_member_mut(HaConfig *config, HaId id)
{
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		if (config->member[i].id == id)
			return &config->member[i];
	}
	return NULL;
}

const HaMember *
ha_config_member(const HaConfig *config, HaId id)
{
	/* Ids are given from 1 on: as long as no member was dropped, each one is found at the place of its id. */
	if (id - 1 < config->member_count && config->member[id - 1].id == id)
		return &config->member[id - 1];
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		if (config->member[i].id == id)
			return &config->member[i];
	}
	return NULL;
}

HaSet
ha_config_members(const HaConfig *config)
{
	HaSet set = 0;

	for (uint32_t i = 0; i < config->member_count; i++)
		set |= ha_set_of(config->member[i].id);
	return set;
}

HaSet
ha_config_data(const HaConfig *config)
{
	HaSet set = 0;

	for (uint32_t i = 0; i < config->member_count; i++)
	{
		if (config->member[i].flags & HA_MEMBER_DATA)
			set |= ha_set_of(config->member[i].id);
	}
	return set;
}

HaSet
ha_config_data_voters(const HaConfig *config)
{
	return ha_config_data(config) & config->voters;
}

static bool
has_priority(const HaConfig *config, HaSet members)
{
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		if (ha_set_has(members, config->member[i].id) && config->member[i].priority > 0)
			return true;
	}
	return false;
}

bool
ha_config_may_lead(const HaConfig *config, HaId id)
{
	const HaMember *member = ha_config_member(config, id);

	return member != NULL && (member->flags & HA_MEMBER_DATA) && ha_set_has(config->voters, id) &&
		(member->priority > 0 || (id == config->leader && !has_priority(config, ha_config_data_voters(config))));
}

bool
ha_config_electable(const HaConfig *config, HaId id)
{
	if (!config->paused)
		return ha_config_may_lead(config, id);
	return id == config->leader;
}

void
ha_config_drop(HaConfig *config, HaId id)
{
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		if (config->member[i].id != id)
			continue;
		memmove(&config->member[i], &config->member[i + 1], sizeof(HaMember) * (config->member_count - i - 1));
		config->member_count--;
		memset(&config->member[config->member_count], 0, sizeof(HaMember));
		break;
	}
	config->rule.sync_set &= ~ha_set_of(id);
}

HaId
ha_config_free_id(const HaConfig *config)
{
	HaSet free = ~ha_config_members(config) & ~(HaSet) 1;

	for (HaId id = HA_ID_MAX; config->forced_term != 0 && id > 0; id--)
	{
		if (ha_set_has(free, id))
			return id;
	}
	return ha_set_first(free);
}

static HaSet
with_flag(const HaConfig *config, uint32_t flag)
{
	HaSet set = 0;

	for (uint32_t i = 0; i < config->member_count; i++)
		set |= (config->member[i].flags & flag) != 0 ? ha_set_of(config->member[i].id) : 0;
	return set;
}

HaSet
ha_config_never_sync(const HaConfig *config)
{
	return with_flag(config, HA_MEMBER_NEVER_SYNC);
}

HaSet
ha_config_no_vote(const HaConfig *config)
{
	return with_flag(config, HA_MEMBER_NO_VOTE);
}

HaSet
ha_config_arbiter(const HaConfig *config)
{
	return with_flag(config, HA_MEMBER_ARBITER);
}

bool
ha_quorum(const HaConfig *config, HaSet yes, HaSet voters)
{
	HaSet others = voters & ~ha_config_arbiter(config);

	if (others == voters || others == 0)
		return ha_majority(yes, voters);
	return (yes & others) == others || ((yes & voters & ~others) != 0 && (yes & others) != 0);
}

bool
ha_quorum_joint(const HaConfig *config, HaSet yes, HaSet voters, HaSet voters_previous)
{
	if (!ha_quorum(config, yes, voters))
		return false;
	return voters_previous == 0 || ha_quorum(config, yes, voters_previous);
}

HaSet
ha_config_wanted_voters(const HaConfig *config)
{
	return (ha_config_members(config) & ~ha_config_no_vote(config)) | ha_set_of(config->leader);
}

bool
ha_config_manual(const HaConfig *config)
{
	return ha_config_wanted_voters(config) == ha_set_of(config->leader) && ha_set_count(ha_config_data(config)) > 1;
}

bool
ha_config_may_succeed(const HaConfig *config, HaId id)
{
	return ha_config_may_lead(config, id) ||
		(ha_config_manual(config) && has_priority(config, ha_config_data(config) & ha_set_of(id)));
}

HaSet
ha_config_sync_candidates(const HaConfig *config)
{
	HaSet wanted = ha_config_wanted_voters(config);

	if (!config->is_auto && wanted == ha_set_of(config->leader))
		return ha_config_data(config);
	/* Until another data member really votes, nobody else can be elected. */
	if (!config->is_auto && ha_config_data_voters(config) == ha_set_of(config->leader))
		return ha_config_data(config) & (ha_config_no_vote(config) | config->voters | config->rule.sync_set);
	/* When manual failover ends, a synchronous standby stays one while it waits for its vote. */
	return (ha_config_data_voters(config) | config->rule.sync_set) & wanted;
}

/* With an arbiter, one survivor is enough (R49). */
static int
failures_tolerated(const HaConfig *config, HaSet voters)
{
	int count = ha_set_count(voters & ~ha_config_arbiter(config));

	if ((voters & ha_config_arbiter(config)) != 0)
		return count - 1;
	return count - ha_majority_of(count);
}

uint32_t
ha_config_auto_k(const HaConfig *config)
{
	HaSet wanted = ha_config_wanted_voters(config);
	HaSet standbys = ha_config_data(config) & wanted & ~ha_set_of(config->leader);
	int willing = ha_set_count(standbys & config->voters & ~ha_config_never_sync(config));
	int k = failures_tolerated(config, wanted & config->voters);

	if (k > willing)
		k = willing;

	/* A standby counts here while it still waits for its vote, so the rule is synchronous before it can be elected. */
	if (k < 1)
		k = standbys != 0;
	if (k < (int) config->k_min)
		return config->k_min;
	return (uint32_t) k;
}
