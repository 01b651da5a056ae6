/*
 * vendor.c: what the channel types share: signatures, and the reading of answers (see channel.h).
 */
#include <inttypes.h>
#include <jansson.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <string.h>

#include "notify/channel.h"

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
			 "clock skew: this machine's clock is %" PRId64 " seconds %s, so the robot rejects the signature",
			 skew_s < 0 ? -skew_s : skew_s, skew_s < 0 ? "behind the robot's clock" : "ahead of the robot's clock");
	return true;
}

HaVerdict
ha_channel_verdict(const HaCode *codes, size_t count, int64_t code, const char *message, char *reason, size_t size)
{
	HaText text = ha_text(reason, size);

	for (size_t i = 0; i < count; i++)
		if (codes[i].code == code)
		{
			snprintf(reason, size, "%s (code %" PRId64 ")", codes[i].reason, code);
			return codes[i].verdict;
		}
	ha_text_format(&text, "the robot refuses the message (code %" PRId64 ")%s", code, message[0] != '\0' ? ": " : "");
	ha_text_add_foreign(&text, message, strlen(message));
	return HA_VERDICT_BROKEN;
}
