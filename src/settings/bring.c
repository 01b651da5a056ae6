/*
 * bring.c: see bring.h.
 */
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/path.h"
#include "pgtools/pure/saved_config.h"
#include "settings/bring.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "pgtools/login.h"
#include "pgtools/pgconn.h"
#include "pgtools/pgconn_pool.h"

#define TEXT_BYTES ((size_t) 4 * 1024 * 1024)
#define KEPT ".before-join"
#define OUR_ROLES " " HA_LOGIN_ROLE "," HA_LOGIN_ROLE_2 "," HA_LOGIN_BACKUP " "

const char *const ha_shown_names[HA_SHOWN_COUNT] = {"postgresql.conf", "pg_hba.conf", "pg_ident.conf"};

/* For ha_bring_undo(). */
static struct
{
	bool written;
	bool kept;	  /* by us: an older one is never replaced */
	char *before; /* NULL = it was not there */
} done[HA_SHOWN_COUNT];

/* ---- Reading ---- */

/* Leaves the lines that count: not the first one, no comments, and not the rules of our own block. */
static void
tidy(HaShown *shown, HaShownFile file)
{
	const char *rest = shown->text[file] + strlen("ok");
	char *to = shown->text[file];

	if (file == HA_SHOWN_HBA)
		(void) ha_conf_networks(rest, HA_LOGIN_ROLE, shown->network, sizeof(shown->network));
	for (HaSpan line; ha_conf_next(&rest, &line);)
	{
		bool ours = file == HA_SHOWN_HBA && memmem(line.at, (size_t) line.length, OUR_ROLES, strlen(OUR_ROLES)) != NULL;

		if (ours || line.length == 0 || line.at[0] == '#' ||
			memmem(line.at, (size_t) line.length, HA_BRING_RESTORE_MAP, strlen(HA_BRING_RESTORE_MAP)) != NULL)
			continue;
		memmove(to, line.at, (size_t) line.length);
		to += line.length;
		*to++ = '\n';
	}
	*to = '\0';
}

static bool
read_shown(const HaKey *key, const HaMember *member, bool altered, HaShown *shown, HaFault *fault)
{
	static const char *const setting[HA_SHOWN_COUNT] = {"settings", "hba", "ident"};

	*shown = (HaShown){0};
	for (int file = 0; file < HA_SHOWN_COUNT; file++)
	{
		HaSql sql = HA_SQL("SELECT current_setting('pg_haops.shown_' || $1)",
						   altered && file == HA_SHOWN_SETTINGS ? "all" : setting[file]);

		shown->text[file] = malloc(TEXT_BYTES);
		if (shown->text[file] == NULL)
			return ha_fault(fault, NULL, "out of memory");
		if (!ha_pgconn_value(ha_member_target(key, member), sql, shown->text[file], TEXT_BYTES, fault))
			return false;
		if (strncmp(shown->text[file], "ok", 2) != 0)
			return ha_fault_coded(fault, HA_FAULT_INVALID_CONFIGURATION,
								  "reload the configuration on that member, then find the faulty line in its "
								  "server log",
								  "%s on member %s has an error", ha_shown_names[file], member->name);
		tidy(shown, file);
	}
	return ha_pgconn_value(ha_member_target(key, member), HA_SQL("SHOW pg_haops.shown_places"), shown->places,
						   sizeof(shown->places), fault) &&
		ha_pgconn_value(ha_member_target(key, member), HA_SQL("SHOW pg_haops.shown_issuer"), shown->issuer,
						sizeof(shown->issuer), fault);
}

bool
ha_bring_read(const HaKey *key, const HaMember *member, bool altered, HaShown *shown, HaFault *fault)
{
	bool ok;

	ha_pgconn_pool_begin();
	ok = read_shown(key, member, altered, shown, fault);
	ha_pgconn_pool_end();
	return ok;
}

void
ha_bring_free(HaShown *shown)
{
	for (int file = 0; file < HA_SHOWN_COUNT; file++)
		free(shown->text[file]);
	*shown = (HaShown){0};
}

void
ha_bring_words(const char *line, int length, char *words, size_t size)
{
	char *equals;

	snprintf(words, size, "%.*s", length, line);
	equals = strchr(words, '=');
	if (ha_conf_may_be_secret((HaSpan){line, length}) && equals != NULL)
		snprintf(equals, size - (size_t) (equals - words), "= ...");
}

