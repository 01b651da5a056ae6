/*
 * rule_traits.h: the properties of built-in alert rules. Code tests these, not the names of rules.
 */
#ifndef HA_NOTIFY_PURE_RULE_TRAITS_H
#define HA_NOTIFY_PURE_RULE_TRAITS_H

#include "status/pure/cluster_event.h"

typedef enum HaRuleTrait
{
	HA_RULE_COMMITS_WAIT = 1 << 0,	/* while it fires, the commit of a silence would wait, too */
	HA_RULE_MEMBER_DOWN = 1 << 1,	/* its silences also cover the event "down" */
	HA_RULE_WATCHES_RULES = 1 << 2, /* it fires when other rules cannot be evaluated */
	HA_RULE_RELAPSES = 1 << 3,		/* notify again when it is true after a time of being unknown */
	HA_RULE_ONE_DATABASE = 1 << 4,	/* each alert is about the objects of one database */

	/* What the end of its alert means. */
	HA_RULE_NO_END_VALUE = 1 << 5,	/* the last value would read as new trouble */
	HA_RULE_LEAVES_GAP = 1 << 6,	/* the WAL is still missing */
	HA_RULE_ENDS_BY_RESET = 1 << 7, /* a counter was reset */
	HA_RULE_HAS_BASELINE = 1 << 12, /* after a day, the trouble has become its baseline */

	/* What a row stands for. If the row vanishes, that object is gone, not repaired. */
	HA_RULE_ROW_IS_ARCHIVE = 1 << 8,
	HA_RULE_ROW_IS_BACKUP = 1 << 9,
	HA_RULE_ROW_IS_CHANNEL = 1 << 10,
	HA_RULE_ROW_IS_PATH = 1 << 11,
} HaRuleTrait;

typedef struct HaRuleTraits
{
	const char *name;
	unsigned traits;
	const char *check; /* the check of haops.inspect() that finds the same; NULL = none */
} HaRuleTraits;

/* Ends with a NULL name. */
extern const HaRuleTraits ha_rule_traits[];

/* The first rule with this trait; NULL = none. */
extern const char *ha_rule_with(HaRuleTrait trait);

/* False for a rule that is not built in. */
extern bool ha_rule_has(const char *rule, HaRuleTrait trait);

/* The rule whose silences also cover this event; NULL = none. */
extern const char *ha_rule_of_event(HaClusterEventKind kind);

#endif
