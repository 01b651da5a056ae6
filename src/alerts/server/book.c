/*
 * book.c: see book.h.
 */
#include "runtime/server/compat.h"

#include <inttypes.h>

#include "alerts/server/book.h"
#include "status/pure/repair_kind.h"
#include "notify/pure/rule_traits.h"

#include "alerts/server/part.h"
#include "catalog/pg_type_d.h"
#include "common/hashfn.h"
#include "notify/server/guc_sender.h"
#include "notify/server/shmem.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/shmem.h"
#include "utils/builtins.h"
#include "utils/json.h"
#include "utils/memutils.h"

#define RULE_ALERTS_MAX 1000 /* of one rule, with those that are kept firing */
#define STATEMENT_MARKER "queryid="

int64 (*ha_book_repaired_callback)(const char *alert_id);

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
		elog(ERROR, "could not read the stored alerts");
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

/* An operator may write a rule's labels, and a member of haops_alerts its query. Neither may choose a repair. */
static const char *
repair_of(const HaAlertEntry *entry, const HaRule *rule)
{
	for (int i = 0; i < rule->label_count; i++)
	{
		if (strcmp(rule->label[i].name, HA_REPAIR_LABEL) == 0)
			return "";
	}
	if (!rule->has_default_query)
		return "";
	return ha_book_label(entry, HA_REPAIR_LABEL);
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
	entry->changed |= ha_book_replace(entry, &entry->repair, repair_of(entry, rule));
	entry->changed |= ha_book_replace(entry, &entry->definition, rule->definition);
	entry->changed |= ha_book_replace(entry, &entry->summary,
									  ha_finding_words(rule, &finding, leader, rule->summary[language], language,
													   HA_FINDING_SIZE(summary)));
	entry->changed |= ha_book_replace(entry, &entry->summary_en,
									  ha_finding_words(rule, &finding, leader, rule->summary[HA_LANGUAGE_EN],
													   HA_LANGUAGE_EN, HA_FINDING_SIZE(summary)));
	entry->changed |= ha_book_replace(entry, &entry->summary_zh,
									  ha_finding_words(rule, &finding, leader, rule->summary[HA_LANGUAGE_ZH],
													   HA_LANGUAGE_ZH, HA_FINDING_SIZE(summary)));
	entry->changed |= ha_book_replace(entry, &entry->description,
									  ha_finding_words(rule, &finding, leader, rule->description[language], language,
													   HA_FINDING_SIZE(description)));
	entry->changed |= ha_book_replace(entry, &entry->description_zh,
									  ha_finding_words(rule, &finding, leader, rule->description[HA_LANGUAGE_ZH],
													   HA_LANGUAGE_ZH, HA_FINDING_SIZE(description)));
}

