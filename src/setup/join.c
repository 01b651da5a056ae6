/*
 * join.c: see join.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "manager/launch.h"
#include "manager/manager.h"
#include "manager/server.h"
#include "peer/probe.h"
#include "setup/defaults.h"
#include "setup/join.h"
#include "setup/leave.h"
#include "common/path.h"
#include "rejoin/gap.h"
#include "settings/alike.h"
#include "member/archived.h"
#include "rejoin/clone/clone_source.h"
#include "rejoin/clone/places.h"
#include "settings/quarantine.h"
#include "settings/sockets.h"
#include "rejoin/clone/suitable.h"
#include "pgtools/pure/saved_config.h"
#include "pgtools/waldump.h"
#include "common/files.h"
#include "common/mac.h"
#include "pgtools/pgconn_pool.h"
#include "common/process.h"
#include "pgtools/login.h"
#include "setup/advertised.h"
#include "peer/address.h"
#include "common/clock.h"
#include "pgtools/pure/ledger.h"
#include "status/pure/members.h"

#define CLUSTER_US (30 * 1000 * HA_US_PER_MS)
#define SLOT_US (30 * 1000 * HA_US_PER_MS)
#define DELAYED_US (60 * 1000 * HA_US_PER_MS)
#define ASK_US (200 * HA_US_PER_MS)
#define PRIORITY 100

/* ---- Checks before anything changes ---- */

/* Do the two have a name or an address in common? If so, the fault says which. */
static bool
ha_newcomer_clashes(const HaMember *member, const HaMember *other, HaFault *fault)
{
	static const char hint[] = "choose another name or address; to replace a lost member, use pg_haops replace; to "
							   "remove a member that a failed join left behind, use pg_haops leave --member";
	char slot[HA_NAME_SIZE + 16];
	char other_slot[HA_NAME_SIZE + 16];

	ha_clone_slot_name(member->name, slot);
	ha_clone_slot_name(other->name, other_slot);
	if (strcmp(member->name, other->name) == 0)
		ha_fault(fault, hint, "member name \"%s\" is already in use", member->name);
	else if (strcmp(slot, other_slot) == 0)
		ha_fault(fault, hint,
				 "the name \"%s\" conflicts with member %s: names must differ in more than case, - "
				 "and _",
				 member->name, other->name);
	else if (strcmp(other->peer_host, member->peer_host) == 0 && other->peer_port == member->peer_port)
		ha_fault(fault, hint, "the peer address %s port %u is already used by member %s", member->peer_host,
				 member->peer_port, other->name);
	else if (strcmp(other->sql_host, member->sql_host) == 0 && other->sql_port == member->sql_port)
		ha_fault(fault, hint, "the address %s port %u is already used by member %s", member->sql_host, member->sql_port,
				 other->name);
	else
		return false;
	return true;
}

/* Names and addresses must be one member's own. Those of `except` (0 = nobody) are about to become free. */
static bool
ha_newcomer_is_unique(const HaConfig *config, const HaMember *member, HaId except, HaFault *fault)
{
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		if (config->member[i].id != except && ha_newcomer_clashes(member, &config->member[i], fault))
			return false;
	}
	return true;
}

/* Finds the member of that name. It must have data, and answer neither the leader nor this program. */
static bool
ha_newcomer_replaces(HaContact *contact, const HaStatus *leader, const char *name, HaMember *dead, HaFault *fault)
{
	static HaStatus own;
	const HaMember *named = ha_reach_named(&leader->config, name, fault);
	const HaSummary *told = named != NULL ? ha_status_summary(leader, named->id) : NULL;

	if (named == NULL)
	{
		snprintf(fault->hint, sizeof(fault->hint),
				 "if an earlier pg_haops replace has already removed the member, run pg_haops join, then pg_haops "
				 "rotate-key");
		return false;
	}
	if ((named->flags & HA_MEMBER_DATA) == 0)
		return ha_fault(fault,
						"remove the witness with pg_haops leave --member, then add a new witness with "
						"pg_haops witness",
						"cannot replace %s, because it is a witness", name);
	if (named->id == leader->id || ha_contact_member(contact, named, &own, HA_CONTACT_ONE_US, HA_FAULT_IGNORED))
		return ha_fault(fault,
						"to clone that member again, run pg_haops reinit; to replace its machine, stop its "
						"server first",
						"cannot replace %s, because it is still running", name);
	if (told != NULL && told->seen_ms <= leader->election_timeout_ms)
		return ha_fault(fault, "if the member failed only moments ago, try again in a few seconds",
						"cannot replace %s, because it still answers the leader's heartbeats", name);
	*dead = *named;
	return true;
}

