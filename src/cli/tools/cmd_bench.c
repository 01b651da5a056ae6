/*
 * cmd_bench.c: `pg_haops bench`: a ladder of loads, each several times, and the comparison of two such tests.
 *
 * The ladder is climbed up and down in turns, so that what drifts meanwhile weighs on all steps alike.
 */
#include <errno.h>
#include <libgen.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/command.h"
#include "cli/commands.h"
#include "bench/load.h"
#include "backup/repository.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/moment.h"
#include "pgtools/pgconn.h"
#include "pgtools/pgdata.h"
#include "common/process.h"

#define STEPS_MAX 16
#define CLIENTS_MAX 10000
#define STEP_PERCENT_MIN 5 /* by which one step must surely differ to count against the others */
#define SCRIPT_BYTES_MAX (1 << 20)
#define BAR_COLUMNS 14

static HaLoad load = {.scale = 100, .warm_s = 10, .measure_s = 60};
static HaLoadStep steps[STEPS_MAX];
static int step_count;

static struct
{
	const char *libpq[4];
	const char *clients;
	long repeat;
	const char *output;
	const char *baseline;
	const char *programs;
	bool json;
} given = {.repeat = 3};

static const HaOption options[] =
	{{"host", HA_OPTION_TEXT, &given.libpq[0], "HOSTS", "all members, comma-separated; default: as psql"},
	 {"port", HA_OPTION_TEXT, &given.libpq[1], "PORTS", "ports of the hosts, comma-separated"},
	 {"username", HA_OPTION_TEXT, &given.libpq[2], "NAME", "role with CREATEDB, pg_monitor and pg_checkpoint"},
	 {"dbname", HA_OPTION_TEXT, &given.libpq[3], "NAME", "database named by pg_haops.database (postgres)"},
	 {"clients", HA_OPTION_TEXT, &given.clients, "LIST", "clients in each step (10,20,40,60,80,100)"},
	 {"seconds", HA_OPTION_NUMBER, &load.measure_s, "SECONDS", "measured seconds of each run (60)", 1, 86400},
	 {"warm-up", HA_OPTION_NUMBER, &load.warm_s, "SECONDS", "warm-up seconds before each run (10)", 1, 86400},
	 {"repeat", HA_OPTION_NUMBER, &given.repeat, "N", "runs of each step (3; use 5 to compare)", 1, HA_LADDER_RUNS_MAX},
	 {"scale", HA_OPTION_NUMBER, &load.scale, "N", "pgbench scale factor; 15 MB per unit (100)", 1, 100000},
	 {"script", HA_OPTION_TEXT, &load.script, "FILE", "custom pgbench script"},
	 {"sysbench", HA_OPTION_FLAG, &load.sysbench, NULL, "use sysbench's oltp_read_write"},
	 {"standby", HA_OPTION_FLAG, &load.on_standby, NULL, "run a read-only load on the first standby of --host"},
	 {"output", HA_OPTION_TEXT, &given.output, "FILE", "save the result as JSON, if it is valid"},
	 {"baseline", HA_OPTION_TEXT, &given.baseline, "FILE", "compare with a saved result"},
	 {"json", HA_OPTION_FLAG, &given.json, NULL, "print JSON"},
	 {"force", HA_OPTION_FLAG, &load.force, NULL, "run even if other clients are active"},
	 {"programs", HA_OPTION_TEXT, &given.programs, "DIR", "directory of PostgreSQL's programs"},
	 {0}};

static const HaCommand command = {"bench", "[OPTION]...",
								  "Runs pgbench on the leader with increasing numbers of clients, in a separate\n"
								  "database. Exit code 3: a run is invalid, or the test was stopped.",
								  options, false};

/* ---- The result ---- */

