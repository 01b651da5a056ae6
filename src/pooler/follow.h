/*
 * follow.h: points a PgBouncer on this machine at the leader, by rewriting its file and reloading it.
 *
 * The file keeps its owner, group and mode. Several processes may do this at the same time.
 */
#ifndef HA_POOLER_FOLLOW_H
#define HA_POOLER_FOLLOW_H

#include "pooler/console.h"

#define HA_FOLLOW_INCLUDE_HINT \
	"make sure that [databases] in pgbouncer.ini has %include for the file in pg_haops.poolers, and reload the pooler"

/* Whoever waits for another node to rewrite a file reloads the pooler at this interval. */
#define HA_FOLLOW_AGAIN_US (200 * HA_US_PER_MS)

/*
 * This function points the pooler's file at rewrite->leader, and sets *changed if that took a change. It fails if the
 * file is not writable or has no entry for a member, even if nothing had to change.
 */
extern bool ha_follow_rewrite(const HaPooler *pooler, HaIniRewrite *rewrite, bool *changed, HaFault *fault);

/* This function makes the same checks, and writes nothing. */
extern bool ha_follow_check(const HaPooler *pooler, HaIniRewrite *rewrite, HaFault *fault);

/* This function reloads the pooler if the file has `changed` or is not in effect, and verifies the result. */
extern bool ha_follow_reload(HaConsole *console, const HaIniRewrite *rewrite, bool changed);

/* This function lists the databases, after a reload if that is asked for. The pooler may be on any machine. */
extern bool ha_follow_look(HaConsole *console, bool reloads, HaPoolerDatabases *databases);

/* Is it certain that the pooler does not read its file? The answer is no if its configuration cannot be read here. */
extern bool ha_follow_is_left_out(HaConsole *console);

#endif
