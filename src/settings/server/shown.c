/*
 * shown.c: see shown.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/shown.h"

#include <sys/stat.h>

#include "member/local.h"
#include "pgtools/certificate.h"
#include "common/files.h"
#include "pgtools/pure/saved_config.h"
#include "pgtools/systemd_unit.h"
#include "libpq/libpq-be.h"
#include "pgtools/pure/ledger.h"
#include "postmaster/postmaster.h"
#include "settings/server/configuration.h"
#include "settings/server/fitness.h"
#include "runtime/server/guc.h"
#include "runtime/server/shmem.h"
#include "settings/server/trial_start.h"
#include "utils/builtins.h"
#include "utils/guc.h"

#define FINE "ok\n"
#define FAULTY "error"

bool
ha_shown_is_in(const ConfigVariable *line, const char *name)
{
	const char *file = last_dir_separator(line->filename);

	return file != NULL && strcmp(file + 1, name) == 0 && strstr(line->filename, "pg_haops") != NULL;
}

bool
ha_shown_is_generated(const ConfigVariable *line)
{
	return ha_shown_is_in(line, HA_LOCAL_SERVER_CONF) || ha_shown_is_in(line, HA_LOCAL_WAL_LIMIT);
}

bool
ha_shown_is_unsaved(const ConfigVariable *line)
{
	size_t length = strlen(line->filename);

	return length > strlen(HA_SAVED_UNSAVED_ENDING) &&
		strcmp(line->filename + length - strlen(HA_SAVED_UNSAVED_ENDING), HA_SAVED_UNSAVED_ENDING) == 0;
}

/* In the order in which the server reads them. */
static bool
read_settings(bool altered, ConfigVariable **head)
{
	ConfigVariable *tail = NULL;

	*head = NULL;
	return ParseConfigFile(ConfigFileName, true, NULL, 0, 0, DEBUG3, head, &tail) &&
		(!altered ||
		 ParseConfigFile(psprintf("%s/" PG_AUTOCONF_FILENAME, DataDir), false, NULL, 0, 0, DEBUG3, head, &tail));
}

static void
add_command_line(StringInfo text, bool places)
{
	for (const ConfigVariable *line = ha_configuration_command_line(); line != NULL; line = line->next)
	{
		if (places)
			appendStringInfo(text, "%s on its command line\n", line->name);
		else
			ha_configuration_add_setting(text, line->name, line->value);
	}
}

typedef enum Part
{
	OWN_FILES,
	ALL_FILES,
	LATER_PLACES
} Part;

static const char *
show_part(Part part)
{
	ConfigVariable *head;
	StringInfoData text;
	bool later = false;

	if (!read_settings(part != OWN_FILES, &head))
		return FAULTY;
	initStringInfo(&text);
	appendStringInfoString(&text, FINE);
	for (const ConfigVariable *line = head; line != NULL; line = line->next)
	{
		later = later || ha_shown_is_in(line, HA_LEDGER_FILE);
		if (ha_shown_is_generated(line) || (part != ALL_FILES && ha_shown_is_in(line, HA_LEDGER_FILE)) ||
			(part == OWN_FILES && ha_shown_is_unsaved(line)))
			continue;
		if (part != LATER_PLACES)
			ha_configuration_add_setting(&text, line->name, line->value);
		else if (later)
			appendStringInfo(&text, "%s in line %d of \"%s\"\n", line->name, line->sourceline, line->filename);
	}
	if (part != OWN_FILES)
		add_command_line(&text, part == LATER_PLACES);
	return text.data;
}

const char *
ha_shown_settings(void)
{
	return show_part(OWN_FILES);
}

const char *
ha_shown_all(void)
{
	return show_part(ALL_FILES);
}

const char *
ha_shown_later(void)
{
	return show_part(LATER_PLACES);
}

const char *
ha_shown_altered(void)
{
	ConfigVariable *head = NULL;
	ConfigVariable *tail = NULL;
	StringInfoData text;

	if (!ParseConfigFile(psprintf("%s/" PG_AUTOCONF_FILENAME, DataDir), false, NULL, 0, 0, DEBUG3, &head, &tail))
		return FAULTY;
	initStringInfo(&text);
	appendStringInfoString(&text, FINE);
	for (const ConfigVariable *line = head; line != NULL; line = line->next)
		ha_configuration_add_setting(&text, line->name, line->value);
	return text.data;
}

