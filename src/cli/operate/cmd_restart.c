/*
 * cmd_restart.c: `pg_haops restart` and `reinit`: members restart, or are cloned, one at a time, from any machine.
 *
 * Standbys go first, which is the order for a higher max_connections and its relatives. For a lower one the successor
 * starts once without clients, for PostgreSQL then lets it have less than its WAL (replication/server/demands.h); the
 * others can have the lower value when they have replayed that server's first checkpoint. It keeps no notes: run it
 * again, and it does what is left.
 */
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/operate/restart.h"
#include "cli/operate/switchover.h"
#include "operate/switchover_check.h"
#include "operate/turn.h"
#include "operate/unlogged_warning.h"
#include "settings/bring.h"
#include "rejoin/clone/clone_source.h"
#include "common/clock.h"
#include "common/moment.h"
#include "common/process.h"
#include "status/pure/members.h"
#include "status/pure/verdict.h"

#define AGAIN_US (100 * HA_US_PER_MS)
#define TELL_EVERY_US (15 * HA_SECOND_US)
#define SILENT_US (60 * HA_SECOND_US) /* a copy may take a day, but its member answers meanwhile */

static HaReach reach = {.timeout_s = HA_REACH_TIMEOUT_S, .needs_sql = true};
static const char *only;
static bool rolling;
static bool pending;
static long wait_s = 600;
static HaSet chosen; /* by another command; 0 = by the options */
static bool only_check;
static HaStatus leader; /* its last word */

#define WAIT_OPTION(usual) \
	{ \
		"wait", HA_OPTION_NUMBER, &wait_s, "SECONDS", "how long a member may take to come back (" usual ")", 1, 864000 \
	}

static const HaOption restart_options[] =
	{HA_REACH_OPTIONS(reach),
	 {"rolling", HA_OPTION_FLAG, &rolling, NULL, "restart all members, one at a time"},
	 {"member", HA_OPTION_TEXT, &only, "NAME", "restart only this standby"},
	 {"pending", HA_OPTION_FLAG, &pending, NULL, "only members with a setting pending restart"},
	 {"skip-archive", HA_OPTION_FLAG, &reach.skips_archive, NULL, "proceed even if the archive lacks WAL files"},
	 WAIT_OPTION("600"),
	 {0}};

static const HaOption reinit_options[] = {HA_REACH_OPTIONS(reach), WAIT_OPTION("86400"), {0}};

static const HaCommand restart_command = {"restart",
										  "--rolling | --member NAME [OPTION]...",
										  "Restarts the standbys one at a time, then the leader by a switchover.\n"
										  "Refuses if writes would stop while a member is down.",
										  restart_options,
										  false,
										  0};

static const HaCommand reinit_command =
	{"reinit",
	 "MEMBER [OPTION]...",
	 "Replaces the data of a running standby with a new copy of the member tagged\n"
	 "clone-from, or of the leader if no member has that tag. The member's setting\n"
	 "pg_haops.clone_from can name a backup or another standby.",
	 reinit_options,
	 false,
	 1};

/* ---- Waiting ---- */

/* The leader counts a member for an election timeout after its end. So each is asked, too. */
static bool
ask_leader(HaFault *fault)
{
	static HaStatus own;

	if (!ha_contact_leader(&reach.contact, &leader, NULL, reach.limit_us, fault))
		return false;
	for (uint32_t i = 0; i < leader.summary_count; i++)
	{
		const HaMember *member = ha_config_member(&leader.config, leader.summary[i].id);

		if (member != NULL && !ha_member_is_arbiter(member) && member->id != leader.id &&
			leader.summary[i].seen_ms <= leader.election_timeout_ms &&
			!ha_contact_member(&reach.contact, member, &own, HA_CONTACT_ONE_US, HA_FAULT_IGNORED))
			leader.summary[i].seen_ms = UINT32_MAX;
	}
	return true;
}