/* `create` ends the first timeline by a clean shutdown, so no standby has WAL beyond that fork. */
static bool
is_before_creation(const HaControl *control, const HaHistory *history)
{
	return history->count > 1 && history->entry[0].term == 0 &&
		ha_pgdata_control_tli(control) == history->entry[0].tli && control->min_recovery <= history->entry[1].start;
}

/* Is it a stopped standby on the leader's timeline? Reads its control file. */
static bool
ha_newcomer_can_be_adopted(const HaLocal *local, const HaStatus *leader, const HaKey *key, HaControl *control,
						   HaFault *fault)
{
	HaTli tli = ha_history_last(&leader->config.history)->tli;
	pid_t pid;

	if (ha_pgdata_in_use(local->data, &pid))
		return ha_fault(fault, "add --restart, or stop the server first", "a server (process %d) is running in \"%s\"",
						(int) pid, local->data);
	if (!ha_pgdata_control(local->programs, local->data, control, fault))
		return false;
	if (control->state != HA_CONTROL_SHUT_DOWN_STANDBY)
		return ha_fault(fault, "stop the standby with pg_ctl stop -m fast, or use --replace to copy the leader instead",
						"\"%s\" is not a cleanly stopped standby: its state is \"%s\"", local->data,
						control->state_text);
	if (ha_pgdata_control_tli(control) != tli && !is_before_creation(control, &leader->config.history))
		return ha_fault(fault, "let the standby replicate from the leader first, or join with an empty directory",
						"\"%s\" is on timeline %u, but the leader is on timeline %u", local->data,
						ha_pgdata_control_tli(control), tli);
	if (control->tli == tli && control->checkpoint < ha_history_last(&leader->config.history)->start)
		return ha_fault(fault, "join with an empty directory to copy the leader",
						"\"%s\" has run as an independent primary: its timeline %u began earlier than the leader's "
						"timeline with the same number",
						local->data, tli);
	return ha_gap_check_foreign(local, control, leader, key, fault);
}

/* Patroni names a member's slot as pg_haops does, but without the prefix. */
static bool
is_named_after_member(const HaConfig *config, const char *slot)
{
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		char own[HA_NAME_SIZE + 16];

		ha_clone_slot_name(config->member[i].name, own);
		if ((config->member[i].flags & HA_MEMBER_DATA) && strcmp(own, ha_path("pg_haops_%s", slot).text) == 0)
			return true;
	}
	return false;
}

/*
 * Names the replication slots of an adopted standby, and marks them as its own, so that no copy of a slot of the leader
 * replaces one. Those that Patroni has copied, or that pg_haops had, are to be replaced.
 *
 * Patroni 4 also keeps a slot for each other node, which no member will use or advance again. PostgreSQL drops a slot
 * by giving it the suffix .tmp, and removes such a directory when it starts.
 */
