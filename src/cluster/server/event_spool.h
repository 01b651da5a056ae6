/*
 * event_spool.h: keeps the cluster's events on disk, and restores them after a start (member/spool).
 *
 * The alerts worker writes them: it may wait for the disk, and no other process waits for it.
 */
#ifndef HA_CLUSTER_SERVER_EVENT_SPOOL_H
#define HA_CLUSTER_SERVER_EVENT_SPOOL_H

/*
 * Of the postmaster, before any worker: leaves the events of the file for the ha worker. So the first member that asks
 * gets them, and knows what this one has told people before it hears that it is back.
 */
extern void ha_event_spool_restore(void);

/*
 * Writes the events when they have changed, at most once a second. Returns the milliseconds until it should be called
 * again.
 */
extern int ha_event_spool_keep(void);

/* Has them written once more when this process ends, so that a clean stop forgets nothing that was told. */
extern void ha_event_spool_keep_at_exit(void);

#endif
