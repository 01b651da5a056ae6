/*
 * link.c: see link.h.
 */
#include <inttypes.h>
#include <string.h>

#include "notify/pure/card.h"
#include "notify/pure/link.h"

#define MARGIN_US (INT64_C(30) * 60 * 1000 * 1000)
#define UNRESERVED "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-._"

static void
add_minute(HaText *text, const char *before, int64_t us)
{
	HaCardMoment moment = ha_card_moment(us, 0);

	ha_text_format(text, "%s%.10sT%.5sZ", before, moment.text, moment.text + strlen("2026-11-22 "));
}

/* Whoever may create a database chooses its name, and no layout may find markup in that. */
static void
add_argument(HaText *text, const char *before, const char *value)
{
	ha_text_add(text, before);
	for (const char *c = value; *c != '\0'; c++)
		ha_text_format(text, strchr(UNRESERVED, *c) != NULL ? "%c" : "%%%02X", (unsigned char) *c);
}

/* The period has an end, so that a card that is opened days later still shows the trouble. */
static void
set_link(HaNotification *alert, const char *address, int64_t wall_us)
{
	HaText text = ha_text(alert->link, sizeof(alert->link));
	int64_t until_us = alert->ends_us != 0 ? alert->ends_us : wall_us;
	size_t whole;

	ha_text_add(&text, address);
	add_minute(&text, "/?from=", alert->starts_us - MARGIN_US);
	add_minute(&text, "&to=", (until_us > alert->starts_us ? until_us : alert->starts_us) + MARGIN_US);
	if (alert->number > 0 && !ha_notification_is_over(alert))
		ha_text_format(&text, "&alert=%" PRId64, alert->number);
	if (alert->queryid[0] == '\0')
		return;
	add_argument(&text, "&statement=", alert->queryid);
	whole = text.length;
	if (alert->database[0] != '\0')
		add_argument(&text, "&database=", alert->database);
	if (text.cut) /* The view then adds up all databases. */
		alert->link[whole] = '\0';
}

void
ha_link_batch(HaNotificationBatch *batch, const char *address, int64_t wall_us)
{
	for (HaNotification *alert = batch->notification; alert < batch->notification + batch->count; alert++)
	{
		if (address[0] != '\0' && alert->kind < HA_NOTIFICATION_EVENT && alert->starts_us > MARGIN_US)
			set_link(alert, address, wall_us);
	}
}
