/*
 * load.h: runs pgbench or sysbench against the leader or a standby, in a database of its own, and watches the cluster
 * meanwhile.
 *
 * The role needs CREATEDB, pg_monitor and pg_checkpoint. The database bears
 * a mark: one that is left over is dropped by the next test, and one without the mark never is.
 */
#ifndef HA_BENCH_LOAD_H
#define HA_BENCH_LOAD_H

#include <jansson.h>
#include <limits.h>

#include "bench/ladder.h"
#include "backup/repository.h"
#include "common/task.h"
#include "pgtools/pgconn.h"

#define HA_LOAD_DATABASE "haops_bench"

#define HA_LOAD_WATCHED_MAX 16

/* A standby among the hosts. */
typedef struct HaLoadWatched
{
	HaPath conninfo;	  /* "" = none */
	struct pg_conn *conn; /* NULL = it is away */
	char slot[64];		  /* by which it takes WAL; "" = none */
	int misses;			  /* looks in a row in which it took WAL, and gave no answer */
} HaLoadWatched;

typedef struct HaLoad
{
	char programs[PATH_MAX];
	char conninfo[2048]; /* of the cluster; the rest is libpq's environment */
	const char *hosts;	 /* as in it, with commas; NULL = none */
	const char *ports;
	const char *script; /* for pgbench; NULL = its own, which is like TPC-B */
	long scale;
	long warm_s;
	long measure_s;
	bool force; /* although others work */
	bool sysbench;
	bool on_standby; /* the clients only read, on the first standby of the conninfo */

	/* Of load.c. */
	struct pg_conn *conn;	 /* holds the lock that keeps a second test out */
	char own[2048];			 /* the conninfo of its database, on that very server */
	struct pg_conn *standby; /* with on_standby */
	HaLoadWatched watched[HA_LOAD_WATCHED_MAX];
	char loaded[2048]; /* as `own`, where the clients go */
	long lost_slots;   /* at the beginning */
	long sessions;	   /* ever begun in the databases of others, at the last look */
	int visits;		   /* looks that found more of them, each soon after the one before */
	HaUs visit_us;
	char history_file[16]; /* of this run; a new leader may have only that of an earlier one */
	bool has_database;
	char folder[PATH_MAX];
} HaLoad;

/* One number of clients, over all its repetitions. All zero at first, but for `clients`. */
typedef struct HaLoadStep
{
	long clients;
	HaRuns tps; /* of the valid runs */
	HaLatencies latencies;
	uint64_t conflicts; /* transactions that failed by a deadlock or a serialization failure */
	double wal_bytes;	/* over `wal_s` */
	double wal_s;
	json_t *lags;	   /* standby: the most bytes that it had not replayed; null: it was away at some time */
	json_t *waits;	   /* wait event: in how many looks a client had it */
	json_t *outage;	   /* when the leader went during a run: at_s, seconds, lost_transactions */
	char invalid[256]; /* why a run does not count; "" = all do */
} HaLoadStep;

/* Takes the lock, looks whether it may begin, and makes the data. `about` gets what a comparison must know. */
extern bool ha_load_begin(HaLoad *load, long clients_max, json_t *about, HaFault *fault);

/*
 * One run: VACUUM, a checkpoint, a wait for the standbys, the warm-up and the measurement. False when the test must not
 * go on: a slot or a disk is in danger, others work, the server has gone, or this process is interrupted.
 */
extern bool ha_load_run(HaLoad *load, HaLoadStep *step, HaFault *fault);

/* Removes all, on whoever leads now; also after a failure of the other two. */
extern bool ha_load_end(HaLoad *load, HaFault *fault);

/* ---- Of its parts (load_watch.c) ---- */

#define HA_LOAD_SILENT_US (10 * HA_SECOND_US) /* then the leader is taken for gone */
#define HA_LOAD_HISTORY_FILE "pg_relation_filenode('public.pgbench_history')"

/* Queries to the leader have ten minutes on this target, because a checkpoint may take long. */
extern HaPgTarget ha_load_leader(const HaLoad *load);

/* Connects to the standbys among the hosts, whose own slots keep the same WAL. */
extern void ha_load_watch_standbys(HaLoad *load);

/* False when the test must end. `reserve_bytes` of WAL or data could be written before the next look. */
extern bool ha_load_is_safe(HaLoad *load, double reserve_bytes, HaFault *fault);

/* Adds the present lags and waits to the step. */
extern bool ha_load_look(const HaLoad *load, HaLoadStep *step, HaFault *fault);

/* Looks for others all the time, for a second: a client may connect for each request. */
extern bool ha_load_is_alone(const HaLoad *load, HaFault *fault);

/* Until the standbys have replayed all, for a minute at the most. */
extern bool ha_load_await_standbys(const HaLoad *load, HaFault *fault);

/* With on_standby: finds one, and waits until it has the data. Else the clients go to the leader. */
extern bool ha_load_choose_server(HaLoad *load, HaFault *fault);

/*
 * After a run has failed: false when the leader is as before. Else waits until somebody commits again, for a minute at
 * the most, and gives the wall time of that (0 = nobody has), and the rows of pgbench's history there (-1 = unknown).
 */
extern bool ha_load_probe(const HaLoad *load, int64_t *wall_us, double *rows);

/* ---- load_sysbench.c ---- */

/* With 0 seconds it makes its tables. `output` as for ha_task_begin(). */
extern void
ha_load_sysbench_begin(const HaLoad *load, const char *conninfo, long clients, long seconds, int output, HaTask *task);

/* Adds the run whose output is in the file to the step. False: the run is invalid. */
extern bool ha_load_sysbench_read(const HaLoad *load, const char *path, HaLoadStep *step, HaFault *fault);

#endif
