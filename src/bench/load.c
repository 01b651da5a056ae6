/*
 * load.c: see load.h.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bench/load.h"
#include "common/clock.h"
#include "common/files.h"
#include "pgtools/schema.h"

#define LEADER "target_session_attrs=primary application_name='pg_haops bench'"
#define STANDBY "target_session_attrs=standby application_name='pg_haops bench'"
#define LOCK "7308604897068083044"
#define MARK "made by pg_haops bench, which drops it"
#define CONNECT_US (10 * HA_SECOND_US)
#define LEADER_US (60 * HA_SECOND_US) /* for a failover or a restart, before the end gives up */
#define LOOK_US (HA_SECOND_US / 2)
#define BYTES_A_SCALE 3e7	/* rows, indexes and their WAL */
#define SPARE_CONNECTIONS 3 /* others who come must get in, to be seen */
#define RESERVE_S 3			/* of WAL at the present rate */

/* ---- The database ---- */

static bool
lock(HaLoad *load, HaFault *fault)
{
	static const char sql[] =
		"SELECT pg_try_advisory_lock(" LOCK "), current_database() = current_setting("
		"'pg_haops.database', true) IS NOT FALSE," /* our looks are not among a report's statements */
		" (SELECT set_config(name, 'none', false) FROM pg_settings"
		" WHERE name = 'pg_stat_statements.track' AND has_parameter_privilege(name, 'SET'))";
	PGresult *result;
	bool ok;

	ha_pgconn_close(load->conn);
	load->conn = ha_pgconn_open(ha_pgconn_target(ha_path(LEADER "%s", load->conninfo).text, CONNECT_US), fault);
	result = ha_pgconn_query(ha_load_leader(load), HA_SQL(sql), fault);
	ok = result != NULL &&
		(ha_pgconn_is_true(result, 0, 0) ||
		 ha_fault_lasting(fault, "check pg_locks for the session that holds the advisory lock " LOCK,
						  "another load test is in progress")) &&
		(ha_pgconn_is_true(result, 0, 1) ||
		 ha_fault_lasting(fault, "specify that database with --dbname; the load itself runs in a separate database",
						  "pg_haops bench must connect to the database named by pg_haops.database"));
	PQclear(result);
	return ok;
}

static bool
execute(const HaLoad *load, const char *sql, HaFault *fault)
{
	return ha_pgconn_value(ha_load_leader(load), HA_SQL(sql), NULL, 0, fault);
}

/* CREATE DATABASE can't give the comment, so a limit that nobody else would choose stands in for it until then. */
static bool
drop_database(HaLoad *load, HaFault *fault)
{
	static const char is_ours[] = "SELECT (shobj_description(oid, 'pg_database') = '" MARK
								  "' OR datconnlimit = 734651) IS TRUE AND NOT datistemplate"
								  " FROM pg_database WHERE datname = '" HA_LOAD_DATABASE "'";
	char answer[8];
	bool ok = ha_pgconn_value(ha_load_leader(load), HA_SQL(is_ours), answer, sizeof(answer), fault);

	if (answer[0] == '\0')
		return ok;
	if (answer[0] != 't')
		return ha_fault_lasting(fault, "rename that database",
								"database " HA_LOAD_DATABASE " already exists, and was not created by pg_haops "
								"bench");
	/* It waits for every process, also for an archive command that hangs, and keeps VACUUM from its work meanwhile. */
	if (!execute(load, "SET statement_timeout = '60 s'", fault))
		return false;
	/* Only a superuser's FORCE ends an autovacuum worker; without FORCE anybody's does (15 to 18). */
	if (!execute(load, "DROP DATABASE " HA_LOAD_DATABASE " WITH (FORCE)", fault) &&
		(!ha_fault_has_sqlstate(fault, HA_SQLSTATE_INSUFFICIENT_PRIVILEGE) ||
		 !execute(load, "DROP DATABASE " HA_LOAD_DATABASE, fault)))
		return ha_fault_prefix(fault,
							   "could not drop the test database (after a timeout, see the server log for the "
							   "blocking process): ");
	return execute(load, "SET statement_timeout = 0", fault);
}

