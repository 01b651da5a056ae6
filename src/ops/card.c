/*
 * card.c: see card.h.
 */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ops/card.h"
#include "ops/alert.h"
#include "ops/readiness.h"
#include "ops/text.h"

/*
 * Placeholders: %o the member where it happened, %m the member that it is about, %p the previous leader, %t the term.
 */
typedef struct Words
{
	const char *title;
	const char *sentence;
} Words;

static const Words words[HA_CLUSTER_EVENT_COUNT][2] = {
	[HA_CLUSTER_EVENT_FIRST_LEADER] = {{"%o takes writes", "%o leads in term %t and takes writes."},
									   {"%o 开始接受写入", "%o 在任期 %t 成为主库，开始接受写入。"}},
	[HA_CLUSTER_EVENT_FAILOVER] = {{"failover: %o leads now",
									"%p failed or was cut off; %o was elected in term %t and takes writes."},
								   {"故障切换：%o 成为新主库", "%p 故障或失联；%o 在任期 %t 当选主库，已接受写入。"}},
	[HA_CLUSTER_EVENT_SWITCHOVER] = {{"switchover: %o leads now",
									  "%p handed over as it was asked to; %o takes writes in term %t."},
									 {"计划切换：%o 成为新主库", "%p 按要求移交；%o 在任期 %t 接受写入。"}},
	[HA_CLUSTER_EVENT_FENCED] = {{"majority lost: %o refuses writes",
								  "%o leads, but too few members answer: commits are refused."},
								 {"失去多数派：%o 拒绝写入",
								  "%o 是任期 %t 的主库，但应答的成员不足多数，已拒绝提交。"}},
	[HA_CLUSTER_EVENT_UNFENCED] = {{"majority is back: %o takes writes again",
									"A majority answers %o again: commits are acknowledged."},
								   {"多数派恢复：%o 重新接受写入", "多数成员重新应答 %o，任期 %t 内恢复提交。"}},
	[HA_CLUSTER_EVENT_NO_LEADER] = {{"no leader: the cluster takes no writes",
									 "%m does not answer any more and nobody was elected in its place."},
									{"没有主库：集群暂不可写", "%m 不再应答，且没有选出新的主库。"}},
	[HA_CLUSTER_EVENT_REJOINED] = {{"%o is back and follows %m",
									"%o came back by itself and streams from %m in term %t."},
								   {"%o 已恢复，跟随 %m", "%o 已自动恢复为备库，在任期 %t 跟随 %m。"}},
	[HA_CLUSTER_EVENT_UNREADY] = {{"the next failure will not fail over", "If %o failed now, nobody could take over."},
								  {"冗余不足：下一次故障将无法自动切换", "如果 %o 现在故障，没有节点能够接管。"}},
	[HA_CLUSTER_EVENT_READY] = {{"a failure would fail over again",
								 "If %o failed now, another member could take over."},
								{"冗余恢复：可以自动切换", "如果 %o 现在故障，已有节点能够接管。"}},
	[HA_CLUSTER_EVENT_PAUSED] = {{"automatic failover is paused",
								  "Until it is resumed, nobody takes over when the leader fails."},
								 {"自动切换已暂停", "恢复之前，主库故障时不会自动切换。"}},
	[HA_CLUSTER_EVENT_RESUMED] = {{"automatic failover is on again", "The pause has ended."},
								  {"自动切换已恢复", "暂停已结束。"}},
	[HA_CLUSTER_EVENT_MUST_CLONE] = {{"%o must be cloned anew",
									  "%o has no common history with the leader and can't come back by itself."},
									 {"%o 需要重新克隆", "%o 与主库没有共同历史，无法自动恢复。"}},
	[HA_CLUSTER_EVENT_ROGUE] = {{"%o was promoted by hand",
								 "PostgreSQL of %o was promoted without an election; it is stopped and rewound."},
								{"%o 被手工提升", "%o 未经选举被提升为主库，正在停止并回退。"}},
	[HA_CLUSTER_EVENT_FORCED] = {{"%o was forced into the lead",
								  "%o was forced to lead without a majority: commits may have been lost."},
								 {"%o 被强制成为主库",
								  "操作员在没有多数派的情况下强制 %o 成为主库，可能丢失已提交的事务。"}},
	[HA_CLUSTER_EVENT_TROUBLE] = {{"%o needs attention", "Something happened on %o that it can't mend by itself."},
								  {"%o 需要人工处理", "%o 发生了无法自行恢复的问题。"}},
	[HA_CLUSTER_EVENT_HOOK_FAILED] = {{"a hook of %o failed",
									   "A command that %o runs at a change of its role did not end well."},
									  {"%o 的钩子命令失败", "%o 在角色变化时执行的命令没有正常结束。"}},
	[HA_CLUSTER_EVENT_DRILL] = {{"the restore drill has passed", "A backup was restored, started and checked."},
								{"恢复演练通过", "备份已成功恢复、启动并通过检查。"}},
	[HA_CLUSTER_EVENT_FAILOVER_DRILL] = {{"the failover drill has passed",
										  "The leader was broken on purpose, and all members are back."},
										 {"容灾演练通过", "已人为制造主库故障，切换成功，所有成员均已恢复。"}},
};

