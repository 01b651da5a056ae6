/*
 * generation.h: keeps the data from before and after a major upgrade apart.
 *
 * pg_upgrade gives the leader a new system identifier, and WAL that continues no other member's. Its history then
 * begins anew, with a root that names the generation (history.h). Terms and configurations go on as before.
 *
 *	R58	A member whose history is of another generation than the configuration's receives no WAL, does not campaign,
 *		and votes as a witness does. The member that has written the configuration may campaign.
 *	R59	An operator can have a member of the previous generation elected, if it holds all WAL of that generation. It
 *		claims a position in the term that it proposes, and needs a majority, but no data quorum. Once it has won, it
 *		campaigns in this way until it is promoted or another member is elected.
 */
#ifndef HA_CONSENSUS_PURE_GENERATION_H
#define HA_CONSENSUS_PURE_GENERATION_H

#include "consensus/pure/node_parts.h"

/* These blocks do not keep a member from going back. */
#define HA_BLOCKS_GOING_BACK (HA_BLOCK_OTHER_GENERATION | HA_BLOCK_NO_WAL | HA_BLOCKS_DRAWBACK)

/*
 * This function changes the state of a stopped leader whose data was upgraded. The old WAL has its last record at
 * `last_lsn`, and the new WAL is on timeline `tli`. It returns false unless a pause names this member, because only
 * then can nobody else have led since (R29).
 */
extern bool ha_generation_begin(HaHard *hard, HaTli tli, HaLsn last_lsn, uint64_t system_id);

/* This is true for WAL of the generation before the configuration's, if it is complete (R59). */
extern bool ha_generation_is_way_back(const HaConfig *config, const HaHistory *history, HaLsn held_lsn);

/* This function lets the member campaign by R59 until it hears a leader, or for a few election timeouts. */
extern bool ha_generation_go_back(HaNode *node);

extern bool ha_generation_is_going_back(const HaNode *node);

#endif
