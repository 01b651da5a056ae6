/*
 * view.c: SQL functions that show the monitor's databases and last runs, and tell it of a new extension.
 *
 * It reads shared memory. There are no rows if the library is not preloaded, or before the first sample.
 */
#include "runtime/server/compat.h"

#include "access/xact.h"
#include "inspect/server/history/shmem.h"
#include "inspect/server/monitor/guc_samples.h"
#include "inspect/server/shmem.h"
#include "jobs/server/jobs.h"
#include "runtime/server/row.h"
#include "commands/dbcommands.h"
#include "funcapi.h"
#include "inspect/server/monitor/monitor.h"
#include "runtime/server/shmem.h"
#include "runtime/server/sql_function.h"
#include "runtime/server/words.h"
#include "utils/lsyscache.h" /* get_database_name(), since 19 */
#include "utils/timestamp.h"

HA_SQL_FUNCTION(ha_api_monitor);
HA_SQL_FUNCTION(ha_api_needs_samples);
HA_SQL_FUNCTION(ha_api_monitor_databases);
HA_SQL_FUNCTION(ha_api_monitor_installed);

static void
warn_if_unloaded(void)
{
	if (ha_shmem == NULL)
		ereport(WARNING, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("pg_haops is not in shared_preload_libraries: no samples are taken"),
				errhint("Add pg_haops to shared_preload_libraries, and restart the server."));
}

Datum
ha_api_needs_samples(PG_FUNCTION_ARGS)
{
	if (PG_GETARG_BOOL(0))
		ha_shmem_require();
	warn_if_unloaded();
	PG_RETURN_BOOL(true);
}

static void
put_run(FunctionCallInfo fcinfo, const HaDutyRun *run)
{
	static const char *const outcome[] = {"done", "failed", "no extension"};
	char *database = get_database_name(run->database);
	HaRow row = {0};

	if (database == NULL || run->began == 0)
		return;
	ha_row_add_text(&row, database);
	ha_row_add_text(&row, ha_duty_name[run->duty]);
	ha_row_add_text(&row, outcome[run->outcome]);
	ha_row_add(&row, TimestampTzGetDatum(run->began));
	ha_row_add_interval(&row, (int64) run->took_ms * 1000);
	ha_row_add_text(&row, ha_words_cut(pstrdup(run->text), HA_DUTY_TEXT_SIZE));
	ha_row_put(fcinfo, &row);
}

static void
put_recorded(FunctionCallInfo fcinfo, HaDuty duty)
{
	const HaDatabaseList *list = ha_job_databases();
	HaDutyRun run = {.duty = duty,
					 .began = (TimestampTz) pg_atomic_read_u64(&ha_recorder_shmem->duty[duty].began),
					 .took_ms = (int32) (pg_atomic_read_u64(&ha_recorder_shmem->duty[duty].took_us) / 1000)};

	for (uint32 i = 0; list->of_primary && ha_guc_duty_s[duty] > 0 && i < list->count; i++)
	{
		run.database = list->database[i].oid;
		if (list->database[i].state != HA_DATABASE_NOT_CHECKED)
			put_run(fcinfo, &run);
	}
}

Datum
ha_api_monitor(PG_FUNCTION_ARGS)
{
	HaDutyRuns *runs = palloc(sizeof(HaDutyRuns));

	InitMaterializedSRF(fcinfo, 0);
	warn_if_unloaded();
	for (HaDuty duty = 0; ha_shmem != NULL && ha_duty_is_recorded(duty); duty++)
		put_recorded(fcinfo, duty);
	if (ha_shmem == NULL || !ha_box_read(&ha_inspect_shmem->duties_box, ha_inspect_shmem->duties, runs, sizeof(*runs)))
		return (Datum) 0;
	for (uint32 i = 0; i < runs->count; i++)
		put_run(fcinfo, &runs->run[i]);
	return (Datum) 0;
}

Datum
ha_api_monitor_databases(PG_FUNCTION_ARGS)
{
	const HaDatabaseList *list = ha_job_databases();

	InitMaterializedSRF(fcinfo, 0);
	for (uint32 i = 0; i < list->count; i++)
	{
		HaRow row = {0};

		ha_row_add(&row, ObjectIdGetDatum(list->database[i].oid));
		ha_row_add_text(&row, ha_database_state_name(&list->database[i]));
		ha_row_put(fcinfo, &row);
	}
	return (Datum) 0;
}

static void
count_install(XactEvent event, void *pending)
{
	if (event != XACT_EVENT_COMMIT || !*(bool *) pending)
		return;
	*(bool *) pending = false;
	pg_atomic_fetch_add_u32(ha_job_installs(MyDatabaseId), 1);
}

Datum
ha_api_monitor_installed(PG_FUNCTION_ARGS)
{
	static bool registered;
	static bool pending;

	if (!registered && ha_shmem != NULL)
		RegisterXactCallback(count_install, &pending);
	registered = pending = true;
	PG_RETURN_VOID();
}
