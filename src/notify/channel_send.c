/*
 * channel_send.c: a batch on its way through a channel, and what comes back (see channel.h).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "notify/alertmanager.h"
#include "notify/channel.h"
#include "common/clock.h"
#include "common/path.h"
#include "common/secret.h"

#define BODY_MAX (256 * 1024)
#define SECRET_BYTES_MIN 4
#define JSON_TYPE "application/json; charset=utf-8"

static const struct
{
	HaLayOut lay_out;
	HaVerdict (*judge)(const HaWebhookAnswer *answer, int64_t wall_s, char *reason, size_t size);
	const char *altered[2]; /* in a card, and in plain text */
} types[] = {
#define ROW(id, name, code, gap_ms, beside_ms, narrow, hold_s, in_card, in_text) \
	{ha_##code##_layout, ha_##code##_judge, {in_card, in_text}},
	HA_CHANNEL_TYPES(ROW)
#undef ROW
};

/* ---- The request ---- */

/* Makes the body with as many lines as fit. Returns their number; 0 = it failed. */
static uint32_t
fit(HaLayout *layout, size_t *length)
{
	layout->lines = ha_alertmanager_splits(layout->channel) && layout->batch->more == 0 ? 1 : layout->batch->count;
	while (layout->lines > 0)
	{
		layout->query[0] = '\0';
		*length = types[layout->channel->type].lay_out(layout);
		if (*length != HA_LAYOUT_TOO_LONG)
			return *length > 0 ? layout->lines : 0;
		layout->lines = layout->lines * 3 / 4;
	}
	return 0;
}

static bool
begin(HaWebhook *hook, const HaLayout *layout, size_t length, HaNow now, char *reason, size_t size)
{
	const HaChannel *channel = layout->channel;
	const char *to[HA_CHANNEL_TO_MAX];
	char url[HA_WEBHOOK_URL_MAX + 1];
	HaWebhookMail mail = {
		.from = channel->from,
		.to = to,
		.to_count = channel->to_count,
		.second_password = channel->literal_password,
		.auth = channel->auth,
	};
	HaWebhookRequest request = {
		.url = url,
		.type = JSON_TYPE,
		.body = layout->body,
		.body_bytes = length,
		.local = channel->local,
		.ca_file = channel->ca_file,
		.proxy = channel->proxy,
		.user = channel->type == HA_CHANNEL_MAIL || channel->type == HA_CHANNEL_WEBHOOK ? channel->user : NULL,
		.password = channel->password,
		.token = channel->token,
		.mail = channel->type == HA_CHANNEL_MAIL ? &mail : NULL,
	};
	bool begun = false;

	for (uint32_t i = 0; i < channel->to_count; i++)
		to[i] = channel->to[i];
	if (snprintf(url, sizeof(url), "%s%s", channel->url, layout->query) >= (int) sizeof(url))
		snprintf(reason, size, "the URL is too long");
	else
		begun = ha_webhook_begin(hook, &request, now, reason, size);
	ha_secret_wipe(url, sizeof(url));
	return begun;
}

uint32_t
ha_channel_send(HaWebhook *hook, const HaChannel *channel, const HaNotificationBatch *batch, const HaCard *card,
				bool plain, int64_t wall_us, HaNow now, char *reason, size_t size)
{
	size_t body_bytes = BODY_MAX + (batch->file != NULL ? 2 * strlen(batch->file) : 0);
	char *body = malloc(body_bytes);
	HaCard exact = *card;
	HaLayout layout = {
		.channel = channel,
		.card = &exact,
		.batch = batch,
		.plain = plain,
		.wall_us = wall_us,
		.body = body,
		.size = body_bytes,
	};
	size_t length = 0;
	uint32_t told;

	if (types[channel->type].altered[plain] != NULL)
		ha_card_keep_exact(&exact, types[channel->type].altered[plain]);
	told = body != NULL ? fit(&layout, &length) : 0;
	if (told == 0)
		snprintf(reason, size, "could not format the message");
	else if (!begin(hook, &layout, length, now, reason, size))
		told = 0;
	if (body != NULL)
		ha_secret_wipe(body, length < body_bytes ? length : body_bytes); /* it may contain a signature */
	free(body);
	return told;
}

HaVerdict
ha_channel_judge(HaChannelType type, const HaWebhookAnswer *answer, int64_t wall_s, char *reason, size_t size)
{
	if (type < HA_CHANNEL_TYPE_COUNT)
		return types[type].judge(answer, wall_s, reason, size);
	snprintf(reason, size, "the channel has an unknown type");
	return HA_VERDICT_BROKEN;
}

/* Overwrites in the text each word of the secret. Words may overlap, so they are searched in the original. */
static void
hide(char *text, const char *original, const char *secret)
{
	for (size_t length; *secret != '\0'; secret += length + (secret[length] != '\0'))
	{
		length = strcspn(secret, "/?&=:@");
		for (const char *at = original;
			 length >= SECRET_BYTES_MIN && (at = memmem(at, strlen(at), secret, length)) != NULL; at += length)
			memset(text + (at - original), '.', length);
	}
}

HaVerdict
ha_channel_conclude(const HaChannel *channel, const HaWebhookAnswer *answer, char *reason, size_t size)
{
	HaVerdict verdict = ha_channel_judge(channel->type, answer, ha_clock_wall_us() / HA_SECOND_US, reason, size);
	const char *host = strstr(channel->url, "//") + 2;
	const char *const secrets[] = {host + strcspn(host, "/?"), channel->secret, channel->password, channel->token,
								   channel->proxy};
	char *quoted = strstr(reason, "): ");
	HaPath original = ha_path("%s", quoted != NULL ? quoted : "");

	for (size_t i = 0; quoted != NULL && i < sizeof(secrets) / sizeof(secrets[0]); i++)
		hide(quoted, original.text, secrets[i]);
	return verdict;
}
