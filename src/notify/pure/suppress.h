/*
 * suppress.h: for which alerts no notification is sent: they are silenced by an operator, or inhibited by another
 * alert.
 *
 * Pure. A matcher compares one label: equal, different, or by a pattern with * (any characters) and ? (one character).
 * A label that an alert does not have is empty. The labels "rule", "severity" and "node" always exist.
 */
#ifndef HA_NOTIFY_PURE_SUPPRESS_H
#define HA_NOTIFY_PURE_SUPPRESS_H

#include <stdbool.h>
#include <stdint.h>

#include "notify/pure/alert.h"

typedef enum HaMatch
{
	HA_MATCH_EQUAL,		/* = */
	HA_MATCH_DIFFERENT, /* != */
	HA_MATCH_LIKE,		/* ~ */
	HA_MATCH_UNLIKE		/* !~ */
} HaMatch;

typedef struct HaMatcher
{
	const char *name;
	HaMatch match;
	const char *text;
} HaMatcher;

/* Active while starts_us <= now < ends_us, for alerts that all matchers match; without matchers for all alerts. */
typedef struct HaSilence
{
	int64_t starts_us;
	int64_t ends_us;
	const HaMatcher *matcher;
	uint32_t matcher_count;
} HaSilence;

extern bool
ha_suppress_matches(const HaMatcher *matcher, uint32_t count, const HaLabelText *labels, uint32_t label_count);
extern bool
ha_suppress_silenced(const HaSilence *silence, const HaLabelText *labels, uint32_t label_count, int64_t now_us);

/*
 * True when the firing alert `source` inhibits `target`: it is another alert, its rule is one of `inhibited_by`, and
 * the labels `equal` have the same, non-empty values in both.
 */
extern bool ha_suppress_inhibits(const char *source_rule, const HaLabelText *source, uint32_t source_count,
								 const char *const *inhibited_by, uint32_t inhibited_by_count, const char *const *equal,
								 uint32_t equal_count, const HaLabelText *target, uint32_t target_count);

/*
 * Matches the whole text against a pattern: * any characters, ? one character (of UTF-8), \ quotes the next one. The
 * time is at most proportional to the product of both lengths.
 */
extern bool ha_suppress_like(const char *pattern, const char *text);

/* The same for the pattern of a silence, which a leading ! negates. */
extern bool ha_suppress_fits(const char *pattern, const char *text);

#endif
