/*
 * feishu.h: the custom bot of Feishu and Lark.
 *
 * It answers HTTP 200 even when it refuses a message; only the code in its JSON says so.
 */
#ifndef HA_NOTIFY_FEISHU_H
#define HA_NOTIFY_FEISHU_H

#include "notify/channel.h"

/* The robot takes at most 20 KB. */
#define HA_FEISHU_BODY_MAX 20000

/*
 * base64(HMAC-SHA-256(key = timestamp "\n" secret, message = "")): the vendor uses the string as the key, and an empty
 * message. False when the cryptography library fails.
 */
extern bool ha_feishu_sign(const char *secret, int64_t timestamp_s, char sign[HA_CHANNEL_SIGN_SIZE]);

/* Can mentions be the cause of this refusal? A group may forbid them, and the code for that is not documented. */
extern bool ha_feishu_may_refuse_mentions(const HaWebhookAnswer *answer);

#endif
