/*
 * change.c: see change.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "operate/change.h"
#include "operate/rules_change.h"
#include "common/path.h"
#include "settings/bring.h"
#include "common/clock.h"
#include "common/moment.h"
#include "pgtools/pgconn.h"
#include "common/process.h"
#include "status/pure/members.h"
#include "pgtools/pure/renamed.h"

#define AGAIN_US (50 * HA_US_PER_MS)

/* A leader of release 1.3 seals nothing, and has only the file. */
#define LEDGER_SQL \
	"SELECT coalesce(current_setting('pg_haops.shown_ledger', true), convert_from(coalesce(pg_read_binary_file('" \
	HA_LEDGER_FILE "', 0, 1000000, true), ''), 'SQL_ASCII'))"

static HaPgTarget
target_of(const HaChange *change, const HaMember *member)
{
	return ha_member_target(&change->reach->contact.key, member);
}

static const HaMember *
leader_of(const HaChange *change)
{
	return ha_config_member(&change->leader->config, change->leader->id);
}

bool
ha_change_read(HaChange *change, HaFault *fault)
{
	return ha_pgconn_value(target_of(change, leader_of(change)),
						   HA_SQL(LEDGER_SQL),
						   change->ledger, HA_LEDGER_SIZE, fault);
}

/* ---- Storing ---- */

#define TRY_SQL "DO LANGUAGE pg_haops_try $1"
#define STORE_SQL "DO LANGUAGE pg_haops_store $1"

/* Such a standby receives no WAL. It gets the settings with its new copy. */
static bool
has_other_version(const HaChange *change, const HaMember *member)
{
	const HaSummary *summary = ha_status_summary(change->leader, member->id);

	return summary != NULL && (summary->blocks & HA_BLOCK_OTHER_GENERATION) != 0;
}

/*
 * *asked: those that have answered. A node that is down checks rules by itself, before it applies them. But the first
 * rules replace its own, which nobody has seen then.
 */
static bool
try_everywhere(const HaChange *change, const char *text, const char *changes, HaSet *asked, HaFault *fault)
{
	const HaConfig *config = &change->leader->config;
	const char *rest = changes;
	bool has_settings = ha_ledger_next_setting(&rest, &(HaSpan){0});
	int locked_out = 0;

	/* The leader comes first: the user has seen its rules, and must confirm the loss of any others. */
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		const HaMember *member = &config->member[(leader_of(change) - config->member + i) % config->member_count];

		if ((member->flags & HA_MEMBER_DATA) == 0 || has_other_version(change, member))
			continue;
		if (ha_pgconn_value(target_of(change, member), HA_SQL("SELECT 1"), NULL, 0, fault))
			*asked |= ha_set_of(member->id);
		else if (!has_settings && !ha_rules_change_has_rules(changes))
			ha_command_say("could not log in to %s; that node will receive the change when it is back", member->name);
		else if (!has_settings && !ha_rules_change_is_first(change->ledger, changes))
			ha_command_say("could not log in to %s; that node will check the rules itself when it receives them",
						   member->name);
		else if (!change->force)
			return ha_fault(fault,
							"start that node, or specify --force to apply the change there without a check "
							"when it returns",
							"could not check the change on %s: its PostgreSQL does not answer, or refuses the login",
							member->name);
		if (has_settings && ha_set_has(*asked, member->id) &&
			!ha_pgconn_value(target_of(change, member), HA_SQL_LITERALS(TRY_SQL, text), NULL, 0, fault))
			return false;
		if (ha_rules_change_has_rules(changes) && ha_set_has(*asked, member->id) &&
			!ha_rules_change_try(change->reach, member, i == 0, text, &locked_out, fault))
			return false;
	}
	return locked_out == 0 || change->force || ha_rules_change_confirm(fault);
}

static bool
await_version(const HaChange *change, const HaMember *member, int version, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + change->reach->limit_us;
	char answer[16];

	while (
		!ha_pgconn_value(target_of(change, member), HA_SQL("SHOW " HA_LEDGER_VERSION), answer, sizeof(answer), fault) ||
		atoi(answer) < version)
	{
		if (ha_clock_now().mono_us >= until_us || !ha_process_pause(AGAIN_US))
			return ha_fault(fault,
							"check haops.replication_lag, and that the node's postgresql.conf includes " HA_LEDGER_FILE,
							"the leader has stored version %d of the settings, but it is not in effect on %s yet",
							version, member->name);
	}
	return true;
}

static bool
archives_by_library(const HaChange *change, const HaMember *member)
{
	char library[64];

	return ha_pgconn_value(target_of(change, member), HA_SQL("SHOW archive_library"), library, sizeof(library),
						   HA_FAULT_IGNORED) &&
		library[0] != '\0' &&
		printf("%s ignores archive_command, because its archive_library is %s%s\n", member->name, library,
			   strcmp(library, "pg_haops") == 0 ? ": change pg_haops.archive_command in its postgresql.conf" : "") > 0;
}