/* Also for the first checkpoint of the term, and until `member` has replayed it. */
static bool
is_settled(const HaMember *member, HaLsn *checkpointed)
{
	static HaStatus own;
	HaClusterVerdict verdict = ha_verdict(&leader, (HaVerdictFacts){0});
	bool by_priorities = member != NULL && verdict.code == HA_VERDICT_NOT_READY &&
		verdict.readiness == HA_READINESS_NO_STANDBY;

	if (!(ha_verdict_is_well(verdict.code) || by_priorities) || leader.config.checkpoint_term != leader.term ||
		!ha_reach_all_proven(&reach, &leader))
		return false;
	*checkpointed = *checkpointed != 0 ? *checkpointed : leader.pg.flush_lsn;
	return member == NULL || ha_members_row(&leader, member).delayed ||
		(ha_contact_member(&reach.contact, member, &own, HA_CONTACT_ONE_US, HA_FAULT_IGNORED) &&
		 own.lockout_left_us <= 0 && own.joined_term == leader.term && own.pg.replay_lsn >= *checkpointed);
}

static bool
await_well(const HaMember *member, HaUs limit_us, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + limit_us;
	HaLsn checkpointed = 0;

	while (ask_leader(fault))
	{
		if (is_settled(member, &checkpointed))
			return true;
		if (!ha_process_pause(AGAIN_US))
			return ha_fault(fault, "run pg_haops status to see the progress", "interrupted");
		if (leader.config.paused)
			return ha_fault(fault, "run pg_haops resume first; or restart the servers yourself, standbys first",
							"automatic failover is paused, so no %smember will be stopped",
							member != NULL ? "further " : "");
		if (ha_clock_now().mono_us >= until_us)
			return ha_fault(fault,
							chosen != 0 ?
								"fix what pg_haops status reports, or restart the servers yourself; then run this "
								"command again" :
								"fix what pg_haops status reports; or use --member; or pause, restart the servers "
								"yourself, and resume",
							"the cluster is not ready, so no %smember will be stopped",
							member != NULL ? "further " : "");
	}
	return false;
}

static void
tell_waiting(const HaMember *member, HaUs began_us)
{
	static HaUs told_us;
	HaUs now_us = ha_clock_now().mono_us;

	if (now_us - (told_us > began_us ? told_us : began_us) < TELL_EVERY_US)
		return;
	told_us = now_us;
	ha_command_say("%s is not back after %s (state: %s); check its log, and pg_haops status", member->name,
				   ha_moment_length(now_us - began_us).text,
				   ha_state_name(ha_members_row(&leader, member).state, HA_LANGUAGE_EN));
}

/* What it had against it before, a restart or a copy may not end. */
static bool
follows(const HaMember *member)
{
	HaMemberRow row = ha_members_row(&leader, member);

	return row.well || (row.state == HA_STATE_BLOCKED && (row.summary->blocks & ~HA_BLOCKS_DRAWBACK) == 0);
}

/* A node on the other side of a major upgrade is back when its server runs, because it follows nobody. */
static bool
is_back(const HaMember *member, const HaStatus *own)
{
	if (own->pg.state != HA_PG_STANDBY || own->role != HA_ROLE_FOLLOWER)
		return false;
	return (own->pg.blocks & HA_BLOCK_OTHER_GENERATION) != 0 ||
		(follows(member) &&
		 ((own->joined_term == leader.term && !(own->pg.blocks & HA_BLOCK_UNCONNECTED)) ||
		  ha_members_row(&leader, member).delayed));
}

/* Others may be away. While it is cloned it answers, and is not well. */
static bool
await_back(const HaMember *member, uint64_t run, bool cloned, HaFault *fault)
{
	static HaStatus own;
	HaUs began_us = ha_clock_now().mono_us;
	HaUs heard_us = began_us;

	while (!ha_contact_leader(&reach.contact, &leader, NULL, reach.limit_us, fault) ||
		   !ha_contact_member(&reach.contact, member, &own, HA_CONTACT_ONE_US, fault) || own.run == run ||
		   !is_back(member, &own))
	{
		HaUs now_us = ha_clock_now().mono_us;

		if (leader.id == member->id && leader.role == HA_ROLE_LEADER)
			return ha_fault(fault, "run pg_haops events for the reason",
							cloned ? "%s was elected leader during this operation, and still has its old data" :
									 "%s was elected leader during this operation",
							member->name);
		if (leader.role == HA_ROLE_LEADER && ha_config_member(&leader.config, member->id) == NULL)
			return ha_fault(fault, NULL, "%s was removed from the cluster during this operation", member->name);
		tell_waiting(member, began_us);
		heard_us = ha_members_row(&leader, member).state != HA_STATE_SILENT ? now_us : heard_us;
		if (!ha_process_pause(AGAIN_US))
			return ha_fault(fault, NULL, "interrupted; %s continues to restart or clone without this command",
							member->name);
		if (now_us - began_us >= wait_s * HA_SECOND_US || (cloned && now_us - heard_us >= SILENT_US))
			return ha_fault(fault,
							"check that member's log; if a setting of the cluster is the cause, see "
							"docs/reference/settings.md",
							"%s is not back yet; no further member will be stopped", member->name);
	}
	return true;
}

