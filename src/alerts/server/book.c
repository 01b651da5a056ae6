/*
 * book.c: see book.h.
 */
#include "runtime/server/compat.h"

#include "alerts/server/book.h"

#include "alerts/server/part.h"
#include "notify/server/guc_sender.h"
#include "utils/builtins.h"
#include "utils/memutils.h"

#define RULE_ALERTS_MAX 1000 /* of one rule, with those that are kept firing */

static HTAB *book = NULL; /* NULL = forgotten */
static MemoryContext memory = NULL;

/* ---- Memory ---- */

static void
begin_book(void)
{
	HASHCTL control = {.keysize = sizeof(uint64), .entrysize = sizeof(HaAlertEntry)};

	memory = AllocSetContextCreate(TopMemoryContext, "pg_haops alerts", ALLOCSET_DEFAULT_SIZES);
	control.hcxt = memory;
	book = hash_create("pg_haops alerts", 64, &control, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
}

void
ha_book_forget(void)
{
	if (memory != NULL)
		MemoryContextDelete(memory);
	book = NULL;
	memory = NULL;
}

static HaAlertEntry *
enter(uint64 fingerprint, bool *found)
{
	HaAlertEntry *entry = hash_search(book, &fingerprint, HASH_ENTER, found);

	if (!*found)
	{
		MemoryContext own = AllocSetContextCreate(memory, "pg_haops alert", ALLOCSET_SMALL_SIZES);

		memset(entry, 0, sizeof(*entry));
		entry->fingerprint = fingerprint;
		entry->memory = own;
	}
	return entry;
}

void
ha_book_leave(HaAlertEntry *entry)
{
	uint64 fingerprint = entry->fingerprint;

	MemoryContextDelete(entry->memory);
	(void) hash_search(book, &fingerprint, HASH_REMOVE, NULL);
}

static char *
keep(HaAlertEntry *entry, const char *text)
{
	return text != NULL ? MemoryContextStrdup(entry->memory, text) : NULL;
}

static void
keep_labels(HaAlertEntry *entry, const HaLabelText *label, uint32 count)
{
	HaFinding *own = &entry->finding;

	for (uint32 i = 0; i < Max(count, own->label_count); i++)
	{
		entry->changed |= ha_book_replace(entry, (char **) &own->label[i].name, i < count ? label[i].name : NULL);
		entry->changed |= ha_book_replace(entry, (char **) &own->label[i].value, i < count ? label[i].value : NULL);
	}
	own->label_count = count;
}

bool
ha_book_replace(HaAlertEntry *entry, char **text, const char *with)
{
	if (*text == with || (*text != NULL && with != NULL && strcmp(*text, with) == 0))
		return false;
	if (*text != NULL)
		pfree(*text);
	*text = keep(entry, with);
	return true;
}

void
ha_book_begin_walk(HASH_SEQ_STATUS *seq)
{
	hash_seq_init(seq, book);
}

bool
ha_book_has_alerts(void)
{
	return book == NULL || hash_get_num_entries(book) > 0;
}

void
ha_book_move(int64 from_us, int64 by_us)
{
	HASH_SEQ_STATUS seq;
	HaAlertEntry *entry;

	if (book == NULL)
		return;
	hash_seq_init(&seq, book);
	while ((entry = hash_seq_search(&seq)) != NULL)
	{
		ha_alert_move(&entry->alert, from_us, by_us);
		entry->fired_us += entry->fired_us >= from_us ? by_us : 0;
		entry->eased_us = 0;
		entry->changed = true;
	}
}

/* ---- Reading the table ---- */

static const char present_query[] =
	"SELECT e.alert_id, e.fingerprint, e.rule, e.severity, e.state,"
	" (extract(epoch FROM e.since) * 1000000)::bigint, (extract(epoch FROM e.starts_at) * 1000000)::bigint,"
	" (extract(epoch FROM e.fired_at) * 1000000)::bigint, (extract(epoch FROM e.notified_at) * 1000000)::bigint,"
	" (extract(epoch FROM e.unknown_since) * 1000000)::bigint, e.transition::bigint, e.value, e.summary, e.description,"
	" e.suppressed_by, e.definition,"
	" ARRAY(SELECT l.key FROM jsonb_each_text(e.labels) l ORDER BY l.key),"
	" ARRAY(SELECT coalesce(l.value, '') FROM jsonb_each_text(e.labels) l ORDER BY l.key),"
	" coalesce((SELECT d.severity FROM haops.alert_notification d WHERE d.alert_id = e.alert_id"
	" ORDER BY d.transition DESC LIMIT 1), e.severity)"
	" FROM haops_internal.alert e WHERE e.ended_at IS NULL LIMIT 20000";

static int64
number_of(HeapTuple tuple, TupleDesc form, int column)
{
	bool null;
	Datum value = SPI_getbinval(tuple, form, column, &null);

	return null ? 0 : DatumGetInt64(value);
}

static HaAlertState
state_of(const char *name)
{
	HaAlertState state = HA_ALERT_RESOLVING;

	while (state > HA_ALERT_OK && strcmp(ha_alert_state_name(state, false), name) != 0)
		state--;
	return state;
}

static void
read_entry(HeapTuple tuple, TupleDesc form)
{
	uint64 fingerprint = strtou64(SPI_getvalue(tuple, form, 2), NULL, 16);
	HaLabelText label[HA_LABELS_MAX];
	uint32 count = ha_words_labels(tuple, form, 17, 18, label, HA_LABELS_MAX);
	HaAlertEntry *entry;
	bool found;

	entry = enter(fingerprint, &found);
	if (found)
		return;
	strlcpy(entry->id, SPI_getvalue(tuple, form, 1), sizeof(entry->id));
	entry->rule = keep(entry, SPI_getvalue(tuple, form, 3));
	entry->severity = ha_rule_severity_of(SPI_getvalue(tuple, form, 4));
	entry->told_severity = ha_rule_severity_of(SPI_getvalue(tuple, form, 19));
	entry->seen = HA_SEEN_UNKNOWN;
	entry->reread = true;
	entry->alert.state = state_of(SPI_getvalue(tuple, form, 5));
	entry->alert.since_us = number_of(tuple, form, 6);
	entry->alert.starts_us = number_of(tuple, form, 7);
	entry->fired_us = number_of(tuple, form, 8);
	entry->alert.notified_us = number_of(tuple, form, 9);
	entry->alert.unknown_since_us = number_of(tuple, form, 10);
	entry->alert.transition = (uint32) number_of(tuple, form, 11);
	entry->finding.value = keep(entry, SPI_getvalue(tuple, form, 12));
	entry->summary = keep(entry, SPI_getvalue(tuple, form, 13));
	entry->description = keep(entry, SPI_getvalue(tuple, form, 14));
	entry->suppressed = keep(entry, SPI_getvalue(tuple, form, 15));
	entry->definition = keep(entry, SPI_getvalue(tuple, form, 16));
	keep_labels(entry, label, count);
}

static void
read_book(void)
{
	begin_book();
	SPI_connect();
	if (SPI_execute(present_query, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "the alerts can't be read");
	for (uint64 i = 0; i < SPI_processed; i++)
		read_entry(SPI_tuptable->vals[i], SPI_tuptable->tupdesc);
	SPI_finish();
}

/* ---- What the rules found ---- */

/* May the rule add an alert? It takes no other rule's place, but that of an own one of which nothing is known. */
static bool
has_room(const HaRule *rule)
{
	HASH_SEQ_STATUS seq;
	HaAlertEntry *entry;
	HaAlertEntry *unknown = NULL;
	int own = 0;

	hash_seq_init(&seq, book);
	while ((entry = hash_seq_search(&seq)) != NULL)
	{
		if (entry->displaced || strcmp(entry->rule, rule->name) != 0)
			continue;
		own++;
		if (entry->alert.unknown_since_us != 0 && entry->seen == HA_SEEN_UNKNOWN)
			unknown = entry;
	}
	if (own < RULE_ALERTS_MAX && hash_get_num_entries(book) < HA_BOOK_ALERTS_MAX)
		return true;
	if (unknown != NULL)
		unknown->displaced = true;
	return unknown != NULL;
}

/* A row between the two thresholds keeps an alert that has fired, and begins none. */
static HaSeen
seen_of(const HaFinding *finding, const HaAlertEntry *entry)
{
	if (finding->level == HA_LEVEL_UNKNOWN)
		return HA_SEEN_UNKNOWN;
	return finding->level >= HA_LEVEL_PASSES ||
			(finding->level == HA_LEVEL_LINGERS && entry != NULL && entry->alert.state >= HA_ALERT_FIRING) ?
		HA_SEEN_TRUE :
		HA_SEEN_FALSE;
}

static void
take_finding(HaAlertEntry *entry, const HaResult *result, HaFinding finding, const char *leader)
{
	const HaRule *rule = result->rule;
	HaLanguage language = (HaLanguage) ha_guc_language;

	if (result->node != NULL)
		finding.label[finding.label_count++] = (HaLabelText){"node", result->node};
	keep_labels(entry, finding.label, finding.label_count);
	entry->finding.level = finding.level;
	entry->finding.since_us = finding.since_us;
	entry->changed |= ha_book_replace(entry, &entry->finding.value, finding.value);
	entry->changed |= ha_book_replace(entry, &entry->definition, rule->definition);
	entry->changed |= ha_book_replace(entry, &entry->summary,
									  ha_finding_words(rule, &finding, leader, rule->summary[language], language,
													   HA_FINDING_SIZE(summary)));
	entry->changed |= ha_book_replace(entry, &entry->description,
									  ha_finding_words(rule, &finding, leader, rule->description[language], language,
													   HA_FINDING_SIZE(description)));
}

static void
note_finding(const HaResult *result, const HaFinding *finding, const HaStatus *status)
{
	static const uint8 no_cluster[16] = {0}; /* an alert stays the same when its server begins a cluster */
	HaLabelText identity = {psprintf(UINT64_FORMAT, finding->key), result->node != NULL ? result->node : ""};
	uint64 fingerprint = ha_alert_fingerprint(no_cluster, result->rule->name, &identity, 1);
	HaAlertEntry *entry = hash_search(book, &fingerprint, HASH_FIND, NULL);
	HaSeen seen = seen_of(finding, entry);
	bool found;

	if (entry == NULL && (seen != HA_SEEN_TRUE || !has_room(result->rule)))
		return;
	entry = enter(fingerprint, &found);
	(void) ha_book_replace(entry, &entry->rule, result->rule->name);
	(void) ha_book_replace(entry, &entry->value_now, seen == HA_SEEN_FALSE ? finding->value : NULL);
	entry->seen = seen;
	entry->evaluated = true;
	entry->displaced = false;
	if (seen == HA_SEEN_TRUE)
		take_finding(entry, result, *finding, ha_alert_node(status));
	entry->of_member |= ha_alert_member(status, ha_book_label(entry, "node")) != NULL;
}

const char *
ha_book_label(const HaAlertEntry *entry, const char *name)
{
	for (uint32 i = 0; i < entry->finding.label_count; i++)
	{
		if (strcmp(entry->finding.label[i].name, name) == 0)
			return entry->finding.label[i].value;
	}
	return "";
}

/* The result that covers the alert; NULL when it was not evaluated in this round. */
static const HaResult *
result_for(List *results, const HaAlertEntry *entry)
{
	ListCell *cell;

	foreach (cell, results)
	{
		const HaResult *result = lfirst(cell);

		if (strcmp(result->rule->name, entry->rule) == 0 &&
			(result->node == NULL || strcmp(result->node, ha_book_label(entry, "node")) == 0))
			return result;
	}
	return NULL;
}

void
ha_book_note(List *results, const HaStatus *status)
{
	HASH_SEQ_STATUS seq;
	HaAlertEntry *entry;
	ListCell *cell;

	if (book == NULL)
		read_book();
	hash_seq_init(&seq, book);
	while ((entry = hash_seq_search(&seq)) != NULL)
	{
		const HaResult *result = result_for(results, entry);

		entry->evaluated = result != NULL;
		if (result == NULL)
			continue;
		entry->seen = result->outcome.known && !result->outcome.partial ? HA_SEEN_FALSE : HA_SEEN_UNKNOWN;
		(void) ha_book_replace(entry, &entry->value_now, NULL);
	}
	foreach (cell, results)
	{
		const HaResult *result = lfirst(cell);

		for (uint32 i = 0; i < result->outcome.count; i++)
			note_finding(result, &result->outcome.finding[i], status);
	}
}
