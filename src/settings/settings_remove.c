/*
 * settings_remove.c: of settings.h, the way back to plain PostgreSQL.
 */
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/path.h"
#include "pgtools/certificate.h"
#include "settings/settings.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "pgtools/login.h"
#include "pgtools/pure/auth_rules.h"
#include "pgtools/pure/ledger.h"
#include "status/command_output.h"

#define CONF_BYTES_MAX ((size_t) 4 * 1024 * 1024)
#define LIBRARIES "shared_preload_libraries"
#define TRIAL_FILE "postgresql.conf.plain"
#define KEPT_MARK "# kept by pg_haops uninstall"

/* This is the new postgresql.conf. PostgreSQL says what it means by reading it as TRIAL_FILE. */
typedef struct Plain
{
	const HaLocal *local;
	bool was_member; /* A copy of a member has no state directory. */
	char libraries[HA_PGDATA_VALUE_SIZE];
	char *text;
	size_t size;
	char kept[1024]; /* These are the names of the lines that we leave. */
	HaFault *fault;
} Plain;

static bool
other_libraries(const HaLocal *local, char others[HA_PGDATA_VALUE_SIZE], HaFault *fault)
{
	char value[HA_PGDATA_VALUE_SIZE];
	char *rest = value;

	others[0] = '\0';
	if (!ha_pgdata_setting(local->programs, local->config, LIBRARIES, value, fault))
		return false;
	for (const char *item; (item = strsep(&rest, ",")) != NULL;)
	{
		item += others[0] == '\0' ? strspn(item, " ") : 0;
		if (strstr(item, "pg_haops") == NULL)
			snprintf(others + strlen(others), HA_PGDATA_VALUE_SIZE - strlen(others), "%s%s",
					 others[0] != '\0' ? "," : "", item);
	}
	return true;
}

static bool
includes(HaSpan line, const char *ending)
{
	return ha_conf_is(ha_conf_name(line), "include_if_exists") &&
		memmem(line.at, (size_t) line.length, ending, strlen(ending)) != NULL;
}

static bool
is_ours(HaSpan line)
{
	HaSpan name = ha_conf_name(line);
	bool names_us = memmem(line.at, (size_t) line.length, "pg_haops", strlen("pg_haops")) != NULL;

	return strncmp(line.at, "# ---- pg_haops: ", 17) == 0 || strncmp(name.at, "pg_haops.", 9) == 0 ||
		(names_us && (ha_conf_is(name, LIBRARIES) || ha_conf_is(name, "archive_library"))) ||
		includes(line, "/" HA_LOCAL_SERVER_CONF "'") || includes(line, HA_LEDGER_FILE "'");
}

static HaPath
plain_value(const Plain *plain, const char *name)
{
	char value[HA_PGDATA_VALUE_SIZE];

	(void) ha_pgdata_setting_in(plain->local->programs, plain->local->config, TRIAL_FILE, name, value,
								HA_FAULT_IGNORED);
	return ha_path("%s", value);
}

static bool
has_value(const HaLocal *local, const char *name, const char *wanted)
{
	char value[HA_PGDATA_VALUE_SIZE];

	return ha_pgdata_setting(local->programs, local->config, name, value, HA_FAULT_IGNORED) &&
		strcmp(value, wanted) == 0;
}

/* Each line that we leave says so, because it overrides the DBA's own. */
static void
keep_line(Plain *plain, HaSpan line)
{
	size_t used = strlen(plain->text);
	size_t named = strlen(plain->kept);

	snprintf(plain->text + used, plain->size - used, "%.*s " KEPT_MARK "\n", line.length, line.at);
	snprintf(plain->kept + named, sizeof(plain->kept) - named, "%s%.*s", named > 0 ? ", " : "",
			 ha_conf_name(line).length, line.at);
}

static bool
keep_value(Plain *plain, const char *name, const char *value)
{
	char line[2 * HA_PGDATA_VALUE_SIZE + 128] = "";

	if (!ha_conffile_add(line, sizeof(line), name, value))
		return ha_fault(plain->fault, NULL, "the value of %s is too long, or contains a line break", name);
	keep_line(plain, (HaSpan){line, (int) strlen(line) - 1});
	return true;
}

