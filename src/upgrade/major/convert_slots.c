/*
 * convert_slots.c: carries the logical slots that have sent everything over to the new version.
 *
 * pg_upgrade would fail at a slot that lags, and the change of timeline would remove the WAL of the slots that it
 * creates. So it does not see any, and they are created afterwards.
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "upgrade/major/convert_parts.h"
#include "common/files.h"
#include "pgtools/login.h"

#define SLOTS HA_WORK_OLD "/pg_replslot"
#define HIDDEN HA_WORK_OLD "/haops_hidden_slots"

#define SLOTS_SQL \
	"SET client_encoding = 'SQL_ASCII';" \
	" SELECT slot_name, database, plugin, two_phase, failover, 'f' FROM pg_replication_slots" \
	" WHERE slot_type = 'logical' ORDER BY 1"

#define CONNECTED_SQL \
	"SELECT ' ' || string_agg(slot_name, ' ') || ' ' FROM pg_replication_slots" \
	" WHERE slot_type = 'logical' AND active AND NOT temporary"
#define LAGGING_SQL \
	"SELECT string_agg(slot_name, ', ') FROM pg_replication_slots WHERE strpos($1, ' ' || slot_name || ' ') > 0" \
	" AND pg_current_wal_lsn() - confirmed_flush_lsn > 16 * 1024 * 1024"
#define CONSUMER_HINT "try again when that consumer keeps up; to do without its slot, stop the consumer first"

enum
{
	COLUMN_NAME,
	COLUMN_DATABASE,
	COLUMN_PLUGIN,
	COLUMN_TWO_PHASE,
	COLUMN_FAILOVER,
	COLUMN_CAUGHT_UP
};

/* The members' own slots are physical, so they are no reason to start the old server once more. */
static bool
has_users_slots(const HaLocal *local)
{
	DIR *slots = opendir(ha_work_path(local, SLOTS).text);
	bool found = false;

	if (slots == NULL)
		return false;
	for (const struct dirent *entry; !found && (entry = readdir(slots)) != NULL;)
		found = entry->d_name[0] != '.' && strncmp(entry->d_name, "pg_haops_", strlen("pg_haops_")) != 0 &&
			strcmp(entry->d_name, "pg_haops") != 0 && strcmp(entry->d_name, HA_LOGIN_BACKUP) != 0;
	closedir(slots);
	return found;
}

static bool
move_slot(const HaLocal *local, const char *from, const char *to, const char *slot, HaFault *fault)
{
	HaPath source = ha_path("%s/%s", ha_work_path(local, from).text, slot);
	HaPath folder = ha_work_path(local, to);

	return ha_files_make_directory(folder.text, 0700, fault) &&
		ha_files_rename(source.text, ha_path("%s/%s", folder.text, slot).text, fault) &&
		ha_files_sync_directory(folder.text, fault);
}

bool
ha_convert_await_consumers(const HaLocal *local, HaUs limit_us, HaPath *promised, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + limit_us;
	HaSocketLogin login;
	HaPath lagging;

	*promised = (HaPath){""};
	if (local->major < HA_WORK_SLOTS_SINCE)
		return true;
	if (!ha_work_superuser(local, &login, fault) ||
		!ha_pgconn_value(ha_work_socket_target(&login, NULL), HA_SQL(CONNECTED_SQL), promised->text, PATH_MAX, fault))
		return false;
	for (bool is_first = true; ha_pgconn_value(ha_work_socket_target(&login, NULL), HA_SQL(LAGGING_SQL, promised->text),
											   lagging.text, PATH_MAX, fault);
		 is_first = false)
	{
		if (lagging.text[0] == '\0')
			return true;
		if (is_first)
			ha_command_say("waiting for the consumers of these logical slots to catch up: %s", lagging.text);
		if (ha_clock_now().mono_us >= until_us || !ha_process_pause(HA_SECOND_US / 5))
			return ha_fault(fault, CONSUMER_HINT, "the consumers of these logical slots have not caught up: %s",
							lagging.text);
	}
	return false;
}

/* The loss of a promised slot stops the upgrade, and that of another one is a warning. */
static bool
lose(const HaWorkServers *servers, const char *name, const char *why, HaFault *fault)
{
	if (strstr(servers->promised_slots, ha_path(" %s ", name).text) != NULL)
		return ha_fault(fault, CONSUMER_HINT, "the logical slot \"%s\" would be lost, because %s", name, why);
	ha_command_say("the logical slot \"%s\" is not kept, because %s", name, why);
	return true;
}

