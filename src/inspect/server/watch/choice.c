/*
 * choice.c: see choice.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/watch/choice.h"

#include "common/clock.h"
#include "inspect/server/history/variants.h"
#include "inspect/server/monitor/guc_samples.h"
#include "inspect/server/watch/board.h"
#include "inspect/server/watch/runs.h"
#include "utils/hsearch.h"

#define KNOWN_MAX 10000
#define SLOWER_FACTOR 2.5 /* This is below the factor of the rules, so that the runs are there before an alert. */
#define RUNNING_FACTOR 10 /* A single call says less than a sample of them. */
#define RUNNING_MIN_MS 20
#define CALLS_KNOWN 10 /* The usual time is known after so many calls. */
#define CALLS_REPEATED 3
#define NOTICED_SHARE 0.001 /* A slower statement must add this part of a session. */
#define BUSY_SHARE 0.03		/* A new or busier one must take this part, */
#define BUSY_CALL_NS 1e6	/* in calls of at least this length. */
#define SLOW_CALL_NS 5e8
#define FALLING_WEIGHT 0.25 /* The usual figures follow a sample quickly downwards, and slowly upwards. */
#define RISING_WEIGHT 0.02
#define RUNS_WANTED 3
#define OPEN_SAMPLES 3	  /* A slot waits for runs during so many samples, */
#define OPEN_MIN_MS 30000 /* and at least so long. */
#define REST_SAMPLES_MAX 8

typedef struct Key
{
	int64 id;
	int64 database;
} Key;

typedef struct Variant
{
	int64 query_id;
	int64 total_ns;
} Variant;

typedef struct Statement
{
	Key key;
	Variant variant[HA_WATCH_IDS_MAX]; /* These have taken most time lately, in descending order. */
	int64 calls;					   /* These two are of the sample that is being taken. */
	int64 total_ns;
	uint64 seen_sample;

	int64 past_calls;
	int64 cancellations;
	double usual_ns;	/* of a call */
	double usual_share; /* of a session */

	double urgency; /* It waits for a slot unless this is 0. */
	double slow_ns; /* A call takes so long now. */
	bool is_watched;
	bool times_out;
	double watched_ns;
	uint64 rested_sample;
	int rest_samples;
} Statement;

typedef struct Slot
{
	Statement *statement; /* This is NULL if the slot is free. */
	HaWatchOrder order;
	int run_count;
	HaUs until_us;
} Slot;

static HTAB *known;
static uint64 sample_number;
static bool any_waits;
static Slot slots[HA_WATCH_SLOTS];

/* ---- What is known of a statement ---- */

static void
forget_unseen(void)
{
	HASH_SEQ_STATUS scan;
	Statement *statement;

	hash_seq_init(&scan, known);
	while ((statement = hash_seq_search(&scan)) != NULL)
	{
		if (statement->seen_sample + 1 < sample_number && !statement->is_watched)
			(void) hash_search(known, &statement->key, HASH_REMOVE, NULL);
	}
}

static Statement *
find(int64 query_id, Oid database)
{
	if (known == NULL)
		return NULL;
	return hash_search(known, &(Key){ha_variants_id(query_id), database}, HASH_FIND, NULL);
}

/* Returns NULL if too many statements are known. */
static Statement *
enter(int64 query_id, Oid database)
{
	HASHCTL control = {.keysize = sizeof(Key), .entrysize = sizeof(Statement)};
	Statement *statement = find(query_id, database);
	Key key = {ha_variants_id(query_id), database};

	if (statement != NULL)
		return statement;
	if (known == NULL)
		known = hash_create("pg_haops usual statements", 64, &control, HASH_ELEM | HASH_BLOBS);
	if (query_id == 0 || hash_get_num_entries(known) >= KNOWN_MAX)
		return NULL;
	statement = hash_search(known, &key, HASH_ENTER, NULL);
	*statement = (Statement){key, .seen_sample = sample_number};
	return statement;
}

static void
note_variant(Statement *statement, int64 query_id, int64 total_ns)
{
	Variant *variant = statement->variant;
	int place = 0;

	while (place < HA_WATCH_IDS_MAX - 1 && variant[place].query_id != query_id)
		place++;
	if (variant[place].query_id != query_id && variant[place].total_ns > total_ns)
		return;
	if (variant[place].query_id == query_id)
		total_ns += variant[place].total_ns;
	for (; place > 0 && variant[place - 1].total_ns <= total_ns; place--)
		variant[place] = variant[place - 1];
	variant[place] = (Variant){query_id, total_ns};
}

