/*
 * clone_source.h: a copy comes from pg_haops.clone_from, or else from a standby with the tag clone-from, if these can
 * give it, and spares the leader.
 *
 * It must be as good as the leader's. So it begins at a checkpoint that the leader makes now, and holds all WAL that
 * the member has ever confirmed (R31); it is of the leader's term (R33); and it gets the leader's configuration files.
 */
#ifndef HA_REJOIN_CLONE_CLONE_SOURCE_H
#define HA_REJOIN_CLONE_CLONE_SOURCE_H

#include "rejoin/clone/clone.h"

/* ha_clone_run() from such a source, or else from the leader. */
extern bool ha_clone_source_run(HaClone *clone, HaFault *fault);

/*
 * Does a running member have a copy that was begun after `since_lsn`? One whose copy has failed comes back with its old
 * data, and looks well. PostgreSQL keeps the label of the backup that it has started from (story 605).
 */
extern bool ha_clone_source_came(HaContact *contact, const HaMember *member, HaLsn since_lsn, HaFault *fault);

/* This refuses a source that a person has named and that is not there, before anything is stopped or moved. */
[[nodiscard]] extern bool ha_clone_source_check(const HaClone *clone, const HaConfig *config, HaFault *fault);

#endif