/* What keeps the change from having its effect there; *kept gets the member then. Returns whether a restart is due. */
static bool
tell_hindrances(const HaChange *change, const HaMember *member, const char *changes, HaSet *kept)
{
	static char text[HA_LEDGER_SIZE];
	bool read = ha_pgconn_value(target_of(change, member), HA_SQL("SHOW pg_haops.shown_later"), text, sizeof(text),
								HA_FAULT_IGNORED);

	for (HaSpan line; read && ha_ledger_next_setting(&changes, &line);)
	{
		HaSpan own = ha_conf_find(text, ha_conf_name(line));
		bool altered = own.length > 0 && memmem(own.at, (size_t) own.length, ".auto.conf", 10) != NULL;

		if (ha_conf_is(ha_conf_name(line), "archive_command") && ha_conf_name(line).length < line.length &&
			archives_by_library(change, member))
			*kept |= ha_set_of(member->id);
		*kept |= own.length > 0 && ha_conf_name(line).length < line.length ? ha_set_of(member->id) : 0;
		if (altered)
			printf("%s keeps its own %.*s: run ALTER SYSTEM RESET on that node, and reload%s\n", member->name,
				   ha_conf_name(line).length, line.at,
				   ha_conf_is(ha_conf_name(line), "archive_mode") ?
					   "; if the node was restored from a backup, set up a separate archive for it first" :
					   "");
		else if (own.length > 0)
			printf("%s keeps its own %.*s: remove that setting to use the cluster's value\n", member->name, own.length,
				   own.at);
	}
	return ha_pgconn_value(target_of(change, member), HA_SQL(HA_BRING_PENDING_SQL), text, sizeof(text),
						   HA_FAULT_IGNORED) &&
		text[0] != '\0' && printf("%s needs a restart for %s\n", member->name, text) > 0;
}

static bool
add_line(char *changes, HaSpan line)
{
	size_t used = strlen(changes);
	bool fits = snprintf(changes + used, HA_LEDGER_SIZE - used, "%.*s\n", line.length, line.at) <
		(int) (HA_LEDGER_SIZE - used);

	for (char *c = changes + used; *c != '\0'; c++)
		*c = *c == '\t' || *c == '\r' ? ' ' : *c;
	return fits;
}

/* A change that lets no member in any more could never be undone. So the session that has stored it stays for that. */
static bool
store_or_take_back(const HaChange *change, struct pg_conn *session, const char *next, HaFault *fault)
{
	static char changes[HA_LEDGER_SIZE];
	static char back[HA_LEDGER_SIZE];
	HaUs limit_us = change->reach->limit_us;
	HaFault why;
	/* for a second session */
	bool has_room = ha_pgconn_value(target_of(change, leader_of(change)), HA_SQL("SELECT 1"), NULL, 0, &why);

	if (!ha_pgconn_value(ha_pgconn_session(session, limit_us), HA_SQL_LITERALS(STORE_SQL, next), NULL, 0, fault))
		return ha_fault_prefix(fault, "could not confirm that the change was stored (check pg_haops config history): ");
	if (!has_room || await_version(change, leader_of(change), ha_ledger_version(next), fault))
		return true;
	ha_process_clear_interrupt();
	if (ha_pgconn_value(target_of(change, leader_of(change)), HA_SQL("SELECT 1"), NULL, 0, &why))
		return false;
	ha_ledger_undoing(next, ha_ledger_version(next), changes);
	if (ha_ledger_change(next, changes, "taken back by pg_haops", back) <= 0 ||
		!ha_pgconn_value(ha_pgconn_session(session, limit_us), HA_SQL_LITERALS(STORE_SQL, back), NULL, 0, fault))
		return false;
	(void) await_version(change, leader_of(change), ha_ledger_version(back), fault);
	return ha_fault(fault, NULL, "the change was reverted, because it prevented members from logging in: %s", why.text);
}

static bool
store(HaChange *change, const char *next, HaSet asked, HaFault *fault)
{
	const HaConfig *config = &change->leader->config;
	struct pg_conn *session = ha_pgconn_open(ha_member_target(&change->reach->contact.key, leader_of(change)), fault);
	bool ok = session != NULL && store_or_take_back(change, session, next, fault);

	ha_pgconn_close(session);
	if (!ok)
		return false;
	memcpy(change->ledger, next, HA_LEDGER_SIZE);
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		if (ha_set_has(asked, config->member[i].id) && !ha_members_row(change->leader, &config->member[i]).delayed &&
			!await_version(change, &config->member[i], ha_ledger_version(next), fault))
			return false;
	}
	return true;
}

