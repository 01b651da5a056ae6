/*
 * inbox_rows.c: see inbox_rows.h.
 */
#include "inspect/server/history/plans.h"
#include "inspect/server/history/variants.h"
#include "runtime/server/compat.h"

#include "inspect/server/history/inbox_rows.h"

#include "catalog/pg_database.h"
#include "commands/dbcommands.h"
#include "common/clock.h"
#include "inspect/server/history/inbox.h"
#include "inspect/server/history/sessions.h"
#include "inspect/server/history/writer.h"
#include "inspect/server/watch/choice.h"
#include "runtime/server/encoding.h"
#include "runtime/server/monitor_transaction.h"
#include "utils/acl.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#define COLLECTED_MAX 512 /* different reports of one interval */
#define RECORDED_MAX 30	  /* rows of one kind and interval */
#define FREQUENT 5		  /* So many errors in an interval get their text even when rare ones have used up the room. */

typedef struct Collected
{
	char key[HA_INBOX_KEY_SIZE];
	HaActivityKind kind;
	HaActivityRow row;
	const char *text;
	int64 other_id;
	const char *other_text;
} Collected;

static MemoryContext memory;
static HTAB *collected;
static int64 uncollected_errors;

static void
begin_interval(void)
{
	HASHCTL control = {.keysize = HA_INBOX_KEY_SIZE, .entrysize = sizeof(Collected)};

	if (memory == NULL)
		memory = AllocSetContextCreate(TopMemoryContext, "pg_haops reports", ALLOCSET_DEFAULT_SIZES);
	control.hcxt = memory;
	collected = hash_create("pg_haops reports", 32, &control, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
}

/* A name that a failed login has sent may be a password in the wrong field, so only existing ones are kept. */
static void
resolve_names(HaInboxEntry *report)
{
	if (!OidIsValid(report->database))
		report->database = get_database_oid(report->database_name, true);
	if (!OidIsValid(report->user))
		report->user = get_role_oid(report->user_name, true);
	memset(report->database_name, 0, NAMEDATALEN);
	memset(report->user_name, 0, NAMEDATALEN);
}

static const char *
keep(const char *text)
{
	return MemoryContextStrdup(memory, text);
}

static Collected
describe(const HaInboxEntry *report)
{
	Oid database = report->database;
	Collected entry = {.kind = report->kind, .row.id = report->id, .other_id = report->other_id};
	const char **label = entry.row.label;

	memcpy(entry.key, report, HA_INBOX_KEY_SIZE);
	entry.text = keep(ha_encoding_to_utf8(report->text, database));
	entry.other_text = keep(ha_encoding_to_utf8(report->other_text, database));
	label[HA_LABEL_DATABASE] = keep(ha_recorder_database(database));
	label[HA_LABEL_USER] = keep(ha_recorder_user(report->user, database));
	label[HA_ERROR_APPLICATION] = keep(ha_encoding_to_utf8(report->application, database));
	label[HA_ERROR_DATABASE_OID] = keep(psprintf("%u", database));
	label[HA_ERROR_SQLSTATE] = keep(unpack_sql_state(report->sqlerrcode));
	label[HA_ERROR_MESSAGE] = keep(ha_encoding_to_utf8(report->message, database));
	label[HA_ERROR_OTHER_ID] = report->other_id != 0 ? keep(psprintf(INT64_FORMAT, report->other_id)) : NULL;
	if (report->kind == HA_ACTIVITY_DDL)
	{
		label[HA_DDL_SCOPE] = keep(report->scope);
		label[HA_DDL_TABLE_OIDS] = keep(report->tables);
	}
	entry.row.value[HA_ERROR_FIRST_MS] = report->at_ms;
	entry.row.value[HA_ERROR_NO_QUERY_ID] = !report->has_query_id;
	return entry;
}

/* The time of a slot is that of its first report, so the last one of several is taken to be now. */
static void
collect(HaInboxEntry *report, int64 count, int64 now_ms)
{
	Collected *entry;

	resolve_names(report);
	if (ha_session_is_ours(report->application, report->user))
		return;
	if (report->sqlerrcode == ERRCODE_QUERY_CANCELED && report->has_query_id)
		ha_watch_note_canceled(report->id, report->database, count);
	report->id = ha_variants_id(report->id);
	if (report->sqlerrcode == ERRCODE_QUERY_CANCELED)
		ha_plans_note_unfinished(&(HaPlanKey){report->id, report->user, report->database}, PG_INT32_MAX);
	if (report->kind == HA_ACTIVITY_DDL)
		ha_plans_note_ddl(report->database);
	if (collected == NULL)
		begin_interval();
	entry = hash_search(collected, report, HASH_FIND, NULL);
	if (entry == NULL && hash_get_num_entries(collected) >= COLLECTED_MAX && count < FREQUENT)
	{
		uncollected_errors += report->kind == HA_ACTIVITY_ERRORS ? count : 0;
		return;
	}
	if (entry == NULL)
	{
		Collected described = describe(report);

		entry = hash_search(collected, report, HASH_ENTER, NULL);
		*entry = described;
	}
	entry->row.value[HA_ERROR_COUNT] += count;
	entry->row.value[HA_ERROR_IN_RECOVERY] += report->in_recovery ? count : 0;
	entry->row.value[HA_ERROR_LAST_MS] = count > 1 ? Max(now_ms, report->at_ms) : report->at_ms;
}

void
ha_inbox_rows_collect(int64 now_ms)
{
	static HaInboxEntry report;

	for (int slot = 0; slot < HA_INBOX_SLOTS; slot++)
	{
		int64 count = ha_inbox_take(slot, &report);

		if (count == 0)
			continue;
		ha_monitor_begin();
		collect(&report, count, now_ms);
	}
	uncollected_errors += ha_inbox_take_lost();
}

static int
most_frequent_first(const ListCell *a, const ListCell *b)
{
	int64 first = ((const Collected *) lfirst(a))->row.value[HA_ERROR_COUNT];
	int64 second = ((const Collected *) lfirst(b))->row.value[HA_ERROR_COUNT];

	return (first < second) - (first > second);
}

static void
record(Collected *entry)
{
	bool urgent = entry->kind == HA_ACTIVITY_DDL || entry->row.value[HA_ERROR_COUNT] >= FREQUENT;

	ha_recorder_row(entry->kind, &entry->row);
	if (entry->row.id != 0)
		ha_recorder_reported_text(entry->row.id, entry->text, urgent);
	if (entry->other_id != 0)
		ha_recorder_reported_text(entry->other_id, entry->other_text, urgent);
}

static void
record_gap(int64 count)
{
	int64 now_ms = ha_clock_wall_us() / 1000;
	HaActivityRow row = {
		.value = {[HA_ERROR_COUNT] = count, [HA_ERROR_FIRST_MS] = now_ms, [HA_ERROR_LAST_MS] = now_ms}};

	if (count > 0)
		ha_recorder_row(HA_ACTIVITY_ERRORS, &row);
}

void
ha_inbox_rows_record(void)
{
	int recorded[HA_ACTIVITY_KINDS] = {0};
	List *entries = NIL;
	HASH_SEQ_STATUS seq;
	Collected *entry;

	if (collected != NULL)
	{
		hash_seq_init(&seq, collected);
		while ((entry = hash_seq_search(&seq)) != NULL)
			entries = lappend(entries, entry);
	}
	collected = NULL;
	list_sort(entries, most_frequent_first);
	for (int i = 0; i < list_length(entries); i++)
	{
		entry = list_nth(entries, i);
		if (recorded[entry->kind]++ < RECORDED_MAX)
			record(entry);
		else if (entry->kind == HA_ACTIVITY_ERRORS)
			uncollected_errors += entry->row.value[HA_ERROR_COUNT];
	}
	record_gap(uncollected_errors);
	uncollected_errors = 0;
	if (memory != NULL)
		MemoryContextReset(memory);
}
