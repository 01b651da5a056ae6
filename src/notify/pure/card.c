/*
 * card.c: see card.h.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "notify/pure/card.h"

/* ---- Small words ---- */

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

HaCardMoment
ha_card_moment(int64_t wall_us, int utc_offset_s)
{
	HaCardMoment moment;
	char *point;

	ha_card_time(wall_us, utc_offset_s, moment.text, sizeof(moment.text));
	point = strchr(moment.text, '.');
	memmove(point, point + strlen(".123"), strlen(point + strlen(".123")) + 1);
	return moment;
}

/* ---- Parts of every card ---- */

static HaCardColour
colour_of(const HaNotification *notification)
{
	if (ha_notification_is_over(notification))
		return notification->reason[0] != '\0' ? HA_CARD_BLUE : HA_CARD_GREEN;
	if (notification->severity == HA_SEVERITY_CRITICAL)
		return HA_CARD_RED;
	if (notification->mended)
		return HA_CARD_GREEN;
	return notification->severity == HA_SEVERITY_WARNING ? HA_CARD_ORANGE : HA_CARD_BLUE;
}

void
ha_card_add_headline(HaText *text, const HaNotification *notification, HaLanguage language)
{
	/* Circles, in the order of HaCardColour. */
	static const char *const dots[] = {"\U0001F535", "\U0001F7E2", "\U0001F7E0", "\U0001F534"};
	static const char *const levels[][2] = {{"info", "提示"},
											{"ok", "正常"},
											{"warning", "警告"},
											{"critical", "严重"}};
	static const char *const kinds[HA_NOTIFICATION_KIND_COUNT][2] = {
		[HA_NOTIFICATION_REPEAT] = {"still %s", "持续%s"},
		[HA_NOTIFICATION_EASED] = {"down to %s", "降为%s"},
		[HA_NOTIFICATION_RESOLVED] = {"resolved", "已恢复"},
		[HA_NOTIFICATION_LATE] = {"was firing, resolved", "曾告警，已恢复"},
		[HA_NOTIFICATION_TEST] = {"test", "测试"},
		[HA_NOTIFICATION_HEARTBEAT] = {"heartbeat", "心跳"},
	};
	static const char *const closed[] = {"closed", "已关闭"};
	HaCardColour colour = colour_of(notification);
	const char *kind = notification->reason[0] != '\0' ? closed[language] : kinds[notification->kind][language];

	ha_text_format(text, "%s ", dots[colour]);
	ha_text_format(text, kind != NULL ? kind : "%s", levels[colour][language]);
	ha_text_add(text, language == HA_LANGUAGE_ZH ? "：" : ": ");
	ha_text_add_foreign(text, notification->summary, strlen(notification->summary));
}

void
ha_card_set_title(HaCard *card, const HaNotification *first, const char *cluster, uint32_t others)
{
	HaText text = ha_text(card->title, sizeof(card->title) - 100);
	char bytes[64];
	HaText name = ha_text(bytes, sizeof(bytes));

	card->colour = colour_of(first);
	ha_card_add_headline(&text, first, card->language);
	text = ha_text(card->title + text.length, sizeof(card->title) - text.length);
	if (others > 0)
		ha_text_format(&text, card->language == HA_LANGUAGE_ZH ? "，另有 %u 条" : ", and %u more", others);
	ha_text_add_foreign(&name, cluster, strlen(cluster));
	ha_text_format(&text, " [%s%spg_haops]", bytes, name.length > 0 ? ", " : "");
}

void
ha_card_add_field(HaCard *card, const char *name, const char *value)
{
	HaCardField *field = &card->field[card->field_count];
	HaText text;

	if (value[0] == '\0' || card->field_count == HA_CARD_FIELDS_MAX)
		return;
	card->field_count++;
	text = ha_text(field->name, sizeof(field->name));
	ha_text_add_foreign(&text, name, strlen(name));
	text = ha_text(field->value, sizeof(field->value));
	ha_text_add_foreign(&text, value, strlen(value));
}

static const char *const run[HA_LANGUAGE_COUNT] = {"Run", "执行"};

/* A command with further arguments was written by a user, and is shown exactly as it is. */
void
ha_card_add_remedy(HaCard *card, const char *remedy)
{
	static const char *const bilingual[] = {"pg_haops status", "pg_haops doctor", "pg_haops events"};
	char command[64];

	for (size_t i = 0; card->language == HA_LANGUAGE_ZH && i < sizeof(bilingual) / sizeof(bilingual[0]); i++)
	{
		if (strcmp(remedy, bilingual[i]) != 0)
			continue;
		snprintf(command, sizeof(command), "%s --language zh", bilingual[i]);
		remedy = command;
	}
	ha_card_add_field(card, run[card->language], remedy);
	if (card->language == HA_LANGUAGE_ZH && card->colour == HA_CARD_RED)
		ha_card_add_field(card, "手册", HA_CHINESE_HELP_PAGE);
}

void
ha_card_add_line_remedy(HaText *line, const char *remedy, HaLanguage language)
{
	ha_text_format(line, " %s: ", run[language]);
	ha_text_add_foreign(line, remedy, strlen(remedy));
}

void
ha_card_keep_exact(HaCard *card, const char *altered)
{
	static const char *const instead[] =
		{"-- this channel cannot show the command unchanged: see haops.alert_notification",
		 "-- 此通道无法原样显示该命令，见 haops.alert_notification"};

	for (HaCardField *field = card->field; field < card->field + card->field_count; field++)
		if (strcmp(field->name, run[card->language]) == 0 &&
			(strpbrk(field->value, altered) != NULL || strstr(field->value, "](") != NULL))
			snprintf(field->value, sizeof(field->value), "%s", instead[card->language]);
	for (uint32_t i = 0; i < card->line_count; i++)
	{
		char *remedy = strstr(card->line[i], card->language == HA_LANGUAGE_ZH ? " 执行: " : " Run: ");

		if (remedy != NULL && (strpbrk(remedy, altered) != NULL || strstr(remedy, "](") != NULL))
			*remedy = '\0';
	}
}

uint32_t
ha_card_links(const HaCard *card, HaCardLink link[HA_CARD_LINKS_MAX])
{
	bool chinese = card->language == HA_LANGUAGE_ZH;
	uint32_t count = 0;

	if (card->link[0] != '\0')
		link[count++] = (HaCardLink){chinese ? "查看详情" : "Details", card->link};
	if (card->runbook[0] != '\0')
		link[count++] = (HaCardLink){chinese ? "处理手册" : "Runbook", card->runbook};
	return count;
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
	HaCardLink link[HA_CARD_LINKS_MAX];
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
	for (uint32_t i = 0, count = ha_card_links(card, link); i < count; i++)
	{
		add_line(&text, link[i].label);
		ha_text_format(&text, ": %s", link[i].url);
	}
	add_line(&text, card->note);
}

void
ha_card_blunt(char *words)
{
	for (char *at = words; (at = strchr(at, ':')) != NULL; at++)
	{
		if ((at - words >= 3 && strncmp(at - 3, "Run", 3) == 0) || (at - words >= 6 && strncmp(at - 6, "执行", 6) == 0))
			*at = ',';
	}
}