static void
note_finding(const HaResult *result, const HaFinding *finding, const HaStatus *status)
{
	static const uint8 no_cluster[16] = {0}; /* an alert stays the same when its server begins a cluster */
	const char *place = result->node != NULL ? result->node : result->database;
	HaLabelText identity = {psprintf(UINT64_FORMAT, finding->key), place != NULL ? place : ""};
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

const char *
ha_book_database(const HaAlertEntry *entry, const HaRule *rule)
{
	const char *label = rule->databases.count > 0 ? ha_book_label(entry, "database") : "";

	return label[0] != '\0' && strcmp(label, ha_guc_database) != 0 ? label : NULL;
}

static bool
has_same_database(const HaResult *result, const HaAlertEntry *entry)
{
	const char *database = ha_book_database(entry, result->rule);

	return database == NULL || result->database == NULL ? database == result->database :
														  strcmp(database, result->database) == 0;
}

/* The result that covers the alert; NULL when it was not evaluated in this round. */
static const HaResult *
result_for(List *results, const HaAlertEntry *entry)
{
	ListCell *cell;

	foreach (cell, results)
	{
		const HaResult *result = lfirst(cell);

		if (strcmp(result->rule->name, entry->rule) == 0 && has_same_database(result, entry) &&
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

/* ---- Storing a round ---- */

/*
 * Writes the alerts and notifications of a round.
 *
 * A round is stored by one call of haops_internal.alert_store(), as JSON.
 */

static const char *const reasons[][HA_LANGUAGE_COUNT] = {
	[HA_END_RULE_GONE] = {"its rule was dropped or disabled", "规则已删除或停用"},
	[HA_END_RULE_CHANGED] = {"its rule was changed", "规则已修改"},
	[HA_END_NODE_GONE] = {"the node left the cluster, or the rule no longer applies to the node",
						  "节点已离开集群，或规则不再适用于该节点"},
	[HA_END_DATABASE_GONE] = {"its database was dropped or renamed, or is no longer watched",
							  "数据库已删除、改名或不再受监控"},
	[HA_END_LEADER_GONE] = {"the leader has changed", "主库已更换"},
	[HA_END_STANDBY_GONE] = {"the standby is no longer connected to the leader", "该备库已不再连接主库"},
	[HA_END_CHANNEL_GONE] = {"the channel's file no longer exists", "该通道的配置文件已不存在"},
	[HA_END_SLOT_GONE] = {"the leader has changed; check whether the new leader has this slot",
						  "主库已更换，请确认新主库上是否有该复制槽"},
	[HA_END_GAP_STAYS] = {"check that the missing WAL was recovered, or that a backup was taken after the gap",
						  "请确认缺失的 WAL 已补回，或缺口之后已有备份"},
	[HA_END_PATH_GONE] = {"the tablespaces on the disk have changed", "该磁盘上的表空间已变更"},
	[HA_END_BACKUP_GONE] = {"the backup is no longer in the repository", "该备份已不在备份库中"},
	[HA_END_COUNT_RESET] = {"the counter was reset; the alert fires again if a damaged page is read",
							"计数已重置；若页面仍然损坏，再次读到时会重新告警"},
	[HA_END_USUAL_NOW] = {"it has lasted so long that it may now count as usual", "该情况已持续很久，可能已被视为常态"},
	[HA_END_DISPLACED] = {"the rule has too many alerts, and more severe alerts replaced this alert",
						  "该规则的告警过多，此告警已被更严重的告警取代"},
};

/* ---- JSON ---- */

void
ha_book_json(StringInfo json, const char *key, const char *value)
{
	if (json->len > 0 && json->data[json->len - 1] != '{' && json->data[json->len - 1] != '[')
		appendStringInfoChar(json, ',');
	if (key != NULL)
	{
		escape_json(json, key);
		appendStringInfoChar(json, ':');
	}
	if (value != NULL)
		escape_json(json, value);
	else
		appendStringInfoString(json, "null");
}

static void
add_number(StringInfo json, const char *key, int64 value)
{
	appendStringInfoChar(json, ',');
	escape_json(json, key);
	appendStringInfo(json, ":" INT64_FORMAT, value);
}

/* With a rule only those that identify the alert: receivers tell alerts apart by their labels. */
static void
add_labels(StringInfo json, const HaFinding *finding, const HaRule *rule)
{
	appendStringInfoString(json, ",\"labels\":{");
	for (uint32 i = 0; i < finding->label_count; i++)
	{
		if (rule == NULL || ha_finding_identifies(rule, finding->label[i].name))
			ha_book_json(json, finding->label[i].name, finding->label[i].value);
	}
	appendStringInfoChar(json, '}');
}

static void
begin_object(StringInfo json)
{
	if (json->len > 0)
		appendStringInfoChar(json, ',');
	appendStringInfoChar(json, '{');
}

/* ---- The page ---- */

void
ha_book_page_begin(HaBookPage *page, const char *node, int64 now_us)
{
	*page = (HaBookPage){node, now_us, ha_silences_now(), palloc0(sizeof(HaChannelViews))};
	if (!ha_box_read(&ha_notify_shmem->channels_box, ha_notify_shmem->channels, page->channels, sizeof(HaChannelViews)))
		page->channels->count = 0;
	initStringInfo(&page->alerts);
	initStringInfo(&page->notifications);
	initStringInfo(&page->dropped);
}

void
ha_book_page_alert(HaBookPage *page, const HaAlertEntry *entry, int64 ended_us, HaEndReason reason)
{
	StringInfo json = &page->alerts;
	char fingerprint[17];

	snprintf(fingerprint, sizeof(fingerprint), "%016" PRIx64, entry->fingerprint);
	begin_object(json);
	ha_book_json(json, "alert_id", entry->id);
	ha_book_json(json, "fingerprint", fingerprint);
	ha_book_json(json, "rule", entry->rule);
	ha_book_json(json, "severity", ha_rule_severity_name(entry->severity));
	ha_book_json(json, "state", ha_alert_state_name(entry->alert.state, false));
	ha_book_json(json, "value", entry->finding.value);
	ha_book_json(json, "summary", entry->summary);
	ha_book_json(json, "summary_en", entry->summary_en);
	ha_book_json(json, "summary_zh", entry->summary_zh);
	ha_book_json(json, "description", entry->description);
	ha_book_json(json, "description_zh", entry->description_zh);
	ha_book_json(json, "repair", entry->repair);
	ha_book_json(json, "suppressed_by", entry->suppressed);
	ha_book_json(json, "definition", entry->definition);
	ha_book_json(json, "reason", reasons[reason][HA_LANGUAGE_EN]);
	add_number(json, "since_us", entry->alert.since_us);
	add_number(json, "starts_us", entry->alert.starts_us);
	add_number(json, "fired_us", entry->fired_us);
	add_number(json, "ended_us", ended_us);
	add_number(json, "notified_us", entry->alert.notified_us);
	add_number(json, "unknown_since_us", entry->alert.unknown_since_us);
	add_number(json, "transition", entry->alert.transition);
	add_labels(json, &entry->finding, NULL);
	appendStringInfoChar(json, '}');
}

void
ha_book_page_dropped(HaBookPage *page, const HaAlertEntry *entry)
{
	if (entry->id[0] == '\0')
		return;
	if (page->dropped.len > 0)
		appendStringInfoChar(&page->dropped, ',');
	escape_json(&page->dropped, entry->id);
}

/* ---- Notifications ---- */

static bool
names_a_channel(const HaBookPage *page, const HaRule *rule)
{
	for (uint32 i = 0; i < page->channels->count; i++)
		for (int j = 0; j < rule->channels.count; j++)
			if (strcmp(page->channels->channel[i].name, rule->channels.word[j]) == 0)
				return true;
	return false;
}

/* A repair that has not helped starts the time anew. */
static bool
is_due_on(const HaChannelView *channel, const HaBookPage *page, const HaAlertEntry *entry)
{
	return channel->escalate_after_s == 0 ||
		page->now_us - Max(entry->fired_us, ha_book_repaired_callback(entry->id)) >=
		channel->escalate_after_s * USECS_PER_SEC;
}

static bool
is_due_on_named(const char *name, const HaBookPage *page, const HaAlertEntry *entry)
{
	for (uint32 i = 0; i < page->channels->count; i++)
	{
		if (strcmp(page->channels->channel[i].name, name) == 0)
			return is_due_on(&page->channels->channel[i], page, entry);
	}
	return true;
}

/* Those that the rule names; all that take the severity if it names none, or only such as are gone. */
static void
add_channels(StringInfo json, const HaBookPage *page, const HaAlertEntry *entry, const HaRule *rule)
{
	bool all = rule->all_channels || (rule->channels.count > 0 && !names_a_channel(page, rule));

	for (uint32 i = 0; all && i < page->channels->count; i++)
	{
		const HaChannelView *channel = &page->channels->channel[i];

		if (entry->severity >= channel->severity && is_due_on(channel, page, entry))
			ha_book_json(json, NULL, channel->name);
	}
	for (int i = 0; i < rule->channels.count; i++)
	{
		if (is_due_on_named(rule->channels.word[i], page, entry))
			ha_book_json(json, NULL, rule->channels.word[i]);
	}
}

uint32
ha_book_page_audience(const HaBookPage *page, const HaAlertEntry *entry, const HaRule *rule)
{
	StringInfoData names;
	uint32 hash;

	initStringInfo(&names);
	add_channels(&names, page, entry, rule);
	hash = hash_bytes((const unsigned char *) names.data, names.len);
	pfree(names.data);
	return hash != 0 ? hash : 1;
}

static StringInfo
begin_notification(HaBookPage *page, const HaAlertEntry *entry, const char *kind)
{
	StringInfo json = &page->notifications;

	page->count++;
	begin_object(json);
	ha_book_json(json, "alert_id", entry->id);
	add_number(json, "transition", entry->alert.transition);
	ha_book_json(json, "kind", kind);
	ha_book_json(json, "severity", ha_rule_severity_name(entry->severity));
	return json;
}

/* The link to the statement's view needs labels that do not identify the alert, and so are not sent. */
static void
add_statement(StringInfo json, const HaAlertEntry *entry)
{
	const char *id = ha_book_label(entry, "queryid");
	const char *statement = ha_book_label(entry, "statement");
	const char *database = ha_book_label(entry, "database");
	const char *digits;

	if (id[0] == '\0' && strncmp(statement, STATEMENT_MARKER, strlen(STATEMENT_MARKER)) == 0)
		id = statement + strlen(STATEMENT_MARKER);
	digits = id + (id[0] == '-');
	if (digits[0] == '\0' || digits[strspn(digits, "0123456789")] != '\0')
		return;
	ha_book_json(json, "queryid", id);
	if (strcmp(database, "-") != 0)
		ha_book_json(json, "database", database);
}

/* A channel may have its own language. */
static void
add_words(StringInfo json, const HaBookPage *page, const HaAlertEntry *entry, const HaRule *rule, HaLanguage language)
{
	static const char *const stale[] = {"state unknown; last seen: ", "当前状态未知；上次结果："};
	const HaFinding *finding = &entry->finding;
	const char *before = entry->seen != HA_SEEN_UNKNOWN ?
		"" :
		stale[GetDatabaseEncoding() == PG_UTF8 ? language : HA_LANGUAGE_EN];

	ha_book_json(json, "summary",
				 psprintf("%s%s", before,
						  ha_finding_words(rule, finding, page->node, rule->summary[language], language,
										   HA_FINDING_SIZE(summary) - strlen(before))));
	if (before[0] != '\0') /* for its end */
		ha_book_json(json, "last_seen",
					 ha_finding_words(rule, finding, page->node, rule->summary[language], language,
									  HA_FINDING_SIZE(summary)));
	ha_book_json(json, "description",
				 ha_finding_words(rule, finding, page->node, rule->description[language], language,
								  HA_FINDING_SIZE(description)));
	ha_book_json(json, "value", ha_finding_amount(rule, finding->value, language));
}

void
ha_book_page_notification(HaBookPage *page, const HaAlertEntry *entry, const HaRule *rule, HaNotificationKind kind,
						  bool catches_up)
{
	static const char *const kinds[] = {
		[HA_NOTIFICATION_FIRING] = "firing",
		[HA_NOTIFICATION_REPEAT] = "repeat",
		[HA_NOTIFICATION_EASED] = "eased",
	};
	StringInfo json = begin_notification(page, entry, catches_up ? "untold" : kinds[kind]);

	appendStringInfoString(json, ",\"channels\":[");
	add_channels(json, page, entry, rule);
	appendStringInfoString(json, "],\"content\":{");
	ha_book_json(json, "severity", ha_rule_severity_name(entry->severity));
	ha_book_json(json, "rule", entry->rule);
	ha_book_json(json, "page", rule->page);
	/* Labels of another query, which a lesser role may have written, make no statement for a superuser. */
	if (entry->definition != NULL && strcmp(entry->definition, rule->definition) == 0)
		ha_book_json(json, "remedy", ha_finding_remedy(rule, &entry->finding, page->node));
	add_number(json, "starts_us", entry->alert.starts_us);
	add_labels(json, &entry->finding, rule);
	add_statement(json, entry);
	add_words(json, page, entry, rule, HA_LANGUAGE_EN);
	appendStringInfoString(json, ",\"zh\":{");
	add_words(json, page, entry, rule, HA_LANGUAGE_ZH);
	appendStringInfoString(json, "}}}");
}

/* What it was is what the channel was told last, which haops_internal.alert_store() knows. */
void
ha_book_page_end(HaBookPage *page, const HaAlertEntry *entry, const HaRule *rule, int64 ended_us, HaEndReason reason)
{
	StringInfo json = begin_notification(page, entry, "resolved");
	bool shows_value = rule != NULL && (rule->unit != HA_UNIT_NONE || strstr(rule->summary[0], "{value}") != NULL);

	shows_value &= !ha_rule_has(entry->rule, HA_RULE_NO_END_VALUE);
	appendStringInfoString(json, ",\"but\":[");
	for (uint32 i = 0; i < page->channels->count; i++)
	{
		if (!page->channels->channel[i].resolved)
			ha_book_json(json, NULL, page->channels->channel[i].name);
	}
	appendStringInfo(json, "],\"content\":{\"starts_us\":" INT64_FORMAT, entry->alert.starts_us);
	add_number(json, "ends_us", ended_us);
	for (HaLanguage language = 0; language < HA_LANGUAGE_COUNT; language++)
	{
		appendStringInfoString(json, language == HA_LANGUAGE_ZH ? ",\"zh\":{" : "");
		ha_book_json(json, "value", shows_value ? ha_finding_amount(rule, entry->value_now, language) : "");
		ha_book_json(json, "reason", reasons[reason][language]);
	}
	appendStringInfoString(json, "}}}");
}

void
ha_book_page_write(HaBookPage *page)
{
	StringInfoData json;
	Oid type = JSONBOID;
	Datum value;

	if (page->alerts.len == 0 && page->notifications.len == 0 && page->dropped.len == 0)
		return;
	initStringInfo(&json);
	appendStringInfo(&json, "{\"alerts\":[%s],\"notifications\":[%s],\"dropped\":[%s]}", page->alerts.data,
					 page->notifications.data, page->dropped.data);
	value = DirectFunctionCall1(jsonb_in, CStringGetDatum(json.data));
	SPI_connect();
	if (SPI_execute_with_args("SELECT haops_internal.alert_store($1)", 1, &type, &value, NULL, false, 1) !=
		SPI_OK_SELECT)
		elog(ERROR, "could not store the alerts");
	SPI_finish();
}