static double
wal_position(const HaLoad *load, HaFault *fault)
{
	char answer[32];

	return ha_pgconn_value(ha_pgconn_session(load->conn, HA_LOAD_SILENT_US),
						   HA_SQL("SELECT pg_current_wal_lsn() - '0/0'"), answer, sizeof(answer), fault) ?
		strtod(answer, NULL) :
		-1;
}

/* Returns false, with pgbench stopped, when the test must end. With a step it measures from `from_us` on. */
static bool
watch(HaLoad *load, HaTask *task, HaLoadStep *step, HaUs from_us, HaFault *fault)
{
	double last = wal_position(load, fault);
	HaUs last_us = ha_clock_now().mono_us;
	bool ok = last >= 0;

	while (ok && ha_task_runs(task, LOOK_US))
	{
		double position = wal_position(load, fault);
		HaUs now_us = ha_clock_now().mono_us;
		double seconds = (double) (now_us - last_us) / HA_SECOND_US;
		bool counts = step != NULL && last_us >= from_us;

		ok = (!ha_process_interrupted() || ha_fault(fault, NULL, "interrupted")) && position >= 0 &&
			ha_load_is_safe(load, (position - last) / seconds * RESERVE_S, fault) &&
			(!counts || ha_load_look(load, step, fault));
		if (ok && counts)
		{
			step->wal_bytes += position - last;
			step->wal_s += seconds;
		}
		last = position;
		last_us = now_us;
	}
	(void) ha_task_runs(task, HA_SECOND_US / 10); /* when its server has gone it ends by itself, with a whole log */
	ha_task_stop(task, SIGTERM, HA_SECOND_US);
	return ok;
}

static void
begin_pgbench(const HaLoad *load, HaTask *task, const char *const *argv)
{
	ha_task_begin(task, load->programs, &(HaProcessJob){.argv = argv, .keep_environment = true}, -1);
}

static const char identity[] =
	"SELECT json_build_object('version', current_setting('server_version'), 'lost_slots',"
	" (SELECT count(*) FROM pg_replication_slots WHERE wal_status = 'lost'), 'free_connections',"
	" (SELECT \"limit\" - used FROM haops.connections WHERE scope = 'server'))"
	" WHERE pg_has_role('pg_read_all_stats', 'USAGE') AND pg_has_role('pg_checkpoint', 'USAGE')";

static bool
may_begin(HaLoad *load, long clients_max, json_t *about, HaFault *fault)
{
	char answer[512];
	bool ok = execute(load, HA_SCHEMA_ENTER, fault) &&
		ha_pgconn_value(ha_load_leader(load), HA_SQL(identity), answer, sizeof(answer), fault);
	json_t *server = ok ? json_loads(answer, 0, NULL) : NULL;
	json_int_t room = json_integer_value(json_object_get(server, "free_connections"));

	if (ok && server == NULL)
		return ha_fault(fault, "GRANT pg_monitor, pg_checkpoint to this role",
						"this role lacks the privileges to see other sessions or to run CHECKPOINT");
	if (server == NULL)
		return ha_fault_prefix(fault,
							   "could not query the server (extension pg_haops and the privileges of pg_monitor "
							   "are required): ");
	load->lost_slots = (long) json_integer_value(json_object_get(server, "lost_slots"));
	json_object_del(server, "lost_slots");
	json_object_del(server, "free_connections");
	json_object_update(about, server);
	json_decref(server);
	if (load->on_standby &&
		(load->standby = ha_pgconn_open(ha_pgconn_target(ha_path(STANDBY "%s", load->conninfo).text, CONNECT_US),
										fault)) == NULL)
		return ha_fault_prefix(fault, "could not connect to a standby among the hosts: ");
	ha_load_watch_standbys(load);
	room -= SPARE_CONNECTIONS;
	if (clients_max > room)
		return ha_fault(fault, "raise max_connections, or lower --clients",
						"the server has free connections for only %ld clients, but the test needs %ld", (long) room,
						clients_max);
	return ha_load_is_safe(load, (double) load->scale * BYTES_A_SCALE, fault) && ha_load_is_alone(load, fault);
}

