/*
 * newcomer.c: see newcomer.h.
 */
#include <glob.h>
#include <string.h>

#include "cli/setup/newcomer.h"
#include "rejoin/gap.h"
#include "backup/repository.h"

bool
ha_newcomer_clashes(const HaMember *member, const HaMember *other, HaFault *fault)
{
	static const char hint[] = "give another one; pg_haops replace takes the place of a lost member, "
							   "and leave --member removes one that a broken join has left";
	char slot[HA_NAME_SIZE + 16];
	char other_slot[HA_NAME_SIZE + 16];

	ha_clone_slot_name(member->name, slot);
	ha_clone_slot_name(other->name, other_slot);
	if (strcmp(slot, other_slot) == 0)
		ha_fault(fault, hint, "the name \"%s\" is taken, or differs from %s only in case, - and _", member->name,
				 other->name);
	else if (strcmp(other->peer_host, member->peer_host) == 0 && other->peer_port == member->peer_port)
		ha_fault(fault, hint, "the peer address %s port %u is that of %s", member->peer_host, member->peer_port,
				 other->name);
	else if (strcmp(other->sql_host, member->sql_host) == 0 && other->sql_port == member->sql_port)
		ha_fault(fault, hint, "the address %s port %u is that of %s", member->sql_host, member->sql_port, other->name);
	else
		return false;
	return true;
}

bool
ha_newcomer_is_unique(const HaConfig *config, const HaMember *member, HaId except, HaFault *fault)
{
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		if (config->member[i].id != except && ha_newcomer_clashes(member, &config->member[i], fault))
			return false;
	}
	return true;
}

bool
ha_newcomer_replaces(HaContact *contact, const HaStatus *leader, const char *name, HaMember *dead, HaFault *fault)
{
	static HaStatus own;
	const HaMember *named = ha_reach_named(&leader->config, name, fault);
	const HaSummary *told = named != NULL ? ha_status_summary(leader, named->id) : NULL;
	HaFault ignored;

	if (named == NULL)
	{
		snprintf(fault->hint, sizeof(fault->hint),
				 "if an earlier replace has removed it, go on with pg_haops join, and then rotate-key");
		return false;
	}
	if ((named->flags & HA_MEMBER_DATA) == 0)
		return ha_fault(fault, "remove it with pg_haops leave --member, and run pg_haops witness", "%s is a witness",
						name);
	if (named->id == leader->id || ha_contact_member(contact, named, &own, HA_CONTACT_ONE_US, &ignored))
		return ha_fault(fault, "pg_haops reinit copies its data anew; if its machine is to go, stop its server first",
						"%s still answers", name);
	if (told != NULL && told->seen_ms <= leader->election_timeout_ms)
		return ha_fault(fault, "if it has only just been lost, run this again in some seconds",
						"%s still answers the leader", name);
	*dead = *named;
	return true;
}

bool
ha_newcomer_can_be_adopted(const HaLocal *local, const HaStatus *leader, const HaKey *key, bool may_lead,
						   HaControl *control, HaFault *fault)
{
	HaTli tli = ha_history_last(&leader->config.history)->tli;
	pid_t pid;

	if (ha_pgdata_in_use(local->data, &pid))
		return ha_fault(fault, "stop it with pg_ctl stop -m fast", "a server (process %d) runs in \"%s\"", (int) pid,
						local->data);
	if (!ha_pgdata_control(local->programs, local->data, control, fault))
		return false;
	if (control->system_id != leader->system_id)
		return ha_fault(fault, "join with an empty directory: it is copied", "\"%s\" is of another PostgreSQL system",
						local->data);
	if (control->state != HA_CONTROL_SHUT_DOWN_STANDBY)
		return ha_fault(fault,
						"only a standby that was stopped with pg_ctl stop -m fast can be adopted; else use --replace",
						"\"%s\" is \"%s\"", local->data, control->state_text);
	if (ha_pgdata_control_tli(control) != tli)
		return ha_fault(fault, "let it follow the leader first, or join with an empty directory",
						"\"%s\" is on timeline %u, the leader on %u", local->data, ha_pgdata_control_tli(control), tli);
	if (control->tli == tli && control->checkpoint < ha_history_last(&leader->config.history)->start)
		return ha_fault(fault, "join with an empty directory: it is copied",
						"\"%s\" has run as a server of its own: its timeline %u began before the leader's", local->data,
						tli);
	return ha_gap_check_foreign(local, control, leader, key, fault) && ha_settings_check(local, may_lead, fault);
}

void
ha_newcomer_tell_slots(const HaLocal *local)
{
	glob_t found;

	if (glob(ha_path("%s/pg_replslot/*", local->data).text, 0, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++)
	{
		const char *name = strrchr(found.gl_pathv[i], '/') + 1;

		if (strncmp(name, "pg_haops", strlen("pg_haops")) != 0)
			ha_command_say("its slot %s keeps WAL: if the old tool has left it, run pg_drop_replication_slot() here",
						   name);
	}
	globfree(&found);
}
