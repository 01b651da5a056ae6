/*
 * plans.c: see plans.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/plans.h"

#include "activity/pure/redact.h"
#include "common/clock.h"
#include "inspect/server/history/plan_job.h"
#include "inspect/server/history/writer.h"
#include "inspect/server/monitor/guc_samples.h"
#include "jobs/server/job_queue.h"
#include "libpq/pqformat.h"
#include "runtime/server/monitor_transaction.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"

#define CHOSEN_MAX 100	 /* statements of one sample */
#define FOLLOWED_MAX 400 /* Beyond this number, the statement that was chosen longest ago is forgotten. */
#define POSTED_MAX 25
#define TEXT_BYTES_MAX 20000
#define REGULAR_SAMPLES 30
#define CHANGE_FACTOR 4
#define SLOWDOWN_FACTOR 8
#define HISTORY_SHARE 128 /* A day's unchanged plans take this part of the history, and changed ones as much again. */

typedef struct Calls
{
	HaPlanKey key;
	int64 total_ns;
	double blocks; /* of one call */
	double mean_ns;
} Calls;

typedef struct Statement
{
	HaPlanKey key;
	char *text; /* NULL = not read yet; empty = it is never planned */
	double blocks;
	double mean_ns;
	double planned_blocks; /* These two were the figures when it was last planned. */
	double planned_ns;
	uint64 chosen_sample;
	uint64 planned_sample; /* 0 = never */
	int false_alarms;	   /* Each early plan with an unchanged shape doubles the wait for the next early one. */
	bool due;
	bool early;
	bool follows_ddl; /* Its database has had DDL since it was last planned. */
	uint64 shape;
	int64 stored_day;
} Statement;

static HaJobQueue queue = {.client = HA_JOB_PLANS, .function = "ha_plan_job", .includes_own = true};
static HTAB *followed;
static uint64 sample_number;
static bool any_due;

/* The costliest calls of the sample that is being taken, in descending order. */
static Calls chosen[CHOSEN_MAX];
static int chosen_count;

/* ---- Which statements ---- */

/* A statement that reads no block has no plan of interest. */
void
ha_plans_note_calls(const HaPlanKey *key, const int64 *value)
{
	double blocks = (double) (value[HA_STATEMENT_BLOCKS_HIT] + value[HA_STATEMENT_BLOCKS_READ]);
	double count = (double) value[HA_STATEMENT_CALLS];
	Calls calls = {*key, value[HA_STATEMENT_TOTAL_NS], blocks / count, (double) value[HA_STATEMENT_TOTAL_NS] / count};
	int place;

	if (calls.blocks < 1 || (chosen_count == CHOSEN_MAX && calls.total_ns <= chosen[CHOSEN_MAX - 1].total_ns))
		return;
	chosen_count = Min(chosen_count + 1, CHOSEN_MAX);
	for (place = chosen_count - 1; place > 0 && chosen[place - 1].total_ns < calls.total_ns; place--)
		chosen[place] = chosen[place - 1];
	chosen[place] = calls;
}

static Statement *
find(const HaPlanKey *key)
{
	return followed != NULL ? hash_search(followed, key, HASH_FIND, NULL) : NULL;
}

static void
forget_oldest(void)
{
	Statement *oldest = NULL;
	Statement *statement;
	HASH_SEQ_STATUS seq;

	hash_seq_init(&seq, followed);
	while ((statement = hash_seq_search(&seq)) != NULL)
		oldest = oldest == NULL || statement->chosen_sample < oldest->chosen_sample ? statement : oldest;
	if (oldest == NULL)
		return;
	if (oldest->text != NULL)
		pfree(oldest->text);
	(void) hash_search(followed, &oldest->key, HASH_REMOVE, NULL);
}

static Statement *
follow(const HaPlanKey *key)
{
	HASHCTL control = {.keysize = sizeof(HaPlanKey), .entrysize = sizeof(Statement)};
	Statement *statement = find(key);

	if (statement != NULL)
		return statement;
	if (followed == NULL)
		followed = hash_create("pg_haops planned statements", 32, &control, HASH_ELEM | HASH_BLOBS);
	if (hash_get_num_entries(followed) >= FOLLOWED_MAX)
		forget_oldest();
	statement = hash_search(followed, key, HASH_ENTER, NULL);
	*statement = (Statement){.key = *key};
	return statement;
}