static void
keep_adopted_slots(const HaLocal *local, const HaConfig *config)
{
	bool of_patroni = ha_files_exists(ha_path("%s/patroni.dynamic.json", local->data).text);
	glob_t found;

	if (ha_files_glob(local->data, "pg_replslot/*", 0, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++)
	{
		const char *name = strrchr(found.gl_pathv[i], '/') + 1;

		if (strncmp(name, "pg_haops", strlen("pg_haops")) == 0)
			continue;
		if (of_patroni && is_named_after_member(config, name) &&
			rename(found.gl_pathv[i], ha_path("%s.tmp", found.gl_pathv[i]).text) == 0)
		{
			ha_command_say("dropped replication slot %s, which Patroni kept on this server for that member", name);
			continue;
		}
		ha_command_say("replication slot %s retains WAL on this server; if the slot is left over from a previous "
					   "tool, drop it with pg_drop_replication_slot()",
					   name);
		if (!of_patroni && !ha_files_exists(ha_path("%s/" HA_LOCAL_COPIED_SLOT, found.gl_pathv[i]).text))
			(void) ha_files_write_line(found.gl_pathv[i], HA_LOCAL_OWN_SLOT, "", HA_FILE_WARN);
	}
	globfree(&found);
}

/* ---- Before anything is changed ---- */

/* Its clients, and the other servers of the machine, know that of the server that is there. */
static uint16_t
usual_port(const HaLocalPlaces *places, long port, const HaMember *leader)
{
	const char *config = places->config != NULL ? places->config : places->data;
	char programs[PATH_MAX];

	if (port == 0 && ha_files_exists(ha_path("%s/postgresql.conf", config).text) &&
		ha_pgdata_find_programs(places->programs, programs, HA_FAULT_IGNORED))
		(void) ha_pgdata_setting_number(programs, config, "port", &port, HA_FAULT_IGNORED);
	if (port == 0 || port == leader->sql_port)
		return leader->sql_port;
	ha_command_say("this server keeps port %ld, but %s uses port %u: list both ports in the connection strings of "
				   "clients",
				   port, leader->name, leader->sql_port);
	return (uint16_t) port;
}

/* A cluster that was recovered from a backup remembers the members of the lost one. */
static void
resume_former_place(HaJoin *join, const HaMember *leader)
{
	static const char sql[] = "SELECT encode(pg_read_binary_file('" HA_SAVED_FORMER_FILE "', 0, 8000, true), 'escape')";
	char lines[8192];
	HaMember former;

	if (!ha_pgconn_value(ha_member_target(&join->contact.key, leader), HA_SQL(sql), lines, sizeof(lines),
						 HA_FAULT_IGNORED) ||
		!ha_saved_find_member(lines, join->member.name, &former) || (former.flags & HA_MEMBER_DATA) == 0)
		return;
	join->member.priority = former.priority;
	join->member.flags |= former.flags & (HA_MEMBER_TAGS | HA_MEMBER_NO_VOTE);
	ha_command_say("%s gets priority %u and the tags that it had before the cluster was recovered", former.name,
				   former.priority);
}

static bool
check_config(HaJoin *join, HaFault *fault)
{
	const HaMember *leader = ha_config_member(&join->leader.config, join->leader.id);
	HaMember *member = &join->member;

	if (leader == NULL)
		return ha_fault(fault, NULL, "the leader is not listed in its own cluster configuration");
	if (member->sql_port == HA_DEFAULTS_NO_PORT)
		member->sql_port = usual_port(&join->places, join->running.port, leader);
	if (member->sql_host[0] == '\0')
		memcpy(member->sql_host, member->peer_host, sizeof(member->sql_host));
	if (member->sql_host[0] == '\0' && !ha_defaults_host_toward(leader->peer_host, member->sql_host, fault))
		return false;
	ha_defaults_complete_peer(member);
	if (join->given->address == NULL || join->given->peer == NULL)
		ha_command_say("member %s: address %s port %u, peer port %u", member->name, member->sql_host, member->sql_port,
					   member->peer_port);
	if (join->given->dead != NULL &&
		!ha_newcomer_replaces(&join->contact, &join->leader, join->given->dead, &join->dead, fault))
		return false;
	member->priority = join->given->priority >= 0 ? (uint32_t) join->given->priority :
		join->given->dead != NULL				  ? join->dead.priority :
													PRIORITY;
	member->flags |= join->dead.flags;
	if (join->given->priority < 0 && join->given->dead == NULL)
		resume_former_place(join, leader);
	return ha_newcomer_is_unique(&join->leader.config, member, join->dead.id, fault);
}

static HaClone
clone_job(HaJoin *join)
{
	HaClone clone = {
		.programs = join->local.programs,
		.major = join->local.major,
		.target = join->local.data,
		.member = join->member.name,
		.receiver = {join->leader.term, join->member.incarnation, true},
		.leader = ha_config_member(&join->leader.config, join->leader.id),
		.key = &join->contact.key,
		.contact = &join->contact,
		.mapping_count = join->given->mappings.count,
		.wal = join->given->wal != NULL && strcmp(join->given->wal, ha_path("%s/pg_wal", join->local.data).text) != 0 ?
			join->given->wal :
			NULL,
		.teller = ha_command_teller(),
	};

	memcpy(clone.mapping, join->given->mappings.item, sizeof(join->given->mappings.item));
	return clone;
}

static bool
note_leaders_duties(HaJoin *join, const HaClone *clone, HaFault *fault)
{
	static const char sql[] =
		"SELECT current_setting('archive_mode') <> 'off', current_setting('max_worker_processes')";
	PGresult *result = ha_pgconn_query(ha_member_target(clone->key, clone->leader), HA_SQL(sql), fault);
	bool ok = result != NULL;

	join->leader_archives = ha_pgconn_is_true(result, 0, 0);
	join->wishes.leaders_workers = strtol(ha_pgconn_text(result, 0, 1), NULL, 10);
	PQclear(result);
	return ok;
}

static bool
end_quarantine(const HaJoin *join, HaFault *fault)
{
	HaShown shown;
	bool ok = ha_bring_read(&join->contact.key, ha_config_member(&join->leader.config, join->leader.id), true, &shown,
							fault) &&
		ha_quarantine_follow(&join->local, shown.text[HA_SHOWN_SETTINGS], fault);

	ha_bring_free(&shown);
	return ok;
}

static bool
holds_standby(const HaJoinGiven *given)
{
	return !given->replace && given->wal == NULL &&
		ha_files_exists(ha_path("%s/" HA_PGDATA_SIGNAL_STANDBY, given->places.data).text) &&
		!ha_files_exists(ha_path("%s/" HA_LOCAL_STATE "/" HA_STORE_FILE, given->places.data).text);
}

/* All that can be checked while the standby runs comes before its stop. */
static bool
prepare_adoption(HaJoin *join, HaFault *fault)
{
	const HaJoinGiven *given = join->given;
	const HaLocal *local = &join->local;
	bool restarts = given->restart && join->running.port != 0;

	if (!ha_pgdata_control(local->programs, local->data, &join->control, fault))
		return false;
	if (join->control.system_id != join->leader.system_id)
		return ha_fault(fault, "join with an empty directory, or with --replace, to copy the leader",
						"\"%s\" has a different database system identifier than the leader", local->data);
	if (join->running.port != 0 && (!restarts || join->control.state != HA_CONTROL_FOLLOWING))
		return ha_fault(fault,
						restarts ? "only a standby can be adopted; use --replace to copy the leader instead" :
								   "add --restart, or stop the server first",
						"a server is running in \"%s\"", local->data);
	join->wishes.moves_command_line = restarts && !ha_manager()->has_command_line;
	return ha_pgdata_setting(local->programs, local->config, "primary_slot_name", join->old_slot, fault) &&
		ha_setup_begin(&join->before_adoption, local, fault) &&
		ha_settings_gather(local, join->wishes.moves_command_line, false, ha_command_teller(), fault) &&
		ha_pgdata_setting_number(local->programs, local->config, "recovery_min_apply_delay", &join->delay_ms, fault) &&
		ha_settings_check_last_start(local, &join->wishes, given->start && !ha_manager()->keeps_command_line, fault) &&
		ha_settings_check_address(local, &join->wishes, ha_command_teller(), fault) &&
		ha_settings_check(local, join->member.priority > 0, fault) &&
		(!given->start || ha_launch_check_log(given->log, fault)) &&
		(join->wishes.no_tls || ha_settings_check_tls(local, fault)) && ha_running_stop(&join->running, fault) &&
		ha_newcomer_can_be_adopted(local, &join->leader, &join->contact.key, &join->control, fault);
}

static bool
open_directory(HaJoin *join, HaFault *fault)
{
	HaJoinGiven *given = join->given;
	HaPostmaster postmaster;

	if (!ha_server_prepare(&given->places, given->service, fault) ||
		!ha_reach_become_with_key(&given->places, &join->contact.key, fault) ||
		!ha_vacate_refuse_unfinished(given->places.data, fault))
		return false;
	join->places = given->places;
	join->places.key = NULL; /* where the server will look for it */
	given->adopt = given->adopt || holds_standby(given);
	if (given->adopt)
	{
		if (!ha_local_open_plain(&join->local, &join->places, fault))
			return false;
		ha_running_look(&join->running, &join->local, given->log);
		return true;
	}
	ha_pgdata_postmaster(given->places.data, &postmaster);
	join->running = (HaRunning){.port = postmaster.alive ? postmaster.port : 0, .log = given->log};
	return given->replace || ha_vacate_open(&join->local, &join->places, fault);
}

/* The cluster that was recovered has taken the place of that member's, so it can never be one of this cluster. */
static bool
holds_lost_member(const HaJoin *join)
{
	static HaLocal local;
	static HaHard hard;

	return ha_local_open(&local, &join->places, HA_FAULT_IGNORED) && ha_local_peek(&local, &hard, HA_FAULT_IGNORED) &&
		!ha_uuid_equal(&hard.cluster, &join->leader.cluster) &&
		memcmp(hard.cluster.byte, join->leader.cluster.byte, HA_SAVED_LINEAGE_BYTES) == 0;
}

/* The new member will have the leader's settings, apart from those of --set. */
static bool
read_clone_settings(const HaJoin *join, HaClone *clone, HaFault *fault)
{
	static const char *const names[] = HA_CLONE_SETTINGS;

	for (int i = 0; i < HA_CLONE_SETTING_COUNT; i++)
	{
		const char *given = NULL;

		for (int j = 0; j < join->given->settings.count; j++)
		{
			const char *item = join->given->settings.item[j];

			if (strncasecmp(item, names[i], strlen(names[i])) == 0 && item[strlen(names[i])] == '=')
				given = item + strlen(names[i]) + 1;
		}
		clone->insists |= given != NULL && ha_clone_setting(clone, i) == clone->from;
		if (given != NULL)
			snprintf(ha_clone_setting(clone, i), HA_PGDATA_VALUE_SIZE, "%.*s",
					 (int) strcspn(given + (given[0] == '\''), "'"), given + (given[0] == '\''));
		else if (!ha_pgconn_value(ha_member_target(clone->key, clone->leader),
								  HA_SQL("SELECT current_setting($1, true)", names[i]), ha_clone_setting(clone, i),
								  HA_PGDATA_VALUE_SIZE, fault))
			return false;
	}
	return true;
}

/* Nothing is stopped or moved for a cluster that can't be reached, or that refuses the name. */
static bool
look(HaJoin *join, HaFault *fault)
{
	HaClone clone;

	if (!open_directory(join, fault))
		return false;
	join->wishes.no_tls = !ha_login_uses_tls(&join->contact.key);
	if (!ha_probe_port(join->contact.address[0].host, &join->contact.address[0].port, true, true, fault) ||
		!ha_contact_leader(&join->contact, &join->leader, NULL, CLUSTER_US, fault) || !check_config(join, fault) ||
		!ha_advertised_check(&join->member, &join->wishes, join->given->start, fault) ||
		(join->given->start &&
		 !ha_advertised_check_port(&join->wishes, join->running.port, join->given->service, fault)) ||
		!ha_settings_try_wishes(join->given->places.programs, &join->wishes, fault))
		return false;
	clone = clone_job(join);
	if (!ha_clone_cluster_name(&clone, join->cluster, fault) || !ha_suitable_locales(&clone, fault))
		return false;
	if (join->cluster[0] != '\0')
		join->wishes.cluster = join->cluster;
	if (!ha_bring_read(clone.key, clone.leader, false, &join->shown, fault) ||
		!note_leaders_duties(join, &clone, fault) || !read_clone_settings(join, &clone, fault) ||
		!ha_clone_source_check(&clone, &join->leader.config, fault))
		return false;
	if (join->given->network == NULL && join->shown.network[0] != '\0')
		join->wishes.network = join->shown.network;
	if (join->given->adopt)
		return prepare_adoption(join, fault);
	join->vacated.is_of_lost_cluster = join->given->replace && holds_lost_member(join);
	if (!ha_bring_check(&join->places, fault) ||
		(join->given->replace &&
		 !(ha_vacate(&join->vacated, &join->places, join->given->wal != NULL, fault) &&
		   ha_local_open_new(&join->local, &join->places, fault))))
		return false;
	if (join->shown.issuer[0] != '\0')
		ha_command_say("the leader uses a certificate issued by a CA; for this member, set ssl_cert_file and "
					   "ssl_key_file at the end of postgresql.conf");
	clone = clone_job(join);
	return ha_clone_list_tablespaces(&clone, fault) && ha_clone_check(&clone, fault) &&
		ha_suitable_settings(&clone, &join->wishes, fault);
}

/* ---- The cluster ---- */

static bool
ask_to_add(HaJoin *join, HaFault *fault)
{
	HaRequest request = {.kind = HA_REQUEST_ADD_MEMBER};
	HaReply reply;
	HaTerm term = join->leader.term;

	if (join->given->dead != NULL && ha_newcomer_clashes(&join->member, &join->dead, HA_FAULT_IGNORED))
	{
		join->dead_dropped = ha_leave_drop(&join->contact, &join->dead, CLUSTER_US, fault);
		if (!join->dead_dropped)
		{
			snprintf(fault->hint, sizeof(fault->hint),
					 "specify a different --name and different addresses, so that the lost member "
					 "is removed after the new member has joined");
			return false;
		}
	}
	if (!ha_mac_random(&join->member.incarnation, sizeof(join->member.incarnation)))
		return ha_fault(fault, NULL, "could not generate random numbers");
	request.member = join->member;
	if (!ha_contact_request(&join->contact, 0, &request, &reply, CLUSTER_US, fault))
		return false;
	join->member.id = reply.id;
	join->added = true;
	return ha_contact_leader(&join->contact, &join->leader, NULL, CLUSTER_US, fault) &&
		(join->leader.term == term || ha_fault(fault, "try again", "the leader changed during the join"));
}

/* ---- The data directory ---- */

static bool
bring_configuration(HaJoin *join, HaFault *fault)
{
	if (!ha_bring_into_copy(&join->shown, &join->local, join->places.config, ha_command_teller(), fault))
		return false;
	return join->places.config != NULL || ha_settings_drop_paths(&join->local, fault);
}

static bool
copy_leader(HaJoin *join, HaFault *fault)
{
	HaClone clone = clone_job(join);
	HaStatus after;
	bool ready;

	join->existed = ha_files_exists(join->local.data);
	ha_pgconn_pool_begin();
	ready = ha_clone_await_slot(&clone, SLOT_US, fault) && ha_clone_list_tablespaces(&clone, fault) &&
		ha_clone_check(&clone, fault) && read_clone_settings(join, &clone, fault);
	ha_pgconn_pool_end();
	if (!ready)
		return false;
	join->copy = clone;
	join->copied = ha_clone_source_run(&clone, fault);
	if (!join->copied || !ha_places_settle_copy(&clone, fault) ||
		!ha_contact_leader(&join->contact, &after, NULL, CLUSTER_US, fault))
		return false;
	if (after.id != join->leader.id || after.term != join->leader.term)
		return ha_fault(fault, "try again", "the leader changed during the copy");
	join->leader = after;
	return bring_configuration(join, fault) && ha_local_settle(&join->local, &join->places, fault) &&
		ha_pgdata_control(join->local.programs, join->local.data, &join->control, fault);
}

/* The state of a member that has not voted and confirmed no heartbeat, and whose WAL is the leader's. */
static bool
write_state(HaJoin *join, HaFault *fault)
{
	HaHard hard;

	memset(&hard, 0, sizeof(hard));
	hard.cluster = join->leader.cluster;
	hard.system_id = join->leader.system_id;
	hard.id = join->member.id;
	hard.incarnation = join->member.incarnation;
	hard.term = join->leader.term;
	hard.election_timeout_ms = join->leader.election_timeout_ms;
	hard.config = join->leader.config;
	hard.history = join->leader.config.history;
	/* A copy is not consistent before it has streamed, so nothing can be compared before; the copying was the joining.
	 */
	hard.joined_term = join->given->adopt ? 0 : join->leader.term;
	if (ha_files_exists(join->local.state) && ha_store_set_aside(join->local.state) == HA_STORE_FAILED)
		return ha_fault(fault, NULL, "could not rename the old state file in \"%s\": %s", join->local.state,
						strerror(errno));
	(void) ha_files_remove(join->local.state, HA_LOCAL_NEEDS_CLONE, HA_FILE_WARN);
	return ha_setup_state(&join->local, &hard, fault);
}

/* Later names are those of files that wait to be used again. */
static bool
mark_adopted(const HaJoin *join, HaFault *fault)
{
	const HaControl *control = &join->control;
	HaLsn end = control->min_recovery > control->checkpoint ? control->min_recovery : control->checkpoint;
	char next[HA_WALDUMP_NAME_SIZE];

	ha_waldump_name(ha_pgdata_control_tli(control), end + control->segment_bytes, control->segment_bytes, next);
	return ha_archived_mark(join->local.data, next, fault);
}

static bool
drop_addresses(HaJoin *join, HaFault *fault)
{
	char of_leader[HA_PGDATA_VALUE_SIZE];

	return ha_pgconn_value(ha_member_target(&join->contact.key,
											ha_config_member(&join->leader.config, join->leader.id)),
						   HA_SQL("SHOW listen_addresses"), of_leader, sizeof(of_leader), fault) &&
		ha_settings_drop_addresses(&join->local, &join->wishes, of_leader, ha_command_teller(), fault);
}

static void
tell_kept(const HaJoin *join)
{
	char mode[HA_PGDATA_VALUE_SIZE];

	keep_adopted_slots(&join->local, &join->leader.config);
	if (join->leader_archives && ha_local_setting_if_known(&join->local, "archive_mode", mode, HA_FAULT_IGNORED) &&
		strcmp(mode, "off") == 0)
		ha_command_say("the leader archives WAL, but archive_mode is off on this server; configure archiving, or "
					   "it will stop when this server becomes the leader");
	ha_command_say("this server keeps its own settings; run pg_haops config diff to compare them with the leader's");
}

/* Behind NAT the web port cannot be at the advertised address: it listens where PostgreSQL does. */
static bool
inherit_web(HaJoin *join, HaAlike alike, HaFault *fault)
{
	HaMember local = join->member;

	if (strcmp(join->wishes.sql_host, "*") == 0 && ha_address_is_foreign(local.sql_host, 0))
	{
		snprintf(local.sql_host, sizeof(local.sql_host), "%s", strchr(local.sql_host, ':') != NULL ? "::" : "0.0.0.0");
		if (ha_address_is_foreign(local.peer_host, 0))
			memcpy(local.peer_host, local.sql_host, sizeof(local.peer_host));
	}
	alike.member = &local;
	return ha_alike_web(&alike, &join->wishes, fault);
}

/* An adopted standby keeps its configuration, and so does a copy whose files lie outside the data directory. */
static bool
choose_sockets(HaJoin *join, HaFault *fault)
{
	bool is_copied = !join->given->adopt && strcmp(join->local.config, join->local.data) == 0;

	return (join->given->adopt && (!join->given->start || join->running.port != 0)) ||
		(!is_copied && ha_manager()->keeps_command_line) ||
		ha_sockets_choose(&join->local, is_copied ? HA_SOCKETS_COPIED : HA_SOCKETS_OWN, &join->wishes,
						  ha_command_teller(), fault);
}

/* The cluster's settings travel in the WAL, but a delayed standby needs them at once: they say where etcd is. */
static bool
copy_cluster_settings(HaJoin *join, HaFault *fault)
{
	static const char sql[] =
		"SELECT convert_from(coalesce(pg_read_binary_file($1, 0, 1000000, true), ''), 'SQL_ASCII')";
	static char ledger[HA_LEDGER_SIZE];
	const HaMember *leader = ha_config_member(&join->leader.config, join->leader.id);
	HaPath path = ha_path("%s/" HA_LEDGER_FILE, join->local.data);

	return ha_pgconn_value(ha_member_target(&join->contact.key, leader), HA_SQL(sql, HA_LEDGER_FILE), ledger,
						   sizeof(ledger), fault) &&
		ha_files_write(path.text, ledger, strlen(ledger), 0600, fault);
}

static bool
write_all(HaJoin *join, HaFault *fault)
{
	const HaAlike alike = {&join->contact.key, &join->leader, &join->member, &join->local, ha_command_teller()};
	HaSetup setup;
	bool ok;

	if (!ha_setup_begin(&setup, &join->local, fault))
		return false;
	ok = (join->given->adopt ? mark_adopted(join, fault) :
							   ha_settings_drop_copied(&join->local, ha_command_teller(), fault)) &&
		ha_setup_secrets(&join->local, &join->contact.key, fault) && write_state(join, fault) &&
		ha_settings_hba(&join->local, &join->wishes, fault) && inherit_web(join, alike, fault) &&
		ha_alike_channels(&alike, fault) && choose_sockets(join, fault) &&
		(join->given->adopt || ha_alike_sockets(&alike, &join->shown, &join->wishes, fault)) &&
		ha_settings_write(&join->local, &join->control, &join->wishes, fault) &&
		(join->given->adopt || drop_addresses(join, fault)) && (!join->given->adopt || end_quarantine(join, fault)) &&
		(join->delay_ms == 0 || copy_cluster_settings(join, fault));
	ha_settings_tell_overridden(&join->local, &join->wishes, ha_command_teller());
	if (ok && join->given->adopt)
		tell_kept(join);
	if (ok)
		ha_setup_keep(&setup);
	else
		ha_setup_undo(&setup);
	return ok;
}

/* Not around the copy: a firewall may drop a connection that is idle for hours. */
static bool
with_pool(bool (*step)(HaJoin *, HaFault *), HaJoin *join, HaFault *fault)
{
	bool ok;

	ha_pgconn_pool_begin();
	ok = step(join, fault);
	ha_pgconn_pool_end();
	return ok;
}

bool
ha_join_make(HaJoin *join, HaFault *fault)
{
	if (with_pool(look, join, fault) && ask_to_add(join, fault) && (join->given->adopt || copy_leader(join, fault)) &&
		with_pool(write_all, join, fault))
	{
		ha_setup_keep(&join->before_adoption);
		return true;
	}
	ha_setup_undo(&join->before_adoption);
	if (join->copied)
		ha_clone_remove(&join->copy, join->existed);
	if (join->places.config != NULL)
		ha_bring_undo(join->places.config);
	ha_process_clear_interrupt();
	if (join->added)
		ha_leave_take_back(&join->contact, &join->member, CLUSTER_US);
	ha_vacate_undo(&join->vacated);
	ha_running_restore(&join->running);
	return false;
}

bool
ha_join_waits_for_delay(HaJoin *join)
{
	static HaStatus leader;
	HaUs until_us = ha_clock_now().mono_us + DELAYED_US;

	while (join->delay_ms > 0 && ha_clock_now().mono_us < until_us && ha_process_pause(ASK_US))
	{
		HaMemberRow row;

		if (!ha_contact_leader(&join->contact, &leader, NULL, HA_CONTACT_ONE_US, HA_FAULT_IGNORED))
			continue;
		row = ha_members_row(&leader, &join->member);
		if (row.summary == NULL)
			continue;
		if (row.summary->joined_term == leader.term && (row.votes || row.no_vote))
			return false;
		if (row.delayed && (row.summary->blocks & HA_BLOCK_NO_WAL))
			return true;
	}
	return false;
}

void
ha_join_drop_old_slot(HaJoin *join)
{
	static const char sql[] =
		"SELECT slot_name, pg_drop_replication_slot(slot_name) FROM pg_replication_slots"
		" WHERE slot_name = $1 AND slot_type = 'physical' AND NOT active AND slot_name !~ '^pg_haops'";
	const HaMember *leader = ha_config_member(&join->leader.config, join->leader.id);
	char dropped[HA_PGDATA_VALUE_SIZE];
	HaFault fault = {.text = ""};

	if (join->old_slot[0] == '\0')
		return;
	if (join->delay_ms > 0)
		ha_command_say("this standby's former replication slot %s on %s may retain WAL that it has not received yet; "
					   "when the delay has passed, drop the slot with pg_drop_replication_slot()",
					   join->old_slot, leader->name);
	else if (!ha_pgconn_value(ha_member_target(&join->contact.key, leader), HA_SQL(sql, join->old_slot), dropped,
							  sizeof(dropped), &fault))
		ha_command_say("could not drop this standby's former replication slot %s, which still retains WAL on the "
					   "leader: %s",
					   join->old_slot, fault.text);
	else if (dropped[0] != '\0')
		ha_command_say("dropped this standby's former replication slot %s on %s", dropped, leader->name);
}
