/*
 * switchover_check.c: see switchover_check.h.
 */
#include <stdlib.h>
#include <string.h>

#include "operate/switchover_check.h"
#include "common/moment.h"
#include "common/pure/foreign_message.h"
#include "pgtools/member_query.h"
#include "settings/bring.h"
#include "common/clock.h"
#include "common/path.h"
#include "pgtools/login.h"
#include "pgtools/pgconn.h"
#include "common/process.h"
#include "pooler/hold.h"
#include "pooler/refusal.h"
#include "status/pure/members.h"
#include "status/pure/verdict.h"

#define LOGINS_SIZE (256 * 1024)
#define SQL_LIMIT_US (2 * 1000 * HA_US_PER_MS)
#define REPLAY_LOOKS_A_LINE 7
#define ARCHIVE_AGAIN_US (500 * HA_US_PER_MS)
#define ARCHIVE_LIMIT_US (120 * 1000 * HA_US_PER_MS)

/* The files that wait, beyond two that a command which works may leave. */
#define HELD_SQL \
	"SELECT EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup'" \
	" AND (wait_event_type IN ('Lock', 'BufferPin', 'Buffer') OR wait_event LIKE 'RecoveryConflict%'))"
#define BACKLOG_SQL \
	"SELECT count(*), count(*) - 2 * (SELECT current_setting('archive_library') IN ('', 'pg_haops') AND" \
	" coalesce(last_failed_time < last_archived_time, last_failed_time IS NULL) FROM pg_stat_archiver)::int" \
	" FROM pg_ls_archive_statusdir() WHERE name ~ '^[0-9A-F]{24}[.]ready$' AND current_setting('archive_mode') = 'on'"

/* Fails on releases without that setting, which allow every plugin. */
#define PLUGINS_ALLOWED "regexp_split_to_array(current_setting('output_plugin_libraries'), '[\", ]+')"
#define PLUGINS_ALLOWED_SQL "SELECT ',' || array_to_string(" PLUGINS_ALLOWED ", ',') || ','"
#define PLUGINS_USED_SQL \
	"SELECT string_agg(DISTINCT plugin, ',') FROM pg_replication_slots WHERE NOT temporary AND" \
	" strpos(coalesce(current_setting('output_plugin_libraries', true), plugin), plugin) > 0"

static bool
check_plugins(HaReach *reach, const HaStatus *leader, const HaMember *target, HaFault *fault)
{
	const HaMember *self = ha_config_member(&leader->config, leader->id);
	char used[1024];
	char allowed[4096];

	if (self == NULL ||
		!ha_pgconn_value(ha_member_target(&reach->contact.key, self), HA_SQL(PLUGINS_USED_SQL), used, sizeof(used),
						 HA_FAULT_IGNORED) ||
		used[0] == '\0' ||
		!ha_pgconn_value(ha_member_target(&reach->contact.key, target), HA_SQL(PLUGINS_ALLOWED_SQL), allowed,
						 sizeof(allowed), HA_FAULT_IGNORED))
		return true;
	for (char *rest = used, *plugin; (plugin = strsep(&rest, ",")) != NULL;)
	{
		if (strstr(allowed, ha_path(",%s,", plugin).text) == NULL)
			return ha_fault(fault, "add the plugin to output_plugin_libraries on that member, then reload",
							"%s could not take over: its output_plugin_libraries lacks %s, which a logical slot uses",
							target->name, plugin);
	}
	return true;
}

/* The target looks for itself only from time to time. A question without an answer is no refusal. */
static bool
check_clients(HaReach *reach, const HaStatus *leader, const HaMember *target, HaFault *fault)
{
	static char logins[LOGINS_SIZE];
	const HaMember *self = ha_config_member(&leader->config, leader->id);
	char refusal[HA_EVENT_TEXT_SIZE];

	if (self == NULL ||
		!ha_pgconn_value(ha_member_target(&reach->contact.key, self), HA_SQL("SHOW pg_haops.shown_logins"), logins,
						 sizeof(logins), HA_FAULT_IGNORED) ||
		logins[strspn(logins, "0123456789abcdef")] != '\0')
		return true;
	return !ha_pgconn_value(ha_member_target(&reach->contact.key, target), HA_SQL_LITERALS(HA_LOGIN_TRY_SQL, logins),
							refusal, sizeof(refusal), HA_FAULT_IGNORED) ||
		refusal[0] == '\0' ||
		ha_fault(fault, "fix the configuration on that member, then reload it", "%s could not take over: %s",
				 target->name, refusal);
}

