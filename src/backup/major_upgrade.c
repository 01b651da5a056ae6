/*
 * major_upgrade.c: see major_upgrade.h.
 */
#include "backup/major_upgrade.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "backup/pgbackrest/stanza_upgrade.h"
#include "common/files.h"
#include "common/path.h"
#include "common/process.h"

/* Both are empty while archive_mode is off. */
typedef struct Archiver
{
	char command[HA_PGDATA_VALUE_SIZE];
	char library[HA_PGDATA_VALUE_SIZE];
} Archiver;

static void __attribute__((format(printf, 2, 3)))
say(HaTeller teller, const char *format, ...)
{
	char text[2 * PATH_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	teller.tell(teller.self, text);
}

static bool
read_archiver(const HaLocal *local, Archiver *archiver, HaFault *fault)
{
	char mode[HA_PGDATA_VALUE_SIZE];

	*archiver = (Archiver){.command = ""};
	if (!ha_pgdata_setting(local->programs, local->config, "archive_mode", mode, fault))
		return false;
	if (strcmp(mode, "off") == 0)
		return true;
	if (!ha_pgdata_setting(local->programs, local->config, "archive_library", archiver->library, fault))
		return false;
	if (strcmp(archiver->library, "pg_haops") != 0)
		return ha_pgdata_setting(local->programs, local->config, "archive_command", archiver->command, fault);

	/* This library only runs a command, which it takes from its own setting. */
	archiver->library[0] = '\0';
	return ha_local_setting_if_known(local, "pg_haops.archive_command", archiver->command, fault);
}

static bool
uses_pgbackrest(const Archiver *archiver)
{
	return archiver->library[0] == '\0' && strstr(archiver->command, "pgbackrest") != NULL;
}

/* ---- What the leader knows ---- */

/* The new server cannot archive what the old one has left, and pgBackRest would refuse it. */
static bool
check_archiver_works(const HaPgTarget *leader, HaFault *fault)
{
	static const char sql[] = "SELECT last_failed_wal FROM pg_stat_archiver"
							  " WHERE last_failed_time > coalesce(last_archived_time, '-infinity')"
							  " AND last_failed_wal || '.ready' IN (SELECT name FROM pg_ls_archive_statusdir())";
	char file[128];

	return ha_pgconn_value(*leader, HA_SQL(sql), file, sizeof(file), fault) &&
		(file[0] == '\0' ||
		 ha_fault(fault, "see the leader's log, and repair archiving first",
				  "archiving fails at WAL file %s, so the upgrade would leave a gap in the archive", file));
}

/* The row is read as JSON, because the extension may not have been updated yet. */
static bool
check_backup_server(const HaPgTarget *leader, int major, HaTeller advice, HaFault *fault)
{
	static const char sql[] = "SELECT repository, last_seen < now() - interval '1 min' OR state <> 'receiving',"
							  " nullif(to_jsonb(s) -> 'later_versions', 'null') @> $1::jsonb"
							  " FROM haops_internal.backup_server s";
	char installed[8];
	PGresult *result;
	bool ok = true;

	if (!ha_pgconn_value(*leader, HA_SQL("SELECT to_regclass('haops_internal.backup_server') IS NOT NULL"), installed,
						 sizeof(installed), fault))
		return false;
	if (installed[0] != 't')
		return true;
	result = ha_pgconn_query(*leader, HA_SQL(sql, ha_pgconn_number(major).text), fault);
	if (result == NULL)
		return false;
	if (ha_pgconn_is_true(result, 0, 1))
		say(advice,
			"the backup server is not receiving WAL, so the last commits before the upgrade will be missing from its "
			"old backups; it needs the programs of PostgreSQL %d to continue",
			major);
	else if (PQntuples(result) > 0 && PQgetisnull(result, 0, 2))
		say(advice,
			"the backup server does not report its programs; it needs this version of pg_haops and the programs of "
			"PostgreSQL %d to continue",
			major);
	else if (PQntuples(result) > 0 && !ha_pgconn_is_true(result, 0, 2))
		ok = ha_fault(fault, "install them on the backup server's machine, and try again after a minute",
					  "the backup server at %.300s does not find the programs of PostgreSQL %d",
					  ha_pgconn_text(result, 0, 0), major);
	PQclear(result);
	return ok;
}

/* ---- What archives on this node ---- */

static bool
check_pgbackrest(const HaArchiveUpgrade *upgrade, const char *command, int major, HaTeller advice, HaFault *fault)
{
	bool moves = strcmp(upgrade->local->data, upgrade->new_data) != 0;
	HaArchivePush push;
	bool is_plain = ha_pgbackrest_parse_archive_push(command, &push);
	HaFault why = {.text = ""};

	/* A script may run another pgbackrest than the one in PATH, which then need not exist. */
	if (!is_plain)
		push = (HaArchivePush){.program = "pgbackrest"};
	if (!ha_pgbackrest_check_version(&push, upgrade->new_programs, major, &why) && (is_plain || why.lasting))
	{
		*fault = why;
		return false;
	}
	if (!is_plain)
		say(advice,
			"archive_command is not a plain call of pgbackrest, so archiving will fail until you have set pg1-path "
			"to \"%s\" and run pgbackrest stanza-upgrade on the upgraded leader",
			upgrade->new_data);
	if (moves)
		say(advice,
			"on the machine that runs pgbackrest backup, set this node's pgN-path to \"%s\" when the node is upgraded",
			upgrade->new_data);
	return !is_plain ||
		ha_pgbackrest_move_data_path(&push, upgrade->local->data, upgrade->new_data, true, advice, fault);
}

/* Only a plain name can be looked up. A library with a path is the same file for both versions. */
static bool
check_library(const HaArchiveUpgrade *upgrade, const char *library, int major, HaTeller advice, HaFault *fault)
{
	HaPath directory = ha_pgdata_directory(upgrade->new_programs, "--pkglibdir");
	const char *name = strncmp(library, "$libdir/", strlen("$libdir/")) == 0 ? strchr(library, '/') + 1 : library;

	if (strchr(name, '/') != NULL || directory.text[0] == '\0')
	{
		say(advice, "archive_library must name a library that was built for PostgreSQL %d", major);
		return true;
	}
	return ha_files_exists(ha_path("%s/%s", directory.text, name).text) ||
		ha_files_exists(ha_path("%s/%s.so", directory.text, name).text) ||
		ha_fault(fault, "install it for the new version", "archive_library \"%s\" is not installed in \"%s\"", library,
				 directory.text);
}

/* A command is never quoted, because it may contain a password. */
static void
advise_on_paths(const HaArchiveUpgrade *upgrade, const char *setting, const char *command, HaTeller advice)
{
	const HaLocal *local = upgrade->local;

	if (strstr(command, local->data) != NULL && strcmp(local->data, upgrade->new_data) != 0)
		say(advice, "%s names the old data directory; change that to \"%s\" after the upgrade", setting,
			upgrade->new_data);
	if (strstr(command, local->programs) != NULL)
		say(advice, "%s uses a program in \"%s\"; change that before you remove the old version", setting,
			local->programs);
}

bool
ha_major_upgrade_check_archiving(const HaArchiveUpgrade *upgrade, HaTeller advice, HaFault *fault)
{
	const HaLocal *local = upgrade->local;
	char restore_command[HA_PGDATA_VALUE_SIZE];
	Archiver archiver;
	int major;

	if (!ha_pgdata_programs_major(upgrade->new_programs, &major, fault) || !read_archiver(local, &archiver, fault) ||
		!ha_pgdata_setting(local->programs, local->config, "restore_command", restore_command, fault) ||
		(upgrade->leader != NULL && !check_backup_server(upgrade->leader, major, advice, fault)))
		return false;
	advise_on_paths(upgrade, "restore_command", restore_command, advice);
	advise_on_paths(upgrade, "archive_command", archiver.command, advice);
	if (archiver.command[0] == '\0' && archiver.library[0] == '\0')
		return true;
	if (upgrade->leader != NULL && !check_archiver_works(upgrade->leader, fault))
		return false;
	if (uses_pgbackrest(&archiver))
		return check_pgbackrest(upgrade, archiver.command, major, advice, fault);
	if (upgrade->leader != NULL)
		say(advice,
			"archiving continues on a new timeline and overwrites nothing, but your old base backups cannot use the "
			"new WAL: take a base backup right after the upgrade; a tool that allows one system identifier for each "
			"archive, such as Barman, needs a new archive first");
	return archiver.library[0] == '\0' || check_library(upgrade, archiver.library, major, advice, fault);
}

bool
ha_major_upgrade_resume_archiving(const HaLocal *local, const char *former_data, bool leads, HaTeller teller,
								  HaFault *fault)
{
	Archiver archiver;
	HaArchivePush push;

	if (!read_archiver(local, &archiver, fault))
		return false;
	if (!uses_pgbackrest(&archiver))
	{
		if (leads && (archiver.command[0] != '\0' || archiver.library[0] != '\0'))
			say(teller, "take a new base backup for your WAL archive now");
		return true;
	}
	if (!ha_pgbackrest_parse_archive_push(archiver.command, &push))
	{
		say(teller, "check that pgBackRest's pg1-path is \"%s\"%s", local->data,
			leads ? ", and run pgbackrest stanza-upgrade now; until then, WAL stays in pg_wal" : "");
		return true;
	}
	if (!ha_pgbackrest_move_data_path(&push, former_data, local->data, false, teller, fault) ||
		(leads && !ha_pgbackrest_upgrade_stanza(&push, local->data, fault)))
		return false;
	if (leads)
		say(teller, "upgraded pgBackRest's stanza %s; it needs a full backup now, unless the backup server takes that",
			push.stanza);
	return true;
}
