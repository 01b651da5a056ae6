/*
 * eval.c: see eval.h.
 */
#include "runtime/server/compat.h"

#include "alerts/server/eval.h"

#include "access/xact.h"
#include "alerts/server/shmem.h"
#include "common/clock.h"
#include "alerts/server/book.h"
#include "alerts/server/outcome.h"
#include "alerts/server/runs.h"
#include "alerts/server/schedule.h"
#include "runtime/server/crashed_tasks.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/shmem.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "runtime/server/monitor_query.h"

/* After so long what was found is published, before the other rules that are due follow. */
#define ALONG_US (250 * HA_US_PER_MS)
#define ROUND_US (1000 * HA_US_PER_MS)

/* A rule rests for so many times as long as it took: it can't keep the others waiting for most of the time. */
#define REST_TIMES 9

/* The plan of a rarer rule is not worth its memory. */
#define KEEP_PLAN_US (60000 * HA_US_PER_MS)

/* The state of a rule between two rounds. */
typedef struct Kept
{
	char name[NAMEDATALEN]; /* the key */
	HaRuleSchedule schedule;
	SPIPlanPtr plan;
	HaUs at_us;		/* when its result was published; 0 = not yet */
	char *observed; /* its result as JSON; NULL = none is kept */
	uint32 seen;	/* last turn in which the rule existed */
} Kept;

static HTAB *kept = NULL;
static uint32 turn_number = 0;

static Kept *
kept_of(const char *name)
{
	char key[NAMEDATALEN] = {0};
	bool found;
	Kept *entry;

	if (kept == NULL)
	{
		HASHCTL control = {.keysize = NAMEDATALEN, .entrysize = sizeof(Kept)};

		kept = hash_create("pg_haops rules", 64, &control, HASH_ELEM | HASH_STRINGS);
	}
	strlcpy(key, name, sizeof(key));
	entry = hash_search(kept, key, HASH_ENTER, &found);
	if (!found)
		memset((char *) entry + NAMEDATALEN, 0, sizeof(Kept) - NAMEDATALEN);
	return entry;
}

static void
drop_text(char **text)
{
	if (*text != NULL)
		pfree(*text);
	*text = NULL;
}

static void
drop_plan(Kept *entry)
{
	if (entry->plan != NULL)
		SPI_freeplan(entry->plan);
	entry->plan = NULL;
}

/* A changed rule is evaluated at once, with a new plan. */
static void
fit(Kept *entry, const HaRule *rule)
{
	if (strcmp(entry->schedule.definition, rule->definition) != 0)
	{
		drop_plan(entry);
		drop_text(&entry->observed);
	}
	(void) ha_rule_schedule_follow(&entry->schedule, rule);
	entry->seen = turn_number;
}

/* Forgets rules that do not exist any more. */
static void
sweep(void)
{
	HASH_SEQ_STATUS seq;
	Kept *entry;

	if (kept == NULL)
		return;
	hash_seq_init(&seq, kept);
	while ((entry = hash_seq_search(&seq)) != NULL)
	{
		if (entry->seen == turn_number)
			continue;
		drop_plan(entry);
		drop_text(&entry->observed);
		(void) hash_search(kept, entry->name, HASH_REMOVE, NULL);
	}
}

void
ha_eval_all_due(void)
{
	HASH_SEQ_STATUS seq;
	Kept *entry;

	if (kept == NULL)
		return;
	hash_seq_init(&seq, kept);
	while ((entry = hash_seq_search(&seq)) != NULL)
	{
		entry->schedule.due_us = 0;
		drop_text(&entry->observed);
	}
}

/* ---- Evaluating ---- */

static void
keep(Kept *entry, const HaOutcome *outcome)
{
	StringInfoData json;

	initStringInfo(&json);
	ha_outcome_write(&json, outcome, entry->schedule.definition);
	drop_text(&entry->observed);
	entry->observed = MemoryContextStrdup(TopMemoryContext, json.data);
	entry->at_us = 0;
	pfree(json.data);
}

static bool
evaluate(const HaRule *rule, Kept *entry)
{
	HaOutcome outcome = {.why = ha_runs_stuck(rule->name)};

	if (outcome.why == NULL)
		outcome.why = unconstify(char *, ha_task_enter(MyDatabaseId, "rule", rule->name));
	if (outcome.why == NULL)
	{
		ha_runs_begin(rule->name);
		ha_monitor_begin();
		PushActiveSnapshot(GetTransactionSnapshot());
		pgstat_report_activity(STATE_RUNNING, rule->query);
		ha_rule_evaluate(rule, &entry->plan, &outcome);
		PopActiveSnapshot();
		if (!outcome.known)
			ha_monitor_commit();
		ha_monitor_commit_if_old();
		LockReleaseAll(USER_LOCKMETHOD, true); /* advisory locks, which outlive a transaction */
		ha_runs_end();
		ha_task_leave();
	}
	keep(entry, &outcome);
	if (rule->every_us > KEEP_PLAN_US)
		drop_plan(entry);
	return outcome.known;
}

