/*
 * databases.c: see databases.h.
 */
#include "inspect/server/history/writer.h"
#include "runtime/server/compat.h"

#include "alerts/server/databases.h"

#include "access/xact.h"
#include "alerts/server/rule_job.h"
#include "alerts/server/schedule.h"
#include "common/clock.h"
#include "runtime/server/guc_monitor.h"
#include "jobs/server/job_queue.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"
#include "runtime/server/monitor_query.h"

#define OVERDUE_US (600000 * HA_US_PER_MS)
#define SUMMARY_US (15000 * HA_US_PER_MS)
#define LABEL_SIZE (NAMEDATALEN + 32)

/* A rule in one database. Each target's data is a list of them. */
typedef struct RuleState
{
	char name[NAMEDATALEN];
	const HaRule *rule; /* valid for one turn */
	HaRuleSchedule schedule;
	bool posted; /* the request under way has this version of the rule */
	bool has_worked;
	bool is_skipped;
	char *why;
} RuleState;

typedef struct LabelEntry
{
	char label[LABEL_SIZE];
	const HaJobTarget *target;
} LabelEntry;

static HaJobQueue queue = {.client = HA_JOB_RULES, .function = "ha_rule_job"};
static HaJobTarget home; /* pg_haops.database, where the rules worker evaluates */
static HTAB *labels;
static HaUs summary_due_us;

/* Names of databases may be in any encoding, and their labels must still differ. */
static char *
label_of(const HaJobTarget *target)
{
	const char *name = NameStr(target->database.name);
	char *valid = ha_words_cut(pstrdup(name), NAMEDATALEN);

	return strcmp(valid, name) == 0 ? valid : psprintf("%s (OID %u)", valid, target->database.oid);
}

static void
index_labels(void)
{
	HASHCTL control = {.keysize = LABEL_SIZE, .entrysize = sizeof(LabelEntry)};
	HTAB *old = labels;
	ListCell *cell;

	labels = hash_create("pg_haops database labels", 32, &control, HASH_ELEM | HASH_STRINGS);
	hash_destroy(old);
	foreach (cell, queue.targets)
		((LabelEntry *) hash_search(labels, label_of(lfirst(cell)), HASH_ENTER, NULL))->target = lfirst(cell);
}

bool
ha_databases_is_gone(const HaRule *rule, const char *label)
{
	const LabelEntry *entry;

	if (label == NULL)
		return !ha_rule_covers(rule, ha_guc_database);
	if (!queue.of_primary)
		return false;
	entry = hash_search(labels, label, HASH_FIND, NULL);
	return entry == NULL || !ha_rule_covers(rule, NameStr(entry->target->database.name));
}

/* ---- The state of the rules ---- */

static RuleState *
find_state(const HaJobTarget *target, const HaRule *rule)
{
	ListCell *cell;

	foreach (cell, (List *) target->data)
	{
		RuleState *state = lfirst(cell);

		if (strcmp(state->name, rule->name) == 0)
			return state;
	}
	return NULL;
}

/* Gives the target a state for each rule that covers it. A new or changed rule is due at once, whatever that costs. */
static void
update_states(HaJobTarget *target, const char *database, List *rules)
{
	MemoryContext caller = MemoryContextSwitchTo(target->memory);
	List *states = NIL;
	ListCell *cell;

	target->due_us = HA_US_NEVER;
	foreach (cell, rules)
	{
		const HaRule *rule = lfirst(cell);
		RuleState *state;

		if (rule->databases.count == 0 || !ha_rule_covers(rule, database))
			continue;
		state = find_state(target, rule);
		if (state == NULL)
		{
			state = palloc0(sizeof(RuleState));
			strlcpy(state->name, rule->name, sizeof(state->name));
		}
		if (ha_rule_schedule_follow(&state->schedule, rule))
		{
			state->posted = false;
			target->rested_us = summary_due_us = 0;
		}
		state->rule = rule;
		states = lappend(states, state);
		target->data = list_delete_ptr(target->data, state);
		target->due_us = Min(target->due_us, state->schedule.due_us);
	}
	foreach (cell, (List *) target->data)
	{
		if (((RuleState *) lfirst(cell))->why != NULL)
			pfree(((RuleState *) lfirst(cell))->why);
	}
	list_free_deep(target->data);
	target->data = states;
	MemoryContextSwitchTo(caller);
}

static void
record(const HaJobTarget *target, RuleState *state, const HaOutcome *outcome, HaUs began_us)
{
	char *why = outcome->why != NULL ? MemoryContextStrdup(target->memory, outcome->why) : NULL;

	if (state->why != NULL)
		pfree(state->why);
	state->why = why;
	ha_rule_schedule_record(&state->schedule, state->rule, outcome->known, began_us, 0);
}

void
ha_databases_forget(void)
{
	ListCell *target;
	ListCell *state;

	queue.running = NULL;
	foreach (target, queue.targets)
	{
		foreach (state, (List *) ((HaJobTarget *) lfirst(target))->data)
			((RuleState *) lfirst(state))->schedule.due_us = 0;
	}
}

/* ---- Jobs ---- */

/* Rules that are nearly due come along, which saves a job. */
static void
post(HaJobTarget *target)
{
	StringInfo request = makeStringInfo();
	ListCell *cell;

	foreach (cell, (List *) target->data)
	{
		RuleState *state = lfirst(cell);

		state->posted = state->schedule.due_us - state->rule->every_us / 4 <= ha_clock_boot_us();
		if (state->posted)
			ha_rule_job_put_rule(request, state->rule);
	}
	if (request->len > 0)
		ha_job_queue_post(&queue, target, request);
}

