/*
 * statements.c: records the counters of pg_stat_statements; see counters.h.
 */
#include "runtime/server/compat.h"

#include <sys/stat.h>

#include "access/xact.h"
#include "inspect/server/history/counters.h"
#include "inspect/server/history/plans.h"
#include "inspect/server/history/writer.h"
#include "inspect/server/statements_library.h"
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
	bool called;   /* since the one before */
	bool costly;
	double total_ms;
	int64 value[HA_STATEMENT_PARTIAL];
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

/* An entry that was reset or evicted counts from 0. If it has outgrown its old counters, only the mark shows that. */
static void
record_increase(const Datum *column, void *arg)
{
	Sample *sample = arg;
	const Key own = key_of(column);
	const Key *key = &own;
	Counters now = read_counters(key, column);
	HaActivityRow row = {.id = key->id};
	bool found;
	Counters *last = hash_search(counters, key, HASH_ENTER, &found);
	bool continues = found && !sample->reset && now.total_ms >= last->total_ms;

	for (size_t i = 0; i < lengthof(now.value); i++)
		continues = continues && now.value[i] >= last->value[i];
	for (size_t i = 0; i < lengthof(now.value); i++)
		row.value[i] = now.value[i] - (continues ? last->value[i] : 0);
	row.value[HA_STATEMENT_TOTAL_NS] = (int64) ((now.total_ms - (continues ? last->total_ms : 0)) * 1e6);
	row.value[HA_STATEMENT_PARTIAL] = sample->reset || sample->evicted || (found && !continues);
	now.called = !sample->first && row.value[HA_STATEMENT_CALLS] > 0;
	now.costly = row.value[HA_STATEMENT_TOTAL_NS] >= COSTLY_NS;
	*last = now;
	if (!now.called)
		return;
	row.label[HA_LABEL_DATABASE] = ha_recorder_database(key->database);
	row.label[HA_STATEMENT_DATABASE_OID] = psprintf("%u", key->database);
	row.label[HA_LABEL_USER] = ha_recorder_user(key->user, key->database);
	row.label[HA_STATEMENT_TOPLEVEL] = key->toplevel ? "t" : "f";
	ha_recorder_row(HA_ACTIVITY_STATEMENTS, &row);
	if (key->toplevel)
		ha_plans_note_calls(&(HaPlanKey){key->id, key->user, key->database}, row.value);
	sample->lacks_text |= ha_recorder_wants_text(key->id, HA_TEXT_FROM_STATEMENTS, now.costly);
}

static void
record_text(const Datum *column, void *arg)
{
	const Key own = key_of(column);
	const Key *key = &own;
	const Counters *last = hash_search(counters, key, HASH_FIND, NULL);
	const HaPlanKey plan = {key->id, key->user, key->database};
	bool for_history = last != NULL && last->called &&
		ha_recorder_wants_text(key->id, HA_TEXT_FROM_STATEMENTS, last->costly);
	bool for_plan = ha_plans_wants_text(&plan);
	char *query;

	if (!for_history && !for_plan)
		return;
	query = TextDatumGetCString(column[HA_PGSS_QUERY]);
	if (for_history)
		ha_recorder_text(key->id, HA_TEXT_FROM_STATEMENTS,
						 ha_recorder_query(query, key->database, HA_TEXT_FROM_STATEMENTS));
	if (for_plan)
		ha_plans_set_text(&plan, query);
	pfree(query);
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
	HASH_SEQ_STATUS seq;
	Counters *entry;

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
	ha_statements_each(false, record_increase, &sample);
	hash_seq_init(&seq, counters);
	while ((entry = hash_seq_search(&seq)) != NULL)
	{
		if (entry->sample != sample_number)
			(void) hash_search(counters, &entry->key, HASH_REMOVE, NULL);
	}
	sample.lacks_text |= ha_plans_choose();
	if (sample.lacks_text && are_texts_affordable())
		ha_statements_each(true, record_text, &sample);
}
