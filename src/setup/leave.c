/*
 * leave.c: see leave.h.
 */
#include <stdio.h>
#include <string.h>

#include "setup/leave.h"
#include "setup/rotate.h"

/* Who is to go. */
static const HaMember *
find_member(const HaReach *reach, const char *name, const HaStatus *leader, HaFault *fault)
{
	const HaMember *self;

	if (name != NULL)
		return ha_reach_named(&leader->config, name, fault);
	if (!reach->is_local)
	{
		ha_fault(fault, NULL, "specify the member with --member, or its data directory with --data");
		return NULL;
	}
	self = ha_config_member(&leader->config, reach->hard.id);
	if (self != NULL && ha_uuid_equal(&self->incarnation, &reach->hard.incarnation))
		return self;
	ha_fault(fault, NULL, "the member in this data directory has already been removed from the cluster");
	return NULL;
}

/* Its state is of no use any more; a running server holds it and keeps it. */
static void
put_state_away(const HaReach *reach, const HaMember *member)
{
	HaStoreError error = ha_store_set_aside(reach->local.state);

	if (member->flags & HA_MEMBER_DATA)
		printf("to use the data directory without a cluster, stop the server and run pg_haops uninstall\n");
	if (error == HA_STORE_BUSY)
		printf("the removed member is still running; it accepts no writes, and can be stopped\n");
	else if (error != HA_STORE_OK)
	{
		HaFault fault = {.text = ""};

		ha_local_store_fault(&reach->local, error, &fault);
		ha_command_warn(&fault);
	}
}

/* What it knows of the cluster is worth nothing any more. Its own machine can't see to that: it has no say now. */
static bool
end_access(HaReach *reach, const HaConfig *config, const HaMember *member, bool own, HaFault *fault)
{
	bool can = !own && reach->is_local;
	bool keeps_backups = true;

	/* R42: those who were left behind are a majority of their own until they hear this member, by the key. */
	if (config->forced_term != 0 && !ha_set_has(config->voters, member->id))
	{
		printf("the cluster key was not changed: %s needs the key to learn of the forced failover, and might "
			   "otherwise become leader again\n"
			   "erase that member's data directory, then run pg_haops rotate-key\n",
			   member->name);
		return true;
	}
	if (can && ha_rotate(reach, &keeps_backups, fault))
	{
		printf("the cluster has a new key, so %s no longer has access\n", member->name);
		if (keeps_backups)
			puts("a backup server that has the previous key fetches its new key by itself");
		else
			puts("if you use a backup server, replace its key too: see pg_haops backup-key");
		return true;
	}
	printf("%s still has the cluster key: run pg_haops rotate-key on a remaining data node\n", member->name);
	return !can;
}

bool
ha_leave_drop(HaContact *contact, const HaMember *member, HaUs limit_us, HaFault *fault)
{
	HaRequest request = {.kind = HA_REQUEST_DROP_MEMBER, .member = *member};
	HaReply reply;

	if (!ha_contact_request(contact, 0, &request, &reply, limit_us, fault) && reply.answer != HA_ANSWER_NO_SUCH_MEMBER)
		return false;
	printf("%s is no longer a member of the cluster\n", member->name);
	return true;
}

void
ha_leave_take_back(HaContact *contact, const HaMember *member, HaUs limit_us)
{
	HaRequest request = {.kind = HA_REQUEST_DROP_MEMBER, .member = *member};
	HaReply reply;
	HaFault fault = {.text = ""};

	if (ha_contact_request(contact, 0, &request, &reply, limit_us, &fault) || reply.answer == HA_ANSWER_NO_SUCH_MEMBER)
		return;
	ha_fault_prefix(&fault, "could not remove member \"%s\" after the failed join: ", member->name);
	snprintf(fault.hint, sizeof(fault.hint), "run pg_haops leave --member %s on another member", member->name);
	ha_command_warn(&fault);
}

bool
ha_leave(HaReach *reach, const char *name, HaFault *fault)
{
	HaStatus leader;
	const HaMember *member;
	bool own;

	if (!ha_contact_leader(&reach->contact, &leader, NULL, reach->limit_us, fault))
		return false;
	member = find_member(reach, name, &leader, fault);
	if (member == NULL)
		return false;
	if (member->id == leader.id)
		return ha_fault(fault, "run pg_haops switchover first", "cannot remove %s, because it is the leader",
						member->name);
	if (!ha_leave_drop(&reach->contact, member, reach->limit_us, fault))
		return false;
	if (leader.config.k_wanted > 0 && leader.config.k_min == 0 && (member->flags & HA_MEMBER_DATA) &&
		(ha_config_data(&leader.config) & ~ha_config_never_sync(&leader.config) & ~ha_set_of(member->id) &
		 ~ha_set_of(leader.id)) == 0)
		printf("no synchronous standby is left: commits no longer wait for replication\n");
	if (ha_set_has(leader.config.voters, member->id) && ha_set_count(leader.config.voters) == 3)
		printf("only two voters remain: automatic failover is not possible, and if either fails, writes stop\n");
	reach->contact.barred = ha_operator_place(member); /* it could pass for the leader, and get the new key */
	own = reach->is_local && member->id == reach->hard.id &&
		ha_uuid_equal(&member->incarnation, &reach->hard.incarnation);
	if (own)
		put_state_away(reach, member);
	else if ((member->flags & HA_MEMBER_DATA) == 0 && !ha_member_is_arbiter(member))
		printf("stop the witness process of %s, if it is still running\n", member->name);
	return (member->flags & HA_MEMBER_DATA) == 0 || end_access(reach, &leader.config, member, own, fault);
}

bool
ha_leave_replaced(HaReach *reach, const HaMember *dead, bool drop, HaFault *fault)
{
	static HaStatus leader;
	HaMember former = *dead;
	const HaMember *self;
	bool ok;

	self = ha_config_member(&reach->hard.config, reach->hard.id);
	reach->contact.barred = ha_operator_place(dead);
	for (const HaMember *m = reach->hard.config.member; m < reach->hard.config.member + reach->hard.config.member_count;
		 m++)
	{
		if (!ha_uuid_equal(&m->incarnation, &dead->incarnation) && strcmp(m->peer_host, dead->peer_host) == 0 &&
			m->peer_port == dead->peer_port)
			reach->contact.barred = (HaPlace){0}; /* the address is another one's now */
	}
	if (self != NULL && strcmp(self->name, dead->name) == 0)
		snprintf(former.name, sizeof(former.name), "the lost machine");
	ok = ha_contact_leader(&reach->contact, &leader, NULL, reach->limit_us, fault) &&
		(!drop || ha_leave_drop(&reach->contact, dead, reach->limit_us, fault));
	if (!ok)
		snprintf(fault->hint, sizeof(fault->hint),
				 "the new member is running; to complete the replacement, run pg_haops %s%s",
				 drop ? "leave --member " : "rotate-key", drop ? dead->name : "");
	return ok && end_access(reach, &leader.config, &former, false, fault);
}
