/*
 * statements.c: records the counters of pg_stat_statements; see counters.h.
 */
#include "inspect/server/history/variants.h"
#include "runtime/server/compat.h"

#include <sys/stat.h>

#include "access/xact.h"
#include "inspect/server/history/counters.h"
#include "inspect/server/history/plans.h"
#include "inspect/server/history/writer.h"
#include "inspect/server/statements_library.h"
#include "inspect/server/watch/choice.h"
#include "utils/builtins.h"
#include "utils/hsearch.h"
#include "utils/timestamp.h"

#define COSTLY_NS 1000000000 /* in one interval */
#define TEXTS_FILE PG_STAT_TMP_DIR "/pgss_query_texts.stat"
#define TEXTS_BYTES_MAX (32 * 1024 * 1024)

typedef struct Key
{
	int64 id;
	Oid user;
	Oid database;
	int64 toplevel; /* no padding */
} Key;

typedef struct Counters
{
	Key key;
	uint64 sample; /* in which it was last seen */
	double total_ms;
	int64 value[HA_STATEMENT_PARTIAL];
	int64 increase[HA_STATEMENT_PARTIAL + 1]; /* since the sample before */
} Counters;

static HTAB *counters;
static uint64 sample_number;

typedef struct Sample
{
	bool first;
	bool reset;
	bool evicted;
	bool lacks_text;
} Sample;

static Key
key_of(const Datum *column)
{
	return (Key){DatumGetInt64(column[HA_PGSS_QUERY_ID]), DatumGetObjectId(column[HA_PGSS_USER_ID]),
				 DatumGetObjectId(column[HA_PGSS_DATABASE_ID]), DatumGetBool(column[HA_PGSS_TOPLEVEL])};
}

static Counters
read_counters(const Key *key, const Datum *column)
{
	Counters now = {.key = *key, .sample = sample_number};

	now.total_ms = DatumGetFloat8(column[HA_PGSS_PLAN_MS]) + DatumGetFloat8(column[HA_PGSS_EXEC_MS]);
	now.value[HA_STATEMENT_CALLS] = DatumGetInt64(column[HA_PGSS_CALLS]);
	now.value[HA_STATEMENT_ROWS] = DatumGetInt64(column[HA_PGSS_ROWS]);
	now.value[HA_STATEMENT_BLOCKS_HIT] = DatumGetInt64(column[HA_PGSS_BLOCKS_HIT]);
	now.value[HA_STATEMENT_BLOCKS_READ] = DatumGetInt64(column[HA_PGSS_BLOCKS_READ]);
	now.value[HA_STATEMENT_BLOCKS_DIRTIED] = DatumGetInt64(column[HA_PGSS_BLOCKS_DIRTIED]);
	now.value[HA_STATEMENT_TEMP_BLOCKS] = DatumGetInt64(column[HA_PGSS_TEMP_READ]) +
		DatumGetInt64(column[HA_PGSS_TEMP_WRITTEN]);
	now.value[HA_STATEMENT_WAL_BYTES] = DatumGetInt64(DirectFunctionCall1(numeric_int8, column[HA_PGSS_WAL_BYTES]));
	return now;
}

static bool
wants_text(const Counters *entry)
{
	return entry != NULL && entry->increase[HA_STATEMENT_CALLS] > 0 &&
		ha_recorder_wants_text(ha_variants_id(entry->key.id), HA_TEXT_FROM_STATEMENTS,
							   entry->increase[HA_STATEMENT_TOTAL_NS] >= COSTLY_NS);
}

/* An entry that was reset or evicted counts from 0. If it has outgrown its old counters, only the mark shows that. */
static void
measure_increase(const Datum *column, void *arg)
{
	Sample *sample = arg;
	const Key key = key_of(column);
	Counters now = read_counters(&key, column);
	bool found;
	Counters *last = hash_search(counters, &key, HASH_ENTER, &found);
	bool continues = found && !sample->reset && now.total_ms >= last->total_ms;

	for (size_t i = 0; i < lengthof(now.value); i++)
		continues = continues && now.value[i] >= last->value[i];
	for (size_t i = 0; i < lengthof(now.value) && !sample->first; i++)
		now.increase[i] = now.value[i] - (continues ? last->value[i] : 0);
	now.increase[HA_STATEMENT_TOTAL_NS] = (int64) ((now.total_ms - (continues ? last->total_ms : 0)) * 1e6);
	now.increase[HA_STATEMENT_PARTIAL] = sample->reset || sample->evicted || (found && !continues);
	*last = now;
	sample->lacks_text |= wants_text(last);
}

