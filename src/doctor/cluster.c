/*
 * cluster.c: what doctor asks the members; see findings.h.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "operate/compare.h"
#include "doctor/findings.h"
#include "operate/versions.h"
#include "common/path.h"
#include "settings/bring.h"
#include "common/clock.h"
#include "status/pure/diagnosis.h"

#define CLOCK_WARN_US (1000 * HA_US_PER_MS)
#define CHANNELS_SIZE 512

typedef struct Answers
{
	HaStatus cluster; /* the configuration that all is compared with */
	HaSet answered;
	HaSet other_key;
	HaVersions versions;
	HaStatus of[HA_ID_MAX + 1];
	int64_t clock_us[HA_ID_MAX + 1]; /* ahead of ours */
} Answers;

static const char *
name_of(const Answers *answers, HaId id)
{
	const char *name = ha_members_name(&answers->cluster, id);

	return name != NULL ? name : "?";
}

static void
ask_member(HaReach *reach, Answers *answers, const HaMember *member, HaFindings *findings)
{
	HaFault fault = {.text = ""};
	int64_t before_us = ha_clock_wall_us();
	HaStatus *status = &answers->of[member->id];

	if (!ha_contact_member(&reach->contact, member, status, HA_CONTACT_ONE_US, &fault))
	{
		ha_fault_prefix(&fault, "%s: ", member->name);
		if (fault.code == HA_FAULT_PEER_PROTOCOL)
			answers->versions.incompatible |= ha_set_of(member->id);
		if (fault.code == HA_FAULT_KEY_REFUSED)
		{
			answers->other_key |= ha_set_of(member->id);
			snprintf(fault.hint, sizeof(fault.hint),
					 "that member or this one may have been removed from the cluster while it was "
					 "down");
		}
		if (fault.hint[0] == '\0')
			snprintf(fault.hint, sizeof(fault.hint),
					 "check that the member is running, and that this machine can reach port %u of "
					 "%s",
					 member->peer_port, member->peer_host);
		ha_findings_add_fault(findings, HA_FINDING_BAD, &fault);
		return;
	}
	answers->answered |= ha_set_of(member->id);
	memcpy(answers->versions.of[member->id], status->software, sizeof(status->software));
	answers->clock_us[member->id] = status->wall_us - (before_us + ha_clock_wall_us()) / 2;
}

/* ---- Comparing ---- */

/* A witness and a deputy have none. They take the leader's election timeout, and send no heartbeats. */
static bool
has_server(const HaStatus *status)
{
	return status->pg.state != HA_PG_NONE;
}

static void
check_times(const Answers *answers, HaFindings *findings)
{
	const HaStatus *first = NULL;

	for (HaSet s = answers->answered; s != 0; s &= s - 1)
	{
		const HaStatus *status = &answers->of[ha_set_first(s)];

		if (!has_server(status))
			continue;
		if (first == NULL)
			first = status;
		if (status->election_timeout_ms != first->election_timeout_ms ||
			status->heartbeat_interval_ms != first->heartbeat_interval_ms)
			ha_findings_add(
				findings, HA_FINDING_WARN,
				"set pg_haops.election_timeout and pg_haops.heartbeat_interval to the same values on all members",
				"election timeout and heartbeat interval are %u ms and %u ms on %s, but %u ms and %u ms on %s",
				status->election_timeout_ms, status->heartbeat_interval_ms, name_of(answers, status->id),
				first->election_timeout_ms, first->heartbeat_interval_ms, name_of(answers, first->id));
	}
}

static void
check_versions(const Answers *answers, HaFindings *findings)
{
	char list[1024];

	if (ha_versions_are_mixed(&answers->versions, &answers->cluster.config, list, sizeof(list)))
		ha_findings_add(findings, HA_FINDING_WARN, HA_VERSIONS_MIXED_HINT, "mixed versions of pg_haops: %s", list);
	else if (strcmp(answers->cluster.software, HA_VERSION) != 0)
		ha_findings_add(findings, HA_FINDING_WARN, HA_VERSIONS_MIXED_HINT,
						"this program is pg_haops %s, but the members run %s", HA_VERSION, answers->cluster.software);
	else if (answers->versions.incompatible == 0)
		ha_findings_add(findings, HA_FINDING_GOOD, NULL, "all running members have pg_haops %s",
						answers->cluster.software);
}

