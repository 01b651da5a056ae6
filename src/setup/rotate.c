/*
 * rotate.c: see rotate.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "setup/rotate.h"
#include "common/pure/foreign_message.h"
#include "member/keyring.h"
#include "common/clock.h"
#include "pgtools/login.h"
#include "common/mac.h"
#include "pgtools/member_query.h"
#include "pgtools/pgconn.h"
#include "common/process.h"
#include "status/pure/members.h"
#include "operate/databases.h"
#include "pgtools/backup_key.h"
#include "pgtools/schema.h"

#define LOGIN_US (30 * 1000 * HA_US_PER_MS)
#define CONNECT_US (15 * 1000 * HA_US_PER_MS)
#define ASK_US (2 * 1000 * HA_US_PER_MS)
#define AGAIN_US (100 * HA_US_PER_MS)
#define PARCEL_SQL "DO LANGUAGE " HA_BACKUP_KEY_ORDER " $1"

/* Whom to ask, and by which keys: a member may have taken a step that others have not, or have joined meanwhile. */
typedef struct Change
{
	HaReach *reach;
	HaStatus leader;
	HaKey next;
	HaKey old;
	bool begun; /* some members use the next one already */
	bool drawn; /* the new key is of this run */
	bool *keeps_backups;
} Change;

/* ---- The steps of member/keyring.h ---- */

static HaOperator *
call(const Change *change, const HaMember *member, const HaKey *key, HaFault *fault)
{
	HaPlace place = ha_operator_place(member);
	HaContact contact = change->reach->contact;

	contact.key = *key;
	return ha_contact_open(&contact, &place, HA_CONTACT_ONE_US, fault);
}

/* One step on one member. A witness gets a key of its own. */
static bool
step_once(const Change *change, const HaMember *member, HaKeyStep step, HaFault *fault)
{
	HaKey key = change->next;
	HaOperator *op;
	bool ok = (member->flags & HA_MEMBER_DATA) != 0 || ha_key_derive(&change->next, &member->incarnation, &key);

	op = ok ? call(change, member, &change->old, fault) : NULL;
	if (ok && op == NULL)
		op = call(change, member, &change->next, HA_FAULT_IGNORED);
	ok = op != NULL && ha_operator_key(op, (uint8_t) step, &key, HA_CONTACT_ONE_US, fault);
	ha_operator_close(op);
	ha_key_wipe(&key);
	return ok || ha_fault_prefix(fault, "%s: ", member->name);
}

static bool
step_member(const Change *change, const HaMember *member, HaKeyStep step, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + CONNECT_US;

	while (!ha_member_is_arbiter(member) && !step_once(change, member, step, fault))
	{
		const char *other = ha_foreign_after(fault->text, HA_FOREIGN_KEY_NOT_CONNECTED);

		if (other == NULL)
			return false;
		if (ha_clock_now().mono_us >= until_us || !ha_process_pause(AGAIN_US))
			return ha_fault(fault, NULL, "%s and %s have not connected to each other with the new key", member->name,
							ha_path("%s", other + strspn(other, " ")).text);
	}
	return true;
}

/* On this machine last: as long as it has not taken the step, its files say that there is something left to do. The
 * last step ends with the leader, whose status says so. */
static bool
step_all(const Change *change, HaKeyStep step, HaFault *fault)
{
	const HaConfig *config = &change->leader.config;
	const HaMember *last = ha_config_member(config, step == HA_KEY_FORGET ? change->leader.id : change->reach->hard.id);

	for (uint32_t i = 0; i < config->member_count; i++)
	{
		if (&config->member[i] != last && !step_member(change, &config->member[i], step, fault))
			return false;
	}
	return step_member(change, last, step, fault);
}

/* What an earlier change has left with other members. None forgets the old key while another may still use it. */
static void
end_earlier(Change *change, const HaKey *present)
{
	change->next = change->old = *present;
	if (step_all(change, HA_KEY_USE, HA_FAULT_IGNORED))
		(void) step_all(change, HA_KEY_FORGET, HA_FAULT_IGNORED);
}

