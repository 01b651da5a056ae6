/*
 * cmd_failover_drill.c: `pg_haops drill --fault`: breaks the leader on purpose, and measures what clients would see.
 *
 * A client on each data member counts a number up, a commit each time (haops_internal.drill_commit()). The longest time
 * without an acknowledged commit is the outage. What the new leader counts again was lost. And a commit that the old
 * leader acknowledges, though it was sent after the new one's first, shows two leaders.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/commands.h"
#include "operate/schedule.h"
#include "operate/switchover.h"
#include "operate/switchover_check.h"
#include "pgtools/member_query.h"
#include "common/clock.h"
#include "pgtools/login.h"
#include "common/mac.h"
#include "common/moment.h"
#include "pgtools/pgconn.h"
#include "common/process.h"
#include "pgtools/schema.h"
#include "pooler/refusal.h"
#include "status/pure/members.h"
#include "status/pure/verdict.h"

#define COMMIT_US (10 * HA_US_PER_MS)
#define REFUSED_US (200 * HA_US_PER_MS) /* a client that has lost its connection waits so long */
#define LOOK_US (500 * HA_US_PER_MS)
#define TURN_US HA_US_PER_MS
#define ASK_US (10 * HA_SECOND_US)
#define TAKEOVER_US (60 * HA_SECOND_US) /* beyond four election timeouts */
#define STALL_US (2 * HA_SECOND_US)
#define COMMITS_BEFORE 10
#define DATABASE_SIZE 64

static const struct
{
	const char *name;
	HaRequestKind kind;
} faults[] = {{"switchover", HA_REQUEST_TRANSFER},
			  {"kill", HA_REQUEST_KILL},
			  {"freeze", HA_REQUEST_FREEZE},
			  {"partition", HA_REQUEST_PARTITION},
			  {NULL, 0}};

static struct
{
	HaReach reach;
	const char *fault;
	const char *at;
	bool accept_loss;
	bool stay;
	long wait_s;
} given = {.reach = {.timeout_s = HA_REACH_TIMEOUT_S, .needs_sql = true}, .wait_s = 600};

static const HaOption options[] = {{"fault", HA_OPTION_TEXT, &given.fault, "WHAT",
									"switchover, kill, freeze or partition"},
								   {"at", HA_OPTION_TEXT, &given.at, "TIME", "start at this time: '2026-12-24 02:00'"},
								   {"accept-loss", HA_OPTION_FLAG, &given.accept_loss, NULL,
									"run even if commits are asynchronous"},
								   {"stay", HA_OPTION_FLAG, &given.stay, NULL, "do not switch back to the old leader"},
								   {"wait", HA_OPTION_NUMBER, &given.wait_s, "SECONDS",
									"how long the old leader may take to rejoin (600)", 1, 864000},
								   HA_REACH_OPTIONS(given.reach),
								   {0}};

static const HaCommand command = {"drill", "--fault WHAT [OPTION]...",
								  "Makes the leader fail, measures the outage, and restores normal operation.\n"
								  "Clients lose their connections. Exit code 0: passed, 1: not tried, 3: failed.",
								  options, false};

typedef struct Client
{
	HaPgWatch watch;
	char conninfo[HA_LOGIN_CONNINFO_SIZE + HA_LOGIN_PASSWORD_SIZE + 32];
	HaUs heard_us; /* of the last answer that was looked at */
} Client;

static struct
{
	HaRequestKind kind;
	HaStatus before;
	char database[DATABASE_SIZE];
	HaWords name;
	Client client[HA_MEMBERS_MAX]; /* in the order of before.config */

	HaId heir; /* the first other member that has acknowledged a commit */
	HaUs heir_us;
	int64_t heir_first;
	int64_t old_last;
	int commits;
	HaUs commit_us;
	HaUs outage_us;
	bool two_leaders;
	HaUs old_asked_us; /* of the old leader's last commit */
	bool stalled;	   /* this program has, during the outage */
} drill;

static const char *
name_of(HaId id)
{
	return ha_members_name(&drill.before, id);
}

/* ---- SQL ---- */