/* Is there a rule of that type, and with `remote` one for another machine? A rule of the members does not count. */
static bool
has_rule(const HaLocal *local, const char *type, bool remote)
{
	char *text = ha_settings_read(local->config, "pg_hba.conf");
	const char *rest = text != NULL ? text : "";
	bool found = false;

	for (HaSpan line; !found && ha_conf_next(&rest, &line);)
	{
		HaPath rule = ha_path("%.*s", line.length, line.at);
		const char *first = rule.text + strspn(rule.text, " \t");

		found = strncmp(first, "include", strlen("include")) == 0 ||
			(strncmp(first, type, strlen(type)) == 0 && !ha_auth_rules_names_member(line) &&
			 (!remote ||
			  (strstr(first, "127.0.0.1") == NULL && strstr(first, "::1/") == NULL &&
			   strstr(first, "localhost") == NULL)));
	}
	free(text);
	return found;
}

/* A line with another value than create or join would have chosen is one of --set. */
static bool
was_for_member(const Plain *plain, HaSpan line)
{
	static const char *const lines[] = {"wal_level = replica", "hot_standby = on", "wal_log_hints = on",
										("max_slot_wal_keep_size = " HA_SETTINGS_FIXED_SLOT_KEEP)};
	static const char *const own_again[] = {"cluster_name", "primary_conninfo", "synchronous_standby_names", NULL};
	HaSpan name = ha_conf_name(line);
	long number = strtol(ha_conf_value(line).at, NULL, 10);

	for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
	{
		if (ha_conf_equals(line, lines[i]))
			return true;
	}
	if (ha_conf_is(name, "max_wal_senders") || ha_conf_is(name, "max_replication_slots"))
		return number == HA_SETTINGS_SENDERS_MIN;
	if (ha_conf_is(name, "max_worker_processes"))
		return number == HA_SETTINGS_WORKERS_MIN ||
			number == strtol(plain_value(plain, "max_worker_processes").text, NULL, 10) + HA_SETTINGS_WORKERS_ADDED;
	if (ha_conf_is(name, "wal_keep_size"))
		return number == HA_SETTINGS_KEEP_MB_MIN;
	if (ha_conf_is(name, "listen_addresses"))
		return !has_rule(plain->local, "host", true);
	if (ha_conf_is(name, "ssl") || ha_conf_is(name, "ssl_cert_file") || ha_conf_is(name, "ssl_key_file"))
		return has_value(plain->local, "ssl_key_file", HA_CERTIFICATE_KEY) && !has_rule(plain->local, "hostssl", false);

	/* A copy must not fall back to the upstream or the standbys of the server that it was taken from. */
	return plain->was_member && ha_conf_is_one_of(name, own_again);
}

static bool
is_needed(const Plain *plain, HaSpan line)
{
	HaPath name = ha_path("%.*s", ha_conf_name(line).length, line.at);
	HaPath value;

	if (name.text[0] == '\0' || was_for_member(plain, line))
		return false;
	value = plain_value(plain, name.text);
	return strcmp(ha_path("%.*s", ha_conf_value(line).length, ha_conf_value(line).at).text, value.text) != 0 &&
		!has_value(plain->local, name.text, value.text);
}

/* The cluster's settings stay, in the place where they were included; but see keep_secrets(). */
static bool
make_plain(Plain *plain, const char *text, const char *ledger, bool with_block)
{
	bool in_block = false;

	plain->text[0] = plain->kept[0] = '\0';
	for (HaSpan line; ha_conf_next(&text, &line);)
	{
		size_t used = strlen(plain->text);

		in_block |= strncmp(line.at, HA_CONF_MARK_BEGIN, strlen(HA_CONF_MARK_BEGIN)) == 0;
		in_block &= strncmp(line.at, HA_CONF_MARK_END, strlen(HA_CONF_MARK_END)) != 0;
		if (!in_block && !is_ours(line))
			snprintf(plain->text + used, plain->size - used, "%.*s\n", line.length, line.at);
		else if (!in_block && ha_conf_is(ha_conf_name(line), LIBRARIES))
			(void) ha_conffile_add(plain->text, plain->size, LIBRARIES, plain->libraries);
		else if (with_block && !is_ours(line) && is_needed(plain, line))
			keep_line(plain, line);
		for (HaSpan setting; includes(line, HA_LEDGER_FILE "'") && ha_ledger_next_setting(&ledger, &setting);)
		{
			if (!ha_conf_may_be_secret(setting) && !is_ours(setting))
				keep_line(plain, setting);
		}
	}
	return ha_files_write(ha_path("%s/" TRIAL_FILE, plain->local->config).text, plain->text, strlen(plain->text), 0600,
						  plain->fault);
}