/* A word means something else when it begins with a quote: "all" is a name. So other quotes begin later. */
static void
add_token(StringInfo text, const AuthToken *token)
{
	const char *word = token->string;
	size_t plain = token->quoted ? 0 : strcspn(word, " \t\r,#\"\\");

	if (!token->quoted && word[plain] != '\0' && strcspn(word, "=") < plain)
		plain = strcspn(word, "=") + 1;
	appendBinaryStringInfo(text, word, (int) plain);
	if (plain > 0 && word[plain] == '\0')
		return;
	appendStringInfoChar(text, '"');
	for (const char *c = word + plain; *c != '\0'; c++)
		appendBinaryStringInfo(text, *c == '"' ? "\"\"" : c, *c == '"' ? 2 : 1);
	appendStringInfoChar(text, '"');
}

static bool
add_rule(StringInfo text, const TokenizedAuthLine *line)
{
	for (int f = 0; f < list_length(line->fields); f++)
	{
		const List *field = list_nth(line->fields, f);

		for (int t = 0; t < list_length(field); t++)
		{
			appendStringInfoString(text, t > 0 ? "," : f > 0 ? " " : "");
			add_token(text, list_nth(field, t));
		}
	}
	appendStringInfoChar(text, '\n');
	return line->err_msg == NULL;
}

const char *
ha_shown_rules(const char *path)
{
	HaAuthFile file = {0};
	StringInfoData text;
	bool ok = true;

	if (!ha_auth_file_read(path, &file))
		return errno == ENOENT ? FINE : FAULTY;
	initStringInfo(&text);
	appendStringInfoString(&text, FINE);
	for (int i = 0; ok && i < list_length(file.lines); i++)
		ok = add_rule(&text, list_nth(file.lines, i));
	ha_auth_file_free(&file);
	return ok ? text.data : FAULTY;
}

const char *
ha_shown_hba(void)
{
	return ha_shown_rules(HbaFileName);
}

const char *
ha_shown_ident(void)
{
	return ha_shown_rules(IdentFileName);
}

/* The file may be in any encoding, so it travels as a bytea does. */
static const char *
show_text(const char *path)
{
	size_t length = 0;
	char *file = ha_files_read(path, 4 * 1024 * 1024, &length);
	char *text;

	if (file == NULL && errno != ENOENT)
		ereport(ERROR, errcode_for_file_access(), errmsg("could not read \"%s\": %m", path));
	text = palloc0(2 * length + sizeof("\\x"));
	text[0] = '\\';
	text[1] = 'x';
	if (file != NULL)
		hex_encode(file, length, text + 2);
	free(file);
	return text;
}

const char *
ha_shown_hba_text(void)
{
	return show_text(HbaFileName);
}

const char *
ha_shown_ident_text(void)
{
	return show_text(IdentFileName);
}

const char *
ha_shown_issuer(void)
{
	static char issuer[128];

	ha_certificate_issuer(GetConfigOption("ssl_cert_file", false, false), issuer, sizeof(issuer));
	return issuer;
}

/* Can every account read the file, as far as its own mode and those of the directories above it tell? */
static bool
is_public(const char *path)
{
	char *directory = pstrdup(path);
	struct stat about;

	get_parent_directory(directory);
	return stat(path, &about) == 0 && (about.st_mode & S_IROTH) != 0 && ha_files_lets_others_in(directory);
}

/* A copy leaves out what a link leads to. */
static bool
lies_inside(const char *path)
{
	char real[PATH_MAX];
	char data[PATH_MAX];

	return realpath(path, real) != NULL && realpath(DataDir, data) != NULL && path_is_prefix_of_path(data, real);
}

/* Is nothing but the mode of the socket, or of its directory, between other accounts and a rule that trusts them? */
static bool
trusts_behind_socket(void)
{
	char *text = ha_files_read(HbaFileName, 1 << 20, NULL);
	bool trusts = false;

	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;)
	{
		line[strcspn(line, "#")] = '\0';
		trusts |= strncmp(line + strspn(line, " \t"), "local", strlen("local")) == 0 && strstr(line, "trust") != NULL;
	}
	free(text);
	return trusts &&
		((Unix_socket_permissions & S_IWOTH) == 0 ||
		 !ha_files_lets_others_in(ha_shown_after_reload(ha_shown_read_files(), "unix_socket_directories")));
}