/* As the clients have them: their database has no part in those of the one that the test connects to. */
static bool
note_settings(const HaLoad *load, json_t *about, HaFault *fault)
{
	static const char settings[] =
		"SELECT json_object_agg(name, reset_val) FROM pg_settings"
		" WHERE vartype <> 'string' AND name !~ '^(transaction_|in_hot_standby$|(pg_haops[.].*)?port$)'"
		" OR name IN ('synchronous_standby_names', 'server_version')";
	char answer[32768];
	struct pg_conn *own = ha_pgconn_open(ha_pgconn_target(load->own, CONNECT_US), fault);
	bool ok = own != NULL &&
		ha_pgconn_value(ha_pgconn_session(own, LEADER_US), HA_SQL(settings), answer, sizeof(answer), fault);

	ha_pgconn_close(own);
	if (ok)
		json_object_set_new(about, "settings", json_loads(answer, 0, NULL));
	return ok;
}

bool
ha_load_begin(HaLoad *load, long clients_max, json_t *about, HaFault *fault)
{
	HaPath scale = ha_path("--scale=%ld", load->scale);
	const char *const argv[] = {"pgbench", "--initialize", "--quiet", scale.text, load->own, NULL};
	const char *temporary = getenv("TMPDIR");
	HaTask task = {0};

	if (!lock(load, fault) || !drop_database(load, fault) || !may_begin(load, clients_max, about, fault))
		return false;
	snprintf(load->folder, sizeof(load->folder), "%s/pg_haops-bench.XXXXXX", temporary != NULL ? temporary : "/tmp");
	if (mkdtemp(load->folder) == NULL)
	{
		ha_file_fault(fault, HA_FILE_CREATE_DIRECTORY, load->folder);
		load->folder[0] = '\0';
		return false;
	}
	snprintf(load->own, sizeof(load->own), "dbname=" HA_LOAD_DATABASE);
	if (!ha_pgconn_add_server(load->own, sizeof(load->own), load->conn))
		return ha_fault(fault, NULL, "the server's host name is too long");
	load->has_database = true;
	if (!execute(load,
				 "CREATE DATABASE " HA_LOAD_DATABASE
				 " TEMPLATE template0 CONNECTION LIMIT 734651 ALLOW_CONNECTIONS false",
				 fault) ||
		!execute(load,
				 "COMMENT ON DATABASE " HA_LOAD_DATABASE " IS '" MARK "'; REVOKE ALL ON DATABASE " HA_LOAD_DATABASE
				 " FROM PUBLIC; ALTER ROLE CURRENT_USER IN DATABASE " HA_LOAD_DATABASE
				 " SET search_path = public; ALTER ROLE CURRENT_USER IN DATABASE " HA_LOAD_DATABASE
				 " SET statement_timeout = 0; ALTER DATABASE " HA_LOAD_DATABASE " ALLOW_CONNECTIONS true",
				 fault))
		return false;
	if (load->sysbench)
		ha_load_sysbench_begin(load, load->own, 1, 0, -1, &task);
	else
		begin_pgbench(load, &task, argv);
	return watch(load, &task, NULL, 0, fault) && ha_task_succeeded(&task, fault) && note_settings(load, about, fault) &&
		ha_load_choose_server(load, fault);
}

bool
ha_load_end(HaLoad *load, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + LEADER_US;
	bool ok;

	ha_process_clear_interrupt();
	if (load->folder[0] != '\0')
		(void) ha_files_remove_tree(load->folder, HA_FILE_WARN);
	ok = !load->has_database || drop_database(load, fault);
	while (!ok && ha_clock_now().mono_us < until_us && ha_process_pause(LOOK_US))
		ok = lock(load, fault) && drop_database(load, fault);
	ha_pgconn_close(load->conn);
	ha_pgconn_close(load->standby);
	for (int i = 0; i < HA_LOAD_WATCHED_MAX; i++)
		ha_pgconn_close(load->watched[i].conn);
	return ok || ha_fault_prefix(fault, "database " HA_LOAD_DATABASE " remains until the next test drops it: ");
}

/* ---- One run ---- */

typedef struct Window
{
	int64_t from_us; /* wall time */
	int64_t until_us;
	uint64_t inside; /* transactions that have ended in it */
	uint64_t logged;
	int64_t last_us; /* when the last one ended */
} Window;