/* ---- One member ---- */

static bool
take_turn(HaFault *fault)
{
	return ask_leader(fault) && ha_turn_take(&reach, ha_config_member(&leader.config, leader.id), fault) &&
		ask_leader(fault);
}

static bool
cycle(const HaMember *member, HaRequestKind kind, HaFault *fault)
{
	static HaStatus own;
	HaRequest request = {.kind = kind, .member.id = member->id};
	HaPlace place = ha_operator_place(member);
	HaUs began_us = ha_clock_now().mono_us;
	HaOperator *op;
	HaReply reply;
	HaLsn began_lsn;
	bool ok;

	if (!ha_reach_would_start(&reach, member, fault) || !take_turn(fault) || !ha_turn_can_spare(&leader, member, fault))
		return false;
	if (kind == HA_REQUEST_RESTART && ha_status_summary(&leader, member->id) != NULL &&
		(ha_status_summary(&leader, member->id)->blocks & HA_BLOCK_PAUSED_REPLAY) != 0)
		return ha_fault(fault, "if the pause is no longer needed, run SELECT pg_wal_replay_resume() on that member",
						"replay is paused on %s, and a restart would resume it", member->name);
	began_lsn = leader.pg.flush_lsn;
	op = ha_contact_open(&reach.contact, &place, reach.limit_us, fault);
	ok = op != NULL && ha_operator_status(op, &own, reach.limit_us, fault) &&
		ha_operator_request(op, &request, &reply, reach.limit_us, fault);
	ha_operator_close(op);
	if (!ok && kind == HA_REQUEST_CLONE)
		snprintf(fault->hint, sizeof(fault->hint),
				 "if its server does not start, run pg_haops rejoin --clone on that member");
	if (!ok)
		return ha_fault_prefix(fault, "the request to %s failed; its server must be running: ", member->name);
	if (reply.answer != HA_ANSWER_DONE)
		return ha_fault(fault, "run pg_haops status for details", "%s refused the request: %s", member->name,
						reply.answer == HA_ANSWER_MISCONFIGURED ?
							"its server would not start again with its current configuration" :
							reply.answer == HA_ANSWER_BUSY	 ? "it is already restarting" :
							reply.answer == HA_ANSWER_DENIED ? "a witness key allows only read-only requests" :
															   "it is not a standby, or has no leader");
	ha_command_say(kind == HA_REQUEST_CLONE		  ? "cloning %s" :
					   kind == HA_REQUEST_RESTART ? "restarting %s" :
													"restarting %s with client connections disabled, to apply a "
													"lower limit",
				   member->name);
	if (!await_back(member, own.run, kind == HA_REQUEST_CLONE, fault))
		return kind == HA_REQUEST_RESTART_CLOSED && leader.id != member->id &&
			ha_fault_prefix(fault, "if %s is running, it refuses client connections for a minute: ", member->name);
	if (kind == HA_REQUEST_CLONE && !ha_clone_source_came(&reach.contact, member, began_lsn, fault))
		return false;
	printf("%s is back after %s\n", member->name, ha_moment_length(ha_clock_now().mono_us - began_us).text);
	return true;
}

/* The setting that it runs with a higher value of, or "". A delayed one must, for the WAL that it has yet to replay. */
static const char *
raised(const HaMember *member)
{
	static HaStatus own;

	return !ha_members_row(&leader, member).delayed &&
			ha_contact_member(&reach.contact, member, &own, HA_CONTACT_ONE_US, HA_FAULT_IGNORED) ?
		own.raised :
		"";
}