/* The members' role writes nothing. That of backups is the one that reports drills. */
static bool
log_in(const HaMember *member, char conninfo[sizeof(drill.client[0].conninfo)])
{
	char password[HA_LOGIN_PASSWORD_SIZE];
	bool ok = ha_login_conninfo(&given.reach.contact.key, member, "pg_haops drill", conninfo) &&
		ha_login_set_database(drill.database, conninfo) && ha_login_backup_password(&given.reach.contact.key, password);

	if (ok)
		snprintf(conninfo + strlen(conninfo), sizeof(password) + 32, " user=" HA_LOGIN_BACKUP " password=%s", password);
	ha_mac_wipe(password, sizeof(password));
	return ok;
}

static HaPgTarget
leader_target(void)
{
	static HaStatus now;
	HaPgTarget target = {.limit_us = ASK_US};

	if (ha_contact_leader(&given.reach.contact, &now, NULL, given.reach.limit_us, &target.fault) &&
		!log_in(ha_config_member(&now.config, now.id), target.conninfo))
		return (HaPgTarget){.fault.text = "could not build the connection string for the drill"};
	return target;
}

/* The row is there before the fault: a drill whose command is ended stays "not_tried". */
static bool
record(const char *verdict, const char *reason, int64_t lost, HaFault *fault)
{
	HaSqlNumber outage_ms = ha_pgconn_number(drill.outage_us / HA_US_PER_MS);
	HaSqlNumber lost_commits = ha_pgconn_number(lost);
	bool taken_over = drill.heir != 0;
	HaSql sql = HA_SQL_LITERALS(HA_SCHEMA_ENTER "; SELECT haops_internal.drill_record($1, $2, $3, $4, $5, $6, $7, $8)",
								drill.name.text, given.fault, verdict, reason, name_of(drill.before.id),
								taken_over ? name_of(drill.heir) : NULL, taken_over ? outage_ms.text : NULL,
								taken_over ? lost_commits.text : NULL);

	if (ha_pgconn_value(leader_target(), sql, NULL, 0, fault))
		return true;
	return ha_fault_has_sqlstate(fault, HA_SQLSTATE_OBJECT_IN_USE) &&
		ha_fault(fault, "try again in ten seconds", "another drill is in progress, or ended a few seconds ago");
}

/* ---- The clients ---- */

static void
count_commit(HaId id, const HaPgWatch *watch)
{
	int64_t number = strtoll(ha_pgconn_text(watch->answer, 0, 0), NULL, 10);

	if ((drill.commits++ > 0 || id != drill.before.id) && watch->answer_us - drill.commit_us > drill.outage_us &&
		drill.heir == 0)
		drill.outage_us = watch->answer_us - drill.commit_us;
	drill.commit_us = watch->answer_us;
	if (id == drill.before.id)
	{
		drill.old_last = number;
		drill.old_asked_us = watch->asked_us;
		drill.two_leaders |= drill.heir != 0 && watch->asked_us > drill.heir_us;
	}
	else if (drill.heir == 0)
	{
		drill.heir = id;
		drill.heir_us = watch->answer_us;
		drill.heir_first = number;
	}
}

/* An answer counts when its statement has ended well. A standby's is empty. */
static bool
serve_clients(void)
{
	HaSql sql = HA_SQL_LITERALS(HA_SCHEMA_ENTER "; SELECT haops_internal.drill_commit($1)", drill.name.text);

	for (uint32_t i = 0; i < drill.before.config.member_count; i++)
	{
		Client *client = &drill.client[i];

		if (client->conninfo[0] == '\0')
			continue;
		ha_pgconn_watch(&client->watch, client->conninfo, sql, client->watch.conn != NULL ? COMMIT_US : REFUSED_US,
						ASK_US);
		if (client->watch.answer_us > client->heard_us && ha_pgconn_text(client->watch.answer, 0, 0)[0] != '\0')
			count_commit(drill.before.config.member[i].id, &client->watch);
		client->heard_us = client->watch.answer_us;
	}
	return ha_process_pause(TURN_US);
}