static const struct
{
	const char *cluster;
	const char *member;
	const char *leader;
	const char *before;
	const char *term;
	const char *time;
	const char *position;
	const char *note;
	const char *late;
} labels[2] = {
	{"Cluster", "Member", "Leader", "Before", "Term", "Time", "Position", "event %s/%s, sent by %s", "late, now %s"},
	{"集群", "节点", "主库", "原主库", "任期", "时间", "位置", "事件 %s/%s，由 %s 发送", "延迟送达，现在 %s"},
};

/* ---- Small words ---- */

void
ha_card_member(const HaConfig *config, HaId id, char *name, size_t size)
{
	const HaMember *member = config != NULL ? ha_config_member(config, id) : NULL;

	if (id == 0)
		snprintf(name, size, "-");
	else if (member != NULL && member->name[0] != '\0')
		snprintf(name, size, "%s", member->name);
	else
		snprintf(name, size, "member %" PRIu32, id);
}

/* Days since 1970-01-01 as a date of the Gregorian calendar. */
static void
civil_date(int64_t days, int64_t *year, int *month, int *day)
{
	int64_t era, day_of_era, year_of_era, day_of_year, shifted_month;

	days += 719468;
	era = (days >= 0 ? days : days - 146096) / 146097;
	day_of_era = days - era * 146097;
	year_of_era = (day_of_era - day_of_era / 1460 + day_of_era / 36524 - day_of_era / 146096) / 365;
	day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
	shifted_month = (5 * day_of_year + 2) / 153;
	*day = (int) (day_of_year - (153 * shifted_month + 2) / 5 + 1);
	*month = (int) (shifted_month < 10 ? shifted_month + 3 : shifted_month - 9);
	*year = year_of_era + era * 400 + (*month <= 2);
}

void
ha_card_time(int64_t wall_us, int utc_offset_s, char *text, size_t size)
{
	int64_t ms = wall_us / 1000 + (int64_t) utc_offset_s * 1000;
	int64_t days = (ms >= 0 ? ms : ms - 86399999) / 86400000;
	int64_t of_day = ms - days * 86400000;
	int offset_min = utc_offset_s / 60;
	int64_t year;
	int month, day;

	civil_date(days, &year, &month, &day);
	snprintf(text, size, "%04" PRId64 "-%02d-%02d %02d:%02d:%02d.%03d %c%02d:%02d", year, month, day,
			 (int) (of_day / 3600000), (int) (of_day / 60000 % 60), (int) (of_day / 1000 % 60), (int) (of_day % 1000),
			 offset_min < 0 ? '-' : '+', (offset_min < 0 ? -offset_min : offset_min) / 60,
			 (offset_min < 0 ? -offset_min : offset_min) % 60);
}

/* ---- The card ---- */

static void
expand(HaText *text, const char *pattern, const HaClusterEvent *event, const HaCardContext *context)
{
	for (; *pattern != '\0'; pattern++)
	{
		char word[64] = {*pattern, '\0'};

		if (*pattern != '%' || pattern[1] == '\0')
		{
			size_t length = ha_text_char_bytes(pattern, strlen(pattern));

			memcpy(word, pattern, length);
			word[length] = '\0';
			ha_text_add(text, word);
			pattern += length - 1;
			continue;
		}
		switch (*++pattern)
		{
			case 'o':
				ha_card_member(context->config, event->record->key.origin, word, sizeof(word));
				break;
			case 'm':
				ha_card_member(context->config, event->record->member, word, sizeof(word));
				break;
			case 'p':
				ha_card_member(context->config, event->previous, word, sizeof(word));
				break;
			default:
				assert(*pattern == 't');
				snprintf(word, sizeof(word), "%" PRIu64, event->record->term);
				break;
		}
		ha_text_add_foreign(text, word, strlen(word));
	}
}