static void
record_text(const Datum *column, void *arg)
{
	const Key key = key_of(column);
	const Counters *entry = hash_search(counters, &key, HASH_FIND, NULL);
	char *query = wants_text(entry) ? TextDatumGetCString(column[HA_PGSS_QUERY]) : NULL;
	int64 variants = query != NULL ? ha_variants_learn(key.id, key.database, query) : 0;

	if (query == NULL)
		return;
	ha_variants_learn_text(key.id, key.database, query);
	if (wants_text(entry))
		ha_recorder_text(ha_variants_id(key.id), HA_TEXT_FROM_STATEMENTS,
						 ha_recorder_query(query, key.database, HA_REDACT_NORMALIZED), variants);
	pfree(query);
}

static void
give_text_to_plans(const Datum *column, void *arg)
{
	const Key key = key_of(column);
	const HaPlanKey plan = {ha_variants_id(key.id), key.user, key.database};

	if (ha_plans_wants_text(&plan))
		ha_plans_set_text(&plan, TextDatumGetCString(column[HA_PGSS_QUERY]));
}

/* This function adds up the variants of each statement, and forgets the entries that the library no longer has. */
static HTAB *
sum_increases(void)
{
	HASHCTL control = {.keysize = sizeof(Key), .entrysize = sizeof(Counters), .hcxt = CurrentMemoryContext};
	HTAB *sums = hash_create("pg_haops called statements", 64, &control, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	HASH_SEQ_STATUS seq;
	Counters *entry;

	hash_seq_init(&seq, counters);
	while ((entry = hash_seq_search(&seq)) != NULL)
	{
		Key key = entry->key;
		Counters *sum;
		bool found;

		if (entry->sample != sample_number)
			(void) hash_search(counters, &key, HASH_REMOVE, NULL);
		else if (entry->increase[HA_STATEMENT_CALLS] > 0)
		{
			if (key.toplevel)
				ha_watch_note_calls(key.id, key.database, entry->increase[HA_STATEMENT_CALLS],
									entry->increase[HA_STATEMENT_TOTAL_NS]);
			key.id = ha_variants_id(key.id);
			sum = hash_search(sums, &key, HASH_ENTER, &found);
			for (size_t i = 0; i < lengthof(sum->increase); i++)
				sum->increase[i] = entry->increase[i] + (found ? sum->increase[i] : 0);
		}
	}
	return sums;
}

static void
record_increases(void)
{
	HASH_SEQ_STATUS seq;
	const Counters *sum;

	hash_seq_init(&seq, sum_increases());
	while ((sum = hash_seq_search(&seq)) != NULL)
	{
		const Key *key = &sum->key;
		HaActivityRow row = {.id = key->id};

		memcpy(row.value, sum->increase, sizeof(sum->increase));
		row.value[HA_STATEMENT_PARTIAL] = Min(row.value[HA_STATEMENT_PARTIAL], 1);
		row.label[HA_LABEL_DATABASE] = ha_recorder_database(key->database);
		row.label[HA_STATEMENT_DATABASE_OID] = psprintf("%u", key->database);
		row.label[HA_LABEL_USER] = ha_recorder_user(key->user, key->database);
		row.label[HA_STATEMENT_TOPLEVEL] = key->toplevel ? "t" : "f";
		ha_recorder_row(HA_ACTIVITY_STATEMENTS, &row);
		if (key->toplevel)
			ha_plans_note_calls(&(HaPlanKey){key->id, key->user, key->database}, row.value);
	}
}

/*
 * For any text the library loads all of them, and new statements wait meanwhile. Beyond the limit, a statement has the
 * text that a sample of sessions has seen, which is likelier the more time it takes.
 */
static bool
are_texts_affordable(void)
{
	struct stat file;

	return stat(TEXTS_FILE, &file) == 0 && file.st_size <= TEXTS_BYTES_MAX;
}

void
ha_recorder_statements(int64 elapsed_ms)
{
	static int64 evictions;
	static TimestampTz reset_at;
	HASHCTL control = {.keysize = sizeof(Key), .entrysize = sizeof(Counters)};
	Sample sample = {.first = elapsed_ms == 0};

	if (!ha_statements_are_counted())
		return;
	if (counters == NULL)
		counters = hash_create("pg_haops statement counters", 256, &control, HASH_ELEM | HASH_BLOBS);
	sample.evicted = ha_statements_info_changed(1, &evictions);
	sample.reset = ha_statements_info_changed(2, &reset_at);
	if (sample.reset && !sample.first)
		ha_recorder_row(HA_ACTIVITY_LOAD,
						&(HaActivityRow){.value[HA_LOAD_RESET_MS] = ha_unix_ms(GetCurrentStatementStartTimestamp()) /
												 1000 * 1000 -
											 elapsed_ms});
	sample_number++;
	ha_statements_each(false, measure_increase, &sample);
	if (sample.lacks_text && are_texts_affordable())
		ha_statements_each(true, record_text, NULL);
	record_increases();
	ha_watch_choose(elapsed_ms);
	if (ha_plans_choose() && are_texts_affordable())
		ha_statements_each(true, give_text_to_plans, NULL);
}