/* What else hinders a connection from here may concern this machine alone. */
bool
ha_switchover_check_target(HaReach *reach, const HaStatus *leader, const HaMember *target, HaFault *fault)
{
	const HaMemberLogin login = {&reach->contact.key, target, "pg_haops switchover", .limit_us = SQL_LIMIT_US};
	HaFault said = {.text = ""};

	if (target == NULL)
		return true;
	(void) ha_pgconn_value(ha_member_login(&login), HA_SQL("SELECT 1"), NULL, 0, &said);
	if (reach->is_local && ha_reach_wal_refused(reach, target, said.text[0] == '\0', fault))
		return false;
	if (said.text[0] == '\0')
		return check_clients(reach, leader, target, fault) && check_plugins(reach, leader, target, fault);
	/* One that is down is refused by the leader, in other words. */
	if (ha_foreign_says(said.text, HA_FOREIGN_HANDSHAKE_FAILURE) || said.code == HA_FAULT_SERVER_BROKEN ||
		(reach->is_local && ha_foreign_says(said.text, HA_FOREIGN_CONNECTION_REFUSED) &&
		 ha_members_row(leader, target).well))
	{
		ha_login_hint(&said, target->sql_port);
		return ha_fault(fault, said.hint, "%s could not take over, because other members could not connect to it: %s",
						target->name, said.text);
	}
	return !ha_foreign_says(said.text, HA_FOREIGN_NO_SSL) ||
		ha_fault(fault, "set ssl = on in that member's postgresql.conf, and reload",
				 "%s could not take over: ssl is off, so other members could not connect to it", target->name);
}

bool
ha_switchover_check_majority(HaReach *reach, const HaStatus *leader, HaFault *fault)
{
	const HaConfig *config = &leader->config;
	const HaMember *self = ha_config_member(config, leader->id);
	HaSet others = ha_verdict(leader, (HaVerdictFacts){0}).heard & ~ha_set_of(leader->id);
	char names[128];
	/* Two members have no other way. */
	bool majority = ha_quorum_joint(config, others, config->voters, config->voters_previous) ||
		(config->voters & ~others) == ha_set_of(leader->id);
	bool standbys = ha_set_count(others & ha_config_sync_candidates(config)) - 1 >= (int) config->k_min;

	if ((majority && standbys) ||
		!ha_pgconn_value(ha_member_target(&reach->contact.key, self), HA_SQL(HA_BRING_PENDING_SQL), names,
						 sizeof(names), HA_FAULT_IGNORED) ||
		names[0] == '\0')
		return true;
	return ha_fault(
		fault,
		majority ? "lower --at-least of pg_haops sync temporarily, or revert the setting" :
				   "start the members that are down, or revert the setting",
		majority ? "%s would restart with untested settings (%s), and too few synchronous standbys remain without it" :
				   "%s would restart with untested settings (%s), and no majority remains without it",
		self->name, names);
}

/* This function returns how many files wait for the archive; 0 if they are few enough, or the leader does not say. */
static long
archive_backlog(const HaReach *reach, const HaMember *leader)
{
	PGresult *result = ha_pgconn_query(ha_member_target(&reach->contact.key, leader), HA_SQL(BACKLOG_SQL),
									   HA_FAULT_IGNORED);
	long waiting = atol(ha_pgconn_text(result, 0, 1)) > 0 ? atol(ha_pgconn_text(result, 0, 0)) : 0;

	PQclear(result);
	return waiting;
}

bool
ha_switchover_check_archive(HaReach *reach, const HaStatus *leader, HaFault *fault)
{
	const HaMember *self = ha_config_member(&leader->config, leader->id);
	HaUs began_us = ha_clock_now().mono_us;
	HaUs fewer_us = began_us;
	long fewest = 0;
	long waiting;

	while (!reach->skips_archive && (waiting = archive_backlog(reach, self)) > 0)
	{
		HaUs now_us = ha_clock_now().mono_us;

		if (fewest == 0)
			ha_command_say("waiting for WAL archiving; files not yet archived: %ld", waiting);
		fewer_us = waiting < fewest ? now_us : fewer_us;
		fewest = fewest == 0 || waiting < fewest ? waiting : fewest;
		if (now_us - fewer_us >= reach->limit_us || now_us - began_us >= ARCHIVE_LIMIT_US)
			return ha_fault(fault,
							"check haops_brief.wal_archiving, or run switchover, restart or upgrade with "
							"--skip-archive",
							"%s has unarchived WAL files (%ld), so a change of leader could leave a gap in the archive",
							self->name, waiting);
		if (!ha_process_pause(ARCHIVE_AGAIN_US))
			return ha_fault(fault, NULL, "interrupted; nothing was changed");
	}
	return true;
}

