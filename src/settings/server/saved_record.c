/*
 * saved_record.c: see saved_record.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/saved_record.h"

#include <glob.h>
#include <pwd.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/files.h"
#include "fence/server/gate.h"
#include "fence/server/shmem.h"
#include "pgtools/pure/saved_config.h"
#include "runtime/server/guc.h"
#include "runtime/server/shmem.h"
#include "settings/server/configuration.h"
#include "settings/server/protection.h"
#include "settings/server/shown.h"
#include "utils/builtins.h"
#include "status/pure/members.h"
#include "pgtools/pure/secret.h"

#define LOCALES_FILE "locales"
#define LIST_BYTES_MAX 3000

/* A file can be edited without a reload, as for a setting that needs a restart. */
#define READ_EVERY_US (30 * HA_SECOND_US)

/* An earlier line for the same name must not count in the place of a secret. */
static void
add_settings(StringInfo text, const char *settings)
{
	for (HaSpan line; ha_conf_next(&settings, &line);)
	{
		if (!ha_secret_is_in_setting(line) && !ha_secret_is_in_setting(ha_conf_find(settings, ha_conf_name(line))))
			appendStringInfo(text, "%.*s\n", line.length, line.at);
	}
}

/* A rule with a known password would let strangers in, and without the rule a later one would apply. So it rejects. */
static void
add_without_passwords(StringInfo text, const char *rules)
{
	for (;;)
	{
		HaRuleSecret secret = ha_secret_find_in_rules((HaSpan){rules, (int) strlen(rules)});

		if (secret.value.at == NULL)
			break;
		if (secret.method != NULL)
		{
			appendStringInfo(text, "%.*sreject # ", (int) (secret.method - rules), rules);
			rules = secret.method;
		}
		appendStringInfo(text, "%.*s" HA_SECRET_NOT_KEPT, (int) (secret.value.at - rules), rules);
		rules = secret.value.at + secret.value.length;
	}
	appendStringInfoString(text, rules);
}

/* Adds a value of shown.h without its first line. Returns false if that says that the files have an error. */
static bool
add_shown(StringInfo text, HaSavedPart part, const char *shown)
{
	if (strncmp(shown, "ok\n", strlen("ok\n")) != 0)
		return false;
	appendStringInfo(text, "%s\n", ha_saved_headings[part]);
	if (part == HA_SAVED_SETTINGS || part == HA_SAVED_ALTERED)
		add_settings(text, shown + strlen("ok\n"));
	else
		add_without_passwords(text, shown + strlen("ok\n"));
	return true;
}

static bool
names_other_files(const char *rules)
{
	for (HaSpan line; ha_conf_next(&rules, &line);)
	{
		if (ha_conf_is_include(ha_conf_name(line)) || memchr(line.at, '@', strcspn(line.at, "#\n")) != NULL)
			return true;
	}
	return false;
}

/* A file that stands alone is saved with its comments. Otherwise what it includes is written out. */
static bool
add_rules(StringInfo text, HaSavedPart part, const char *path, const char *shown)
{
	char *file = ha_files_read(path, HA_SAVED_SIZE, NULL);
	bool stands_alone = file != NULL && file[0] != '\0' && strncmp(shown, "ok", 2) == 0 && !names_other_files(file);
	const char *rules = stands_alone ? psprintf("ok\n%s%s", file, file[strlen(file) - 1] == '\n' ? "" : "\n") : shown;

	free(file);
	return add_shown(text, part, rules);
}

/* The account's name is read once, because the lookup may ask a directory server. */
static const char *
own_account(void)
{
	static char account[NAMEDATALEN];

	if (account[0] == '\0')
	{
		const struct passwd *owner = getpwuid(geteuid());

		strlcpy(account, owner != NULL ? owner->pw_name : "postgres", sizeof(account));
	}
	return account;
}

