/*
 * local.h: where the member on this machine keeps its data directory, configuration, state, key and programs.
 *
 * Used by the program; the server knows these from its settings. The caller must be the user who owns the data
 * directory, never root.
 */
#ifndef HA_MEMBER_LOCAL_H
#define HA_MEMBER_LOCAL_H

#include "peer/key.h"
#include "pgtools/pgdata.h"
#include "member/store.h"
#include "status/pure/event_catalog.h"

#define HA_LOCAL_CLONE_WORK "pgsql_tmp.clone"  /* A member is restored from a backup in this directory. */
#define HA_LOCAL_CLONE_LABEL "pg_haops member" /* of the base backup that makes one (settings/server/copy.h) */
#define HA_LOCAL_FOLDER "pg_haops"			   /* in the data directory; its being there makes it a member's */
#define HA_LOCAL_STATE "pg_haops/pgsql_tmp"	   /* no copy made by PostgreSQL's programs contains it */
#define HA_LOCAL_KEY "key"
#define HA_LOCAL_OWNER "owner" /* in a state directory that lies elsewhere: the data directory that it is for */
#define HA_LOCAL_COPIED_SLOT "pg_haops_copied" /* in the directory of a slot that follows the leader */
#define HA_LOCAL_OWN_SLOT "pg_haops_own"	   /* in the directory of a slot that stays with this server, uncopied */
#define HA_LOCAL_PRIVATE "haops_private.conf"  /* beside postgresql.conf: what may hold a password */
#define HA_LOCAL_SERVER_CONF "server.conf"
#define HA_LOCAL_WAL_LIMIT "wal_limit.conf" /* settings/server/wal_limit.h */
#define HA_LOCAL_BACKUP_KEYS "backup_keys" /* pgtools/backup_key.h */
#define HA_LOCAL_OWN_LIBRARIES "own_libraries" /* settings/server/own_lines.h */
#define HA_LOCAL_PENDING_WAL "pending_wal"	   /* unarchived segments from before a rewind or clone (archived.h) */
#define HA_LOCAL_NEEDS_CLONE \
	"needs_clone"					 /* one line: why; the member does not ask for a rejoin as long as it is there */
#define HA_LOCAL_GIVEN_UP "given_up" /* a clone has begun to replace this data, and has not (extent.h) */
#define HA_LOCAL_AUTO_CLONES "auto_clones" /* how many tries pg_haops.auto_clone has used up (rejoin/rejoin.h) */
#define HA_LOCAL_REJOINED "rejoined"	   /* what came of a rejoin; the server tells each line as an event */
#define HA_LOCAL_REQUESTS "requests"	   /* a line for each change made to the stopped member; told the same way */
#define HA_LOCAL_RESUME "resume"		   /* the pause of automatic failover ends when this member leads again */
#define HA_LOCAL_REJOIN_FAILED \
	"rejoin_failed" /* how often in a row it could not be done, and why; the next try waits accordingly */

/* create and join raise max_worker_processes and max_wal_senders to these values. */
#define HA_SETTINGS_WORKERS_MIN 21	 /* ours, the default of max_parallel_workers, and some for subscriptions */
#define HA_SETTINGS_WORKERS_ADDED 13 /* A value above the default is for other work, and is raised by as much. */
#define HA_SETTINGS_SENDERS_MIN 20

/* What the command line says; NULL = the default. */
typedef struct HaLocalPlaces
{
	const char *data;
	const char *config; /* default: that of the last start, or the data directory */
	const char *state;	/* default: pg_haops.state_directory, else HA_LOCAL_STATE */
	const char *key;	/* default: pg_haops.key_file, else `key` in the state directory */
	const char *programs;
} HaLocalPlaces;

typedef struct HaLocal
{
	char data[PATH_MAX]; /* real path, once it exists */
	char config[PATH_MAX];
	char state[PATH_MAX];
	char key_file[PATH_MAX];
	char programs[PATH_MAX];
	int major;		   /* of the programs */
	bool state_inside; /* the state directory lies in the data directory */
} HaLocal;

/* An existing data directory that is of the programs' version, with a configuration that is not another server's. */
extern bool ha_local_open(HaLocal *local, const HaLocalPlaces *places, HaFault *fault);

/* The same for those who only talk: finds state and key, and PostgreSQL's programs only when it must ask them where. */
extern bool ha_local_look(HaLocal *local, const HaLocalPlaces *places, HaFault *fault);

/* One that is to become a member, and to get the key: no other account may have a hand in it. */
extern bool ha_local_open_plain(HaLocal *local, const HaLocalPlaces *places, HaFault *fault);

/* One that is to be made: missing or empty. */
extern bool ha_local_open_new(HaLocal *local, const HaLocalPlaces *places, HaFault *fault);

/* Once PostgreSQL's own files are there: real paths, and the settings that move state and key. */
extern bool ha_local_settle(HaLocal *local, const HaLocalPlaces *places, HaFault *fault);

/* Is it a member's, by the folder in it? */
extern bool ha_local_is_member(const HaLocal *local);

/*
 * The same by the paths. Its folder makes a member, whatever has become of the state; but not one that somebody has
 * made for the channels of a server alone, where nothing else tells of a cluster.
 */
extern bool ha_local_is_of_member(const char *data, const char *config_file);

/* The member's state, read beside a running server too; a copy (R2) is a fault. */
extern bool ha_local_peek(const HaLocal *local, HaHard *hard, HaFault *fault);

extern bool ha_local_read_key(const char *path, HaKey *key, HaFault *fault);

/* A fault that tells what the store says. */
extern bool ha_local_store_fault(const HaLocal *local, HaStoreError error, HaFault *fault);

/* Makes the folder and the state directory in it, 0700, durable. */
extern bool ha_local_make_state(const HaLocal *local, HaFault *fault);

/*
 * For the audit trail, when a stopped member is changed: its server tells `what`, who and when at its next start.
 * `host` and `member` are NULL except for HA_EV_OFFLINE_ADDRESS. HA_EV_OFFLINE_MAJOR has its version in `host`.
 */
extern bool
ha_local_note_request(const HaLocal *local, HaEventCode what, const char *host, const char *member, HaFault *fault);

/* A setting that may be unknown as long as the library is not loaded: empty then. */
extern bool
ha_local_setting_if_known(const HaLocal *local, const char *name, char value[HA_PGDATA_VALUE_SIZE], HaFault *fault);

/* A copy of a member names the same outside state directory. False when that is another data directory's, which exists.
 */
extern bool ha_local_owns_state(const char *data, const char *state, HaFault *fault);

#endif
