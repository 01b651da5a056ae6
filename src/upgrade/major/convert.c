/*
 * convert.c: the steps of convert.h that can still be taken back.
 *
 * pg_upgrade never works on the member's data directory itself. PostgreSQL's own directories move into a work folder
 * first, where no standby.signal, postgresql.auto.conf or service manager concerns them.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "upgrade/major/convert_parts.h"
#include "common/files.h"
#include "pgtools/durable.h"
#include "rejoin/aside.h"

#define SUPERUSER_FILE HA_WORK_NEW "/haops_superuser" /* This file also says that the preparation is complete. */
#define INITDB_WORDS_MAX 24

/* Each row is an option of initdb. The columns for the locale provider differ between the versions. */
#define LOCALE_OPTIONS_SQL \
	"SELECT format('--%s=%s', name, value) FROM pg_database d, to_jsonb(d) j," \
	" coalesce(j ->> 'datlocale', j ->> 'daticulocale') locale, LATERAL (VALUES" \
	" ('encoding', pg_encoding_to_char(encoding)::text), ('lc-collate', datcollate), ('lc-ctype', datctype)," \
	" ('locale-provider', CASE datlocprovider WHEN 'i' THEN 'icu' WHEN 'b' THEN 'builtin' END)," \
	" (CASE datlocprovider WHEN 'i' THEN 'icu-locale' ELSE 'builtin-locale' END, locale)," \
	" ('icu-rules', j ->> 'daticurules')) o (name, value) WHERE datname = 'template0' AND value IS NOT NULL"

static bool
move(const char *from, const char *to, HaFault *fault)
{
	return !ha_files_exists(from) || ha_files_rename(from, to, fault);
}

static mode_t
directory_mode(const HaLocal *local)
{
	struct stat about;

	return stat(local->data, &about) == 0 && (about.st_mode & S_IRGRP) != 0 ? 0750 : 0700;
}

/* ---- Preparing ---- */

static bool
run_initdb(const HaWorkServers *servers, const HaSocketLogin *live, HaFault *fault)
{
	const HaLocal *local = servers->local;
	HaPath program = ha_path("%s/initdb", servers->programs);
	HaPath directory = ha_work_path(local, HA_WORK_NEW);
	HaPath scratch = ha_work_path(local, HA_WORK_SCRATCH);
	const char *argv[INITDB_WORDS_MAX] = {program.text, "-D", directory.text, "-U", live->role, "--auth=reject"};
	int count = 6;
	HaPath segment_size;
	HaControl control;
	PGresult *options;
	bool ok;

	if (!ha_pgdata_control(local->programs, local->data, &control, fault) ||
		(options = ha_pgconn_query(ha_work_socket_target(live, NULL), HA_SQL(LOCALE_OPTIONS_SQL), fault)) == NULL)
		return false;
	segment_size = ha_path("--wal-segsize=%u", control.segment_bytes >> 20);
	argv[count++] = segment_size.text;
	argv[count++] = "--no-sync";
	if (control.checksums || servers->major >= 18)
		argv[count++] = control.checksums ? "--data-checksums" : "--no-data-checksums";
	if (directory_mode(local) != 0700)
		argv[count++] = "--allow-group-access";
	for (int row = 0; row < PQntuples(options) && count < INITDB_WORDS_MAX - 1; row++)
		argv[count++] = ha_pgconn_text(options, row, 0);
	ok = ha_work_run(&(HaProcessJob){argv, .errors_apart = true, .directory = scratch.text,
									 .limit_us = HA_WORK_STEP_LIMIT_US},
					 fault);
	PQclear(options);
	return ok;
}

/* A flush before the stop leaves less to flush while the clients wait. */
static void
flush_early(const HaLocal *local)
{
	HaDurable durable;

	ha_durable_begin(&durable, local->data);
	(void) ha_durable_end(&durable, local->data);
}

