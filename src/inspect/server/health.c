/*
 * health.c: information that SQL cannot read without waiting: file systems, values of locked sequences; and the samples
 * of a standby.
 */
#include "runtime/server/compat.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include "access/relation.h"
#include "inspect/server/message.h"
#include "runtime/server/row.h"
#include "catalog/pg_class.h"
#include "commands/sequence.h"
#include "commands/tablespace.h"
#include "common/relpath.h"
#include "funcapi.h"
#include "pgtools/pure/conf.h"
#include "replication/walsender.h"
#include "runtime/server/sql_function.h"
#include "storage/bufmgr.h"
#include "storage/fd.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/builtins.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

HA_SQL_FUNCTION(ha_api_temp_files_in);
HA_SQL_FUNCTION(ha_api_setting_is_own);
HA_SQL_FUNCTION(ha_api_connections_taken);
HA_SQL_FUNCTION(ha_api_connections_of);
HA_SQL_FUNCTION(ha_api_horizon_ignores);

/* ---- Connections ---- */

/*
 * A socket that has sent nothing has a process, but no PGPROC, and only the kernel shows it (150_health.pl). The count
 * includes the server's own processes, so it is true a few sockets early.
 */
static bool
is_full_of_sockets(void)
{
	FILE *file = AllocateFile(psprintf("/proc/%d/task/%d/children", (int) PostmasterPid, (int) PostmasterPid), "r");
	int children = 0;

	if (file == NULL)
		return false;
	for (int c; (c = getc(file)) != EOF;)
		children += c == ' ';
	FreeFile(file);
	return children >= ha_children_max() && children > MaxBackends;
}

/*
 * A backend takes one of max_connections PGPROCs before its login, and is in pg_stat_activity only after it
 * (InitProcess(), 15 to 19). PostgreSQL counts the free ones only up to a number. 150_health.pl watches it.
 */
Datum
ha_api_connections_taken(PG_FUNCTION_ARGS)
{
	int free = 0;

	if (is_full_of_sockets())
		PG_RETURN_INT32(MaxConnections);
	for (int step = 1 << 18; step > 0; step /= 2)
		free += free + step <= MaxConnections && ha_has_free_procs(free + step) ? step : 0;
	PG_RETURN_INT32(MaxConnections - free);
}

/* haops_internal.connections_of(oid, boolean) */
Datum
ha_api_connections_of(PG_FUNCTION_ARGS)
{
	PG_RETURN_INT32(PG_GETARG_BOOL(1) ? CountUserBackends(PG_GETARG_OID(0)) : CountDBConnections(PG_GETARG_OID(0)));
}

/* As ComputeXidHorizons() does (15 to 19; 158_advice.pl). Without a lock: the answer is of a moment anyway. */
Datum
ha_api_horizon_ignores(PG_FUNCTION_ARGS)
{
	InitMaterializedSRF(fcinfo, MAT_SRF_USE_EXPECTED_DESC);
	for (int i = 0; i < MaxBackends; i++)
	{
		volatile PGPROC *proc = &ProcGlobal->allProcs[i];
		HaRow row = {0};

		if ((proc->statusFlags & (PROC_IN_VACUUM | PROC_IN_LOGICAL_DECODING)) == 0)
			continue;
		ha_row_add(&row, Int32GetDatum(proc->pid));
		ha_row_put(fcinfo, &row);
	}
	return (Datum) 0;
}

/* ---- Settings ---- */

/* haops_internal.setting_is_own(text) */
Datum
ha_api_setting_is_own(PG_FUNCTION_ARGS)
{
	const char *line = psprintf("%s = ''", text_to_cstring(PG_GETARG_TEXT_PP(0)));

	PG_RETURN_BOOL(ha_conf_is_own((HaSpan){line, (int) strlen(line)}));
}

/* ---- File systems ---- */

/* Files that processes share lie one folder deeper (fileset.c, 15 to 19; 161_advice_corners.pl). All may vanish. */
static void
put_temp_files(FunctionCallInfo fcinfo, const char *folder, bool with_shared)
{
	DIR *files = AllocateDir(folder);
	struct dirent *entry;

	if (files == NULL && errno == ENOENT)
		return;
	while ((entry = ReadDir(files, folder)) != NULL)
	{
		char path[MAXPGPATH];
		struct stat st;
		HaRow row = {0};

		CHECK_FOR_INTERRUPTS();
		join_path_components(path, folder, entry->d_name);
		if (entry->d_name[0] == '.' || lstat(path, &st) != 0)
			continue;
		if (S_ISDIR(st.st_mode) && with_shared)
			put_temp_files(fcinfo, path, false);
		if (!S_ISREG(st.st_mode))
			continue;
		ha_row_add_int8(&row, st.st_size);
		ha_row_add(&row, TimestampTzGetDatum(time_t_to_timestamptz(st.st_mtime)));
		ha_row_put(fcinfo, &row);
	}
	FreeDir(files);
}

/* haops_internal.temp_files_in(oid) */
Datum
ha_api_temp_files_in(PG_FUNCTION_ARGS)
{
	char folder[MAXPGPATH];

	InitMaterializedSRF(fcinfo, 0);
	TempTablespacePath(folder, PG_GETARG_OID(0));
	put_temp_files(fcinfo, folder, true);
	return (Datum) 0;
}

/* ---- Samples ---- */