/* The DBA's own line counts if it has every library that was loaded, but for those that he has taken out of it. */
static bool
keep_libraries(Plain *plain)
{
	HaPath own = plain_value(plain, LIBRARIES);
	HaPath list = ha_path("%s", plain->libraries);
	bool suffices = strstr(own.text, "pg_haops") == NULL;
	char *seen = ha_settings_read(plain->local->state, HA_LOCAL_OWN_LIBRARIES);

	for (char *rest = list.text, *item; (item = strsep(&rest, ", ")) != NULL;)
		suffices &= strstr(own.text, item) != NULL || (seen != NULL && strstr(seen, item) != NULL);
	free(seen);
	return suffices || keep_value(plain, LIBRARIES, plain->libraries);
}

/* A standby gets the upstream back that ALTER SYSTEM or pg_basebackup had set. */
static bool
restore_upstream(const Plain *plain, const char *altered, HaFault *fault)
{
	const HaLocal *local = plain->local;
	char *text = ha_settings_read(local->config, HA_LOCAL_PRIVATE);
	char *line = text != NULL ? strstr(text, HA_SETTINGS_UPSTREAM) : NULL;
	bool ok = line == NULL || !plain->was_member ||
		!ha_files_exists(ha_path("%s/" HA_PGDATA_SIGNAL_STANDBY, local->data).text) ||
		ha_conffile_keep_line(altered, strsep(&line, "\n") + strlen(HA_SETTINGS_UPSTREAM), fault);

	free(text);
	return ok;
}

/* Everybody may read postgresql.conf. So these go where ALTER SYSTEM writes, unless that, or a line of
 * `conf` after the cluster's, has overridden them. */
static bool
keep_secrets(const char *ledger, const char *conf, const char *altered, HaFault *fault)
{
	const char *later = strstr(conf, HA_LEDGER_FILE "'");
	char *text = ha_files_read(altered, CONF_BYTES_MAX, NULL);
	bool ok = true;

	for (HaSpan line; ok && ha_ledger_next_setting(&ledger, &line);)
	{
		if (ha_conf_may_be_secret(line) && !is_ours(line) &&
			(later == NULL || ha_conf_find(later, ha_conf_name(line)).length == 0) &&
			ha_conf_find(text != NULL ? text : "", ha_conf_name(line)).length == 0)
			ok = ha_conffile_keep_line(altered, ha_path("%.*s", line.length, line.at).text, fault);
	}
	free(text);
	return ok;
}

static bool
add_at_least(Plain *plain, const char *name, long least)
{
	HaPath value = plain_value(plain, name);

	return value.text[0] == '\0' || strtol(value.text, NULL, 10) >= least ||
		(ha_conffile_unset(ha_path("%s/postgresql.auto.conf", plain->local->data).text, (const char *[]){name, NULL},
						   &(int){0}, plain->fault) &&
		 keep_value(plain, name, ha_path("%ld", least).text));
}

static long
count_files(const HaLocal *local, const char *folder)
{
	glob_t found = {0};
	long count = ha_files_glob(local->data, ha_path("%s/*", folder).text, 0, &found) == 0 ? (long) found.gl_pathc : 0;

	globfree(&found);
	return count;
}