/* ---- Writing ---- */

static void
tell_change(void *self, HaSpan line, bool set)
{
	const HaTeller *teller = self;
	char words[200];

	ha_bring_words(line.at, line.length, words, sizeof(words));
	teller->tell(teller->self,
				 ha_path(set ? "copied from the leader: %s" : "commented out %s, which the leader's files do not set",
						 words)
					 .text);
}

/* What the files hold that `text` includes, one after the other. They are the DBA's, and may be other servers', too. */
static char *
read_includes(const char *text, const char *directory, HaTeller teller)
{
	char *all = calloc(TEXT_BYTES, 1);

	for (HaSpan line; all != NULL && ha_conf_next(&text, &line);)
	{
		HaSpan file = ha_conf_value(line);
		HaSpan name = ha_conf_name(line);
		glob_t found = {0};
		HaPath path;

		if (!ha_conf_is_include(name) || strncmp(file.at, HA_LOCAL_PRIVATE, strlen(HA_LOCAL_PRIVATE)) == 0)
			continue;
		path = ha_path("%s%s%.*s", file.at[0] == '/' ? "" : directory, file.at[0] == '/' ? "" : "/", file.length,
					   file.at);
		if (ha_files_glob(path.text, ha_conf_is(name, "include_dir") ? "*.conf" : "", 0, &found) == 0)
			teller.tell(teller.self,
						ha_path("NOT changed to match the leader: included file \"%s\"%s; check for differences "
								"with pg_haops config diff",
								found.gl_pathv[0], found.gl_pathc > 1 ? " and others" : "")
							.text);
		for (size_t i = 0; i < found.gl_pathc; i++)
		{
			char *one = ha_files_read(found.gl_pathv[i], TEXT_BYTES, NULL);

			snprintf(all + strlen(all), TEXT_BYTES - strlen(all), "%s\n", one != NULL ? one : "");
			free(one);
		}
		globfree(&found);
	}
	return all;
}

/* What the leader's included files set is among the merged lines. One that is not here would keep the server down. */
static char *
without_missing_includes(char *text, const char *directory, HaTeller teller)
{
	const char *rest = text;
	char *kept = text != NULL ? calloc(2 * strlen(text) + 2, 1) : NULL;
	char *to = kept;

	for (HaSpan line; kept != NULL && ha_conf_next(&rest, &line);)
	{
		HaSpan name = ha_conf_name(line);
		HaSpan file = ha_conf_value(line);

		if (ha_conf_is(name, "include") || ha_conf_is(name, "include_dir"))
		{
			HaPath path = ha_path("%s%s%.*s", file.at[0] == '/' ? "" : directory, file.at[0] == '/' ? "" : "/",
								  file.length, file.at);

			if (!ha_files_exists(path.text) && strstr(path.text, HA_LOCAL_PRIVATE) == NULL)
			{
				*to++ = '#';
				teller.tell(teller.self,
							ha_path("commented out the include of \"%s\", which does not exist on this machine",
									path.text)
								.text);
			}
		}
		to = mempcpy(to, line.at, (size_t) line.length);
		*to++ = '\n';
	}
	free(text);
	return kept;
}

/* Without an old block of ours, which is no concern of the leader's. */
static char *
merged_settings(const char *before, const char *directory, const char *shown, HaTeller teller)
{
	bool marks_bad;
	char *plain = ha_conffile_edit(before, "", HA_CONF_END, &marks_bad);
	const char *file = plain != NULL ? plain : before;
	char *merged = malloc(ha_conf_merged_size(file, shown));
	char *included = read_includes(file, directory, teller);

	if (merged != NULL)
		ha_conf_merge(file, included != NULL ? included : "", shown, merged, tell_change, &teller);
	free(included);
	free(plain);
	return merged;
}

static char *
rules(HaShownFile file, const char *shown, HaTeller teller)
{
	char *text = NULL;
	int count = 0;

	for (const char *c = shown; *c != '\0'; c++)
		count += *c == '\n';
	teller.tell(teller.self,
				ha_path("copied from the leader: %s, with %d %s", ha_shown_names[file], count,
						count == 1 ? "line" : "lines")
					.text);
	return asprintf(&text, "# Copied from the leader when this member joined.\n%s", shown) > 0 ? text : NULL;
}