static void
check_clocks(const Answers *answers, HaFindings *findings)
{
	bool good = true;

	for (HaSet s = answers->answered; s != 0; s &= s - 1)
	{
		HaId id = ha_set_first(s);
		int64_t ahead_us = answers->clock_us[id];

		if (ahead_us < CLOCK_WARN_US && ahead_us > -CLOCK_WARN_US)
			continue;
		good = false;
		ha_findings_add(findings, HA_FINDING_WARN, "synchronize the clocks with chrony or systemd-timesyncd",
						ahead_us < 0 ? "the clock of %s is %" PRId64
									   " ms behind; this affects only the times of events" :
									   "the clock of %s is %" PRId64 " ms ahead; this affects only the times of events",
						name_of(answers, id), (ahead_us < 0 ? -ahead_us : ahead_us) / HA_US_PER_MS);
	}
	if (good && answers->answered != 0)
		ha_findings_add(findings, HA_FINDING_GOOD, NULL, "the clocks agree within a second");
}

/* Each member must reach each other one, so both directions are asked for. Witnesses have no key in common. */
static void
check_reach(const Answers *answers, HaFindings *findings)
{
	bool good = true;

	for (HaSet s = answers->answered; s != 0; s &= s - 1)
	{
		const HaStatus *status = &answers->of[ha_set_first(s)];
		const HaConfig *config = &answers->cluster.config;
		bool data = ha_set_has(ha_config_data(config), status->id);
		HaSet missing = (data ? ha_config_members(config) : ha_config_data(config)) & ~status->reaches &
			~ha_set_of(status->id);

		for (; missing != 0; missing &= missing - 1)
		{
			HaId id = ha_set_first(missing);
			const HaMember *other = ha_config_member(&answers->cluster.config, id);
			char remedy[256];

			if (!ha_set_has(answers->answered, id))
				continue; /* that it does not answer is said already */
			good = false;
			snprintf(remedy, sizeof(remedy), "allow %s to connect to port %u of %s", name_of(answers, status->id),
					 other->peer_port, other->peer_host);
			ha_findings_add(findings, HA_FINDING_WARN, remedy, "%s cannot connect to %s", name_of(answers, status->id),
							other->name);
		}
	}
	if (good && ha_set_count(answers->answered) > 1 && ha_set_has(answers->answered, answers->cluster.config.leader))
		ha_findings_add(findings, HA_FINDING_GOOD, NULL, "all running members can connect to each other");
}

typedef struct Differences
{
	int count[HA_SHOWN_COUNT];
	char first[HA_SHOWN_COUNT][400];
} Differences;

static void
count_difference(void *self, HaShownFile file, HaSpan setting, const char *sentence)
{
	Differences *found = self;

	/* Of all settings that one goes unnoticed longest. */
	if (found->count[file]++ == 0 || ha_conf_is(setting, "archive_mode"))
		snprintf(found->first[file], sizeof(found->first[file]), "%s", sentence);
}

/* That a server does not answer is said elsewhere. */
static void
check_files(HaReach *reach, const Answers *answers, const HaMember *member, HaFindings *findings)
{
	const HaMember *leader = ha_config_member(&answers->cluster.config, answers->cluster.id);
	Differences found = {0};
	HaFault fault;
	int count;

	if (!ha_status_leads(&answers->cluster) || leader == NULL || leader == member)
		return;
	if (!ha_compare(&reach->contact.key, leader, member, count_difference, &found, &count, &fault))
	{
		if (fault.code == HA_FAULT_INVALID_CONFIGURATION)
			ha_findings_add_fault(findings, HA_FINDING_WARN, &fault);
		return;
	}
	for (int file = 0; file < HA_SHOWN_COUNT; file++)
	{
		if (found.count[file] > 0)
			ha_findings_add(
				findings, HA_FINDING_WARN,
				file == HA_SHOWN_SETTINGS ?
					"run pg_haops config diff to see all differences" :
					"after a failover clients may be locked out; run pg_haops config diff to see all differences",
				"%s: %s%s", ha_shown_names[file], found.first[file],
				found.count[file] > 1 ? "; there are more differences" : "");
	}
	if (count == 0)
		ha_findings_add(findings, HA_FINDING_GOOD, NULL, "%s has the same settings and login rules as %s", member->name,
						leader->name);
}