static json_t *
json_of(const HaLoadStep *step)
{
	json_t *runs = json_array();

	for (int i = 0; i < step->tps.count; i++)
		json_array_append_new(runs, json_real(step->tps.value[i]));
	return json_pack("{sI so sf sf sf sf sf sI sf sO? sO? sO? so?}", "clients", (json_int_t) step->clients, "runs_tps",
					 runs, "tps", ha_ladder_rank(&step->tps, 0.5), "p50_ms",
					 ha_ladder_percentile_ms(&step->latencies, 0.5), "p95_ms",
					 ha_ladder_percentile_ms(&step->latencies, 0.95), "p99_ms",
					 ha_ladder_percentile_ms(&step->latencies, 0.99), "max_ms",
					 ha_ladder_percentile_ms(&step->latencies, 1), "conflicts", (json_int_t) step->conflicts,
					 "wal_bytes_per_s", step->wal_s > 0 ? step->wal_bytes / step->wal_s : 0, "lag_bytes", step->lags,
					 "waits", step->waits, "outage", step->outage, "invalid",
					 step->invalid[0] != '\0' ? json_string(step->invalid) : NULL);
}

/* A repetition is one sample: the sum of its steps, each against the baseline's. An invalid test has none. */
static HaRuns
runs_of(const json_t *result, const json_t *baseline)
{
	HaRuns runs = {0};
	const json_t *step, *run;
	size_t i, j;

	json_array_foreach(json_object_get(result, "steps"), i, step)
	{
		const json_t *all = json_object_get(step, "runs_tps");
		double usual = json_number_value(json_object_get(json_array_get(json_object_get(baseline, "steps"), i), "tps"));

		if (usual <= 0 || json_array_size(all) > HA_LADDER_RUNS_MAX ||
			(i > 0 && (int) json_array_size(all) != runs.count) || !json_is_null(json_object_get(step, "invalid")))
			return (HaRuns){0};
		runs.count = (int) json_array_size(all);
		json_array_foreach(all, j, run) runs.value[j] += json_number_value(run) / usual;
	}
	return runs;
}

static void
add_differing(json_t *names, json_t *one, const json_t *other)
{
	const char *name;
	json_t *value;

	json_object_foreach(one, name, value)
	{
		if (!json_equal(value, json_object_get(other, name)))
			json_object_set_new(names, name, json_true());
	}
}

static HaRuns
runs_of_step(const json_t *result, size_t step)
{
	const json_t *all = json_object_get(json_array_get(json_object_get(result, "steps"), step), "runs_tps");
	HaRuns runs = {0};

	for (; runs.count < HA_LADDER_RUNS_MAX && (size_t) runs.count < json_array_size(all); runs.count++)
		runs.value[runs.count] = json_number_value(json_array_get(all, (size_t) runs.count));
	return runs;
}

/* A gain at one step and a loss at another cancel in the sum. The bar is higher here: each step is one more chance. */
static json_t *
steps_against(const json_t *baseline, const json_t *result, HaLadderVerdict verdict)
{
	json_t *against = json_pack("[]");

	for (int i = 0; i < step_count && verdict != HA_LADDER_TOO_FEW; i++)
	{
		HaRuns before = runs_of_step(baseline, (size_t) i);
		HaRuns now = runs_of_step(result, (size_t) i);
		HaDifference found = ha_ladder_compare(&before, &now);

		if (found.verdict != verdict &&
			((found.verdict == HA_LADDER_FASTER && found.low > STEP_PERCENT_MIN) ||
			 (found.verdict == HA_LADDER_SLOWER && found.high < -STEP_PERCENT_MIN)))
			json_array_append_new(against,
								  json_pack("{sI sf}", "clients", (json_int_t) steps[i].clients, "percent",
											found.mean));
	}
	return against;
}

static json_t *
compare(const json_t *baseline, const json_t *result)
{
	static const char *const verdicts[] = {"no significant difference", "faster", "slower",
										   "no verdict: it needs three valid runs of each step",
										   "no verdict: the runs scatter too much"};
	HaRuns before = runs_of(baseline, baseline);
	HaRuns now = runs_of(result, baseline);
	HaDifference found = ha_ladder_compare(&before, &now);
	json_t *names = json_pack("{}");
	json_t *against = steps_against(baseline, result, found.verdict);

	add_differing(names, json_object_get(baseline, "settings"), json_object_get(result, "settings"));
	add_differing(names, json_object_get(result, "settings"), json_object_get(baseline, "settings"));
	return json_pack("{ss so sf sf sf sf so}", "verdict",
					 json_array_size(against) > 0 ? "it differs by step" : verdicts[found.verdict], "steps_against",
					 against, "percent", found.mean, "low_percent", found.low, "high_percent", found.high,
					 "noise_percent", found.noise, "settings_differ", names);
}