static void
add_field(HaCard *card, const char *name, const char *value)
{
	HaCardField *field = &card->field[card->field_count++];
	HaText text;

	assert(card->field_count <= HA_CARD_FIELDS_MAX);
	text = ha_text(field->name, sizeof(field->name));
	ha_text_add(&text, name);
	text = ha_text(field->value, sizeof(field->value));
	ha_text_add_foreign(&text, value, strlen(value));
}

static bool
is_drill(const HaClusterEvent *event)
{
	return event->kind == HA_CLUSTER_EVENT_DRILL || event->kind == HA_CLUSTER_EVENT_FAILOVER_DRILL;
}

static void
add_fields(HaCard *card, const HaClusterEvent *event, const HaCardContext *context)
{
	const HaEventRecord *record = event->record;
	char value[128], now[48];

	if (context->cluster[0] != '\0')
		add_field(card, labels[context->language].cluster, context->cluster);
	ha_card_member(context->config, record->key.origin, value, sizeof(value));
	if (!is_drill(event))
		add_field(card, labels[context->language].member, value);
	if (event->kind == HA_CLUSTER_EVENT_REJOINED || event->kind == HA_CLUSTER_EVENT_NO_LEADER)
	{
		ha_card_member(context->config, record->member, value, sizeof(value));
		add_field(card, labels[context->language].leader, value);
	}
	if (event->previous != 0)
	{
		ha_card_member(context->config, event->previous, value, sizeof(value));
		add_field(card, labels[context->language].before, value);
	}
	snprintf(value, sizeof(value), "%" PRIu64, record->term);
	if (!is_drill(event))
		add_field(card, labels[context->language].term, value);
	if (record->lsn != 0)
	{
		snprintf(value, sizeof(value), "%" PRIX32 "/%" PRIX32, (uint32_t) (record->lsn >> 32), (uint32_t) record->lsn);
		add_field(card, labels[context->language].position, value);
	}
	ha_card_time(record->key.wall_us, context->utc_offset_s, value, sizeof(value));
	if (context->wall_us - record->key.wall_us > INT64_C(60) * 1000 * 1000)
	{
		ha_card_time(context->wall_us, context->utc_offset_s, now, sizeof(now));
		snprintf(value + strlen(value), sizeof(value) - strlen(value), " (");
		snprintf(value + strlen(value), sizeof(value) - strlen(value), labels[context->language].late, now);
		snprintf(value + strlen(value), sizeof(value) - strlen(value), ")");
	}
	add_field(card, labels[context->language].time, value);
}

/* Adds the event's own text where the sentence does not contain it. */
static void
add_detail(HaCard *card, const HaClusterEvent *event, const HaCardContext *context)
{
	HaText text = ha_text(card->detail, sizeof(card->detail));
	HaReadiness reason = ha_readiness_of_text(event->record->text);

	if (event->kind == HA_CLUSTER_EVENT_UNREADY && context->language == HA_LANGUAGE_ZH && reason != HA_READINESS_COUNT)
		ha_text_add(&text, ha_readiness_text(reason, true));
	else if (event->kind == HA_CLUSTER_EVENT_UNREADY || event->kind == HA_CLUSTER_EVENT_TROUBLE ||
			 event->kind == HA_CLUSTER_EVENT_HOOK_FAILED || event->kind == HA_CLUSTER_EVENT_MUST_CLONE ||
			 is_drill(event))
		ha_text_add_foreign(&text, event->record->text, strlen(event->record->text));
}

static HaCardColour
colour_of(const HaClusterEvent *event)
{
	if (event->severity == HA_SEVERITY_CRITICAL)
		return HA_CARD_RED;
	if (event->mended)
		return HA_CARD_GREEN;
	return event->severity == HA_SEVERITY_WARNING ? HA_CARD_ORANGE : HA_CARD_BLUE;
}