/* Whoever leads sends, so each needs all channels. `all` holds " NAME=STATE" of each member. */
static void
check_channels(const HaConfig *config, char all[][CHANNELS_SIZE], HaSet asked, HaFindings *findings)
{
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		const char *rest = all[i];
		char name[64], state[16];

		for (int length; sscanf(rest, " %63[^=]=%15s%n", name, state, &length) == 2; rest += length)
		{
			HaPath word = ha_path(" %s=", name);
			uint32_t first = 0;

			if (strcmp(state, "working") != 0 && strcmp(state, "held") != 0)
				ha_findings_add(findings, HA_FINDING_WARN, "see haops.alert_channel on that member for the cause",
								strcmp(state, "failing") == 0 ? "notifications to channel %s fail on %s" :
																"channel %s on %s is not usable",
								name, config->member[i].name);
			while (strstr(all[first], word.text) == NULL && first < i)
				first++;
			for (uint32_t j = 0; first == i && strcmp(state, "unusable") != 0 && j < config->member_count; j++)
			{
				if (ha_set_has(asked, config->member[j].id) && strstr(all[j], word.text) == NULL)
					ha_findings_add(findings, HA_FINDING_WARN,
									"run pg_haops channel copy, because any member can become the leader, "
									"which sends the alerts",
									"%s does not have the channel %s, which %s has", config->member[j].name, name,
									config->member[i].name);
			}
		}
	}
}

static void
check_hooks(HaReach *reach, const HaMember *member, HaFindings *findings)
{
	char hook[64];

	if (ha_pgconn_value(ha_member_target(&reach->contact.key, member),
						HA_SQL("SELECT current_setting('pg_haops.shown_failing_hook')"), hook, sizeof(hook),
						HA_FAULT_IGNORED) &&
		hook[0] != '\0')
		ha_findings_add(findings, HA_FINDING_WARN,
						"see that member's log, and check which node has the resource that the hook manages",
						"the hook on_%s fails on %s", hook, member->name);
}

/* These members would answer no query, and the diagnosis says so. */
static HaSet
hanging(const Answers *answers)
{
	HaSet set = 0;

	for (uint32_t i = 0; i < answers->cluster.summary_count; i++)
	{
		if (answers->cluster.summary[i].blocks & HA_BLOCK_STATEMENTS_HANG)
			set |= ha_set_of(answers->cluster.summary[i].id);
	}
	return set;
}

static void
ask_channels(HaReach *reach, const Answers *answers, HaFindings *findings)
{
	const HaConfig *config = &answers->cluster.config;
	char all[HA_MEMBERS_MAX][CHANNELS_SIZE] = {""};
	HaSet asked = 0;

	for (uint32_t i = 0; i < config->member_count; i++)
	{
		const HaMember *member = &config->member[i];

		if (ha_set_has(answers->answered & ~hanging(answers), member->id) && has_server(&answers->of[member->id]) &&
			ha_pgconn_value(ha_member_target(&reach->contact.key, member), HA_SQL("SHOW pg_haops.shown_channels"),
							all[i], CHANNELS_SIZE, HA_FAULT_IGNORED))
			asked |= ha_set_of(member->id);
		else
			all[i][0] = '\0';
		if (ha_set_has(asked, member->id))
			check_hooks(reach, member, findings);
	}
	check_channels(config, all, asked, findings);
}

static void
add_problem(HaFindings *findings, const HaProblem *problem)
{
	static const HaFindingLevel levels[] = {HA_FINDING_GOOD, HA_FINDING_WARN, HA_FINDING_BAD};

	ha_findings_add(findings, levels[problem->severity], ha_problem_remedy_line(problem, ha_command_language).text,
					"%s", problem->reason);
}

static void
add_diagnosis(HaReach *reach, Answers *answers, HaFindings *findings)
{
	static HaEventRecord event[HA_EVENTS_KEPT];
	static HaDiagnosis diagnosis;
	HaStatus *status = &answers->cluster;
	HaDiagnosisInput input = {.status = status,
							  .log = {.record = event},
							  .answered = answers->answered | ha_set_of(status->id),
							  .incompatible = answers->versions.incompatible,
							  .other_key = answers->other_key,
							  .of = answers->of};

	(void) ha_contact_events(&reach->contact, &reach->contact.address[0], event, &input.log.count, HA_CONTACT_ONE_US,
							 HA_FAULT_IGNORED);
	ha_doctor_links(reach, status, answers->answered, input.log, findings);
	for (HaSet s = ha_status_leads(status) || ha_status_opens(status) ? 0 : answers->answered; s != 0; s &= s - 1)
		(void) ha_status_take_summary(status, &answers->of[ha_set_first(s)]);
	ha_diagnose(&input, ha_command_language, &diagnosis);
	for (uint32_t i = 0; i < diagnosis.count; i++)
		if (!diagnosis.problem[i].redundant)
			add_problem(findings, &diagnosis.problem[i]);
	add_problem(findings, &diagnosis.summary);
}