static bool
ask_caught_up(const HaWorkServers *servers, PGresult *slots, int row, HaFault *fault)
{
	const char *name = ha_pgconn_text(slots, row, COLUMN_NAME);
	char answer[2] = "";

	/* The function raises an error for an invalidated slot, which is as good as "no". */
	(void) ha_pgconn_value(ha_work_socket_target(&servers->login, ha_pgconn_text(slots, row, COLUMN_DATABASE)),
						   HA_SQL("SELECT binary_upgrade_logical_slot_has_caught_up(slot_name) FROM"
								  " pg_replication_slots WHERE slot_name = $1 AND invalidation_reason IS NULL",
								  name),
						   answer, sizeof(answer), HA_FAULT_IGNORED);
	return (answer[0] == 't' && PQsetvalue(slots, row, COLUMN_CAUGHT_UP, answer, 1)) ||
		lose(servers, name, "its consumer has not received all changes", fault);
}

bool
ha_work_slots_hide(const HaWorkServers *servers, PGresult **kept, HaFault *fault)
{
	const HaLocal *local = servers->local;

	*kept = NULL;
	if (local->major < HA_WORK_SLOTS_SINCE || !has_users_slots(local))
		return true;
	if (!ha_work_server_start(servers, HA_WORK_OLD, fault))
		return false;
	*kept = ha_pgconn_query(ha_work_socket_target(&servers->login, NULL), HA_SQL(SLOTS_SQL), fault);
	if (*kept == NULL)
		return false;
	for (int row = 0; row < PQntuples(*kept); row++)
	{
		if (!ask_caught_up(servers, *kept, row, fault))
			return false;
	}
	if (!ha_work_server_stop(local, HA_WORK_OLD, fault))
		return false;
	for (int row = 0; row < PQntuples(*kept); row++)
	{
		if (!move_slot(local, SLOTS, HIDDEN, ha_pgconn_text(*kept, row, COLUMN_NAME), fault))
			return false;
	}
	return true;
}

bool
ha_work_slots_unhide(const HaLocal *local, HaFault *fault)
{
	DIR *hidden = opendir(ha_work_path(local, HIDDEN).text);
	bool ok = true;

	if (hidden == NULL)
		return true;
	for (const struct dirent *entry; ok && (entry = readdir(hidden)) != NULL;)
		ok = entry->d_name[0] == '.' || move_slot(local, HIDDEN, SLOTS, entry->d_name, fault);
	closedir(hidden);
	return ok;
}

static bool
create_slot(const HaWorkServers *servers, const PGresult *slots, int row, HaFault *fault)
{
	const char *name = ha_pgconn_text(slots, row, COLUMN_NAME);
	HaPath created = ha_work_path(servers->local, ha_path(HA_WORK_NEW "/pg_replslot/%s", name).text);
	HaFault why;

	if (!ha_pgconn_value(ha_work_socket_target(&servers->login, ha_pgconn_text(slots, row, COLUMN_DATABASE)),
						 HA_SQL("SELECT FROM pg_create_logical_replication_slot($1, $2, false, $3, $4)", name,
								ha_pgconn_text(slots, row, COLUMN_PLUGIN), ha_pgconn_text(slots, row, COLUMN_TWO_PHASE),
								ha_pgconn_text(slots, row, COLUMN_FAILOVER)),
						 NULL, 0, &why))
		return lose(servers, name, ha_path("it could not be created: %s", why.text).text, fault);
	if (ha_work_has(servers->local, ha_path(HIDDEN "/%s/" HA_LOCAL_OWN_SLOT, name).text))
		(void) ha_files_write_line(created.text, HA_LOCAL_OWN_SLOT, "", HA_FILE_WARN);
	return true;
}

bool
ha_work_slots_create(const HaWorkServers *servers, const PGresult *kept, HaFault *fault)
{
	for (int row = 0; row < PQntuples(kept); row++)
	{
		if (ha_pgconn_is_true(kept, row, COLUMN_CAUGHT_UP) && !create_slot(servers, kept, row, fault))
			return false;
	}
	return true;
}