static bool
begin_clients(HaFault *fault)
{
	const HaConfig *config = &drill.before.config;
	HaUs until_us = ha_clock_now().mono_us + ASK_US;
	int silent = 0;

	for (uint32_t i = 0; i < config->member_count; i++)
	{
		if ((config->member[i].flags & HA_MEMBER_DATA) && !log_in(&config->member[i], drill.client[i].conninfo))
			return ha_fault(fault, NULL, "could not build the connection string for the drill");
	}
	while (serve_clients() && ha_clock_now().mono_us < until_us)
	{
		silent = -1;
		for (int i = 0; i < (int) config->member_count; i++)
			silent = ha_config_may_lead(config, config->member[i].id) && drill.client[i].heard_us == 0 ? i : silent;
		if (silent < 0 && drill.commits >= COMMITS_BEFORE)
			return true;
	}
	if (silent < 0)
		return ha_fault(fault, NULL, "the drill's clients could not commit on the leader");
	return ha_fault(fault, NULL, "the drill's client got no answer from %s: %s", config->member[silent].name,
					drill.client[silent].watch.fault.text[0] != '\0' ? drill.client[silent].watch.fault.text :
																	   "timed out");
}

/* ---- The drill ---- */

/* The leader counts a member for an election timeout after its end. So each is asked, too. */
static bool
is_ready(HaStatus *leader, HaFault *fault)
{
	static HaStatus own;
	HaClusterVerdict verdict;

	if (!ha_contact_leader(&given.reach.contact, leader, NULL, given.reach.limit_us, fault))
		return false;
	verdict = ha_verdict(leader, (HaVerdictFacts){0});
	if (ha_config_manual(&leader->config))
		return ha_fault(fault, "use pg_haops switchover instead",
						"failover is manual in this cluster: no member would take over");
	if (verdict.code != HA_VERDICT_WELL)
		return ha_fault(fault, "run pg_haops status for the reason", "the cluster is not ready for a failover (%s)",
						ha_verdict_word(verdict.code));
	for (uint32_t i = 0; i < leader->config.member_count; i++)
	{
		if (!ha_member_is_arbiter(&leader->config.member[i]) &&
			!ha_contact_member(&given.reach.contact, &leader->config.member[i], &own, HA_CONTACT_ONE_US, fault))
			return ha_fault_prefix(fault, "%s does not answer: ", leader->config.member[i].name);
	}
	if (!ha_config_may_lead(&leader->config, leader->id))
		return ha_fault(fault, "run pg_haops switchover first",
						"the leader has priority 0, so it could not become the leader again after the drill");
	return drill.kind == HA_REQUEST_TRANSFER || verdict.lossless || given.accept_loss ||
		ha_fault(fault, "run pg_haops sync 1 first, or use --accept-loss",
				 "commits are asynchronous: this fault can lose your applications' latest commits");
}

static bool
check_heir(HaReach *reach, const HaStatus *leader, HaFault *fault)
{
	return ha_switchover_check_target(reach, leader, ha_config_member(&leader->config, ha_readiness_successor(leader)),
									  fault) &&
		ha_switchover_check_archive(reach, leader, fault) &&
		ha_switchover_check_replay(reach, leader, ha_readiness_successor(leader), false, fault);
}

static bool
may_begin(HaFault *fault)
{
	const HaKey *key = &given.reach.contact.key;
	const HaMember *leader;
	char answer[16];

	if (!is_ready(&drill.before, fault) || !check_heir(&given.reach, &drill.before, fault) ||
		!ha_switchover_check_majority(&given.reach, &drill.before, fault))
		return false;
	for (uint32_t i = 0; i < drill.before.config.member_count; i++)
	{
		if (!ha_reach_would_start(&given.reach, &drill.before.config.member[i], fault))
			return false;
	}
	leader = ha_config_member(&drill.before.config, drill.before.id);
	return ha_pgconn_value(ha_member_target(key, leader), HA_SQL("SHOW pg_haops.database"), drill.database,
						   sizeof(drill.database), fault) &&
		ha_pgconn_value(ha_member_target(key, leader),
						HA_SQL("SELECT has_database_privilege('" HA_LOGIN_BACKUP
							   "', current_setting('pg_haops.database'), 'CONNECT')"),
						answer, sizeof(answer), fault) &&
		(answer[0] == 't' ||
		 ha_fault(fault, "run GRANT CONNECT ON DATABASE ... TO " HA_LOGIN_BACKUP,
				  "the drill's clients are not allowed to connect to database %s", drill.database)) &&
		ha_pgconn_value(leader_target(), HA_SQL("SELECT 1 FROM pg_extension WHERE extname = 'pg_haops'"), answer,
						sizeof(answer), fault) &&
		(answer[0] != '\0' ||
		 ha_fault(fault, "run CREATE EXTENSION pg_haops in that database",
				  "database %s lacks the extension, which a drill requires", drill.database));
}