/*
 * A statement that has become much slower still is watched again at once. One call that waited for a lock may have
 * opened the watch, and the others, though slow, would never come up to it.
 */
static void
want(Statement *statement, double slow_ns, double urgency)
{
	if (statement->is_watched)
		statement->slow_ns = Min(statement->slow_ns, slow_ns);
	if (statement->is_watched || (sample_number < statement->rested_sample && slow_ns < 2 * statement->watched_ns))
		return;
	statement->slow_ns = slow_ns;
	statement->urgency = Max(statement->urgency, urgency);
	any_waits = true;
}

void
ha_watch_note_calls(int64 query_id, Oid database, int64 calls, int64 total_ns)
{
	Statement *statement = enter(query_id, database);

	if (statement == NULL)
		return;
	statement->calls += calls;
	statement->total_ns += total_ns;
	note_variant(statement, query_id, total_ns);
}

static double
moved_towards(double usual, double now)
{
	if (now < usual)
		return usual + FALLING_WEIGHT * (now - usual);
	return usual + RISING_WEIGHT * (Min(now, SLOWER_FACTOR * usual) - usual);
}

/* The first sample has no past, so nothing is new in it. */
static void
judge(Statement *statement, int64 elapsed_ms)
{
	double mean_ns = (double) statement->total_ns / (double) statement->calls;
	double share = (double) statement->total_ns / 1e6 / (double) elapsed_ms;
	bool is_known = statement->past_calls >= CALLS_KNOWN;
	bool is_slower = is_known && mean_ns > SLOWER_FACTOR * statement->usual_ns && share >= NOTICED_SHARE;
	bool is_busier = sample_number > 1 && share > SLOWER_FACTOR * statement->usual_share && share >= BUSY_SHARE &&
		mean_ns >= BUSY_CALL_NS;

	if (statement->past_calls + statement->calls >= CALLS_REPEATED &&
		(is_slower || is_busier || mean_ns >= SLOW_CALL_NS))
		want(statement, mean_ns, share);
	else if (!statement->times_out)
		statement->rest_samples = 0;
	if (is_known)
		statement->usual_ns = moved_towards(statement->usual_ns, mean_ns);
	else
		statement->usual_ns = (statement->usual_ns * (double) statement->past_calls + (double) statement->total_ns) /
			(double) (statement->past_calls + statement->calls);
	if (sample_number == 1)
		statement->usual_share = share;
	statement->usual_share += RISING_WEIGHT * (share - statement->usual_share);
	statement->past_calls += statement->calls;
	statement->seen_sample = sample_number;
}

void
ha_watch_choose(int64 elapsed_ms)
{
	HASH_SEQ_STATUS scan;
	Statement *statement;

	if (known == NULL || elapsed_ms <= 0)
		return;
	sample_number++;
	hash_seq_init(&scan, known);
	while ((statement = hash_seq_search(&scan)) != NULL)
	{
		if (statement->calls > 0)
			judge(statement, elapsed_ms);
		statement->calls = statement->total_ns = 0;
		for (int i = 0; i < HA_WATCH_IDS_MAX; i++)
			statement->variant[i].total_ns /= 2;
	}
	if (hash_get_num_entries(known) >= KNOWN_MAX)
		forget_unseen();
}

void
ha_watch_note_running(int64 query_id, Oid database, int64 running_ms)
{
	double running_ns = (double) running_ms * 1e6;
	Statement *statement = NULL;

	if (running_ms >= RUNNING_MIN_MS)
		statement = find(query_id, database);
	if (statement == NULL || statement->past_calls < CALLS_KNOWN || running_ns < RUNNING_FACTOR * statement->usual_ns)
		return;
	note_variant(statement, query_id, (int64) running_ns);
	want(statement, running_ns, NOTICED_SHARE);
}

