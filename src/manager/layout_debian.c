/*
 * layout_debian.c: of machine_parts.h, turns the cluster OLD/NAME of Debian's layout into NEW/NAME.
 *
 * The configuration directory is renamed last. Until then pg_lsclusters lists the old cluster, whose programs refuse
 * the new data, so no reboot can start a half-switched server. From then on it lists the complete new one.
 */
#include "manager/layout_mentions.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "manager/machine_parts.h"
#include "manager/server_parts.h"
#include "common/files.h"
#include "pgtools/pure/ledger.h"
#include "pgtools/pure/service_text.h"
#include "status/command_output.h"

#define CONF_BYTES_MAX ((size_t) 4 * 1024 * 1024)
#define CHANGES_MAX 8
#define PGBACKREST_FILES "/etc/pgbackrest{.conf,/*.conf,/conf.d/*.conf}"

typedef struct Switch
{
	HaMachineCluster old;
	HaMachineCluster new;
	int count;
	HaPath from[CHANGES_MAX]; /* These texts are replaced in the configuration files. */
	HaPath to[CHANGES_MAX];
} Switch;

static Switch plan;

static HaPath
parent_of(const char *path)
{
	return ha_path("%.*s", (int) (strrchr(path, '/') - path), path);
}

static void
add_change(HaPath from, HaPath to)
{
	plan.from[plan.count] = from;
	plan.to[plan.count++] = to;
}

/* Debian's files name a directory as it is listed, and ours name it with its links resolved. */
static void
add_directory_change(const HaPath *from, const HaPath *to)
{
	add_change(*from, *to);
	add_change(ha_machine_absolute(from->text), ha_machine_absolute(to->text));
}

/* The name of a pg_haops cluster has no slash, so only Debian's default cluster_name is replaced. */
static bool
make_plan(const char *programs, HaFault *fault)
{
	int major = ha_machine_packaged_major(programs);

	plan = (Switch){ha_machine_cluster(0), ha_machine_cluster(major)};
	if (major == 0)
		return ha_fault(fault, "specify the directory /usr/lib/postgresql/VERSION/bin",
						"pg_ctlcluster starts this server, and cannot use the programs in \"%s\"", programs);
	add_directory_change(&plan.old.config, &plan.new.config);
	add_change(ha_path("'%d/%s'", plan.old.major, plan.old.name), ha_path("'%d/%s'", major, plan.new.name));
	for (const char *const *run = (const char *const[]){"/run", "/var/run", NULL}; *run != NULL; run++)
		add_change(ha_path("%s/postgresql/%d-%s.pid", *run, plan.old.major, plan.old.name),
				   ha_path("%s/postgresql/%d-%s.pid", *run, major, plan.new.name));
	return true;
}

/* ---- The configuration files ---- */

/* The result is to be freed; it is NULL without memory. */
static char *
replaced(const char *text, const char *from, const char *to)
{
	char *result = NULL;
	size_t size;
	FILE *stream = open_memstream(&result, &size);
	const char *rest = text;

	if (stream == NULL)
		return NULL;
	for (const char *at; (at = ha_service_text_find_path(text, rest, from)) != NULL; rest = at + strlen(from))
		fprintf(stream, "%.*s%s", (int) (at - rest), rest, to);
	fputs(rest, stream);
	if (fclose(stream) == 0)
		return result;
	free(result);
	return NULL;
}

static bool
can_edit(const char *file)
{
	return access(parent_of(ha_machine_absolute(file).text).text, W_OK) == 0;
}

/* A file that the server's owner cannot read, or that is not text, does not configure the server. */
static bool
rewrite_file(const char *file, bool only_checks, HaFault *fault)
{
	size_t count = 0;
	char *before = ha_files_read(file, CONF_BYTES_MAX, &count);
	char *text = before != NULL && strlen(before) == count ? strdup(before) : NULL;
	bool ok = before == NULL || strlen(before) != count;

	for (int i = 0; text != NULL && i < plan.count; i++)
	{
		char *next = replaced(text, plan.from[i].text, plan.to[i].text);

		free(text);
		text = next;
	}
	if (text == NULL && !ok)
		ha_fault(fault, NULL, "out of memory");
	else if (text == NULL || strcmp(text, before) == 0)
		ok = true;
	else if (only_checks)
		ok = can_edit(file) || ha_file_fault(fault, HA_FILE_WRITE, file);
	else
		ok = ha_files_edit(file, text, strlen(text), fault);
	if (!ok)
	{
		ha_fault_prefix(fault, "could not change the paths in \"%s\": ", file);
		ha_fault_hint(fault, "let the server's owner write in the directory of that file");
	}
	free(before);
	free(text);
	return ok;
}

