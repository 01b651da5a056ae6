/*
 * reach.c: see reach.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <sys/stat.h>
#include <pwd.h>
#include <string.h>

#include "manager/machine.h"
#include "operate/reach.h"
#include "common/pure/foreign_message.h"
#include "pgtools/member_query.h"
#include "member/witness.h"
#include "common/files.h"
#include "common/format.h"
#include "pgtools/login.h"
#include "pgtools/pgconn.h"
#include "common/process.h"
#include "common/private.h"
#include "status/pure/members.h"
#include "peer/resolver.h"
#include "common/clock.h"
#include "settings/renamed_check.h"

bool
ha_reach_is_witness(const char *directory)
{
	char state[PATH_MAX];
	char version[PATH_MAX];

	return ha_files_path(state, directory, HA_STORE_FILE) && ha_files_exists(state) &&
		ha_files_path(version, directory, "PG_VERSION") && !ha_files_exists(version);
}

static bool
is_standalone(const HaLocalPlaces *places)
{
	HaPath config = ha_path("%s/postgresql.conf", places->config != NULL ? places->config : places->data);

	return ha_files_exists(ha_path("%s/PG_VERSION", places->data).text) &&
		!ha_local_is_of_member(places->data, config.text);
}

static bool
read_state(HaReach *reach, HaFault *fault)
{
	if (ha_private_revoke_group(reach->local.state))
		ha_command_warn(&(HaFault){.text = HA_PRIVATE_REVOKED});
	return (reach->moved && ha_store_peek(reach->local.state, &reach->hard) == HA_STORE_FOREIGN) ||
		ha_local_peek(&reach->local, &reach->hard, fault);
}

static bool
open_witness(HaReach *reach, HaFault *fault)
{
	HaLocal *local = &reach->local;

	if (realpath(reach->places.data, local->state) == NULL)
		return ha_fault(fault, NULL, "could not find directory \"%s\"", reach->places.data);
	if (reach->places.key != NULL)
		snprintf(local->key_file, sizeof(local->key_file), "%s", reach->places.key);
	else if (!ha_files_path(local->key_file, local->state, HA_WITNESS_KEY))
		return ha_fault(fault, NULL, "the path of the witness's key file is too long");
	local->state_inside = false;
	if (!ha_format_check_member(local->state, fault) || !read_state(reach, fault))
		return false;
	if (reach->places.key == NULL && reach->needs_sql)
		return ha_fault(fault, "run this command on a node, or specify the cluster's key with --key",
						"cannot log in to PostgreSQL with a witness key");
	if (reach->places.key == NULL)
		reach->contact.witness = reach->hard.incarnation;
	return true;
}

bool
ha_reach_open_local(HaReach *reach, HaFault *fault)
{
	const HaMember *self;

	if (!ha_machine_become_owner(&reach->places, fault))
		return false;
	reach->is_standalone = reach->allows_standalone && is_standalone(&reach->places);
	if (reach->is_standalone)
		return true;
	if (ha_reach_is_witness(reach->places.data))
	{
		if (!open_witness(reach, fault))
			return false;
	}
	else if (!ha_local_look(&reach->local, &reach->places, fault) || !read_state(reach, fault))
		return false;
	if (!ha_local_read_key(reach->local.key_file, &reach->contact.key, fault))
		return false;
	reach->is_local = true;
	ha_resolver_keep_in(reach->local.state);
	ha_contact_add_config(&reach->contact, &reach->hard.config);
	self = ha_config_member(&reach->hard.config, reach->hard.id);
	if (self != NULL)
		ha_contact_add(&reach->contact, self->peer_host, self->peer_port);
	return true;
}

static void
tell_exposed_key(const HaLocalPlaces *places)
{
	char data[PATH_MAX];
	char key[PATH_MAX];

	if (places->key != NULL && realpath(places->data, data) != NULL && realpath(places->key, key) != NULL &&
		ha_settings_path(data, key) != key && strstr(key + strlen(data), "/pgsql_tmp") == NULL)
		ha_command_say("remove \"%s\" afterwards: this key file is in the data directory, so every base backup "
					   "would contain it",
					   key);
}

bool
ha_reach_become_with_key(HaLocalPlaces *places, HaKey *key, HaFault *fault)
{
	bool read = places->key == NULL || ha_key_read(places->key, key) == HA_KEY_OK;
	bool lends = geteuid() == 0;
	const struct passwd *owner;
	struct stat file;

	if (!ha_machine_become_owner(places, fault))
		return false;
	/* Any account can make a directory that looks like a server's. */
	owner = lends && geteuid() != 0 && places->key != NULL && read ? getpwuid(geteuid()) : NULL;
	if (owner != NULL && strcmp(owner->pw_name, "postgres") != 0 && strcmp(places->data, HA_WITNESS_STATE) != 0 &&
		(stat(places->key, &file) != 0 || file.st_uid != owner->pw_uid))
		return ha_fault(fault,
						"specify another directory with --data; if the directory is correct, make its owner the "
						"owner of the key file",
						"\"%s\" belongs to user %s, who would gain access to the cluster's key", places->data,
						owner->pw_name);
	tell_exposed_key(places);
	return read || ha_local_read_key(places->key, key, fault);
}

void
ha_reach_close(HaReach *reach)
{
	ha_contact_end(&reach->contact);
}

