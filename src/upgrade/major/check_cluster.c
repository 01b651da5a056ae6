/*
 * check_cluster.c: has every node check itself for a major upgrade, and names what the upgrade cannot keep.
 */
#include <string.h>

#include "upgrade/major/check_parts.h"
#include "common/pure/text.h"
#include "pgtools/member_query.h"
#include "upgrade/major/standby_check.h"

#define NAMES(column) "SELECT string_agg('\"' || " column " || '\"', ', ' ORDER BY " column ")"
#define LOGICAL_SLOTS_SQL NAMES("slot_name") " FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT temporary"
#define PHYSICAL_SLOTS_SQL \
	NAMES("slot_name") \
	" FROM pg_replication_slots WHERE slot_type = 'physical' AND NOT temporary" \
	" AND slot_name !~ '^pg_haops(_|$)' AND slot_name <> '" HA_LOGIN_BACKUP "'"
#define SUBSCRIPTIONS_SQL "SET client_encoding = 'SQL_ASCII'; " NAMES("subname") " FROM pg_subscription"

bool
ha_check_waive_room(bool discards, HaFault *fault)
{
	if (!discards || fault->code != HA_FAULT_NO_ROOM_FOR_COPY)
		return false;
	*fault = (HaFault){.text = ""};
	return true;
}

/* ---- The other nodes ---- */

static void
pass_on(void *self, const char *text)
{
	const HaMember *member = self;
	HaPath line = ha_path("%.4000s", text);

	line.text[strcspn(line.text, "\n")] = '\0';
	ha_text_clean(line.text);
	ha_command_say("on %s: %s", member->name, line.text);
}

/* The answer is empty, or has the error's text and its hint on two lines. */
static bool
read_answer(const HaMember *member, char *answer, HaFault *fault)
{
	char *text = strsep(&answer, "\n");
	char *hint = strsep(&answer, "\n");

	if (text[0] == '\0')
		return true;
	ha_text_clean(text);
	if (hint != NULL)
		ha_text_clean(hint);
	return ha_fault_coded(fault,
						  answer != NULL && strstr(answer, HA_MAJOR_CHECK_NO_ROOM) != NULL ? HA_FAULT_NO_ROOM_FOR_COPY :
																							 HA_FAULT_OTHER,
						  hint, "on %s: %s", member->name, text);
}

static bool
check_remote(HaReach *reach, const HaMember *member, const char *programs, HaFault *fault)
{
	PGconn *session = ha_pgconn_open(ha_member_target(&reach->contact.key, member), fault);
	char answer[2 * sizeof(fault->text)];
	bool answered;

	if (session == NULL)
		return ha_fault_prefix(fault, "could not check %s: ", member->name);
	ha_pgconn_tell_notices(session, (HaTeller){pass_on, (void *) member});
	answered = ha_pgconn_value(ha_pgconn_session(session, HA_MAJOR_CHECK_LIMIT_US + reach->limit_us),
							   HA_SQL_LITERALS(HA_MAJOR_CHECK_SQL, programs), answer, sizeof(answer), fault);
	ha_pgconn_close(session);
	if (answered)
		return read_answer(member, answer, fault);
	return ha_fault_prefix(fault, "could not check %s: ", member->name);
}

/* ---- What is not kept ---- */

/* If the query finds any names, this function warns with `sentence`, followed by these names. */
static bool
warn_of(const HaSocketLogin *login, const char *sql, const char *sentence, const char *hint, HaFault *fault)
{
	PGresult *result = ha_pgconn_query(ha_work_socket_target(login, NULL), HA_SQL(sql), fault);
	HaFault warning;

	if (result == NULL)
		return false;
	if (ha_pgconn_text(result, 0, 0)[0] != '\0')
	{
		ha_fault(&warning, hint, "%s: %s", sentence, ha_pgconn_text(result, 0, 0));
		ha_text_clean(warning.text);
		ha_command_warn(&warning);
	}
	PQclear(result);
	return true;
}

static bool
name_losses(const HaLocal *local, HaFault *fault)
{
	HaSocketLogin login;

	if (!ha_work_superuser(local, &login, fault) ||
		!warn_of(&login, PHYSICAL_SLOTS_SQL, "these physical slots cannot be kept",
				 "create them again after the upgrade; a standby outside the cluster needs a new copy", fault))
		return false;
	if (local->major >= HA_WORK_SLOTS_SINCE)
		return warn_of(
			&login, LOGICAL_SLOTS_SQL " AND NOT active",
			"these logical slots have no consumer now, and are kept only if they have no unsent changes at the stop",
			"connect their consumers to be sure that they are kept", fault);
	return warn_of(&login, LOGICAL_SLOTS_SQL, "these logical slots cannot be kept",
				   "to lose no change, stop the applications until the consumers have caught up and you have created "
				   "the slots again",
				   fault) &&
		warn_of(&login, SUBSCRIPTIONS_SQL, "these subscriptions will be disabled, and forget their tables",
				"after the upgrade, run ALTER SUBSCRIPTION with ENABLE, then at once with REFRESH PUBLICATION WITH "
				"(copy_data = false); the publisher must not write to these tables in between",
				fault);
}

bool
ha_check_cluster(HaReach *reach, const HaStatus *leader, const char *programs, bool discards, HaFault *fault)
{
	const HaConfig *config = &leader->config;

	if (!ha_check_node(&reach->local, programs, true, fault))
		return false;
	for (const HaMember *member = config->member; member < config->member + config->member_count; member++)
	{
		if ((member->flags & HA_MEMBER_DATA) != 0 && member->id != leader->id &&
			!check_remote(reach, member, programs, fault) && !ha_check_waive_room(discards, fault))
			return false;
	}
	return name_losses(&reach->local, fault);
}
