/*
 * local.c: what doctor looks at on this machine; see findings.h.
 */
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "doctor/findings.h"
#include "common/path.h"
#include "rejoin/aside.h"
#include "rejoin/marker.h"
#include "settings/settings.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "pgtools/systemd_unit.h"
#include "pgtools/login.h"
#include "pgtools/pure/conf.h"
#include "common/pure/text.h"
#include "status/pure/event_decode.h"

#define SPACE_WARN_BYTES ((uint64_t) 4 * 1024 * 1024 * 1024)

/* ---- Files ---- */

/* The line that a rejoin left in the state directory, to be freed; NULL = none. */
static char *
read_line(const HaReach *reach, const char *name)
{
	char path[PATH_MAX];
	char *text = ha_files_path(path, reach->local.state, name) ? ha_files_read(path, 4096, NULL) : NULL;

	if (text == NULL)
		return NULL;
	text[strcspn(text, "\n")] = '\0';
	ha_text_clean(text);
	return text;
}

static void
check_files(const HaReach *reach, HaFindings *findings)
{
	char *text;
	HaMarker marker;
	bool marked;
	HaFault fault = {.text = ""};

	ha_findings_add(findings, HA_FINDING_GOOD, NULL, "the state file and key of this member are readable");
	if (ha_config_member(&reach->hard.config, reach->hard.id) == NULL)
		ha_findings_add(findings, HA_FINDING_BAD, "add this member again with pg_haops join --adopt",
						"this member is not in the cluster configuration, and does not take part in the cluster");
	if (!ha_marker_read(reach->local.state, &marker, &marked, &fault))
		ha_findings_add_fault(findings, HA_FINDING_BAD, &fault);
	text = read_line(reach, HA_LOCAL_NEEDS_CLONE);
	if (marked && text == NULL && fault.text[0] == '\0' && !ha_store_busy(reach->local.state))
		ha_findings_add(findings, HA_FINDING_BAD, "run pg_haops rejoin, or start the server, to finish it",
						"a rewind or clone of this data directory was interrupted");
	if (text != NULL)
		ha_findings_add(findings, HA_FINDING_BAD, "stop the server and run pg_haops rejoin --clone",
						"this member needs a clone: %.300s", text);
	free(text);
	text = read_line(reach, HA_LOCAL_REJOIN_FAILED);
	if (text != NULL)
	{
		/* The line has a count and the stored form of an event, which keeps the wording of an older release. */
		HaEventRecord event = ha_event_from_text(HA_EVENT_KIND_SERVER, HA_SEVERITY_WARNING,
												 text + strspn(text, "0123456789 "));

		ha_findings_add(findings, HA_FINDING_BAD,
						"fix the cause and restart the server to retry immediately, or stop the server and run "
						"pg_haops rejoin --clone",
						"%s", ha_event_message(&event, ha_command_language).text);
	}
	free(text);
}

/* When too little is left for a promotion, the member says so itself. */
static void
check_space(const char *path, const char *what, HaFindings *findings)
{
	uint64_t bytes;

	errno = 0;
	bytes = ha_files_space(path);
	if (bytes == 0 && errno != 0)
		ha_findings_add(findings, HA_FINDING_WARN, NULL, "could not determine the free space for %s: %s", what,
						strerror(errno));
	else if (bytes < SPACE_WARN_BYTES)
		ha_findings_add(findings, HA_FINDING_WARN,
						"free some disk space: a full disk stops PostgreSQL, and a rewind needs space to save the "
						"discarded WAL",
						"%llu MB are free for %s", (unsigned long long) (bytes >> 20), what);
	else
		ha_findings_add(findings, HA_FINDING_GOOD, NULL, "%llu MB are free for %s", (unsigned long long) (bytes >> 20),
						what);
}

/* ---- Settings ---- */

static bool
value_of(const HaReach *reach, const char *name, char value[HA_PGDATA_VALUE_SIZE], HaFindings *findings)
{
	HaFault fault = {.text = ""};

	if (ha_pgdata_setting(reach->local.programs, reach->local.config, name, value, &fault))
		return true;
	ha_findings_add_fault(findings, HA_FINDING_BAD, &fault);
	return false;
}

/* Of a server that runs, the command line counts more than the files. */
static bool
check_command_line(const HaReach *reach, HaFindings *findings)
{
	static const char *const names[] = {"shared_preload_libraries", "synchronous_standby_names"};
	char lines[4096];
	pid_t pid;

	ha_settings_of_last_start(&reach->local, lines, sizeof(lines));
	for (int i = 0; i < 2 && ha_pgdata_in_use(reach->local.data, &pid); i++)
	{
		HaSpan line = ha_conf_find(lines, (HaSpan){names[i], (int) strlen(names[i])});

		if (line.length == 0 || (i == 0 && memmem(line.at, (size_t) line.length, "pg_haops", 8) != NULL))
			continue;
		ha_findings_add(findings, HA_FINDING_BAD,
						"start the server without that option, and keep your settings in postgresql.conf",
						"the server's command line overrides %s, which pg_haops manages", names[i]);
		return false;
	}
	return true;
}