const HaMember *
ha_reach_named(const HaConfig *config, const char *name, HaFault *fault)
{
	char names[512] = "";
	size_t used = 0;

	for (uint32_t i = 0; i < config->member_count; i++)
	{
		if (strcmp(config->member[i].name, name) == 0 && ha_member_is_arbiter(&config->member[i]))
		{
			ha_fault(fault, "use pg_haops consensus to add or remove the arbiter", "%s is the arbiter, not a server",
					 name);
			return NULL;
		}
		if (strcmp(config->member[i].name, name) == 0)
			return &config->member[i];
		used += (size_t) snprintf(names + used, sizeof(names) - used, "%s%s", i > 0 ? ", " : "",
								  config->member[i].name);
	}
	ha_fault(fault, NULL, "no member is called \"%.40s\"; the members are %s", name, names);
	return NULL;
}

bool
ha_reach_all_proven(HaReach *reach, const HaStatus *leader)
{
	static HaStatus own;

	for (const HaMember *member = leader->config.member; member < leader->config.member + leader->config.member_count;
		 member++)
	{
		if (member->id != leader->id && (member->flags & HA_MEMBER_DATA) && !ha_members_row(leader, member).delayed &&
			(!ha_contact_member(&reach->contact, member, &own, HA_CONTACT_ONE_US, HA_FAULT_IGNORED) ||
			 (own.pg.blocks & HA_BLOCK_UNPROVEN) || own.lockout_left_us > 0))
			return false;
	}
	return true;
}

bool
ha_reach_wal_refused(const HaReach *reach, const HaMember *member, bool logs_in, HaFault *fault)
{
	const HaMemberLogin login = {&reach->contact.key, member, "pg_haops", .limit_us = HA_CONTACT_ONE_US,
								 .replication = true};
	HaFault said = {.text = ""};
	bool harmless;

	ha_pgconn_close(ha_pgconn_open(ha_member_login(&login), &said));

	/* The first two are cluster/server/admission.c's: it does not lead, or we do not say which member we are. */
	harmless = ha_fault_has_sqlstate(&said, HA_SQLSTATE_CANNOT_CONNECT_NOW) ||
		ha_fault_has_sqlstate(&said, HA_SQLSTATE_INSUFFICIENT_PRIVILEGE) ||
		ha_fault_has_sqlstate(&said, HA_SQLSTATE_TOO_MANY_CONNECTIONS) || said.code == HA_FAULT_TIMEOUT;
	if ((!logs_in || harmless) && !ha_foreign_says(said.text, HA_FOREIGN_HBA_REJECTS))
		return false;
	ha_fault(fault,
			 "put the rules of pg_haops at the top of that member's pg_hba.conf, as on the other members, and reload",
			 "could not open a replication connection from this machine to %s: %s", member->name, said.text);
	return true;
}

bool
ha_reach_would_start(const HaReach *reach, const HaMember *member, HaFault *fault)
{
	static const char failed[] = "error: ";
	char answer[256] = "";
	char rules[128];
	HaFault why;

	if (member == NULL || (member->flags & HA_MEMBER_DATA) == 0)
		return true;
	if (!ha_pgconn_value(ha_member_target(&reach->contact.key, member), HA_SQL("SHOW pg_haops.shown_start"), answer,
						 sizeof(answer), &why))
		ha_command_say("could not check whether %s would start again: the query to its server failed", member->name);
	else if (!ha_renamed_check_node(&reach->contact.key, member, &why) && why.lasting)
	{
		*fault = why;
		return false;
	}
	else if (strncmp(answer, "ok", 2) == 0 &&
			 ha_pgconn_value(ha_member_target(&reach->contact.key, member), HA_SQL_LITERALS(HA_LOGIN_TRY_SQL, ""),
							 rules, sizeof(rules), &why) &&
			 rules[0] != '\0')
		snprintf(answer, sizeof(answer), "%s%s", failed, rules);
	ha_fault_clean(answer);
	return strncmp(answer, failed, strlen(failed)) != 0 ||
		ha_fault(fault, "fix the configuration on that member; its server is still running",
				 "%s would not start again: %s", member->name, answer + strlen(failed));
}

/* The leader stores the request first, and changes the voters when that is safe. */
bool
ha_reach_ask_member(const HaReach *reach, const HaMember *member, const HaRequest *request, HaAnswer *answer,
					HaFault *fault)
{
	const HaPlace place = ha_operator_place(member);
	HaOperator *op = ha_contact_open(&reach->contact, &place, HA_CONTACT_ONE_US, fault);
	HaReply reply = {.answer = HA_ANSWER_NOT_READY};
	bool ok = op != NULL && ha_operator_request(op, request, &reply, HA_CONTACT_ONE_US, fault);

	ha_operator_close(op);
	*answer = reply.answer;
	return ok;
}

bool
ha_reach_await_vote(HaReach *reach, HaId id, bool votes, HaStatus *status, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + reach->limit_us;

	while (ha_contact_leader(&reach->contact, status, NULL, reach->limit_us, fault))
	{
		if (ha_status_has_vote(status, id, votes))
			return true;
		if (ha_clock_now().mono_us >= until_us || !ha_process_pause(50 * HA_US_PER_MS))
			return ha_fault(fault,
							votes ? "make sure that the member is running; it gets its vote when it has caught up" :
									"make sure that the other members are running; the vote is revoked when enough "
									"of them answer",
							"the change is stored, but not in effect yet");
	}
	return false;
}