/* What the library has held (replication/server/demands.h): without that the server would not start. */
static bool
add_demands(Plain *plain)
{
	const HaLocal *local = plain->local;
	HaControl control;
	bool known = ha_pgdata_control(local->programs, local->data, &control, HA_FAULT_IGNORED);
	bool standby = known && ha_files_exists(ha_path("%s/" HA_PGDATA_SIGNAL_STANDBY, local->data).text);

	if (standby &&
		!(add_at_least(plain, "max_connections", control.max_connections) &&
		  add_at_least(plain, "max_worker_processes", control.max_workers) &&
		  add_at_least(plain, "max_wal_senders", control.max_senders) &&
		  add_at_least(plain, "max_locks_per_transaction", control.max_locks)))
		return false;
	return add_at_least(plain, "max_replication_slots", count_files(local, "pg_replslot")) &&
		add_at_least(plain, "max_prepared_transactions",
					 standby ? control.max_prepared : count_files(local, "pg_twophase")) &&
		(!known || !control.logical || strcmp(plain_value(plain, "wal_level").text, "logical") == 0 ||
		 keep_value(plain, "wal_level", "logical")) &&
		((!standby && count_files(local, "pg_replslot") == 0) ||
		 strcmp(plain_value(plain, "wal_level").text, "minimal") != 0 || keep_value(plain, "wal_level", "replica"));
}

/* Archiving goes on, by PostgreSQL itself. The command may hold a password: see keep_secrets(). */
static bool
keep_archiving(Plain *plain, const char *altered, HaFault *fault)
{
	const HaLocal *local = plain->local;
	char command[HA_PGDATA_VALUE_SIZE];
	char line[2 * HA_PGDATA_VALUE_SIZE + 32] = "";

	if (!ha_local_setting_if_known(local, "pg_haops.archive_command", command, fault) ||
		!keep_value(plain, "archive_library", ""))
		return false;
	if (!ha_conffile_add(line, sizeof(line), "archive_command", command))
		return ha_fault(fault, NULL, "the value of %s is too long, or contains a line break", "archive_command");
	line[strlen(line) - 1] = '\0';
	return command[0] == '\0' || ha_conffile_keep_line(altered, line, fault);
}

/* A standby, or a server that has crashed, can't drop the members' roles, and their passwords stay valid there. */
static bool
close_hba(const HaLocal *local, HaFault *fault)
{
	HaPath path = ha_path("%s/pg_hba.conf", local->config);
	bool standby = ha_files_exists(ha_path("%s/" HA_PGDATA_SIGNAL_STANDBY, local->data).text);
	HaControl control;

	return ha_pgdata_control(local->programs, local->data, &control, fault) &&
		ha_conffile_set_block(path.text, standby || control.state != HA_CONTROL_SHUT_DOWN ? HA_SETTINGS_REJECTS : "",
							  HA_CONF_TOP, fault);
}

/* The rules stay in force with their marks too, so a failure here does not stop the removal. */
static void
keep_shared_rules(const HaLocal *local)
{
	for (HaAuthFileKind kind = 0; kind < HA_AUTH_FILE_KINDS; kind++)
	{
		char *text = ha_settings_read(local->config, ha_auth_rules_name(kind));

		if (text != NULL && ha_auth_rules_has_marks(text))
		{
			ha_auth_rules_remove_marks(text);
			(void) ha_files_edit(ha_path("%s/%s", local->config, ha_auth_rules_name(kind)).text, text, strlen(text),
								 HA_FILE_WARN);
		}
		free(text);
	}
}

/* A member has ignored them. A copy obeys them: it may be a restore that is under way. */
static bool
drop_targets(const HaLocal *local, HaFault *fault)
{
	static const char *const targets[] = {"recovery_target",	  "recovery_target_action",
										  "recovery_target_lsn",  "recovery_target_name",
										  "recovery_target_time", "recovery_target_xid",
										  "promote_trigger_file", NULL};
	int count;

	return !ha_local_is_member(local) || !ha_files_exists(ha_path("%s/" HA_STORE_FILE, local->state).text) ||
		ha_files_exists(ha_path("%s/recovery.signal", local->data).text) ||
		(ha_conffile_unset(ha_path("%s/postgresql.conf", local->config).text, targets, &count, fault) &&
		 ha_conffile_unset(ha_path("%s/postgresql.auto.conf", local->data).text, targets, &count, fault));
}

/* Without the library, ALTER SYSTEM RESET does not know these names any more (15 and 16), and everybody may SHOW them.
 */