bool
ha_convert_prepare(const HaLocal *local, const char *programs, HaFault *fault)
{
	HaWorkServers servers = {local, programs};
	HaSocketLogin live;
	bool ok;

	if (!ha_pgdata_programs_major(programs, &servers.major, fault) || !ha_work_superuser(local, &live, fault) ||
		(ha_work_has(local, HA_WORK_SWAP_BEGUN) && !ha_convert_clear(local, fault)) || !ha_convert_undo(local, fault) ||
		!ha_work_remove(local, HA_WORK_LOG, fault))
		return false;
	memcpy(servers.login.role, live.role, sizeof(live.role));
	ok = ha_work_servers_begin(&servers, fault) && run_initdb(&servers, &live, fault) &&
		ha_work_server_configure(&servers, HA_WORK_NEW, fault) && ha_work_pg_upgrade(&servers, &live, fault);
	ha_work_servers_end(&servers);
	if (!ok)
	{
		(void) ha_convert_undo(local, HA_FAULT_IGNORED);
		return false;
	}
	flush_early(local);
	return ha_work_write(ha_work_path(local, SUPERUSER_FILE).text, live.role, fault);
}

/* ---- Converting ---- */

static bool
refuse_tablespace(const char *directory, HaFault *fault)
{
	return ha_fault(fault, "remove it if no server uses it", "the new version's directory \"%s\" already exists",
					directory);
}

static bool
may_begin(HaWorkServers *servers, HaFault *fault)
{
	const HaLocal *local = servers->local;
	char *role = ha_files_read(ha_work_path(local, SUPERUSER_FILE).text, sizeof(servers->login.role) - 1, NULL);
	pid_t pid;

	snprintf(servers->login.role, sizeof(servers->login.role), "%s", role != NULL ? role : "");
	free(role);
	if (servers->login.role[0] == '\0' || ha_work_has(local, HA_WORK_OLD))
		return ha_fault(fault, NULL, "the conversion of \"%s\" was interrupted, or was not prepared", local->data);
	if (ha_pgdata_in_use(local->data, &pid))
		return ha_fault(fault, NULL, "process %d is still running in \"%s\"", (int) pid, local->data);

	/* ha_convert_undo() removes such directories, so none may be there before. */
	return ha_pgdata_programs_major(servers->programs, &servers->major, fault) &&
		ha_work_visit_tablespaces(local->data, servers->major, refuse_tablespace, fault);
}

/* The control file leaves first, so that no server starts on the rest. */
static bool
move_out(const HaLocal *local, HaFault *fault)
{
	HaPath old = ha_work_path(local, HA_WORK_OLD);

	if (!ha_files_make_directory(ha_path("%s/pg_stat_tmp", old.text).text, 0700, fault) ||
		!(chmod(old.text, directory_mode(local)) == 0 || ha_file_fault(fault, HA_FILE_SET_PERMISSIONS, old.text)) ||
		!ha_files_sync_directory(ha_work_path(local, ".").text, fault))
		return false;
	return move(ha_path("%s/global", local->data).text, ha_path("%s/global", old.text).text, fault) &&
		ha_aside_out(local->data, old.text, fault) &&
		move(ha_path("%s/" HA_PGDATA_SIGNAL_STANDBY, old.text).text,
			 ha_path("%s/" HA_PGDATA_SIGNAL_STANDBY, local->data).text, fault);
}

/* pg_resetwal begins after the new server's last segment, and pg_upgrade has put that after the old server's. */
static bool
set_timeline(const HaWorkServers *servers, HaTli tli, const HaControl *old, HaFault *fault)
{
	HaLsn next = old->checkpoint + old->segment_bytes;
	HaPath program = ha_path("%s/pg_resetwal", servers->programs);
	HaPath directory = ha_work_path(servers->local, HA_WORK_NEW);
	HaPath segment = ha_path("%08X%08X%08X", tli, (unsigned) (next >> 32), (uint32_t) next / old->segment_bytes);
	const char *const argv[] = {program.text, "-l", segment.text, "-D", directory.text, NULL};

	return ha_work_run(&(HaProcessJob){argv, .limit_us = HA_WORK_STEP_LIMIT_US}, fault);
}

static bool
convert(const HaWorkServers *servers, HaTli tli, const HaControl *old, HaFault *fault)
{
	PGresult *slots = NULL;
	bool ok = ha_work_server_configure(servers, HA_WORK_OLD, fault) &&
		ha_work_server_configure(servers, HA_WORK_NEW, fault) && ha_work_slots_hide(servers, &slots, fault) &&
		ha_work_pg_upgrade(servers, NULL, fault) && set_timeline(servers, tli, old, fault);

	/* pg_resetwal leaves wal_level = minimal in the control file, with which a member cannot begin its recovery. */
	ok = ok && ha_work_server_start(servers, HA_WORK_NEW, fault) && ha_work_slots_create(servers, slots, fault);
	PQclear(slots);
	return ok && ha_work_server_stop(servers->local, HA_WORK_NEW, fault);
}