static bool
rewrite_files(const HaLocal *local, bool only_checks, HaFault *fault)
{
	glob_t found = {0};
	bool ok = rewrite_file(ha_path("%s/postgresql.auto.conf", local->data).text, only_checks, fault) &&
		rewrite_file(ha_path("%s/" HA_LOCAL_SERVER_CONF, local->state).text, only_checks, fault);

	/* Some clusters have a link to their data directory in place of a configuration directory. */
	if (strcmp(ha_machine_absolute(plan.old.config.text).text, local->data) == 0)
		(void) ha_files_glob(plan.old.config.text, "{,conf.d/}{postgresql,pg_hba,pg_ident}.conf", GLOB_BRACE, &found);
	else
		(void) ha_files_glob(plan.old.config.text, "{*,*/*.conf}", GLOB_BRACE, &found);
	for (size_t i = 0; ok && i < found.gl_pathc; i++)
	{
		const char *file = found.gl_pathv[i];

		/* An interrupted edit leaves a file *.new. The links "log" and "pgdata" lead to no configuration. */
		if (strcmp(file + strlen(file) - strlen(".new"), ".new") != 0 && strstr(file, "/pgdata/") == NULL &&
			strcmp(strrchr(file, '/'), "/log") != 0)
			ok = rewrite_file(file, only_checks, fault);
	}
	globfree(&found);
	return ok;
}

/* ---- The data directory ---- */