static bool
is_at(const char *programs, const char *config, const char *setting, const char *wanted, HaFault *fault)
{
	char value[HA_PGDATA_VALUE_SIZE];
	char here[PATH_MAX];
	HaPath real[2];

	/* It may not exist yet. */
	return ha_pgdata_setting(programs, config, setting, value, fault) &&
		(strcmp(value, wanted) == 0 ||
		 (getcwd(here, sizeof(here)) != NULL && strcmp(value, ha_path("%s/%s", here, wanted).text) == 0) ||
		 (realpath(value, real[0].text) != NULL && realpath(wanted, real[1].text) != NULL &&
		  strcmp(real[0].text, real[1].text) == 0) ||
		 ha_fault(fault,
				  "check that this is the server's configuration file, and set data_directory, hba_file and "
				  "ident_file in it",
				  "\"%s/postgresql.conf\" has %s = \"%s\", not \"%s\"", config, setting, value, wanted));
}

bool
ha_bring_check(const HaLocalPlaces *places, HaFault *fault)
{
	const char *config = places->config;
	char programs[PATH_MAX];

	if (config == NULL || !ha_files_exists(ha_path("%s/postgresql.conf", config).text))
		return true;
	return ha_pgdata_find_programs(places->programs, programs, fault) &&
		is_at(programs, config, "data_directory", places->data, fault) &&
		is_at(programs, config, "hba_file", ha_path("%s/pg_hba.conf", config).text, fault) &&
		is_at(programs, config, "ident_file", ha_path("%s/pg_ident.conf", config).text, fault);
}

/*
 * What may be a password goes from `text` into a file of its own, when the leader keeps it from other accounts. Those
 * must go on reading postgresql.conf: Debian's psql finds the port there.
 */
[[nodiscard]] static bool
keep_private(char **text, const char *directory, HaTeller teller, HaFault *fault)
{
	static const char include[] = "include = '" HA_LOCAL_PRIVATE "'\n";
	const char *rest = *text;
	char *public = calloc(strlen(rest) + sizeof(include) + 1, 1);
	char *private = calloc(strlen(rest) + 2, 1);
	bool ok = (public != NULL && private != NULL) || ha_fault(fault, NULL, "out of memory");

	if (ok && strstr(rest, include) == NULL)
		memcpy(public, include, sizeof(include));
	for (HaSpan line; ok && ha_conf_next(&rest, &line);)
	{
		char *to = ha_conf_name(line).length > 0 && !ha_conf_is_own(line) && ha_conf_may_be_secret(line) ? private :
																										   public;

		snprintf(to + strlen(to), (size_t) line.length + 2, "%.*s\n", line.length, line.at);
	}
	ok = ok && ha_files_write(ha_path("%s/" HA_LOCAL_PRIVATE, directory).text, private, strlen(private), 0600, fault);
	teller.tell(teller.self,
				"settings that may contain a password are stored in " HA_LOCAL_PRIVATE
				", because other accounts cannot read them on the leader");
	free(private);
	free(*text);
	*text = public;
	return ok;
}

static bool
is_public(const char *path)
{
	struct stat about;

	return stat(path, &about) == 0 && (about.st_mode & S_IROTH) != 0;
}

char *
ha_bring_settings(const HaShown *shown, const char *before, const char *directory, HaTeller teller, HaFault *fault)
{
	char *text = without_missing_includes(merged_settings(before, directory, shown->text[HA_SHOWN_SETTINGS], teller),
										  directory, teller);

	if (text == NULL)
	{
		ha_fault(fault, NULL, "out of memory");
		return NULL;
	}
	if (strstr(shown->places, "private") == NULL || !is_public(ha_path("%s/postgresql.conf", directory).text) ||
		keep_private(&text, directory, teller, fault))
		return text;
	free(text);
	return NULL;
}

/* Rules that take lines or names from elsewhere on the leader's machine are written out. */
static bool
came_along(const HaShown *shown, HaShownFile file, const char *data)
{
	char *text = ha_files_read(ha_path("%s/%s", data, ha_shown_names[file]).text, TEXT_BYTES, NULL);
	bool came = text != NULL && strstr(shown->places, ha_shown_names[file]) != NULL &&
		strstr(text, HA_BRING_RESTORE_MAP) == NULL;
	const char *rest = text;

	for (HaSpan line; came && file != HA_SHOWN_SETTINGS && ha_conf_next(&rest, &line);)
	{
		HaPath words = ha_path("%.*s", (int) strcspn(line.at, "#\n"), line.at);

		came = strstr(words.text, "@/") == NULL && strstr(words.text, "@..") == NULL &&
			!(ha_conf_is_include(ha_conf_name(line)) && strchr(words.text, '/') != NULL);
	}
	free(text);
	return came;
}