const char *
ha_shown_places(void)
{
	const char *const name[] = {"postgresql.conf", "pg_hba.conf", "pg_ident.conf"};
	const char *const path[] = {ConfigFileName, HbaFileName, IdentFileName};
	const char *text = "";
	ConfigVariable *head;
	bool private = false;
	bool outside = false;
	bool unsaved = false;

	if (!read_settings(false, &head))
		return "";
	for (size_t i = 0; i < lengthof(name); i++)
	{
		struct stat inside;
		struct stat used;

		if (lstat(name[i], &inside) == 0 && stat(path[i], &used) == 0 && inside.st_dev == used.st_dev &&
			inside.st_ino == used.st_ino)
			text = psprintf("%s %s", text, name[i]);
	}
	for (const ConfigVariable *line = head; line != NULL; line = line->next)
	{
		char *words = psprintf("%s = %s", line->name, line->value);
		HaSpan span = {words, (int) strlen(words)};

		unsaved = unsaved || (ha_shown_is_unsaved(line) && !lies_inside(line->filename));
		if (ha_conf_is_own(span) || ha_shown_is_unsaved(line) || ha_shown_is_in(line, HA_LEDGER_FILE) ||
			ha_shown_is_generated(line))
			continue;
		private = private || (line->value[0] != '\0' && ha_conf_may_be_secret(span) && !is_public(line->filename));
		outside = outside || !lies_inside(line->filename);
	}
	return psprintf("%s%s%s%s%s", text, private ? " private" : "", outside ? " includes" : "",
					unsaved ? " unsaved" : "", trusts_behind_socket() ? " trusts" : "");
}

const char *
ha_shown_exposed_file(void)
{
	const ConfigVariable *line = ha_shown_read_files();

	while (line != NULL && !(ha_shown_is_unsaved(line) && lies_inside(line->filename)))
		line = line->next;
	return line != NULL ? line->filename : NULL;
}

const char *
ha_shown_member_file(void)
{
	ConfigVariable *head;

	if (!read_settings(false, &head))
		return NULL;
	while (head != NULL && !ha_shown_is_in(head, HA_LOCAL_SERVER_CONF))
		head = head->next;
	return head != NULL ? head->filename : NULL;
}

const char *
ha_shown_start(void)
{
	const char *cause;
	HaSystemdUnit unit;

	if (ha_shmem == NULL)
		return "";
	ha_configuration_refresh();
	if (ha_configuration_prevents_start())
		return FAULTY;
	if (getenv("NOTIFY_SOCKET") != NULL && ha_systemd_unit_find(PostmasterPid, &unit) &&
		ha_systemd_unit_prevents_rejoin(&unit))
		return psprintf(FAULTY ": %s needs Restart=on-failure; see \"systemd\" in docs/install.md", unit.name);
	cause = ha_fitness_why_unreachable_next();
	cause = cause != NULL ? cause : ha_trial_start_again();
	return cause != NULL ? psprintf(FAULTY ": %s", cause) : FINE;
}

const ConfigVariable *
ha_shown_read_files(void)
{
	ConfigVariable *head;

	return read_settings(true, &head) ? head : NULL;
}

const char *
ha_shown_after_reload(const ConfigVariable *files, const char *name)
{
	const char *value = GetConfigOption(name, false, false);

	for (const ConfigVariable *line = files; line != NULL; line = line->next)
		value = pg_strcasecmp(line->name, name) == 0 ? line->value : value;
	return value;
}

const char *
ha_shown_restore_command(void)
{
	const char *value = "";
	char orders[MAXPGPATH];
	ConfigVariable *head;
	struct stat own;
	struct stat file;

	ha_guc_state_path(HA_LOCAL_SERVER_CONF, orders);
	if (!read_settings(true, &head) || stat(orders, &own) != 0)
		return value;
	for (const ConfigVariable *line = head; line != NULL; line = line->next)
	{
		if (pg_strcasecmp(line->name, "restore_command") == 0 && stat(line->filename, &file) == 0 &&
			(file.st_ino != own.st_ino || file.st_dev != own.st_dev))
			value = line->value;
	}
	return value;
}

bool
ha_shown_will_be_on(const ConfigVariable *files, const char *name)
{
	bool on;

	return parse_bool(ha_shown_after_reload(files, name), &on) && on;
}
