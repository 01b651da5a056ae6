/*
 * uninstall.c: see uninstall.h.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "activity/query.h"
#include "manager/machine.h"
#include "manager/server.h"
#include "common/path.h"
#include "member/archived.h"
#include "member/contact.h"
#include "rejoin/marker.h"
#include "settings/settings.h"
#include "settings/quarantine.h"
#include "settings/setup.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "pgtools/login.h"
#include "pgtools/pure/ledger.h"
#include "pgtools/pure/saved_config.h"
#include "status/command_output.h"
#include "setup/uninstall.h"

#define REMOVED "pgsql_tmp.uninstalled"

/* Whoever ends a whole cluster promotes one member afterwards, and the state that says which is about to go. */
static void
tell_last_leader(const HaHard *hard)
{
	const HaMember *led = ha_config_member(&hard->config, hard->config.leader);

	if (led != NULL && led->id == hard->id)
		ha_command_say("this server was the last known leader, and may have commits that no other member has");
	else if (led != NULL)
		ha_command_say("the last known leader is %s, which may have commits that this server lacks", led->name);
}

/* One that was removed is not told so. Where nobody answers it may go: as a standby it does no harm. */
static bool
is_released(const HaLocal *local, const HaHard *hard, HaFault *fault)
{
	static HaStatus status;
	HaContact contact = {0};
	const HaMember *self = NULL;
	HaFault silent;

	ha_contact_add_config(&contact, &hard->config);
	if (!ha_local_read_key(local->key_file, &contact.key, &silent) ||
		!(ha_contact_leader(&contact, &status, NULL, HA_CONTACT_ONE_US, &silent) ||
		  ha_contact_any(&contact, &status, HA_CONTACT_ONE_US, &silent)))
	{
		ha_command_say("could not contact the cluster; if the cluster still lists this member, run pg_haops leave "
					   "--member on another member");
		tell_last_leader(hard);
	}
	else if (status.has_config)
		self = ha_config_member(&status.config, hard->id);
	ha_contact_end(&contact);
	return self == NULL || !ha_uuid_equal(&self->incarnation, &hard->incarnation) ||
		ha_fault(fault,
				 "run pg_haops leave first; to remove the whole cluster, run it on each standby, remove "
				 "witnesses with pg_haops leave --member, and uninstall the leader last",
				 "this server still belongs to a cluster of %u members", status.config.member_count);
}

/* *last: the cluster ends with it. */
static bool
may_go(const HaLocal *local, bool *last, HaFault *fault)
{
	static HaHard hard;
	HaControl control;
	pid_t pid;

	*last = false;
	if (ha_pgdata_in_use(local->data, &pid))
		return ha_fault(fault, "stop the server first", "a server (process %d) is running in \"%s\"", (int) pid,
						local->data);
	if (ha_files_exists(ha_path("%s/" HA_MARKER_FILE, local->state).text))
		return ha_fault(fault, "run pg_haops rejoin to finish it", "\"%s\" contains an unfinished rewind or clone",
						local->data);
	if (!ha_pgdata_control(local->programs, local->data, &control, fault))
		return false;
	if (!ha_files_exists(ha_path("%s/" HA_STORE_FILE, local->state).text) ||
		ha_store_peek(local->state, &hard) == HA_STORE_FOREIGN)
		return true;
	if (!ha_local_peek(local, &hard, fault))
		return false;
	if (ha_config_member(&hard.config, hard.id) == NULL)
		return true;
	*last = ha_config_is_single(&hard.config);
	if (*last && ha_config_arbiter(&hard.config) != 0)
		ha_command_say("the cluster's keys remain in etcd; to delete them, run etcdctl del --prefix with the value "
					   "of pg_haops.etcd_prefix");
	if (!*last)
		return is_released(local, &hard, fault);
	return control.state == HA_CONTROL_SHUT_DOWN ||
		ha_fault(fault, "start the server, wait until it is the leader, then stop it cleanly",
				 "the last member was not shut down cleanly as the leader: its state is \"%s\"", control.state_text);
}

[[nodiscard]] static bool
remove_slots(const HaLocal *local, HaFault *fault)
{
	glob_t found;
	bool ok = ha_files_remove_tree(ha_path("%s/pg_replslot/" HA_LOGIN_BACKUP, local->data).text, fault);

	if (ha_files_glob(local->data, "pg_replslot/pg_haops_*", 0, &found) == 0)
	{
		for (size_t i = 0; ok && i < found.gl_pathc; i++)
			ok = ha_files_remove_tree(found.gl_pathv[i], fault);
	}
	globfree(&found);
	return ok;
}

