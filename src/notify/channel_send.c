/*
 * channel_send.c: a batch on its way through a channel, and what comes back (see channel.h).
 */
#include <assert.h>
#include <inttypes.h>
#include <jansson.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "notify/alertmanager.h"
#include "notify/channel.h"
#include "notify/dingtalk.h"
#include "notify/feishu.h"
#include "notify/mail.h"
#include "common/secret.h"
#include "notify/slack.h"
#include "notify/wecom.h"

#define BODY_MAX (256 * 1024)
#define JSON_TYPE "application/json; charset=utf-8"

static const HaLayOut lay_out[HA_CHANNEL_TYPE_COUNT] = {
	[HA_CHANNEL_FEISHU] = ha_feishu_layout,		   [HA_CHANNEL_DINGTALK] = ha_dingtalk_layout,
	[HA_CHANNEL_WECOM] = ha_wecom_layout,		   [HA_CHANNEL_SLACK] = ha_slack_layout,
	[HA_CHANNEL_WEBHOOK] = ha_alertmanager_layout, [HA_CHANNEL_MAIL] = ha_mail_layout,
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
		*length = lay_out[layout->channel->type](layout);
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
		.user = channel->user,
		.password = channel->password,
		.auth = channel->auth,
	};
	HaWebhookRequest request = {
		.url = url,
		.type = JSON_TYPE,
		.body = layout->body,
		.body_bytes = length,
		.local = channel->local,
		.ca_file = channel->ca_file,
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

/* What the layout writes otherwise, lest it be taken for a mention or markup; NULL = nothing. */
static const char *
altered_by(HaChannelType type, bool plain)
{
	if (type == HA_CHANNEL_DINGTALK || type == HA_CHANNEL_WECOM)
		return "<@>`*\\#";
	if (type == HA_CHANNEL_WEBHOOK || (type == HA_CHANNEL_FEISHU && !plain))
		return NULL;
	return type == HA_CHANNEL_SLACK && !plain ? "@" : "<@";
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

	if (altered_by(channel->type, plain) != NULL)
		ha_card_keep_exact(&exact, altered_by(channel->type, plain));
	told = body != NULL ? fit(&layout, &length) : 0;
	if (told == 0)
		snprintf(reason, size, "the message could not be laid out");
	else if (!begin(hook, &layout, length, now, reason, size))
		told = 0;
	if (body != NULL)
		ha_secret_wipe(body, length < body_bytes ? length : body_bytes); /* it may contain a signature */
	free(body);
	return told;
}

bool
ha_channel_sign(const char *key, const char *text, char sign[HA_CHANNEL_SIGN_SIZE])
{
	unsigned char mac[32];
	unsigned int mac_bytes = sizeof(mac);

	sign[0] = '\0';
	if (HMAC(EVP_sha256(), key, (int) strlen(key), (const unsigned char *) text, strlen(text), mac, &mac_bytes) == NULL)
		return false;
	EVP_EncodeBlock((unsigned char *) sign, mac, sizeof(mac));
	return true;
}

/* ---- The answer ---- */

bool
ha_channel_judge_status(const HaWebhookAnswer *answer, HaVerdict *verdict, char *reason, size_t size)
{
	if (!answer->arrived)
	{
		snprintf(reason, size, "no answer: %s", answer->error);
		*verdict = HA_VERDICT_RETRY;
	}
	else if (answer->status == 429)
	{
		snprintf(reason, size, "the receiver's rate limit is reached (HTTP 429)");
		*verdict = HA_VERDICT_THROTTLE;
	}
	else if (answer->status == 408 || answer->status == 425 || answer->status >= 500 || answer->status < 200)
	{
		snprintf(reason, size, "the receiver has a temporary error (HTTP %d)", answer->status);
		*verdict = HA_VERDICT_RETRY;
	}
	else if (answer->status >= 300)
	{
		snprintf(reason, size, "the receiver refuses the request (HTTP %d)", answer->status);
		*verdict = HA_VERDICT_BROKEN;
	}
	else
		return false;
	return true;
}

bool
ha_channel_code(const HaWebhookAnswer *answer, const char *key, const char *other_key, const char *text_key,
				int64_t *code, char *text, size_t size)
{
	json_t *root = json_loadb(answer->body, answer->body_bytes, JSON_REJECT_DUPLICATES, NULL);
	json_t *value = json_object_get(root, key);
	const char *said = json_string_value(json_object_get(root, text_key));
	bool found;

	if (value == NULL && other_key != NULL)
		value = json_object_get(root, other_key);
	found = json_is_integer(value);
	*code = found ? (int64_t) json_integer_value(value) : -1;
	snprintf(text, size, "%s", said != NULL ? said : "");
	json_decref(root);
	return found;
}

bool
ha_channel_clocks_differ(const HaWebhookAnswer *answer, int64_t wall_s, char *reason, size_t size)
{
	int64_t skew_s = wall_s - answer->date_s;

	if (answer->date_s == 0 || (skew_s > -3000 && skew_s < 3000))
		return false;
	snprintf(reason, size,
			 "clock skew: this machine's clock is %" PRId64 " seconds %s the robot's, so it refuses the signature",
			 skew_s < 0 ? -skew_s : skew_s, skew_s < 0 ? "behind" : "ahead of");
	return true;
}

HaVerdict
ha_channel_verdict(const HaCode *codes, size_t count, int64_t code, char *reason, size_t size)
{
	for (size_t i = 0; i < count; i++)
		if (codes[i].code == code)
		{
			snprintf(reason, size, "%s (code %" PRId64 ")", codes[i].reason, code);
			return codes[i].verdict;
		}
	snprintf(reason, size, "the robot refuses the message (code %" PRId64 ")", code);
	return HA_VERDICT_BROKEN;
}

HaVerdict
ha_channel_judge(HaChannelType type, const HaWebhookAnswer *answer, int64_t wall_s, char *reason, size_t size)
{
	switch (type)
	{
		case HA_CHANNEL_FEISHU:
			return ha_feishu_judge(answer, wall_s, reason, size);
		case HA_CHANNEL_DINGTALK:
			return ha_dingtalk_judge(answer, wall_s, reason, size);
		case HA_CHANNEL_WECOM:
			return ha_wecom_judge(answer, wall_s, reason, size);
		case HA_CHANNEL_SLACK:
			return ha_slack_judge(answer, wall_s, reason, size);
		case HA_CHANNEL_WEBHOOK:
			return ha_alertmanager_judge(answer, wall_s, reason, size);
		case HA_CHANNEL_MAIL:
			return ha_mail_judge(answer, wall_s, reason, size);
		case HA_CHANNEL_TYPE_COUNT:
			break;
	}
	snprintf(reason, size, "the channel has an unknown type");
	return HA_VERDICT_BROKEN;
}