static uint64_t
replay_backlog(const HaSummary *member)
{
	return member->position.lsn > member->replay_lsn ? member->position.lsn - member->replay_lsn : 0;
}

/* A member with a block or without an answer is refused by the leader, in other words. */
static bool
has_to_replay(const HaStatus *leader, HaId target, HaSummary *member)
{
	const HaSummary *found = ha_status_summary(leader, target);

	*member = found != NULL ? *found : (HaSummary){0};
	return (member->blocks & ~(uint32_t) HA_BLOCK_REPLAY_STANDS) == 0 &&
		member->seen_ms <= leader->election_timeout_ms && replay_backlog(member) > HA_BACKLOG_BYTES;
}

/* A switchover cancels such a query. */
static bool
is_held_by_query(const HaReach *reach, const HaMember *member)
{
	char held[8];

	return member != NULL &&
		ha_pgconn_value(ha_member_target(&reach->contact.key, member), HA_SQL(HELD_SQL), held, sizeof(held),
						HA_FAULT_IGNORED) &&
		held[0] == 't';
}

bool
ha_switchover_check_replay(HaReach *reach, const HaStatus *leader, HaId target, bool only_looks, HaFault *fault)
{
	static HaStatus now;
	const char *name = ha_members_name(leader, target);
	HaUs look_us = HA_SECOND_US + (HaUs) leader->heartbeat_interval_ms * HA_US_PER_MS;
	HaUs shrunk_us = ha_clock_now().mono_us;
	HaSummary before;
	HaSummary after;
	uint64_t least;

	if (!has_to_replay(leader, target, &before))
		return true;
	least = replay_backlog(&before);
	ha_command_say("%s has %s of WAL to replay before it can take over", name, ha_moment_size(least).text);
	for (int looks = 1;; looks++, before = after)
	{
		uint64_t backlog;
		uint64_t gain;

		if (!ha_process_pause(look_us))
			return ha_fault(fault, NULL, "interrupted; nothing was changed");
		if (!ha_contact_leader(&reach->contact, &now, NULL, reach->limit_us, fault))
			return false;
		if (now.term != leader->term || !has_to_replay(&now, target, &after))
			return true;

		/* Under load the backlog never vanishes. It is small enough if a quarter of the last look would do for it. */
		backlog = replay_backlog(&after);
		if (backlog <= HA_TRANSFER_BACKLOG_BYTES / 2 && before.replay_lsn + 4 * backlog <= after.replay_lsn)
			return true;
		if (backlog <= HA_TRANSFER_BACKLOG_BYTES && is_held_by_query(reach, ha_config_member(&now.config, target)))
			return true;
		gain = backlog < replay_backlog(&before) ? replay_backlog(&before) - backlog : 0;
		if (backlog < least && (only_looks || looks % REPLAY_LOOKS_A_LINE == 1) && gain > 0)
			ha_command_say(only_looks ? "%s still has %s to replay; a switchover would wait for about %s" :
										"%s still has %s to replay; waiting for about %s",
						   name, ha_moment_size(backlog).text,
						   ha_moment_length((HaUs) (1 + backlog / gain) * look_us).text);
		if (backlog < least && only_looks)
			return true;
		shrunk_us = backlog < least ? ha_clock_now().mono_us : shrunk_us;
		least = backlog < least ? backlog : least;
		if (ha_clock_now().mono_us - shrunk_us >= reach->limit_us)
			return ha_fault(fault,
							"reduce the write load, or end queries that block the replay on that member; nothing was "
							"changed",
							"%s could not take over: it has %s of WAL to replay, and is not catching up", name,
							ha_moment_size(backlog).text);
	}
}

/* A leader that lets nobody in cannot show its setting, and that is no reason to keep it. */
bool
ha_switchover_check_poolers(HaReach *reach, const HaStatus *leader, HaFault *fault)
{
	static HaPoolerList list;

	if (!reach->is_local || !ha_hold_read_setting(&reach->contact.key, leader, &list, HA_FAULT_IGNORED) ||
		list.count == 0)
		return true;
	return ha_hold_check(&reach->contact.key, leader, ha_command_teller(), fault);
}

bool
ha_switchover_explain_pooler(HaReach *reach, const HaStatus *leader, HaFault *fault)
{
	static HaEventList events;
	HaPlace place = ha_operator_place(ha_config_member(&leader->config, leader->id));

	(void) ha_contact_events(&reach->contact, &place, events.record, &events.count, HA_CONTACT_ONE_US,
							 HA_FAULT_IGNORED);
	return ha_refusal_explain((HaEventLog){events.count, events.record, NULL}, fault);
}
