/*
 * takeover.c: see takeover.h.
 */
#include "setup/takeover.h"

#include <ctype.h>
#include <inttypes.h>

#include "setup/defaults.h"
#include "common/clock.h"
#include "common/process.h"
#include "settings/settings.h"
#include "status/command_output.h"
#include "setup/standbys.h"

#define AGAIN_US (500 * HA_US_PER_MS)
#define EXPIRY_SPARE_S 3

/* What comes from etcd is pasted into a shell. */
static HaPath
only(const char *text, size_t length, const char *others)
{
	HaPath result = ha_path("%.*s", (int) length, text);

	for (char *c = result.text; *c != '\0'; c++)
		if (!isalnum((unsigned char) *c) && strchr(others, *c) == NULL)
			*c = '_';
	return result;
}

HaPath
ha_takeover_name(const char *theirs)
{
	return only(strchr(theirs, '/') != NULL ? strrchr(theirs, '/') + 1 : theirs, HA_NAME_SIZE - 1, "-");
}

static HaPath
address_of(const HaPatroniMember *member, bool of_peer)
{
	const char *colon = strrchr(member->address, ':');
	bool has_port = colon != NULL && strchr(colon, ']') == NULL;
	long port = has_port ? (uint16_t) strtol(colon + 1, NULL, 10) : 5432;

	return ha_path(
		"%s:%ld",
		only(member->address, has_port ? (size_t) (colon - member->address) : sizeof(member->address), "-.:[]").text,
		of_peer ? ha_defaults_peer_port((uint16_t) port) : port);
}

bool
ha_takeover_read(HaTakeover *takeover, HaFault *fault)
{
	const HaPatroni *patroni = &takeover->patroni;

	if (!ha_patroni_read(takeover->etcd, takeover->scope, &takeover->patroni, fault))
		return false;
	for (const HaPatroniMember *member = patroni->member; member < patroni->member + patroni->member_count; member++)
	{
		if (strcmp(member->name, patroni->leader) != 0)
			continue;
		takeover->name = ha_takeover_name(member->name);
		takeover->address = address_of(member, false);
		takeover->peer = address_of(member, true);
		takeover->primary = member;
	}
	return true;
}

/* A node's own patroni.yml can override the rules in etcd, so they count only if the primary's file has them. */
static void
share_rules(const HaLocal *local, HaAuthFileKind kind, const char *rules, char changes[HA_LEDGER_SIZE])
{
	char *file = ha_settings_read(local->config, ha_auth_rules_name(kind));
	const char *rest = rules;
	bool in_force = file != NULL && rules[0] != '\0';

	for (HaSpan line; in_force && ha_conf_next(&rest, &line);)
		in_force = memmem(file, strlen(file), line.at, (size_t) line.length) != NULL;
	if (in_force && ha_auth_rules_add(kind, rules, changes))
		ha_command_say("Patroni's %s rules are carried over as cluster-wide rules", ha_auth_rules_name(kind));
	else if (rules[0] != '\0')
		ha_command_say("NOT carried over: Patroni's %s rules in etcd; each node keeps its own file",
					   ha_auth_rules_name(kind));
	free(file);
}

/*
 * Patroni writes restore_command on standbys only. The command in etcd is not carried over: it would run in a shell,
 * and this node's patroni.yml may override it. A server that archives probably has one in that file.
 */
static bool
lacks_restore_command(const HaPatroni *patroni, const HaLocal *local)
{
	char value[HA_PGDATA_VALUE_SIZE];

	if (!ha_pgdata_setting(local->programs, local->config, "restore_command", value, HA_FAULT_IGNORED) ||
		value[0] != '\0')
		return false;
	return patroni->standbys_restore ||
		(ha_pgdata_setting(local->programs, local->config, "archive_mode", value, HA_FAULT_IGNORED) &&
		 strcmp(value, "off") != 0);
}

bool
ha_takeover_check(HaTakeover *takeover, const HaLocal *local, const HaControl *control, char changes[HA_LEDGER_SIZE],
				  HaFault *fault)
{
	if (control->system_id != takeover->patroni.system_id)
		return ha_fault(fault, "check the scope and --data",
						"Patroni's cluster %s has the system identifier %" PRIu64 ", but this server has %" PRIu64,
						takeover->scope, takeover->patroni.system_id, control->system_id);
	for (HaAuthFileKind kind = 0; kind < HA_AUTH_FILE_KINDS; kind++)
		share_rules(local, kind, takeover->patroni.rules[kind], changes);
	takeover->lacks_restore_command = lacks_restore_command(&takeover->patroni, local);
	return true;
}

