/*
 * places.h: what belongs to a data directory and lies elsewhere: its tablespaces, and its WAL when that is behind a
 * link or on a file system of its own.
 *
 * A clone in place copies each of them beside what is there, on the same file system. Then the two change places:
 *
 *	PLACE/haops_new		what was copied, until it is in its place
 *	PLACE/haops_old		what was there, until the data directory is whole again
 *	PLACE/haops_rewind	PostgreSQL's own files while pg_rewind runs, if the place also holds others
 *
 * Every step can be repeated after it was cut off. The places are found by the links in `pg_tblspc`, which moves about
 * with the rest (rejoin/aside.h); so the caller names the directory that has it at the moment.
 */
#ifndef HA_REJOIN_CLONE_PLACES_H
#define HA_REJOIN_CLONE_PLACES_H

#include <time.h>

#include "rejoin/clone/clone.h"

/* E34: false, with a passing fault, when a rewind or a clone would remove what is not this server's. */
extern bool ha_places_are_own(const char *directory, HaFault *fault);

/* S84: false, with a passing fault, when a tablespace's volume is blank: nothing may be written into it. */
extern bool ha_places_are_there(const char *directory, HaFault *fault);

/* Removes the links that a failed pg_rewind has made since then, and not filled: they are no lost volumes. */
extern void ha_places_drop_new(const char *directory, time_t since);

/*
 * After a copy. It has the link of a tablespace that was created meanwhile, and nothing behind it: that link is
 * removed, and made by replay. False when a tablespace that was listed before the copy is not there. The
 * others get their stamps (stamps.h).
 */
extern bool ha_places_settle_copy(HaClone *clone, HaFault *fault);

/*
 * Tells the copy where to put the leader's: clone->mapping and clone->wal, to be freed by ha_places_forget(). The links
 * are in `data` or in `work`.
 */
extern bool ha_places_map(const char *data, const char *work, HaClone *clone, HaFault *fault);
extern void ha_places_forget(HaClone *clone);

/* What is there makes room. */
extern bool ha_places_out(const char *directory, HaFault *fault);

/* What was copied comes into its place, and the links of the copy in `directory` lead there. */
extern bool ha_places_in(const char *directory, HaFault *fault);

/* Removes what is left in the two folders. */
extern bool ha_places_clear(const char *directory, HaFault *fault);

/*
 * E34: pg_rewind removes every file in a place that the leader lacks. So where a place holds more than PostgreSQL's
 * files, these move into a folder, and the link leads there. The second call undoes that, also after a crash.
 */
extern bool ha_places_isolate(const char *directory, HaFault *fault);
extern bool ha_places_end_isolation(const char *directory, HaFault *fault);

#endif