static bool
check_library(const HaReach *reach, HaFindings *findings)
{
	char value[HA_PGDATA_VALUE_SIZE];

	if (!check_command_line(reach, findings) || !value_of(reach, "shared_preload_libraries", value, findings))
		return false;
	if (strstr(value, "pg_haops") != NULL)
		ha_findings_add(findings, HA_FINDING_GOOD, NULL, "pg_haops is in shared_preload_libraries");
	else
		ha_findings_add(findings, HA_FINDING_BAD,
						"add pg_haops to the last line of postgresql.conf that sets shared_preload_libraries, and "
						"restart",
						"pg_haops is not in shared_preload_libraries, so fencing and failover do not work");
	return true;
}

static void
check_rewindable(const HaReach *reach, HaFindings *findings)
{
	HaControl control;
	HaFault fault = {.text = ""};

	if (!ha_pgdata_control(reach->local.programs, reach->local.data, &control, &fault))
		ha_findings_add_fault(findings, HA_FINDING_BAD, &fault);
	else if (control.checksums || control.wal_log_hints)
		ha_findings_add(findings, HA_FINDING_GOOD, NULL, "this member can be rewound: %s",
						control.checksums ? "data checksums are on" : "wal_log_hints is on");
	else
		ha_findings_add(findings, HA_FINDING_WARN, "set wal_log_hints = on, and restart",
						"data checksums and wal_log_hints are both off, so this member must be cloned if its WAL "
						"diverges");
}

static void
check_numbers(const HaReach *reach, HaFindings *findings)
{
	static const char *const names[] = {"max_wal_senders", "max_replication_slots", NULL};
	long members = ha_set_count(ha_config_data(&reach->hard.config));

	for (int i = 0; names[i] != NULL; i++)
	{
		HaFault fault = {.text = ""};
		char remedy[128];
		long value;

		snprintf(remedy, sizeof(remedy), "set %s = 20 and restart", names[i]);
		if (!ha_pgdata_setting_number(reach->local.programs, reach->local.config, names[i], &value, &fault))
			ha_findings_add_fault(findings, HA_FINDING_BAD, &fault);
		else if (value < 2 * members)
			ha_findings_add(findings, HA_FINDING_WARN, remedy, "%s is %ld: it should be twice the number of data nodes",
							names[i], value);
	}
}

/* A primary that is deposed without noticing archives on, if another library is the module (R39). */
static void
check_archiving(const HaReach *reach, HaFindings *findings)
{
	char mode[HA_PGDATA_VALUE_SIZE];
	char library[HA_PGDATA_VALUE_SIZE];
	char command[HA_PGDATA_VALUE_SIZE];

	if (!value_of(reach, "archive_mode", mode, findings) || strcmp(mode, "off") == 0 ||
		!value_of(reach, "archive_library", library, findings))
		return;
	if (library[0] == '\0')
		return;
	if (strcmp(library, "pg_haops") != 0)
		ha_findings_add(findings, HA_FINDING_WARN, "use archive_command instead of archive_library, if you can",
						"archive_library does not check the lease, so a former leader could still archive WAL");
	else if (!ha_pgdata_setting(reach->local.programs, reach->local.config, "pg_haops.archive_command", command,
								HA_FAULT_IGNORED) ||
			 command[0] == '\0')
		ha_findings_add(findings, HA_FINDING_WARN, "set pg_haops.archive_command, or archive_mode = off",
						"no archive command is set, so WAL accumulates in pg_wal");
}