bool
ha_takeover_await_expiry(const HaTakeover *takeover, HaFault *fault)
{
	static HaPatroni now;
	int limit_s = takeover->patroni.ttl_s + EXPIRY_SPARE_S;
	HaUs until_us = ha_clock_boot_us() + limit_s * HA_SECOND_US;

	for (bool first = true; ha_patroni_read(takeover->etcd, takeover->scope, &now, fault); first = false)
	{
		if (!now.paused) /* one that came back would promote its standby */
			return ha_fault(fault, "run patronictl pause --wait, then stop and disable Patroni on every node",
							"Patroni is not paused");
		if (now.leader[0] == '\0' && now.member_count == 0)
			return true;
		if (first)
			ha_command_say("waiting up to %d s for Patroni's keys to expire; the server keeps running", limit_s);
		if (ha_clock_boot_us() >= until_us || !ha_process_pause(AGAIN_US))
			return ha_fault(fault, "stop and disable Patroni on every node; nothing was changed",
							"Patroni is still running on %s", now.member_count > 0 ? now.member[0].name : now.leader);
	}
	return false;
}

void
ha_takeover_tell_first_steps(const HaTakeover *takeover, const char *name, const char *address, const char *peer)
{
	printf("No problems found. Save this output, because Patroni's list of members expires when Patroni stops.\n"
		   "\n"
		   "Run patronictl pause --wait, then stop and disable Patroni on every node.\n"
		   "Then repeat this command here without --dry-run. It will restart the server. Include these options:\n"
		   "  --name %s --address %s --peer %s\n",
		   name, address, peer);
	if (takeover->primary != NULL && takeover->primary->web_tags[0] != '\0')
		printf("  --set 'pg_haops.web_tags=%s'\n", takeover->primary->web_tags);
	if (takeover->patroni.sync > 0)
		puts("Commits are not synchronous until the first standby has joined.");
}

static void
tell_tags(const HaPatroniMember *member, const char *name)
{
	if (member->never_sync)
		printf("  pg_haops tag %s never-synchronous\n", name);
	if (member->clone_from)
		printf("  pg_haops tag %s clone-from\n", name);
	if (member->lost_tags[0] != '\0')
		printf("  # NOT carried over: the tags %s\n", member->lost_tags);
}

static void
tell_primary(const HaPatroniMember *member)
{
	HaPath name = ha_takeover_name(member->name);

	if (member->priority < 0 && !member->never_sync && !member->clone_from && member->lost_tags[0] == '\0')
		return;
	printf("To carry over the tags of %s, run these commands after the standbys have joined:\n", name.text);
	if (member->priority >= 0)
		printf("  pg_haops priority %s %d\n", name.text, member->priority);
	tell_tags(member, name.text);
}

static void
tell_standby(const HaPatroniMember *member, const char *through, bool as_service)
{
	HaPath name = ha_takeover_name(member->name);

	printf("On %s:\n  pg_haops join --name %s --address %s --peer %s --through %s --key - --restart%s%s%s\n", name.text,
		   name.text, address_of(member, false).text, address_of(member, true).text, through,
		   as_service ? " --service" : "",
		   member->priority >= 0 ? ha_path(" --priority %d", member->priority).text : "",
		   member->web_tags[0] != '\0' ? ha_path(" --set 'pg_haops.web_tags=%s'", member->web_tags).text : "");
	tell_tags(member, name.text);
}

void
ha_takeover_tell_standbys(const HaTakeover *takeover, const HaLocal *local, const char *peer, bool as_service)
{
	const HaPatroni *patroni = &takeover->patroni;

	printf("\n" HA_STANDBYS_KEY_ADVICE, as_service ? "sudo " : "", ha_path_quoted(local->key_file).text);
	for (const HaPatroniMember *member = patroni->member; member < patroni->member + patroni->member_count; member++)
		if (patroni->leader[0] != '\0' && strcmp(member->name, patroni->leader) != 0)
			tell_standby(member, peer, as_service);
	if (takeover->primary != NULL)
		tell_primary(takeover->primary);
	if (patroni->leader[0] == '\0')
		puts("Patroni's list of members has expired: use the commands that --dry-run printed. If you do not have "
			 "them,\n"
			 "run pg_haops join on each standby, with --priority 0 for nofailover, and set the other tags with\n"
			 "pg_haops tag and pg_haops.web_tags.");
	puts("Then remove Patroni from every node: if Patroni starts again, it removes pg_haops from postgresql.conf.");
	if (takeover->lacks_restore_command)
		puts("This server has no restore_command, because Patroni sets it on standbys only. If the standbys have one,\n"
			 "copy that line to postgresql.conf on this server once Patroni has stopped, and reload.");
	if (patroni->sync > 0 && patroni->sync_strict)
		printf("To carry over synchronous_mode_strict:\n"
			   "  pg_haops sync %d --at-least 1\n",
			   patroni->sync);
	if (patroni->lost_options[0] != '\0')
		printf("NOT carried over from Patroni's configuration: %s. See docs/migration.md.\n", patroni->lost_options);
	if (patroni->permanent_slots)
		puts("Patroni's permanent slots remain on this server; run pg_haops doctor to check whether they survive a "
			 "failover.");
}
