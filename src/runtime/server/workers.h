/*
 * workers.h: the background workers of pg_haops, each with one duty.
 */
#ifndef HA_RUNTIME_SERVER_WORKERS_H
#define HA_RUNTIME_SERVER_WORKERS_H

#include "runtime/server/compat.h"

#include "postmaster/bgworker.h"

/* This data directory belongs to a cluster: it has a folder pg_haops. Known from _PG_init on, in every process. */
extern bool ha_preflight_member;

typedef enum HaWorkerKind
{
	HA_WORKER_HA,
	HA_WORKER_MAINTENANCE,
	HA_WORKER_VOLUMES,
	HA_WORKER_SENDER,
	HA_WORKER_ALERTS,
	HA_WORKER_SAMPLER,
	HA_WORKER_MONITOR,
	HA_WORKER_RULES,
	HA_WORKER_LOGIN,
	HA_WORKER_JOB,
	HA_WORKER_VISIT,
	HA_WORKER_UPGRADE,
	HA_WORKER_PROBE,
	HA_WORKER_REPAIR,
	HA_WORKER_KINDS
} HaWorkerKind;

/* In _PG_init: registers the workers that always run. */
extern void ha_workers_register_permanent(bool member);

/* Starts one of the others, and has this process woken when it ends. The handle is in TopMemoryContext; NULL = no
 * place. */
extern BackgroundWorkerHandle *ha_workers_start(HaWorkerKind kind, Datum argument);

/* The places of max_worker_processes that pg_haops needs; a member also keeps one for logical replication's launcher.
 */
extern int ha_workers_reserved(bool member);

/* How the fence learns of a worker. Set in _PG_init. */
typedef struct HaWorkerCallbacks
{
	void (*connecting)(void);
	void (*session_begun)(void);
} HaWorkerCallbacks;

extern HaWorkerCallbacks ha_workers_callbacks;

/* How a worker connects: to a database, or with NULL to the shared catalogs. */
extern void ha_workers_connect(const char *database);

/*
 * The same for a short-lived worker in somebody's database, whose owner may have locked its catalogs: the worker ends
 * if a lock holds up its login for longer than `lock_timeout`. `flags`: BGWORKER_BYPASS_...
 */
extern void ha_workers_visit(Oid database, const char *lock_timeout, uint32 flags);

/*
 * Such a worker plans with the server's settings. This gives it those of the database, for a statement of an
 * application, until the current GUC nest level ends. In other processes it does nothing.
 */
extern void ha_workers_use_owners_planner(void);

/* Before a worker, or a member, connects to a database: its owner may have set an encoding that ends each session. */
extern void ha_workers_keep_encoding(void);

/*
 * The settings of a worker's session in a database, whatever the database has: its owner chooses that, and could have
 * the worker be another role, write nothing, or end all it does by a time limit.
 */
extern void ha_workers_begin_session(const char *name);

/* The same for a worker that monitors, whose statements other extensions are not to audit, log or count. */
extern void ha_workers_begin_monitoring(const char *name);

/* Only that last part, for the session in which another member or the backup server asks its periodic questions. */
extern void ha_workers_be_quiet(void);

/* Statements of such a worker are audited as the server's settings say, until the current GUC nest level ends. */
extern void ha_workers_be_audited(void);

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
extern PGDLLEXPORT void ha_worker_probe_main(Datum arg);
extern PGDLLEXPORT void ha_worker_repair_main(Datum arg);
extern PGDLLEXPORT void ha_worker_alerts_main(Datum arg);
extern PGDLLEXPORT void ha_worker_rules_main(Datum arg);
extern PGDLLEXPORT void ha_worker_sampler_main(Datum arg);

#endif