static bool
drop_altered(const char *path, HaFault *fault)
{
	char *text = ha_files_read(path, CONF_BYTES_MAX, NULL);
	const char *rest = text != NULL ? text : "";
	bool ok = true;
	int count;

	for (HaSpan line; ok && ha_conf_next(&rest, &line);)
	{
		HaPath name = ha_path("%.*s", ha_conf_name(line).length, ha_conf_name(line).at);

		if (strncmp(name.text, "pg_haops.", 9) == 0 && !ha_conf_equals(line, "pg_haops.monitor = off"))
			ok = ha_conffile_unset(path, (const char *[]){name.text, NULL}, &count, fault);
	}
	free(text);
	return ok;
}

/* The copy in the state directory is empty unless the settings have secrets (server/sealed.h). */
static char *
read_ledger(const HaLocal *local)
{
	char *opened = ha_files_read(ha_path("%s/" HA_LEDGER_FILE, local->state).text, HA_LEDGER_SIZE, NULL);

	if (opened != NULL && opened[0] != '\0')
		return opened;
	free(opened);
	return ha_files_read(ha_path("%s/" HA_LEDGER_FILE, local->data).text, HA_LEDGER_SIZE, NULL);
}

/* The first pass shows what the DBA's files say without the block, and the second keeps what is needed of it. */
static bool
write_plain(Plain *plain, const char *altered, bool archives, HaFault *fault)
{
	const HaLocal *local = plain->local;
	HaPath path = ha_path("%s/postgresql.conf", local->config);
	char *read = read_ledger(local);
	const char *ledger = read != NULL ? read : "";
	char *text = ha_files_read(path.text, CONF_BYTES_MAX, &plain->size);
	bool ok;

	if (text == NULL)
	{
		ha_file_fault(fault, HA_FILE_READ, path.text);
		free(read);
		return false;
	}
	plain->fault = fault;
	plain->size = 2 * plain->size + 16 * sizeof(plain->libraries) + 4 * HA_LEDGER_SIZE;
	plain->text = calloc(plain->size, 1);
	if (plain->text == NULL)
		ha_fault(fault, NULL, "out of memory");
	ok = plain->text != NULL && make_plain(plain, text, ledger, false) && make_plain(plain, text, ledger, true) &&
		keep_secrets(ledger, text, altered, fault) && keep_libraries(plain) && add_demands(plain) &&
		(!archives || keep_archiving(plain, altered, fault)) &&
		(plain->was_member || plain_value(plain, "synchronous_standby_names").text[0] == '\0' ||
		 keep_value(plain, "synchronous_standby_names", "")) &&
		restore_upstream(plain, altered, fault) && ha_files_edit(path.text, plain->text, strlen(plain->text), fault);
	(void) ha_files_remove(local->config, TRIAL_FILE, HA_FILE_WARN);
	free(read);
	free(text);
	free(plain->text);
	return ok;
}

bool
ha_settings_remove(const HaLocal *local, HaFault *fault)
{
	static const char *const libraries[] = {LIBRARIES, NULL};
	static const char *const archiving[] = {"archive_library", NULL};
	HaPath altered = ha_path("%s/postgresql.auto.conf", local->data);
	bool archives = has_value(local, "archive_library", "pg_haops");
	Plain plain = {local, .was_member = ha_local_is_member(local) && ha_files_exists(local->state)};
	int count;

	/* The logins first: without the library nothing else keeps the members' roles out. */
	if (!other_libraries(local, plain.libraries, fault) || !close_hba(local, fault))
		return false;
	keep_shared_rules(local);
	if (!write_plain(&plain, altered.text, archives, fault))
		return false;
	(void) ha_files_remove(local->data, HA_LEDGER_FILE, HA_FILE_WARN);
	ha_files_discard(
		ha_path("%s/" HA_LEDGER_PAGE_FILE, local->data).text); /* Its logins may have been removed since. */
	if (plain.kept[0] != '\0')
		ha_command_say(
			"your own settings count again, except for these, which postgresql.conf keeps in marked lines: %s",
			plain.kept);
	if (!has_value(local, "synchronous_standby_names", ""))
		ha_command_say(
			"your synchronous_standby_names counts again, so commits on this server will wait for such a standby");
	return drop_targets(local, fault) && ha_conffile_unset(altered.text, libraries, &count, fault) &&
		(!archives || ha_conffile_unset(altered.text, archiving, &count, fault)) && drop_altered(altered.text, fault) &&
		drop_altered(ha_path("%s/" HA_LOCAL_PRIVATE, local->config).text, fault);
}
