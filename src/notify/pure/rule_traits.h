/*
 * rule_traits.h: the properties of built-in alert rules. Code tests these, not the names of rules.
 */
#ifndef HA_NOTIFY_PURE_RULE_TRAITS_H
#define HA_NOTIFY_PURE_RULE_TRAITS_H

#include "status/pure/cluster_event.h"

typedef enum HaRuleTrait
{
	HA_RULE_COMMITS_WAIT = 1 << 0, /* while it fires, the commit of a silence would wait, too */
	HA_RULE_MEMBER_DOWN = 1 << 1,  /* its silences also cover the event "down" */
} HaRuleTrait;

/* False for a rule that is not built in. */
extern bool ha_rule_has(const char *rule, HaRuleTrait trait);

/* The rule whose silences also cover this event; NULL = none. */
extern const char *ha_rule_of_event(HaClusterEventKind kind);

#endif
