/*
 * restore_finish.c: of restore.h, the settings of a restored directory: it can be started, and is a server of its own.
 */
#include <errno.h>
#include <stdio.h>

#include "backup/restore.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "common/moment.h"

#define LINE_SIZE (PATH_MAX + 64)

static bool
append(const HaRestore *restore, const char *file_name, const char *name, const char *value, HaFault *fault)
{
	HaPath path = ha_path("%s/%s", restore->data.text, file_name);
	char line[LINE_SIZE] = "\n";
	FILE *file = ha_conffile_add(line, sizeof(line), name, value) ? fopen(path.text, "ae") : NULL;

	return (file != NULL && (fputs(line, file) < 0) + (fclose(file) != 0) == 0) ||
		ha_fault(fault, NULL, "could not write \"%s\": %s", path.text, strerror(errno));
}

/* A member whose configuration lies elsewhere, as on Debian, has none in its backups. */
static bool
write_missing(const HaRestore *restore, HaFault *fault)
{
	const HaRepository *repository = restore->plan->catalog->repository;
	const char *data = restore->data.text;
	bool has_conf = ha_files_exists(ha_path("%s/postgresql.conf", data).text);
	bool has_hba = ha_files_exists(ha_path("%s/pg_hba.conf", data).text);

	if (!has_conf)
		ha_repository_say(repository,
						  "the backup has no postgresql.conf, so the restored server uses PostgreSQL's "
						  "default settings");
	if (!has_hba)
		ha_repository_say(repository,
						  "the backup has no pg_hba.conf, so the restored server rejects TCP connections "
						  "until you add rules");
	if ((!has_hba && !ha_files_write_line(data, "pg_hba.conf", "local all all peer")) ||
		(!ha_files_exists(ha_path("%s/pg_ident.conf", data).text) && !ha_files_write_line(data, "pg_ident.conf", "")))
		return ha_fault(fault, NULL, "could not write \"%s\": %s", data, strerror(errno));
	return has_conf ||
		(append(restore, "postgresql.conf", "max_prepared_transactions", ha_path("%u", restore->max_prepared).text,
				fault) &&
		 append(restore, "postgresql.conf", "include_if_exists", HA_LEDGER_FILE, fault));
}

/* The recovery ran without the library, which replays them on a member. */
static bool
write_cluster_settings(const HaRestore *restore, HaFault *fault)
{
	const HaPlan *plan = restore->plan;
	HaPath path = ha_path("%s/" HA_LEDGER_FILE, restore->data.text);

	ha_repository_say(
		plan->catalog->repository,
		"settings made with pg_haops config are restored as of the target; changes made after %s with ALTER "
		"SYSTEM, or in postgresql.conf or pg_hba.conf, are not restored",
		ha_moment_text(plan->backup->started_us != 0 ? plan->backup->started_us : plan->backup->ended_us).text);
	return plan->settings == NULL || ha_files_write(path.text, plan->settings, strlen(plan->settings), 0600) ||
		ha_fault(fault, NULL, "could not write \"%s\": %s", path.text, strerror(errno));
}

/* With data_directory, whoever starts the copy would start the original. An included file may set these, too. */
static bool
keep_places_here(const HaRestore *restore, HaFault *fault)
{
	static const char *const names[] = {"data_directory", "hba_file", "ident_file", "external_pid_file", NULL};
	static const char *const below[] = {"", "/pg_hba.conf", "/pg_ident.conf"};
	const HaRepository *repository = restore->plan->catalog->repository;
	int count;
	bool ok = ha_conffile_unset(ha_path("%s/postgresql.conf", restore->data.text).text, names, &count, fault);

	for (int i = 0; ok && i < 3; i++)
	{
		HaPath wanted = ha_path("%s%s", restore->data.text, below[i]);
		char value[HA_PGDATA_VALUE_SIZE] = "";
		HaFault why;

		if (!ha_pgdata_setting(repository->programs, restore->data.text, names[i], value, &why) && i == 0)
			ha_repository_say(repository,
							  "could not read the configuration of the restored server, so check it "
							  "manually: %s",
							  why.text);
		if (strcmp(value, wanted.text) != 0)
			ok = append(restore, "postgresql.conf", names[i], wanted.text, fault);
	}
	return ok;
}

/* Archiving is off: the cluster may still live, and this server's timeline could have the number of its next one. */
bool
ha_restore_finish(HaRestore *restore, HaFault *fault)
{
	static const char *const names[] = {"archive_mode", "hba_file", "ident_file", "external_pid_file", NULL};
	HaPath work = ha_path("%s/" HA_RESTORE_WORK, restore->data.text);
	HaPath conf = ha_path("%s/" HA_RESTORE_AUTO_CONF, restore->data.text);
	int count;

	if ((rename(ha_path("%s/" HA_RESTORE_AUTO_CONF, work.text).text, conf.text) != 0 && errno != ENOENT) ||
		!ha_files_remove_tree(work.text))
		return ha_fault(fault, NULL, "could not write \"%s\": %s", conf.text, strerror(errno));
	return ha_conffile_unset(conf.text, names, &count, fault) &&
		append(restore, HA_RESTORE_AUTO_CONF, "archive_mode", "off", fault) && write_missing(restore, fault) &&
		write_cluster_settings(restore, fault) && keep_places_here(restore, fault);
}