/* A leader that has lost its file would wipe the others'. */
static bool
nobody_has_settings(const HaChange *change, HaFault *fault)
{
	const HaConfig *config = &change->leader->config;

	for (const HaMember *member = config->member; member < config->member + config->member_count; member++)
	{
		char version[16];

		if ((member->flags & HA_MEMBER_DATA) != 0 && member->id != change->leader->id &&
			ha_pgconn_value(target_of(change, member), HA_SQL("SHOW " HA_LEDGER_VERSION), version, sizeof(version),
							HA_FAULT_IGNORED) &&
			atoi(version) > 0)
			return ha_fault(fault,
							"copy " HA_LEDGER_FILE " from that member's data directory to the leader's, and reload",
							"%s has version %d of the cluster's settings, but the leader has no settings file",
							member->name, atoi(version));
	}
	return true;
}

/* A script must not take a value that every member overrides for one that is in force. */
static bool
tell_effect(const HaChange *change, const char *changes, HaSet asked, HaFault *fault)
{
	const HaConfig *config = &change->leader->config;
	bool restart = false;
	HaSet kept = 0;

	for (const HaMember *member = config->member; member < config->member + config->member_count; member++)
		restart |= ha_set_has(asked, member->id) && tell_hindrances(change, member, changes, &kept);
	if (restart)
		printf(ha_set_count(ha_config_data(config)) > 1 ? "  -> pg_haops restart --rolling --pending\n" :
														  "  -> restart its server\n");
	fflush(stdout);
	return kept != asked || asked == 0 ||
		ha_fault(fault, "the change is stored anyway; settings not listed above are in effect",
				 "every node that was checked overrides a setting with its own value");
}

/* To reset an old name would change nothing, and its value would stay in force under the new one. */
[[nodiscard]] static bool
refuse_old_names(const char *changes, HaFault *fault)
{
	for (HaSpan line; ha_conf_next(&changes, &line);)
	{
		const HaRenamed *renamed = ha_renamed_find(ha_conf_name(line));

		if (renamed != NULL)
			return ha_fault(fault, NULL, "%s was renamed to %s", renamed->old_name, renamed->new_name);
	}
	return true;
}

/* Version 0 is empty. When all have it, whoever leads has a file, and so ends a change that a failover has lost. */
bool
ha_change_apply(HaChange *change, const char *changes, HaFault *fault)
{
	static char next[HA_LEDGER_SIZE];
	static char first[HA_LEDGER_SIZE];
	const HaConfig *config = &change->leader->config;
	bool is_first = ha_ledger_version(change->ledger) < 0;
	char account[HA_ASKER_SIZE];
	HaSet asked = 0;
	HaPath stamp;
	int count;

	ha_operator_account(account);
	stamp = ha_path("%s, %s", ha_moment_text(ha_clock_wall_us()).text, account);
	ha_fault_clean(stamp.text);
	(void) ha_ledger_change("", "", "", first);
	count = ha_ledger_change(is_first ? first : change->ledger, changes, stamp.text, next);
	if (count < 0)
		return ha_fault(fault, NULL, "the settings are too long");
	if (count == 0)
	{
		if (!refuse_old_names(changes, fault))
			return false;
		puts("nothing to change");
		return tell_effect(change, changes, ha_config_data(config), fault);
	}
	if ((is_first && !nobody_has_settings(change, fault)) || !try_everywhere(change, next, changes, &asked, fault))
		return ha_fault_prefix(fault, "nothing was changed: ");
	if ((is_first && !store(change, first, asked, fault)) || !store(change, next, asked, fault))
		return false;
	printf("version %d of the cluster's settings is on %s\n", ha_ledger_version(next),
		   asked == ha_config_data(config) ? "every member" : "the members that answered");
	for (const HaMember *member = config->member; member < config->member + config->member_count; member++)
	{
		if (has_other_version(change, member))
			printf("but %s gets it only when it has the leader's version of PostgreSQL\n", member->name);
		else if (ha_members_row(change->leader, member).delayed)
			printf("but %s gets it only after its delay\n", member->name);
		else if (ha_set_has(asked, member->id) && ha_rules_change_has_rules(changes) &&
				 !ha_rules_change_await(change->reach, member, next, fault))
			return false;
	}
	return tell_effect(change, changes, asked, fault);
}

/* ---- Where changes come from ---- */

/* Every old setting goes, unless a later line names it. */
bool
ha_change_edit(HaChange *change, char changes[HA_LEDGER_SIZE], HaFault *fault)
{
	static char before[HA_LEDGER_SIZE] = "# The settings of the cluster, written as in postgresql.conf.\n";
	const char *rest = change->ledger;
	HaEditor editor;
	bool ok;

	for (HaSpan line; ha_ledger_next_setting(&rest, &line);)
		(void) (add_line(before, line) && add_line(changes, ha_conf_name(line)));
	ok = ha_editor_run(&editor, before, fault);
	rest = editor.text;
	for (HaSpan line; ok && ha_ledger_next_setting(&rest, &line);)
		ok = add_line(changes, line) || ha_fault(fault, NULL, "the settings are too long");
	ok = ok && ha_change_apply(change, changes, fault);
	ha_editor_end(&editor, ok);
	return ok;
}
