/*
 * card_batch.c: the cards of rules' alerts: since when, what it means and what to do; for several, that of the worst
 * and a line for each (see card.h).
 */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "notify/pure/amount.h"
#include "notify/pure/card.h"
#include "notify/pure/rule_traits.h"

#define US_PER_S 1e6
#define HEADLINE_SIZE 400
#define CAUSES_BYTES 1500
#define CAUSE_BYTES_MIN 200
#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:+$ "

static const struct
{
	const char *since;
	const char *so_far;
	const char *lasted;
	const char *now;
	const char *gone;
	const char *closed;
	const char *eased;
	const char *late;
	const char *silence;
	const char *repair;
	const char *option; /* It makes a command speak this language. */
	const char *several;
	const char *some_closed;
	const char *note;
	const char *sender;
	const char *id;
	const char *id_over;
} labels[2] = {
	{"Since %s%s%s.", ", for ", "It lasted %s, until %s.", " The value is now %s.", " The condition has cleared.",
	 " The problem may still exist: %s.", " The alert is no longer critical, but is still firing.",
	 " This notification could not be delivered earlier.", "To silence", "To %s", "",
	 "%u alerts: %u firing, %u resolved", ", %u closed", "%s, id %s, ", "sent by %s",
	 " (%s, id %s)", " (it lasted %s, id %s)"},
	{"始于 %s%s%s。", "，已持续 ", "持续了 %s，止于 %s。", "当前值为 %s。", "告警条件已解除。",
	 "问题可能仍然存在：%s。", "告警已不再是严重级别，但尚未恢复。", "此通知之前未能送达。", "静默", "%s", " --language zh",
	 "%u 条告警：%u 条触发，%u 条恢复", "，%u 条关闭", "%s，编号 %s，", "由 %s 发送", "（%s，编号 %s）",
	 "（持续了 %s，编号 %s）"},
};

/* An event has its detail on a second line. That break is our own, so it becomes a space; any other is escaped. */
static void
add_description(HaText *text, const HaNotification *alert)
{
	const char *words = alert->description;
	size_t first_line = strcspn(words, "\n");

	if (alert->kind == HA_NOTIFICATION_EVENT && words[first_line] != '\0')
	{
		ha_text_add_foreign(text, words, first_line);
		ha_text_add(text, " ");
		words += first_line + 1;
	}
	ha_text_add_foreign(text, words, strlen(words));
}

typedef struct Length
{
	char text[64];
} Length;

static Length
length_of(const HaNotification *alert, int64_t until_us, HaLanguage language)
{
	Length length;
	HaText amount = ha_text(length.text, sizeof(length.text));

	ha_amount_add(&amount, until_us > alert->starts_us ? (double) (until_us - alert->starts_us) / US_PER_S : 0,
				  HA_UNIT_SECONDS, language);
	return length;
}

/* ---- One alert ---- */

static void
add_sentence(HaCard *card, const HaNotification *alert, const HaCardContext *context)
{
	HaText text = ha_text(card->sentence, sizeof(card->sentence));
	HaLanguage language = card->language;
	bool over = ha_notification_is_over(alert);
	int64_t until_us = over ? alert->ends_us : context->wall_us;
	Length length = length_of(alert, until_us, language);
	bool fresh = until_us - alert->starts_us < US_PER_S;

	if (over)
		ha_text_format(&text, labels[language].lasted, length.text,
					   ha_card_moment(until_us, context->utc_offset_s).text);
	else
		ha_text_format(&text, labels[language].since, ha_card_moment(alert->starts_us, context->utc_offset_s).text,
					   fresh ? "" : labels[language].so_far, fresh ? "" : length.text);
	if (over && alert->reason[0] != '\0')
		ha_text_format(&text, labels[language].closed, alert->reason);
	else if (over && alert->value[0] != '\0')
		ha_text_format(&text, labels[language].now, alert->value);
	else if (over)
		ha_text_add(&text, labels[language].gone);
	ha_text_add(&text, alert->kind == HA_NOTIFICATION_EASED ? labels[language].eased : "");
	ha_text_add(&text, alert->kind == HA_NOTIFICATION_LATE ? labels[language].late : "");
}