/* Who has been due for longest comes first, so that slow rules don't keep the others out. */
static int
by_due(const ListCell *a, const ListCell *b)
{
	HaUs due_a = kept_of(((const HaRule *) lfirst(a))->name)->schedule.due_us;
	HaUs due_b = kept_of(((const HaRule *) lfirst(b))->name)->schedule.due_us;

	return (due_a > due_b) - (due_a < due_b);
}

bool
ha_eval_due(List *rules, bool leads, HaUs *wait_us)
{
	static HaUs next_us = 0; /* No rule is due before this time, unless it has changed. */
	HaUs until_us = ha_clock_boot_us() + ROUND_US;
	bool any = false;
	ListCell *cell;

	ha_monitor_commit(); /* the rules may have been read with another role */
	turn_number++;
	if (ha_clock_boot_us() + ALONG_US >= next_us)
		list_sort(rules, by_due);
	*wait_us = HA_US_NEVER;
	foreach (cell, rules)
	{
		const HaRule *rule = lfirst(cell);
		Kept *entry = kept_of(rule->name);
		HaUs now_us = ha_clock_boot_us();

		fit(entry, rule);
		if (rule->place == (leads ? HA_RULE_STANDBYS : HA_RULE_LEADER) || !ha_rule_covers(rule, ha_guc_database))
			continue;
		/* Who is nearly due comes along: a cause must not be seen a moment after what it explains. */
		if (entry->schedule.due_us <= now_us + (any && entry->schedule.rested_us <= now_us ? ALONG_US : 0) &&
			now_us < until_us)
		{
			bool known = evaluate(rule, entry);
			HaUs end_us = ha_clock_boot_us();

			any = true;
			ha_rule_schedule_record(&entry->schedule, rule, known, now_us, end_us + (end_us - now_us) * REST_TIMES);
		}
		*wait_us = Min(*wait_us, Max(entry->schedule.due_us - ha_clock_boot_us(), 0));
	}
	next_us = *wait_us != HA_US_NEVER ? ha_clock_boot_us() + *wait_us : 0;
	sweep();
	return any;
}

/* ---- For the leader ---- */

/* Those with a result, the shortest first. */
static int
by_length(const void *a, const void *b)
{
	size_t length_a = strlen((*(Kept *const *) a)->observed);
	size_t length_b = strlen((*(Kept *const *) b)->observed);

	return (length_a > length_b) - (length_a < length_b);
}

static void
add_entry(StringInfo json, const Kept *entry, size_t room)
{
	int start = json->len;

	appendStringInfoString(json, json->len > 1 ? ",{" : "{");
	ha_book_json(json, "rule", entry->name);
	appendStringInfo(json, ",\"at_us\":" INT64_FORMAT, entry->at_us);
	if (json->len - start + strlen(entry->observed) < room)
		appendStringInfoString(json, entry->observed);
	else
	{
		appendStringInfoString(json, ",\"rows\":[],\"known\":false");
		ha_book_json(json, "why",
					 psprintf("the rule's result of %zu kB exceeds the limit of %zu kB; return fewer or shorter "
							  "rows",
							  strlen(entry->observed) / 1024, room / 1024));
	}
	appendStringInfoChar(json, '}');
}

void
ha_eval_publish(void)
{
	HaUs now_us = ha_clock_now().boot_us;
	Kept **entries = palloc(sizeof(Kept *) * (hash_get_num_entries(kept) + 1));
	size_t count = 0;
	StringInfoData json;
	HASH_SEQ_STATUS seq;
	Kept *entry;

	hash_seq_init(&seq, kept);
	while ((entry = hash_seq_search(&seq)) != NULL)
	{
		if (entry->observed == NULL)
			continue;
		if (entry->at_us == 0)
			entry->at_us = now_us;
		entries[count++] = entry;
	}
	qsort(entries, count, sizeof(Kept *), by_length);
	initStringInfo(&json);
	appendStringInfoChar(&json, '[');
	for (size_t i = 0; i < count; i++)
		add_entry(&json, entries[i], (sizeof(HaObserved) - 2 - json.len) / (count - i));
	appendStringInfoChar(&json, ']');
	if ((size_t) json.len >= sizeof(HaObserved))
		elog(ERROR, "there are too many alert rules");
	ha_box_write_text(&ha_alerts_shmem->observed_box, ha_alerts_shmem->observed, json.data, sizeof(HaObserved));
	pfree(json.data);
	pfree(entries);
}