static void
check_settings(const HaReach *reach, HaFindings *findings)
{
	const HaMember *self = ha_config_member(&reach->hard.config, reach->hard.id);
	char value[HA_PGDATA_VALUE_SIZE];
	HaFault fault = {.text = ""};
	long port;

	if (!check_library(reach, findings))
		return;
	if (ha_settings_check_auto_conf(&reach->local, &fault) &&
		ha_settings_check(&reach->local, self == NULL || self->priority > 0, &fault) &&
		(!ha_login_uses_tls(&reach->contact.key) || ha_settings_check_tls(&reach->local, &fault)))
		ha_findings_add(findings, HA_FINDING_GOOD, NULL,
						self == NULL || self->priority > 0 ? "the settings allow this member to become the leader" :
															 "the settings meet the requirements for a member");
	else if (ha_settings_check_sockets(&reach->local, HA_FAULT_IGNORED))
		ha_findings_add_fault(findings, HA_FINDING_WARN, &fault); /* what it prevents, the member tells itself */
	if (!ha_settings_check_sockets(&reach->local, &fault))
		ha_findings_add_fault(findings, HA_FINDING_BAD, &fault);
	if (value_of(reach, "wal_level", value, findings) && strcmp(value, "minimal") == 0)
		ha_findings_add(findings, HA_FINDING_BAD, "set wal_level = replica and restart", "wal_level is minimal");
	if (value_of(reach, "hot_standby", value, findings) && strcmp(value, "on") != 0)
		ha_findings_add(findings, HA_FINDING_BAD, "set hot_standby = on and restart", "hot_standby is off");
	if (value_of(reach, "max_slot_wal_keep_size", value, findings) && strcmp(value, "-1") == 0)
		ha_findings_add(findings, HA_FINDING_WARN, "remove the setting, so that it follows the room on the WAL disk",
						"max_slot_wal_keep_size is unlimited: while a member is down, WAL can fill the disk");
	if (self != NULL && ha_pgdata_setting_number(reach->local.programs, reach->local.config, "port", &port, &fault) &&
		port != self->sql_port)
		ha_findings_add(findings, HA_FINDING_BAD, "set port to the value in the cluster's configuration",
						"port is %ld, but the cluster configuration has %u for this member", port, self->sql_port);
	if (!ha_login_uses_tls(&reach->contact.key))
		ha_findings_add(findings, HA_FINDING_GOOD, NULL, "replication is not encrypted, as chosen by create --no-tls");
	check_archiving(reach, findings);
	check_numbers(reach, findings);
	check_rewindable(reach, findings);
}

/* ---- Who starts it again ---- */

static void
check_supervisor(const HaReach *reach, HaFindings *findings)
{
	static const char remedy[] = "add Restart=on-failure to the unit with systemctl edit";
	HaPostmaster postmaster;
	HaSystemdUnit unit;
	char way_out[64];
	pid_t left;

	ha_pgdata_postmaster(reach->local.data, &postmaster);
	if (!postmaster.alive && ha_pgdata_in_use(reach->local.data, &left))
	{
		snprintf(way_out, sizeof(way_out), "terminate the process (kill %d), and start the server", (int) left);
		ha_findings_add(findings, HA_FINDING_BAD, way_out,
						"process %d is left from this member's stopped server, and prevents its start", (int) left);
	}
	else if (!postmaster.alive)
		ha_findings_add(findings, HA_FINDING_BAD,
						"start the server; if it stopped unexpectedly or does not start, see its log",
						"the server of this member is not running");
	else if (!ha_systemd_unit_find(postmaster.pid, &unit))
		ha_findings_add(findings, HA_FINDING_WARN,
						"install a unit with pg_haops service, or set a restart policy for the container",
						"no service manager restarts this server after a crash");
	else if (ha_systemd_unit_prevents_rejoin(&unit))
		ha_findings_add(findings, HA_FINDING_BAD, remedy,
						"%s would not restart the server after a switchover or failover", unit.name);
	else if (strcmp(unit.restart, "no") == 0)
		ha_findings_add(findings, HA_FINDING_WARN, remedy, "%s does not restart the server after a crash", unit.name);
	else
		ha_findings_add(findings, HA_FINDING_GOOD, NULL, "%s restarts the server: Restart=%s", unit.name, unit.restart);
}

/* Such as root's copy of a configuration file, or lost+found. The folders of databases are PostgreSQL's alone. */
static void
check_readable(const HaReach *reach, HaFindings *findings)
{
	static const char *const below[] = {"*", "pg_wal/*", "pg_tblspc/*/*"};

	for (size_t i = 0; i < sizeof(below) / sizeof(below[0]); i++)
	{
		glob_t found;

		if (ha_files_glob(reach->local.data, below[i], 0, &found) != 0)
			continue;
		for (size_t k = 0; k < found.gl_pathc; k++)
		{
			if (access(found.gl_pathv[k], R_OK) != 0 && errno == EACCES)
				ha_findings_add(findings, HA_FINDING_BAD, "remove the file, or make the server's user its owner",
								"\"%s\" is not readable, so pg_rewind would fail with this member as its source",
								found.gl_pathv[k]);
		}
		globfree(&found);
	}
}

void
ha_doctor_local(HaReach *reach, HaFindings *findings)
{
	HaFault fault = {.text = ""};

	check_files(reach, findings);
	if (reach->local.data[0] == '\0')
		return; /* a witness */
	if (!ha_local_open(&reach->local, &reach->places, &fault))
	{
		ha_findings_add_fault(findings, HA_FINDING_BAD, &fault);
		return;
	}
	check_settings(reach, findings);
	check_readable(reach, findings);
	if (!ha_aside_possible(reach->local.data, &fault))
	{
		ha_fault_prefix(&fault, "a rewind or clone of this member would fail: ");
		ha_findings_add_fault(findings, HA_FINDING_BAD, &fault);
	}
	check_space(reach->local.data, "the data directory", findings);
	if (ha_files_is_apart(ha_path("%s/pg_wal", reach->local.data).text))
		check_space(ha_path("%s/pg_wal", reach->local.data).text, "pg_wal", findings);
	check_supervisor(reach, findings);
}
