/*
 * restore_finish.c: of restore.h, the settings of a restored directory: it can be started, and is a server of its own.
 */
#include <errno.h>
#include <stdio.h>

#include "backup/restore.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "common/moment.h"
#include "member/archived.h"
#include "settings/bring.h"
#include "settings/quarantine.h"
#include "settings/restored.h"

#define LINE_SIZE (PATH_MAX + 64)

static bool
append(const HaRestore *restore, const char *file_name, const char *name, const char *value, HaFault *fault)
{
	HaPath path = ha_path("%s/%s", restore->data.text, file_name);
	char line[LINE_SIZE] = "\n";
	FILE *file = ha_conffile_add(line, sizeof(line), name, value) ? fopen(path.text, "ae") : NULL;

	return (file != NULL && (fputs(line, file) < 0) + (fclose(file) != 0) == 0) ||
		ha_file_fault(fault, HA_FILE_WRITE, path.text);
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
	if ((!has_hba && !ha_files_write_line(data, "pg_hba.conf", "local all all peer", fault)) ||
		(!ha_files_exists(ha_path("%s/pg_ident.conf", data).text) &&
		 !ha_files_write_line(data, "pg_ident.conf", "", fault)))
		return false;
	return has_conf ||
		(append(restore, "postgresql.conf", "max_prepared_transactions", ha_path("%u", restore->max_prepared).text,
				fault) &&
		 append(restore, "postgresql.conf", "include_if_exists", HA_LEDGER_FILE, fault));
}

static bool
write_replayed(const HaRestore *restore, const char *name, const char *text, HaFault *fault)
{
	HaPath path = ha_path("%s/%s", restore->data.text, name);

	return text == NULL || ha_files_write(path.text, text, strlen(text), 0600, fault);
}

static void
tell_nothing(void *self, const char *text)
{
	(void) self;
	(void) text;
}

/* Without a saved configuration, the files that came with the backup are all that there is. */
static bool
write_backup_files(const HaRestore *restore, const HaLocal *local, HaFault *fault)
{
	const HaPlan *plan = restore->plan;

	ha_repository_say(
		plan->catalog->repository,
		"settings made with pg_haops config are restored as of the target; changes made after %s with ALTER "
		"SYSTEM, or in postgresql.conf or pg_hba.conf, are not restored",
		ha_moment_text(plan->backup->started_us != 0 ? plan->backup->started_us : plan->backup->ended_us).text);
	if (restore->config == NULL)
		return write_missing(restore, fault);
	ha_repository_say(
		plan->catalog->repository,
		"the backup has no saved configuration, so the server uses the files in \"%s\"; add your settings "
		"and pg_hba.conf lines there before other members join",
		local->config);
	return true;
}