/* A change that has begun keeps new members out until it ends: none begins that is known to fail. */
static bool
all_answer(const Change *change, const HaKey *present, HaFault *fault)
{
	const HaConfig *config = &change->leader.config;

	for (uint32_t i = 0; i < config->member_count; i++)
	{
		const HaSummary *summary = ha_status_summary(&change->leader, config->member[i].id);
		HaOperator *op;

		if (ha_member_is_arbiter(&config->member[i]))
			continue;
		if (summary != NULL && (summary->blocks & HA_BLOCK_OTHER_GENERATION))
			return ha_fault(fault, "finish the major upgrade first, then run pg_haops rotate-key",
							"%s has another major version than the leader, so it cannot receive a new password",
							config->member[i].name);
		op = call(change, &config->member[i], present, fault);
		if (op == NULL)
		{
			snprintf(fault->hint, sizeof(fault->hint),
					 "nothing was changed; try again when that member is connected to the leader, or remove the "
					 "member with pg_haops leave");
			return ha_fault_prefix(fault, "%s: ", config->member[i].name);
		}
		ha_operator_close(op);
	}
	return true;
}

/* ---- Logging in by a key ---- */

static HaPgTarget
login_by(const HaKey *key, const HaMember *member)
{
	return ha_member_login(&(HaMemberLogin){key, member, "pg_haops rotate-key", .limit_us = ASK_US});
}

/* Why does a member not take the new password? It gets the role by its replay. */
static bool
not_let_in(const Change *change, const HaMember *member, HaFault *fault)
{
	HaSql query = HA_SQL("SELECT count(*) FROM pg_roles WHERE rolname = $1 AND rolcanlogin",
						 ha_login_role(&change->next));
	char text[16];

	if (ha_pgconn_value(login_by(&change->old, member), query, text, sizeof(text), HA_FAULT_IGNORED) &&
		strcmp(text, "0") == 0)
		return ha_fault(fault,
						"the old key is still in use; on a standby, check that replay is not paused or delayed by "
						"recovery_min_apply_delay; on the leader, check that max_worker_processes has a free slot; "
						"then run pg_haops rotate-key again",
						"%s does not have the new password yet", member->name);
	ha_login_hint(fault, member->sql_port);
	return ha_fault_prefix(fault, "could not log in to %s with the new password: ", member->name);
}

/* A standby that is delayed on purpose gets roles and passwords by its replay, which nothing waits for. */
static bool
is_awaited(const Change *change, const HaMember *member)
{
	return (member->flags & HA_MEMBER_DATA) != 0 && !ha_members_row(&change->leader, member).delayed;
}

/* Until each server with data lets the new key in, or the old one not any more. */
static bool
await_login(const Change *change, bool in, HaFault *fault)
{
	const HaConfig *config = &change->leader.config;
	const HaKey *key = in ? &change->next : &change->old;
	HaUs until_us = ha_clock_now().mono_us + LOGIN_US;
	char text[16];

	for (uint32_t i = 0; i < config->member_count; i++)
	{
		const HaMember *member = &config->member[i];

		while (is_awaited(change, member) &&
			   ha_pgconn_value(login_by(key, member), HA_SQL("SELECT 1"), text, sizeof(text), fault) != in)
		{
			if (ha_clock_now().mono_us >= until_us || !ha_process_pause(AGAIN_US))
			{
				return in ? not_let_in(change, member, fault) :
							ha_fault(fault, NULL, "%s still accepts the old password", member->name);
			}
		}
	}
	memset(fault, 0, sizeof(*fault));
	return true;
}