static bool
holds_something_else(const char *path)
{
	struct stat file;
	json_t *old;
	bool other;

	if (stat(path, &file) != 0 || (S_ISREG(file.st_mode) && file.st_size == 0))
		return false;
	if (!S_ISREG(file.st_mode))
		return true;
	old = json_load_file(path, 0, NULL);
	other = json_object_get(old, "ladder") == NULL;
	json_decref(old);
	return other;
}

/* It may run as root, and for long: a link that has got that name meanwhile is replaced, not followed. */
static bool
keep(const json_t *result, const char *path)
{
	char *text = json_dumps(result, JSON_INDENT(1));
	HaFault fault;
	bool ok;

	if (text == NULL)
		ok = ha_fault(&fault, NULL, "out of memory");
	else
		ok = ha_files_write(path, text, strlen(text), 0600, &fault);
	if (!ok)
		ha_command_say("%s", fault.text);
	free(text);
	return ok;
}

/* ---- For people ---- */

static double
number(const json_t *object, const char *name)
{
	return json_number_value(json_object_get(object, name));
}

static void
print_causes(const HaLoadStep *step)
{
	const char *name, *top = "-";
	json_t *value;
	double all = 0;

	json_object_foreach(step->waits, name, value)
	{
		all += json_number_value(value);
		top = json_number_value(value) > number(step->waits, top) ? name : top;
	}
	printf("%7ld %9s/s %9llu  %-24s %3.0f %%", step->clients,
		   ha_moment_size((uint64_t) (step->wal_s > 0 ? step->wal_bytes / step->wal_s : 0)).text,
		   (unsigned long long) step->conflicts, top, all > 0 ? 100 * number(step->waits, top) / all : 0);
	json_object_foreach(step->lags, name, value)
	{
		printf(" %s: %s", name,
			   json_is_null(value) ?
				   "unknown" :
				   ha_moment_size(json_number_value(value) > 0 ? (uint64_t) json_number_value(value) : 0).text);
	}
	printf("\n");
}

static void
print_outage(const json_t *outage)
{
	printf("the leader became unavailable %.1f s into the run; ", number(outage, "at_s"));
	if (json_is_null(json_object_get(outage, "seconds")))
		printf("no host accepted writes within a minute\n");
	else
		printf("writes resumed after %.2f s\n", number(outage, "seconds"));
	if (!json_is_null(json_object_get(outage, "lost_transactions")))
		printf("acknowledged transactions lost: %.0f\n", number(outage, "lost_transactions"));
}

