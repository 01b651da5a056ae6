/*
 * results.c: see results.h.
 */
#include "runtime/server/compat.h"

#include "alerts/server/results.h"

#include "access/xact.h"
#include "alerts/server/shmem.h"
#include "catalog/pg_type_d.h"
#include "alerts/server/book.h"
#include "alerts/server/outcome.h"
#include "alerts/server/part.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/monitor_ask.h"
#include "runtime/server/monitor_query.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"

#define ASK "SELECT haops_internal.alert_observed()"
#define ASK_LIMIT_MS 2000
#define WHY_SIZE 256
#define NO_WORKER "no background worker is free for the rules: raise max_worker_processes"
#define NOT_YET "the rule has not been evaluated on this node yet"

/* A result is valid for three intervals of its rule, and for at least a minute. */
#define FRESH_INTERVALS 3
#define FRESH_MIN_US (INT64CONST(60) * 1000000)

static uint64 own_version = 0;			   /* of the results that were read last */
static int64 seen_us[HA_ID_MAX + 1] = {0}; /* the newest result of each member, by its clock */

/* ---- An answer ---- */

/* A rule that is newer than our list of them: the results are read again with a new list. */
static bool
is_new(List *rules, const HaReported *reported)
{
	ListCell *cell;

	foreach (cell, rules)
	{
		if (ha_outcome_is_of(reported, lfirst(cell)))
			return false;
	}
	return true;
}

static HaResult *
result_of(List *results, const char *rule)
{
	ListCell *cell;

	foreach (cell, results)
	{
		if (strcmp(((HaResult *) lfirst(cell))->rule->name, rule) == 0)
			return lfirst(cell);
	}
	return NULL;
}

/* Drops the result when it was given before. */
static List *
take_reported(List *results, const HaReported *reported, int64 after_us)
{
	HaResult *result = result_of(results, reported->rule);

	if (result == NULL || !ha_outcome_is_of(reported, result->rule))
		return results;
	result->answered = true;
	if (reported->age_us > Max(result->rule->every_us * FRESH_INTERVALS, FRESH_MIN_US))
		result->outcome.why = pstrdup("the rule has not been evaluated on this node recently");
	else if (reported->at_us <= after_us)
		return list_delete_ptr(results, result);
	else
		result->outcome = reported->outcome;
	return results;
}

/* The newest result comes first. When it is older than what was seen, the member's clock began anew. */
static List *
take_answer(List *rules, List *results, const char *answer, int64 *seen)
{
	List *all = ha_outcome_read(answer);
	int64 newest_us = all != NIL ? ((HaReported *) linitial(all))->at_us : 0;
	bool new = false;
	ListCell *cell;

	foreach (cell, all)
	{
		new = new || is_new(rules, lfirst(cell));
		results = take_reported(results, lfirst(cell), newest_us < *seen ? 0 : *seen);
	}
	if (new)
	{
		ha_alert_forget_rules();
		own_version = 0;
	}
	else
		*seen = newest_us;
	return results;
}

/* ---- The nodes ---- */

/* Of the rules that a node evaluates, before it has answered: unknown. */
static List *
expected_of(List *rules, const char *node, bool leads, const char *why)
{
	List *results = NIL;
	ListCell *cell;

	foreach (cell, rules)
	{
		const HaRule *rule = lfirst(cell);
		HaResult *result;

		if (rule->place == (leads ? HA_RULE_STANDBYS : HA_RULE_LEADER) || !ha_rule_covers(rule, ha_guc_database))
			continue;
		result = palloc0(sizeof(HaResult));
		result->rule = rule;
		result->node = rule->place == HA_RULE_LEADER ? NULL : node;
		result->outcome.why = pstrdup(why);
		results = lappend(results, result);
	}
	return results;
}

/* Of those the ones for which something has come. */
static List *
answered_of(List *results)
{
	ListCell *cell;

	foreach (cell, results)
	{
		const HaResult *result = lfirst(cell);

		if (!result->answered)
			results = foreach_delete_current(results, cell);
	}
	return results;
}

List *
ha_results_own(List *rules, const HaStatus *status, bool complete)
{
	uint64 version = pg_atomic_read_u64(&ha_alerts_shmem->observed_box.version);
	List *results;

	if (version == own_version && !complete)
		return NIL;
	results = expected_of(rules, ha_alert_node(status), true,
						  complete && pg_atomic_read_u32(&ha_alerts_shmem->run_lacking) != 0 ? NO_WORKER : NOT_YET);
	own_version = version;
	results = take_answer(rules, results, ha_monitor_read(ASK, 0, NULL, ASK_LIMIT_MS), &seen_us[status->id]);
	return complete ? results : answered_of(results);
}

static List *
ask(List *rules, const HaMember *member, bool reached, const char *database)
{
	char *node = pstrdup(member->name);
	HaFault why = {.text = "the leader does not reach it"};
	char *answer = NULL;
	List *results;

	if (reached)
		answer = ha_monitor_ask(member, database, HA_SQL(ASK), ASK_LIMIT_MS, &why);
	if (answer == NULL)
		seen_us[member->id] = 0; /* all are unknown now, so its last results will be news again */
	results = expected_of(rules, node, false, answer != NULL ? NOT_YET : pnstrdup(why.text, WHY_SIZE - 1));
	return answer != NULL ? take_answer(rules, results, answer, &seen_us[member->id]) : results;
}

List *
ha_results_ask(List *rules, const HaStatus *status, const char *database)
{
	List *results = NIL;
	ListCell *cell;
	bool any = false;

	foreach (cell, rules)
		any = any || ((HaRule *) lfirst(cell))->place != HA_RULE_LEADER;
	for (uint32 i = 0; any && status->has_config && i < status->config.member_count; i++)
	{
		const HaMember *member = &status->config.member[i];

		if ((member->flags & HA_MEMBER_DATA) && member->id != status->id)
			results = list_concat(results, ask(rules, member, ha_set_has(status->reaches, member->id), database));
	}
	return results;
}

void
ha_results_forget(void)
{
	memset(seen_us, 0, sizeof(seen_us));
	own_version = 0;
}

/* ---- Which rules work ---- */

void
ha_results_note(List *results, const HaStatus *status)
{
	StringInfoData json;
	Datum value;
	ListCell *cell;

	if (results == NIL)
		return;
	initStringInfo(&json);
	appendStringInfoChar(&json, '{');
	ha_book_json(&json, "leader", ha_alert_node(status));
	appendStringInfoString(&json, ",\"standbys\":[");
	for (uint32 i = 0; i < status->config.member_count; i++)
	{
		if (ha_alert_is_standby(status, status->config.member[i].name))
			ha_book_json(&json, NULL, status->config.member[i].name);
	}
	appendStringInfoString(&json, "],\"rules\":[");
	foreach (cell, results)
	{
		const HaResult *result = lfirst(cell);

		appendStringInfoString(&json, cell != list_head(results) ? ",{" : "{");
		ha_book_json(&json, "rule", result->rule->name);
		ha_book_json(&json, "node", result->node != NULL ? result->node : "leader");
		ha_book_json(&json, "why", result->outcome.why);
		appendStringInfo(&json, ",\"known\":%s}", result->outcome.known ? "true" : "false");
	}
	appendStringInfoString(&json, "]}");
	value = CStringGetTextDatum(json.data);
	SPI_connect();
	if (SPI_execute_plan(ha_monitor_plan("SELECT haops_internal.alert_evaluated($1::jsonb)", 1, TEXTOID), &value, NULL,
						 false, 1) != SPI_OK_SELECT)
		elog(ERROR, "could not store the state of the alert rules");
	SPI_finish();
}