static void
schedule(Statement *statement)
{
	uint64 age = sample_number - statement->planned_sample;
	bool changed = statement->blocks > CHANGE_FACTOR * statement->planned_blocks ||
		statement->planned_blocks > CHANGE_FACTOR * statement->blocks ||
		statement->mean_ns > SLOWDOWN_FACTOR * statement->planned_ns;

	statement->early |= statement->planned_sample != 0 && changed && age >= UINT64CONST(1) << statement->false_alarms;
	statement->due |= statement->early || statement->planned_sample == 0 || age >= REGULAR_SAMPLES;
	any_due |= statement->due;
}

void
ha_plans_note_ddl(Oid database)
{
	Statement *statement;
	HASH_SEQ_STATUS seq;

	if (followed == NULL)
		return;
	hash_seq_init(&seq, followed);
	while ((statement = hash_seq_search(&seq)) != NULL)
		statement->follows_ddl |= statement->key.database == database;
}

/* A migration can change a plan again before the next sample. */
static bool
may_plan_again(const Statement *statement)
{
	if (statement->follows_ddl && statement->false_alarms == 0)
		return true;
	return sample_number - statement->planned_sample >= UINT64CONST(1) << statement->false_alarms;
}

void
ha_plans_note_unfinished(const HaPlanKey *key, int64 running_ms)
{
	Statement *statement = find(key);

	if (statement == NULL || statement->text == NULL || statement->text[0] == '\0' ||
		(double) running_ms * 1e6 <= SLOWDOWN_FACTOR * statement->planned_ns || !may_plan_again(statement))
		return;
	statement->blocks = 0; /* The calls that have completed say nothing about this one. */
	statement->early = statement->due = any_due = true;
}

bool
ha_plans_choose(void)
{
	bool lacks_text = false;

	sample_number++;
	for (int i = 0; i < chosen_count; i++)
	{
		Statement *statement = follow(&chosen[i].key);

		statement->chosen_sample = sample_number;
		statement->blocks = chosen[i].blocks;
		statement->mean_ns = chosen[i].mean_ns;
		lacks_text |= statement->text == NULL;
		if (statement->text == NULL || statement->text[0] != '\0')
			schedule(statement);
	}
	chosen_count = 0;
	return lacks_text;
}

bool
ha_plans_wants_text(const HaPlanKey *key)
{
	return find(key) != NULL && find(key)->text == NULL;
}

/* The statements of our own roles use tables that only pg_haops reads. */
void
ha_plans_set_text(const HaPlanKey *key, const char *text)
{
	bool wanted = ha_redact_is_query(text) && strlen(text) <= TEXT_BYTES_MAX &&
		strncmp(ha_recorder_user(key->user, key->database), "haops_", strlen("haops_")) != 0;

	find(key)->text = MemoryContextStrdup(TopMemoryContext, wanted ? text : "");
}

/* ---- The reply ---- */

static bool
has_room(size_t bytes, bool changed, int64 now_ms)
{
	static int64 day = 0;
	static int64 used_bytes = 0;

	used_bytes = day == now_ms / HA_DAY_MS ? used_bytes : 0;
	day = now_ms / HA_DAY_MS;
	if (used_bytes >= (int64) ha_guc_history_size_mb * 1024 * 1024 / HISTORY_SHARE * (changed ? 2 : 1))
		return false;
	used_bytes += (int64) bytes;
	return true;
}

static void
store_plan(Statement *statement, const HaPlanReply *plan, int64 now_ms)
{
	Oid database = statement->key.database;
	HaActivityRow row = {.id = statement->key.id};

	if (!has_room(strlen(plan->text) + strlen(plan->steps) + strlen(plan->advice) + strlen(plan->note),
				  statement->shape != 0 && statement->shape != plan->shape, now_ms))
		return;
	ha_monitor_begin();
	row.label[HA_LABEL_DATABASE] = ha_recorder_database(database);
	row.label[HA_LABEL_USER] = ha_recorder_user(statement->key.user, database);
	row.label[HA_PLAN_DATABASE_OID] = psprintf("%u", database);
	row.label[HA_PLAN_STORED] = psprintf(INT64_FORMAT, now_ms);
	row.label[HA_PLAN_SHAPE] = psprintf(UINT64_FORMAT, plan->shape);
	row.label[HA_PLAN_TEXT] = plan->text;
	row.label[HA_PLAN_STEPS] = plan->steps;
	row.label[HA_PLAN_ADVICE] = plan->advice;
	row.label[HA_PLAN_NOTE] = plan->note;
	row.label[HA_PLAN_TABLE_OIDS] = plan->tables;
	row.value[HA_PLAN_AT_MS] = now_ms;
	row.value[HA_PLAN_ANALYZED_MS] = plan->analyzed_ms;
	ha_recorder_row(HA_ACTIVITY_PLANS, &row);
	statement->stored_day = now_ms / HA_DAY_MS;
}