void
ha_card_make(HaCard *card, const HaClusterEvent *event, const HaCardContext *context)
{
	const Words *said = &words[event->kind][context->language];
	char run[24], number[48], sender[64];
	HaText text;

	memset(card, 0, sizeof(*card));
	card->language = context->language;
	card->colour = colour_of(event);
	card->calls = event->severity == HA_SEVERITY_CRITICAL;
	text = ha_text(card->title, sizeof(card->title));
	ha_text_add(&text, "[pg_haops] ");
	if (context->cluster[0] != '\0')
	{
		ha_text_add_foreign(&text, context->cluster, strlen(context->cluster));
		ha_text_add(&text, ": ");
	}
	expand(&text, said->title, event, context);
	text = ha_text(card->sentence, sizeof(card->sentence));
	expand(&text, said->sentence, event, context);
	add_detail(card, event, context);
	add_fields(card, event, context);
	snprintf(run, sizeof(run), "%" PRIu32, event->record->key.origin);
	snprintf(number, sizeof(number), "%" PRIu64 "/%" PRIu64, event->record->key.run, event->record->key.number);
	ha_card_member(context->config, context->sender, sender, sizeof(sender));
	text = ha_text(card->note, sizeof(card->note));
	ha_text_format(&text, labels[context->language].note, run, number, sender);
}

/* ---- As a plain text ---- */

static void
add_line(HaText *text, const char *value)
{
	if (value[0] == '\0')
		return;
	if (text->length > 0)
		ha_text_add(text, "\n");
	ha_text_add_harmless(text, value, false);
}

void
ha_card_more(const HaCard *card, uint32_t more, char *text, size_t size)
{
	text[0] = '\0';
	if (more > 0)
		snprintf(text, size,
				 card->language == HA_LANGUAGE_ZH ? "… 另有 %" PRIu32 " 条，见 haops.alerts" :
													"… +%" PRIu32 " more: see haops.alerts",
				 more);
}

void
ha_card_text(const HaCard *card, uint32_t lines, char *bytes, size_t size)
{
	HaText text = ha_text(bytes, size);
	char more[96];

	add_line(&text, card->title);
	add_line(&text, card->sentence);
	add_line(&text, card->detail);
	for (uint32_t i = 0; i < card->line_count && i < lines; i++)
		add_line(&text, card->line[i]);
	ha_card_more(card, card->more + (card->line_count > lines ? card->line_count - lines : 0), more, sizeof(more));
	add_line(&text, more);
	for (uint32_t i = 0; i < card->field_count; i++)
	{
		add_line(&text, card->field[i].name);
		ha_text_add(&text, ": ");
		ha_text_add_harmless(&text, card->field[i].value, false);
	}
	add_line(&text, card->link);
	add_line(&text, card->note);
}

/* ---- As data ---- */

static void
add_label(HaNotification *notification, const char *name, const char *value)
{
	HaNotificationLabel *label = &notification->label[notification->label_count++];

	snprintf(label->name, sizeof(label->name), "%s", name);
	snprintf(label->value, sizeof(label->value), "%s", value);
}

void
ha_notification_of_event(HaNotification *notification, const HaClusterEvent *event, const HaCardContext *context)
{
	const HaEventKey *key = &event->record->key;
	HaText text;
	char name[64];

	memset(notification, 0, sizeof(*notification));
	snprintf(notification->id, sizeof(notification->id), "%016" PRIx64 "-1",
			 ha_alert_id(ha_alert_id(key->origin, (int64_t) key->run), (int64_t) key->number));
	notification->kind = HA_NOTIFICATION_EVENT;
	notification->severity = event->severity;
	notification->mended = event->mended;
	snprintf(notification->rule, sizeof(notification->rule), "%s", ha_cluster_event_name(event->kind));
	text = ha_text(notification->summary, sizeof(notification->summary));
	expand(&text, words[event->kind][context->language].title, event, context);
	text = ha_text(notification->description, sizeof(notification->description));
	expand(&text, words[event->kind][context->language].sentence, event, context);
	notification->starts_us = key->wall_us;
	ha_card_member(context->config, key->origin, name, sizeof(name));
	add_label(notification, "node", name);
	snprintf(name, sizeof(name), "%" PRIu64, event->record->term);
	add_label(notification, "term", name);
}