/*
 * "client transaction latency_us script seconds microseconds"; a word stands for the latency of one that has failed.
 * One that ends after the window counts among the latencies: it may have stalled all through it.
 */
static void
read_log(const char *path, Window *window, HaLoadStep *step)
{
	FILE *file = fopen(path, "re");
	char line[256], latency[32];
	int64_t seconds, us;

	while (file != NULL && fgets(line, sizeof(line), file) != NULL)
	{
		if (sscanf(line, "%*s %*s %31s %*s %" SCNd64 " %" SCNd64, latency, &seconds, &us) != 3)
			continue;
		us += seconds * HA_SECOND_US;
		window->logged += latency[0] <= '9';
		window->last_us = us > window->last_us ? us : window->last_us;
		if (us >= window->from_us && latency[0] > '9')
			step->conflicts++;
		else if (us >= window->from_us)
		{
			ha_ladder_add(&step->latencies, strtoll(latency, NULL, 10));
			window->inside += us < window->until_us;
		}
	}
	if (file != NULL)
		fclose(file);
}

static void
read_folder(const HaLoad *load, Window *window, HaLoadStep *step)
{
	DIR *folder = opendir(load->folder);
	const struct dirent *entry;

	while (folder != NULL && (entry = readdir(folder)) != NULL)
	{
		if (entry->d_name[0] != '.')
			read_log(ha_path("%s/%s", load->folder, entry->d_name).text, window, step);
	}
	if (folder != NULL)
		closedir(folder);
}

/* The number after these words in pgbench's summary; -1 = they are not there. */
static double
said(const HaTask *task, const char *words)
{
	const char *at = strstr(task->end.tail, words);

	return at != NULL ? strtod(at + strlen(words), NULL) : -1;
}

/* The window ends a moment before pgbench does: its clients stop one by one. It does not notice a log that is cut. */
static bool
read_logs(const HaLoad *load, const HaTask *task, int64_t began_us, HaLoadStep *step, HaFault *fault)
{
	int64_t from_us = began_us + load->warm_s * HA_SECOND_US - HA_SECOND_US / 4;
	Window window = {from_us, from_us + load->measure_s * HA_SECOND_US, 0, 0, 0};

	if (said(task, "initial connection time = ") * HA_US_PER_MS > (double) (from_us - began_us))
		return ha_fault(fault, NULL, "the clients took longer to connect than the warm-up lasts");
	read_folder(load, &window, step);
	if ((double) window.logged != said(task, "actually processed: "))
		return ha_fault(fault, NULL,
						"transactions are missing from the pgbench log; check whether the disk of TMPDIR "
						"is full");
	if (window.inside == 0)
		return ha_fault(fault, NULL, "no transaction completed during the measurement period");
	step->tps.value[step->tps.count++] = (double) window.inside / (double) load->measure_s;
	return true;
}

/* Not the shared catalogs: to remove their dead rows cancels queries on standbys, in all databases. */
static const char vacuum[] = "SELECT 'VACUUM ANALYZE ' || string_agg(oid::regclass::text, ', ') FROM pg_class"
							 " WHERE relkind = 'r' AND relpersistence <> 't' AND oid >= 16384";

static bool
prepare_run(HaLoad *load, HaFault *fault)
{
	char sql[8192];
	struct pg_conn *own = ha_pgconn_open(ha_pgconn_target(load->own, CONNECT_US), fault);
	bool ok = (load->sysbench ||
			   ha_pgconn_value(ha_pgconn_session(own, LEADER_US),
							   HA_SQL("TRUNCATE public.pgbench_history; SELECT " HA_LOAD_HISTORY_FILE),
							   load->history_file, sizeof(load->history_file), fault)) &&
		ha_pgconn_value(ha_pgconn_session(own, LEADER_US), HA_SQL(vacuum), sql, sizeof(sql), fault) &&
		(sql[0] == '\0' || ha_pgconn_value(ha_pgconn_session(own, 60 * LEADER_US), HA_SQL(sql), NULL, 0, fault));

	ha_pgconn_close(own);
	(void) ha_files_empty(load->folder, HA_FILE_WARN);
	return ok && execute(load, "CHECKPOINT", fault) && ha_load_await_standbys(load, fault);
}

