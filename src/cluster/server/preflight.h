/*
 * preflight.h: what the postmaster does before recovery starts and after the server has ended.
 *
 * Before recovery: if the data directory belongs to a member, the server starts as a standby, whatever it was before
 * (R36), and receives WAL from nobody until the ha worker names a source. An unfinished rewind or clone, or a rejoin
 * that was left for this start, is carried out first: the postmaster replaces itself by the program pg_haops in the
 * same process, and that replaces itself by postgres again.
 *
 * After the end: a server that was stopped in order to rejoin (control.h) becomes the program in the same way, unless
 * somebody else wanted it to stop, too. A stop that comes later ends the program, or the server that it becomes. Under
 * systemd with Type=notify it leaves a note for the next start and exits with a failure status, so that Restart=on-
 * failure starts it again.
 */
#ifndef HA_CLUSTER_SERVER_PREFLIGHT_H
#define HA_CLUSTER_SERVER_PREFLIGHT_H

#include "postgres.h"

/* The server had stopped itself to rejoin, and the program has started it again. Known in the postmaster. */
extern bool ha_preflight_rejoined;

/* First of all in _PG_init, in the postmaster only. May not return, nor may `renew_files` of a member. */
extern void ha_preflight_install(void (*renew_files)(char *const *arguments, char *config_directory));

/*
 * From the set-up of shared memory, at each start and each restart of the backends: writes standby.signal and a
 * server.conf without an upstream. Raises FATAL when it can't: a member never boots as a primary.
 */
extern void ha_preflight_before_recovery(void);

#endif