/* One that lets nobody in is left from a run that was cut short; but a delayed one may only lack the new password. */
static bool
is_due(const HaMember *member)
{
	char names[256];

	if (chosen != 0)
		return ha_set_has(chosen, member->id);
	if (!pending || raised(member)[0] != '\0')
		return true;
	if (ha_pgconn_value(ha_member_target(&reach.contact.key, member), HA_SQL(HA_BRING_PENDING_SQL), names,
						sizeof(names), HA_FAULT_IGNORED))
		return names[0] != '\0';
	if (!ha_members_row(&leader, member).delayed)
		return true;
	ha_command_say("skipping delayed standby %s, because its pending settings could not be read; restart it with "
				   "--member",
				   member->name);
	return false;
}

/* ---- All of them ---- */

static bool
hand_over(const HaConfig *config, HaFault *fault)
{
	const HaMember *old = ha_config_member(config, leader.id);
	const HaMember *heir;
	HaSet serving = ha_config_sync_candidates(config);
	char gid[64];
	bool closed;

	if (!ha_reach_would_start(&reach, old, fault) || !take_turn(fault))
		return false;
	heir = ha_config_member(config, ha_readiness_successor(&leader));
	if (heir == NULL)
		return ha_fault(fault, "restart the leader's server yourself", "no member can take over from %s", old->name);
	for (const HaSummary *other = leader.summary; other < leader.summary + leader.summary_count; other++)
		serving &= other->blocks & HA_BLOCKS_SYNC ? ~ha_set_of(other->id) : serving;
	if (ha_set_count(serving) - 2 < (int) config->k_min)
		return ha_fault(fault, "lower --at-least of pg_haops sync temporarily",
						"writes would stop without %s: too few synchronous standbys would remain", old->name);
	closed = raised(heir)[0] != '\0';
	if (closed &&
		ha_pgconn_value(ha_member_target(&reach.contact.key, old), HA_SQL("SELECT min(gid) FROM pg_prepared_xacts"),
						gid, sizeof(gid), HA_FAULT_IGNORED) &&
		gid[0] != '\0')
		return ha_fault(fault, "commit or roll back that transaction, then run this command again",
						"the lowered limit may be too small for prepared transaction \"%s\"", gid);
	/* Its start replays the WAL since the last checkpoint, which may have needed the higher limit. */
	if (closed &&
		!(ha_bring_checkpoint(&reach.contact.key, old, wait_s * HA_SECOND_US, fault) &&
		  await_well(heir, reach.limit_us, fault)))
		return false;
	if (closed && (!cycle(heir, HA_REQUEST_RESTART_CLOSED, fault) || !await_well(heir, 3 * reach.limit_us, fault)))
		return false;
	if (leader.id != old->id)
		return ha_fault(fault, "run this command again", "the leader changed during the rolling restart");
	if (raised(heir)[0] != '\0')
		return ha_fault(fault,
						"keep the higher value if that member has a logical slot; otherwise check its log, "
						"run CHECKPOINT, and try again",
						"%s did not start with a lower %s", heir->name, raised(heir));
	if (ha_switchover_to(&reach, heir->name, fault))
		return await_well(old, wait_s * HA_SECOND_US, fault);
	if (closed)
		(void) cycle(heir, HA_REQUEST_RESTART, HA_FAULT_IGNORED);
	return false;
}

static bool
restart_standbys(const HaConfig *config, bool raised_only, int *count, HaFault *fault)
{
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		const HaMember *member = &config->member[i];

		if (member->id == leader.id || (member->flags & HA_MEMBER_DATA) == 0 ||
			!(raised_only ? raised(member)[0] != '\0' : is_due(member)))
			continue;
		if (!await_well(member, wait_s * HA_SECOND_US, fault) || !cycle(member, HA_REQUEST_RESTART, fault) ||
			!await_well(member, wait_s * HA_SECOND_US, fault))
			return false;
		(*count)++;
	}
	return true;
}