/* For a postgresql.conf that stays as it has come. */
static bool
drop_missing_includes(const char *data, HaTeller teller, HaFault *fault)
{
	HaPath path = ha_path("%s/postgresql.conf", data);
	char *text = without_missing_includes(ha_files_read(path.text, TEXT_BYTES, NULL), data, teller);
	bool ok = (text != NULL || ha_file_fault(fault, HA_FILE_READ, path.text)) &&
		ha_files_edit(path.text, text, strlen(text), fault);

	free(text);
	return ok;
}

static bool
write_files(const HaShown *shown, const char *directory, HaTeller teller, HaFault *fault)
{
	for (int file = 0; file < HA_SHOWN_COUNT; file++)
	{
		HaPath path = ha_path("%s/%s", directory, ha_shown_names[file]);
		HaPath kept = ha_path("%s" KEPT, path.text);
		char *text = NULL;
		char *before;
		bool ok;

		if (shown->text[file] == NULL)
			continue;
		before = done[file].before = ha_files_read(path.text, TEXT_BYTES, NULL);
		ok = before != NULL || errno == ENOENT || ha_file_fault(fault, HA_FILE_READ, path.text);
		if (before != NULL && !ha_files_exists(kept.text))
			ok = done[file].kept = ha_files_write(kept.text, before, strlen(before), 0600, fault);
		done[file].written = ok;
		if (ok && file == HA_SHOWN_SETTINGS)
			text = ha_bring_settings(shown, before != NULL ? before : "", directory, teller, fault);
		else if (ok && (text = rules(file, shown->text[file], teller)) == NULL)
			ha_fault(fault, NULL, "out of memory");
		if (text != NULL && file == HA_SHOWN_HBA && is_public(path.text) &&
			(strstr(text, "passwd") || strstr(text, "secret")))
			ok = chmod(path.text, 0640) == 0 || ha_file_fault(fault, HA_FILE_SET_PERMISSIONS, path.text);
		ok = ok && text != NULL && ha_files_edit(path.text, text, strlen(text), fault);
		free(text);
		if (!ok)
			return false;
	}
	return true;
}

bool
ha_bring_into_copy(HaShown *shown, const HaLocal *local, const char *config, HaTeller teller, HaFault *fault)
{
	if (strstr(shown->places, "unsaved") != NULL)
		teller.tell(teller.self,
					"NOT copied: the settings of the leader's files *" HA_SAVED_UNSAVED_ENDING
					"; include such a file here too, and compare with pg_haops config diff");
	for (int file = 0; file < HA_SHOWN_COUNT; file++)
	{
		if (config != NULL || !came_along(shown, file, local->data))
			(void) ha_files_remove(local->data, ha_shown_names[file],
								   HA_FILE_WARN); /* it would be taken for the one that counts */
		else if (file != HA_SHOWN_SETTINGS || strstr(shown->places, "includes") == NULL)
		{
			free(shown->text[file]);
			shown->text[file] = NULL;
		}
	}
	return (shown->text[HA_SHOWN_SETTINGS] != NULL || drop_missing_includes(local->data, teller, fault)) &&
		write_files(shown, config != NULL ? config : local->data, teller, fault);
}

void
ha_bring_undo(const char *directory)
{
	for (int file = 0; file < HA_SHOWN_COUNT && done[file].written; file++)
	{
		HaPath path = ha_path("%s/%s", directory, ha_shown_names[file]);
		const char *before = done[file].before;

		if (before == NULL)
			ha_files_discard(path.text);
		else if (ha_files_edit(path.text, before, strlen(before), HA_FAULT_IGNORED) && done[file].kept)
			ha_files_discard(ha_path("%s" KEPT, path.text).text);
	}
}

bool
ha_bring_checkpoint(const HaKey *key, const HaMember *member, HaUs limit_us, HaFault *fault)
{
	struct pg_conn *conn = ha_pgconn_open(ha_member_target(key, member), fault);
	bool ok = ha_pgconn_value(ha_pgconn_session(conn, limit_us), HA_SQL("CHECKPOINT"), NULL, 0, fault);

	ha_pgconn_close(conn);
	return ok;
}
