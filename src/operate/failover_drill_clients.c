/*
 * failover_drill_clients.c: the clients of a failover drill, and what they measure.
 *
 * A client on each node counts a number up, with a commit each time (haops_internal.drill_commit()). The longest time
 * without an acknowledged commit is the outage. What the new leader counts again was lost. A commit that the old leader
 * acknowledges, although it was sent after the new leader's first commit, shows two leaders.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/mac.h"
#include "common/process.h"
#include "operate/failover_drill_parts.h"
#include "pgtools/login.h"
#include "pgtools/schema.h"

#define COMMIT_EVERY_US (10 * HA_US_PER_MS)
#define RECONNECT_EVERY_US (200 * HA_US_PER_MS)
#define TURN_US HA_US_PER_MS
#define ANSWER_US (10 * HA_SECOND_US)
#define COMMITS_BEFORE_FAULT 10
#define CREDENTIALS_SIZE (HA_LOGIN_PASSWORD_SIZE + 32)
#define CONNINFO_SIZE (HA_LOGIN_CONNINFO_SIZE + CREDENTIALS_SIZE)

typedef struct Client
{
	HaPgWatch watch;
	char conninfo[CONNINFO_SIZE]; /* This is empty for a member without data. */
	HaUs heard_us;				  /* The last answer that was looked at came then. */
} Client;

/* The clients have the order of the members in the status before the fault. */
static Client clients[HA_MEMBERS_MAX];

/* The members' role writes nothing, so the clients use the role of backups, which also reports restore drills. */
[[nodiscard]] static bool
build_conninfo(const HaFailoverDrillRun *run, const HaMember *member, char conninfo[CONNINFO_SIZE], HaFault *fault)
{
	const HaKey *key = &run->reach->contact.key;
	char password[HA_LOGIN_PASSWORD_SIZE];
	bool ok = ha_login_conninfo(key, member, "pg_haops drill", conninfo) &&
		ha_login_set_database(run->database, conninfo) && ha_login_backup_password(key, password);

	if (ok)
		snprintf(conninfo + strlen(conninfo), CREDENTIALS_SIZE, " user=" HA_LOGIN_BACKUP " password=%s", password);
	ha_mac_wipe(password, sizeof(password));
	if (ok)
		return true;
	conninfo[0] = '\0';
	return ha_fault(fault, NULL, "could not build the connection string for the drill");
}

HaPgTarget
ha_failover_drill_clients_leader(HaFailoverDrillRun *run)
{
	static HaStatus now;
	HaPgTarget target = {.limit_us = ANSWER_US};

	/* A target without a conninfo makes each query fail with the target's fault. */
	if (ha_contact_leader(&run->reach->contact, &now, NULL, run->reach->limit_us, &target.fault))
		(void) build_conninfo(run, ha_config_member(&now.config, now.id), target.conninfo, &target.fault);
	return target;
}

static void
count_commit(HaFailoverDrillMeasure *measure, HaId member, bool is_old_leader, const HaPgWatch *watch)
{
	int64_t number = strtoll(ha_pgconn_text(watch->answer, 0, 0), NULL, 10);
	HaUs gap_us = watch->answer_us - measure->commit_us;

	/* The old leader's first commit ends a time in which no client was served, which is not an outage. */
	if ((measure->commits > 0 || !is_old_leader) && measure->successor == 0 && gap_us > measure->outage_us)
		measure->outage_us = gap_us;
	measure->commits++;
	measure->commit_us = watch->answer_us;
	if (is_old_leader)
	{
		measure->old_last = number;
		measure->old_asked_us = watch->asked_us;
		if (measure->successor != 0 && watch->asked_us > measure->successor_us)
			measure->saw_two_leaders = true;
	}
	else if (measure->successor == 0)
	{
		measure->successor = member;
		measure->successor_us = watch->answer_us;
		measure->successor_first = number;
	}
}

bool
ha_failover_drill_clients_serve(HaFailoverDrillRun *run)
{
	HaSql sql = HA_SQL_LITERALS(HA_SCHEMA_ENTER "; SELECT haops_internal.drill_commit($1)", run->name.text);

	for (uint32_t i = 0; i < run->before.config.member_count; i++)
	{
		HaId member = run->before.config.member[i].id;
		Client *client = &clients[i];
		HaUs every_us = COMMIT_EVERY_US;

		if (client->conninfo[0] == '\0')
			continue;
		if (client->watch.conn == NULL)
			every_us = RECONNECT_EVERY_US;
		ha_pgconn_watch(&client->watch, client->conninfo, sql, every_us, ANSWER_US);

		/* A standby commits nothing, and its answer is empty. */
		if (client->watch.answer_us > client->heard_us && ha_pgconn_text(client->watch.answer, 0, 0)[0] != '\0')
			count_commit(&run->measure, member, member == run->before.id, &client->watch);
		client->heard_us = client->watch.answer_us;
	}
	return ha_process_pause(TURN_US);
}

/* This function returns the index of a possible leader whose client has had no answer, or -1. */
static int
find_silent(const HaConfig *config)
{
	for (int i = (int) config->member_count - 1; i >= 0; i--)
	{
		if (ha_config_may_lead(config, config->member[i].id) && clients[i].heard_us == 0)
			return i;
	}
	return -1;
}

bool
ha_failover_drill_clients_start(HaFailoverDrillRun *run, HaFault *fault)
{
	const HaConfig *config = &run->before.config;
	HaUs until_us = ha_clock_now().mono_us + ANSWER_US;
	const char *reason;
	int silent;

	for (uint32_t i = 0; i < config->member_count; i++)
	{
		if ((config->member[i].flags & HA_MEMBER_DATA) &&
			!build_conninfo(run, &config->member[i], clients[i].conninfo, fault))
			return false;
	}
	while (ha_failover_drill_clients_serve(run) && ha_clock_now().mono_us < until_us)
	{
		if (find_silent(config) < 0 && run->measure.commits >= COMMITS_BEFORE_FAULT)
			return true;
	}
	silent = find_silent(config);
	if (silent < 0)
		return ha_fault(fault, NULL, "the drill's clients could not commit on the leader");
	reason = clients[silent].watch.fault.text;
	if (reason[0] == '\0')
		reason = "timed out";
	return ha_fault(fault, NULL, "the drill's client got no answer from %s: %s", config->member[silent].name, reason);
}

void
ha_failover_drill_clients_stop(void)
{
	for (int i = 0; i < HA_MEMBERS_MAX; i++)
		ha_pgconn_unwatch(&clients[i].watch);
}

int64_t
ha_failover_drill_clients_lost(const HaFailoverDrillMeasure *measure)
{
	if (measure->successor == 0 || measure->old_last < measure->successor_first)
		return 0;
	return measure->old_last - measure->successor_first + 1;
}
