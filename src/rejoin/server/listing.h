/*
 * listing.h: leaves WAL that need not be copied out of the list of files that a member's pg_rewind asks for (E41).
 *
 * These are the segments that the member says it has (rejoin/rewind/common_wal.h), and those behind the end of the WAL,
 * which were recycled and can fill max_wal_size. What is written to them later is fetched by itself
 * (rejoin/rewind/fetch.h). The activity history is left out, too: the member keeps its own, and replay adds the rest.
 * So is what people keep in a tablespace's location (E34).
 * A dry run would fetch all changed blocks and throw them away, so its list has no relation data either.
 *
 * The list is known by how its query begins (libpq_traverse_files(), 15 to 19). Should that change, all is copied;
 * 044_rewind_wal.pl watches it.
 */
#ifndef HA_REJOIN_SERVER_LISTING_H
#define HA_REJOIN_SERVER_LISTING_H

/* In the session of a member that is being rewound, after its authentication. */
extern void ha_listing_begin(void);

#endif
