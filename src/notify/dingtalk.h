/*
 * dingtalk.h: the custom robot of DingTalk.
 *
 * It answers HTTP 200 even when it refuses a message. After more than 20 messages a minute it refuses all for ten
 * minutes.
 */
#ifndef HA_NOTIFY_DINGTALK_H
#define HA_NOTIFY_DINGTALK_H

#include "notify/channel.h"

/*
 * base64(HMAC-SHA-256(key = secret, message = timestamp "\n" secret)), with the timestamp in milliseconds; it is
 * percent-encoded where it stands in the URL.
 */
extern bool ha_dingtalk_sign(const char *secret, int64_t timestamp_ms, char sign[HA_CHANNEL_SIGN_SIZE]);

#endif