static bool
break_leader(HaFault *fault)
{
	HaRequest request = {.kind = drill.kind, .member.id = drill.before.id};
	static HaStatus now;
	HaReply reply;

	if (!is_ready(&now, fault))
		return false;
	if (now.term != drill.before.term || ha_version_compare(now.config.version, drill.before.config.version) != 0)
		return ha_fault(fault, "run this command again",
						"the cluster's term or configuration changed while the drill was starting");
	if (drill.kind == HA_REQUEST_TRANSFER)
		request.member.id = ha_readiness_successor(&now);
	ha_command_say("starting the drill: %s of the leader %s", given.fault, name_of(drill.before.id));
	drill.outage_us = 0;
	drill.commits = 0; /* no client was served meanwhile */
	if (ha_contact_request(&given.reach.contact, drill.before.term, &request, &reply, given.reach.limit_us, fault))
		return true;
	return drill.kind == HA_REQUEST_TRANSFER && reply.answer == HA_ANSWER_POOLER_REFUSED &&
		ha_switchover_explain_pooler(&given.reach, &now, fault);
}

/* The old leader's client goes on until that member follows. */
static bool
await_recovery(HaFault *fault)
{
	static HaStatus now;
	HaUs began_us = ha_clock_now().mono_us;
	HaUs over_us = began_us + 3 * HA_US_PER_MS * drill.before.election_timeout_ms + LOOK_US; /* faults.c */
	HaUs look_us = 0;

	for (HaUs last_us = began_us, now_us; serve_clients(); last_us = now_us)
	{
		now_us = ha_clock_now().mono_us;
		drill.stalled |= now_us - last_us > STALL_US && (drill.heir == 0 || drill.heir_us > last_us);
		if (drill.heir == 0 && drill.kind != HA_REQUEST_TRANSFER && drill.old_asked_us > over_us)
			return ha_fault(fault, "run pg_haops events to see what happened",
							"no other member took over: %s is still the leader", name_of(drill.before.id));
		if (drill.heir == 0 && now_us - began_us > TAKEOVER_US + 4 * HA_US_PER_MS * drill.before.election_timeout_ms)
			return ha_fault(fault, "run pg_haops events to see what happened", "no other member took over");
		if (drill.heir == 0 || now_us < look_us)
			continue;
		if (ha_contact_member(&given.reach.contact, ha_config_member(&drill.before.config, drill.heir), &now, LOOK_US,
							  HA_FAULT_IGNORED) &&
			ha_verdict(&now, (HaVerdictFacts){0}).code == HA_VERDICT_WELL)
			return true;
		if (now_us - drill.heir_us > given.wait_s * HA_SECOND_US)
			return ha_fault(fault, "run pg_haops status for the reason",
							"%s took over, but not all members became healthy in time", name_of(drill.heir));
		look_us = ha_clock_now().mono_us + LOOK_US;
	}
	return ha_fault(fault, "run pg_haops status; the cluster recovers without this command", "interrupted");
}

static bool
judge(int64_t lost, HaFault *fault)
{
	if (drill.two_leaders)
		return ha_fault(fault, "report this as a bug in pg_haops", "two members acknowledged commits at the same time");
	return lost == 0 ||
		(drill.kind != HA_REQUEST_TRANSFER && !ha_verdict(&drill.before, (HaVerdictFacts){0}).lossless) ||
		ha_fault(fault, "report this as a bug in pg_haops", "%" PRId64 " acknowledged commits were lost", lost);
}

