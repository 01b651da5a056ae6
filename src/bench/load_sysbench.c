/*
 * load_sysbench.c: of load.h, the command lines of sysbench 1.0, and what it prints.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/load.h"
#include "common/path.h"

#define TABLES 10
#define ROWS_A_SCALE 6000 /* in each table: as much data as pgbench's */

/* It hands its database's name to libpq, which takes a conninfo for it; but it always says a port. */
void
ha_load_sysbench_begin(const HaLoad *load, const char *conninfo, long clients, long seconds, int output, HaTask *task)
{
	const char *at = strstr(conninfo, " port='");
	HaPath port = ha_path("--pgsql-port=%d", at != NULL ? atoi(at + strlen(" port='")) : 5432);
	HaPath database = ha_path("--pgsql-db=%s", conninfo);
	HaPath tables = ha_path("--tables=%d", TABLES);
	HaPath rows = ha_path("--table-size=%ld", load->scale * ROWS_A_SCALE);
	HaPath threads = ha_path("--threads=%ld", clients);
	HaPath time = ha_path("--time=%ld", seconds);
	const char *const argv[] = {"/usr/bin/env",
								"sysbench",
								load->on_standby ? "oltp_read_only" : "oltp_read_write",
								"--db-driver=pgsql",
								"--pgsql-host=",
								"--pgsql-user=",
								port.text,
								database.text,
								tables.text,
								rows.text,
								threads.text,
								time.text,
								"--histogram",
								seconds > 0 ? "run" : "prepare",
								NULL};

	ha_task_begin(task, NULL, &(HaProcessJob){.argv = argv, .keep_environment = true}, output);
	task->name = "sysbench";
}

/* Its transactions have 20 statements, or 16 when they only read. One that meets a conflict ends early. */
bool
ha_load_sysbench_read(const HaLoad *load, const char *path, HaLoadStep *step, HaFault *fault)
{
	FILE *file = fopen(path, "re");
	double each = load->on_standby ? 16 : 20;
	double transactions = 0, tps = 0, statements = 0, conflicts = 0, ms;
	char line[512];

	while (file != NULL && fgets(line, sizeof(line), file) != NULL)
	{
		if (strncmp(line, "FATAL", strlen("FATAL")) == 0)
		{
			fclose(file);
			ha_fault_clean(strtok_r(line, "\n", &(char *){NULL}));
			return ha_fault(fault, NULL, "sysbench failed: %s", line);
		}
		if (strchr(line, '|') != NULL && sscanf(line, "%lf", &ms) == 1)
			ha_ladder_add_many(&step->latencies, (int64_t) (ms * 1000), strtoull(strrchr(line, ' ') + 1, NULL, 10));
		(void) sscanf(line, " transactions: %lf (%lf", &transactions, &tps);
		(void) sscanf(line, " queries: %lf", &statements);
		(void) sscanf(line, " ignored errors: %lf", &conflicts);
	}
	if (file != NULL)
		fclose(file);
	step->conflicts += (uint64_t) conflicts;
	if (transactions <= 0)
		return ha_fault(fault, NULL, "sysbench reported no transactions");
	if (statements < (each - 0.5) * transactions || statements > (each + 0.5) * transactions + each * conflicts)
		return ha_fault(fault, NULL, "sysbench ran %.1f statements per transaction, expected %.0f",
						statements / transactions, each);
	step->tps.value[step->tps.count++] = tps;
	return true;
}