/* The recovery ran without the library, which replays the cluster's settings and the saved ones on a member. */
static bool
write_configuration(HaRestore *restore, const HaLocal *local, HaFault *fault)
{
	const HaPlan *plan = restore->plan;
	const HaRepository *repository = plan->catalog->repository;

	if (!write_replayed(restore, HA_LEDGER_FILE, plan->settings, fault) ||
		!write_replayed(restore, HA_SAVED_FILE, plan->saved_config, fault))
		return false;
	ha_saved_free(&restore->saved);
	if (!ha_saved_read(&restore->saved, NULL, local->data))
		return write_backup_files(restore, local, fault);
	ha_repository_say(repository,
					  "the settings, pg_hba.conf and pg_ident.conf of the leader %s are restored into \"%s\"",
					  ha_saved_fact(&restore->saved, "leader").text, local->config);

	/* These files would be taken for the ones that count. */
	for (int file = 0; restore->config != NULL && file < HA_SHOWN_COUNT; file++)
		(void) ha_files_remove(local->data, ha_shown_names[file], HA_FILE_WARN);
	return ha_saved_write(&restore->saved, local,
						  restore->config != NULL ? repository->teller : (HaTeller){tell_nothing, NULL}, fault);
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

static bool
make_copy(const HaRestore *restore, const HaLocal *local, HaFault *fault)
{
	HaTeller teller = restore->plan->catalog->repository->teller;
	HaPath superuser = ha_saved_fact(&restore->saved, "account");

	(void) ha_files_remove(local->data, HA_SAVED_MISSING_FILE, HA_FILE_WARN);
	return ha_quarantine_begin(local, true, fault) &&
		(restore->use == HA_RESTORE_NEW_CLUSTER || ha_restored_choose_sockets(local, teller, fault)) &&
		ha_restored_admit(local, superuser.text[0] != '\0' ? superuser.text : "postgres", teller, fault);
}

/*
 * The recovery has chosen a timeline that the repository does not have. Another archive may have that number, and
 * archiving would then overwrite its files, or stop at them.
 */
static bool
continue_archive(const HaRestore *restore, const HaLocal *local, HaFault *fault)
{
	const HaRepository *repository = restore->plan->catalog->repository;
	char value[HA_PGDATA_VALUE_SIZE];
	HaControl control;
	const char *doubt = NULL;

	if (!ha_pgdata_setting(local->programs, local->config, "archive_mode", value, fault) ||
		!ha_pgdata_control(local->programs, local->data, &control, fault))
		return false;
	if (strcmp(value, "off") == 0)
		return true;
	if (!ha_pgdata_setting(local->programs, local->config, "restore_command", value, fault))
		return false;
	if (strstr(ha_saved_fact(&restore->saved, "protection").text, "archive_command,") != NULL)
		doubt = "its command may have held a secret, so it was not saved, and must be set again";
	else if (value[0] == '\0' && !ha_repository_has_stanza(repository))
		doubt = "restore_command is not set, so it is unknown whether the archive already has that timeline";
	else if (ha_archived_tli_max(local, control.tli - 1) >= control.tli)
		doubt = "the archive already has that timeline";
	if (doubt != NULL)
		ha_repository_say(repository,
						  "WAL of timeline %u is NOT archived: %s; use a new archive, or move that timeline and "
						  "later ones out of the old one, then run ALTER SYSTEM RESET archive_mode and restart",
						  (unsigned) control.tli, doubt);

	/* The old timelines are in the archive, and their last files here may be incomplete. */
	return ha_archived_mark(local->data, ha_path("%08X", (unsigned) control.tli).text, fault) &&
		(doubt == NULL || append(restore, HA_RESTORE_AUTO_CONF, "archive_mode", "off", fault));
}

bool
ha_restore_finish(HaRestore *restore, HaFault *fault)
{
	static const char *const names[] = {"hba_file", "ident_file", "external_pid_file", NULL};
	static HaLocal local;
	const HaRepository *repository = restore->plan->catalog->repository;
	HaPath work = ha_path("%s/" HA_RESTORE_WORK, restore->data.text);
	HaPath conf = ha_path("%s/" HA_RESTORE_AUTO_CONF, restore->data.text);
	HaPath aside = ha_path("%s/" HA_RESTORE_AUTO_CONF, work.text);
	bool subscribes = restore->use == HA_RESTORE_LOST_CLUSTER && ha_restore_may_subscribe(restore);
	int count;

	snprintf(local.data, sizeof(local.data), "%s", restore->data.text);
	snprintf(local.config, sizeof(local.config), "%s", restore->config != NULL ? restore->config : local.data);
	snprintf(local.programs, sizeof(local.programs), "%s", repository->programs);
	if (rename(aside.text, conf.text) != 0 && errno != ENOENT)
		return ha_file_fault_rename(fault, aside.text, conf.text);
	if (!ha_files_remove_tree(work.text, fault))
		return false;
	if (!write_configuration(restore, &local, fault) || !ha_conffile_unset(conf.text, names, &count, fault) ||
		(restore->config == NULL && !keep_places_here(restore, fault)) ||
		!ha_restored_fit(&local, repository->teller, fault))
		return false;
	if (restore->use != HA_RESTORE_LOST_CLUSTER)
		return make_copy(restore, &local, fault);
	return ha_quarantine_stop_subscribing(&local, subscribes, fault) && continue_archive(restore, &local, fault);
}
