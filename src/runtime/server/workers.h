/*
 * workers.h: the background workers of pg_haops, each with one duty.
 */
#ifndef HA_RUNTIME_SERVER_WORKERS_H
#define HA_RUNTIME_SERVER_WORKERS_H

#include "runtime/server/compat.h"

/* This data directory belongs to a cluster: it has a folder pg_haops. Known from _PG_init on, in every process. */
extern bool ha_preflight_member;

/* Seven that always run; rules, login, a job of the monitor; logical replication's launcher. */
#define HA_WORKERS_KEPT 11

/* How the fence learns of a worker. Set in _PG_init. */
typedef struct HaWorkerCallbacks
{
	void (*connecting)(void);
	void (*session_begun)(void);
} HaWorkerCallbacks;

extern HaWorkerCallbacks ha_workers_callbacks;

/* The one way for a worker to connect: to a database by name or by OID, or with neither to the shared catalogs. */
extern void ha_workers_connect(const char *database, Oid oid);
extern void ha_workers_connect_with(const char *database, Oid oid, uint32 flags); /* BGWORKER_BYPASS_... */

/* Before a worker, or a member, connects to a database: its owner may have set an encoding that ends each session. */
extern void ha_workers_keep_encoding(void);

/*
 * The settings of a worker's session in a database, whatever the database has: its owner chooses that, and could have
 * the worker be another role, write nothing, or end all it does by a time limit.
 */
extern void ha_workers_begin_session(const char *name);

/* A setting that the query names, and of which such a session has a value of its own; NULL: none. */
extern const char *ha_workers_own_setting(const char *query);

/* The path of the program pg_haops: it stands beside the server's own. */
extern void ha_workers_program(char path[MAXPGPATH]);

/* Their entry points, found by name. */
extern PGDLLEXPORT void ha_worker_ha_main(Datum arg);
extern PGDLLEXPORT void ha_worker_maintenance_main(Datum arg);
extern PGDLLEXPORT void ha_worker_volumes_main(Datum arg);
extern PGDLLEXPORT void ha_worker_sender_main(Datum arg);
extern PGDLLEXPORT void ha_worker_monitor_main(Datum arg);
extern PGDLLEXPORT void ha_worker_job_main(Datum arg);
extern PGDLLEXPORT void ha_worker_login_main(Datum arg);
extern PGDLLEXPORT void ha_worker_alerts_main(Datum arg);
extern PGDLLEXPORT void ha_worker_rules_main(Datum arg);
extern PGDLLEXPORT void ha_worker_sampler_main(Datum arg);

#endif
