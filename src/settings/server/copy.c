/*
 * copy.c: see copy.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/copy.h"

#include <unistd.h>

#include "access/xact.h"
#include "access/xlogrecovery.h"
#include "member/archived.h"
#include "member/local.h"
#include "postmaster/bgworker.h"
#include "runtime/server/hook.h"
#include "settings/quarantine.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "pgtools/login.h"
#include "libpq/auth.h"
#include "pgtools/pure/ledger.h"
#include "runtime/server/guc.h"
#include "settings/server/addresses.h"
#include "settings/server/shown.h"
#include "storage/fd.h"
#include "utils/guc.h"

#define ALTERED_BYTES_MAX (4 << 20)

static bool
lacks_state(char directory[MAXPGPATH])
{
	ha_guc_state_path(NULL, directory);
	return access(directory, F_OK) != 0 && errno == ENOENT;
}

/*
 * Some backup tools leave the state directory empty, not out. A volume that is not mounted looks the same: so not when
 * the label is that of a join, a clone or a rewind.
 */
static void
drop_empty_state(void)
{
	char *label = ha_files_read(BACKUP_LABEL_FILE, ALTERED_BYTES_MAX, NULL);

	if (label != NULL && strstr(label, "LABEL: " HA_LOCAL_CLONE_LABEL "\n") == NULL &&
		strstr(label, "BACKUP METHOD: pg_rewind") == NULL)
		(void) rmdir(HA_LOCAL_STATE);
	free(label);
}

/* A backup may also have caught the temporary file from which that one is renamed. */
static bool
holds_only_addresses(void)
{
	DIR *folder = AllocateDir(HA_LOCAL_FOLDER);
	const struct dirent *entry;
	bool only = true;

	while ((entry = ReadDir(folder, HA_LOCAL_FOLDER)) != NULL)
		only = only &&
			(strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0 ||
			 strncmp(entry->d_name, HA_ADDRESSES_FILE, strlen(HA_ADDRESSES_FILE)) == 0);
	FreeDir(folder);
	return only;
}

/* Recovery then never ends by itself, not even at a recovery target or after a restart. */
static void
keep_read_only(void)
{
	HaFault fault;

	if (!ha_conffile_keep_line(PG_AUTOCONF_FILENAME, "recovery_target_action = 'pause'", &fault))
		ereport(FATAL, (errmsg("pg_haops: %s", fault.text)));
	SetConfigOption("recovery_target_action", "pause", PGC_POSTMASTER, PGC_S_OVERRIDE);
	if (!ha_files_write(STANDBY_SIGNAL_FILE, "", 0, 0600, &fault))
		ereport(FATAL, (errcode_for_file_access(), errmsg("pg_haops: %s", fault.text)));
}

/* A setting of a library that is loaded later is a placeholder here, which that library takes over. */
static void
begin_quarantine(void)
{
	const char *unset = ha_quarantine_unset_value(DataDir);
	char share[MAXPGPATH];

	get_share_path(my_exec_path, share);
	for (const HaQuarantineRule *rule = ha_quarantine_rules; rule->setting != NULL; rule++)
	{
		const char *value = GetConfigOption(rule->setting, true, false);
		HaFault fault;

		if (!ha_quarantine_applies(rule, shared_preload_libraries_string, share,
								   value != NULL && value[0] != '\0' ? value : unset))
			continue;
		if (!ha_conffile_keep_line(PG_AUTOCONF_FILENAME, ha_quarantine_line(rule).text, &fault))
			ereport(FATAL, (errmsg("pg_haops: %s", fault.text)));
		SetConfigOption(rule->setting, rule->value, PGC_POSTMASTER, PGC_S_FILE);
	}
}

