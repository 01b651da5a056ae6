/*
 * settings_gather.c: of settings.h, moves into postgresql.conf what would override a member's block, or be lost.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/files.h"
#include "common/path.h"
#include "common/pure/text.h"
#include "pgtools/conffile.h"
#include "settings/settings.h"

#define AUTO_CONF "postgresql.auto.conf"
#define LINES_SIZE 16384
#define NAMES_MAX 32

typedef struct Gathered
{
	bool is_public; /* Every account can read postgresql.conf. */
	char lines[LINES_SIZE];
	char private_lines[LINES_SIZE];
	HaPath upstream;
	int count;
	char name[NAMES_MAX][64];
} Gathered;

static bool
add_line(Gathered *gathered, HaSpan line)
{
	char *lines = gathered->is_public && ha_conf_may_be_secret(line) ? gathered->private_lines : gathered->lines;
	size_t used = strlen(lines);

	return snprintf(lines + used, LINES_SIZE - used, "%.*s\n", line.length, line.at) < (int) (LINES_SIZE - used);
}

static bool
is_upstream(HaSpan name)
{
	return ha_conf_is(name, "primary_conninfo") || ha_conf_is(name, "primary_slot_name");
}

static bool
gather(Gathered *gathered, const char *text, bool all, const char *origin, HaTeller teller, HaFault *fault)
{
	char names[512];
	HaText moved = ha_text(names, sizeof(names));

	for (HaSpan line; ha_conf_next(&text, &line);)
	{
		HaSpan name = ha_conf_name(line);

		if (name.length == 0 || !(all || ha_settings_overrides_cluster(line)))
			continue;
		if (!all && gathered->count < NAMES_MAX)
			snprintf(gathered->name[gathered->count++], sizeof(gathered->name[0]), "%.*s", name.length, name.at);
		if (ha_conf_is(name, "primary_conninfo"))
			gathered->upstream = ha_path(HA_SETTINGS_UPSTREAM "%.*s\n", line.length, line.at);
		if (is_upstream(name))
			continue;
		if (!add_line(gathered, line))
			return ha_fault(fault, NULL, "the settings of %s are too long", origin);
		ha_text_format(&moved, "%s%.*s", names[0] != '\0' ? ", " : "", name.length, name.at);
	}
	if (names[0] != '\0')
		teller.tell(teller.self, ha_path("moving these settings from %s to postgresql.conf: %s", origin, names).text);
	return true;
}

/* A file that is not there yet gets mode 0600. */
static bool
append(const HaLocal *local, const char *name, const char *lines, const char *include, HaFault *fault)
{
	HaPath path = ha_path("%s/%s", local->config, name);
	char *before = ha_settings_read(local->config, name);
	char *after = NULL;
	bool ok = (lines[0] == '\0' && include[0] == '\0') ||
		((before != NULL || errno == ENOENT || ha_file_fault(fault, HA_FILE_READ, path.text)) &&
		 (asprintf(&after, "%s\n# pg_haops has moved these settings here.\n%s%s", before != NULL ? before : "", lines,
				   include) > 0 ||
		  ha_fault(fault, NULL, "out of memory")) &&
		 ha_files_edit(path.text, after, strlen(after), fault));

	free(before);
	free(after);
	return ok;
}

static bool
write_gathered(const HaLocal *local, const Gathered *gathered, HaFault *fault)
{
	const char *include = gathered->private_lines[0] != '\0' ? "include = '" HA_LOCAL_PRIVATE "'\n" : "";
	bool is_standby = ha_files_exists(ha_path("%s/" HA_PGDATA_SIGNAL_STANDBY, local->data).text);
	const char *names[NAMES_MAX + 1] = {0};

	for (int i = 0; i < gathered->count; i++)
		names[i] = gathered->name[i];
	return append(local, HA_LOCAL_PRIVATE, gathered->private_lines, is_standby ? gathered->upstream.text : "", fault) &&
		append(local, "postgresql.conf", gathered->lines, include, fault) &&
		(gathered->count == 0 ||
		 ha_conffile_unset(ha_path("%s/" AUTO_CONF, local->data).text, names, &(int){0}, fault));
}

bool
ha_settings_gather(const HaLocal *local, bool command_line, bool dry_run, HaTeller teller, HaFault *fault)
{
	static Gathered gathered;
	static char started_with[LINES_SIZE];
	char *altered = ha_settings_read(local->data, AUTO_CONF);
	struct stat about;
	bool ok;

	gathered = (Gathered){.is_public = stat(ha_path("%s/postgresql.conf", local->config).text, &about) == 0 &&
							  (about.st_mode & S_IROTH) != 0 && ha_files_lets_others_in(local->config)};
	started_with[0] = '\0';
	if (command_line)
		ha_settings_of_last_start(local, started_with, sizeof(started_with));
	ok = gather(&gathered, altered != NULL ? altered : "", false, AUTO_CONF, teller, fault) &&
		gather(&gathered, started_with, true, "the server's command line", teller, fault) &&
		(dry_run || write_gathered(local, &gathered, fault));
	free(altered);
	return ok;
}
