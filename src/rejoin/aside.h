/*
 * aside.h: moves PostgreSQL's own files out of a data directory, and back in.
 *
 * pg_rewind removes what the source does not have, including the state directory, and overwrites configuration,
 * certificates and logs (S46). So it works on a folder that contains only PostgreSQL's own files. That folder lies
 * inside the data directory, so each move is a rename. What stays behind (PG_VERSION, the configuration, a control
 * file) lets a server start far enough to load the library, and no further. Both moves can be repeated after an
 * interruption at any point.
 */
#ifndef HA_REJOIN_ASIDE_H
#define HA_REJOIN_ASIDE_H

#include "common/fault.h"

/* Is this entry of a data directory one of them? */
extern bool ha_aside_moves(const char *name);

/* Can they be moved? Only WAL may lie elsewhere. */
extern bool ha_aside_possible(const char *data, HaFault *fault);

/*
 * Before `data` and `work` are thrown away for the `whole` directory: sees to it that the move succeeds, however they
 * are damaged. Copies what the move goes by, and removes what is in its way.
 */
extern bool ha_aside_give_up(const char *whole, const char *data, const char *work, HaFault *fault);

/* data -> work; `work` is made, and must be on the same file system. */
extern bool ha_aside_out(const char *data, const char *work, HaFault *fault);

/* work -> data, with the history; what else is not PostgreSQL's own stays in work, to be removed by the caller. */
extern bool ha_aside_in(const char *work, const char *data, HaFault *fault);

#endif