static bool
is_plain(const char *words)
{
	while (*words != '\0' && ((unsigned char) *words >= 0x80 || strchr(PLAIN, *words) != NULL))
		words++;
	return *words == '\0';
}

typedef struct Command
{
	char text[64];
} Command;

static Command
command_of(const HaNotification *alert, const char *verb, const char *options, HaLanguage language)
{
	Command command;
	HaText text = ha_text(command.text, sizeof(command.text));

	ha_text_format(&text, "pg_haops %s %" PRId64 "%s%s", verb, alert->number, options, labels[language].option);
	return command;
}

static bool
has_repair(const HaNotification *alert)
{
	return alert->number > 0 && alert->repair != HA_REPAIR_NONE;
}

static void
add_commands(HaCard *card, const HaNotification *alert)
{
	char bytes[sizeof(card->field[0].name)];
	HaText name = ha_text(bytes, sizeof(bytes));
	HaLanguage language = card->language;

	ha_text_format(&name, labels[language].repair, ha_repair_words(alert->repair)->action[language]);
	if (has_repair(alert))
		ha_card_add_field(card, bytes, command_of(alert, "fix", "", language).text);
	else
		ha_card_add_remedy(card, alert->remedy);
	if (alert->number > 0 && !ha_rule_has(alert->rule, HA_RULE_COMMITS_WAIT))
		ha_card_add_field(card, labels[language].silence, command_of(alert, "silence", " --for 2h", language).text);
}

/* Lesser roles name labels: none may pass for a field of the card's own, such as the statement to run. */
static void
add_label(HaCard *card, const HaNotificationLabel *label)
{
	bool plain = label->name[strspn(label->name, "abcdefghijklmnopqrstuvwxyz0123456789_")] == '\0' &&
		strncmp(label->name, "run", 3) != 0 && strncmp(label->name, "remedy", 6) != 0;
	char bytes[sizeof(label->name) + sizeof("标签 ")];
	HaText name = ha_text(bytes, sizeof(bytes));

	ha_text_format(&name, "%s%s", plain ? "" : card->language == HA_LANGUAGE_ZH ? "标签 " : "label ", label->name);
	if (strstr(label->value, "Run:") == NULL && strstr(label->value, "执行:") == NULL)
		ha_card_add_field(card, bytes, label->value);
}

/* A label is shown when the words do not say it. */
static void
add_advice(HaCard *card, const HaNotification *alert)
{
	HaText text = ha_text(card->detail, sizeof(card->detail));
	bool over = ha_notification_is_over(alert);

	if (!over)
		add_description(&text, alert);
	for (uint32_t i = 0; i < alert->label_count && card->field_count < HA_CARD_FIELDS_MAX - 2; i++)
	{
		if (alert->kind != HA_NOTIFICATION_EVENT && strstr(alert->summary, alert->label[i].value) == NULL &&
			strstr(alert->description, alert->label[i].value) == NULL)
			add_label(card, &alert->label[i]);
	}
	memcpy(card->link, alert->link, sizeof(card->link));
	if (over)
		return;
	add_commands(card, alert);
	snprintf(card->runbook, sizeof(card->runbook), "%s", alert->page);
}

/* ---- Several ---- */

/* The others share the room that the smallest receiver has. In a crowd, that is too little for any of them. */
static void
add_cause(HaText *line, const HaNotificationBatch *batch, const HaNotification *alert, HaLanguage language)
{
	const HaNotification *first = &batch->notification[0];
	char bytes[HA_CARD_LINE_SIZE];
	size_t room = CAUSES_BYTES / (batch->count > 1 ? batch->count - 1 : 1);
	Command fix = command_of(alert, "fix", "", language);
	const char *command = alert->remedy;
	size_t remedy;
	HaText text;

	if (has_repair(alert))
		command = fix.text;
	remedy = has_repair(first) || strcmp(command, first->remedy) != 0 ? strlen(command) : 0;
	room = room < line->size - line->length ? room : line->size - line->length;
	if (alert == first || ha_notification_is_over(alert) || room < CAUSE_BYTES_MIN)
		return;
	remedy = remedy < room / 2 ? remedy : 0;
	text = ha_text(bytes, room - remedy - 20);
	if (strcmp(alert->description, first->description) != 0)
		add_description(&text, alert);
	ha_text_add(line, text.length > 0 ? " " : "");
	ha_text_add(line, bytes);
	ha_text_add(line, text.cut ? "…" : "");
	if (remedy > 0)
		ha_card_add_line_remedy(line, command, language);
}