/* Until nobody is logged in by the old role on this server, `limit_us` at the most. */
static bool
await_end(const Change *change, const HaMember *member, HaUs limit_us, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + limit_us;
	HaSql query = HA_SQL("SELECT count(*) FROM pg_stat_activity WHERE usename = $1", ha_login_role(&change->old));
	char text[16];

	while (!ha_pgconn_value(login_by(&change->next, member), query, text, sizeof(text), fault) ||
		   strcmp(text, "0") != 0)
	{
		if (ha_clock_now().mono_us >= until_us || !ha_process_pause(AGAIN_US))
			return ha_fault(fault, NULL, "a session that used the old password may still be logged in on %s",
							member->name);
	}
	return true;
}

/*
 * The new key takes the role of the one before the present. A session of that one, which the last change could not end,
 * would count as a member's again.
 */
static bool
none_left_over(const Change *change, HaFault *fault)
{
	const HaConfig *config = &change->leader.config;
	Change back = {.reach = change->reach, .next = change->old, .old = change->next};
	bool ok = true;

	for (uint32_t i = 0; ok && i < config->member_count; i++)
	{
		const HaMember *member = &config->member[i];

		ok = !is_awaited(change, member) || await_end(&back, member, LOGIN_US / 3, HA_FAULT_IGNORED) ||
			ha_fault(fault,
					 "the old key is still in use; terminate the sessions of that role, or run pg_haops "
					 "doctor",
					 "%s may still have sessions of the retired role %s", member->name, ha_login_role(&change->next));
	}
	ha_mac_wipe(&back, sizeof(back));
	return ok;
}

/* ---- The backup server ---- */

/* One member that has the parcel is enough, because the backup server asks them all. */
[[nodiscard]] static bool
leave_parcel(const Change *change)
{
	const HaConfig *config = &change->leader.config;
	HaMemberLogin leader = {&change->old, ha_config_member(config, change->leader.id), "pg_haops", .limit_us = ASK_US};
	bool is_kept = false;
	char home[HA_DATABASE_NAME_SIZE];
	char public_key[HA_BACKUP_KEY_HEX_SIZE] = "";
	char *parcel = NULL;

	if (ha_pgconn_value(ha_member_login(&leader), HA_SQL(HA_SCHEMA_HOME_SQL), home, sizeof(home), HA_FAULT_IGNORED))
		leader.database = home;
	if (ha_pgconn_value(ha_member_login(&leader), HA_SQL("SELECT public_key FROM haops_internal.backup_server_key"),
						public_key, sizeof(public_key), HA_FAULT_IGNORED))
		parcel = ha_backup_key_pack(&change->old, &change->next, public_key);
	for (const HaMember *member = config->member; parcel != NULL && member < config->member + config->member_count;
		 member++)
	{
		if ((member->flags & HA_MEMBER_DATA) != 0 &&
			ha_pgconn_value(login_by(&change->old, member), HA_SQL_LITERALS(PARCEL_SQL, parcel), NULL, 0,
							HA_FAULT_IGNORED))
			is_kept = true;
	}
	free(parcel);
	return is_kept;
}

/* ---- All of it ---- */

static bool
again(HaFault *fault)
{
	snprintf(fault->hint, sizeof(fault->hint),
			 "the key rotation is not complete, and the old key may still be valid; fix the cause, then run pg_haops "
			 "rotate-key again");
	return false;
}

/* Members receive WAL by the new role first, so that nobody is cut off. Then the old one is closed everywhere. */
static bool
forget(const Change *change, HaFault *fault)
{
	const HaConfig *config = &change->leader.config;

	(void) await_end(change, ha_config_member(config, change->leader.id), LOGIN_US / 3, fault);
	if (!step_all(change, HA_KEY_FORGET, fault) || !await_login(change, false, fault))
		return false;
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		if (ha_members_row(&change->leader, &config->member[i]).delayed)
			ha_command_say("PostgreSQL on the delayed standby %s accepts the old key instead of the new key until "
						   "it has replayed this change",
						   config->member[i].name);
		if (is_awaited(change, &config->member[i]) && !await_end(change, &config->member[i], LOGIN_US, fault))
			return false;
	}
	return true;
}