static bool
roll(HaFault *fault)
{
	static HaConfig config;
	char names[256];
	HaId first;
	int count = 0;
	bool due;

	if (!await_well(NULL, reach.limit_us, fault))
		return false;
	config = leader.config;
	first = leader.id;
	due = is_due(ha_config_member(&config, first));
	if (due &&
		!(ha_reach_would_start(&reach, ha_config_member(&config, first), fault) &&
		  ha_switchover_check_archive(&reach, &leader, fault) && ha_switchover_check_poolers(&reach, &leader, fault)))
		return ha_fault_prefix(fault, "no member was stopped: ");
	if (due &&
		ha_pgconn_value(ha_member_target(&reach.contact.key, ha_config_member(&config, first)),
						HA_SQL(HA_UNLOGGED_DATABASES_SQL), names, sizeof(names), HA_FAULT_IGNORED) &&
		names[0] != '\0')
		ha_command_say("warning: the leader will change; " HA_UNLOGGED_WARNING);
	if (only_check)
		return true;
	if (!restart_standbys(&config, false, &count, fault))
		return false;
	if (leader.id != first)
		return ha_fault(fault, "run this command again", "the leader changed during the rolling restart");
	if (due && (!hand_over(&config, fault) || !restart_standbys(&config, true, &count, fault)))
		return false;
	if (chosen != 0)
		return true;
	for (uint32_t i = 0; i < config.member_count; i++)
	{
		if (raised(&config.member[i])[0] != '\0')
			return ha_fault(fault,
							"run pg_haops config diff to check that the leader also has the lower value; a value "
							"on a server's command line overrides any file",
							"%s still runs with a higher %s than is configured", config.member[i].name,
							raised(&config.member[i]));
		if ((config.member[i].flags & HA_MEMBER_DATA) != 0 &&
			ha_pgconn_value(ha_member_target(&reach.contact.key, &config.member[i]), HA_SQL(HA_BRING_PENDING_SQL),
							names, sizeof(names), HA_FAULT_IGNORED) &&
			names[0] != '\0')
			return ha_fault(fault, "run pg_haops config diff to see what overrides the setting",
							"%s has restarted, but still needs a restart for %s", config.member[i].name, names);
	}
	printf(due || count > 0 ? "done; %s leads\n" : "no setting is pending a restart\n",
		   ha_members_name(&leader, leader.id));
	return true;
}

bool
ha_restart_members(const HaReach *opened, HaSet members, long limit_s, bool dry_run, HaFault *fault)
{
	bool ok;

	reach = *opened;
	chosen = members;
	wait_s = limit_s;
	only_check = dry_run;
	ok = roll(fault);
	ha_reach_close(&reach);
	return ok;
}

static bool
one(const char *name, HaRequestKind kind, HaFault *fault)
{
	const HaMember *named;
	HaMember member;

	if (!ha_contact_leader(&reach.contact, &leader, NULL, reach.limit_us, fault) ||
		(named = ha_reach_named(&leader.config, name, fault)) == NULL)
		return false;
	member = *named;
	if (kind == HA_REQUEST_CLONE && ha_status_summary(&leader, member.id) != NULL &&
		(ha_status_summary(&leader, member.id)->blocks & HA_BLOCK_OTHER_GENERATION) != 0)
		return ha_fault(fault, "run pg_haops upgrade --major on that node with the programs of the leader's version",
						"%s has another major version of PostgreSQL than the leader", member.name);
	return is_due(&member) ? cycle(&member, kind, fault) : puts("no setting is pending a restart") >= 0;
}

static int
run(const HaCommand *command, const char *name, HaRequestKind kind)
{
	HaFault fault = {.text = ""};
	HaExit code;

	if (!ha_reach_open(&reach, command, &code))
		return code;
	setvbuf(stdout, NULL, _IOLBF, 0);
	code = (name != NULL ? one(name, kind, &fault) : roll(&fault)) ? HA_EXIT_OK : ha_command_fail(command, &fault);
	ha_reach_close(&reach);
	return code;
}

int
ha_cmd_restart(int argc, char **argv)
{
	HaExit code;

	if (!ha_command_read(&restart_command, argc, argv, NULL, &code))
		return code;
	if (rolling == (only != NULL))
		return ha_command_misuse(&restart_command, "specify either --rolling or --member NAME");
	return run(&restart_command, only, HA_REQUEST_RESTART);
}

int
ha_cmd_reinit(int argc, char **argv)
{
	HaExit code;
	int operand;

	wait_s = 86400;
	return ha_command_read(&reinit_command, argc, argv, &operand, &code) ?
		run(&reinit_command, argv[operand], HA_REQUEST_CLONE) :
		(int) code;
}