static void
add_lines(HaCard *card, const HaNotificationBatch *batch, const HaCardContext *context)
{
	HaText text;
	uint32_t over = 0;
	uint32_t closed = 0;

	for (uint32_t i = 0; i < batch->count; i++)
	{
		const HaNotification *alert = &batch->notification[i];
		HaCardMoment since = ha_card_moment(alert->starts_us, context->utc_offset_s);

		over += ha_notification_is_over(alert) || alert->mended;
		closed += ha_notification_is_over(alert) && alert->reason[0] != '\0';
		text = ha_text(card->line[card->line_count++], HEADLINE_SIZE);
		ha_card_add_headline(&text, alert, card->language);
		for (const HaNotificationLabel *label = alert->label; label < alert->label + alert->label_count; label++)
		{
			if (alert->kind < HA_NOTIFICATION_EVENT && strcmp(label->name, "node") == 0 && is_plain(label->value) &&
				strstr(alert->summary, label->value) == NULL)
				ha_text_format(&text, ", %s", label->value);
		}
		since.text[strlen("2026-11-22 10:31:07")] = '\0';
		if (ha_notification_is_over(alert))
			ha_text_format(&text, labels[card->language].id_over, length_of(alert, alert->ends_us, card->language).text,
						   alert->id);
		else
			ha_text_format(&text, labels[card->language].id, since.text + strlen("2026-"), alert->id);
		if (ha_notification_is_over(alert) && alert->reason[0] == '\0' && alert->value[0] != '\0')
			ha_text_format(&text, labels[card->language].now, alert->value);
		text = (HaText){text.bytes, HA_CARD_LINE_SIZE, text.length};
		add_cause(&text, batch, alert, card->language);
	}
	card->more = batch->more;
	text = ha_text(card->sentence, sizeof(card->sentence));
	ha_text_format(&text, labels[card->language].several, batch->count + batch->more, batch->count - over,
				   over - closed);
	if (closed > 0)
		ha_text_format(&text, labels[card->language].some_closed, closed);
	/* It is read as the reason of the one in the title. */
	if (over == batch->count && batch->notification[0].reason[0] != '\0')
	{
		ha_text_add(&text, card->language == HA_LANGUAGE_ZH ? "。" : ".");
		ha_text_format(&text, labels[card->language].closed, batch->notification[0].reason);
	}
}

void
ha_card_of_batch(HaCard *card, const HaNotificationBatch *batch, const HaCardContext *context)
{
	const HaNotification *first = &batch->notification[0];
	uint32_t others = batch->count + batch->more - 1;
	HaText note;

	assert(batch->count >= 1 && batch->count <= HA_NOTIFICATIONS_MAX);
	memset(card, 0, sizeof(*card));
	card->language = context->language;
	for (uint32_t i = 0; i < batch->count; i++)
		card->calls |= batch->notification[i].severity == HA_SEVERITY_CRITICAL &&
			!ha_notification_is_over(&batch->notification[i]);
	ha_card_set_title(card, first, batch->cluster, others);
	add_advice(card, first);
	note = ha_text(card->note, sizeof(card->note));
	if (others > 0)
		add_lines(card, batch, context);
	else
		ha_text_format(&note, labels[card->language].note, first->rule, first->id);
	if (others == 0 && first->kind <= HA_NOTIFICATION_EVENT)
		add_sentence(card, first, context);
	ha_text_format(&note, labels[card->language].sender, batch->sender);
}
