/*
 * ranges.h: lets fmgr_hook see the subtype_diff of range types, which the planner calls.
 *
 * It is the one function of an ordinary role that PostgreSQL looks up once for a whole session (load_rangetype_info(),
 * 15 to 19), perhaps before the hook was set. 301_planted_objects.pl watches it.
 */
#ifndef HA_RUNTIME_SERVER_RANGES_H
#define HA_RUNTIME_SERVER_RANGES_H

/* Before planning, when needs_fmgr_hook is set. */
extern void ha_ranges_look_up_again(void);

#endif
