/*
 * rule_traits.c: see rule_traits.h.
 */
#include "notify/pure/rule_traits.h"

static const struct
{
	const char *name;
	unsigned traits;
} rules[] = {
	{"commit_hangs", HA_RULE_COMMITS_WAIT},
	{"commits_wait", HA_RULE_COMMITS_WAIT},
	{"member_down", HA_RULE_MEMBER_DOWN},
};

bool
ha_rule_has(const char *rule, HaRuleTrait trait)
{
	for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++)
		if (strcmp(rules[i].name, rule) == 0)
			return (rules[i].traits & trait) != 0;
	return false;
}

const char *
ha_rule_of_event(HaClusterEventKind kind)
{
	for (size_t i = 0; kind == HA_CLUSTER_EVENT_DOWN && i < sizeof(rules) / sizeof(rules[0]); i++)
		if (rules[i].traits & HA_RULE_MEMBER_DOWN)
			return rules[i].name;
	return NULL;
}