static bool
carry_out(Change *change, HaFault *fault)
{
	static HaStatus now;
	HaReach *reach = change->reach;
	const HaConfig *config = &change->leader.config;

	/* The leader decides between two who begin at the same time. */
	if (!step_member(change, ha_config_member(config, change->leader.id), HA_KEY_CLAIM, fault) ||
		!step_all(change, HA_KEY_KEEP, fault))
	{
		if (!ha_foreign_says(fault->text, HA_FOREIGN_KEY_OTHER_CHANGE))
			snprintf(fault->hint, sizeof(fault->hint),
					 "%s; try again when that member is connected to the leader, or remove the member "
					 "with pg_haops leave",
					 change->begun ? "both keys are still in use" : "the old key is still in use");
		return false;
	}
	/* Once more, now that none can begin: one may have come in by a planted key, and not heed its end. */
	if ((change->drawn && !none_left_over(change, fault)) || !await_login(change, true, fault))
		return false;
	if (*change->keeps_backups)
		*change->keeps_backups = leave_parcel(change);
	if (!step_all(change, HA_KEY_USE, fault))
		return again(fault);
	reach->contact.key = change->next;
	if (!ha_contact_leader(&reach->contact, &now, NULL, reach->limit_us, fault))
		return again(fault);
	if (now.config.member_count != config->member_count || now.id != change->leader.id)
		return ha_fault(fault, NULL, "the leader or the list of members changed during the key rotation") ||
			again(fault);
	return forget(change, fault) || again(fault);
}

/* `earlier`: it was one that had been cut off. */
static bool
rotate_once(HaReach *reach, bool *keeps_backups, bool *earlier, HaFault *fault)
{
	static const char from_data[] = "run this command on a data node, and specify its data directory with --data";
	static Change change;
	const HaMember *self;
	HaKeyring ring;
	bool ok;

	*earlier = false;
	change.reach = reach;
	change.keeps_backups = keeps_backups;
	if (!reach->is_local)
		return ha_fault(fault, from_data,
						"cannot rotate the key with --through, because the new key must be saved in a "
						"local member's key file");
	if (!ha_contact_leader(&reach->contact, &change.leader, NULL, reach->limit_us, fault))
		return false;
	if (!ha_status_leads(&change.leader))
		return ha_contact_tell_opening(&change.leader, fault);
	self = ha_config_member(&change.leader.config, reach->hard.id);
	if (self == NULL || !(self->flags & HA_MEMBER_DATA))
		return ha_fault(fault, from_data, "the local member is not a data node of the cluster");
	if (ha_keyring_read(reach->local.key_file, &ring) != HA_KEY_OK)
		return ha_fault(fault, NULL, "could not load key file \"%s\"", reach->local.key_file);
	*earlier = ring.two;
	ok = ring.two || all_answer(&change, &ring.key, fault);
	if (ok && !ring.two)
		end_earlier(&change, &ring.key);
	change.begun = ring.begun;
	change.drawn = !ring.two;
	change.old = ring.begun ? ring.also : ring.key;
	ok = ok && (ha_keyring_next(&ring, &change.next) || ha_fault(fault, NULL, "could not generate random numbers")) &&
		(ring.two || none_left_over(&change, fault)) && carry_out(&change, fault);
	ha_keyring_wipe(&ring);
	ha_mac_wipe(&change, sizeof(change));
	return ok;
}

/* The key of a change that was cut off is known to whoever had it then, perhaps a member that was removed since. */
bool
ha_rotate(HaReach *reach, bool *keeps_backups, HaFault *fault)
{
	bool earlier;

	if (!rotate_once(reach, keeps_backups, &earlier, fault) ||
		(earlier && !rotate_once(reach, keeps_backups, &earlier, fault)))
		return false;
	/* Only a key that this process has drawn is a new one. */
	return !earlier ||
		ha_fault(fault, "allow only members to connect to the peer ports, then run pg_haops rotate-key again",
				 "the new key was chosen by another process, and may be known outside the cluster");
}
