/*
 * alert_page.c: writes the alerts and notifications of a round.
 *
 * A round is stored by one call of haops_internal.alert_store(), as JSON.
 */
#include "runtime/server/compat.h"

#include "alerts/server/book.h"

#include <inttypes.h>

#include "catalog/pg_type_d.h"
#include "common/hashfn.h"
#include "runtime/server/shmem.h"
#include "utils/builtins.h"
#include "utils/json.h"

static const char *const reasons[][HA_LANGUAGE_COUNT] = {
	[HA_END_RULE_GONE] = {"its rule was dropped or disabled", "规则已删除或停用"},
	[HA_END_RULE_CHANGED] = {"its rule was changed", "规则已修改"},
	[HA_END_NODE_GONE] = {"its node has left, or the rule does not apply there any more",
						  "节点已离开，或规则不再适用于该节点"},
	[HA_END_LEADER_GONE] = {"another member leads, and does not make up for it", "主库已更换，新主库不会补做"},
	[HA_END_STANDBY_GONE] = {"that standby is not connected to the leader any more", "该备库已不再连接主库"},
	[HA_END_CHANNEL_GONE] = {"the file of that channel is gone", "该通道的配置文件已不存在"},
	[HA_END_SLOT_GONE] = {"the leader has changed: see whether the new one has this slot",
						  "主库已更换：请确认新主库上是否还有该槽"},
	[HA_END_GAP_STAYS] = {"see that the missing WAL is back, or that there is a backup from after it",
						  "请确认缺失的 WAL 已补回，或在它之后已有备份"},
	[HA_END_PATH_GONE] = {"the tablespaces of that disk have changed", "该磁盘上的表空间已变更"},
	[HA_END_BACKUP_GONE] = {"that backup is not in the repository any more", "该备份已不在备份库中"},
	[HA_END_COUNT_RESET] = {"the count was reset; a page that is still damaged is told when it is read",
							"计数已重置；若页面仍然损坏，再次读到时会重新告警"},
	[HA_END_DISPLACED] = {"its rule has too many alerts, and worse ones", "该规则的告警过多，已让位于更严重的"},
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
	if (!ha_box_read(&ha_shmem->channels_box, ha_shmem->channels, page->channels, sizeof(HaChannelViews)))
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
	ha_book_json(json, "description", entry->description);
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

/* Those that the rule names; all that take the severity if it names none, or only such as are gone. */
static void
add_channels(StringInfo json, const HaBookPage *page, const HaRule *rule, HaSeverity severity)
{
	bool all = rule->all_channels || (rule->channels.count > 0 && !names_a_channel(page, rule));

	for (uint32 i = 0; all && i < page->channels->count; i++)
	{
		if (severity >= page->channels->channel[i].severity)
			ha_book_json(json, NULL, page->channels->channel[i].name);
	}
	for (int i = 0; i < rule->channels.count; i++)
		ha_book_json(json, NULL, rule->channels.word[i]);
}

uint32
ha_book_page_audience(const HaBookPage *page, const HaRule *rule, HaSeverity severity)
{
	StringInfoData names;
	uint32 hash;

	initStringInfo(&names);
	add_channels(&names, page, rule, severity);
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

/* A channel may have its own language. */
static void
add_words(StringInfo json, const HaBookPage *page, const HaAlertEntry *entry, const HaRule *rule, HaLanguage language)
{
	static const char *const stale[] = {"unknown now; last seen: ", "当前未知；最后所见："};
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
	add_channels(json, page, rule, entry->severity);
	appendStringInfoString(json, "],\"content\":{");
	ha_book_json(json, "severity", ha_rule_severity_name(entry->severity));
	ha_book_json(json, "rule", entry->rule);
	ha_book_json(json, "page", rule->page);
	/* Labels of another query, which a lesser role may have written, make no statement for a superuser. */
	if (entry->definition != NULL && strcmp(entry->definition, rule->definition) == 0)
		ha_book_json(json, "remedy", ha_finding_remedy(rule, &entry->finding, page->node));
	add_number(json, "starts_us", entry->alert.starts_us);
	add_labels(json, &entry->finding, rule);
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

	shows_value &= strcmp(entry->rule, "member_still_down") != 0; /* "now it is 1 s" would read as down again */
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
		elog(ERROR, "the alerts can't be stored");
	SPI_finish();
}