/* That restarts the member which has led meanwhile. */
static bool
give_back(HaFault *fault)
{
	static HaStatus now;
	HaUs until_us = ha_clock_now().mono_us + given.wait_s * HA_SECOND_US;
	HaFault why = {.text = ""};

	if (!ha_switchover(&given.reach, (HaSwitchover){.to = name_of(drill.before.id)}, &why))
		return ha_fault(fault, why.hint, "could not switch back: %s", why.text);
	while (!ha_contact_leader(&given.reach.contact, &now, NULL, given.reach.limit_us, fault) ||
		   ha_verdict(&now, (HaVerdictFacts){0}).code != HA_VERDICT_WELL)
	{
		if (ha_clock_now().mono_us >= until_us || !ha_process_pause(REFUSED_US))
			return ha_fault(fault, "run pg_haops status for the reason",
							"the old leader is the leader again, but not all members became healthy in time");
	}
	return true;
}

static HaExit
finish(bool recovered, HaFault *fault)
{
	int64_t lost = drill.heir != 0 && drill.old_last >= drill.heir_first ? drill.old_last - drill.heir_first + 1 : 0;
	bool passed = judge(lost, fault) && recovered;
	HaFault later = {.text = ""};

	if (drill.heir != 0)
		printf("%s took over: no writes for %" PRId64 " ms, %" PRId64 " of the drill's commits lost\n",
			   name_of(drill.heir), drill.outage_us / HA_US_PER_MS, lost);
	if (passed && !given.stay)
		passed = give_back(fault);
	if (ha_process_interrupted() || (passed && drill.stalled))
	{
		ha_fault(fault, "run pg_haops status to see the current leader",
				 ha_process_interrupted() ? "interrupted" :
											"could not measure the outage, because this program stalled during the "
											"drill");
		return ha_command_fail(&command, fault);
	}
	if (!record(passed ? "passed" : "failed", passed ? "" : fault->text, lost, &later))
	{
		ha_fault_prefix(&later, "could not save the result in haops.drills: ");
		ha_command_warn(&later);
	}
	printf("the drill %s\n", passed ? "passed" : "FAILED");
	if (!passed)
		(void) ha_command_fail(&command, fault);
	return passed ? HA_EXIT_OK : HA_EXIT_UNHEALTHY;
}

static HaExit
run(void)
{
	HaFault fault = {.text = ""};
	int64_t at_us = 0;
	bool begun;
	bool recovered;

	given.reach.contact.writable = true;
	if ((given.at != NULL &&
		 !(ha_schedule_read(given.at, &at_us, &fault) && may_begin(&fault) &&
		   ha_schedule_await(&given.reach, at_us, &fault))) ||
		!may_begin(&fault))
		return ha_command_fail(&command, &fault);
	ha_switchover_await_voters(&given.reach, &drill.before.config);
	drill.name = ha_moment_id(ha_clock_wall_us());
	begun = record("not_tried", "the drill has not finished", 0, &fault) && begin_clients(&fault) &&
		break_leader(&fault);
	recovered = begun && await_recovery(&fault);
	for (int i = 0; i < HA_MEMBERS_MAX; i++)
		ha_pgconn_unwatch(&drill.client[i].watch);
	return begun && !ha_process_interrupted() ? finish(recovered, &fault) : ha_command_fail(&command, &fault);
}

int
ha_cmd_failover_drill(int argc, char **argv)
{
	HaExit code;

	if (!ha_command_read(&command, argc, argv, NULL, &code))
		return code;
	for (int i = 0; faults[i].name != NULL && given.fault != NULL; i++)
		drill.kind = strcmp(faults[i].name, given.fault) == 0 ? faults[i].kind : drill.kind;
	if (drill.kind == 0)
		return ha_command_misuse(&command, "--fault must be switchover, kill, freeze or partition");
	if (!ha_reach_open(&given.reach, &command, &code))
		return code;
	setvbuf(stdout, NULL, _IOLBF, 0);
	code = run();
	ha_reach_close(&given.reach);
	return code;
}