static void
print_result(const json_t *result, double best, bool whole)
{
	const json_t *comparison = json_object_get(result, "comparison");
	const char *name;
	json_t *value;

	printf("%7s %8s %17s %8s %8s %8s\n", "clients", "tps", "lowest - highest", "p50 ms", "p95 ms", "p99 ms");
	for (const HaLoadStep *step = steps; step < steps + step_count; step++)
		printf(step->tps.count == 0 ? "%7ld        -\n" : "%7ld %8.0f %7.0f - %7.0f %8.2f %8.2f %8.2f  %.*s\n",
			   step->clients, ha_ladder_rank(&step->tps, 0.5), ha_ladder_rank(&step->tps, 0),
			   ha_ladder_rank(&step->tps, 1), ha_ladder_percentile_ms(&step->latencies, 0.5),
			   ha_ladder_percentile_ms(&step->latencies, 0.95), ha_ladder_percentile_ms(&step->latencies, 0.99),
			   best > 0 ? (int) (BAR_COLUMNS * ha_ladder_rank(&step->tps, 0.5) / best + 0.5) : 0, "##############");
	printf("\n%7s %11s %9s  %-30s %s\n", "clients", "WAL", "conflicts", "top wait event", "maximum lag");
	for (int i = 0; i < step_count; i++)
		print_causes(&steps[i]);
	printf("\n");
	for (int i = 0; i < step_count; i++)
	{
		if (steps[i].invalid[0] != '\0')
			printf("a run with %ld clients is invalid: %s\n", steps[i].clients, steps[i].invalid);
		if (steps[i].outage != NULL)
			print_outage(steps[i].outage);
	}
	if (json_is_integer(json_object_get(result, "knee_clients")))
		printf("throughput levels off at %.0f clients: more clients add very little\n", number(result, "knee_clients"));
	else if (whole)
		printf("throughput did not level off: the limit may be beyond the last step\n");
	if (comparison == NULL)
		return;
	fputs(json_string_value(json_object_get(comparison, "verdict")), stdout);
	if (number(comparison, "high_percent") > number(comparison, "low_percent"))
		printf(" (%+.1f %%; between %+.1f and %+.1f %%; noise %.1f %%)", number(comparison, "percent"),
			   number(comparison, "low_percent"), number(comparison, "high_percent"),
			   number(comparison, "noise_percent"));
	putchar('\n');
	for (size_t i = 0; (value = json_array_get(json_object_get(comparison, "steps_against"), i)) != NULL; i++)
		printf("with %.0f clients: %+.1f %%\n", number(value, "clients"), number(value, "percent"));
	json_object_foreach(json_object_get(comparison, "settings_differ"), name, value)
		printf("%s differs from the baseline\n", name);
}

/* ---- The test ---- */

static bool
read_steps(void)
{
	const char *rest = given.clients;

	for (char *end = NULL; end == NULL || *end == ','; rest = end + 1)
	{
		long clients = strtol(rest, &end, 10);

		if (step_count == STEPS_MAX || clients <= (step_count > 0 ? steps[step_count - 1].clients : 0) ||
			clients > CLIENTS_MAX || (*end != ',' && *end != '\0'))
			return false;
		steps[step_count++].clients = clients;
	}
	return true;
}

static bool
climb(json_t *result, HaFault *fault)
{
	char *script;

	if (!ha_load_begin(&load, steps[step_count - 1].clients, result, fault))
		return false;
	/* Among the settings, so that a comparison says when it differs. */
	script = load.script != NULL ? ha_files_read(load.script, SCRIPT_BYTES_MAX, NULL) : NULL;
	json_object_set_new(json_object_get(result, "settings"), "the script", json_string(script));
	free(script);
	json_object_set_new(json_object_get(result, "settings"), "the warm-up", json_integer(load.warm_s));
	json_object_set_new(json_object_get(result, "settings"), "PGOPTIONS", json_string(getenv("PGOPTIONS")));
	for (int run = 0; run < given.repeat * step_count; run++)
	{
		HaLoadStep *step = &steps[run / step_count % 2 == 0 ? run % step_count : step_count - 1 - run % step_count];

		ha_command_say("run %d of %ld: %ld clients", run + 1, given.repeat * step_count, step->clients);
		if (!ha_load_run(&load, step, fault))
			return false;
	}
	return true;
}

/* False when a run is invalid. */
static bool
conclude(json_t *result, const json_t *baseline, bool whole)
{
	json_t *all = json_array();
	double tps[STEPS_MAX];
	double best = 0;
	int knee;

	for (int i = 0; i < step_count; i++)
	{
		json_array_append_new(all, json_of(&steps[i]));
		tps[i] = ha_ladder_rank(&steps[i].tps, 0.5);
		best = tps[i] > best ? tps[i] : best;
		whole = whole && steps[i].invalid[0] == '\0';
	}
	knee = whole ? ha_ladder_knee(tps, step_count) : -1;
	json_object_set_new(result, "steps", all);
	json_object_set_new(result, "knee_clients", knee >= 0 ? json_integer(steps[knee].clients) : json_null());
	if (baseline != NULL)
		json_object_set_new(result, "comparison", compare(baseline, result));
	if (!given.json)
		print_result(result, best, whole);
	else if (json_dumpf(result, stdout, JSON_INDENT(1) | JSON_REAL_PRECISION(6)) == 0)
		printf("\n");
	return whole && (given.output == NULL || keep(result, given.output));
}