/* They were kept in step with the leader's. They are of use if it is promoted, so they stay. */
static void
tell_leftovers(const HaLocal *local)
{
	glob_t found = {0};
	long delay_ms;

	if (ha_pgdata_setting_number(local->programs, local->config, "recovery_min_apply_delay", &delay_ms,
								 HA_FAULT_IGNORED) &&
		delay_ms > 0)
		printf("recovery_min_apply_delay is still set, so this standby replays WAL with a delay\n");
	(void) ha_files_glob(local->data, "pg_replslot/*", 0, &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
		printf("replication slot %s still exists, and retains WAL until you drop it\n",
			   strrchr(found.gl_pathv[i], '/') + 1);
	globfree(&found);
	printf("pg_hba.conf rejects the roles haops_*; after promotion, set these roles to NOLOGIN\n");
}

/* What the DBA's included files set stays, and without the library nothing keeps it from ordinary roles. */
static void
tell_exposed(const HaLocal *local)
{
	static const char *const names[] = {"archive_command", "on_opening", "on_promote",		 "on_fence",
										"on_demote",	   "on_rejoin",	 "on_leader_change", "on_unfence"};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
	{
		char value[HA_PGDATA_VALUE_SIZE];
		HaFault unset;

		if (ha_pgdata_setting(local->programs, local->config, ha_path("pg_haops.%s", names[i]).text, value, &unset) &&
			value[0] != '\0')
			printf("remove pg_haops.%s from your included configuration files, because every role can now read it "
				   "with SHOW\n",
				   names[i]);
	}
}

/* A folder of the state that is the DBA's: beside the data directory, or in it under a name that no backup copies. */
static bool
keep(const HaLocal *local, const char *name, const char *what, HaFault *fault)
{
	HaPath folder = ha_path("%s/" HA_LOCAL_STATE "/%s", local->data, name);
	HaPath places_to_try[] = {ha_path("%s.%s", local->data, name),
							  ha_path("%s.%s.%d", local->data, name, (int) getpid()),
							  ha_path("%s/pgsql_tmp.%s", local->data, name)};

	if (ha_files_is_empty(folder.text))
		return true;
	for (int i = 0; i < 3; i++)
	{
		if (rename(folder.text, places_to_try[i].text) == 0)
			return printf("moved %s to \"%s\"\n", what, places_to_try[i].text) > 0;
	}
	ha_file_fault_rename(fault, folder.text, places_to_try[2].text);
	return ha_fault_hint(fault, "move the directory out of the data directory manually, then try again");
}

/* Without the library nothing would expire the history, and a later restore would use an outdated configuration. */
[[nodiscard]] static bool
remove_history_and_saved_config(const HaLocal *local, HaFault *fault)
{
	return ha_files_remove_tree(ha_path("%s/" HA_ACTIVITY_DIRECTORY, local->data).text, fault) &&
		ha_files_remove(local->data, HA_SAVED_MISSING_FILE, fault) &&
		ha_files_remove_tree(ha_path("%s/" HA_SAVED_FILE, local->data).text, fault);
}

/* At one moment: without its state the next run would take the last member for a copy. */
[[nodiscard]] static bool
remove_folder(const HaLocal *local, HaFault *fault)
{
	HaPath removed = ha_path("%s/" REMOVED, local->data);

	return ha_files_remove_tree(removed.text, fault) &&
		ha_files_rename(ha_path("%s/" HA_LOCAL_FOLDER, local->data).text, removed.text, fault) &&
		ha_files_remove_tree(removed.text, fault) && ha_files_sync_directory(local->data, fault);
}

static bool
unload_pglogical(const HaLocal *local, HaFault *fault)
{
	bool unloaded;

	if (!ha_quarantine_unload(local, &unloaded, fault))
		return false;
	if (unloaded)
		printf("shared_preload_libraries in postgresql.auto.conf leaves out pglogical, whose subscriptions\n"
			   "would take the cluster's slots; remove that line when this server is the only primary\n");
	return true;
}

/* Two primaries in one archive stop each other's archiving, and mislead a restore; two subscribers share a slot. */
static bool
leave_archive(const HaLocal *local, HaFault *fault)
{
	if (!ha_quarantine_begin(local, false, fault))
		return false;
	printf("to protect the cluster, these are now off: %s;\n"
		   "when this server is the only primary, remove their lines from postgresql.auto.conf, and restart it\n",
		   ha_quarantine_describe(local->data).text);
	return unload_pglogical(local, fault);
}

/* A base backup that has run is a server of its own (settings/server/copy.h), but has the member's lines and roles. */
static bool
uninstall_copy(const HaLocal *local, HaFault *fault)
{
	HaControl control;
	pid_t pid;

	if (!ha_conffile_includes(ha_path("%s/postgresql.conf", local->config).text, HA_LEDGER_FILE))
		return ha_fault(fault, NULL, "\"%s\" is neither a member of a cluster nor a copy of a member", local->data);
	if (ha_pgdata_in_use(local->data, &pid))
		return ha_fault(fault, "stop the server first", "a server (process %d) is running in \"%s\"", (int) pid,
						local->data);
	if (!ha_pgdata_control(local->programs, local->data, &control, fault) ||
		(control.state == HA_CONTROL_SHUT_DOWN && !ha_setup_drop_roles(local, fault)) ||
		!ha_settings_remove(local, fault) || !unload_pglogical(local, fault))
		return false;
	if (!remove_history_and_saved_config(local, fault))
		return false;
	ha_archived_offer_histories(local->data);
	printf("\"%s\" is plain PostgreSQL again\n", local->data);
	tell_exposed(local);
	if (control.state != HA_CONTROL_SHUT_DOWN)
		printf("pg_hba.conf rejects the roles haops_*; once the server accepts writes, set these roles to NOLOGIN\n");
	return true;
}

static bool
has_upstream(const HaLocal *local)
{
	char value[HA_PGDATA_VALUE_SIZE];

	return ha_pgdata_setting(local->programs, local->config, "primary_conninfo", value, HA_FAULT_IGNORED) &&
		value[0] != '\0';
}

static bool
uninstall_member(const HaLocal *local, HaFault *fault)
{
	char web[HA_PGDATA_VALUE_SIZE];
	char library[HA_PGDATA_VALUE_SIZE];
	bool last;

	if (!ha_local_owns_state(local->data, local->state, fault) || !may_go(local, &last, fault) ||
		!ha_local_setting_if_known(local, "pg_haops.web_address", web, fault) ||
		!ha_local_setting_if_known(local, "archive_library", library, fault) ||
		!keep(local, "channels", "the alert channels", fault) ||
		!keep(local, "lost", "the WAL that rewinds discarded", fault))
		return false;
	if (last ? !ha_files_remove(local->data, HA_PGDATA_SIGNAL_STANDBY, fault) :
			   !ha_files_write(ha_path("%s/" HA_PGDATA_SIGNAL_STANDBY, local->data).text, "", 0, 0600, fault))
		return false;
	if (!ha_settings_remove(local, fault) ||
		!(last ? ha_setup_drop_roles(local, fault) && unload_pglogical(local, fault) : leave_archive(local, fault)))
		return false;
	if (!remove_slots(local, fault) || !remove_history_and_saved_config(local, fault) || !remove_folder(local, fault))
		return false;
	printf("\"%s\" is a plain %s\n", local->data,
		   last					   ? "server again, and will accept writes when started" :
			   has_upstream(local) ? "standby, and streams by your own primary_conninfo" :
									 "standby; set primary_conninfo, or promote it");
	tell_exposed(local);
	if (strcmp(library, "pg_haops") == 0)
		printf("archive_command is now set in postgresql.auto.conf, which overrides postgresql.conf;\n"
			   "every role can read it with SHOW, so do not put passwords in it\n");
	if (web[0] != '\0')
		printf("this server no longer answers health checks, so a proxy that uses them will not send clients to "
			   "it\n");
	if (!local->state_inside)
		printf("the state directory \"%s\" is no longer needed\n", local->state);
	if (ha_files_exists(local->key_file))
		printf("the cluster key remains in \"%s\"; remove the file unless another member on this machine uses it\n",
			   local->key_file);
	if (last)
		printf("to remove the views, run DROP EXTENSION pg_haops in each database that has the extension;\n"
			   "then run DROP ROLE haops_alerts, haops_operator, haops_worker;\n"
			   "also drop the role haops_backup, if it remains because of privileges in another database\n");
	else
		tell_leftovers(local);
	return true;
}

bool
ha_uninstall(HaLocalPlaces *places, HaFault *fault)
{
	static HaLocal local;

	return ha_server_prepare(places, false, fault) && ha_machine_become_owner(places, fault) &&
		ha_local_open(&local, places, fault) &&
		(ha_local_is_member(&local) ? uninstall_member : uninstall_copy)(&local, fault) && ha_server_remove(fault);
}