static bool
names_database(const HaRule *rule, const HaJobTarget *target)
{
	for (int i = 0; i < rule->databases.count; i++)
	{
		if (strcmp(rule->databases.word[i], NameStr(target->database.name)) == 0)
			return true;
	}
	return false;
}

/*
 * A user's pattern may match databases without the extension, for which the rule was never meant. A failure there
 * counts only after a success. A rule that was written since the server's start was written for today's databases, so
 * only a missing object excuses it. Open alerts stay as they are.
 */
static void
skip_where_not_meant(const HaJobTarget *target, RuleState *state, HaOutcome *outcome)
{
	state->has_worked |= outcome->known;
	state->is_skipped = !state->has_worked && !state->rule->has_default_query &&
		target->database.state != HA_DATABASE_INSTALLED && !names_database(state->rule, target) &&
		(outcome->lacks_object || state->rule->changed_us < ha_unix_ms(PgStartTime) * 1000);
	if (state->is_skipped)
		*outcome = (HaOutcome){.known = true, .partial = true, .why = psprintf("skipped: %s", outcome->why)};
}

/* Skips the outcomes of rules that have changed since the request. */
static List *
read_reply(HaJobTarget *target, StringInfo reply, bool failed)
{
	List *reported = failed ? NIL : ha_rule_job_get_results(reply);
	List *results = NIL;
	ListCell *cell;

	foreach (cell, (List *) target->data)
	{
		RuleState *state = lfirst(cell);
		HaResult *result;

		if (!state->posted)
			continue;
		result = palloc(sizeof(HaResult));
		*result = (HaResult){.rule = state->rule, .database = label_of(target)};
		result->outcome.why = failed ? ha_words_cut(reply->data, reply->len + 1) :
									   "the background job returned no result for the rule";
		for (int i = 0; i < list_length(reported); i++)
		{
			if (ha_outcome_is_of(list_nth(reported, i), state->rule))
				result->outcome = ((HaReported *) list_nth(reported, i))->outcome;
		}
		if (!failed)
			skip_where_not_meant(target, state, &result->outcome);
		for (uint32 i = 0; i < result->outcome.count; i++)
			ha_finding_add_labels(state->rule, &result->outcome.finding[i], result->database);
		record(target, state, &result->outcome, queue.posted_us);
		results = lappend(results, result);
	}
	return results;
}

List *
ha_databases_poll(List *rules)
{
	List *results = NIL;
	StringInfoData reply;
	HaJobTarget *target;
	bool failed;
	ListCell *cell;

	if (ha_job_queue_update(&queue))
	{
		index_labels();
		summary_due_us = 0;
	}
	foreach (cell, queue.targets)
		update_states(lfirst(cell), NameStr(((HaJobTarget *) lfirst(cell))->database.name), rules);
	target = ha_job_queue_reply(&queue, &reply, &failed);
	if (target == NULL && ha_job_queue_next(&queue) == NULL)
		return NIL;
	ha_monitor_commit();
	ha_monitor_begin();
	if (target != NULL)
	{
		results = read_reply(target, &reply, failed);
		update_states(target, NameStr(target->database.name), rules);
	}
	target = ha_job_queue_next(&queue);
	if (target != NULL)
		post(target);
	return results;
}

/* ---- Which rules work ---- */

/* NULL until the rule has been evaluated somewhere. */
static HaResult *
summary_of(const HaRule *rule)
{
	HaResult *result = palloc(sizeof(HaResult));
	HaOutcome *outcome = &result->outcome;
	bool covers = false;
	bool evaluated = false;
	bool all_skipped = true;

	*result = (HaResult){.rule = rule, .outcome.known = true};
	for (int i = -1; outcome->known && i < list_length(queue.targets); i++)
	{
		const HaJobTarget *target = i < 0 ? &home : list_nth(queue.targets, i);
		const RuleState *state = find_state(target, rule);

		if (state == NULL)
			continue;
		covers = true;
		all_skipped &= state->is_skipped;
		evaluated |= state->schedule.due_us != 0;
		outcome->known = state->schedule.retry_us == 0;
		if (state->schedule.due_us != 0 && state->why != NULL && (outcome->why == NULL || !outcome->known))
			outcome->why = i < 0 ? state->why : psprintf("%s (database %s)", state->why, label_of(target));
	}
	outcome->known &= !(covers && all_skipped);
	if (!covers && queue.of_primary)
		*outcome = (HaOutcome){.why = "none of the rule's databases is watched: see haops.databases"};
	else if (queue.running != NULL && ha_clock_boot_us() - queue.posted_us > OVERDUE_US)
		*outcome = (HaOutcome){.why = "the monitor has stopped running jobs in other databases"};
	return evaluated || !outcome->known ? result : NULL;
}

List *
ha_databases_summarize(List *rules, List *results)
{
	List *summaries = NIL;
	ListCell *cell;

	home.memory = TopMemoryContext;
	update_states(&home, ha_guc_database, rules);
	foreach (cell, results)
	{
		HaResult *result = lfirst(cell);
		RuleState *state = result->database == NULL ? find_state(&home, result->rule) : NULL;

		if (result->rule->databases.count == 0)
			summaries = lappend(summaries, result);
		else
			summary_due_us = 0;
		if (state != NULL)
			record(&home, state, &result->outcome, ha_clock_boot_us());
	}
	if (ha_clock_boot_us() < summary_due_us)
		return summaries;
	summary_due_us = ha_clock_boot_us() + SUMMARY_US;
	foreach (cell, rules)
	{
		HaResult *summary = ((HaRule *) lfirst(cell))->databases.count > 0 ? summary_of(lfirst(cell)) : NULL;

		if (summary != NULL)
			summaries = lappend(summaries, summary);
	}
	return summaries;
}