static HaExit
run(json_t *result, const json_t *baseline)
{
	HaFault fault = {.text = ""};
	HaFault later = {.text = ""};
	bool whole;
	bool valid;

	if (given.baseline != NULL && !json_equal(json_object_get(baseline, "ladder"), json_object_get(result, "ladder")))
		return ha_command_misuse(&command,
								 baseline == NULL ?
									 "could not read the --baseline file as JSON" :
									 "the --baseline file is not the result of a test with the same --clients, "
									 "--seconds, --scale, --sysbench and --standby");
	whole = ha_pgdata_find_programs(given.programs, load.programs, &fault) && climb(result, &fault);
	if (!ha_load_end(&load, &later))
		ha_command_warn(&later);
	if (!whole && steps[0].tps.count == 0 && steps[0].invalid[0] == '\0')
		return ha_command_fail(&command, &fault);
	valid = conclude(result, baseline, whole);
	if (!whole)
		ha_command_say("the test was stopped: %s", fault.text);
	return valid ? HA_EXIT_OK : HA_EXIT_UNHEALTHY;
}

/* A file that an option names and that cannot be used is a mistake in the command line. */
static HaExit
refuse_file(HaFileOperation operation, const char *path)
{
	HaFault fault;

	ha_file_fault(&fault, operation, path);
	return ha_command_misuse(&command, "%s", fault.text);
}

int
ha_cmd_bench(int argc, char **argv)
{
	static const char *const names[] = {"host", "port", "user", "dbname"};
	json_t *baseline, *result;
	HaPath folder;
	HaExit code;

	if (!ha_command_read(&command, argc, argv, NULL, &code))
		return code;
	given.clients = given.clients != NULL ? given.clients : "10,20,40,60,80,100";
	if (!read_steps())
		return ha_command_misuse(&command, "--clients must be a comma-separated list of up to %d increasing numbers",
								 STEPS_MAX);
	if (load.sysbench && load.script != NULL)
		return ha_command_misuse(&command, "--script and --sysbench cannot be used together");
	if (load.script != NULL && access(load.script, R_OK) != 0)
		return refuse_file(HA_FILE_READ, load.script);
	folder = ha_path("%s", given.output != NULL ? given.output : "");
	if (given.output != NULL && access(dirname(folder.text), W_OK) != 0)
		return refuse_file(HA_FILE_WRITE, given.output);
	if (given.output != NULL && ha_files_is_directory(given.output))
		return ha_command_misuse(&command, "\"%s\" is a directory", given.output);
	if (given.output != NULL && holds_something_else(given.output))
		return ha_command_misuse(&command,
								 "\"%s\" exists and is not a result file of pg_haops bench; specify another file "
								 "with --output",
								 given.output);
	setenv("PGDATABASE", "postgres", 0);
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
	{
		if (!ha_pgconn_add(load.conninfo, sizeof(load.conninfo), names[i], given.libpq[i]))
			return ha_command_misuse(&command, "the %s is too long", names[i]);
	}
	load.hosts = given.libpq[0] != NULL ? given.libpq[0] : getenv("PGHOST");
	load.ports = given.libpq[1] != NULL ? given.libpq[1] : getenv("PGPORT");
	ha_process_catch_signals();
	signal(SIGTSTP, SIG_IGN); /* Ctrl-Z would stop the guards, and not the load */
	baseline = given.baseline != NULL ? json_load_file(given.baseline, 0, NULL) : NULL;
	result = json_pack("{ss s{ss sI sI sb sb} ss?}", "time", ha_moment_text(ha_clock_wall_us()).text, "ladder",
					   "clients", given.clients, "seconds", (json_int_t) load.measure_s, "scale",
					   (json_int_t) load.scale, "sysbench", load.sysbench, "standby", load.on_standby, "script",
					   load.script);
	code = run(result, baseline);
	json_decref(result);
	json_decref(baseline);
	return code;
}
