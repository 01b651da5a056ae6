/*
 * guc.h: the settings of pg_haops.
 *
 * Settings that shape a running process are PGC_SIGHUP or PGC_POSTMASTER, so SET in a session does not change what the
 * fence does (S38). Settings that contain a file name, an address or a command cannot be changed by ALTER SYSTEM.
 */
#ifndef HA_RUNTIME_SERVER_GUC_H
#define HA_RUNTIME_SERVER_GUC_H

#include "consensus/pure/node.h"
#include "datatype/timestamp.h"
#include "utils/guc.h"

#define HA_GUC_ELECTION_TIMEOUT_MS 3000
#define HA_GUC_HEARTBEAT_INTERVAL_MS 500

extern int ha_guc_election_timeout_ms;	 /* pg_haops.election_timeout */
extern int ha_guc_heartbeat_interval_ms; /* pg_haops.heartbeat_interval */
extern int ha_guc_fence_wait_ms;		 /* pg_haops.fence_wait */
extern int ha_guc_max_failover_loss_ms;	 /* pg_haops.max_failover_loss */
extern int ha_guc_silence_limit_ms;		 /* pg_haops.silence_limit */
extern int ha_guc_stall_limit_ms;		 /* pg_haops.stall_limit */
extern int ha_guc_async_lag_limit_kb;	 /* pg_haops.async_lag_limit; 0 = no limit */
extern int ha_guc_pause_limit_s;		 /* pg_haops.pause_limit; 0 = no limit */
extern bool ha_guc_auto_clone;			 /* pg_haops.auto_clone */
extern bool ha_guc_lose_unlogged;		 /* pg_haops.lose_unlogged */
extern char *ha_guc_state_directory;	 /* pg_haops.state_directory; empty: the default, see ha_guc_state_path() */
extern char *ha_guc_key_file;			 /* pg_haops.key_file; empty: `key` in the state directory */
extern char *ha_guc_listen_address;		 /* pg_haops.listen_address: host:port; empty: the member's own peer address */
extern char *ha_guc_replication_options; /* pg_haops.replication_options: added to primary_conninfo */
extern char *ha_guc_archive_command;	 /* pg_haops.archive_command, see archive.h */

/* Defines them all; called once, in _PG_init, while the library is being preloaded. Raises an error for bad values. */
extern void ha_guc_define(void);

/*
 * The times in force. The election timeout is at least three heartbeat intervals: false when a longer one was set,
 * and a third of the election timeout is used instead.
 */
extern bool ha_guc_times(HaTimes *times);

/* Absolute path of a file in the state directory, into path[MAXPGPATH]; name = NULL: the directory itself. */
extern void ha_guc_state_path(const char *name, char *path);

/* The same of the key file. */
extern void ha_guc_key_path(char *path);

/* A base backup takes all of the data directory along, but what lies below a pgsql_tmp. The path need not exist. */
extern bool ha_guc_is_in_backups(const char *path);

/* Splits pg_haops.listen_address; host empty and port 0 when it is not set. The check hook has looked at it. */
extern void ha_guc_listen(char host[HA_HOST_SIZE], uint16_t *port);

/* Checks a setting that is empty, or a host with a port. */
extern bool ha_guc_check_address(char **value, void **extra, GucSource source);

/* When the key file was last written; 0 when that is not known, or lies in the future. */
extern TimestampTz ha_guc_key_changed(void);

#endif
