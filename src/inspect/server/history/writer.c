/*
 * writer.c: see writer.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/writer.h"

#include "activity/query.h"
#include "activity/segment.h"
#include "activity/server/replicate.h"
#include "commands/dbcommands.h"
#include "inspect/server/monitor/guc_samples.h"
#include "runtime/server/encoding.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"

#define TEXT_SHARE 64 /* a day's texts take this part of the history */
#define TEXT_OVERHEAD_BYTES 16
#define CATCH_UP_MS (10 * HA_MINUTE_MS)

typedef struct KnownText
{
	int64 id;
	HaTextSource source;
} KnownText;

static HaActivityTable *pending[HA_ACTIVITY_KINDS];

static HTAB *known_texts;
static int64 text_bytes;
static int64 reported_bytes; /* the part of them that errors and DDL have taken */

static StringInfoData unlogged; /* blocks that are not in WAL yet */
static bool urgent;

char *
ha_recorder_database(Oid database)
{
	const char *name = OidIsValid(database) ? get_database_name(database) : "";

	return name != NULL ? ha_encoding_name_to_utf8(name, database) : psprintf("%u", database);
}

char *
ha_recorder_user(Oid user, Oid database)
{
	const char *name = OidIsValid(user) ? GetUserNameFromId(user, true) : "";

	return name != NULL ? ha_encoding_name_to_utf8(name, database) : psprintf("%u", user);
}

char *
ha_recorder_query(const char *query, Oid database, HaRedaction known)
{
	char redacted[HA_RECORDER_TEXT_BYTES + 1];

	ha_redact(query, known, redacted, sizeof(redacted));
	return ha_encoding_to_utf8(redacted, database);
}

char *
ha_recorder_session_query(const PgBackendStatus *status)
{
	HaRedaction known = ha_redact_known_by_query_id(status->st_activity_raw, (uint64) status->st_query_id);

	/* A failure would have aborted the transaction. */
	if (status->st_state == STATE_IDLEINTRANSACTION)
		known = HA_REDACT_ANALYZED;
	return ha_recorder_query(status->st_activity_raw, status->st_databaseid, known);
}

void
ha_recorder_row(HaActivityKind kind, HaActivityRow *row)
{
	if (pending[kind] == NULL)
		pending[kind] = ha_activity_table_new(kind);
	if (kind != HA_ACTIVITY_TEXTS)
		row->label[HA_LABEL_MEMBER] = ha_activity_own_name();
	if (pending[kind] == NULL || !ha_activity_table_add(pending[kind], row))
		ereport(ERROR, errcode(ERRCODE_OUT_OF_MEMORY), errmsg("out of memory"));
}

void
ha_recorder_begin_day(int64 now_ms)
{
	static int64 day = 0;
	HASHCTL control = {.keysize = sizeof(int64), .entrysize = sizeof(KnownText)};
	HTAB *old = known_texts;

	if (day == (now_ms - 1) / HA_DAY_MS && known_texts != NULL)
		return;
	known_texts = hash_create("pg_haops recorded texts", 256, &control, HASH_ELEM | HASH_BLOBS);
	hash_destroy(old);
	day = (now_ms - 1) / HA_DAY_MS;
	text_bytes = reported_bytes = 0;
}

bool
ha_recorder_wants_text(int64 id, HaTextSource source, bool costly)
{
	const KnownText *known = hash_search(known_texts, &id, HASH_FIND, NULL);

	return (known == NULL || known->source < source) &&
		text_bytes < (int64) ha_guc_history_size_mb * 1024 * 1024 / TEXT_SHARE * (costly ? 2 : 1);
}

void
ha_recorder_text(int64 id, HaTextSource source, const char *query, int64 variants)
{
	ha_recorder_row(HA_ACTIVITY_TEXTS, &(HaActivityRow){.id = id, .label = {query}, .value = {source, variants}});
	((KnownText *) hash_search(known_texts, &id, HASH_ENTER, NULL))->source = source;
	text_bytes += (int64) strlen(query) + TEXT_OVERHEAD_BYTES;
}

void
ha_recorder_reported_text(int64 id, const char *query, bool is_urgent)
{
	int64 room = (int64) ha_guc_history_size_mb * 1024 * 1024 / TEXT_SHARE / (is_urgent ? 2 : 4);

	if (reported_bytes >= room || !ha_recorder_wants_text(id, HA_TEXT_FROM_SESSION, true))
		return;
	ha_recorder_text(id, HA_TEXT_FROM_SESSION, query, 0);
	reported_bytes += (int64) strlen(query) + TEXT_OVERHEAD_BYTES;
}

static void
store(HaActivityKind kind, int64 from_ms, int64 to_ms)
{
	HaActivityBlock block = {.from_ms = from_ms, .to_ms = to_ms};
	HaActivityTable *table = pending[kind];
	void *data;

	urgent = urgent || (table != NULL && kind != HA_ACTIVITY_LOAD && kind != HA_ACTIVITY_MACHINE);
	if (table == NULL && ha_activity_layout[kind].continuous)
		table = ha_activity_table_new(kind);
	data = table != NULL && from_ms < to_ms ? ha_activity_block_encode(table, &block) : NULL;
	ha_activity_table_free(table);
	pending[kind] = NULL;
	if (data == NULL)
		return;
	ha_activity_check_write(ha_activity_append(HA_ACTIVITY_DIRECTORY, ha_activity_own_name(), &block));
	if (unlogged.data != NULL)
		appendBinaryStringInfo(&unlogged, data, (int) block.size);
	free(data);
}

void
ha_recorder_flush(HaActivityKind kind, int64 from_ms, int64 to_ms)
{
	/* Receivers know a new block by its later end, and statements are stored before sessions. */
	if (kind == HA_ACTIVITY_SESSIONS || kind == HA_ACTIVITY_STATEMENTS)
		store(HA_ACTIVITY_TEXTS, to_ms - 2, to_ms - (kind == HA_ACTIVITY_STATEMENTS));
	store(kind, from_ms, to_ms);
}

void
ha_recorder_replicate(int64 now_ms)
{
	static int64 logged_minute = 0;

	if (!ha_activity_may_log())
	{
		if (unlogged.data != NULL)
			pfree(unlogged.data);
		unlogged.data = NULL;
		return;
	}
	/* After a start or a promotion the standbys may lack the last blocks, and the texts that later ones rely on. */
	if (unlogged.data == NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);

		initStringInfo(&unlogged);
		MemoryContextSwitchTo(caller);
		for (HaActivityKind kind = 0; kind < HA_ACTIVITY_KINDS; kind++)
			ha_activity_export(ha_activity_own_name(), kind,
							   now_ms - (kind == HA_ACTIVITY_TEXTS ? now_ms % HA_DAY_MS : CATCH_UP_MS), &unlogged);
		logged_minute = now_ms / HA_MINUTE_MS;
	}
	if (!urgent && logged_minute == now_ms / HA_MINUTE_MS)
		return;
	ha_activity_log(ha_activity_own_name(), unlogged.data, unlogged.len);
	resetStringInfo(&unlogged);
	logged_minute = now_ms / HA_MINUTE_MS;
	urgent = false;
}