/* How long a canceled call has run is not known, so any run that is slower than usual will do. */
void
ha_watch_note_canceled(int64 query_id, Oid database, int64 count)
{
	Statement *statement = enter(query_id, database);

	if (statement == NULL)
		return;
	statement->seen_sample = sample_number;
	statement->cancellations += count;
	if (statement->cancellations < CALLS_REPEATED)
		return;
	statement->cancellations = 0;
	note_variant(statement, query_id, (int64) SLOW_CALL_NS);

	/* A session with a timeout has not joined an earlier watch of this statement. */
	if (!statement->times_out)
		statement->rested_sample = 0;
	statement->times_out = true;
	want(statement, 2 * SLOWER_FACTOR * statement->usual_ns, BUSY_SHARE);
}

/* ---- The slots ---- */

static Statement *
most_urgent(void)
{
	Statement *best = NULL;
	Statement *statement;
	HASH_SEQ_STATUS scan;

	hash_seq_init(&scan, known);
	while ((statement = hash_seq_search(&scan)) != NULL)
	{
		if (statement->urgency > 0 && (best == NULL || statement->urgency > best->urgency))
			best = statement;
	}
	return best;
}

static HaWatchOrder
order_for(const Statement *statement)
{
	HaWatchOrder order = {(Oid) statement->key.database, .slow_ns = (int64) (statement->slow_ns / 2),
						  statement->times_out};

	for (int i = 0; i < HA_WATCH_IDS_MAX; i++)
		order.query_id[i] = statement->variant[i].query_id;
	if (statement->past_calls >= CALLS_KNOWN && statement->slow_ns > SLOWER_FACTOR * statement->usual_ns)
		order.usual_ns = (int64) statement->usual_ns;
	return order;
}

static void
fill_slot(int number)
{
	Statement *statement = most_urgent();
	int64 open_ms = Max(OPEN_SAMPLES * ha_guc_duty_s[HA_DUTY_STATEMENTS] * INT64CONST(1000), OPEN_MIN_MS);
	Slot slot = {statement, .until_us = ha_clock_boot_us() + open_ms * HA_US_PER_MS};

	any_waits = statement != NULL;
	if (statement == NULL)
		return;
	slot.order = order_for(statement);
	if (!ha_watch_board_open(number, &slot.order))
		return;
	slots[number] = slot;
	statement->urgency = 0;
	statement->is_watched = true;
	statement->watched_ns = statement->slow_ns;
}

/* A watch without a run was for a single slow call, or was not joined, and earns no long rest. */
static void
free_slot(int number)
{
	Slot *slot = &slots[number];
	Statement *statement = slot->statement;

	if (!ha_watch_board_close(number))
		return;
	if (slot->run_count > 0)
		statement->rest_samples = Min(2 * statement->rest_samples + 1, REST_SAMPLES_MAX);
	statement->rested_sample = sample_number + statement->rest_samples + 1;
	statement->is_watched = false;
	statement->times_out &= !slot->order.times_out;
	*slot = (Slot){0};
}

static void
tend_slot(int number)
{
	Slot *slot = &slots[number];
	const HaWatchedRun *run = ha_watch_board_run(number);
	bool asks_too_much = slot->run_count == 0 && slot->statement->slow_ns < (double) slot->order.slow_ns;

	if (run != NULL)
	{
		ha_runs_add(slot->statement->key.id, slot->order.database, run);
		slot->run_count++;
	}
	if (slot->run_count >= RUNS_WANTED || ha_clock_boot_us() > slot->until_us)
		free_slot(number);
	else if (run != NULL || asks_too_much || slot->order.times_out != slot->statement->times_out)
	{
		if (asks_too_much)
			slot->order.slow_ns = order_for(slot->statement).slow_ns;
		slot->order.times_out = slot->statement->times_out;
		(void) ha_watch_board_open(number, &slot->order);
	}
}

/* An earlier sampler may have left slots open. */
static void
close_all(void)
{
	for (int number = 0; number < HA_WATCH_SLOTS; number++)
		(void) ha_watch_board_close(number);
}

void
ha_watch_poll(int64 now_ms)
{
	static bool has_begun = false;

	if (!has_begun)
		close_all();
	has_begun = true;
	for (int number = 0; number < HA_WATCH_SLOTS; number++)
	{
		if (slots[number].statement != NULL)
			tend_slot(number);
		if (slots[number].statement == NULL && any_waits)
			fill_slot(number);
	}
	ha_runs_poll(now_ms);
}
