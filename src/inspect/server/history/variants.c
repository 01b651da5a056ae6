/*
 * variants.c: see variants.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/variants.h"
#include "inspect/server/history/writer.h"
#include "common/clock.h"

#include "access/xact.h"
#include "activity/pure/variant.h"
#include "activity/query.h"
#include "common/hashfn.h"
#include "inspect/server/history/writer.h"
#include "utils/hsearch.h"

#define CHOICES_MAX 100000 /* Beyond this number all are forgotten, and learned again. */

typedef struct Choice
{
	int64 key; /* This is a query id, or the hash of a text or of a statement's variants. */
	int64 id;
} Choice;

static HTAB *choices;

static Choice *
find(int64 key)
{
	return choices != NULL ? hash_search(choices, &key, HASH_FIND, NULL) : NULL;
}

/* The first choice stays. */
static int64
choose(int64 key, int64 id)
{
	bool found;
	Choice *choice = hash_search(choices, &key, HASH_ENTER, &found);

	choice->id = found ? choice->id : id;
	return choice->id;
}

/* The texts are read at most once for a sample. */
static void
recall_choices(void)
{
	static int64 read_ms = 0;
	int64 now_ms = ha_unix_ms(GetCurrentTransactionStartTimestamp());
	const HaActivityQuery period = {.directory = HA_ACTIVITY_DIRECTORY, .from_ms = now_ms - HA_DAY_MS, .to_ms = now_ms};
	HaActivityTable *texts = now_ms != read_ms ? ha_activity_texts(&period, HA_FAULT_IGNORED) : NULL;

	read_ms = now_ms;
	for (uint32 i = 0; texts != NULL && i < ha_activity_table_count(texts); i++)
	{
		const HaActivityEntry *text = ha_activity_table_entry(texts, i);

		if (text->value[HA_TEXT_VARIANTS] != 0)
			(void) choose(text->value[HA_TEXT_VARIANTS], text->id);
	}
	ha_activity_table_free(texts);
}

int64
ha_variants_id(int64 query_id)
{
	return find(query_id) != NULL ? find(query_id)->id : query_id;
}

int64
ha_variants_learn(int64 query_id, Oid database, const char *text)
{
	HASHCTL control = {.keysize = sizeof(int64), .entrysize = sizeof(Choice)};
	int64 hash = ha_variant_hash(text, database);

	if (hash == 0)
		return 0;
	if (choices != NULL && hash_get_num_entries(choices) >= CHOICES_MAX)
	{
		hash_destroy(choices);
		choices = NULL;
	}
	if (choices == NULL)
		choices = hash_create("pg_haops variants of statements", 64, &control, HASH_ELEM | HASH_BLOBS);

	/* The same text with another id reads other tables, such as those of another tenant's schema. */
	if (choose((int64) hash_bytes_extended((const unsigned char *) text, (int) strlen(text), database), query_id) !=
		query_id)
		return 0;
	if (find(hash) == NULL)
		recall_choices();
	(void) choose(query_id, choose(hash, query_id));
	return hash;
}

/* ---- Statements by their texts ---- */

#define SHAPES_MAX 20000

typedef struct Shape
{
	uint64 hash;
	int64 id; /* This is 0 if several statements have the shape. */
	int64 day;
} Shape;

static HTAB *shapes;

static uint64
shape_of(const char *text, Oid database)
{
	char redacted[HA_RECORDER_TEXT_BYTES + 1];

	(void) ha_redact(text, HA_REDACT_ANALYZED, redacted, sizeof(redacted));
	return ha_variant_shape(redacted, database);
}

/* Texts are learned anew each day, so a table that was created again makes its statements ambiguous only until then. */
void
ha_variants_learn_text(int64 query_id, Oid database, const char *text)
{
	HASHCTL control = {.keysize = sizeof(uint64), .entrysize = sizeof(Shape)};
	Shape learned = {shape_of(text, database), ha_variants_id(query_id), ha_clock_wall_us() / 1000 / HA_DAY_MS};
	Shape *shape;
	bool found;

	if (shapes != NULL && hash_get_num_entries(shapes) >= SHAPES_MAX)
	{
		hash_destroy(shapes);
		shapes = NULL;
	}
	if (shapes == NULL)
		shapes = hash_create("pg_haops shapes of statements", 256, &control, HASH_ELEM | HASH_BLOBS);
	shape = hash_search(shapes, &learned.hash, HASH_ENTER, &found);
	if (found && shape->day == learned.day && shape->id != learned.id)
		learned.id = 0;
	*shape = learned;
}

int64
ha_variants_id_of_session(const PgBackendStatus *session)
{
	const Shape *shape;
	uint64 hash;

	if (session->st_query_id != 0 || shapes == NULL)
		return ha_variants_id((int64) session->st_query_id);
	hash = shape_of(session->st_activity_raw, session->st_databaseid);
	shape = hash_search(shapes, &hash, HASH_FIND, NULL);
	if (shape == NULL)
		return 0;
	return shape->id;
}