/* A lock or a busy machine says nothing about the plan, so such a failure is retried and never replaces one. */
static void
take_plan(Statement *statement, const HaPlanReply *plan, int64 now_ms)
{
	bool unchanged = plan->outcome == HA_PLAN_TIMED_OUT || plan->shape == statement->shape;

	statement->false_alarms = unchanged && statement->early ? Min(statement->false_alarms + 1, 10) : 0;
	statement->early = false;
	if (plan->outcome == HA_PLAN_TIMED_OUT)
		statement->planned_blocks = 0;
	if (plan->outcome == HA_PLAN_DESCRIBED || (plan->outcome == HA_PLAN_TIMED_OUT && statement->shape == 0))
	{
		store_plan(statement, plan, now_ms);
		statement->shape = plan->shape;
	}
}

static void
take_reply(Oid database, StringInfo reply, int64 now_ms)
{
	while (reply->cursor < reply->len)
	{
		HaPlanReply plan = ha_plan_reply_read(reply);
		Statement *statement = find(&(HaPlanKey){plan.id, plan.user, database});

		if (statement != NULL && plan.outcome == HA_PLAN_POSTPONED)
			statement->due = any_due = true;
		else if (statement != NULL)
			take_plan(statement, &plan, now_ms);
	}
	ha_recorder_flush(HA_ACTIVITY_PLANS, now_ms - 1, now_ms);
}

/* ---- The request ---- */

static bool
is_ready(const Statement *statement)
{
	return statement->due && statement->text != NULL && statement->text[0] != '\0';
}

/* The early ones come first. */
static List *
ready_statements(void)
{
	List *ready = NIL;
	Statement *statement;
	HASH_SEQ_STATUS seq;

	hash_seq_init(&seq, followed);
	while ((statement = hash_seq_search(&seq)) != NULL)
	{
		if (is_ready(statement))
			ready = statement->early ? lcons(statement, ready) : lappend(ready, statement);
	}
	return ready;
}

/* An alert is waiting for an early plan, so its database need not rest. A database without jobs gets no plans. */
static void
mark_due(const List *ready)
{
	for (int k = 0; k < list_length(ready); k++)
		((Statement *) list_nth(ready, k))->due = false;
	for (int i = 0; i < list_length(queue.targets); i++)
	{
		HaJobTarget *target = list_nth(queue.targets, i);

		target->due_us = HA_US_NEVER;
		for (int k = 0; k < list_length(ready); k++)
		{
			Statement *statement = list_nth(ready, k);

			if (statement->key.database != target->database.oid)
				continue;
			statement->due = true;
			target->due_us = 0;
			target->rested_us = statement->early ? 0 : target->rested_us;
		}
	}
}

static void
post(HaJobTarget *target, const List *ready, int64 now_ms)
{
	StringInfo request = makeStringInfo();

	for (int i = 0, count = 0; i < list_length(ready) && count < POSTED_MAX; i++)
	{
		Statement *statement = list_nth(ready, i);
		bool is_stored = statement->stored_day == now_ms / HA_DAY_MS;

		if (statement->key.database != target->database.oid)
			continue;
		ha_plan_request_write(request,
							  &(HaPlanRequest){statement->key.id, statement->key.user, is_stored ? statement->shape : 0,
											   statement->blocks, statement->text});
		statement->due = false;
		statement->follows_ddl = false;
		statement->planned_sample = sample_number;
		statement->planned_blocks = statement->blocks;
		statement->planned_ns = statement->mean_ns;
		count++;
	}
	ha_job_queue_post(&queue, target, request);
}

void
ha_plans_poll(int64 now_ms)
{
	StringInfoData reply;
	HaJobTarget *target;
	List *ready;
	bool failed;

	(void) ha_job_queue_update(&queue);
	target = ha_job_queue_reply(&queue, &reply, &failed);
	if (target != NULL && !failed)
		take_reply(target->database.oid, &reply, now_ms);
	if (!any_due || queue.running != NULL)
		return;
	ready = ready_statements();
	any_due = ready != NIL;
	mark_due(ready);
	target = ha_job_queue_next(&queue);
	if (target != NULL)
		post(target, ready, now_ms);
}