static bool
sync_each_file(const HaWorkServers *servers, HaFault *fault)
{
	HaPath program = ha_path("%s/initdb", servers->programs);
	HaPath directory = ha_work_path(servers->local, HA_WORK_NEW);
	const char *const argv[] = {program.text, "--sync-only", "-D", directory.text, NULL};

	return ha_work_run(&(HaProcessJob){argv, .limit_us = HA_WORK_LONG_LIMIT_US}, fault);
}

static bool
read_result(const HaLocal *local, const char *programs, HaTli tli, HaControl *converted, HaFault *fault)
{
	return ha_pgdata_control(programs, ha_work_path(local, HA_WORK_NEW).text, converted, fault) &&
		((converted->state == HA_CONTROL_SHUT_DOWN && converted->tli == tli) ||
		 ha_fault(fault, NULL, "the converted data directory is in state \"%s\" on timeline %u", converted->state_text,
				  converted->tli));
}

bool
ha_convert_run(const HaLocal *local, const char *programs, const char *promised, HaTli tli, HaControl *converted,
			   HaFault *fault)
{
	HaWorkServers servers = {local, programs, .promised_slots = promised};
	HaPath old_directory = ha_work_path(local, HA_WORK_OLD);
	HaDurable durable;
	HaControl old;
	bool is_durable;
	bool ok;

	if (ha_work_has(local, HA_WORK_CONVERTED))
		return read_result(local, programs, tli, converted, fault);
	if (!may_begin(&servers, fault) || !ha_pgdata_control(local->programs, local->data, &old, fault))
		return false;
	if (old.state != HA_CONTROL_SHUT_DOWN)
		return ha_fault(fault, NULL, "the server in \"%s\" was not shut down cleanly as a primary: its state is \"%s\"",
						local->data, old.state_text);
	if (!move_out(local, fault))
		return false;

	/* The old directory reaches all file systems that the new one will. */
	ha_durable_begin(&durable, old_directory.text);
	ok = ha_work_servers_begin(&servers, fault) && convert(&servers, tli, &old, fault);
	ha_work_servers_end(&servers);
	is_durable = ha_durable_end(&durable, old_directory.text);
	return ok && (is_durable || sync_each_file(&servers, fault)) &&
		read_result(local, programs, tli, converted, fault) &&
		ha_work_write(ha_work_path(local, HA_WORK_CONVERTED).text, "", fault);
}

/* ---- Taking it back ---- */

/* The new server has only run in binary upgrade mode, which leaves the linked files of the tables as they were. */
static bool
move_back(const HaLocal *local, HaFault *fault)
{
	HaPath old = ha_work_path(local, HA_WORK_OLD);
	HaPath global = ha_path("%s/global", old.text);
	int major;

	if (!ha_files_remove(ha_work_path(local, ".").text, HA_WORK_CONVERTED, fault) ||
		!ha_files_sync_directory(old.text, fault))
		return false;
	if (ha_pgdata_major(ha_work_path(local, HA_WORK_NEW).text, &major, HA_FAULT_IGNORED) && major != local->major &&
		!ha_work_visit_tablespaces(old.text, major, ha_files_remove_tree, fault))
		return false;
	if (!move(ha_path("%s/pg_control.old", global.text).text, ha_path("%s/pg_control", global.text).text, fault))
		return false;
	if (!ha_files_sync_directory(global.text, fault))
		return false;
	if (!ha_work_slots_unhide(local, fault) || !ha_aside_in(old.text, local->data, fault))
		return false;
	if (ha_files_exists(global.text))
		return ha_fault(fault, NULL, "could not move \"%s\" back to \"%s\"", global.text, local->data);
	return ha_work_remove(local, HA_WORK_OLD, fault);
}

bool
ha_convert_undo(const HaLocal *local, HaFault *fault)
{
	if (ha_work_has(local, HA_WORK_SWAP_BEGUN))
		return ha_fault(fault, NULL, "the conversion of \"%s\" can no longer be taken back", local->data);
	if (!ha_work_servers_stop_all(local, fault) || (ha_work_has(local, HA_WORK_OLD) && !move_back(local, fault)))
		return false;
	(void) remove(ha_work_path(local, SUPERUSER_FILE).text);
	return ha_work_remove(local, HA_WORK_NEW, fault) && ha_work_remove(local, HA_WORK_SCRATCH, fault);
}