/* What is wrong with it comes from the diagnosis. */
static void
check_etcd(const Answers *answers, HaFindings *findings)
{
	HaSet arbiter = ha_config_arbiter(&answers->cluster.config);

	for (HaSet s = answers->answered; s != 0; s &= s - 1)
		arbiter &= answers->of[ha_set_first(s)].reaches;
	if (arbiter != 0)
		ha_findings_add(findings, HA_FINDING_GOOD, NULL, "all running nodes can use etcd");
}

/* By its own word only: one whose files have hot_standby = off tells the leader, too. */
static bool
is_closed_for_restart(const Answers *answers, HaId id)
{
	const HaSummary *told = ha_status_summary(&answers->cluster, id);

	return told != NULL && (answers->of[id].pg.blocks & ~told->blocks & HA_BLOCK_CLOSED) != 0;
}

void
ha_doctor_cluster(HaReach *reach, HaFindings *findings)
{
	static Answers answers;
	HaFault fault = {.text = ""};
	HaFault no_leader = {.text = ""};
	const HaConfig *config = &answers.cluster.config;
	const HaUuid none = {{0}};
	bool with_own_key = !ha_uuid_equal(&reach->contact.witness, &none);

	if (!ha_contact_leader(&reach->contact, &answers.cluster, NULL, HA_CONTACT_ONE_US, &no_leader) &&
		!ha_contact_any(&reach->contact, &answers.cluster, reach->limit_us, &fault))
	{
		ha_findings_add_fault(findings, HA_FINDING_BAD, &fault);
		return;
	}
	if (!answers.cluster.has_config)
		return;
	findings->verdict = ha_verdict(&answers.cluster, (HaVerdictFacts){0}).code;
	findings->has_verdict = true;
	for (uint32_t i = 0; i < config->member_count; i++)
		if (!ha_member_is_arbiter(&config->member[i]))
			ask_member(reach, &answers, &config->member[i], findings);

	/* The search for the leader may have ended at another member, which does not know what this one lacks. */
	if (no_leader.text[0] != '\0' && reach->is_local && ha_set_has(answers.answered, reach->hard.id) &&
		answers.of[reach->hard.id].has_config)
		answers.cluster = answers.of[reach->hard.id];
	check_versions(&answers, findings);
	check_times(&answers, findings);
	check_clocks(&answers, findings);
	check_reach(&answers, findings);
	check_etcd(&answers, findings);
	/* A witness's key opens no PostgreSQL. */
	for (uint32_t i = 0; i < config->member_count && !with_own_key; i++)
	{
		const HaMember *member = &config->member[i];
		bool answered = ha_set_has(answers.answered, member->id);

		if (ha_set_has(answers.other_key | answers.versions.incompatible | hanging(&answers), member->id))
			continue;
		if (answered && is_closed_for_restart(&answers, member->id))
			ha_findings_add(findings, HA_FINDING_WARN,
							"the member accepts clients again when it becomes the leader, or within a minute",
							"a rolling restart is in progress, and has temporarily closed member %s to clients",
							member->name);
		else if (answered ? has_server(&answers.of[member->id]) : (member->flags & HA_MEMBER_DATA) != 0)
			ha_doctor_server(reach, member, answered, findings);
		if (answered && has_server(&answers.of[member->id]))
			check_files(reach, &answers, member, findings);
	}
	if (!with_own_key)
	{
		ask_channels(reach, &answers, findings);
		ha_doctor_health_checks(reach, config, answers.answered & ~hanging(&answers), findings);
		if (!ha_set_has(hanging(&answers), answers.cluster.leader))
			ha_doctor_databases(reach, &answers.cluster, findings);
		ha_doctor_poolers(reach, &answers.cluster, findings);
	}
	add_diagnosis(reach, &answers, findings);
}
