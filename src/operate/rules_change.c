/*
 * rules_change.c: see rules_change.h.
 */
#include "operate/rules_change.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/process.h"
#include "pgtools/member_query.h"
#include "pgtools/pure/auth_rules.h"

#define AGAIN_US (50 * HA_US_PER_MS)
#define CLIENTS_SHOWN 20

bool
ha_rules_change_has_rules(const char *changes)
{
	return ha_auth_rules_find(HA_AUTH_HBA, changes).length > 0 || ha_auth_rules_find(HA_AUTH_IDENT, changes).length > 0;
}

bool
ha_rules_change_is_first(const char *ledger, const char *changes)
{
	bool is_first = false;

	for (HaAuthFileKind kind = 0; kind < HA_AUTH_FILE_KINDS; kind++)
		is_first |= ha_auth_rules_find(kind, changes).length > 0 && ha_auth_rules_find(kind, ledger).length == 0;
	return is_first;
}

/* The row says whether the files would change, and lists the clients and the rules that would go. */
static PGresult *
try_on(const HaReach *reach, const HaMember *member, const char *ledger, HaFault *fault)
{
	return ha_pgconn_query(
		ha_member_target(&reach->contact.key, member),
		HA_SQL_LITERALS("DO LANGUAGE pg_haops_try_rules $1; SELECT current_setting('" HA_LEDGER_RULES_DIFFER
						"')::bool, current_setting('" HA_LEDGER_LOCKED_OUT
						"'), current_setting('" HA_LEDGER_RULES_REMOVED "')",
						ledger),
		fault);
}

/* Standbys know the leader's clients too, so a client or a rule is named for the first node only. */
static int
tell_losses(const HaMember *member, const char *clients, char told[HA_LEDGER_SIZE])
{
	int count = 0;

	for (HaSpan line; ha_conf_next(&clients, &line);)
	{
		size_t used = strlen(told);

		if (memmem(told, used, line.at, (size_t) line.length + 1) != NULL)
			continue;
		snprintf(told + used, HA_LEDGER_SIZE - used, "%.*s\n", line.length, line.at);
		if (count++ < CLIENTS_SHOWN)
			ha_command_say("on %s, %.*s", member->name, line.length, line.at);
	}
	if (count > CLIENTS_SHOWN)
		ha_command_say("on %s, there are %d more", member->name, count - CLIENTS_SHOWN);
	return count;
}

bool
ha_rules_change_try(const HaReach *reach, const HaMember *member, bool is_leader, const char *next, int *locked_out,
					HaFault *fault)
{
	static char told[HA_LEDGER_SIZE];
	PGresult *result = try_on(reach, member, next, fault);
	int removed;

	if (result == NULL)
		return false;
	removed = tell_losses(member, ha_pgconn_text(result, 0, 2), told);
	*locked_out += is_leader ? 0 : removed;
	*locked_out += tell_losses(member, ha_pgconn_text(result, 0, 1), told);
	PQclear(result);
	return true;
}

bool
ha_rules_change_is_needed(const HaReach *reach, const HaMember *member, const char *changes)
{
	HaFault fault = {.text = ""};
	PGresult *result = try_on(reach, member, changes, &fault);
	bool differs = ha_pgconn_is_true(result, 0, 0) || ha_fault_has_sqlstate(&fault, HA_SQLSTATE_CONFIG_FILE_ERROR);

	PQclear(result);
	return differs;
}

bool
ha_rules_change_confirm(HaFault *fault)
{
	char answer[16] = "";

	if (isatty(STDIN_FILENO) && fputs("Apply the rules anyway? [y/N] ", stderr) >= 0 &&
		fgets(answer, sizeof(answer), stdin) != NULL && (answer[0] == 'y' || answer[0] == 'Y'))
		return true;
	return ha_fault(fault, "add rules for these clients, or specify --force to lock them out",
					"the rules would lock out clients that are connected or have connected before, "
					"or that a standby admits by a rule of its own");
}

bool
ha_rules_change_await(const HaReach *reach, const HaMember *member, const char *ledger, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + reach->limit_us;

	do
	{
		PGresult *result = try_on(reach, member, ledger, fault);
		bool applied = result != NULL && !ha_pgconn_is_true(result, 0, 0);

		PQclear(result);
		if (applied)
			return true;
	} while (ha_clock_now().mono_us < until_us && ha_process_pause(AGAIN_US));
	return ha_fault(fault, "check that node's log", "the leader has stored the rules, but %s has not applied them yet",
					member->name);
}