static bool
has_link_into_itself(const char *data)
{
	glob_t found = {0};
	bool has = false;

	(void) ha_files_glob(data, "{*,pg_tblspc/*}", GLOB_BRACE, &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
	{
		HaPath target = {""};

		has |= readlink(found.gl_pathv[i], target.text, sizeof(target.text) - 1) > 0 && target.text[0] == '/' &&
			ha_service_text_find_path(ha_machine_absolute(target.text).text, NULL, data) != NULL;
	}
	globfree(&found);
	return has;
}

/* Without these two lines pg_lsclusters cannot list the cluster while its data is being moved. */
static bool
has_usual_lines(void)
{
	char *text = ha_files_read(ha_path("%s/postgresql.conf", plan.old.config.text).text, CONF_BYTES_MAX, NULL);
	bool has = text != NULL;

	for (const char *const *name = (const char *const[]){"data_directory", "unix_socket_directories", NULL};
		 has && *name != NULL; name++)
		has = ha_conf_find(text, (HaSpan){*name, (int) strlen(*name)}).length > 0;
	free(text);
	return has;
}

/* The nearest existing directory decides whether the owner can make this one, and on which file system. */
static bool
can_create_beside(const char *path, const char *existing)
{
	HaPath parent = parent_of(path);
	struct stat here;
	struct stat there;

	if (!ha_files_exists(parent.text))
		parent = parent_of(parent.text);
	return access(parent.text, W_OK) == 0 && access(parent_of(existing).text, W_OK) == 0 &&
		stat(parent.text, &there) == 0 && stat(parent_of(existing).text, &here) == 0 && here.st_dev == there.st_dev;
}

/* The result is empty if the data can move. Archiving would fail if pgBackRest's pg1-path no longer matched. */
static HaPath
why_data_stays(const char *data)
{
	const char *usual = plan.old.usual_data.text;
	HaPath file = ha_layout_file_naming("", "{" PGBACKREST_FILES "}", usual);

	if (file.text[0] == '\0')
		file = ha_layout_file_naming(usual, HA_LEDGER_FILE, usual);
	if (strcmp(data, ha_machine_absolute(usual).text) != 0 || !has_usual_lines())
		return ha_path("it is not set up in the default way");
	if (ha_files_is_apart(usual) || has_link_into_itself(data) || !can_create_beside(plan.new.usual_data.text, usual))
		return ha_path("it cannot be renamed");
	if (ha_files_is_apart(plan.new.usual_data.text) || !ha_files_is_empty(plan.new.usual_data.text))
		return ha_path("\"%s\" is in use", plan.new.usual_data.text);
	return file.text[0] != '\0' ? ha_path("\"%s\" names that path", file.text) : file;
}

/* The folder of the old version is removed if nothing else is in it. */
[[nodiscard]] static bool
move_directory(const char *from, const char *to, HaFault *fault)
{
	HaPath folder = parent_of(to);
	mode_t mask = umask(022);
	bool ok = ha_files_make_directory(folder.text, 0755, fault);

	umask(mask);
	ok = ok && ha_files_sync_directory(parent_of(folder.text).text, fault) && ha_files_rename(from, to, fault) &&
		ha_files_sync_directory(folder.text, fault) && ha_files_sync_directory(parent_of(from).text, fault);
	if (ok)
		(void) rmdir(parent_of(from).text);
	return ok;
}

static void
follow(char path[PATH_MAX], const char *from, const char *to)
{
	if (ha_service_text_find_path(path, NULL, from) == path)
		snprintf(path, PATH_MAX, "%s", ha_path("%s%s", to, path + strlen(from)).text);
}

/* The caller may still have the paths from before an interrupted switch. */
static void
follow_data(HaLocal *local, const char *data)
{
	HaPath before = ha_path("%s", local->data);

	follow(local->state, before.text, data);
	follow(local->key_file, before.text, data);
	follow(local->data, before.text, data);
}

static bool
bind_state(const HaLocal *local, HaFault *fault)
{
	static HaHard hard;
	static HaStore store;
	HaStoreError error;

	if (ha_store_peek(local->state, &hard) != HA_STORE_FOREIGN)
		return true;
	error = ha_store_relocate(&store, local->state, NULL);
	if (error != HA_STORE_OK)
		return ha_local_store_fault(local, error, fault);
	ha_store_close(&store);
	return true;
}

/* The state file is bound to its new place only while the configuration still proves that it was moved, not copied. */
static bool
move_data(HaLocal *local, HaFault *fault)
{
	const char *from = plan.old.usual_data.text;
	const char *to = plan.new.usual_data.text;
	bool has_moved = plan.old.data_has_moved;

	if (why_data_stays(local->data).text[0] == '\0')
	{
		HaFault unmoved;

		has_moved = move_directory(from, to, &unmoved);
		if (!has_moved && !ha_files_exists(from))
		{
			*fault = unmoved;
			return ha_fault_prefix(fault, "could not move \"%s\" to \"%s\": ", from, to);
		}
		if (has_moved)
			follow_data(local, ha_machine_absolute(to).text);
	}
	if (strcmp(local->data, ha_machine_absolute(to).text) == 0 && !ha_files_exists(from))
		add_directory_change(&plan.old.usual_data, &plan.new.usual_data);
	return !has_moved || bind_state(local, fault);
}

/* ---- The cluster ---- */

static bool
check_room(HaFault *fault)
{
	const char *config = plan.new.config.text;

	if (ha_files_exists(ha_path("%s/postgresql.conf", config).text))
		return ha_fault(fault,
						ha_path("if it is the unused one that the package has created, remove it with: pg_dropcluster "
								"--stop %d %s; otherwise rename it with pg_renamecluster",
								plan.new.major, plan.new.name)
							.text,
						"this server would become cluster %d/%s, which already exists", plan.new.major, plan.new.name);
	if (ha_files_is_apart(config) || !ha_files_is_empty(config))
		return ha_fault(fault, "move that directory away", "\"%s\" already exists", config);
	return can_create_beside(config, plan.old.config.text) ||
		ha_fault(fault, "let the server's owner write in the directories above both", "cannot rename \"%s\" to \"%s\"",
				 plan.old.config.text, config);
}

bool
ha_layout_check_debian(const HaLocal *local, const char *programs, HaFault *fault)
{
	HaPath stays;

	if (!make_plan(programs, fault) || !ha_machine_check_startable(fault))
		return false;
	if (plan.old.major == plan.new.major)
		return true;
	if (ha_layout_file_naming(local->data, HA_LEDGER_FILE, plan.old.config.text).text[0] != '\0')
		return ha_fault(fault, "move the file that it names out of that directory, and change it with pg_haops config",
						"a setting or rule of the cluster names \"%s\", which the upgrade renames",
						plan.old.config.text);
	stays = why_data_stays(local->data);
	if (stays.text[0] == '\0')
		add_directory_change(&plan.old.usual_data, &plan.new.usual_data);
	if (!check_room(fault) || !rewrite_files(local, true, fault))
		return false;
	ha_command_say("this server will become cluster %d/%s, with its configuration in \"%s\"", plan.new.major,
				   plan.new.name, plan.new.config.text);
	if (stays.text[0] != '\0')
		ha_command_say("the data directory will remain \"%s\", because %s", local->data, stays.text);
	else
	{
		ha_command_say("the data directory will be renamed to \"%s\"", plan.new.usual_data.text);
		ha_layout_tell_outdated(plan.old.usual_data.text, plan.new.usual_data.text);
	}
	ha_layout_tell_outdated(plan.old.config.text, plan.new.config.text);
	ha_layout_tell_outdated(plan.old.unit.text, plan.new.unit.text);
	ha_layout_tell_outdated(plan.old.usual_log.text, plan.new.usual_log.text);
	return true;
}

bool
ha_layout_switch_debian(HaLocal *local, const char *programs, HaFault *fault)
{
	if (!make_plan(programs, fault))
		return false;
	follow_data(local, ha_machine_absolute(plan.old.data.text).text);
	if (plan.old.major != plan.new.major)
	{
		if (!check_room(fault) || !move_data(local, fault) || !rewrite_files(local, false, fault) ||
			!ha_server_switch(fault))
			return false;
		if (!move_directory(plan.old.config.text, plan.new.config.text, fault))
			return false;
	}
	follow(local->key_file, local->config, plan.new.config.text);
	snprintf(local->config, sizeof(local->config), "%s", plan.new.config.text);
	return ha_server_finish_switch(fault);
}
