/*
 * takeover.c: see takeover.h.
 */
#include "cli/setup/takeover.h"

#include <ctype.h>
#include <inttypes.h>

#include "cli/command.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/process.h"

#define AGAIN_US (500 * HA_US_PER_MS)
#define EXPIRY_SPARE_S 3
#define STOP_S 3600
#define PEER_PORT_OFFSET 2000 /* 5432 becomes 7432, and servers on one host stay apart */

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
address_of(const HaPatroniMember *member, long port_offset)
{
	const char *colon = strrchr(member->address, ':');
	bool has_port = colon != NULL && strchr(colon, ']') == NULL;
	long port = has_port ? (uint16_t) strtol(colon + 1, NULL, 10) : 5432;

	return ha_path(
		"%s:%ld",
		only(member->address, has_port ? (size_t) (colon - member->address) : sizeof(member->address), "-.:[]").text,
		port + port_offset <= UINT16_MAX ? port + port_offset : port - port_offset);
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
		takeover->address = address_of(member, 0);
		takeover->peer = address_of(member, PEER_PORT_OFFSET);
	}
	return true;
}

bool
ha_takeover_check(const HaTakeover *takeover, const HaControl *control, HaFault *fault)
{
	return control->system_id == takeover->patroni.system_id ||
		ha_fault(fault, "check the scope and --data",
				 "Patroni's cluster %s has the system identifier %" PRIu64 ", this server %" PRIu64, takeover->scope,
				 takeover->patroni.system_id, control->system_id);
}

static bool
await_expiry(const HaTakeover *takeover, HaFault *fault)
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
			return ha_fault(fault, "stop and disable it on every node; nothing was changed", "Patroni still runs on %s",
							now.member_count > 0 ? now.member[0].name : now.leader);
	}
	return false;
}

/* Not pg_ctlcluster: it would ask systemd, which has not started this server. */
bool
ha_takeover_stop(const HaTakeover *takeover, const HaLocal *local, HaFault *fault)
{
	HaPath program = ha_path("%s/pg_ctl", local->programs);
	HaPath limit = ha_path("--timeout=%d", STOP_S);
	const char *argv[] = {program.text, "-D", local->data, "-m", "fast", limit.text, "stop", NULL};
	char why[HA_PROCESS_TAIL_SIZE + 64];
	HaProcessEnd end;
	pid_t pid;

	if (!await_expiry(takeover, fault))
		return false;
	if (!ha_pgdata_in_use(local->data, &pid))
		return true;
	ha_command_say("restarting the server");
	if (ha_process_run(&(HaProcessJob){.argv = argv, .limit_us = (STOP_S + 1) * HA_SECOND_US}, &end))
		return true;
	ha_process_end_text(&end, why, sizeof(why));
	return ha_fault(fault, "check whether it runs", "could not stop the server: pg_ctl %s", why);
}

void
ha_takeover_tell_first_steps(const HaTakeover *takeover, const char *name, const char *address, const char *peer)
{
	printf("Nothing was found in the way. Keep these steps: Patroni's list of members expires when it stops.\n\n"
		   "Run patronictl pause --wait, then stop and disable Patroni on every node.\n"
		   "Here, repeat this command without --dry-run; it restarts the server. Its options include:\n"
		   "  --name %s --address %s --peer %s\n",
		   name, address, peer);
	puts("Standbys may pause replay until they have joined: move their readers to the primary.");
	if (takeover->patroni.sync > 0)
		puts("Commits wait for no standby until the first one has joined.");
}

/* As Patroni names it. */
static HaPath
slot_of(const char *name)
{
	HaPath slot = only(name, 63, "");

	for (char *c = slot.text; *c != '\0'; c++)
		*c = (char) tolower((unsigned char) *c);
	return slot;
}

static void
tell_standby(const HaPatroniMember *member, const HaLocal *local, const char *through)
{
	HaPath name = ha_takeover_name(member->name);
	HaPath slot = slot_of(member->name);

	printf("On %s:\n  pg_haops join --adopt --name %s --address %s --peer %s --through %s --key key --start%s\n",
		   name.text, name.text, address_of(member, 0).text, address_of(member, PEER_PORT_OFFSET).text, through,
		   member->priority >= 0 ? ha_path(" --priority %d", member->priority).text : "");
	if (member->never_sync)
		printf("  pg_haops tag %s never-synchronous\n", name.text);
	if (member->clone_from)
		printf("  pg_haops tag %s clone-from\n", name.text);
	if (ha_files_exists(ha_path("%s/pg_replslot/%s", local->data, slot.text).text))
		printf("Then here, to release the WAL that Patroni kept for it:\n"
			   "  psql -c \"SELECT pg_drop_replication_slot('%s')\"\n",
			   slot.text);
}

void
ha_takeover_tell_standbys(const HaTakeover *takeover, const HaLocal *local, const char *peer)
{
	const HaPatroni *patroni = &takeover->patroni;

	printf("\nOn each standby, copy %s, run pg_ctl stop, and then pg_haops join --adopt.\n", local->key_file);
	for (const HaPatroniMember *member = patroni->member; member < patroni->member + patroni->member_count; member++)
		if (patroni->leader[0] != '\0' && strcmp(member->name, patroni->leader) != 0)
			tell_standby(member, local, peer);
	if (patroni->leader[0] == '\0')
		puts("Patroni's list of members has expired: use the commands of the dry run. Without one, give --priority 0\n"
			 "for nofailover, set the tags with pg_haops tag, and drop the standbys' old slots here.");
	puts("Then remove Patroni from every node: if it starts again, it takes pg_haops out of postgresql.conf.");
	if (patroni->sync > 0 && patroni->sync_strict)
		printf("For synchronous_mode_strict:\n  pg_haops sync %d --at-least 1\n", patroni->sync);
	if (patroni->permanent_slots)
		puts("Patroni's permanent slots stay on this server; pg_haops doctor says whether they survive a failover.");
}