/* Only a visit to each database would tell which of them are in use. */
static const char *
installed_extensions(void)
{
	StringInfo list = makeStringInfo();
	char share[MAXPGPATH];
	glob_t found = {0};

	get_share_path(my_exec_path, share);
	(void) ha_files_glob(share, "extension/*.control", 0, &found);
	for (size_t i = 0; i < found.gl_pathc && list->len < LIST_BYTES_MAX; i++)
	{
		const char *name = last_dir_separator(found.gl_pathv[i]) + 1;

		if (strstr(name, "--") == NULL)
			appendStringInfo(list, "%.*s,", (int) (strlen(name) - strlen(".control")), name);
	}
	globfree(&found);
	return list->data;
}

static char *
read_locales(char path[MAXPGPATH])
{
	ha_guc_state_path(LOCALES_FILE, path);
	return ha_files_read(path, LIST_BYTES_MAX, NULL);
}

void
ha_saved_record_note_locales(const char *list)
{
	char path[MAXPGPATH];
	char *noted = read_locales(path);

	if (noted == NULL || strcmp(noted, list) != 0)
		(void) ha_files_write(path, list, strlen(list), 0600, HA_FILE_WARN);
	free(noted);
}

/* What an earlier recovery has not brought back yet is still wanted after the next one. */
static void
add_needs(StringInfo text, const HaStatus *status)
{
	char *missing = ha_files_read(HA_SAVED_MISSING_FILE, LIST_BYTES_MAX, NULL);
	char *locales = read_locales((char[MAXPGPATH]){0});

	for (char *end = missing; end != NULL && (end = strpbrk(end, "\r\n")) != NULL;)
		*end = ',';
	ha_configuration_add_setting(text, "protection",
								 psprintf("%s%s", ha_protection_present(status), missing != NULL ? missing : ""));
	ha_configuration_add_setting(text, "locales", locales != NULL ? locales : "");
	ha_configuration_add_setting(text, "extensions", installed_extensions());
	free(missing);
	free(locales);
}

static void
add_cluster(StringInfo text, const HaStatus *status)
{
	const HaConfig *config = &status->config;
	char id[2 * sizeof(status->cluster.byte) + 1] = "";

	hex_encode((const char *) status->cluster.byte, sizeof(status->cluster.byte), id);
	appendStringInfo(text, "%s\nid = '%s'\nsync = '%s'\nat_least = '%u'\n", ha_saved_headings[HA_SAVED_CLUSTER], id,
					 ha_members_sync_word(config).text, config->k_min);
	ha_configuration_add_setting(text, "leader", ha_config_member(config, status->id)->name);
	ha_configuration_add_setting(text, "account", own_account());
	ha_configuration_add_setting(text, "places", ha_shown_places());
	add_needs(text, status);
	appendStringInfo(text, "%s\n", ha_saved_headings[HA_SAVED_MEMBERS]);
	for (const HaMember *member = config->member; member < config->member + config->member_count; member++)
		appendStringInfo(text, "%s %u %u %u %u %s %s\n", member->name, member->priority, member->flags,
						 member->sql_port, member->peer_port, member->peer_host, member->sql_host);
}

/* Returns NULL while a file has an error, so that the last sound configuration stays saved. */
static const char *
compose(const HaStatus *status)
{
	StringInfo command_line = makeStringInfo();
	StringInfoData text;

	initStringInfo(&text);
	add_cluster(&text, status);
	if (!add_shown(&text, HA_SAVED_SETTINGS, ha_shown_settings()))
		return NULL;
	for (const ConfigVariable *line = ha_configuration_command_line(); line != NULL; line = line->next)
		ha_configuration_add_setting(command_line, line->name, line->value);
	add_settings(&text, command_line->data);
	return add_shown(&text, HA_SAVED_ALTERED, ha_shown_altered()) &&
			add_rules(&text, HA_SAVED_HBA, HbaFileName, ha_shown_hba()) &&
			add_rules(&text, HA_SAVED_IDENT, IdentFileName, ha_shown_ident()) ?
		text.data :
		NULL;
}