/* pgbench's own script writes one row of history for each transaction that its log has. */
static bool
measure_outage(const HaLoad *load, int64_t began_us, int64_t failed_us, HaLoadStep *step, HaFault *fault)
{
	Window window = {.from_us = INT64_MAX};
	int64_t again_us;
	double rows;

	if (load->on_standby || !ha_load_probe(load, &again_us, &rows))
		return false;
	if (!load->sysbench)
		read_folder(load, &window, step);
	failed_us = window.last_us != 0 ? window.last_us : failed_us;
	step->outage =
		json_pack("{sf so so}", "at_s", (double) (failed_us - began_us) / HA_SECOND_US, "seconds",
				  again_us != 0 ? json_real((double) (again_us - failed_us) / HA_SECOND_US) : json_null(),
				  "lost_transactions",
				  rows < 0 || load->script != NULL ?
					  json_null() :
					  json_integer((double) window.logged > rows ? (json_int_t) window.logged - (json_int_t) rows : 0));
	return !ha_fault(fault, NULL, "the leader is unreachable, refuses writes, or terminated the test's session");
}

/* It has no warm-up of its own. */
static bool
run_sysbench(HaLoad *load, HaLoadStep *step, HaFault *why, HaFault *fault)
{
	HaPath path = ha_path("%s/output", load->folder);
	HaTask task = {0};
	bool ok = true;

	for (int measures = 0; ok && measures <= 1; measures++)
	{
		int output = open(path.text, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

		ha_load_sysbench_begin(load, load->loaded, step->clients, measures ? load->measure_s : load->warm_s, output,
							   &task);
		close(output);
		ok = watch(load, &task, measures ? step : NULL, 0, fault);
	}
	if (ok && ha_load_sysbench_read(load, path.text, step, why))
		(void) ha_task_succeeded(&task, why);
	return ok;
}

/* False when the test must end; `why` says why only this run is invalid. */
static bool
run_pgbench(HaLoad *load, HaLoadStep *step, int64_t began_us, HaFault *why, HaFault *fault)
{
	long cores = sysconf(_SC_NPROCESSORS_ONLN);
	HaPath clients = ha_path("--client=%ld", step->clients);
	HaPath jobs = ha_path("--jobs=%ld", cores > step->clients ? step->clients : cores > 0 ? cores : 1);
	HaPath time = ha_path("--time=%ld", load->warm_s + load->measure_s);
	HaPath prefix = ha_path("--log-prefix=%s/log", load->folder);
	HaPath scale = ha_path("--scale=%ld", load->scale);
	HaPath script = load->script != NULL ? ha_path("--file=%s", load->script) :
										   ha_path("--builtin=%s", load->on_standby ? "select-only" : "tpcb-like");
	const char *const argv[] = {"pgbench", "--no-vacuum", "--log",	   prefix.text,	 clients.text, jobs.text,
								time.text, scale.text,	  script.text, load->loaded, NULL};
	HaTask task = {0};
	bool ok;

	begin_pgbench(load, &task, argv);
	ok = watch(load, &task, step, ha_clock_now().mono_us + load->warm_s * HA_SECOND_US, fault);
	if (ok && ha_task_succeeded(&task, why))
		(void) read_logs(load, &task, began_us, step, why);
	return ok;
}

bool
ha_load_run(HaLoad *load, HaLoadStep *step, HaFault *fault)
{
	HaFault why = {.text = ""};
	int64_t began_us;
	bool ok;

	if (!prepare_run(load, fault))
		return false;
	began_us = ha_clock_wall_us();
	ok = load->sysbench ? run_sysbench(load, step, &why, fault) : run_pgbench(load, step, began_us, &why, fault);
	if (ok && why.text[0] == '\0')
		return true;
	ok = (ha_process_interrupted() || !measure_outage(load, began_us, ha_clock_wall_us(), step, fault)) && ok;
	snprintf(step->invalid, sizeof(step->invalid), "%.255s", ok ? why.text : fault->text);
	return ok;
}
