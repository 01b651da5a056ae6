/*
 * follow.h: points a PgBouncer on this machine at the leader, by rewriting its file and reloading it.
 *
 * The file keeps its owner, group and mode. Several processes may do this at the same time.
 */
#ifndef HA_POOLER_FOLLOW_H
#define HA_POOLER_FOLLOW_H

#include "pooler/console.h"

/*
 * This function points the pooler's file at rewrite->leader, and sets *changed if that took a change. It fails if the
 * file is not writable or has no entry for a member, even if nothing had to change.
 */
extern bool ha_follow_rewrite(const HaPooler *pooler, HaIniRewrite *rewrite, bool *changed, HaFault *fault);

/* This function makes the same checks, and writes nothing. */
extern bool ha_follow_check(const HaPooler *pooler, HaIniRewrite *rewrite, HaFault *fault);

/* This function reloads the pooler if the file has `changed` or is not in effect, and verifies the result. */
extern bool ha_follow_reload(HaConsole *console, const HaIniRewrite *rewrite, bool changed);

#endif
