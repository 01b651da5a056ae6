/*
 * stops.h: who wants the server to end.
 *
 * The ha worker stops the server so that it comes back as a standby. Somebody else who stops it wants it to stay down,
 * also while it is ending in order to rejoin. PostgreSQL handles the signals of both alike, so the ha worker uses one
 * of its own: SIGUSR2, for which the postmaster has no use (15 to 18).
 *
 * A "smart" stop (SIGTERM, also what a container's runtime sends) lets nobody in and waits until all clients have gone.
 * A leader would lock all clients out for so long, and nobody would take over. For members it is a fast stop.
 */
#ifndef HA_CLUSTER_SERVER_STOPS_H
#define HA_CLUSTER_SERVER_STOPS_H

#include <stdbool.h>

/*
 * In a member's postmaster, when all libraries are preloaded: one that wrapped our handlers with pqsignal() would call
 * itself without end. Only the first call has an effect.
 */
extern void ha_stops_install(void);

/* Of the postmaster: has somebody other than the ha worker told it to stop? */
extern bool ha_stops_asked(void);

/* Of the ha worker: stops the server as the signal `how` does, SIGINT or SIGQUIT. */
extern void ha_stops_to_rejoin(int how);

#endif