/* With a primary or an archive to follow it may be meant as a standby, and stays one. */
static void
release(void)
{
	bool archived = recoveryRestoreCommand != NULL && recoveryRestoreCommand[0] != '\0';
	bool standby = (PrimaryConnInfo != NULL && PrimaryConnInfo[0] != '\0') ||
		(archived && ha_files_exists(STANDBY_SIGNAL_FILE) && !ha_files_exists(RECOVERY_SIGNAL_FILE));
	char directory[MAXPGPATH];
	HaFault fault;
	bool held;

	if (!ha_local_is_of_member(DataDir, ConfigFileName) || !ha_files_exists(BACKUP_LABEL_FILE) ||
		!lacks_state(directory) || !holds_only_addresses())
		return;
	if (ha_shown_member_file() != NULL)
		ereport(FATAL,
				(errmsg("pg_haops: this is a base backup, but its configuration includes the file \"%s\" of a "
						"cluster member",
						ha_shown_member_file()),
				 errhint("Point the two include_if_exists lines at the end of postgresql.conf to this data "
						 "directory.")));
	begin_quarantine();
	held = !standby && ha_addresses_include_this_server();
	if (held)
		keep_read_only();
	if ((!standby && !held && !ha_files_remove(DataDir, STANDBY_SIGNAL_FILE, &fault)) ||
		!ha_files_remove_tree(HA_LOCAL_FOLDER, &fault) || !ha_files_sync_directory(DataDir, &fault))
		ereport(FATAL, (errcode_for_file_access(), errmsg("pg_haops: %s", fault.text)));
	if (held)
	{
		ereport(WARNING,
				(errmsg("pg_haops: this base backup was restored at the address of a member, so it stays read-only"),
				 errdetail("Another member may be the leader, and clients could write to both."),
				 errhint("To make this server a member again, remove the old member with \"pg_haops leave "
						 "--member\" and run \"pg_haops join --replace\". If the whole cluster is lost, run "
						 "\"pg_ctl promote\".")));
		return;
	}
	ereport(WARNING,
			(errmsg("pg_haops: this is a base backup of a member; starting as a %s",
					standby ? "plain standby" : "standalone server that accepts writes"),
			 errdetail("To protect the original cluster, these are off: %s.", ha_quarantine_describe(DataDir).text),
			 errhint("Do not let the cluster's clients connect to this server; " HA_QUARANTINE_ADVICE ".")));
}

/* A copy is started as its origin is, and the command line counts more than those lines. */
static void
keep_silent(void)
{
	char *altered = ha_files_read(PG_AUTOCONF_FILENAME, ALTERED_BYTES_MAX, NULL);

	for (const HaQuarantineRule *rule = ha_quarantine_rules; rule->setting != NULL; rule++)
	{
		if (ha_quarantine_holds(altered, rule->setting) && GetConfigOption(rule->setting, true, false) != NULL &&
			ha_setting(rule->setting)->source == PGC_S_ARGV)
			SetConfigOption(rule->setting, rule->value, PGC_POSTMASTER, PGC_S_OVERRIDE);
	}
	free(altered);
}

static void
claim_outside_state(void)
{
	char directory[MAXPGPATH];
	HaFault fault;

	if (!ha_files_exists(HA_LOCAL_FOLDER) || lacks_state(directory) || !is_absolute_path(ha_guc_state_directory) ||
		path_is_prefix_of_path(DataDir, directory))
		return;
	if (!ha_local_owns_state(DataDir, directory, &fault))
		ereport(FATAL, (errmsg("pg_haops: %s", fault.text), errhint("%s", fault.hint)));
	(void) ha_files_write_line(directory, HA_LOCAL_OWNER, DataDir, HA_FILE_WARN);
}

/* Such a worker reads its subscription in a transaction before it connects. */
static void
refuse_subscriber(XactEvent event, void *arg)
{
	if (event == XACT_EVENT_PRE_COMMIT && MyBgworkerEntry != NULL &&
		(strcmp(MyBgworkerEntry->bgw_function_name, "pglogical_apply_main") == 0 ||
		 strcmp(MyBgworkerEntry->bgw_function_name, "pglogical_sync_main") == 0))
		ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("pg_haops: the subscriptions of pglogical are off in this copy"),
				errhint("See " HA_QUARANTINE_PGLOGICAL " in postgresql.auto.conf."));
}

void
ha_copy_release(void)
{
	const char *pglogical;

	claim_outside_state();
	drop_empty_state();
	release();
	if (!ha_files_exists(HA_LOCAL_FOLDER) && ha_conffile_includes(ConfigFileName, HA_LEDGER_FILE))
	{
		keep_silent();
		ha_archived_offer_histories(DataDir);
	}
	pglogical = GetConfigOption(HA_QUARANTINE_PGLOGICAL, true, false);
	if (pglogical != NULL && strcmp(pglogical, HA_QUARANTINE_PGLOGICAL_OFF) == 0)
		RegisterXactCallback(refuse_subscriber, NULL);
}

void
ha_copy_require_state(void)
{
	char directory[MAXPGPATH];

	if (lacks_state(directory))
		ereport(FATAL,
				(errmsg("pg_haops: state directory \"%s\" does not exist", directory),
				 errhint("If the directory is on a volume, mount the volume. To turn this server into a plain "
						 "standby, run \"pg_haops uninstall\".")));
}

static ClientAuthentication_hook_type prev_authentication;

static void
refuse_members(Port *port, int status)
{
	if (prev_authentication != NULL)
		prev_authentication(port, status);
	if (status == STATUS_OK && (ha_login_is_role(port->user_name) || strcmp(port->user_name, HA_LOGIN_BACKUP) == 0))
		ereport(FATAL,
				(errcode(ERRCODE_NO_MEMBER),
				 errmsg("this server is not a member of a cluster, so role \"%s\" cannot log in", port->user_name)));
}

void
ha_copy_install(void)
{
	HA_HOOK_INSTALL(ClientAuthentication_hook, refuse_members, prev_authentication);
}