static bool
is_in_file(const char *text)
{
	char *present = ha_files_read(HA_SAVED_FILE, HA_SAVED_SIZE, NULL);
	bool same = present != NULL && strcmp(present, text) == 0;

	free(present);
	return same;
}

static void
write_file(const char *text)
{
	if (!is_in_file(text) && !ha_files_write(HA_SAVED_FILE, text, strlen(text), 0600, HA_FAULT_IGNORED))
		ereport(LOG, errcode_for_file_access(), errmsg("pg_haops: could not write \"%s\": %m", HA_SAVED_FILE));
}

/* Returns false without the lease. The records are flushed before the file is written, as for any other change. */
static bool
write_records(const char *text)
{
	size_t total = strlen(text);
	XLogRecPtr end = InvalidXLogRecPtr;
	HaGateView view;
	bool open = ha_gate_enter(HA_IN_FLIGHT_WRITING) && ha_gate_look(&view) == HA_GATE_OPEN;

	for (size_t offset = 0; open && offset < total; offset += HA_SAVED_PIECE_BYTES)
	{
		char *piece = psprintf("%zu %zu\n%.*s", offset, total, HA_SAVED_PIECE_BYTES, text + offset);

		ha_wal_format_begin(HA_SAVED_RECORD_HEAD);
		XLogRegisterData(piece, (int) strlen(piece) + 1);
		end = ha_wal_format_insert();
	}
	if (open)
		XLogFlush(end);
	ha_gate_leave();
	return open;
}

/* Returns false if the next turn has to try again. */
static bool
save(const HaStatus *status, bool again)
{
	static bool warned = false;
	const char *text = compose(status);

	if (text != NULL && strlen(text) >= HA_SAVED_SIZE)
	{
		if (!warned)
			ereport(WARNING,
					errmsg("pg_haops: the configuration files are larger than 4 MB, so backups do not contain their "
						   "changes"));
		warned = true;
		return true;
	}
	if (text == NULL || (!again && is_in_file(text)))
		return true;
	if (!write_records(text))
		return false;
	write_file(text);
	return true;
}

/*
 * A server that archives repeats the records after each checkpoint. A restore then finds the configuration in the WAL,
 * before it has copied a backup from the storage.
 */
void
ha_saved_record_look(bool reloaded)
{
	static HaStatus status;
	static HaVersion saved_version;
	static XLogRecPtr saved_checkpoint = InvalidXLogRecPtr;
	static HaUs due_us = 0;
	static bool has_looked = false;
	HaGateView view;
	XLogRecPtr checkpoint;

	if ((reloaded || !has_looked) && ha_shown_exposed_file() != NULL)
		ereport(WARNING,
				errmsg("pg_haops: \"%s\" lies in the data directory, so backups and new members get a copy of it",
					   ha_shown_exposed_file()),
				errhint("Move the file out of the data directory."));
	has_looked = true;
	due_us = reloaded ? 0 : due_us;
	if (RecoveryInProgress() || ha_gate_look(&view) != HA_GATE_OPEN || !ha_shmem_status(&status) ||
		ha_config_member(&status.config, status.id) == NULL)
		return;
	checkpoint = XLogArchivingActive() ? GetRedoRecPtr() : InvalidXLogRecPtr;
	if (ha_clock_boot_us() < due_us && checkpoint == saved_checkpoint &&
		ha_version_compare(status.config.version, saved_version) == 0)
		return;
	if (!save(&status, checkpoint != saved_checkpoint))
		return;
	saved_version = status.config.version;
	saved_checkpoint = checkpoint;
	due_us = ha_clock_boot_us() + READ_EVERY_US;
}

static void
replay(const char *piece, size_t bytes)
{
	static char *text = NULL;
	static size_t length = 0;

	if (text == NULL)
		text = malloc(HA_SAVED_SIZE);
	if (text != NULL && bytes > 0 && piece[bytes - 1] == '\0' && ha_saved_add_piece(text, &length, piece))
		write_file(text);
}

const HaWalSubject ha_saved_wal_subject = {HA_SAVED_RECORD_HEAD, .needs_cluster = true, .replay = replay};
